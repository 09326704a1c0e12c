// holdfast mirror run|status|confirm|preview|retry|compare|save|ready|remove
#include "mirror/mirror.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <csignal>
#include <filesystem>
#include <sstream>

#include "base/file.h"
#include "base/plain.h"
#include "cli/commands/custody/moved.h"
#include "cli/commands/data/import_database.h"
#include "cli/commands/data/mirror_preview.h"
#include "cli/commands/data/mirror_remote.h"
#include "cli/commands/data/mirror_status.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "mirror/erasure/erasure_status.h"
#include "mirror/erasure/release_trial.h"
#include "mirror/postgres/slot.h"
#include "mirror/status.h"
#include "workdir/certificate_keeper.h"
#include "workdir/workdir.h"
#include "workload/gateway/options.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kDifferencesKept = 1000;

struct MirrorOptions {
  std::string mapping = "mirror.yaml", state, pause, subject, rehearsed_step;
  std::int64_t count = 0, save_seconds = 300, ready_seconds = 5;
  bool waits = false, repairs = false, searches = false, lists_paths = false, lists_erasures = false;
  mirror::RunOptions run;
  ClientOptions client;

  std::string named_folder() const {
    return state.empty() ? std::filesystem::path(mapping).replace_extension("state").string() : state;
  }
  /// The folder of an existing state. /var/lib/holdfast-mirror is that folder in a container, and its parent under the
  /// packaged unit. No link is followed, because a confined workload may own the folder.
  std::string folder() const {
    const std::filesystem::path named = named_folder(), inner = named / "mirror.state";
    std::error_code absent;
    const bool is_parent = !exists(named / "lock", absent) && is_directory(symlink_status(inner, absent));
    return (is_parent ? inner : named).string();
  }
  /// A server's own directory needs no option, unless a mapping or a state is here.
  bool names_only_server() const {
    std::error_code absent;
    const bool is_at_server = mapping == "mirror.yaml" && !std::filesystem::exists(folder(), absent) &&
                              std::filesystem::exists(WorkDir().config(), absent);
    return state.empty() && (is_at_server || !client_arguments(client).empty());
  }
};

/// In a workload, the gateway's credentials are in the environment.
ClientOptions with_environment(ClientOptions options) {
  const auto variable = [](const char* name) { return std::getenv(name) ? std::getenv(name) : ""; };
  if ((options.as + options.cert + options.key + options.ca).empty()) {
    options.cert = variable("HOLDFAST_CERT");
    options.key = variable("HOLDFAST_KEY");
    options.ca = variable("HOLDFAST_CA");
  }
  return options;
}

Result<Client> mirror_client(const ClientOptions& options) { return Client::create(with_environment(options)); }

Result<mirror::Mapping> load_mapping(const MirrorOptions& options) {
  static_cast<void>(harden_process());  // A core file would hold the password and people's rows.
  if (options.mapping.find("://") != std::string::npos)
    return fail(Code::invalid, "mirror.mapping", "",
                "expected a mapping file; 'holdfast agreement new postgres://…' writes one");
  HF_TRY(mirror::Mapping mapping, mirror::read_mapping(options.mapping));
  const char* const volumes = std::getenv(protocol::kUnmappedVolumesVariable);
  std::istringstream names(volumes ? volumes : "");
  for (std::string name; std::getline(names, name, ',');) mapping.unmapped_volumes.push_back(name);
  return mapping;
}

Result<void> rehearse_step(const MirrorOptions& options, const mirror::Mapping& mapping) {
  const std::string notes = options.folder() + "/" + protocol::kRehearsalFile;
  const Result<std::string> sample = read_file(notes);
  if (!sample) return fail(Code::invalid, "cli.usage", "--rehearse", "only a gateway uses this, on a copy of the data");
  if (options.rehearsed_step == "mapping") return mirror::require_fitting_mapping(mapping);
  if (options.rehearsed_step == "uploads") return mirror::require_uploads(mapping, *sample);
  if (options.rehearsed_step == "erasure") return mirror::erase_somebody(mapping);
  HF_TRY(const std::string taken, mirror::sample_uploads(mapping));
  return write_file(notes, taken, 0600);
}

