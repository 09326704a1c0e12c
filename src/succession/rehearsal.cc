#include "succession/rehearsal.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <unordered_map>

#include "ledger/governance/custody.h"
#include "ledger/governance/deadlines.h"
#include "ledger/modules/workloads.h"
#include "storage/copy.h"
#include "storage/rocksdb/store.h"
#include "succession/keyholder.h"
#include "succession/opened_copy.h"
#include "succession/scratch_folder.h"
#include "trustee/upkeep/whole.h"
#include "vault/files/completeness.h"
#include "vault/files/decryption.h"
#include "vault/files/snapshot_shelf.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::succession {
namespace {

/// Everybody who has a key in the backup, and whether they have a record.
using People = std::unordered_map<Pseudonym, bool, FixedHasher>;

/// Returns the number of lockers that have records and no key.
Result<std::uint64_t> decrypt_people(const storage::Store& store, const vault::Vault& vault,
                                     const log_copy::OnProgress& progress, People& people, Rehearsal& out) {
  std::uint64_t done = 0;
  const auto on_subject = [&](const vault::Subject& subject, bool has_records) {
    people[subject.pseudonym()] = has_records;
    progress(++done, people.size());
    return Result<void>();
  };
  HF_TRY(const vault::Decrypted read, vault::decrypt_records(store, vault, on_subject));
  out.people = read.people;
  out.records = read.records;
  out.files = read.files;
  out.file_bytes = read.file_bytes;
  out.lost_files = read.lost_files;
  return read.keyless;
}

/// The person whom an entry shows to be in the store. An import's entry names nobody.
std::optional<Pseudonym> depositor_in(const evidence::Entry& entry) {
  const auto* const deposit = std::get_if<evidence::Deposited>(&entry.event);
  return deposit ? deposit->subject : std::nullopt;
}

/// A restore at `restored` may have lost the people who joined before it.
Result<void> compare_with_log(const trustee::OfflineLog& log, const People& people, std::uint64_t keyless,
                              UnixMillis restored, Rehearsal& out) {
  std::set<Pseudonym> missing, empty;
  std::uint64_t revived = 0, later_erasures = log.ledger().erasures_unfinished().size();
  HF_CHECK(log.log().entries(0, log.log().size(), [&](std::uint64_t index, ByteView record) -> Result<bool> {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    if (const auto* const erasure = std::get_if<evidence::ErasureDone>(&entry.event)) {
      later_erasures += index > out.backup ? 1U : 0U;
      revived += index < out.backup ? people.count(erasure->subject) : 0U;
    }
    const auto who = depositor_in(entry);
    if (!who || index > out.backup || log.ledger().erased(*who) || log.ledger().erasing(*who)) return true;
    const auto found = people.find(*who);
    if (found == people.end() && entry.at > restored) missing.insert(*who);
    if (found == people.end() || !found->second) empty.insert(*who);
    return true;
  }));
  out.without_records = empty.size();
  // An erasure that ran during the backup leaves records without their key.
  keyless -= std::min(keyless, later_erasures);
  if (missing.empty() && revived == 0 && keyless == 0) return {};
  return fail(Code::corrupt, "escrow.rehearsal.differs", "",
              fmt::format("the backup contradicts the log; ask the trustee to explain it. People missing: {}. People "
                          "whose records have no key: {}. Erased people who still have a key: {}",
                          missing.size(), keyless, revived));
}

/// A workload that had run by the time of the backup has data, which only a good snapshot recovers.
Result<void> require_good_snapshot(const std::string& workload, const std::vector<vault::SnapshotHeader>& stored,
                                   const ledger::Ledger& ledger) {
  const auto is_good = [&](const vault::SnapshotHeader& each) { return each.workload == workload && !each.is_marked; };
  if (!ledger.workloads().has_run(workload) || std::ranges::any_of(stored, is_good)) return {};
  return fail(Code::corrupt, "escrow.rehearsal.snapshot", workload,
              "the backup has no good snapshot of this workload, so a successor could not recover its data. Ask the "
              "trustee to run 'holdfast workload snapshot', and then fetch the copy again. If the workload has "
              "ended for good, remove it from the agreement");
}

/// Each workload's last logged snapshot must be in the backup, unless it is newer or may have expired.
Result<void> check_snapshots(const vault::SnapshotShelf& shelf, const ledger::Ledger& ledger, Rehearsal& out) {
  HF_TRY(out.snapshots, shelf.check_all());
  HF_TRY(const std::vector<vault::SnapshotHeader> stored, shelf.list());
  for (const agreement::Workload& workload : ledger.plan()->workloads) {
    if (!workload.snapshots) continue;
    const ledger::Custody::Backup last = ledger.custody().snapshots.at(workload.name).saved;
    const bool is_expected = last.entry < out.backup &&
                             (ledger::is_last_kept(*workload.snapshots, ledger.custody().snapshots.at(workload.name)) ||
                              ledger.time(0) - last.at < std::chrono::milliseconds(workload.snapshots->keep).count());
    if (is_expected && std::ranges::count(stored, last.entry, &vault::SnapshotHeader::id) == 0) {
      return fail(Code::corrupt, "escrow.rehearsal.differs", workload.name,
                  fmt::format("the log has snapshot {} of this workload, but the backup lacks it", last.entry));
    }
    HF_CHECK(require_good_snapshot(workload.name, stored, ledger));
  }
  return {};
}

/// Decrypts everything in a restored store, and compares it with the log.
Result<void> check_contents(storage::Store& store, const trustee::OfflineLog& log, const escrow::Secrets& secrets,
                            const Reporter& reporter, Rehearsal& out) {
  HF_CHECK(trustee::check_whole(store));
  HF_CHECK(vault::check_completeness(store, "The trustee did not send them, and must do the following."));
  UnstoredRootKeys roots(secrets);
  const SystemClock clock;
  HF_TRY(const auto vault, vault::Vault::create(store, roots, clock));
  HF_CHECK(trustee::bind_history(store, *vault, log.log()));
  People people;
  HF_CHECK(vault->lifecycle().visit_keys([&](const vault::Erasure& each) {
    people.emplace(each.pseudonym, false);
    return true;
  }));
  HF_TRY(const auto keyless, decrypt_people(store, *vault, reporter.progress("decrypt", "people"), people, out));
  HF_CHECK(check_snapshots(vault::SnapshotShelf(store, *vault), log.ledger(), out));
  return compare_with_log(log, people, keyless, vault->lifecycle().restored_at().value_or(0), out);
}

Result<Rehearsal> restore_and_check(const OpenedCopy& copy, const std::string& folder, const Reporter& reporter) {
  HF_TRY(const auto store, storage::open_rocksdb(folder + "/data", {}));
  // No server opens a store with this mark, and neither `takeover` nor `store copy` removes one with this text.
  const storage::Blob mark{std::string(storage::kCopyMark), "a rehearsal"};
  HF_CHECK(store->put_blobs({&mark, 1}));
  HF_TRY(const auto log, trustee::OfflineLog::open(*store, copy.manifest.plan->log.value_or(VerifierKey()).name()));
  HF_CHECK(copy.import_log(copy.folder, *log, reporter));
  HF_CHECK(require_log_of(copy.manifest, *log));
  HF_CHECK(copy.restore(*store, false, reporter));
  Rehearsal out{copy.manifest.entry, log->log().size()};
  HF_CHECK(check_contents(*store, *log, copy.secrets, reporter, out));
  return out;
}

/// The server's log has the newest version and suspensions. Reading it also shows that the server is reachable.
Result<ledger::RehearsalOrder> check_order_at_server(const RehearsalOptions& options, const std::string& url,
                                                     const escrow::Manifest& manifest) {
  HF_TRY(const fetch::HttpOptions http, find_credentials(options.server));
  HF_TRY(auto source, verify::Source::open(url, http));
  HF_TRY(const auto log, log_copy::Evidence::read(std::move(source), url, std::nullopt));
  return check_logged_order(options.order, log, manifest, options.reporter);
}

}  // namespace

