// holdfast dev
#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <set>

#include "agreement/checks/decisions.h"
#include "agreement/errors.h"
#include "agreement/trial.h"
#include "analysis/compare.h"
#include "base/file.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/dev/dev_app.h"
#include "cli/commands/dev/dev_data.h"
#include "cli/commands/dev/dev_example.h"
#include "cli/commands/dev/dev_folder.h"
#include "cli/commands/dev/dev_lines.h"
#include "cli/commands/dev/dev_modules.h"
#include "cli/commands/dev/dev_server.h"
#include "cli/commands/dev/dev_ticket.h"
#include "cli/commands/dev/own_process.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/certificates.h"
#include "workdir/config/config.h"
#include "workdir/config/rules_folder.h"
#include "workload/sandbox/pod.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using agreement::PlanPtr;

constexpr int kLookMs = 100;  ///< between two looks at the files

struct DevOptions {
  std::string file;
  workload::ComposeSources given;  ///< all files of the command line, and Compose's profiles
  std::vector<std::string> data, modules;
  std::string subject = "subject", encoding, listen, keep, rules;
  DevAppOptions app;
};

/// A descriptor that can be polled: readable once somebody wants this process to end.
class EndSignals {
 public:
  EndSignals() {
    sigset_t wanted;
    ::sigemptyset(&wanted);
    for (const int each : {SIGINT, SIGTERM, SIGHUP}) ::sigaddset(&wanted, each);
    ::sigprocmask(SIG_BLOCK, &wanted, nullptr);
    fd_ = ::signalfd(-1, &wanted, SFD_CLOEXEC);
  }
  EndSignals(const EndSignals&) = delete;
  EndSignals& operator=(const EndSignals&) = delete;
  ~EndSignals() { ::close(fd_); }
  int fd() const { return fd_; }

 private:
  int fd_ = -1;
};

/// Waits for the process, for a signal, or so long (-1: for ever). Answers which of the two came.
enum class Came { nothing, signal, end };
Came wait_for(const EndSignals& signals, const OwnProcess& process, int milliseconds) {
  pollfd events[] = {{signals.fd(), POLLIN, 0}, {process.pidfd(), POLLIN, 0}};
  if (::poll(events, 2, milliseconds) <= 0) return Came::nothing;
  return events[0].revents != 0 ? Came::signal : Came::end;
}

/// Can a server listen there now? It may where connections of one before are still being forgotten.
bool is_free(in_addr host, std::uint16_t port) {
  return is_port_free(IpAddress::from_v4(ntohl(host.s_addr)), port);
}

/// Where nothing is asked for: the ports of `holdfast init`, or any where those are taken.
Result<InitOptions> places_of(const DevOptions& options) {
  InitOptions out;
  // Whole, since the lines to copy go into other terminals.
  if (!options.keep.empty()) out.dir = std::filesystem::absolute(options.keep).string();
  out.hosts = {"localhost", "127.0.0.1", "::1"};
  const auto free_or_any = [](const std::string& wanted) {
    const auto endpoint = server::Endpoint::parse(wanted);
    return endpoint && is_free({htonl(INADDR_LOOPBACK)}, endpoint->port) ? wanted : kAnyPort;
  };
  out.evidence_listen = free_or_any(out.evidence_listen);
  out.console_listen = free_or_any("127.0.0.1:8490");
  if (options.listen.empty()) {
    out.listen = free_or_any(out.listen);
    return out;
  }
  HF_TRY(const server::Endpoint endpoint, server::Endpoint::parse(options.listen));
  HF_CHECK(require_loopback(endpoint.host, options.listen));
  in_addr number{};
  const bool v4 = ::inet_pton(AF_INET, endpoint.host.c_str(), &number) == 1;
  if (v4 && endpoint.port != 0 && !is_free(number, endpoint.port)) {
    return fail(Code::unavailable, "cli.dev.port", options.listen,
                "this port is in use; stop the process that uses it, or omit --listen to use any free port");
  }
  out.listen = options.listen;
  for (std::string* other : {&out.evidence_listen, &out.console_listen}) {
    if (endpoint.port == 0 || other->ends_with(fmt::format(":{}", endpoint.port))) *other = kAnyPort;
  }
  return out;
}

