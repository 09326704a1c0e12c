#include "succession/place_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>

#include "base/process.h"
#include "escrow/receiver.h"
#include "escrow/transfer_key.h"
#include "evidence/names.h"
#include "ledger/governance/custody.h"
#include "storage/copy.h"
#include "storage/errors.h"
#include "succession/restore.h"
#include "trustee/custody/documents.h"
#include "trustee/state.h"
#include "trustee/upkeep/recovery.h"
#include "workdir/store/store.h"

namespace holdfast::succession {
namespace {

constexpr std::string_view kPlaceMark = "restore from a backup place";
constexpr std::size_t kEntriesPerAppend = 16384;

/// Takes the units of documents and entries.
struct LogImport {
  storage::Store& store;
  trustee::OfflineLog& log;
  std::vector<evidence::Entry> pending{};
  bool is_other_history = false;

  Result<void> flush() {
    return pending.empty() ? Result<void>()
                           : log.import_entries(std::exchange(pending, {}), trustee::documents_in(store));
  }

  Result<void> take(place::Content content, ByteView bytes) {
    if (content == place::Content::document) {
      ByteReader in(bytes);
      return trustee::store_document(store, {std::string(in.sized()), Bytes(in.take(in.left()))});
    }
    HF_TRY(const place::Records read, place::Records::decode(bytes));
    for (std::uint64_t index = read.first; const Bytes& record : read.records) {
      const std::uint64_t size = log.log().size();
      if (index + 1 == size && !(log.log().record(index) == record)) is_other_history = true;
      if (index++ != size + pending.size() || is_other_history) continue;
      HF_TRY(pending.emplace_back(), evidence::Entry::decode(record));
    }
    return pending.size() < kEntriesPerAppend ? Result<void>() : flush();
  }

  Result<void> finish(const place::Object& object) {
    HF_CHECK(flush());
    if (place::continues(log.log(), object)) return {};
    return fail(Code::conflict, "evidence.copy.other", object.name(),
                "this is not the log that an earlier attempt has begun to restore; delete the store, and try again");
  }
};

/// Where the log has forked, the machine that was restored last counts.
Result<void> append_log_objects(const place::Reader& reader, LogImport& import, const Reporter& reporter) {
  for (std::vector<place::Object> left = reader.logs;;) {
    const std::uint64_t size = import.log.log().size();
    std::erase_if(left, [&](const place::Object& each) { return each.end <= size; });
    const auto next = std::ranges::find_if(left, [&](const place::Object& each) { return each.first < size; });
    if (next == left.end()) {
      if (!left.empty())
        reporter.warn(fmt::format("the place has later entries, but they do not follow entry {}", size));
      return {};
    }
    import.is_other_history = false;
    auto read = reader.read_log(*next, [&](const escrow::Digest&, place::Content content, ByteView bytes) {
      return import.take(content, bytes);
    });
    if (!read && read.error().slug != "backup.place.damaged") return read;
    if (!read) reporter.warn(next->name() + " is damaged, so its entries are lost");
    if (read && !import.is_other_history) HF_CHECK(import.finish(*next));
    left.erase(next);
  }
}

Result<boost::json::object> describe_restored(const place::Reader& reader, const trustee::OfflineLog& log) {
  boost::json::object out{{"entries", log.log().size()}};
  HF_TRY(const Bytes record, log.log().record(log.log().size() - 1));
  HF_TRY(const evidence::Entry last, evidence::Entry::decode(record));
  out["log_until"] = to_rfc3339(last.at);
  HF_TRY(out["missing_writes"], log_copy::writes_since(log.log(), reader.object.first));
  boost::json::array& snapshots = out["snapshots"].emplace_array();
  for (const auto& [workload, each] : log.ledger().custody().snapshots) {
    if (each.saved.entry == 0) continue;
    snapshots.push_back(boost::json::object{{"workload", workload},
                                            {"saved", to_rfc3339(each.saved.at)},
                                            {"lost", each.saved.entry > reader.object.first}});
  }
  return out;
}

}  // namespace

Result<StoreState> examine_store_for_restore(const server::Config& config) {
  if (std::error_code unknown; !std::filesystem::exists(config.data + "/log", unknown)) return StoreState::absent;
  auto store = open_unfinished_store(config, {.read_only = true});
  if (!store && storage::is_open_elsewhere(store.error())) return StoreState::in_use;
  if (!store && storage::is_never_made(store.error())) return StoreState::absent;
  if (!store) store.error().what += ". To replace this store, move it to " + config.data + ".old first";
  if (!store) return std::unexpected(store.error());
  HF_TRY(const std::optional<Bytes> mark, (*store)->get_blob(storage::kCopyMark));
  HF_TRY(const std::uint64_t entries, (*store)->end(evidence::kJournal));
  if (mark ? *mark == kPlaceMark : entries == 0) return StoreState::absent;
  HF_TRY(const bool is_restored, trustee::is_restored(**store));
  return is_restored ? StoreState::unstarted : StoreState::in_use;
}

Result<boost::json::object> restore_store(const place::Reader& reader, const server::Config& config,
                                          const Reporter& reporter) {
  HF_CHECK(workload::make_folder(config.data));
  HF_TRY(const auto store, open_unfinished_store(config));
  const storage::Blob mark{std::string(storage::kCopyMark), Bytes(kPlaceMark)};
  HF_CHECK(store->put_blobs({&mark, 1}));
  HF_TRY(const auto log, trustee::OfflineLog::open(*store, config.origin));
  LogImport import{*store, *log};
  const Key256 id_key = place::id_key_of(reader.key.backup_key());
  escrow::Receiver receiver(*store, id_key, id_key);
  HF_CHECK(receiver.begin());
  std::uint64_t done = 0;
  HF_CHECK(reader.read_backup([&, progress = reporter.progress("store", "units")](
                                  const escrow::Digest& id, place::Content content, ByteView bytes) {
    progress(++done, reader.backup.units.size());
    return content == place::Content::rows ? receiver.take_rows(id, bytes) : import.take(content, bytes);
  }));
  HF_CHECK(receiver.finish(reader.backup.digest));
  HF_CHECK(import.finish(reader.object));
  HF_CHECK(append_log_objects(reader, import, reporter));
  const storage::Blob seed{std::string(escrow::kSeedBlob), reader.backup.seed};
  HF_CHECK(store->put_blobs({&seed, 1}));
  HF_CHECK(trustee::set_log_unconfirmed(*store, true));
  HF_CHECK(trustee::note_keys_are_current(*store));
  HF_CHECK(trustee::mark_restored(*store, reader.object.first));
  HF_CHECK(store->delete_blobs({&mark.name, 1}));
  return describe_restored(reader, *log);
}

}  // namespace holdfast::succession
