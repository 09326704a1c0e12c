// Reads the record index: pages of records, counts, and the records that reference a subject.
#include <algorithm>
#include <map>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// One page examines at most this many entries, and reads the index in at most this many rounds.
constexpr std::size_t kExaminedMax = 20'000, kRoundsMax = 32;
/// One round reads at most about this many entries, over all values together.
constexpr std::size_t kEntriesPerRound = 4096;

}  // namespace

/// The entries of a selection's values, merged into the index's order, that pass its filter.
class Vault::Impl::Candidates {
 public:
  struct Candidate {
    Bytes position;
    storage::Item item;
    record_entries::EntryPayload entry;
  };

  /// Borrows both.
  static Result<Candidates> create(const Vault::Impl& vault, const Selection& selection, ByteView after) {
    Candidates out(vault, selection, after);
    const std::lock_guard lock(vault.schema_state.mutex);
    out.schema_ = vault.schema_state.current.load();
    for (std::size_t i = 0; out.schema_ && i < out.schema_->collections.size(); ++i) {
      for (const RecordIndex& index : out.schema_->collections[i].indexes) {
        if (index.name != selection.index || index.oldest_first != selection.oldest_first) continue;
        out.index_ = &index;
        out.expired_ = vault.expired_until(out.schema_->collections[i].retention.keep);
      }
    }
    if (!out.index_ || !vault.schema_state.indexes || !vault.schema_state.indexes->complete.contains(out.index_->id)) {
      return fail(Code::unavailable, "vault.index.incomplete", std::string(selection.index),
                  "this index is still being built for the existing records; try again later. 'holdfast status' shows "
                  "the progress",
                  5);
    }
    for (std::vector<Bytes> parts : selection.values) {
      if (parts.size() != out.index_->by.size()) return stale_draft();  // The agreement changed just now.
      for (std::size_t i = 0; i < parts.size(); ++i) {
        const IndexTerm::Kind kind = out.index_->by[i].kind;
        if (kind == IndexTerm::Kind::subject || kind == IndexTerm::Kind::reference)
          parts[i] = vault.locker_of(parts[i]).view();
      }
      out.ranges_.emplace_back(vault.index_key, *out.index_, parts);
    }
    return out;
  }

  const Schema& schema() const { return *schema_; }
  const RecordIndex& index() const { return *index_; }
  bool is_exhausted() const { return ranges_.empty(); }
  /// Of the last entry that was examined.
  const Bytes& position() const { return position_; }
  std::size_t examined() const { return examined_; }

  /// Examines the next `count` entries.
  Result<std::vector<Candidate>> next(std::size_t count) {
    HF_TRY(auto merged, read(count));
    std::vector<Candidate> out;
    for (auto& [position, item] : merged) {
      ++examined_;
      position_ = position;
      HF_TRY(auto entry, record_entries::EntryPayload::open(vault_->index_key, item));
      HF_TRY(const bool passes, includes(entry));
      if (passes) out.push_back({position, std::move(item), std::move(entry)});
    }
    return out;
  }

 private:
  Candidates(const Vault::Impl& vault, const Selection& selection, ByteView after)
      : vault_(&vault), selection_(&selection), position_(after) {}

  /// A record that is under several of the values has the same position under each, and is returned once.
  Result<std::map<Bytes, storage::Item>> read(std::size_t count) {
    std::vector<storage::LockerRead> reads;
    reads.reserve(ranges_.size());
    for (const record_entries::ValueRange& range : ranges_) {
      reads.push_back(
          {kIndexLocker, std::nullopt, range.prefix(), count, position_.empty() ? Bytes() : range.key_at(position_)});
    }
    auto pages = vault_->store.fetch(storage::Shelf::records, reads);
    std::map<Bytes, storage::Item> merged;
    std::vector<Bytes> ends(ranges_.size());  // of the ranges that have no more entries
    for (std::size_t i = 0; i < pages.size(); ++i) {
      HF_CHECK(pages[i]);
      for (storage::Item& item : pages[i]->items) {
        ends[i] = ranges_[i].position_of(item.key);
        if (merged.size() < count || ends[i] < merged.rbegin()->first) merged.emplace(ends[i], std::move(item));
        if (merged.size() > count) merged.erase(std::prev(merged.end()));
      }
    }
    std::vector<record_entries::ValueRange> open;
    for (std::size_t i = 0; i < pages.size() && !merged.empty(); ++i) {
      if (pages[i]->items.size() == count || ends[i] > merged.rbegin()->first) open.push_back(std::move(ranges_[i]));
    }
    ranges_ = std::move(open);
    return merged;
  }

  Result<bool> includes(record_entries::EntryPayload& entry) const {
    if (entry.deposited <= expired_ || (entry.not_after != 0 && entry.not_after <= vault_->clock.now())) return false;
    for (Referenced& each : entry.referenced) {
      if (each.on_erasure != OnErasure::keep) continue;
      HF_TRY(const auto link, vault_->follow(entry.collection, each));
      if (!link) return false;
      each = link->current;
    }
    return selection_->includes(entry.pseudonym, entry.referenced);
  }

