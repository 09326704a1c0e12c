#include "succession/former_log.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <vector>

#include "evidence/recovery.h"
#include "evidence/tiles.h"
#include "storage/rocksdb/store.h"
#include "trustee/custody/offline_log.h"
#include "trustee/state.h"
#include "trustee/upkeep/recovery.h"

namespace holdfast::succession {
namespace {

constexpr std::uint64_t kEntriesTogether = 4096;

struct FormerStore {
  std::string folder;
  std::unique_ptr<storage::Store> store;
  std::unique_ptr<evidence::Tail> tail;

  evidence::Tiles tiles() const { return {*store, *tail}; }
};

/// Opening its log would take the lease, which is a write.
Result<FormerStore> open_former_store(const std::string& folder) {
  FormerStore out{folder, nullptr, nullptr};
  HF_TRY(out.store, storage::open_rocksdb(folder, {.read_only = true}));
  HF_TRY(out.tail, evidence::load_tail(*out.store));
  return out;
}

/// A store that was itself restored, and whose loss nobody has accepted, may lack entries too.
bool continues(const FormerStore& former, const evidence::Log& own) {
  if (former.tail->size() < own.size() || trustee::is_log_unconfirmed(*former.store).value_or(true)) return false;
  const evidence::Tiles tiles = former.tiles();
  const auto root = evidence::root_of(own.size(), tiles.hashes(own.size())), own_root = own.root(own.size());
  return root && own_root && *root == *own_root;
}

}  // namespace

Result<std::optional<FormerLog>> append_former_log(storage::Store& restored, const std::string& data,
                                                   const std::string& origin) {
  namespace fs = std::filesystem;
  std::unique_ptr<trustee::OfflineLog> own;
  std::unique_ptr<FormerStore> longest;
  std::error_code unknown;
  for (const fs::directory_entry& each : fs::directory_iterator(fs::path(data).parent_path(), unknown)) {
    if (fs::equivalent(each.path(), data, unknown) || !fs::exists(each.path() / "keys/CURRENT", unknown)) continue;
    if (!own) {
      HF_TRY(own, trustee::OfflineLog::open(restored, origin));
    }
    auto former = open_former_store(each.path());
    if (!former || !continues(*former, own->log())) continue;
    if (!longest || former->tail->size() > longest->tail->size())
      longest = std::make_unique<FormerStore>(*std::move(former));
  }
  if (!longest) return std::optional<FormerLog>();
  const evidence::Tiles source = longest->tiles();
  const std::uint64_t before = own->log().size(), size = longest->tail->size();
  HF_CHECK(trustee::mark_restored(restored, before));
  for (std::uint64_t next = before; next < size; next = own->log().size()) {
    std::vector<evidence::Entry> entries;
    HF_CHECK(source.visit(next, std::min(size, next + kEntriesTogether),
                          [&](std::uint64_t, ByteView record) -> Result<bool> {
                            HF_TRY(entries.emplace_back(), evidence::Entry::decode(record));
                            return true;
                          }));
    HF_CHECK(own->import_entries(std::move(entries), trustee::documents_in(*longest->store)));
  }
  return std::optional(FormerLog{longest->folder, size - before});
}

}  // namespace holdfast::succession
