#include "dev/trial.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <filesystem>

#include "agreement/checks/decisions.h"
#include "agreement/errors.h"
#include "analysis/compare.h"
#include "base/plain.h"
#include "dev/app_agreement.h"
#include "dev/watched.h"
#include "workdir/certificates.h"
#include "workdir/config/config.h"
#include "workdir/config/rules_folder.h"
#include "workdir/named_file.h"

namespace holdfast::dev {
namespace {

using agreement::PlanPtr;

constexpr int kLookMs = 100;  ///< between two looks at the files
constexpr int kEnded = 0, kFailed = 1;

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
enum class Came : std::uint8_t { nothing, signal, end };
Came wait_for(const EndSignals& signals, const OwnProcess& process, int milliseconds) {
  pollfd events[] = {{signals.fd(), POLLIN, 0}, {process.pidfd(), POLLIN, 0}};
  if (::poll(events, 2, milliseconds) <= 0) return Came::nothing;
  return events[0].revents != 0 ? Came::signal : Came::end;
}

/// Can a server listen there now? It may where connections of one before are still being forgotten.
bool is_free(in_addr host, std::uint16_t port) { return is_port_free(IpAddress::from_v4(ntohl(host.s_addr)), port); }

/// All that the command line names. Made before they are read, so that no change is missed.
struct WatchedFiles {
  explicit WatchedFiles(const DevOptions& options) : document(options.file) {
    for (const std::string& given : options.data) data.emplace_back(given, given.substr(given.find('=') + 1));
  }
  Watched document;
  std::vector<std::pair<std::string, Watched>> data;  ///< as it was given, and the file
};

/// A trial from its start to its end. Where a step returns false, somebody wants an end.
class Trial {
 public:
  Trial(const DevOptions& options, DevModules modules, DevFolder& folder, DevServer& server, const EndSignals& signals,
        DevApp* app, TrialListener& listener)
      : options_(options),
        modules_(std::move(modules)),
        folder_(folder),
        server_(server),
        signals_(signals),
        app_(app),
        listener_(listener) {}

  /// Brings the document into force, in a copy under the trial's keys. Returns false if it was in force already.
  Result<bool> adopt(std::string document, PlanPtr plan) {
    if (app_) {
      HF_CHECK(app_->check(*plan));
      std::string local = with_local_hosts(document, *plan);
      // A name that is no host name, or is taken, leaves the agreed hosts.
      if (PlanPtr checked = agreement::check_trial(local, server::packs_in(options_.rules), folder_.keys()).plan) {
        document = std::move(local);
        plan = std::move(checked);
      }
    }
    HF_CHECK(server_.serve());
    if (app_) server_.hide_requests();
    HF_TRY(Client client, Client::create(as_trustee(in_force_ ? *in_force_ : *plan)));
    const auto there = client.call("GET", "/v1/agreement");
    if (!there && !agreement::is_without_agreement(there.error())) return std::unexpected<Error>(there.error());
    PlanPtr before;
    bool is_changed = true;
    version_ = plan->version;
    if (!in_force_) is_new_ = !there;
    if (there) {
      HF_TRY(const Note note, Note::parse(there->body));
      HF_TRY(before, agreement::compile_adopted(note.text, server::packs_in(options_.rules)));
      in_force_ = plan;
      is_changed = agreement::trial_copy(document, folder_.keys(), before->version) != note.text;
      version_ = before->version + (is_changed ? 1 : 0);
    }
    if (is_changed) HF_CHECK(send_version(client, document, *plan, before));
    in_force_ = plan;
    HF_CHECK(folder_.fit_certificates(*plan));
    HF_CHECK(record_dev_staff(folder_.dir(), *plan));
    return is_changed;
  }

  /// Only into a new folder. In one that was kept, it would undo changes and bring back erased people.
  Result<bool> import_all(const std::vector<TrialData>& files) {
    for (const TrialData& data : files) {
      if (subject_.empty()) subject_ = data.file.subject();
      person_.insert(data.file.first.begin(), data.file.first.end());
      if (!is_new_) {
        listener_.import_skipped(data.file.path);
        continue;
      }
      HF_TRY(const bool done, import(data));
      if (!done) return false;
    }
    return true;
  }