/// Without a file: the agreement of this folder, with its people if they are there; or the example.
Result<void> choose_files(DevOptions& options, bool as_json) {
  if (!options.file.empty()) return {};
  std::error_code ignored;
  options.file = kExampleAgreement;
  if (!std::filesystem::exists(options.file, ignored)) {
    HF_CHECK(write_example());
    if (!as_json) print_line(fmt::format("wrote {} and {} as a starting point", kExampleAgreement, kExamplePeople));
  }
  if (options.data.empty() && std::filesystem::exists(kExamplePeople, ignored)) options.data = {kExamplePeople};
  return {};
}

/// Tells whether a file was written to.
struct Stamp {
  std::filesystem::file_time_type time{};
  std::uintmax_t size = 0;
  bool operator==(const Stamp&) const = default;
};
Stamp stamp_of(const std::string& path) {
  std::error_code gone;
  const Stamp out{std::filesystem::last_write_time(path, gone), std::filesystem::file_size(path, gone)};
  return gone ? Stamp() : out;
}

/// A file that somebody works on. It has changed once it is there, other than before, and nobody writes any more.
class Watched {
 public:
  explicit Watched(std::string path) : path_(std::move(path)), known_(stamp_of(path_)), last_(known_) {}
  bool changed() {
    const Stamp now = stamp_of(path_);
    const bool steady = now == last_;
    last_ = now;
    if (!steady || now == known_ || now == Stamp()) return false;
    known_ = now;
    return true;
  }

 private:
  std::string path_;
  Stamp known_, last_;
};

/// All that the command line names. Made before they are read, so that no change is missed.
struct WatchedFiles {
  explicit WatchedFiles(const DevOptions& options) : document(options.file) {
    for (const std::string& given : options.data) data.emplace_back(given, given.substr(given.find('=') + 1));
  }
  Watched document;
  std::vector<std::pair<std::string, Watched>> data;  ///< as it was given, and the file
};

/// A trial from its start to its end.
class Trial {
 public:
  Trial(DevOptions options, DevModules modules, DevFolder& folder, DevServer& server, const EndSignals& signals,
        DevApp* app, bool as_json)
      : options_(std::move(options)),
        modules_(std::move(modules)),
        folder_(folder),
        server_(server),
        signals_(signals),
        app_(app),
        as_json_(as_json) {}

  /// Brings the document into force, in a copy under the trial's keys. Answers whether it was not so already.
  Result<bool> adopt(const std::string& document, const PlanPtr& plan) {
    if (app_) HF_CHECK(app_->check(*plan));
    HF_CHECK(server_.serve());
    if (app_) server_.hide_requests();
    HF_TRY(Client client, Client::create(as_trustee(in_force_ ? *in_force_ : *plan)));
    const auto there = client.call("GET", "/v1/agreement");
    if (!there && !agreement::is_without_agreement(there.error())) return tl::unexpected<Error>(there.error());
    PlanPtr before;
    version_ = plan->version;
    if (!in_force_) is_new_ = !there;
    if (there) {
      HF_TRY(const Note note, Note::parse(there->body));
      HF_TRY(before, agreement::compile_adopted(note.text, server::packs_in(options_.rules)));
      version_ = before->version;
      in_force_ = plan;
      if (agreement::trial_copy(document, folder_.keys(), version_) == note.text) {
        HF_CHECK(folder_.fit_certificates(*plan));
        HF_CHECK(record_dev_staff(folder_.dir(), *plan));
        return false;
      }
      ++version_;
    }
    HF_TRY(Note note, Note::create(agreement::trial_copy(document, folder_.keys(), version_)));
    folder_.sign(note, *plan);
    if (before) folder_.sign(note, *before);
    HF_TRY(const auto answer, client.call("POST", "/v1/agreement", note.encode(), {kTextType, kConfirmsDataLoss}));
    std::vector<std::string> told = conversions_told(answer.body);
    if (before) std::ranges::move(analysis::dropped(*before, *plan), std::back_inserter(told));
    if (const std::size_t open = agreement::list_undecided(*plan, server::packs_in(options_.rules)).size(); open > 0) {
      told.push_back(fmt::format("{} has {} to decide before anybody can sign it; see: holdfast agreement check {}",
                                 options_.file, counted(open, "thing", "things"), shell_word(options_.file)));
    }
    for (const std::string& each : told) as_json_ ? void(notes_.emplace_back(each)) : print_line(each);
    in_force_ = plan;
    HF_CHECK(folder_.fit_certificates(*plan));
    HF_CHECK(record_dev_staff(folder_.dir(), *plan));
    return true;
  }