Result<int> run_mirror(const MirrorOptions& options) {
  HF_TRY(const mirror::Mapping mapping, load_mapping(options));
  if (!options.rehearsed_step.empty()) {
    HF_CHECK(rehearse_step(options, mapping));
    return exit_ok;
  }
  const auto log = [](const std::string& line) { fmt::print(stderr, "{:.19}Z {}\n", to_rfc3339(mirror::now()), line); };
  ClientOptions own = with_environment(options.client);
  std::unique_ptr<CertificateKeeper> keeper;
  // A confined mirror calls under its gateway's certificate, which the gateway renews.
  if (find_server(own).value_or("") != std::string("https://") + workload::kVaultHost) {
    HF_TRY(keeper, CertificateKeeper::start(own, options.named_folder(), log));
    own = keeper->client();
  }
  HF_TRY(Client client, Client::create(own));
  mirror::VaultClient vault([&](fetch::Request request) -> Result<std::string> {
    auto response = client.call(request.method, request.url, std::move(request.body), std::move(request.headers));
    if (response) return std::move(response->body);
    return std::unexpected(
        with_move_advice(response.error(), options.client,
                         "then restart the mirror with the same state; inside a workload, it moves by itself"));
  });
  HF_TRY(Client file_client, Client::create(own));
  HF_TRY(Client rights_client, Client::create(own));
  mirror::VaultClient rights_vault = vault_client_of(rights_client);
  const mirror::FileTransport send_file = [&](const fetch::Request& request,
                                              const fetch::BodySource& source) -> Result<void> {
    HF_CHECK(source ? file_client.upload(request.method, request.url, source, request.headers)
                    : file_client.call(request.method, request.url, request.body, request.headers));
    return {};
  };
  // The state survives an end at any moment. A container's first process ignores signals that it does not handle.
  for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { ::_exit(0); });
  HF_CHECK(mirror::run(mapping, options.named_folder(), vault, rights_vault, send_file, log, options.run));
  return exit_ok;
}

Result<int> show_mirror(const MirrorOptions& options, bool as_json) {
  if (options.lists_erasures) return ask_about_erasures(options.client, "list", "", as_json);
  if (options.names_only_server() && !options.lists_paths && !mirror::read_status(options.folder()))
    return show_mirror_report(options.client, options.waits, as_json);
  HF_TRY(auto status, options.waits ? mirror::await_status(options.folder()) : mirror::read_status(options.folder()));
  if (options.lists_paths) {
    HF_TRY(Client client, mirror_client(options.client));
    mirror::VaultClient vault = vault_client_of(client);
    HF_CHECK(mirror::decrypt_paths(status, vault));
  }
  as_json ? print_json(status) : print_mirror_status(status, options.folder());
  const mirror::Verdict verdict = mirror::verdict_of(status);
  return verdict == mirror::Verdict::well      ? exit_ok
         : verdict == mirror::Verdict::failing ? exit_unavailable
                                               : exit_error;
}

Result<int> save_mirror(const MirrorOptions& options, bool) {
  if (::isatty(STDOUT_FILENO) == 1)
    return fail(Code::invalid, "cli.usage", "", "the state is binary; redirect the output to a file");
  HF_TRY(const Descriptor copy,
         mirror::open_saved_state(options.folder(), mirror::now() + options.save_seconds * 1000));
  for (std::string piece(1u << 20, '\0');;) {
    const ssize_t size = ::read(copy.get(), piece.data(), piece.size());
    if (size == 0 && std::fflush(stdout) == 0) return exit_ok;
    if (size <= 0 || std::fwrite(piece.data(), static_cast<std::size_t>(size), 1, stdout) != 1) {
      return fail(Code::unavailable, "mirror.save", "",
                  "the output is incomplete, so discard it: " + std::generic_category().message(errno));
    }
  }
}

Result<int> check_mirror_ready(const MirrorOptions& options, bool as_json) {
  HF_TRY(const auto awaited, mirror::awaited_by_app(options.folder(), mirror::now() + options.ready_seconds * 1000));
  if (as_json) {
    print_json(boost::json::object{{"ready", awaited.empty()}, {"waits_for", boost::json::value_from(awaited)}});
  } else if (awaited.empty()) {
    print_line("ready: the mirror follows the app's people, and no erasure waits to run again");
  } else {
    print_line(fmt::format("waiting for {}; see 'holdfast mirror status --state {}'", fmt::join(awaited, ", and for "),
                           options.folder()));
    for (const std::string& decision : mirror::awaited_decisions(options.folder())) print_line(decision);
  }
  return awaited.empty() ? exit_ok : exit_error;
}

