#include "mirror/state/withheld.h"

#include <fmt/format.h>
#include <unistd.h>

#include "base/file.h"

namespace holdfast::mirror {

std::string withheld_name(std::int64_t collection, std::string_view subject, std::string_view key) {
  return fmt::format("{} {} {}{}", collection, subject.size(), subject, key);
}

Result<void> publish_withheld(const std::string& folder, State& state) {
  constexpr const char* kPage = "SELECT record FROM withheld WHERE record > ? ORDER BY record LIMIT 8192";
  const std::string path = folder + "/withheld";
  const State::Value list = state.setting("withheld");
  if (list.is_null || (list.text == "published" && ::access(path.c_str(), F_OK) == 0)) return {};
  Bytes hashes;
  for (auto page = state.rows(kPage, {INT64_MIN}); !page.empty(); page = state.rows(kPage, {page.back()[0].number})) {
    for (const State::Row& row : page) put_u64(hashes, static_cast<std::uint64_t>(row[0].number));
  }
  HF_CHECK(write_file(path, hashes, 0600));
  state.set("withheld", "published");
  return {};
}

Result<std::vector<std::int64_t>> read_withheld(const std::string& folder) {
  const std::string path = folder + "/withheld";
  if (::access(path.c_str(), F_OK) != 0) return std::vector<std::int64_t>();
  HF_TRY(const std::string hashes, read_file(path, 1u << 30));
  ByteReader in(hashes);
  std::vector<std::int64_t> out(hashes.size() / sizeof(std::int64_t));
  for (std::int64_t& hash : out) hash = static_cast<std::int64_t>(in.u64());
  return out;
}

}  // namespace holdfast::mirror
