#include "storage/rados/maps.h"

#include <algorithm>
#include <list>

namespace holdfast::storage {
namespace {

constexpr std::size_t kReadsInFlight = 256, kCachedPartsMax = 100'000;
constexpr std::uint64_t kPartsPerDirectoryRead = 64;

/// Adds a part's items to a page. The main object's are newer, so they win.
void merge(std::vector<Item> older, Maps::Page& page) {
  std::vector<Item> all;
  std::ranges::set_union(page.items, older, std::back_inserter(all), {}, &Item::key, &Item::key);
  page.items = std::move(all);
}

void end_page_at(const Bytes& key, Maps::Page& page) {
  if (!page.next || key < *page.next) page.next = key;
}

}  // namespace

/// One key or one page of a query, in the part that holds `position`.
struct Maps::PartRead {
  const Query* query = nullptr;
  Result<Page>* page = nullptr;
  Bytes position;
  MapPart part = {};
  std::optional<Read> read = {};
};

std::vector<Result<Maps::Page>> Maps::read(std::span<const Query> queries) const {
  std::vector<Result<Page>> out;
  out.reserve(queries.size());  // part reads point into it
  for (std::size_t at = 0; at < queries.size(); at += kReadsInFlight) {
    read_window(queries.subspan(at, std::min(kReadsInFlight, queries.size() - at)), out);
    // Each further window would wait as long for a cluster that is away.
    if (!out.back() && out.back().error().code == Code::unavailable) {
      out.resize(queries.size(), Result<Page>(std::unexpected<Error>(out.back().error())));
      break;
    }
  }
  return out;
}

/// The main object is read first, because an item leaves it only after its part has it.
void Maps::read_window(std::span<const Query> queries, std::vector<Result<Page>>& out) const {
  std::vector<Read> reads(queries.size());
  for (std::size_t i = 0; i < queries.size(); ++i) {
    const Query& query = queries[i];
    reads[i].attributes();
    if (!query.keys) reads[i].page(query.after, query.prefix, query.count);
    if (query.keys && !query.keys->empty()) reads[i].items(*query.keys);
    reads[i].start(cluster_, query.object);
  }
  const std::size_t first = out.size();
  std::list<PartRead> pending;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    const Query& query = queries[i];
    Result<Page>& page = out.emplace_back();
    const int result = reads[i].wait();
    if (result < 0 && result != -ENOENT) page = cluster_.error(result, query.object);
    if (result < 0) continue;
    *page = {true, reads[i].attribute(kState), reads[i].attribute(kToken), reads[i].take_items(), {}};
    if (reads[i].has_more() && !page->items.empty()) page->next = page->items.back().key;
    if (page->token.empty()) continue;
    if (!query.keys) {
      pending.push_back({&query, &page, std::max(query.after + '\1', query.prefix)});
      continue;
    }
    for (const Bytes& key : *query.keys) {
      if (!std::ranges::binary_search(page->items, key, {}, &Item::key)) pending.push_back({&query, &page, key});
    }
  }
  while (!pending.empty()) {
    std::list<PartRead> window;
    const auto count = static_cast<std::ptrdiff_t>(std::min(kReadsInFlight, pending.size()));
    window.splice(window.end(), pending, pending.begin(), std::next(pending.begin(), count));
    for (PartRead& each : window) {
      if (const auto started = start(each); !started) *each.page = std::unexpected<Error>(started.error());
    }
    window.remove_if([this](PartRead& each) {
      const auto is_done = finish(each);
      if (!is_done) *each.page = std::unexpected<Error>(is_done.error());
      return is_done.value_or(true);
    });
    pending.splice(pending.end(), window);
  }
  for (Result<Page>& page : std::span(out).subspan(first)) {
    if (!page || page->token.empty()) continue;
    std::erase_if(page->items, [&page](const Item& item) {
      return item.value == page->token || (page->next && item.key > *page->next);
    });
  }
}

