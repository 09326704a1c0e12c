// holdfast takeover
#include "succession/takeover.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>

#include "agreement/signing/succession.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "base/process.h"
#include "cli/commands/admin/backup_rotate.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/commands/custody/site_review.h"
#include "cli/commands/custody/takeover_services.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/progress.h"
#include "cli/frame/signing_key.h"
#include "ledger/governance/custody.h"
#include "succession/app_data.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using succession::SuccessorDir;

struct TakeoverArguments : succession::TakeoverOptions {
  std::string version, signing_key;
  bool confirms = false, deletes_volumes = false, is_check_only = false;
  SiteFlags site;
  GatewayServiceOptions service;
  bool starts_services = false;
};

/// A directory without the trustee's profile can still confirm.
Result<std::vector<succession::OldVolumes>> find_old_volumes(const TakeoverArguments& options) {
  const auto find = [&]() -> Result<std::vector<succession::OldVolumes>> {
    HF_TRY(const Note version, read_signed_note(options.version));
    HF_TRY(const agreement::PlanPtr plan, agreement::compile_signing_terms(version.text));
    return succession::list_old_volumes({options.predecessor.dir, plan->parties[plan->trustee()].name, {}, {}, {}, {}});
  };
  auto found = find();
  if (found || options.deletes_volumes) return found;
  print_warning("workloads' volumes remain at the old trustee, but could not be listed: " + found.error().text());
  return std::vector<succession::OldVolumes>();
}

std::string_view fate_of(const succession::OldVolumes& volumes, bool deletes) {
  if (volumes.is_deleted) return "Their gateway reports that it has deleted them";
  if (volumes.snapshot == 0) return "They remain, and you have no final snapshot of them";
  if (!volumes.is_restored) return "They remain until you have restored them with 'holdfast workload run'";
  return deletes ? "Their gateway has not reported the deletion. It must be running; then repeat this command"
                 : "They remain. You have restored them, so --delete-volumes can delete them";
}

int print_confirmation(const TakeoverArguments& options, const std::vector<succession::OldVolumes>& all, bool as_json) {
  std::string text = options.predecessor.server +
                     " reports that it has destroyed its keys. Run 'holdfast key rotate-root' if you have not yet.";
  json::array volumes;
  bool is_complete =
      !options.deletes_volumes || all.empty() || std::ranges::any_of(all, &succession::OldVolumes::is_deleted);
  for (const succession::OldVolumes& each : all) {
    text += fmt::format("\nOld volumes of '{}'{}: {}{}. {}.", each.workload,
                        each.machine.empty() ? "" : " on " + each.machine, fmt::join(each.names, ", "),
                        each.names.empty() ? "any that it has" : "", fate_of(each, options.deletes_volumes));
    volumes.push_back(json::object{{"workload", each.workload},
                                   {"machine", each.machine},
                                   {"volumes", json::value_from(each.names)},
                                   {"restored", each.is_restored},
                                   {"deleted", each.is_deleted}});
    is_complete = is_complete && (each.is_deleted || each.snapshot == 0 || !options.deletes_volumes);
  }
  json::object out{{"confirmed", true}};
  if (!volumes.empty()) out["old_volumes"] = std::move(volumes);
  as_json ? print_json(out) : print_line(text);
  return is_complete ? exit_ok : exit_error;
}

/// The proof is a checkpoint from the successor's own running server.
Result<int> run_confirmation(const TakeoverArguments& options, bool as_json) {
  EvidenceOptions place;
  place.dir = options.predecessor.dir;
  auto own = open_evidence(place);
  if (!own) own.error().what += ". The new server must be running before the old one destroys its keys";
  if (!own) return std::unexpected(own.error());
  ClientOptions own_server;
  own_server.dir = place.dir;
  HF_CHECK(require_checked_backup(own_server));
  HF_TRY(std::vector<succession::OldVolumes> volumes, find_old_volumes(options));
  HF_CHECK(succession::confirm_takeover(options, own->note));
  HF_CHECK(succession::settle_old_volumes(options, options.deletes_volumes, volumes));
  return print_confirmation(options, volumes, as_json);
}