  /// As `holdfast import`, which tells how it went. False when somebody wants an end.
  Result<bool> import(const TrialData& data) {
    tell_guess(data);
    if (data.why_not) return true;
    std::vector<std::string> words = import_words(data);
    words.insert(words.end(), {"--server", server_.ready().url});
    std::fflush(stdout);
    HF_TRY(OwnProcess importing, OwnProcess::start(words, {as_json_ ? STDERR_FILENO : -1, -1}, false));
    if (wait_for(signals_, importing, -1) == Came::signal) return false;
    if (importing.wait() != 0 && !as_json_) {
      print_line(fmt::format("To describe the file's format, add options to this command: {} …", line_of(import_words(data))));
    }
    return true;
  }

  /// Into a new folder alone: in one that was kept it would undo changes, and bring back who was erased.
  Result<bool> import_all(const std::vector<TrialData>& files) {
    for (const TrialData& data : files) {
      if (subject_.empty()) subject_ = data.file.subject();
      person_.insert(data.file.first.begin(), data.file.first.end());
      if (!is_new_) {
        if (!as_json_)
          print_line(data.file.path + ": not imported again, because this folder is from an earlier run; save the file "
                                      "to import it");
        continue;
      }
      HF_TRY(const bool done, import(data));
      if (!done) return false;
    }
    return true;
  }

  /// Releases the modules that flows run, and has those run that make something for others. False when somebody wants
  /// an end.
  Result<bool> start_modules() {
    const agreement::Plan& plan = *in_force_;
    for (const agreement::Flow& flow : plan.flows) {
      if (flow.runs_module()) module_files_.try_emplace(flow.module, modules_.file_of(flow.module));
    }
    modules_.release(plan, folder_, as_trustee(plan));
    for (const agreement::Flow& flow : plan.flows) {
      // What was made from these rows by this file is there.
      if (!flow.makes || modules_.why_not(flow.module)) continue;
      if (!made_.insert(flow.name + " " + flow.gives_json + " " + modules_.hash_of(flow.module)).second) continue;
      std::fflush(stdout);
      HF_TRY(OwnProcess job, OwnProcess::start({"job", "start", flow.name, "--wait", "--as", trustee_of(plan), "--dir",
                                                folder_.dir().path(), "--server", server_.ready().url},
                                               {as_json_ ? STDERR_FILENO : -1, -1}, false));
      if (wait_for(signals_, job, -1) == Came::signal) return false;
      job.wait();  // it says what went wrong
    }
    return true;
  }

