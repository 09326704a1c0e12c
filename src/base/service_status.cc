#include "base/service_status.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <cstdlib>
#include <mutex>
#include <utility>
#include <vector>

#include "base/descriptor.h"
#include "base/disk_space.h"
#include "base/plain.h"

namespace holdfast {
namespace {

/// systemd drops a message of more than 4096 bytes.
constexpr std::size_t kServiceStatusBytesMax = 2000;

/// By the beginning of an error's code.
constexpr std::pair<std::string_view, std::string_view> kAwaitedByCode[] = {
    {"agreement.none", "an agreement"},
    {"workload.undeclared", "an agreement"},
    {"caller.gateway", "an agreement"},
    {"mirror.agreement", "an agreement"},
    {"workload.release", "a release"},
    {"workload.image.", "an image"},
    {"workload.secret.", "a secret"},
    {"cli.postgres.", "PostgreSQL"},
    {"storage.rados.", "Ceph"},
    {"storage.full", "Ceph"},
    {"clock.", "the server's clock"},
    {"certificate.", "a valid certificate"},
    {"caller.certificate.", "a valid certificate"},
    {"http.tls.handshake", "the server"},
    {"http.tls.", "a valid certificate"},
    {"http.", "the server"}};

std::string_view awaited_after(const Error& error, std::string_view otherwise) {
  if (is_out_of_space(error) && !error.slug.starts_with("cli.postgres.")) {
    const bool is_of_server = error.slug.starts_with("storage.") || error.slug.starts_with("evidence.");
    return is_of_server ? "disk space on the server" : "disk space";
  }
  for (const auto& [code, awaited] : kAwaitedByCode) {
    if (error.slug.starts_with(code)) return awaited;
  }
  return otherwise;
}

std::string_view notify_socket() {
  const char* const path = std::getenv("NOTIFY_SOCKET");
  return path ? path : "";
}

}  // namespace

bool has_service_manager() { return !notify_socket().empty(); }

// This is the protocol of sd_notify(3). The sandboxed worker links this library, and must not load libsystemd.
void send_service_status(std::string_view text) {
  const std::string_view path = notify_socket();
  sockaddr_un address{AF_UNIX, {}};
  if (path.empty() || path.size() >= sizeof address.sun_path) return;
  path.copy(address.sun_path, path.size());
  if (path.front() == '@') address.sun_path[0] = '\0';
  // A line break would begin another assignment.
  const std::string message = "STATUS=" + to_plain(text.substr(0, kServiceStatusBytesMax));
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ::sendto(socket.get(), message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
           reinterpret_cast<const sockaddr*>(&address),
           static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size()));
}

std::string describe_wait(const Error& error, std::string_view otherwise) {
  // A URL's path can name a person.
  Error shown = error;
  if (const std::size_t scheme = error.where.find("://"); scheme != std::string::npos)
    shown.where = error.where.substr(0, error.where.find_first_of("/?", scheme + 3));
  return fmt::format("waiting for {}: {}", awaited_after(error, otherwise), shown.text());
}

bool WaitStatus::replace(std::string_view cause, const std::string& text) {
  // A process has only one status.
  static std::mutex mutex;
  static std::vector<const WaitStatus*> waits;
  const std::lock_guard lock(mutex);
  if (text == text_) return false;
  if (text_.empty()) waits.push_back(this);
  if (text.empty()) std::erase(waits, this);
  text_ = text;
  std::string line;
  for (const WaitStatus* each : waits) line.append(line.empty() ? "" : " | ").append(each->text_);
  send_service_status(line);
  return std::exchange(cause_, std::string(cause)) != cause;
}

}  // namespace holdfast