Result<int> preview_mirror(const MirrorOptions& options, bool as_json) {
  if (options.names_only_server() && !options.searches && options.mapping == MirrorOptions().mapping &&
      !require_input(options.mapping))
    return ask_about_erasures(options.client, "preview", options.subject, as_json);
  HF_TRY(const mirror::Mapping mapping, load_mapping(options));
  agreement::PlanPtr plan;
  if (options.searches || !(options.client.as + options.client.cert).empty()) {
    HF_TRY(Client client, mirror_client(options.client));
    HF_TRY(plan, vault_client_of(client).agreement());
  }
  HF_TRY(const mirror::Preview preview, mirror::preview_erasure(mapping, plan.get(), options.subject));
  std::optional<mirror::Residue> residue;
  if (options.searches) {
    Progress progress("searching", "rows", std::nullopt);
    HF_TRY(residue, mirror::search_residue(mapping, preview.scope, {preview.person},
                                           [&](std::uint64_t rows) { progress.update(rows, rows); }));
  }
  print_erasure_preview(preview, residue, options.subject, as_json);
  if (!plan && !mapping.stores.empty() && !as_json)
    print_line("With --as, the preview also applies the agreement's legal holds.");
  return preview.obstacle.empty() ? exit_ok : exit_error;
}

Result<int> confirm_mirror(const MirrorOptions& options, bool as_json) {
  HF_CHECK(options.names_only_server() ? confirm_through_server(options.client, options.pause, options.count)
                                       : mirror::confirm_pause(options.folder(), options.pause, options.count));
  as_json ? print_json(boost::json::object{{"confirmed", options.pause}})
          : print_line("confirmed; the mirror continues");
  return exit_ok;
}

void print_differences(const std::vector<mirror::Difference>& kept, std::uint64_t rows, std::uint64_t count,
                       bool as_json) {
  using Kind = mirror::Difference::Kind;
  boost::json::array list;
  for (const auto& [kind, collection, record, fields] : kept) {
    const std::string what = kind == Kind::only_in_database ? "only in the database"
                             : kind == Kind::only_in_vault  ? "only in the vault"
                                                            : "differs";
    list.push_back(boost::json::object{{"collection", collection},
                                       {"subject", record.subject},
                                       {"key", record.key},
                                       {"kind", what},
                                       {"fields", boost::json::value_from(fields)}});
    if (as_json || list.size() > kMirrorLinesShown) continue;
    print_line(to_plain(fmt::format("{}, subject {}{}: {}{}{}", collection, record.subject,
                                    record.key.empty() ? "" : ", key " + record.key, what, fields.empty() ? "" : " in ",
                                    fmt::join(fields, ", "))));
  }
  if (as_json)
    return print_json(boost::json::object{{"rows", rows}, {"count", count}, {"differences", std::move(list)}});
  print_line(fmt::format("{} compared: {}", counted(rows, "row", "rows"),
                         count == 0 ? "no difference" : counted(count, "record differs", "records differ")));
  if (count > 0)
    print_line(
        "Rows that changed just now, rejected rows, pauses and pending erasures differ too.\n--repair sends every row "
        "again, and removes the records that are only in the vault.");
}

Result<int> compare_mirror(const MirrorOptions& options, bool as_json) {
  HF_TRY(const mirror::Mapping mapping, load_mapping(options));
  HF_TRY(Client client, mirror_client(options.client));
  mirror::VaultClient vault = vault_client_of(client);
  std::vector<mirror::Difference> kept;
  std::uint64_t count = 0;
  std::optional<Progress> progress(std::in_place, "comparing", "rows", std::nullopt);
  const auto keep = [&](mirror::Difference difference) {
    if (count++ < kDifferencesKept) kept.push_back(std::move(difference));
  };
  HF_TRY(const std::uint64_t rows, mirror::compare(mapping, options.folder(), vault, keep,
                                                   [&](std::uint64_t done) { progress->update(done, done); }));
  progress.reset();
  print_differences(kept, rows, count, as_json);
  if (count > 0 && options.repairs) {
    HF_CHECK(mirror::request_repair(options.folder()));
    fmt::print(stderr, "note: the repair is requested; 'holdfast mirror status' shows its progress\n");
  }
  return count == 0 ? exit_ok : exit_error;
}

Result<int> remove_mirror(const MirrorOptions& options, bool as_json) {
  HF_TRY(const mirror::Mapping mapping, load_mapping(options));
  HF_TRY(const auto done, mirror::remove_slot_and_publication(mapping));
  if (as_json) return print_json(boost::json::object{{"done", boost::json::value_from(done)}}), exit_ok;
  for (const std::string& line : done) print_line(line);
  if (done.empty())
    print_line(mapping.engine() == mirror::Engine::mysql
                   ? "the mirror keeps nothing in this database"
                   : "the database has no slot or publication called " + mapping.name);
  print_line(
      "The vault keeps its records. If the mirror is gone for good, delete its state, and remove 'mirrored-by' from "
      "the agreement.");
  return exit_ok;
}