  /// What there is to do now.
  void tell_ready(bool anew) {
    if (app_) {
      for (const std::string& each : modules_.news()) notes_.emplace_back(each);
      for (const auto& each : std::exchange(notes_, {})) DevOutput(as_json_).say(std::string(each.as_string()));
      return app_->set_agreement(in_force_, version_);
    }
    const agreement::Plan& plan = *in_force_;
    const DevLines lines(folder_, server_.ready().url);
    const std::string subject = subject_.empty() ? "u-1" : subject_;
    if (as_json_) return tell_ready_as_json(plan, lines, subject);
    const std::string& dir = folder_.dir().path();
    print_line(fmt::format("{}: version {} is in force", options_.file, version_));
    for (const std::string& each : modules_.news()) print_line(each);
    if (!anew) {
      print_line(fmt::format(
          "\nFor local testing only: the keys of all parties are in one folder. Do not use real personal data.\n\n"
          "server        {}\n"
          "certificates  {}/clients/PARTY.crt and .key; the server's authority is {}\n"
          "commands      export HOLDFAST_DIR={}\n"
          "evidence      {} log tail --log {}\n"
          "verify        {}",
          server_.ready().url, dir, folder_.dir().authority_certificate(), shell_word(dir), program_word(),
          server_.ready().evidence_url, lines.verify(plan, server_.ready().evidence_url)));
      if (!server_.ready().console_url.empty()) {  // a folder that was kept may be from before there was one
        print_line("console       get a sign-in link, as any party: " +
                   line_of({"console", "--as", trustee_of(plan), "--dir", dir}));
      }
    }
    for (const auto& [name, witness] : server_.witnesses()) {
      const std::string text =
          fmt::format("witness       {} at {}, process {}", name, witness->ready().url, witness->ready().pid);
      if (told_.insert(text).second) print_line(text);
    }
    for (const agreement::Workload& workload : plan.workloads) {
      const std::string text = fmt::format(
          "workload      {}: here the certificate of {} is a gateway certificate, so your code can call as it "
          "unconfined",
          workload.name, plan.parties[workload.party].name);
      if (told_.insert(text).second) print_line(text);
    }
    if (subject_.empty() && is_new_ && !anew && !plan.collections.empty()) {
      print_line("\nNo data is stored yet. Import a file with --data, or deposit:");
      for (const auto& collection : plan.collections) print_line("  " + lines.deposit(plan, collection, subject));
    }
    for (const agreement::Flow& flow : plan.flows) {
      const std::string text = lines.describe(plan, flow, subject, modules_.why_not(flow.module), person_);
      if (told_.insert(text).second) print_line("\n" + text);
    }
    if (!anew) {
      print_line(fmt::format(
          "\nChange {} and save it: the new version takes effect immediately. Ctrl-C stops the server{}.", options_.file,
          folder_.is_temporary() ? " and removes the folder" : "; run the same command to resume"));
    }
    std::fflush(stdout);
  }

  /// Until somebody wants an end.
  Result<int> watch(WatchedFiles files) {
    for (;;) {
      switch (wait_for(signals_, server_.process(), kLookMs)) {
        case Came::signal:
          return exit_ok;
        case Came::end:
          return fail(Code::unavailable, "cli.dev.server", "", "the server exited; run 'holdfast dev' again");
        case Came::nothing:
          break;
      }
      if (files.document.changed()) tell_trouble(take_changed_document());
      if (!server_.runs()) return exit_error;  // it did not start again, and has said why
      for (auto& [given, file] : files.data) {
        if (file.changed()) tell_trouble(take_changed_data(given));
      }
      bool built = false;
      for (auto& [module, file] : module_files_) built = file.changed() || built;
      if (built) tell_trouble(take_changed_modules());
      if (!app_) continue;
      HF_TRY(const std::optional<int> exit_code, app_->step());
      if (exit_code) return *exit_code;
    }
  }

  /// Says all that is wrong as `agreement check` does. `goes_on`: another version is in force meanwhile.
  static void tell_findings(const std::string& path, const agreement::Checked& checked, bool goes_on, bool as_json) {
    const auto& findings = checked.findings;
    if (as_json) {
      json::array list;
      for (const auto& finding : findings) list.push_back(finding_as_json(finding));
      print_json(json::object{{"ok", false}, {"event", "problem"}, {"file", path}, {"findings", std::move(list)}});
    } else {
      for (const auto& finding : findings) print_line(path + ":" + finding.text());
      print_line(fmt::format("{}: {} to fix{}", path, counted(findings.size(), "problem", "problems"),
                             goes_on ? "; the previous version stays in force" : ""));
    }
    std::fflush(stdout);
  }

