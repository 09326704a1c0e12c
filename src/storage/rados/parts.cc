#include "storage/rados/parts.h"

#include <algorithm>

namespace holdfast::storage {

Item MapPart::entry() const {
  Item out{end.empty() ? Bytes("z") : directory_position(end), {}};
  put_u64(out.value, weight);
  put_sized(out.value, object);
  put_sized(out.value, begin);
  return out;
}

std::string directory_object(const std::string& token) { return "parts/" + token; }

Bytes directory_position(ByteView key) { return "k" + Bytes(key); }

std::unexpected<Error> map_part_missing(const std::string& object) {
  return fail(Code::corrupt, "storage.corrupt", object,
              "a part of this object is missing or malformed; restore the pool from a backup");
}

Result<std::vector<MapPart>> read_parts(Cluster& cluster, const std::string& token, ByteView key, std::uint64_t count) {
  const std::string directory = directory_object(token);
  Read read;
  read.page(directory_position(key), {}, count).start(cluster, directory);
  const int result = read.wait();
  if (result == -ENOENT) return std::vector<MapPart>();
  if (result < 0) return cluster.error(result, directory);
  std::vector<MapPart> out;
  for (const Item& item : read.take_items()) {
    ByteReader in(item.value);
    MapPart& part = out.emplace_back();
    part.end = item.key.substr(1);
    part.weight = in.u64();
    part.object = in.sized();
    part.begin = in.sized();
    if (!in.done()) return map_part_missing(directory);
  }
  if (!out.empty() && !out.front().holds(key)) return map_part_missing(directory);
  return out;
}

std::uint64_t weight_of(std::span<const Item> items) {
  constexpr std::size_t kBytesPerUnit = 4096;
  std::uint64_t out = 0;
  for (const Item& item : items) out += 1 + (item.key.size() + item.value.size()) / kBytesPerUnit;
  return out;
}

std::uint64_t next_page_count(std::span<const Item> page) {
  constexpr std::size_t kPageBytes = 4u << 20;
  std::size_t bytes = 0;
  for (const Item& item : page) bytes += item.key.size() + item.value.size();
  return bytes == 0 ? kPageMax : std::clamp<std::uint64_t>(kPageBytes * page.size() / bytes, 1, kPageMax);
}

}  // namespace holdfast::storage