void print_takeover(const TakeoverArguments& options, const SuccessorDir& own, const json::object& result) {
  if (result.contains("bytes")) {
    print_line(fmt::format("copied {} and the log; the store's digest matches the one that the old trustee signed{}",
                           size_text(json_number(result, "bytes")),
                           json_items(result, "lost_files").empty() ? "" : ", except for the lost files"));
  }
  if (!own.has_adopted()) return print_line("Run the command again without --copy-only to take over.");
  if (result.contains("missing_writes")) print_missing_writes(json_items(result, "missing_writes"));
  print_line(fmt::format(
      "version {} is in force, and {} is the trustee. {}.", own.plan->version,
      own.plan->parties[own.plan->trustee()].name,
      options.starts_services ? "The services start now"
      : options.copy.empty()
          ? "Start the server now, run 'holdfast key rotate-root', and take a backup. Only then run this command with "
            "--confirm, which destroys the old server's keys"
          : "Continue with 'After a restore' in operate/backup.md, and then run 'holdfast key rotate-root'"));
  for (const agreement::Workload& workload : own.plan->workloads) {
    if (workload.snapshots && !options.starts_services)
      print_line(fmt::format("'holdfast workload run {}' restores that workload's newest snapshot.", workload.name));
  }
}

Result<SigningKey> load_server_key(const std::string& path) { return load_key(path); }

Result<SigningKey> load_successor_key(const TakeoverArguments& options) {
  HF_TRY(const std::string path,
         options.signing_key.empty() ? own_signing_key(options.predecessor.dir) : options.signing_key);
  return load_key(path);
}

Result<void> check_keys_and_witnesses(const TakeoverArguments& options, SuccessorDir& own) {
  HF_TRY(const SigningKey key, load_successor_key(options));
  HF_CHECK(own.check_keys(key, load_server_key));
  const Result<void> witnessed = own.check_witnesses(options.reporter);
  return options.copy.empty() && !options.skips_witness_check ? witnessed : Result<void>();
}

Result<void> check_against_old_server(const TakeoverArguments& options, const SuccessorDir& own) {
  HF_TRY(Client client, Client::create(options.predecessor));
  HF_TRY(const agreement::PlanPtr in_force, read_in_force(client, own.config.rules));
  HF_CHECK(agreement::check_succession(*in_force, *own.plan, own.version));
  return {};
}

/// It opens no store, so root may run it, and the empty server may be running.
Result<int> run_takeover_check(const TakeoverArguments& options, bool as_json) {
  HF_TRY(Note version, read_signed_note(options.version));
  HF_TRY(SuccessorDir own, SuccessorDir::read(options.predecessor.dir, std::move(version)));
  HF_TRY(SiteReview review, SiteReview::create(options.site, options, own, as_json));
  review.examine();
  const auto require = [&review](const char* topic, const char* text, const Result<void>& checked) {
    if (!checked) review.add({topic, text, to_plain(checked.error().text())});
  };
  if (options.copy.empty())
    require("version", "The old server would not hand over", check_against_old_server(options, own));
  // Opening the keys can create files, which the server's user must own.
  if (require_owner(own.config.data, "")) {
    require("keys", "Your keys or witnesses are not ready", check_keys_and_witnesses(options, own));
  } else {
    review.add(
        {"keys", "Only the server's user can examine its keys and witnesses", "Run --check as that user too", false});
  }
  if (as_json) {
    json::object result;
    review.add_to(result, false);
    print_json(result);
  } else {
    print_line(
        fmt::format("Found {} missing. Nothing was copied or stopped.", counted(review.missing(), "thing", "things")));
    review.print_callers();
  }
  return review.missing() == 0 ? exit_ok : exit_error;
}

Result<int> copy_and_adopt(TakeoverArguments options, bool as_json) {
  HF_TRY(const SigningKey key, load_successor_key(options));
  HF_TRY(Note version, read_signed_note(options.version));
  HF_TRY(const SuccessorDir own, SuccessorDir::open(options.predecessor.dir, std::move(version), key, load_server_key));
  HF_TRY(SiteReview review, SiteReview::create(options.site, options, own, as_json));
  review.examine();
  options.on_copied = [&](auto snapshot_bytes) { review.examine_copy(own, std::move(snapshot_bytes)); };
  options.before_stop = [&] { review.pause_if_lacking(); };
  HF_TRY(json::object result, succession::take_over(options, own, key));
  const ledger::Custody& custody = own.log->ledger().custody();
  if (!custody.gaps.empty() && custody.gaps.back().version == own.plan->version) warn_of_gap(custody.gaps.back().gap);
  if (!options.restores_ahead.empty()) return exit_ok;
  if (as_json) {
    review.add_to(result, own.has_adopted() && !options.starts_services);
    print_json(result);
    return exit_ok;
  }
  print_takeover(options, own, result);
  review.print_callers();
  if (own.has_adopted()) review.print_remaining();
  if (own.has_adopted() && !options.starts_services) review.print_commands();
  return exit_ok;
}