 private:
  ClientOptions as_trustee(const agreement::Plan& plan) const {
    ClientOptions out;
    out.dir = folder_.dir().path();
    out.as = trustee_of(plan);
    out.server = server_.ready().url;
    return out;
  }

  static const std::string& trustee_of(const agreement::Plan& plan) { return plan.parties[plan.trustee()].name; }

  std::vector<std::string> import_words(const TrialData& data) const {
    const agreement::Collection& collection = in_force_->collections[data.file.collection];
    std::vector<std::string> out{
        "import", collection.name,     data.file.path, "--as", in_force_->parties[collection.depositors.front()].name,
        "--dir",  folder_.dir().path()};
    for (std::string& word : column_words(data, options_.subject)) out.push_back(std::move(word));
    return out;
  }

  static std::string line_of(const std::vector<std::string>& words) {
    std::string out = program_word();
    for (const std::string& word : words) out += " " + shell_word(word);
    return out;
  }

  /// Which columns are taken for what, and the line that takes them otherwise.
  void tell_guess(const TrialData& data) {
    const std::string& path = data.file.path;
    if (as_json_) {
      json::object one{{"file", path}, {"imported", !data.why_not}};
      if (data.why_not) one["why_not"] = data.why_not->text();
      if (data.guess) {
        one["subject"] = data.guess->subject;
        one["columns"] = json::value_from(data.guess->maps);
        one["left_out"] = json::value_from(data.guess->left_out);
        one["import"] = line_of(import_words(data));
      }
      data_.push_back(std::move(one));
      return;
    }
    if (data.why_not) {
      print_line(fmt::format("{} was not imported: {}", path, data.why_not->text()));
      if (data.guess) print_line("  to map the columns yourself: " + line_of(import_words(data)));
      return;
    }
    if (!data.guess) return;
    std::vector<std::string> taken{"subject=" + data.guess->subject};
    taken.insert(taken.end(), data.guess->maps.begin(), data.guess->maps.end());
    print_line(fmt::format("{}: columns are mapped as follows: {}", path, fmt::join(taken, ", ")));
    if (!data.guess->left_out.empty()) {
      print_line(fmt::format("  left out: {}", fmt::join(data.guess->left_out, ", ")));
    }
    if (!data.format_options.empty()) print_line(fmt::format("  read with: {}", fmt::join(data.format_options, " ")));
    print_line(fmt::format("  to map them differently: {}", line_of(import_words(data))));
  }

  void tell_trouble(const Result<void>& done) const {
    if (!done) app_ ? DevOutput(as_json_).problem(done.error().text()) : print_error(done.error(), as_json_);
  }

  Result<void> take_changed_document() {
    HF_TRY(const std::string document, read_document(options_.file));
    HF_CHECK(folder_.add_keys(document));
    const auto checked = agreement::check_trial(document, server::packs_in(options_.rules), folder_.keys());
    if (!checked.plan) {
      tell_findings(options_.file, checked, true, as_json_);
      return {};
    }
    HF_TRY(const bool adopted, adopt(document, checked.plan));
    return adopted ? take_changed_modules() : Result<void>();
  }

  Result<void> take_changed_modules() {
    HF_TRY(const bool goes_on, start_modules());
    if (goes_on) tell_ready(true);
    return {};
  }

  Result<void> take_changed_data(const std::string& given) {
    HF_TRY(const auto tables, place_trial_data(*in_force_, options_.data, {options_.subject, options_.encoding}, given));
    for (const TrialData& data : tables) {
      HF_TRY(const bool goes_on, import(data));
      if (!goes_on) break;
    }
    return {};
  }

