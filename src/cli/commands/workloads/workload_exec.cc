// holdfast workload exec
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <boost/json.hpp>
#include <csignal>
#include <memory>
#include <thread>

#include "base/json_access.h"
#include "cli/commands/workloads/workload.h"
#include "workload/exec/channel.h"

namespace holdfast::cli {
namespace {

using ExecKind = workload::ExecFrame::Kind;

struct WorkloadExecOptions {
  std::string name, container, state, outcome;
  std::vector<std::string> before_dashes;
  ClientOptions client;
};

bool has_standard_input() {
  struct stat input {
  }, nothing{};
  if (fstat(STDIN_FILENO, &input) != 0) return false;
  return !S_ISCHR(input.st_mode) || stat("/dev/null", &nothing) != 0 || input.st_rdev != nothing.st_rdev;
}

/// An input that cannot be read ends the connection, so that the command does not take a part for the whole.
void send_standard_input(int socket) {
  Bytes chunk(64U << 10, '\0');
  while (true) {
    std::array<pollfd, 2> watched{{{STDIN_FILENO, POLLIN, 0}, {socket, 0, 0}}};
    if (poll(watched.data(), watched.size(), -1) <= 0) continue;
    if (watched[1].revents != 0) return;
    const ssize_t size = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (size < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (size <= 0) {
      shutdown(socket, size == 0 ? SHUT_WR : SHUT_RDWR);
      return;
    }
    if (!workload::write_all(socket, {chunk.data(), static_cast<std::size_t>(size)})) return;
  }
}

Result<int> print_until_exit(int socket) {
  while (true) {
    HF_TRY(const workload::ExecFrame frame, workload::receive_exec_frame(socket));
    if (frame.kind == ExecKind::exit) return static_cast<unsigned char>(frame.payload[0]);
    HF_CHECK(workload::write_all(frame.kind == ExecKind::output ? STDOUT_FILENO : STDERR_FILENO, frame.payload));
  }
}

/// Standard output belongs to the command, so the receipt goes to standard error.
Result<std::uint64_t> log_workload_command(Client& client, const std::string& name, ByteView commitment, bool as_json) {
  const boost::json::value given = boost::json::parse(commitment);
  const boost::json::object access{
      {"operation", "exec"}, {"machine", json_text(given, "machine")}, {"digest", json_text(given, "digest")}};
  auto response = workload::parse_response(client.call("POST", "/v1/workloads/" + name + "/accesses",
                                                       boost::json::serialize(access), workload::json_body_headers()));
  if (!response) response.error().what += ". The command was not run";
  HF_CHECK(response);
  const std::uint64_t receipt = json_number(*response, "receipt");
  const std::string salt = json_text(given, "salt");
  fmt::print(stderr, "{}\n",
             as_json ? boost::json::serialize(boost::json::object{{"receipt", receipt}, {"salt", salt}})
                     : fmt::format("This command is log entry {}. To prove what it was, keep it with the salt {}.",
                                   receipt, salt));
  return receipt;
}

Result<int> exec_in_workload(const WorkloadExecOptions& options, const Session& session) {
  HF_CHECK(check_workload_name(options.name));
  const bool is_decision = !options.outcome.empty();
  if (is_decision && !(session.passed_on.empty() && options.before_dashes.empty()))
    return fail(Code::invalid, "cli.usage", workload::kOutcomeOption, "this option takes the place of a command");
  if (!is_decision && (session.passed_on.empty() || !options.before_dashes.empty())) {
    return fail(Code::invalid, "cli.usage", "COMMAND",
                "give Holdfast's options first, then -- and the command: holdfast workload exec site web -- ls -l");
  }
  const bool has_input = !is_decision && has_standard_input();
  signal(SIGPIPE, SIG_IGN);
  HF_TRY(Client client, Client::create(options.client));
  const std::string state = choose_state_folder(options.state, options.client);
  HF_TRY(const Descriptor gateway, workload::connect_for_exec(state + "/workloads/" + options.name));
  Bytes request = options.container + '\0';
  for (const std::string& word : session.passed_on) request += word + '\0';
  if (is_decision) request += std::string(workload::kOutcomeOption) + '\0' + options.outcome + '\0';
  HF_CHECK(workload::send_exec_frame(gateway.get(), is_decision ? ExecKind::decision : ExecKind::request, request));
  HF_TRY(const workload::ExecFrame commitment, workload::receive_exec_frame(gateway.get()));
  HF_TRY(const std::uint64_t entry, log_workload_command(client, options.name, commitment.payload, session.json));
  Bytes receipt;
  put_varint(receipt, entry);
  put_varint(receipt, has_input ? 1 : 0);
  HF_CHECK(workload::send_exec_frame(gateway.get(), ExecKind::receipt, receipt));
  const std::jthread input = has_input ? std::jthread(send_standard_input, gateway.get()) : std::jthread();
  Result<int> out = print_until_exit(gateway.get());
  shutdown(gateway.get(), SHUT_RDWR);
  return out;
}

}  // namespace

void add_workload_exec(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadExecOptions>();
  CLI::App* exec = add_command(
      group, session, "exec", "Run a command in a container, as the trustee (recorded in the evidence log); needs root",
      "  sudo holdfast workload exec site web --as oracle -- python manage.py clearsessions\n"
      "  sudo holdfast workload exec site statefulset/database --as oracle -- psql -U postgres",
      [&session, options] { return exec_in_workload(*options, session); });
  exec->add_option("NAME", options->name, "Name of the workload")->required();
  exec->add_option("CONTAINER", options->container, "Container; in a cluster KIND/NAME or KIND/NAME/CONTAINER")
      ->required();
  exec->add_option("COMMAND", options->before_dashes, "Program and its arguments, after --");
  exec->add_option(workload::kOutcomeOption, options->outcome,
                   "In place of a command, decide on an interrupted task: succeeded, or failed to run it again")
      ->check(CLI::IsMember({"succeeded", "failed"}));
  exec->add_option("--state", options->state, "State folder on this machine, as given to 'workload run'");
  add_client_options(*exec, options->client);
}

}  // namespace holdfast::cli
