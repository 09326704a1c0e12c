#include "storage/rados/names.h"

#include <algorithm>
#include <map>

namespace holdfast::storage {
namespace {

constexpr std::size_t kKnownMax = 100'000;

std::string folder_object(const std::string& folder) { return "names/" + folder; }

/// What stands for the name in "a/": it comes before all others in its folder.
constexpr char kNameless[] = "!";

struct Place {
  std::string folder, key;
};

/// "a/b/" and "c" of "a/b/c".
Place place_of(const std::string& name) {
  const std::size_t slash = name.rfind('/');
  if (slash == std::string::npos) return {"", name};
  return {name.substr(0, slash + 1), slash + 1 == name.size() ? kNameless : name.substr(slash + 1)};
}

/// "a/" and "b/" of "a/b/".
Place place_of_folder(const std::string& folder) {
  const std::size_t slash = folder.size() < 2 ? std::string::npos : folder.rfind('/', folder.size() - 2);
  if (slash == std::string::npos) return {"", folder};
  return {folder.substr(0, slash + 1), folder.substr(slash + 1)};
}

/// What all that comes at or after `name` comes after. Names have no byte from 0x7f on.
std::string just_before(std::string name) {
  if (name.empty()) return name;
  --name.back();
  return name + '\x7f';
}

}  // namespace

Result<void> Names::add(std::span<const std::string> names) {
  Maps::KeysByObject entries;
  std::vector<std::string> folders;
  {
    const std::lock_guard lock(known_mutex_);
    for (const std::string& name : names) {
      auto [folder, key] = place_of(name);
      entries[folder_object(folder)].push_back(std::move(key));
      while (!folder.empty() && !known_.contains(folder)) {
        folders.push_back(folder);
        auto [above, own] = place_of_folder(folder);
        entries[folder_object(above)].push_back(std::move(own));
        folder = std::move(above);
      }
    }
  }
  HF_CHECK(maps_.insert(entries));
  const std::lock_guard lock(known_mutex_);
  if (known_.size() > kKnownMax) known_.clear();
  known_.insert(folders.begin(), folders.end());
  return {};
}

Result<void> Names::remove(std::span<const std::string> names) {
  Maps::KeysByObject entries;
  for (const std::string& name : names) {
    auto [folder, key] = place_of(name);
    entries[folder_object(folder)].push_back(std::move(key));
  }
  return maps_.erase(entries);
}

struct Names::Walk {
  std::string_view prefix, after;
  std::size_t count;
  const Keep& keep;
  std::vector<std::string> out = {};

  bool is_done() const { return out.size() >= count; }
};

Result<void> Names::walk(const std::string& folder, Walk& walk) const {
  // Of the prefix and of where to go on, the part that says something about this folder's own keys.
  const auto part_of = [&folder](std::string_view name) {
    if (name.size() <= folder.size() || !name.starts_with(folder)) return std::string();
    name.remove_prefix(folder.size());
    return std::string(name.substr(0, name.find('/') == std::string_view::npos ? name.size() : name.find('/') + 1));
  };
  const std::string prefix = part_of(walk.prefix);
  Maps::Query query{folder_object(folder), std::nullopt, just_before(part_of(walk.after)), prefix,
                    std::min<std::uint64_t>(kPageMax, walk.count)};
  while (!walk.is_done()) {
    HF_TRY(const Maps::Page page, maps_.read(query));
    std::vector<std::string> leaves;
    const auto flush = [&]() -> Result<void> {
      if (leaves.empty()) return {};
      HF_TRY(const std::vector<bool> kept, walk.keep(leaves));
      for (std::size_t i = 0; i < leaves.size() && !walk.is_done(); ++i) {
        if (kept[i]) walk.out.push_back(std::move(leaves[i]));
      }
      leaves.clear();
      return {};
    };
    for (const Item& item : page.items) {
      std::string name = item.key == kNameless ? folder : folder + item.key;
      if (!item.key.ends_with('/')) {
        if (name > walk.after) leaves.push_back(std::move(name));
        continue;
      }
      HF_CHECK(flush());
      if (!walk.is_done()) HF_CHECK(this->walk(name, walk));
    }
    HF_CHECK(flush());
    if (!page.next) return {};
    query.after = *page.next;
    if (page.items.empty()) query.count = std::min(kPageMax, 4 * query.count);  // a run of deleted names
  }
  return {};
}

Result<std::vector<std::string>> Names::list(std::string_view prefix, std::string_view after, std::size_t count,
                                             const Keep& keep) const {
  Walk all{prefix, after, count, keep};
  HF_CHECK(walk("", all));
  return std::move(all.out);
}

}  // namespace holdfast::storage
