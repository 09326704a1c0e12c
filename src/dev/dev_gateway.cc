#include "dev/dev_gateway.h"

#include <fcntl.h>
#include <poll.h>

#include <array>
#include <boost/json.hpp>
#include <csignal>
#include <set>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/process.h"
#include "dev/dev_folder.h"

namespace holdfast::dev {
namespace {

/// For each version of the agreement.
constexpr std::size_t kDevAttemptsMax = 200;
constexpr std::size_t kDevReadBytes = 256U << 10;

}  // namespace

std::string encode_dev_settings(const std::vector<workload::DevAccess::Forward>& forwards) {
  boost::json::array list;
  for (const auto& each : forwards)
    list.push_back(boost::json::object{{"host", each.host}, {"port", each.port}, {"local", each.local_port}});
  return boost::json::serialize(boost::json::object{{"forwards", list}});
}

Result<workload::DevAccess> open_dev_access(const std::string& settings, const ClientOptions& options,
                                            void (*print)(std::string_view)) {
  if (settings.empty()) return workload::DevAccess();
  boost::system::error_code malformed;
  const boost::json::value parsed = boost::json::parse(settings, malformed);
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const auto checkpoint, client.call("GET", "/log/checkpoint"));
  if (malformed || !checkpoint.body.starts_with(std::string(kTrialOrigin) + "\n"))
    return fail(Code::invalid, "cli.usage", "--dev", "only 'holdfast dev' can use this option, with its own server");
  workload::DevAccess out;
  for (const boost::json::value& each : json_items(parsed, "forwards")) {
    out.forwards.push_back({json_string(each, "host"), static_cast<std::uint16_t>(json_number(each, "port")),
                            static_cast<std::uint16_t>(json_number(each, "local"))});
  }
  const auto seen = std::make_shared<std::set<std::string>>();
  const auto print_dev_event = [print](const boost::json::object& event) { print(boost::json::serialize(event)); };
  out.on_blocked = [seen, print_dev_event](const std::string& attempt) {
    const std::string shown = seen->size() < kDevAttemptsMax ? to_plain(attempt) : "other attempts";
    if (seen->insert(shown).second) print_dev_event({{"blocked", shown}});
  };
  out.on_status = [seen, print_dev_event,
                   version = std::uint64_t{0}](const workload::DevAccess::Status& status) mutable {
    if (std::exchange(version, status.agreement) != status.agreement) seen->clear();
    print_dev_event({{"status", boost::json::object{{"release", status.release},
                                                    {"unstartable", status.unstartable},
                                                    {"agreement", status.agreement},
                                                    {"awaited", status.awaited}}}});
  };
  return out;
}

std::vector<std::string> read_new_lines(const Descriptor& file, std::string& rest) {
  std::string text = std::exchange(rest, {});
  const std::size_t had = text.size();
  text.resize(had + kDevReadBytes);
  const ssize_t size = ::read(file.get(), text.data() + had, kDevReadBytes);
  text.resize(had + static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  std::vector<std::string> out;
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = text.find('\n', begin)) != std::string::npos; begin = end + 1)
    out.push_back(text.substr(begin, end - begin));
  rest = text.substr(begin, kDevReadBytes);
  return out;
}

Result<std::unique_ptr<DevGateway>> DevGateway::start(const std::vector<std::string>& words) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return workload::system_failure("create a pipe");
  Descriptor reader(ends[0]);
  const Descriptor writer(ends[1]);
  fcntl(reader.get(), F_SETFL, O_NONBLOCK);
  HF_TRY(OwnProcess process, OwnProcess::start(words, {writer.get(), writer.get()}, true));
  return std::make_unique<DevGateway>(std::move(process), std::move(reader));
}

DevGateway::~DevGateway() {
  process_.signal(SIGTERM);
  while (!exit_code(100)) read_new_lines(pipe_, rest_);
}

std::vector<boost::json::value> DevGateway::read_events() {
  std::vector<boost::json::value> out;
  for (const std::string& line : read_new_lines(pipe_, rest_)) {
    boost::system::error_code is_text;
    out.push_back(boost::json::parse(line, is_text));
    if (is_text) out.back() = boost::json::object{{"message", line}};
  }
  return out;
}

std::optional<int> DevGateway::exit_code(int wait_ms) {
  pollfd ended{process_.pidfd(), POLLIN, 0};
  if (ended.fd >= 0 && poll(&ended, 1, wait_ms) <= 0) return std::nullopt;
  return process_.wait();
}

}  // namespace holdfast::dev
