// holdfast escrow fetch|check|release|rehearse
#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/plain.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/commands/custody/moved.h"
#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/progress.h"
#include "cli/frame/signing_key.h"
#include "escrow/shares.h"
#include "succession/download.h"
#include "succession/keyholder.h"
#include "succession/rehearsal.h"
#include "workdir/certificate_keeper.h"
#include "workdir/profile.h"

namespace holdfast::cli {
namespace {

struct EscrowOptions {
  std::string folder, key, out, order, scratch = "/var/tmp";
  std::vector<std::string> versions, shares;
  bool is_log_only = false, is_condition = false;
  ClientOptions client;
  EvidenceOptions evidence;
};

/// False if that is unknown, so that the fetch reports the cause.
bool is_no_keyholder(const ClientOptions& options) {
  Result<Client> client = Client::create(options);
  const auto profile = read_profile(WorkDir(options.dir)).value_or(std::nullopt);
  if (!client || !profile) return false;
  const Result<agreement::PlanPtr> plan = read_in_force(*client, "");
  if (!plan) return plan.error().slug == "agreement.none";
  const auto party = (*plan)->find_party(profile->name);
  const auto& escrow = (*plan)->escrow;
  return !party || !escrow || !std::ranges::contains(escrow->keyholders, *party);
}

Result<int> fetch_escrow(const EscrowOptions& options, bool as_json) {
  HF_TRY(const auto keeper, CertificateKeeper::start(options.client, "", terminal_reporter().warn));
  if (options.is_condition) return is_no_keyholder(keeper->client()) ? exit_error : exit_ok;
  const auto done = succession::fetch_copy(options.folder, keeper->client(), options.is_log_only, terminal_reporter());
  if (!done) {
    return std::unexpected(
        with_move_advice(done.error(), options.client, "until then, no fetch or timer updates this escrow copy"));
  }
  const succession::Fetched& fetched = *done;
  boost::json::object out{{"directory", options.folder}};
  if (fetched.backup) out["backup"] = *fetched.backup;
  out["entries"] = fetched.entries;
  out["bytes"] = fetched.bytes;
  const std::string stored = fetched.backup ? fmt::format("backup {} and ", *fetched.backup) : "";
  as_json ? print_json(out)
          : print_line(fmt::format("{}: has {}{}; {} transferred", options.folder, stored,
                                   counted(fetched.entries, "log entry", "log entries"), size_text(fetched.bytes)));
  return exit_ok;
}

std::string who_can_open(const escrow::Manifest& manifest, const succession::CheckedCopy& copy) {
  if (copy.former_keys.empty())
    return fmt::format("Any {} of {} keyholders can open it.", manifest.threshold, manifest.shares.size());
  const std::string current = copy.current_keys.size() < manifest.threshold
                                  ? "The keys in force CANNOT open it"
                                  : fmt::format("With the keys in force, it needs {} of: {}", manifest.threshold,
                                                fmt::join(copy.current_keys, ", "));
  return fmt::format(
      "{}. Anyone with the former key of {} still holds a share. Run 'holdfast escrow fetch' to replace the shares.",
      current, fmt::join(copy.former_keys, " or "));
}

Result<int> check_escrow(const EscrowOptions& options, bool as_json) {
  HF_TRY(const escrow::Manifest manifest, succession::read_manifest(options.folder));
  std::string holder;
  if (!options.key.empty()) {
    HF_TRY(const SigningKey key, load_key(options.key));
    HF_TRY(const escrow::OwnShare share, escrow::open_own_share(manifest, key));
    holder = share.holder;
  }
  HF_TRY(const auto copy, succession::check_copy(options.folder, manifest, terminal_reporter()));
  if (as_json) {
    print_json(boost::json::object{{"backup", manifest.entry},
                                   {"at", to_rfc3339(manifest.at)},
                                   {"bytes", copy.bytes},
                                   {"entries", copy.entries},
                                   {"threshold", manifest.threshold},
                                   {"current_keys", boost::json::value_from(copy.current_keys)},
                                   {"former_keys", boost::json::value_from(copy.former_keys)},
                                   {"share_checked", !holder.empty()}});
    return exit_ok;
  }
  print_line(fmt::format("{}: intact. Backup {} from {} ({}), and {}. {}", options.folder, manifest.entry,
                         to_rfc3339(manifest.at), size_text(copy.bytes),
                         counted(copy.entries, "log entry", "log entries"), who_can_open(manifest, copy)));
  print_line(holder.empty() ? "To check your share too, add --key with your signing key."
                            : fmt::format("The share of {} matches the manifest.", holder));
  return exit_ok;
}

Result<int> release_for_rehearsal(const EscrowOptions& options, const escrow::Manifest& manifest, bool as_json) {
  HF_TRY(const Note note, read_signed_note(options.order));
  const bool has_log = options.evidence.log.empty() && log_copy::is_escrow_copy(options.folder);
  HF_TRY(const Evidence log,
         has_log ? succession::open_public_log(options.folder, manifest) : open_evidence(options.evidence));
  HF_TRY(const auto order, succession::check_logged_order(note, log, manifest, terminal_reporter()));
  HF_TRY(const SigningKey key, load_key(options.key));
  HF_TRY(const std::string share, escrow::release_share_to(manifest, order.key, order.document, key));
  HF_CHECK(write_output(options.out, share));
  as_json
      ? print_json(boost::json::object{{"file", options.out}, {"backup", manifest.entry}, {"to", order.party}})
      : print_line(fmt::format("{}: your share of backup {} from {}, for a rehearsal. Only {} can open it, and with "
                               "{} shares it can read all data in that backup.",
                               options.out, manifest.entry, to_rfc3339(manifest.at), order.party, manifest.threshold));
  return exit_ok;
}

Result<int> release_escrow_share(const EscrowOptions& options, bool as_json) {
  if (options.versions.empty() == options.order.empty())
    return fail(Code::invalid, "cli.usage", "", "give either --agreement for a succession, or --order for a rehearsal");
  std::vector<std::string> inputs = options.versions;
  inputs.insert(inputs.end(), {options.key, options.order, options.folder, options.folder + "/manifest"});
  HF_CHECK(require_output(options.out, inputs));
  HF_TRY(const escrow::Manifest manifest, succession::read_manifest(options.folder));
  if (!options.order.empty()) return release_for_rehearsal(options, manifest, as_json);
  std::vector<Note> versions;
  for (const std::string& path : options.versions) {
    HF_TRY(versions.emplace_back(), read_signed_note(path));
  }
  HF_TRY(const SigningKey key, load_key(options.key));
  HF_TRY(const escrow::ReleasedShare share, escrow::release_share(manifest, versions, key));
  HF_CHECK(write_output(options.out, share.text));
  const std::string& successor = share.version->parties[share.version->trustee()].name;
  as_json ? print_json(boost::json::object{{"file", options.out}, {"backup", manifest.entry}, {"to", successor}})
          : print_line(fmt::format("{}: your share of backup {} from {}. Only {}, the trustee of version {}, can open "
                                   "it. Send it only if version {} is the last one that was adopted.",
                                   options.out, manifest.entry, to_rfc3339(manifest.at), successor,
                                   share.version->version, share.version->version - 1));
  return exit_ok;
}

Result<int> rehearse_recovery(const EscrowOptions& options, bool as_json) {
  static_cast<void>(harden_process().has_value());
  HF_TRY(const Note order, read_signed_note(options.order));
  HF_TRY(const std::string key_path, options.key.empty() ? own_signing_key(options.client.dir) : options.key);
  HF_TRY(const SigningKey key, load_key(key_path));
  HF_TRY(const auto done,
         succession::rehearse(
             {options.folder, options.scratch, options.shares, order, options.client, terminal_reporter()}, key));
  if (done.lost_files > 0)
    print_warning("the backup lacks " + counted(done.lost_files, "file", "files") +
                  " that the trustee has declared lost");
  if (done.without_records > 0) {
    print_warning(
        fmt::format("{} a logged deposit, but no record. Removal, expiry or an earlier restore can explain that",
                    counted(done.without_records, "person has", "people have")));
  }
  if (as_json) {
    print_json(boost::json::object{{"result", "passed"},
                                   {"backup", done.backup},
                                   {"entries", done.entries},
                                   {"people", done.people},
                                   {"records", done.records},
                                   {"files", done.files},
                                   {"snapshots", done.snapshots},
                                   {"lost_files", done.lost_files},
                                   {"without_records", done.without_records}});
    return exit_ok;
  }
  print_line(fmt::format("passed: backup {} agrees with {}. Decrypted {} of {}, and {} ({}).", done.backup,
                         counted(done.entries, "log entry", "log entries"), counted(done.records, "record", "records"),
                         counted(done.people, "person", "people"), counted(done.files, "file", "files"),
                         size_text(done.file_bytes)));
  print_line(done.snapshots == 0 ? "The backup has no snapshot of a workload."
                                 : fmt::format("Decrypted {} of workloads. No app was started.",
                                               counted(done.snapshots, "snapshot", "snapshots")));
  print_line(
      "The restored store is deleted, and the result is logged. Now delete the shares, which still open this backup.");
  return exit_ok;
}

void add_escrow_rehearse(CLI::App& group, Session& session) {
  const auto options = std::make_shared<EscrowOptions>();
  CLI::App* command = add_command(
      group, session, "rehearse", "Restore a copy for a test, decrypt all of it, delete it and log the result",
      "  holdfast escrow rehearse /srv/escrow --order test.order --share treasury.share --share agent.share\n"
      "  holdfast escrow rehearse copy --order test.order --share a.share --share b.share --scratch /mnt/big --json",
      [&session, options] { return rehearse_recovery(*options, session.json); });
  command->add_option("COPY", options->folder, "Directory of the copy")->required();
  command->add_option("--order", options->order, "Signed order from 'holdfast escrow allow-rehearsal'")->required();
  command->add_option("--share", options->shares, "File from 'holdfast escrow release'; repeat for each keyholder")
      ->allow_extra_args(false);
  command->add_option("--signing-key", options->key, "Your private signing key (default: the profile's)");
  command->add_option("--scratch", options->scratch, "Directory with room for the temporary store")
      ->capture_default_str();
  add_client_options(*command, options->client);
}

}  // namespace

void add_escrow(CLI::App& program, Session& session) {
  const auto options = std::make_shared<EscrowOptions>();
  CLI::App* group = add_group(program, "escrow", "Keep encrypted backups as a keyholder, and release your share");
  CLI::App* fetching = add_command(*group, session, "fetch", "Update your encrypted copy of the store and the log",
                                   "  holdfast escrow fetch /srv/escrow --as treasury\n"
                                   "  holdfast escrow fetch /srv/escrow --as treasury --log-only",
                                   [&session, options] { return fetch_escrow(*options, session.json); });
  fetching->add_option("COPY", options->folder, "Directory of the copy")->required();
  fetching->add_flag("--log-only", options->is_log_only, "Fetch only the new log entries");
  fetching->add_flag("--check-keyholder", options->is_condition,
                     "Fetch nothing, and exit with 1 if no agreement makes the profile's party a keyholder");
  add_client_options(*fetching, options->client);

  CLI::App* checking = add_command(*group, session, "check", "Check that a copy is intact, without opening it",
                                   "  holdfast escrow check /srv/escrow --key treasury.key\n"
                                   "  holdfast escrow check /srv/escrow --json",
                                   [&session, options] { return check_escrow(*options, session.json); });
  checking->add_option("COPY", options->folder, "Directory of the copy")->required();
  checking->add_option("--key,-k", options->key, "Your private signing key, to check your share too");

  add_rehearsal_order(*group, session);
  add_escrow_rehearse(*group, session);

  CLI::App* releasing = add_command(
      *group, session, "release", "Encrypt your share of a backup to a successor, or to the party that rehearses",
      "  holdfast escrow release /srv/escrow --agreement next.signed --key treasury.key -o treasury.share\n"
      "  holdfast escrow release manifest --agreement v4.signed --agreement v5.signed -k agent.key -o agent.share",
      [&session, options] { return release_escrow_share(*options, session.json); });
  releasing->add_option("MANIFEST", options->folder, "The copy that the successor uses, or its manifest")->required();
  releasing
      ->add_option("--agreement", options->versions, "Signed version; repeat for each one since the backup, in order")
      ->allow_extra_args(false);
  CLI::Option* const order = releasing->add_option("--order", options->order, "Signed order that allows a rehearsal");
  releasing
      ->add_option("--log", options->evidence.log,
                   "URL or directory of a log with that order (default: the copy's, or the profile's server)")
      ->needs(order);
  releasing->add_option("--output,-o", options->out, "File for the encrypted share")->required();
  add_signing_key_option(*releasing, "--key,-k", options->key);
}

}  // namespace holdfast::cli
