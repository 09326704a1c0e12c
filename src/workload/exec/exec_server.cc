#include "workload/exec/exec_server.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <boost/json.hpp>
#include <sstream>

#include "base/hash.h"
#include "base/pause.h"
#include "base/plain.h"
#include "base/secret.h"
#include "workload/cluster/deployer.h"
#include "workload/exec/channel.h"
#include "workload/manifests/claims.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kExecSessionsMax = 32, kExecSaltBytes = 16;
constexpr std::chrono::milliseconds kExecAcceptRetryAfter{100};

}  // namespace

ExecServer::ExecServer(const Launch& launch, const Runtime& runtime, Control& control, Descriptor listener)
    : launch_(launch),
      runtime_(runtime),
      control_(control),
      listener_(std::move(listener)),
      acceptor_([this](const std::stop_token& stop) { accept_callers(stop); }) {}

ExecServer::~ExecServer() {
  acceptor_.request_stop();
  shutdown(listener_.get(), SHUT_RDWR);
  acceptor_.join();
  unlink((launch_.output_folder + kExecSocket).c_str());
  disconnect_all();
}

void ExecServer::disconnect_all() {
  const std::lock_guard lock(mutex_);
  for (const Session& each : sessions_) shutdown(each.socket.get(), SHUT_RDWR);
}

void ExecServer::set_handing_over(bool is_handing_over) {
  if (!is_handing_over_.exchange(is_handing_over) && is_handing_over) disconnect_all();
}

void ExecServer::accept_callers(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    std::unique_lock lock(mutex_);
    sessions_.remove_if([](const Session& each) { return each.has_ended.load(); });
    const bool has_room = sessions_.size() < kExecSessionsMax;
    lock.unlock();
    Descriptor socket(has_room ? accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC) : -1);
    if (!socket) {
      holdfast::pause_for(kExecAcceptRetryAfter, stop);
      continue;
    }
    lock.lock();
    Session& session = sessions_.emplace_back();
    session.socket = std::move(socket);
    session.thread = std::jthread([this, &session] {
      const int caller = session.socket.get();
      if (const Result<void> served = serve(caller); !served)
        static_cast<void>(send_exec_frame(caller, ExecFrame::Kind::failure, served.error().what).has_value());
      shutdown(caller, SHUT_RDWR);
      session.has_ended = true;
    });
  }
}

/// A typing error must not alarm the overseer.
Result<void> ExecServer::check_container(const std::string& name, bool is_decision) const {
  const auto refuse = [](const std::string& why) {
    return fail(Code::conflict, "workload.exec", "", to_plain(why) + ". Nothing was run or logged");
  };
  if (is_handing_over_) return refuse("the workload is being handed over, so its data must not change");
  if (is_decision) {
    const auto is_it = [&name](const ContainerState& each) { return each.is_undecided && each.name == name; };
    if (std::ranges::any_of(runtime_.containers(), is_it)) return {};
    return refuse(fmt::format("no task '{}' waits for a decision here; the gateway names one that does", name));
  }
  if (launch_.cluster) {
    const std::string object = parse_container_path(name).object;
    if (name.starts_with('-') || name.find('/') == std::string::npos)
      return refuse("in a cluster, name KIND/NAME or KIND/NAME/CONTAINER, such as deployment/web or pod/database-0");
    const Result<std::string> found = launch_.cluster->kubectl.run({"get", object, "--output=name"});
    if (!found) return refuse(found.error().what);
    return {};
  }
  std::vector<std::string> running;
  for (const ContainerState& each : runtime_.containers()) {
    if (each.has_process) running.push_back(each.name);
  }
  if (std::ranges::count(running, name) > 0) return {};
  if (running.empty()) return refuse("no container runs; see 'holdfast workload list'");
  return refuse(fmt::format("no container '{}' runs here; choose among {}", name, fmt::join(running, ", ")));
}

Result<void> ExecServer::serve(int socket) const {
  using Kind = ExecFrame::Kind;
  // The request is the container and the words, each with a zero byte after it.
  HF_TRY(const ExecFrame request, receive_exec_frame(socket));
  std::istringstream parts(request.payload);
  std::string container;
  std::getline(parts, container, '\0');
  std::vector<std::string> words;
  for (std::string word; std::getline(parts, word, '\0');) words.push_back(word);
  const bool is_decision = request.kind == Kind::decision;
  HF_CHECK(check_container(container, is_decision));

  // The gateway chooses the salt, so one entry cannot serve for two commands.
  const Bytes salt = random_bytes(kExecSaltBytes);
  const Hash digest = sha256({salt, request.payload});
  const boost::json::object commitment{
      {"machine", launch_.machine}, {"salt", to_hex(salt)}, {"digest", to_hex(digest.view())}};
  HF_CHECK(send_exec_frame(socket, Kind::commitment, boost::json::serialize(commitment)));
  HF_TRY(const ExecFrame receipt, receive_exec_frame(socket));
  ByteReader numbers(receipt.payload);
  const std::uint64_t entry = numbers.varint();
  const bool has_input = numbers.varint() != 0;
  HF_CHECK(control_.check_command_logged(entry, digest));
  if (is_decision) {
    const bool has_succeeded = words == std::vector<std::string>{kOutcomeOption, "succeeded"};
    HF_CHECK(runtime_.decide_task(container, has_succeeded));
    const std::string text = fmt::format("task '{}' {}, by the trustee's decision of log entry {}", container,
                                         has_succeeded ? "counts as finished" : "runs again", entry);
    launch_.gateway.notify(text);
    HF_CHECK(send_exec_frame(socket, Kind::output, text + "\n"));
    return send_exec_frame(socket, Kind::exit, Bytes(1, '\0'));
  }
  launch_.gateway.notify(fmt::format("running the trustee's command of log entry {}", entry));

  const auto send_as = [socket](Kind kind) -> ByteSink {
    return [socket, kind](ByteView bytes) { return send_exec_frame(socket, kind, bytes); };
  };
  const Streams streams{.output = send_as(Kind::output),
                        .timeout = std::chrono::years(1),
                        .errors = send_as(Kind::errors),
                        .caller = socket,
                        .reads_caller = has_input};
  HF_TRY(const CommandEnd end, runtime_.execute(container, words, streams));
  if (!end.messages.empty()) HF_CHECK(streams.errors(end.messages + "\n"));
  return send_exec_frame(socket, Kind::exit, Bytes(1, static_cast<char>(end.exit_code)));
}

}  // namespace holdfast::workload