  void tell_ready_as_json(const agreement::Plan& plan, const DevLines& lines, const std::string& subject) {
    json::array flows;
    for (const agreement::Flow& flow : plan.flows) {
      json::object one{{"name", flow.name}, {"to", plan.parties[flow.to].name}};
      if (!flow.makes) {
        const CallLines each = lines.read(plan, flow, subject);
        one["url"] = each.url;
        one["get"] = lines.get(plan, flow, subject);
        one["curl"] = each.curl;
        one["typescript"] = each.typescript;
        one["python"] = each.python;
      }
      if (flow.request) one["ticket"] = lines.ticket(plan, flow);
      if (flow.by == agreement::Flow::By::emergency) one["emergency"] = lines.emergency(plan, flow);
      if (!flow.finds.empty()) {
        const CallLines each = lines.find(plan, flow, person_);
        one["find"] = json::object{
            {"url", each.url}, {"curl", each.curl}, {"typescript", each.typescript}, {"python", each.python}};
      }
      if (const auto why_not = modules_.why_not(flow.module)) one["lacks"] = *why_not;
      flows.push_back(std::move(one));
    }
    for (const std::string& each : modules_.news()) notes_.emplace_back(each);
    json::array witnesses;
    for (const auto& [name, witness] : server_.witnesses()) {
      witnesses.push_back(json::object{{"name", name}, {"url", witness->ready().url}, {"pid", witness->ready().pid}});
    }
    print_json(json::object{{"ok", true},
                            {"file", options_.file},
                            {"version", version_},
                            {"url", server_.ready().url},
                            {"evidence_url", server_.ready().evidence_url},
                            {"verify", lines.verify(plan, server_.ready().evidence_url)},
                            {"console_url", server_.ready().console_url},
                            {"directory", folder_.dir().path()},
                            {"witnesses", std::move(witnesses)},
                            {"data", std::exchange(data_, {})},
                            {"notes", std::exchange(notes_, {})},
                            {"flows", std::move(flows)}});
    std::fflush(stdout);
  }

  const DevOptions options_;
  DevModules modules_;
  std::map<std::string, Watched> module_files_;
  std::set<std::string> made_;  ///< by flows that make something: each with its module's file
  DevFolder& folder_;
  DevServer& server_;
  const EndSignals& signals_;
  DevApp* app_;  ///< null if only an agreement is served
  const bool as_json_;
  PlanPtr in_force_;
  bool is_new_ = true;  ///< nothing was in force when this began
  std::uint32_t version_ = 0;
  std::string subject_;         ///< of whom something is in custody
  FirstRow person_;             ///< what the data's first rows say
  json::array data_;            ///< how the data was taken, for --json
  json::array notes_;           ///< what a change did to data and modules, for --json
  std::set<std::string> told_;  ///< flows and witnesses, as they were shown
};

/// Sets `is_reading` as DevApp::has_thread.
Result<int> run_dev(DevOptions options, const std::optional<DevProject>& project, bool as_json, bool& is_reading) {
  HF_TRY(InitOptions places, places_of(options));
  HF_CHECK(choose_files(options, as_json));
  WatchedFiles watched(options);
  HF_TRY(const std::string document, read_document(options.file));
  const std::vector<std::string> parties = agreement::parties_named(document);
  if (!parties.empty() && check_party(parties.front()))
    places.trustee = parties.front();  // one that gets a certificate
  const EndSignals signals;
  HF_TRY(DevFolder folder, DevFolder::open(places, project.has_value()));
  HF_CHECK(folder.add_keys(document));
  const auto checked = agreement::check_trial(document, server::packs_in(options.rules), folder.keys());
  if (!checked.plan) {
    Trial::tell_findings(options.file, checked, false, as_json);
    return exit_error;
  }
  HF_TRY(const auto files, place_trial_data(*checked.plan, options.data, {options.subject, options.encoding}));
  HF_TRY(DevModules modules, DevModules::create(options.modules, options.file));
  DevServer server(folder, std::move(places), !options.listen.empty(), options.rules, as_json);
  const auto app = project ? std::make_unique<DevApp>(*project, options.app, folder, server, as_json) : nullptr;
  is_reading = app != nullptr;
  Trial trial(std::move(options), std::move(modules), folder, server, signals, app.get(), as_json);
  HF_CHECK(trial.adopt(document, checked.plan));
  HF_TRY(const bool goes_on, trial.import_all(files));
  if (!goes_on) return exit_ok;
  HF_TRY(const bool runs, trial.start_modules());
  if (!runs) return exit_ok;
  trial.tell_ready(false);
  Result<int> ended = trial.watch(std::move(watched));
  is_reading = app && app->has_thread();
  return ended;
}

