// holdfast serve
#include <fmt/format.h>
#include <systemd/sd-daemon.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>

#include "base/disk_space.h"
#include "base/file.h"
#include "base/secret.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "server/lifecycle/allocator.h"
#include "server/lifecycle/serving.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct ServeOptions {
  std::string dir, config, ready_file;
  bool is_trial = false;
};

/// One that a person named may come out of a pipe.
Result<server::Config> load_config(const ServeOptions& options, const WorkDir& dir) {
  if (options.config.empty()) return server::load_config(dir.config());
  HF_TRY(const std::string text, read_input(options.config, server::kConfigBytesMax));
  return server::parse_config(text, options.config);
}

/// Told before the store is opened, not when all else is up. A pipe or a device is left to the write itself.
Result<void> require_ready_place(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (fs::is_other(fs::status(path, ignored))) return {};
  const std::string beside = path + ".try";
  const Result<void> tried = fs::is_directory(path, ignored)
                                 ? fail(Code::invalid, "cli.serve.ready", path, "it is a folder")
                                 : write_file(beside, "");
  fs::remove(beside, ignored);
  if (tried || is_out_of_space(tried.error())) return {};  // The start waits for room, or reports its lack.
  return fail(Code::invalid, "cli.serve.ready", path,
              "the server cannot write its ready file here (" + tried.error().what +
                  "); use --ready-file to name a file in a folder that the server's user can write to");
}

/// It replaces nothing but what a server wrote there before, and takes no name of what the directory keeps, for at the
/// end it is removed.
Result<void> require_ready_free(const std::string& path, const WorkDir& dir, const server::Config& config) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (fs::is_other(fs::status(path, ignored))) return {};
  const auto ready = read_ready(path);
  const fs::path place = fs::weakly_canonical(path, ignored);
  const auto holds = [&](const std::string& kept) {
    const fs::path known =
        fs::weakly_canonical(kept, ignored);  // empty where this user may not look: find_store says so
    return !known.empty() && std::ranges::mismatch(known, place).in1 == known.end();
  };
  const std::string kept[] = {dir.config(),    dir.path() + "/tls",      dir.path() + "/clients", dir.path() + "/keys",
                              mark_of(config), config.data + "/records", config.data + "/keys",   config.data + "/log"};
  if ((ready || ready.error().code == Code::not_found) && std::ranges::none_of(kept, holds)) return {};
  return fail(Code::invalid, "cli.serve.ready", path,
              "the server would overwrite this file and remove it at shutdown, but 'holdfast serve' did not write it, "
              "or the path is reserved for the working directory's own files; name another with --ready-file");
}

void announce(const Ready& ready, bool has_agreement, bool as_json) {
  if (as_json) {
    print_json(boost::json::object{{"url", ready.url},
                                   {"evidence_url", ready.evidence_url},
                                   {"console_url", ready.console_url},
                                   {"pid", ready.pid},
                                   {"agreement", has_agreement}});
  } else {
    print_line(fmt::format("serving {} (process {})", ready.url, ready.pid));
    if (!ready.evidence_url.empty()) print_line("public evidence: " + ready.evidence_url);
    if (!ready.console_url.empty()) print_line("console sign-in: " + ready.console_url);
    if (!has_agreement)
      print_line("no agreement is adopted yet, so every flow is refused; next: holdfast agreement adopt");
  }
  std::fflush(stdout);
}

Result<int> serve(const ServeOptions& options, bool as_json) {
  server::Signals::block();
  use_huge_pages();  // executes the program again
  const ServerTerminal terminal{
      .load_key = load_key,
      .warn = [as_json](const Error& error) { as_json ? print_error(error, true) : print_warning(error.text()); },
      .announce = [as_json](const Ready& ready, bool has_agreement) { announce(ready, has_agreement, as_json); }};
  if (const auto hardened = harden_process(); !hardened) terminal.warn(hardened.error());
  server::Signals signals;
  const std::stop_callback on_stop(signals.stop_token(), [] { ::sd_notify(0, "STOPPING=1"); });
  const WorkDir dir(options.dir);
  HF_TRY(server::Config config, load_config(options, dir));
  config.is_trial = options.is_trial;
  const std::string ready_file = options.ready_file.empty() ? dir.ready_file() : options.ready_file;
  HF_CHECK(require_ready_place(ready_file));
  HF_CHECK(require_output(ready_file));
  HF_CHECK(require_ready_free(ready_file, dir, config));
  bound_arenas(config.threads);
  const server::AccessLog log(config.log_level);
  HF_CHECK(run_server(config, signals, log, ready_file, terminal));
  return exit_ok;
}

}  // namespace

void add_serve(CLI::App& program, Session& session) {
  const auto options = std::make_shared<ServeOptions>();
  CLI::App* command = add_command(program, session, "serve",
                                  "Run the trustee's server (SIGTERM stops it, SIGHUP reloads its certificates)",
                                  "  holdfast serve --dir /srv/holdfast\n"
                                  "  holdfast serve --config /etc/holdfast.yaml --ready-file /run/holdfast/ready.json",
                                  [&session, options] { return serve(*options, session.json); });
  command->add_option("--dir", options->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  command->add_option("--config", options->config,
                      "Configuration file (default: holdfast.yaml in the working directory)");
  command->add_flag("--trial", options->is_trial)->group("");  // Only `dev` passes it.
  command->add_option("--ready-file", options->ready_file,
                      "File written when the server accepts connections and removed on exit (default: ready.json in "
                      "the working directory)");
}

}  // namespace holdfast::cli