Result<ledger::RehearsalOrder> check_logged_order(const Note& order, const log_copy::Evidence& log,
                                                  const escrow::Manifest& manifest, const Reporter& reporter) {
  HF_TRY(const ledger::Ledger ledger, replay_log(log, manifest, reporter));
  const UnixMillis now = SystemClock().now();
  HF_TRY(ledger::RehearsalOrder out, ledger::check_rehearsal_order(*ledger.plan(), order, now));
  HF_CHECK(ledger.may_receive(out.party, now));
  if (ledger.custody().find_rehearsal(out.document)) return out;
  return fail(Code::refused, "escrow.rehearsal.unlogged", log.place,
              "this log does not have the order. Give it with 'holdfast escrow allow-rehearsal', and then fetch the "
              "copy again, or name a newer log with --log");
}

Result<Rehearsal> rehearse(const RehearsalOptions& options, const SigningKey& key) {
  ScratchFolder scratch;
  HF_CHECK(scratch.create(options.scratch + "/holdfast-rehearsal-"));
  HF_TRY(Client client, Client::create(options.server));
  HF_TRY(const OpenedCopy copy, OpenedCopy::open(options.copy, options.shares, key));
  HF_TRY(const auto order, check_order_at_server(options, client.server() + "/log", copy.manifest));
  if (order.key != key.verifier()) {
    return fail(Code::refused, "escrow.rehearsal.key", "--signing-key",
                fmt::format("this is not the key of '{}', the party that the order names", order.party));
  }
  auto result = restore_and_check(copy, scratch.path(), options.reporter);
  HF_CHECK(scratch.remove());
  const boost::json::object report{{"order", to_hex(order.document.view())},
                                   {"backup", copy.manifest.entry},
                                   {"result", result ? "passed" : "failed"}};
  auto logged = client.call("POST", "/v1/escrow/rehearsals", boost::json::serialize(report),
                            {{"Content-Type", "application/json"}});
  if (!logged) {
    logged.error().what += fmt::format(". The result was not logged, so run the command again as '{}'. It was: {}",
                                       order.party, result ? "passed" : result.error().text());
  }
  HF_CHECK(logged);
  if (!result) result.error().what += ". The rehearsal is logged as failed, and its store is deleted";
  return result;
}

}  // namespace holdfast::succession