Result<int> dev(DevOptions options, bool as_json) {
  HF_TRY(const std::optional<DevProject> project, find_dev_project(options.given, options.app.secrets));
  if (!options.given.files.empty()) options.file = options.given.files.front();
  if (project) {
    HF_CHECK(workload::prepare_host());
    HF_CHECK(draft_dev_project(*project, as_json));
    options.file = project->agreement;
  } else if (options.app != DevAppOptions()) {
    if (!options.file.empty()) HF_CHECK(require_input(options.file));
    return fail(Code::invalid, "cli.usage", "FILE", "the options for an app need its Compose file or workload file");
  }
  bool is_reading = false;
  Result<int> ended = run_dev(std::move(options), project, as_json, is_reading);
  if (!is_reading) return ended;
  // Everything is cleaned up, and the libraries must not be shut down under the reading thread.
  if (!ended) print_error(ended.error(), as_json);
  std::fflush(nullptr);
  std::_Exit(ended ? *ended : exit_code_of(ended.error()));
}

void add_dev_app_options(CLI::App& command, DevAppOptions& options) {
  const auto add_list = [&command](const char* name, std::vector<std::string>& values, const std::string& what) {
    command.add_option(name, values, "For an app: " + what)->allow_extra_args(false);
  };
  add_list("--load", options.load, "fill a new volume from a folder, tar file or dump: VOLUME=PATH");
  add_list("--publish", options.publish, "where a port listens: NAME=127.0.0.1:PORT (default for HTTPS: 443)");
  add_list("--allow-address", options.allowed, "private or local range that destinations may resolve to");
  add_list("--resolve", options.resolve, "use a fixed address for a destination's host: HOST=ADDRESS");
  add_list("--public", options.public_values, "sign this variable's value although it looks like a password");
  command.add_option("--secrets", options.secrets,
                     "For an app: folder with the secrets that have no value in the project (default: secrets)");
}

}  // namespace

void add_dev(CLI::App& program, Session& session) {
  const auto options = std::make_shared<DevOptions>();
  CLI::App* command =
      add_command(program, session, "dev", "Try out an agreement or a Compose app locally, with temporary keys",
                  "  sudo holdfast dev compose.yaml\n"
                  "  holdfast dev agreement.yaml --data people.csv --data views=events.ndjson",
                  [&session, options] { return dev(*options, session.json); });
  command->add_option(
      "FILE,-f", options->given.files,
      "Agreement, workload file, or one or more Compose files (default: agreement.yaml, created if it does not exist)");
  command->add_option("--profile", options->given.profiles, "For an app: also run the services of this Compose profile")
      ->allow_extra_args(false);
  command->add_option("--data", options->data, "Data to import, as FILE or COLLECTION=FILE; may be repeated")
      ->allow_extra_args(false);
  command
      ->add_option("--module", options->modules,
                   "Sealed module for the agreement's flows, as NAME=FILE; may be repeated (default: NAME.wasm next to "
                   "the agreement)")
      ->allow_extra_args(false);
  command->add_option("--subject", options->subject, "Column containing the subject id")->capture_default_str();
  command->add_option("--encoding", options->encoding,
                      "Character encoding of the CSV files that are not UTF-8, such as windows-1252");
  command->add_option(
      "--keep", options->keep,
      "Keep keys and data in this directory and reuse them on the next run (default: delete them on exit)");
  command->add_option("--listen", options->listen,
                      "Loopback address to listen on (default: 127.0.0.1:8443, or any free port)");
  add_dev_app_options(*command, options->app);
  add_rules_option(*command, options->rules);
}

}  // namespace holdfast::cli
