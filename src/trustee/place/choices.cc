#include "trustee/place/choices.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace holdfast::place {
namespace {

constexpr std::uint64_t kSmallPackBytes = 1U << 20;
constexpr std::ptrdiff_t kSmallPacksMax = 64;

std::map<std::uint64_t, std::uint64_t> bytes_by_pack(std::span<const Location> units) {
  std::map<std::uint64_t, std::uint64_t> out;
  for (const Location& each : units) out[each.pack] += each.size_bytes;
  return out;
}

bool is_whole_pack(const Object& object) { return object.kind == Object::Kind::pack && object.is_whole; }

std::pair<std::uint64_t, std::uint64_t> position_of(const Object& object) { return {object.generation, object.end}; }

}  // namespace

std::vector<Object> newest_first(std::vector<Object> objects, Object::Kind kind) {
  std::erase_if(objects, [&](const Object& each) { return each.kind != kind || !each.is_whole; });
  std::ranges::sort(objects, std::greater(), position_of);
  return objects;
}

Result<std::uint64_t> check_writer(std::span<const Object> objects, std::uint64_t generation,
                                   const std::function<bool(const Object&)>& is_ours) {
  std::uint64_t out = 0;
  for (const Object& each : objects) {
    if (each.generation > generation) {
      return fail(Code::conflict, "backup.place.taken", "",
                  "another machine was restored from this place and backs up to it, so this one does not. Stop this "
                  "server, or give it another place with 'holdfast backup --place'");
    }
    if (each.kind == Object::Kind::pack || !each.is_whole) continue;
    if (is_ours(each)) {
      out = std::max(out, each.end);
    } else if (each.generation == generation) {
      return fail(Code::conflict, "backup.place.taken", "",
                  "the place has log entries that this server lacks, so this store is an old copy, or a clone writes "
                  "there. Restore from the place, or give this server another one with 'holdfast backup --place'");
    }
  }
  return out;
}

std::vector<Location> reusable_units(std::vector<Location> known, std::span<const Object> objects) {
  auto live = bytes_by_pack(known);
  const auto is_small = [](const Object& each) { return is_whole_pack(each) && each.size_bytes < kSmallPackBytes; };
  const bool merges = std::ranges::count_if(objects, is_small) > kSmallPacksMax;
  std::map<std::uint64_t, bool> is_kept;
  for (const Object& each : objects) {
    if (is_whole_pack(each)) is_kept[each.tag] = 2 * live[each.tag] >= each.size_bytes && !(merges && is_small(each));
  }
  std::erase_if(known, [&](const Location& each) { return !is_kept[each.pack]; });
  std::ranges::sort(known, {}, &Location::id);
  return known;
}

std::vector<Object> leftovers(std::vector<Object> objects, std::span<const Location> known) {
  const std::vector<Object> backups = newest_first(objects, Object::Kind::backup);
  const auto used = bytes_by_pack(known);
  std::erase_if(objects, [&](const Object& each) {
    if (!is_whole_pack(each)) return each.is_whole || each.kind == Object::Kind::log;
    return used.contains(each.tag) || (!backups.empty() && position_of(each) <= position_of(backups.front()));
  });
  return objects;
}

std::vector<Object> superseded(std::vector<Object> objects, const Object& backup, std::span<const Location> units) {
  const auto used = bytes_by_pack(units);
  std::erase_if(objects, [&](const Object& each) {
    if (each.kind == Object::Kind::pack) return used.contains(each.tag);
    return each.name() == backup.name() || position_of(each) > position_of(backup);
  });
  return objects;
}

Result<std::vector<Object>> packs_of(std::span<const Location> units, std::span<const Object> objects) {
  auto missing = bytes_by_pack(units);
  std::vector<Object> out;
  for (const Object& each : objects) {
    if (is_whole_pack(each) && missing.erase(each.tag) > 0) out.push_back(each);
  }
  if (missing.empty()) return out;
  return damaged(fmt::format("pack-*-{}-*", missing.begin()->first));
}

}  // namespace holdfast::place