  const Vault::Impl* vault_;
  const Selection* selection_;
  std::shared_ptr<const Schema> schema_;
  const RecordIndex* index_ = nullptr;
  UnixMillis expired_ = 0;
  std::vector<record_entries::ValueRange> ranges_;  ///< that may have more entries
  Bytes position_;
  std::size_t examined_ = 0;
};

Result<std::optional<FoundRecord>> Vault::Impl::read_named(
    const record_entries::EntryPayload& entry,
    const std::function<Result<bool>(const Subject&, const OpenedRecord&)>& matches) const {
  HF_TRY(auto subject, open_owner(entry));
  if (!subject) return std::optional<FoundRecord>();
  std::uint64_t version = 0;
  auto opened = open_named(*subject, nullptr, entry.name(), &version);
  if (!opened && !is_erased_since(opened.error())) return tl::unexpected<Error>(opened.error());
  std::optional<OpenedRecord> record = opened ? *std::move(opened) : std::nullopt;
  if (!record || record->is_removed) return std::optional<FoundRecord>();
  HF_TRY(const bool is_match, matches(*subject, *record));
  if (!is_match) return std::optional<FoundRecord>();
  // A locker's name derives from the id, so a cached id never changes. An erasure wipes it with the key.
  Result<std::string> id;
  keys.find(entry.locker, [&id](const KeyCache::Key& key) { id->assign(key.id.data(), key.id_size); });
  if (id->empty()) {
    id = id_in(*subject, entry.collection);
    if (!id && !is_erased_since(id.error())) return tl::unexpected<Error>(id.error());
    if (!id) return std::optional<FoundRecord>();
    keys.keep_id(entry.locker, *id);
  }
  auto referenced = record->referenced();
  return std::optional(FoundRecord{*std::move(subject),
                                   *std::move(id),
                                   entry.collection,
                                   entry.key,
                                   {version, entry.deposited, std::move(record->record), std::move(referenced)}});
}

Result<std::optional<FoundRecord>> Vault::Impl::check_entry(const Schema& now, const RecordIndex& index,
                                                            const storage::Item& item,
                                                            const record_entries::EntryPayload& entry) const {
  const CollectionSchema* const declared = now.find(entry.collection);
  if (!declared || entry.deposited <= expired_until(declared->retention.keep)) return std::optional<FoundRecord>();
  return read_named(entry, [&](const Subject& subject, const OpenedRecord& opened) -> Result<bool> {
    HF_TRY(const Owner owner, owner_of(subject));
    return std::ranges::count(record_entries::index_keys(index_key, index, owner, entry.name(), opened), item.key) > 0;
  });
}

Result<QueryPage> Queries::query(const Selection& selection, ByteView after, std::size_t limit) const {
  HF_TRY(Vault::Impl::Candidates candidates, Vault::Impl::Candidates::create(*impl_, selection, after));
  QueryPage out;
  const std::size_t most = std::max(limit + 1, kEntriesPerRound / std::max<std::size_t>(selection.values.size(), 1));
  std::size_t count = limit + 1;  // One more shows whether another page follows.
  for (std::size_t round = 0; !candidates.is_exhausted(); ++round, count = std::min(2 * count, most)) {
    if (round == kRoundsMax || candidates.examined() >= kExaminedMax) {
      out.next = candidates.position();
      break;
    }
    HF_TRY(const auto next, candidates.next(count));
    for (const auto& [position, item, entry] : next) {
      if (out.records.size() == limit) {
        out.next = out.records.back().position;
        return out;
      }
      HF_TRY(auto found, impl_->check_entry(candidates.schema(), candidates.index(), item, entry));
      if (!found || !selection.includes(found->subject.pseudonym(), found->stored.referenced)) continue;
      found->position = position;
      out.records.push_back(*std::move(found));
    }
  }
  return out;
}

Result<std::uint64_t> Queries::count(const Selection& selection, std::uint64_t most) {
  HF_CHECK(impl_->settle());
  HF_TRY(Vault::Impl::Candidates candidates, Vault::Impl::Candidates::create(*impl_, selection, {}));
  std::uint64_t out = 0;
  while (!candidates.is_exhausted() && out < most) {
    HF_TRY(const auto next, candidates.next(std::min<std::uint64_t>(most, 1024)));
    out += next.size();
  }
  return std::min(out, most);
}

Result<void> Queries::visit_referencing(const Subject& subject,
                                        const std::function<void(const FoundRecord&)>& visit) const {
  if (!impl_->entry_state.has_entries) return {};
  const auto references_subject = [&](const Subject&, const OpenedRecord& opened) -> Result<bool> {
    return std::ranges::any_of(opened.links,
                               [&](const Link& link) { return link.current.pseudonym == subject.pseudonym(); });
  };
  const Bytes prefix = record_entries::pointer_prefix(impl_->index_key, subject.locker());
  return impl_->visit_entries(prefix,
                              [&](const storage::Item&, const record_entries::EntryPayload& entry) -> Result<bool> {
                                const bool has_ended = entry.not_after != 0 && entry.not_after <= impl_->clock.now();
                                if (has_ended || entry.locker == subject.locker()) return true;
                                HF_TRY(const auto found, impl_->read_named(entry, references_subject));
                                if (found) visit(*found);
                                return true;
                              });
}

}  // namespace holdfast::vault