Result<int> run_takeover(TakeoverArguments options, bool as_json) {
  const bool is_planned = options.copy.empty();
  if (is_planned == options.predecessor.server.empty() ||
      (is_planned && options.address.empty() && !options.confirms)) {
    return fail(Code::invalid, "cli.usage", "",
                "give --server and --address for a planned handover, or --escrow and --share for a keyholder's copy");
  }
  if (options.confirms) return run_confirmation(options, as_json);
  if (is_planned && (!options.address.starts_with("https://") || options.address == options.predecessor.server)) {
    return fail(Code::invalid, "handover.address", "--address",
                "expected the URL of your own server, such as https://vault.example:8443");
  }
  if (!options.restores_ahead.empty() && (isatty(STDOUT_FILENO) != 0 || lseek(STDOUT_FILENO, 0, SEEK_CUR) >= 0)) {
    return fail(Code::invalid, "cli.usage", "--restore-ahead",
                "this writes people's files unencrypted, and only to a pipe; add '| holdfast workload run NAME "
                "--restore ahead'");
  }
  static_cast<void>(harden_process().has_value());  // The server warns if this machine does not allow it.
  if (options.is_check_only) return run_takeover_check(options, as_json);
  const WorkDir dir(options.predecessor.dir);
  if (::geteuid() != 0 || !has_units(dir)) return copy_and_adopt(options, as_json);
  if (options.is_copy_only) {
    HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
    return copy_and_adopt(options, as_json);
  }
  HF_TRY(Note version, read_signed_note(options.version));
  HF_TRY(const SuccessorDir own, SuccessorDir::read(dir.path(), std::move(version)));
  HF_TRY(const SiteReview review, SiteReview::create(options.site, options, own, as_json));
  options.starts_services = true;
  HF_CHECK(take_over_with_services(review.site(), options.service, [&]() -> Result<void> {
    HF_CHECK(copy_and_adopt(options, as_json));
    return {};
  }));
  if (!as_json) {
    print_line(is_planned
                   ? "Once the site works, run this command with --confirm, which destroys the old server's keys."
                   : "Continue with 'After a restore' in operate/backup.md.");
  }
  return exit_ok;
}

}  // namespace

void add_takeover(CLI::App& program, Session& session) {
  const auto options = std::make_shared<TakeoverArguments>();
  options->reporter = terminal_reporter();
  CLI::App* command = add_command(
      program, session, "takeover", "Take the service over as the new trustee, from the old server or from escrow",
      "  holdfast takeover next.signed --server https://old.example:8443 --cert newco.crt --key newco.key "
      "--ca old-ca.crt --address https://new.example:8443\n"
      "  holdfast takeover next.signed --escrow /srv/escrow --share treasury.share --share agent.share",
      [&session, options] { return run_takeover(*options, session.json); });
  command->add_option("FILE", options->version, "Signed version that names you as the trustee")->required();
  command->add_option("--signing-key", options->signing_key, "Your private signing key (default: the profile's)");
  CLI::Option* const copy = command->add_option("--escrow", options->copy, "Directory of a keyholder's copy");
  command->add_option("--share", options->shares, "File from 'holdfast escrow release'; repeat for each keyholder")
      ->allow_extra_args(false)
      ->needs(copy);
  command->add_option("--log", options->log, "Auditor's or keyholder's copy of the log with newer entries")
      ->needs(copy);
  command->add_option("--address", options->address, "URL of your server, to which the old one refers its callers");
  command
      ->add_option("--admit", options->admitted,
                   "Let this party's logged certificates follow without its signature; may be repeated")
      ->allow_extra_args(false)
      ->excludes(copy);
  CLI::Option* const copy_only =
      command->add_flag("--copy-only", options->is_copy_only, "Copy the store, and leave the old server running");
  copy_only->excludes(copy);
  options->write_ahead = [](ByteView bytes) { return workload::write_all(STDOUT_FILENO, bytes); };
  command
      ->add_option("--restore-ahead", options->restores_ahead,
                   "Write this workload's files to a pipe, for 'workload run --restore ahead'")
      ->needs(copy_only);
  command->add_flag("--confirm", options->confirms, "Have the old server destroy its keys; yours must be running")
      ->excludes(copy)
      ->excludes(copy_only);
  command
      ->add_flag("--delete-volumes", options->deletes_volumes,
                 "Have the old gateways delete the volumes that you have restored")
      ->needs("--confirm");
  command
      ->add_flag("--skip-witness-check", options->skips_witness_check,
                 "Stop the old server although the witnesses may not accept your log key yet")
      ->excludes(copy);
  command->add_flag("--skip-damaged-files", options->skips_damaged_files,
                    "Take over without the files or snapshots that are damaged in the copy, and list them");
  command
      ->add_flag("--check", options->is_check_only, "Only name what you lack, and exit with 1 if anything is missing")
      ->excludes(copy_only)
      ->excludes("--confirm");
  add_client_options(*command, options->predecessor);
  add_site_flags(*command, options->site);
  add_gateway_service_options(*command, options->service);
}

}  // namespace holdfast::cli