void add_mirror_run_options(CLI::App& command, MirrorOptions& options) {
  command.add_flag("--keep-trying", options.run.keeps_trying,
                   "Wait for missing tables, prerequisites or terms instead of exiting");
  command.add_flag("--set-up", options.run.sets_up,
                   "As a superuser, store wal_level and a limit on the slot's log with ALTER SYSTEM");
  command.add_option("--psql", options.run.psql, "Print the administrator's steps as calls of this psql command");
  command.add_option("--rehearse", options.rehearsed_step, "Internal step of a release's rehearsal; refused elsewhere")
      ->check(CLI::IsMember({"sample", "mapping", "uploads", "erasure"}));
  add_client_options(command, options.client);
}

}  // namespace

void add_mirror(CLI::App& program, Session& session) {
  CLI::App* group =
      add_group(program, "mirror", "Keep the vault in step with an app's database, and pass erasures back");
  const auto options = std::make_shared<MirrorOptions>();
  const auto add = [&](const std::string& name, const char* what, const char* first, const char* second,
                       Result<int> (*action)(const MirrorOptions&, bool)) {
    CLI::App* command =
        add_command(*group, session, name, what,
                    fmt::format("  holdfast mirror {0} {1}\n  holdfast mirror {0} {2}", name, first, second),
                    [&session, options, action] { return action(*options, session.json); });
    const bool names_person = name == "preview" || name == "retry";
    if (names_person) command->add_option("ID", options->subject, "The person's subject id")->required();
    if (name != "confirm" && name != "retry")
      command->add_option("MAPPING", options->mapping, "Mapping file")->capture_default_str();
    if (name != "remove" && !names_person)
      command->add_option("--state", options->state,
                          "Folder of the mirror's state (default: mirror.state for mirror.yaml)");
    return command;
  };
  add_mirror_run_options(*add("run", "Copy the mapped tables, then follow every change", "mirror.yaml --as app",
                              "shop.yaml --state /var/lib/holdfast-mirror",
                              [](const MirrorOptions& given, bool) { return run_mirror(given); }),
                         *options);
  CLI::App* status = add("status", "Show the lag, rejected rows, pending erasures and pauses", "mirror.yaml --wait",
                         "--state /var/lib/holdfast-mirror --json", show_mirror);
  status->add_flag("--wait", options->waits,
                   "First wait until the vault has everything that is committed now; through the server, for the copy "
                   "and the erasures");
  status->add_flag("--paths", options->lists_paths,
                   "List erased people's remaining files; needs the mirror's certificate");
  status->add_flag("--erasures", options->lists_erasures,
                   "As the trustee, list the waiting erasures through the server");
  add_client_options(*status, options->client);
  add_client_options(
      *add("retry", "As the trustee, have a waiting erasure tried again now", "42 --as trustee", "42 --json",
           [](const MirrorOptions& given, bool as_json) {
             return ask_about_erasures(given.client, "retry", given.subject, as_json);
           }),
      options->client);
  CLI::App* confirm = add("confirm", "Let a paused erasure or removal go ahead", "deletions 250 --as trustee",
                          "missing-rows 12 --state /var/lib/holdfast-mirror", confirm_mirror);
  confirm->add_option("PAUSE", options->pause, "Name of the pause, as 'status' prints it")->required();
  confirm->add_option("COUNT", options->count, "The most people or rows that it may affect")
      ->required()
      ->check(whole_number());
  add_client_options(*confirm, options->client);
  CLI::App* preview = add("preview", "Show what erasing a person would delete or change, without doing it", "42",
                          "42 shop.yaml --residue --as app", preview_mirror);
  preview->add_flag("--residue", options->searches,
                    "Also search all tables for the person's e-mail address and similar values");
  add_client_options(*preview, options->client);
  CLI::App* compare = add("compare", "List the values that differ between the database and the vault",
                          "mirror.yaml --as app", "mirror.yaml --as app --repair", compare_mirror);
  compare->add_flag("--repair", options->repairs,
                    "If anything differs, have the mirror send every row again and remove other records");
  add_client_options(*compare, options->client);
  const auto add_timeout = [](CLI::App* command, std::int64_t& seconds) {
    command->add_option("--timeout", seconds, "Seconds to wait for the mirror to catch up")
        ->capture_default_str()
        ->check(whole_number())
        ->check(CLI::Range(1, 86'400));
  };
  add_timeout(add("save", "Write a copy of the running mirror's state, after a dump of the database",
                  "mirror.yaml > state.db", "--state /var/lib/holdfast-mirror > state.db", save_mirror),
              options->save_seconds);
  add_timeout(add("ready", "Check that the erasures since a snapshot have run again in the restored app", "mirror.yaml",
                  "--state /var/lib/holdfast-mirror --json", check_mirror_ready),
              options->ready_seconds);
  add("remove", "Drop the mirror's replication slot and publication", "mirror.yaml", "mirror.yaml --json",
      remove_mirror);
}

}  // namespace holdfast::cli
