#include "workload/https/nginx.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <sstream>
#include <thread>

#include "base/file.h"
#include "workload/sandbox/mounts.h"

namespace holdfast::workload {
namespace {

/// No account and no container has this ID.
constexpr uid_t kNginxUser = kFirstHostId - 1;
constexpr unsigned kNginxWorkersMax = 8;
constexpr std::chrono::seconds kProbeEvery{1}, kProbeWithin{10};
constexpr const char* kConfigFile = "/nginx.conf";

/// The file stays root's, and `mode` says what nginx may do as its group.
Result<void> share_with_nginx(const std::string& path, unsigned mode) {
  if (chown(path.c_str(), 0, kNginxUser) != 0 || chmod(path.c_str(), mode) != 0)
    return system_failure("give nginx access to " + path);
  return {};
}

/// A socket's address has room for only 107 bytes, so it leads through a descriptor.
sockaddr_un address_through(const Descriptor& file, std::string_view rest) {
  sockaddr_un out{AF_UNIX, {}};
  fmt::format("/proc/self/fd/{}{}", file.get(), rest).copy(out.sun_path, sizeof out.sun_path - 1);
  return out;
}

Descriptor open_unix_socket() { return Descriptor(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)); }

Result<Descriptor> listen_for_nginx(const std::string& folder, const char* name) {
  const Descriptor opened(open(folder.c_str(), O_PATH | O_CLOEXEC));
  const sockaddr_un address = address_through(opened, name);
  Descriptor out = open_unix_socket();
  if (bind(out.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(out.get(), SOMAXCONN) != 0) {
    return system_failure("listen for nginx");
  }
  HF_CHECK(share_with_nginx(folder + name, 0660));
  return out;
}

/// The gateway is a writer too, so the pipe does not end when an nginx does.
Result<Descriptor> open_pipe_for_nginx(const std::string& path) {
  Descriptor out(mkfifo(path.c_str(), 0600) == 0 ? open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC) : -1);
  if (!out) return system_failure("create a pipe for nginx");
  HF_CHECK(share_with_nginx(path, 0620));
  return out;
}

Result<void> write_nginx_files(const std::string& folder, const HttpsSite& site) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return system_failure("read the limit on open files");
  HF_TRY(const std::string config,
         nginx_config(site, std::clamp(std::thread::hardware_concurrency(), 1U, kNginxWorkersMax), files.rlim_cur));
  HF_CHECK(write_file(folder + kConfigFile, config));
  const std::string certificates = folder + nginx_file::kCertificates;
  HF_CHECK(make_folder(certificates, 0755));
  for (const auto& [host, certificate] : site.certificates) {
    const Descriptor file(open((certificates + host).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    HF_CHECK(write_all(file.get(), certificate.pem));
    HF_CHECK(share_with_nginx(certificates + host, 0640));
  }
  HF_CHECK(make_folder(folder + nginx_file::kWritable));
  HF_CHECK(share_with_nginx(folder + nginx_file::kWritable, 0770));
  return share_with_nginx(folder, 0750);
}

}  // namespace

Result<NginxHome> NginxHome::create(const std::string& parent, int network) {
  HF_TRY(TemporaryFolder folder, TemporaryFolder::create(parent));
  HF_TRY(Descriptor fallback, listen_for_nginx(folder.path(), nginx_file::kFallback));
  HF_TRY(Descriptor staff, listen_for_nginx(folder.path(), nginx_file::kStaffGate));
  HF_TRY(Descriptor events, open_pipe_for_nginx(folder.path() + nginx_file::kEvents));
  HF_TRY(Descriptor responses, open_pipe_for_nginx(folder.path() + nginx_file::kResponses));
  return NginxHome{std::move(folder), std::move(fallback),  std::move(staff),
                   std::move(events), std::move(responses), network};
}

Result<std::shared_ptr<Nginx>> Nginx::start(const NginxHome& home, const HttpsSite& site) {
  HF_TRY(const std::string program, find_program("nginx", "nginx"));
  HF_TRY(TemporaryFolder folder, TemporaryFolder::create(home.folder.path()));
  const std::string path = folder.path(), exposed = kExposedFolder;
  HF_CHECK(write_nginx_files(path, site));
  std::shared_ptr<Nginx> out(new Nginx(site, std::move(folder)));
  out->output_ = Descriptor(memfd_create("nginx", MFD_CLOEXEC));
  const Descriptor input(open("/dev/null", O_RDONLY | O_CLOEXEC));
  const auto link_from_home = [&](const char* name) {
    return link((home.folder.path() + name).c_str(), (path + name).c_str()) == 0;
  };
  if (!input || !out->output_ || !link_from_home(nginx_file::kFallback) || !link_from_home(nginx_file::kEvents) ||
      !link_from_home(nginx_file::kResponses) || (site.browser.is_staff && !link_from_home(nginx_file::kStaffGate))) {
    return system_failure("prepare the files of nginx");
  }
  const Command command{.words = {program, "-e", "stderr", "-p", exposed, "-c", exposed + kConfigFile},
                        .network = home.network,
                        .is_isolated = true,
                        .exposed = path,
                        .user = kNginxUser};
  HF_TRY(out->process_, spawn(command, input.get(), out->output_.get()));
  return out;
}

std::int64_t Nginx::installed_program() {
  struct stat file {};
  return stat(find_program("nginx", "nginx").value_or("").c_str(), &file) == 0 ? file.st_ctime : 0;
}

Nginx::~Nginx() {
  kill();
  if (process_ != 0) wait_for_exit(process_);
}

bool Nginx::is_listening() {
  // nginx writes this file after it has loaded its configuration, and opened its socket.
  if (!listener_ && access((folder_.path() + nginx_file::kPid).c_str(), F_OK) == 0)
    listener_ = Descriptor(open((folder_.path() + nginx_file::kListener).c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  return static_cast<bool>(listener_);
}

bool Nginx::has_exited() {
  if (process_ != 0 && waitpid(process_, &status_, WNOHANG) != 0) process_ = 0;
  return process_ == 0;
}

void Nginx::kill_if_stuck(std::chrono::steady_clock::time_point now) {
  if (now < probed_at_ + kProbeEvery) return;
  char byte = 0;
  const bool is_unanswered = probe_ && recv(probe_.get(), &byte, 1, 0) < 0 && errno == EAGAIN;
  if (!is_unanswered) {
    probe_ = connect();
    probed_at_ = now;
    if (probe_) shutdown(probe_.get(), SHUT_WR);
  } else if (now > probed_at_ + kProbeWithin) {
    was_stuck_ = true;
    kill();
  }
}

std::string Nginx::exit_reason() const {
  if (was_stuck_) return "nginx stopped responding";
  const std::string end = WIFEXITED(status_) ? fmt::format("nginx exited with code {}", WEXITSTATUS(status_))
                                             : fmt::format("nginx was ended by signal {}", WTERMSIG(status_));
  return listener_ ? end : fmt::format("{} ({})", end, end_of_output(output_.get()));
}

Descriptor Nginx::connect() const {
  const sockaddr_un address = address_through(listener_, "");
  Descriptor out = open_unix_socket();
  if (::connect(out.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return Descriptor();
  return out;
}

bool Nginx::is_app_connected() const {
  const std::string port = fmt::format(":{:04X}", site_.port);
  for (const char* table : {"tcp", "tcp6"}) {
    std::ifstream sockets(fmt::format("/proc/{}/net/{}", process_, table));
    for (std::string line, slot, local, remote, state; std::getline(sockets, line);) {
      std::istringstream(line) >> slot >> local >> remote >> state;
      if (state == "01" && remote.ends_with(port)) return true;  // 01 is TCP_ESTABLISHED.
    }
  }
  return false;
}

void Nginx::hold_requests(bool holds) const {
  const std::string flag = folder_.path() + nginx_file::kHolding;
  if (holds) {
    mknod(flag.c_str(), S_IFREG | 0644, 0);
  } else {
    unlink(flag.c_str());
  }
}

void Nginx::drain() const { mknod((folder_.path() + nginx_file::kDraining).c_str(), S_IFREG | 0644, 0); }

void Nginx::quit() const {
  if (process_ != 0) ::kill(process_, SIGQUIT);
}

void Nginx::kill() const {
  if (process_ != 0) ::kill(process_, SIGKILL);
}

}  // namespace holdfast::workload
