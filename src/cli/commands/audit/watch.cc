// holdfast watch
#include <csignal>
#include <cstdio>
#include <map>
#include <memory>
#include <set>
#include <thread>

#include "audit/log_copy/update.h"
#include "audit/watch/message.h"
#include "audit/watch/watcher.h"
#include "base/pause.h"
#include "base/plain.h"
#include "cli/commands/audit/watch_mail.h"
#include "cli/commands/groups.h"
#include "cli/commands/workloads/https_doctor.h"
#include "cli/evidence/evidence_place.h"
#include "cli/evidence/evidence_source.h"
#include "cli/frame/command.h"
#include "server/signals.h"
#include "workdir/certificate_keeper.h"

namespace holdfast::cli {
namespace {

struct WatchOptions {
  EvidenceSource source;
  std::string state, metrics, copy;
  std::vector<std::string> programs;
  MailOptions mail;
  HttpsCheckFlags https;
  watch::Timing timing;
  UnixMillis interval = 10 * watch::kSecond, run_timeout = 30 * watch::kSecond;
  bool is_once = false, is_test = false;
};

Result<std::vector<watch::Channel>> watch_channels(const WatchOptions& options, bool as_json) {
  HF_TRY(std::vector<watch::Channel> out, mail_channels(options.mail));
  for (const std::string& path : std::set(options.programs.begin(), options.programs.end())) {
    HF_TRY(out.emplace_back(),
           watch::program_channel(path, std::chrono::seconds(options.run_timeout / watch::kSecond)));
  }
  out.push_back({"output", [as_json](const watch::Message& message) -> Result<void> {
                   const std::string text = (as_json ? message.json : message.subject + "\n\n" + message.text) + "\n";
                   if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) return output_lost();
                   return {};
                 }});
  return out;
}

int send_test_message(const std::vector<watch::Channel>& channels, bool as_json) {
  const watch::Message message = watch::test_message(SystemClock().now());
  int exit_code = exit_ok;
  if (channels.size() == 1) print_warning("messages go only to standard output; add --mail-to or --run");
  for (const watch::Channel& channel : channels) {
    if (&channel == &channels.back() && exit_code != exit_ok) break;  // The printed message would suggest success.
    Result<void> sent = channel.send(message);
    if (sent) continue;
    sent.error().where = channel.name;
    print_error(sent.error(), as_json);
    exit_code = exit_code_of(sent.error());
  }
  return exit_code;
}

/// A party that is no auditor gets the public log.
Result<void> copy_log(const WatchOptions& options, const ClientOptions& auditor, std::string& copied) {
  const EvidenceSource& source = options.source;
  const auto copy = [&](const ClientOptions& as) -> Result<void> {
    HF_TRY(const Evidence log, open_evidence({source.log, source.auditor.dir, source.ca, "", as}));
    if (log.note == copied) return {};
    HF_CHECK(log_copy::update_copy(log, options.copy, [](std::uint64_t, std::uint64_t) {}));
    copied = log.note;
    return {};
  };
  Result<void> whole = copy(auditor);
  if (!whole && whole.error().code == Code::refused) HF_CHECK(copy({}));
  return whole;
}

/// Each pass checks the whole copy, so the pauses grow with it. The server logs refusals, so they grow after those too.
void keep_log_copy(const WatchOptions& options, const ClientOptions& auditor, const std::stop_token& stop) {
  std::string copied, failure;
  std::chrono::milliseconds pause{};
  do {
    const auto start = std::chrono::steady_clock::now();
    const Result<void> done = copy_log(options, auditor, copied);
    const std::chrono::milliseconds usual(options.interval);
    pause = !done && done.error().code == Code::refused
                ? std::clamp<std::chrono::milliseconds>(
                      2 * pause, usual, std::max<std::chrono::milliseconds>(usual, std::chrono::hours(1)))
                : std::max(usual,
                           20 * std::chrono::ceil<std::chrono::milliseconds>(std::chrono::steady_clock::now() - start));
    const std::string cause(done ? "" : done.error().slug);
    if (std::exchange(failure, cause) != cause && !done)
      print_warning("the copy of the log is incomplete: " + to_plain(done.error().text()));
  } while (pause_for(pause, stop));
}

Result<int> run_watch(const WatchOptions& options, bool as_json) {
  std::signal(SIGPIPE, SIG_IGN);
  std::vector<std::string> keys = options.source.parties;
  keys.push_back(options.source.log_key);
  HF_CHECK(require_public(keys));
  HF_CHECK(require_output(options.metrics));
  HF_TRY(verify::Options log, to_verify(options.source));
  HF_CHECK(fetch::require_authority(log.http.ca_file));
  HF_TRY(auto channels, watch_channels(options, as_json));
  HF_TRY(const https_check::Access https, https_access(options.https));
  if (options.is_test) return send_test_message(channels, as_json);
  if (!options.is_once) server::Signals::block();  // The keeper's thread must inherit the mask.
  std::unique_ptr<CertificateKeeper> keeper;
  if (log.auditor) {
    verify::AuditorAccess& auditor = *log.auditor;
    ClientOptions own = options.source.auditor;
    own.ca = auditor.http.ca_file;
    own.server = auditor.log.substr(0, auditor.log.rfind("/log"));
    HF_TRY(keeper, CertificateKeeper::start(own, options.state,
                                            [](const std::string& line) { print_warning(to_plain(line)); }));
    auditor.http.credentials = keeper->client().credentials;
  }
  const SystemClock clock;
  const auto warn = [](const Error& error) { print_warning(to_plain(error.text())); };
  watch::Options wanted{std::move(log), options.state, options.metrics, options.timing, std::move(channels), warn};
  if (options.https.is_wanted) wanted.https = https;
  HF_TRY(const auto watcher, watch::Watcher::open(std::move(wanted), clock));
  const ClientOptions auditor = keeper ? keeper->client() : ClientOptions();
  if (options.is_once) {
    HF_CHECK(watcher->run_once());
    if (std::string copied; !options.copy.empty()) HF_CHECK(copy_log(options, auditor, copied));
    return exit_ok;
  }
  // A signal ends the process at once, because the state on disk is always complete.
  const server::Signals signals;
  std::jthread copier;
  if (!options.copy.empty()) copier = std::jthread([&] { keep_log_copy(options, auditor, signals.stop_token()); });
  watcher->run(std::chrono::milliseconds(options.interval), signals.stop_token());
  return exit_ok;
}

void add_watch_delivery(CLI::App& command, WatchOptions& options) {
  const auto add = [&](const char* name, auto& value, const char* help) {
    return command.add_option(name, value, help)->allow_extra_args(false)->group("Delivery, besides standard output");
  };
  add_mail_options(command, options.mail, "Delivery, besides standard output");
  add("--run", options.programs, "Run this program for each message, with JSON on its standard input; repeat for more");
  add("--metrics", options.metrics, "Prometheus text file (default: metrics.prom in the state's folder)");
}

void add_watch_timing(CLI::App& command, WatchOptions& options) {
  const auto add = [&](const char* name, UnixMillis& value, UnixMillis least, const char* help) {
    const auto parse = [name, least, &value](const std::string& text) {
      const std::map<std::string, UnixMillis> units{
          {"s", watch::kSecond}, {"m", watch::kMinute}, {"h", watch::kHour}, {"d", 24 * watch::kHour}};
      const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
      const auto unit = units.find(text.substr(digits));
      if (digits == 0 || digits > 4 || unit == units.end())
        throw CLI::ValidationError(name, "expected a time such as 30s, 5m, 2h or 1d");
      value = std::stol(text) * unit->second;
      if (value < least) throw CLI::ValidationError(name, "this time cannot be zero");
    };
    command.add_option_function<std::string>(name, parse, help)->type_name("TIME")->group("Timing");
  };
  add("--interval", options.interval, 1, "Pause between rounds (default: 10s)");
  add("--gather", options.timing.gather, 0,
      "How long a critical finding waits for others to join its message (default: 20s)");
  add("--patience", options.timing.patience, 0,
      "How long a failure or a recovery must last to be reported (default: 2m)");
  add("--frozen-after", options.timing.frozen_after, 1,
      "Age at which the log's dated statement is too old (default: 15m)");
  add("--run-timeout", options.run_timeout, 1,
      "Time after which a program is killed, to be tried again (default: 30s)");
}

}  // namespace

void add_watch(CLI::App& program, Session& session) {
  const auto options = std::make_shared<WatchOptions>();
  CLI::App* command = add_command(
      program, session, "watch", "Verify an evidence log as it grows, and report what needs attention",
      "  holdfast watch --as treasury --state watch --mail-to duty@treasury.example --mail-from watch@treasury.example "
      "--smtp smtp://mail.treasury.example\n"
      "  holdfast watch https://hf.example/log --party operator.vkey --party oracle.vkey --party treasury.vkey "
      "--state watch --once --run ./page",
      [&session, options] { return run_watch(*options, session.json); });
  add_evidence_source(*command, options->source);
  command->add_option("--state", options->state, "Folder for the verified position, undelivered messages and proofs")
      ->required();
  command->add_option("--copy", options->copy, "Also keep a copy of the log in this folder, as 'log export' writes it");
  command->add_flag("--once", options->is_once, "Do one round, send all that waits, and exit");
  command->add_flag("--test", options->is_test, "Send a test message through each channel, and exit");
  add_https_check_flags(*command, options->https);
  add_watch_delivery(*command, *options);
  add_watch_timing(*command, *options);
}

}  // namespace holdfast::cli