  /// Releases the modules that flows run, runs those that make something for others, and reports the trial as ready.
  Result<bool> start_modules(bool anew) {
    const agreement::Plan& plan = *in_force_;
    for (const agreement::Flow& flow : plan.flows) {
      if (flow.runs_module()) module_files_.try_emplace(flow.module, modules_.file_of(flow.module));
    }
    const ClientOptions trustee = as_trustee(plan);
    modules_.release(plan, folder_, trustee);
    for (const agreement::Flow& flow : plan.flows) {
      if (!flow.makes || modules_.why_not(flow.module)) continue;
      // What was made from these rows by this file is there.
      if (!made_.insert(flow.name + " " + flow.gives_json + " " + modules_.hash_of(flow.module)).second) continue;
      HF_TRY(const auto code,
             run_command({"job", "start", flow.name, "--wait", "--as", trustee.as, "--dir", trustee.dir}));
      if (!code) return false;
    }
    listener_.ready({plan, version_, folder_, server_, modules_, subject_, person_, is_new_}, anew);
    if (app_) app_->set_agreement(in_force_, version_);
    return true;
  }

  /// Until somebody wants an end.
  Result<int> watch(WatchedFiles files) {
    for (;;) {
      switch (wait_for(signals_, server_.process(), kLookMs)) {
        case Came::signal:
          return kEnded;
        case Came::end:
          return fail(Code::unavailable, "cli.dev.server", "", "the server exited; run 'holdfast dev' again");
        case Came::nothing:
          break;
      }
      if (files.document.changed()) report(take_changed_document());
      if (!server_.runs()) return kFailed;  // it did not start again, and has said why
      for (auto& [given, file] : files.data) {
        if (file.changed()) report(take_changed_data(given));
      }
      bool built = false;
      for (auto& [module, file] : module_files_) built = file.changed() || built;
      if (built) report(start_modules(true));
      if (!app_) continue;
      HF_TRY(const std::optional<int> exit_code, app_->step());
      if (exit_code) return *exit_code;
    }
  }

 private:
  ClientOptions as_trustee(const agreement::Plan& plan) const {
    ClientOptions out;
    out.dir = folder_.dir().path();
    out.as = plan.parties[plan.trustee()].name;
    out.server = server_.ready().url;
    return out;
  }

  Result<void> send_version(Client& client, const std::string& document, const agreement::Plan& plan,
                            const PlanPtr& before) {
    HF_TRY(Note note, Note::create(agreement::trial_copy(document, folder_.keys(), version_)));
    folder_.sign(note, plan);
    if (before) folder_.sign(note, *before);
    HF_TRY(const auto response, client.call("POST", "/v1/agreement", note.encode(), {kTextType, kConfirmsDataLoss}));
    std::vector<std::string> remarks;
    if (before) remarks = analysis::dropped(*before, plan);
    if (const std::size_t open = agreement::list_undecided(plan, server::packs_in(options_.rules)).size(); open > 0) {
      remarks.push_back(fmt::format("{} has {} to decide before anybody can sign it; see: holdfast agreement check {}",
                                    options_.file, counted(open, "thing", "things"), shell_word(options_.file)));
    }
    listener_.adopted(response.body, remarks);
    return {};
  }

  /// The command prints its own result. Returns its exit code, or nothing if somebody wants an end.
  Result<std::optional<int>> run_command(std::vector<std::string> words) {
    words.insert(words.end(), {"--server", server_.ready().url});
    std::fflush(stdout);
    HF_TRY(OwnProcess command, OwnProcess::start(words, {folder_.frontend().as_json ? STDERR_FILENO : -1, -1}, false));
    if (wait_for(signals_, command, -1) == Came::signal) return std::nullopt;
    return command.wait();
  }

  std::vector<std::string> import_words(const TrialData& data) const {
    const agreement::Collection& collection = in_force_->collections[data.file.collection];
    std::vector<std::string> out{
        "import", collection.name,     data.file.path, "--as", in_force_->parties[collection.depositors.front()].name,
        "--dir",  folder_.dir().path()};
    for (std::string& word : column_words(data, options_.subject)) out.push_back(std::move(word));
    return out;
  }

  Result<bool> import(const TrialData& data) {
    const std::vector<std::string> words =
        data.why_not && !data.guess ? std::vector<std::string>() : import_words(data);
    listener_.placed(data, words);
    if (data.why_not) return true;
    HF_TRY(const auto code, run_command(words));
    if (code.value_or(0) != 0) listener_.import_failed(words);
    return code.has_value();
  }