Result<void> Maps::start(PartRead& read) const {
  read.read.reset();
  Result<Page>& page = *read.page;
  if (!page || !page->exists) return {};
  HF_TRY(auto part, part_of(page->token, read.position, read.part.object.empty()));
  if (!part || part->object == read.part.object) {
    // Either the locker was removed since its main object was read, or an object is lost.
    Read main;
    main.attributes().start(cluster_, read.query->object);
    if (const int result = main.wait(); result < 0) return cluster_.error(result, read.query->object);
    if (main.attribute(kToken) == page->token) return map_part_missing(read.query->object);
    *page = {};
    return {};
  }
  read.part = *std::move(part);
  Read& request = read.read.emplace();
  if (read.query->keys) {
    request.items({&read.position, 1});
  } else {
    request.page(read.query->after, read.query->prefix, read.query->count);
  }
  request.start(cluster_, read.part.object);
  return {};
}

/// False if the part was split, and the read must be repeated.
Result<bool> Maps::finish(PartRead& read) const {
  Result<Page>& page = *read.page;
  if (!read.read || !page || !page->exists) return true;
  const int result = read.read->wait();
  if (result == -ENOENT) {
    const std::lock_guard lock(parts_mutex_);
    parts_.erase(page->token + read.part.entry().key);
    return false;
  }
  if (result < 0) return cluster_.error(result, read.part.object);
  std::vector<Item> items = read.read->take_items();
  const Bytes& end = read.part.end;
  if (read.read->has_more() && !items.empty()) {
    end_page_at(items.back().key, *page);
  } else if (!read.query->keys && !end.empty() && end.starts_with(read.query->prefix)) {
    end_page_at(end.substr(0, end.size() - 1), *page);
  }
  if (!items.empty()) merge(std::move(items), *page);
  return true;
}

Result<std::optional<MapPart>> Maps::part_of(const std::string& token, const Bytes& key, bool may_be_cached) const {
  if (may_be_cached) {
    const std::lock_guard lock(parts_mutex_);
    const auto at = parts_.upper_bound(token + directory_position(key));
    if (at != parts_.end() && at->first.starts_with(token) && at->second.holds(key)) return std::optional(at->second);
  }
  HF_TRY(const std::vector<MapPart> parts, read_parts(cluster_, token, key, kPartsPerDirectoryRead));
  if (parts.empty()) return std::optional<MapPart>();
  const std::lock_guard lock(parts_mutex_);
  if (parts_.size() >= kCachedPartsMax) parts_.clear();
  for (const MapPart& part : parts) parts_.insert_or_assign(token + part.entry().key, part);
  return std::optional(parts.front());
}

Result<void> Maps::insert(const KeysByObject& keys) {
  std::map<std::string, std::vector<Item>> entries;
  for (const auto& [object, list] : keys) {
    for (const Bytes& key : list) entries[object].push_back({key, {}});
  }
  for (int attempt = 0; !entries.empty(); ++attempt) {
    std::map<std::string, Write> writes;
    for (const auto& [object, items] : entries) writes[object].put(items).start(cluster_, object);
    for (auto& [object, write] : writes) {
      const int result = write.wait();
      if (result == -ETIMEDOUT && attempt == 0) continue;  // repeating the write does no harm
      if (result < 0) return cluster_.error(result, object, true);
      splitter_.note(object, weight_of(entries[object]));
      entries.erase(object);
    }
  }
  return {};
}

Result<void> Maps::erase(const KeysByObject& keys) {
  std::map<std::string, std::string> tokens;  // of the objects that are left; most have no parts
  for (const auto& each : keys) tokens[each.first];
  for (const Patience patience(cluster_); !tokens.empty();) {
    std::map<std::string, Write> writes;
    for (const auto& [object, token] : tokens) {
      add_deletes(writes[object], token, keys.at(object));
      writes[object].start(cluster_, object);
    }
    for (auto& [object, write] : writes) {
      const int result = write.wait();
      if (result == 0 || result == -ENOENT) {
        if (!tokens[object].empty()) splitter_.note(object, keys.at(object).size());
        tokens.erase(object);
        continue;
      }
      if ((result != -ECANCELED && result != -ETIMEDOUT) || patience.is_over()) {
        return cluster_.error(result, object, true);
      }
      HF_TRY(const Page page, read(Query{object, std::vector<Bytes>()}));
      tokens[object] = page.token;
    }
  }
  return {};
}

void Maps::add_deletes(Write& write, const std::string& token, std::span<const Bytes> keys) {
  if (keys.empty()) return;
  write.require(kToken, token);
  if (token.empty()) {
    write.drop(keys);
    return;
  }
  std::vector<Item> marks;
  for (const Bytes& key : keys) marks.push_back({key, token});
  write.put(marks);
}

}  // namespace holdfast::storage
