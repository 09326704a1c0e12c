#include "succession/former_log.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <vector>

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
  std::unique_ptr<trustee::OfflineLog> log;  ///< borrows `store`
};

Result<FormerStore> open_former_store(const std::string& folder, const std::string& origin) {
  FormerStore out{folder, nullptr, nullptr};
  HF_TRY(out.store, storage::open_rocksdb(folder, {.read_only = true}));
  HF_TRY(out.log, trustee::OfflineLog::open(*out.store, origin));
  return out;
}

/// A store that was itself restored, and never started, has lost entries too.
bool continues(const FormerStore& former, const evidence::Log& own) {
  const evidence::Log& theirs = former.log->log();
  if (theirs.size() < own.size() || trustee::is_restored(*former.store).value_or(true)) return false;
  const auto root = theirs.root(own.size()), own_root = own.root(own.size());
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
    auto former = open_former_store(each.path(), origin);
    if (!former || !continues(*former, own->log())) continue;
    if (!longest || former->log->log().size() > longest->log->log().size())
      longest = std::make_unique<FormerStore>(*std::move(former));
  }
  if (!longest) return std::optional<FormerLog>();
  const evidence::Log& source = longest->log->log();
  const std::uint64_t before = own->log().size();
  HF_CHECK(trustee::mark_restored(restored, before));
  for (std::uint64_t next = before; next < source.size(); next = own->log().size()) {
    std::vector<evidence::Entry> entries;
    HF_CHECK(source.entries(next, std::min(source.size(), next + kEntriesTogether),
                            [&](std::uint64_t, ByteView record) -> Result<bool> {
                              HF_TRY(entries.emplace_back(), evidence::Entry::decode(record));
                              return true;
                            }));
    HF_CHECK(own->import_entries(std::move(entries), trustee::documents_in(*longest->store)));
  }
  return std::optional(FormerLog{longest->folder, source.size() - before});
}

}  // namespace holdfast::succession