  void report(const Result<bool>& done) const {
    if (!done) listener_.failed(done.error());
  }

  Result<bool> take_changed_document() {
    HF_TRY(const std::string document, read_document(options_.file));
    HF_CHECK(folder_.add_keys(document));
    const auto checked = agreement::check_trial(document, server::packs_in(options_.rules), folder_.keys());
    if (!checked.plan) {
      listener_.rejected(checked, true);
      return true;
    }
    HF_TRY(const bool adopted, adopt(document, checked.plan));
    return adopted ? start_modules(true) : Result<bool>(true);
  }

  Result<bool> take_changed_data(const std::string& given) {
    HF_TRY(const auto tables,
           place_trial_data(*in_force_, options_.data, {options_.subject, options_.encoding}, given));
    for (const TrialData& data : tables) {
      HF_TRY(const bool goes_on, import(data));
      if (!goes_on) return false;
    }
    return true;
  }

  const DevOptions& options_;
  DevModules modules_;
  std::map<std::string, Watched> module_files_;
  std::set<std::string> made_;  ///< by flows that make something: each with its module's file
  DevFolder& folder_;
  DevServer& server_;
  const EndSignals& signals_;
  DevApp* app_;  ///< null if only an agreement is served
  TrialListener& listener_;
  PlanPtr in_force_;
  bool is_new_ = true;
  std::uint32_t version_ = 0;
  std::string subject_;
  FirstRow person_;
};

Result<int> supervise(const DevOptions& options, Places places, const std::optional<DevProject>& project,
                      const Frontend& frontend, TrialListener& listener, bool& has_thread) {
  WatchedFiles watched(options);
  HF_TRY(const std::string document, read_document(options.file));
  const std::vector<std::string> parties = agreement::parties_named(document);
  if (!parties.empty() && check_party(parties.front()))
    places.trustee = parties.front();  // one that gets a certificate
  const EndSignals signals;
  HF_TRY(DevFolder folder, DevFolder::open(places, frontend, project.has_value()));
  HF_CHECK(folder.add_keys(document));
  const auto checked = agreement::check_trial(document, server::packs_in(options.rules), folder.keys());
  if (!checked.plan) {
    listener.rejected(checked, false);
    return kFailed;
  }
  HF_TRY(const auto files, place_trial_data(*checked.plan, options.data, {options.subject, options.encoding}));
  HF_TRY(DevModules modules, DevModules::create(options.modules, options.file));
  DevServer server(folder, std::move(places), !options.listen.empty(), options.rules, frontend.as_json);
  const auto app = project ? std::make_unique<DevApp>(*project, options.app, folder, server) : nullptr;
  has_thread = app != nullptr;
  Trial trial(options, std::move(modules), folder, server, signals, app.get(), listener);
  HF_CHECK(trial.adopt(document, checked.plan));
  HF_TRY(const bool goes_on, trial.import_all(files));
  if (!goes_on) return kEnded;
  HF_TRY(const bool runs, trial.start_modules(false));
  if (!runs) return kEnded;
  Result<int> ended = trial.watch(std::move(watched));
  has_thread = app && app->has_thread();
  return ended;
}

}  // namespace

Result<Places> choose_places(const DevOptions& options) {
  Places out;
  // Whole, since the lines to copy go into other terminals.
  if (!options.keep.empty()) out.dir = std::filesystem::absolute(options.keep).string();
  const auto free_or_any = [](const std::string& wanted) {
    const auto endpoint = server::Endpoint::parse(wanted);
    return endpoint && is_free({htonl(INADDR_LOOPBACK)}, endpoint->port) ? wanted : kAnyPort;
  };
  out.evidence_listen = free_or_any(out.evidence_listen);
  out.console_listen = free_or_any(out.console_listen);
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

TrialEnd run_trial(const DevOptions& options, Places places, const std::optional<DevProject>& project,
                   const Frontend& frontend, TrialListener& listener) {
  bool has_thread = false;
  Result<int> ended = supervise(options, std::move(places), project, frontend, listener, has_thread);
  return {std::move(ended), has_thread};
}

}  // namespace holdfast::dev
