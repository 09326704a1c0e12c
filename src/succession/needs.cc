#include "succession/needs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/magic.h>
#include <netdb.h>
#include <openssl/x509v3.h>
#include <sys/vfs.h>

#include <boost/url/parse.hpp>
#include <cstring>
#include <filesystem>

#include "base/descriptor.h"
#include "base/plain.h"
#include "server/console/code_mailer.h"
#include "server/console/openid_desk.h"
#include "server/http/tls.h"
#include "server/openid/subject.h"
#include "workdir/workdir.h"

namespace holdfast::succession {
namespace {

std::string host_in(const std::string& url) {
  const auto parsed = boost::urls::parse_uri(url);
  return parsed ? parsed->host_address() : "";
}

bool is_remote_host(const std::string& host) {
  return !host.empty() && host != "localhost" && host != "::1" && !host.starts_with("127.");
}

bool is_unreadable(const std::string& path) { return ::access(path.c_str(), R_OK) != 0 && errno == EACCES; }

/// 0, or the error of bind. The socket never listens, so it takes no connection and blocks no server.
int bind_error(const server::Endpoint& endpoint) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(endpoint.host.c_str(), std::to_string(endpoint.port).c_str(), &hints, &found) != 0)
    return EADDRNOTAVAIL;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  const Descriptor probe(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (!probe || ::setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0) return errno;
  return ::bind(probe.get(), found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
}

Result<void> check_openid(const server::OpenIdConfig& config) {
  HF_CHECK(openid::check_subject_claim(config.subject));
  HF_CHECK(server::OpenIdDesk::create(config, "", server::AccessLog(server::LogLevel::error)));
  return {};
}

class NeedFinder {
 public:
  explicit NeedFinder(const Site& site) : site_(site), config_file_(WorkDir(site.dir).config()) {}

  std::vector<Need> run() {
    check_server();
    check_console();
    check_mail();
    check_single_sign_on();
    for (const agreement::Workload& each : site_.plan->workloads) {
      check_tools(each);
      check_https(each);
      check_network(each);
      check_data(each);
      if (each.snapshots && !each.is_kubernetes) check_disk(each);
    }
    std::ranges::stable_partition(needs_, &Need::is_missing);
    return std::move(needs_);
  }

 private:
  void lacks(const char* topic, const std::string& text, const std::string& remedy) {
    needs_.push_back({topic, to_plain(text), to_plain(remedy)});
  }
  void cannot_tell(const char* topic, const std::string& text, const std::string& remedy) {
    needs_.push_back({topic, to_plain(text), to_plain(remedy), false});
  }
  void needs_root(const char* topic, const std::string& what) {
    cannot_tell(topic, "This user cannot examine " + what, "Run this command as root with --check");
  }

  void check_port(const std::string& user, const server::Endpoint& endpoint, const std::string& setting) {
    const int error = bind_error(endpoint);
    if (error == EACCES) return needs_root("port", listen_text(endpoint));
    if (error == 0) return;
    lacks("port", fmt::format("{} cannot listen on {}: {}", user, listen_text(endpoint), std::strerror(error)),
          "Free that address, or choose another " + setting);
  }

  void check_tls(const server::Config::Tls& files, const std::string& host, const std::string& remedy) {
    const auto tls = server::make_tls(files);
    if (!tls) return lacks("tls", "Your server cannot start: " + tls.error().text(), "Correct that file");
    X509* const leaf = SSL_CTX_get0_certificate((*tls)->native_handle());
    if (server::certificate_end(**tls) < std::time(nullptr)) {
      lacks("tls", files.certificate + " has expired", remedy);
    } else if (!host.empty() && X509_check_ip_asc(leaf, host.c_str(), 0) != 1 &&
               X509_check_host(leaf, host.data(), host.size(), 0, nullptr) != 1) {
      lacks("tls", fmt::format("{} does not cover {}", files.certificate, host), remedy);
    }
  }

  void check_server() {
    const server::Config& config = site_.config;
    const std::string host = host_in(site_.address), setting = "in " + config_file_;
    check_tls(config.tls, host,
              fmt::format("Run: holdfast key certificate --server{} --dir {}",
                          host.empty() ? "" : " --host " + shell_word(host), shell_word(site_.dir)));
    if (is_remote_host(host) && !is_remote_host(config.listen.host)) {
      cannot_tell("port", fmt::format("Your server listens only on {}, but callers go to {}", config.listen.host, host),
                  "Unless a TCP proxy forwards them, change 'listen' " + setting);
    }
    // The empty server may be running, so that parties can enrol ahead.
    if (read_ready(WorkDir(site_.dir).ready_file())) return;
    check_port("Your server", config.listen, setting);
    if (config.evidence_listen) check_port("The public log", *config.evidence_listen, setting);
    if (config.console) check_port("The console", config.console->listen, setting);
  }

  void check_console() {
    const auto& console = site_.config.console;
    // A proxy may stand before the console, so its certificate need not cover its URL.
    if (console && console->tls) check_tls({console->tls->certificate, console->tls->key, ""}, "", "Renew it");
    const std::string before = site_.old_console.value_or(OldConsole{}).url;
    const bool is_public =
        console && is_remote_host(console->url.empty() ? console->listen.host : host_in(console->url));
    const std::string remedy =
        fmt::format("Set 'url' under 'console' in {}, with 'tls' or an HTTPS proxy", config_file_);
    if (!site_.old_console && !is_public) cannot_tell("console", "Other machines cannot open My data", remedy);
    if (!is_remote_host(host_in(before))) return;
    if (!is_public) return lacks("console", "People open My data at " + before + ", but yours is not public", remedy);
    cannot_tell("console", "People know My data as " + before,
                "Point that name at your console, or change the app's links");
  }

  void check_mail() {
    const auto& console = site_.config.console;
    const auto& terms = site_.plan->mail_sign_in;
    if (console && console->mail) {
      if (const auto usable = server::check_mail_config(*console->mail); !usable) {
        lacks("mail", "Your server cannot start: " + usable.error().text(),
              "Correct 'mail' under 'console' in " + config_file_);
      } else if (terms) {
        cannot_tell("mail", fmt::format("Sign-in mail goes through {}:{}", terms->host, terms->port),
                    "Make sure that this relay accepts mail from you as " + console->mail->from);
      }
    } else if (terms && site_.has_units && ::getuid() == 0) {
      cannot_tell("mail", fmt::format("Sign-in mail goes through {}:{}", terms->host, terms->port),
                  "Get a login there, for which 'takeover' asks");
    } else if (terms) {
      lacks("mail", "People sign in with mailed codes, but your server has no settings for sign-in mail",
            fmt::format("Get a login for {}:{} from {}, and add this under 'console' in {}: mail: {{from: ADDRESS, "
                        "user: NAME, password-file: keys/mail.password}}",
                        terms->host, terms->port, site_.plan->parties[terms->relay].name, config_file_));
    }
  }

  void check_single_sign_on() {
    const auto& console = site_.config.console;
    const std::string remedy = fmt::format(
        "Register your console with the same issuer, and add 'sign-in' with the same 'subject' claim under 'console' "
        "in {}; see operate/sign-in.md",
        config_file_);
    if (console && console->sign_in) {
      if (const auto usable = check_openid(*console->sign_in); !usable) {
        lacks("openid", "Your OpenID Connect settings do not work: " + usable.error().text(),
              "Correct 'sign-in' under 'console' in " + config_file_);
      }
    } else if (!site_.old_console) {
      cannot_tell("openid", "The old server cannot be asked whether people sign in with OpenID Connect",
                  "Ask the operator. If they do: " + remedy);
    } else if (!site_.old_console->openid.empty()) {
      lacks("openid", "People sign in with " + site_.old_console->openid + ", but you have no OpenID Connect settings",
            remedy);
    }
  }

  void check_tools(const agreement::Workload& workload) {
    std::vector<std::string_view> packages;
    const auto want = [&](bool is_needed, std::string_view program, std::string_view package) {
      if (is_needed && !site_.has_program(program)) packages.push_back(package);
    };
    const auto release = site_.releases.find(workload.name);
    const bool is_known = release != site_.releases.end(), is_runc = !workload.is_kubernetes;
    want(is_runc, "runc", "runc");
    want(is_runc, "umoci", "umoci");
    want(true, "nft", "nftables");
    want(true, "ip", "iproute2");
    want(!is_runc, "skopeo", "skopeo");
    want(is_known && std::ranges::any_of(release->second.containers, &sealed::ContainerSpec::has_init), "tini-static",
         "tini");
    want(!https_hosts(workload).empty(), "nginx", "nginx");
    // Under the units, `takeover` as root installs them.
    if (!packages.empty() && !(site_.has_units && is_runc && ::getuid() == 0)) {
      // The mask keeps Debian's default site off port 80.
      lacks("tools", fmt::format("Workload '{}' needs programs that this machine lacks", workload.name),
            fmt::format("Run as root: {}apt install {}", packages.back() == "nginx" ? "systemctl mask nginx; " : "",
                        fmt::join(packages, " ")));
    }
    if (is_runc) return;
    if (!site_.has_program("kubectl"))
      lacks("tools", fmt::format("Workload '{}' needs kubectl", workload.name),
            "Install that of your cluster's version");
    cannot_tell(
        "cluster", fmt::format("Workload '{}' needs a Kubernetes cluster of its own", workload.name),
        "Prepare it as in operate/kubernetes-cluster.md, with empty volumes and the image tar:1 in its registry");
  }

  void check_https(const agreement::Workload& workload) {
    std::vector<std::string> hosts = https_hosts(workload);
    if (hosts.empty()) return;
    cannot_tell("dns", fmt::format("Browsers find workload '{}' as {}", workload.name, fmt::join(hosts, ", ")),
                "Point each name at your gateway once the old one has stopped. A short TTL in DNS shortens the outage");
    const std::vector<workload::CertificateFiles> files = site_.certificates_of(workload);
    if (std::ranges::any_of(files,
                            [](const auto& each) { return is_unreadable(each.chain) || is_unreadable(each.key); })) {
      // A private folder looks the same without the files, and then the site would stay closed.
      return lacks("https", fmt::format("This user cannot see an HTTPS certificate for {}", fmt::join(hosts, ", ")),
                   "Run this command as root with --check. If that finds the certificate, ignore this line");
    }
    const workload::CertificateOffer offer = workload::CertificateReader(files).read();
    const UnixMillis now = SystemClock().now();
    const workload::CertificateOfHost chosen = workload::choose_certificates(hosts, offer, {}, now).chosen;
    std::erase_if(hosts, [&](const std::string& host) { return chosen.contains(host); });
    if (hosts.empty()) return;
    const bool has_files = !site_.certificates.empty() || ::access(files.front().chain.c_str(), F_OK) == 0;
    if (!has_files && ::access(WorkDir(site_.dir).acme_settings().c_str(), F_OK) == 0) {
      return cannot_tell("https", fmt::format("The site stays closed until {} leads here", fmt::join(hosts, ", ")),
                         "Then 'holdfast key certificate --public' gets its certificate, or a timer within 15 minutes");
    }
    const std::string cause = has_files ? workload::choose_certificates({}, offer, {}, now).problem : "";
    lacks("https",
          fmt::format("Workload '{}' has no HTTPS certificate for {}{}{}", workload.name, fmt::join(hosts, ", "),
                      cause.empty() ? "" : ". ", cause),
          "Get one, by a DNS challenge while the name points at the old trustee. Name it with --https-cert and "
          "--https-key, or save it as " +
              files.front().chain + " and " + files.front().key);
  }

  void check_network(const agreement::Workload& workload) {
    const auto addresses = port_addresses(site_, workload);
    for (const agreement::PublishedPort& port : workload.ports) {
      const std::string name = fmt::format("Port '{}' of workload '{}'", port.name, workload.name),
                        setting = fmt::format("with --publish {}=ADDRESS:PORT", port.name);
      const auto found = addresses.find(port.name);
      found == addresses.end() ? lacks("port", name + " has no address", "Choose one " + setting)
                               : check_port(name, found->second, setting);
    }
    std::vector<std::string> hosts(workload.destinations.size());
    std::ranges::transform(workload.destinations, hosts.begin(), &agreement::Destination::address);
    if (hosts.empty()) return;
    cannot_tell("destinations", fmt::format("Workload '{}' connects to {}", workload.name, fmt::join(hosts, ", ")),
                "Make sure that each accepts your machine. A private address needs --allow-address");
  }

  void check_data(const agreement::Workload& workload) {
    if (workload.snapshots) return;
    const std::string folder = site_.folder_of(workload);
    std::error_code unknown;
    const bool has_images = !std::filesystem::is_empty(folder + "/inbox", unknown) && !unknown;
    needs_.push_back({"data",
                      fmt::format("No snapshot brings the images, secrets and data of workload '{}'", workload.name),
                      fmt::format("Put the images in {0}/inbox and the secrets in {0}/secrets, and give the data to "
                                  "'workload run' with --load",
                                  folder),
                      !has_images && !is_unreadable(folder)});
  }

  void check_disk(const agreement::Workload& workload) {
    const std::string volumes = site_.folder_of(workload) + "/volumes";
    if (is_unreadable(volumes)) needs_root("volumes", volumes);
    std::error_code ignored;
    bool is_empty = true, has_volumes = false;
    for (const auto& each : std::filesystem::directory_iterator(volumes, ignored)) {
      is_empty = false;
      has_volumes = has_volumes || sealed::is_volume_name(each.path().filename().string());
    }
    if (has_volumes) lacks("volumes", volumes + " has volumes, and a restore overwrites none", "Move that folder away");
    struct statfs disk {};
    for (std::filesystem::path path = volumes; ::statfs(path.c_str(), &disk) != 0; path = path.parent_path()) {
      if (!path.has_relative_path()) return;
    }
    const std::uint64_t free_bytes = disk.f_bfree * static_cast<std::uint64_t>(disk.f_bsize);
    const auto needed = site_.snapshot_bytes.find(workload.name);
    // A copy that was restored ahead has taken its room already.
    if (is_empty && needed != site_.snapshot_bytes.end() && needed->second > free_bytes) {
      lacks("disk", fmt::format("The snapshot of '{}' does not fit in {}", workload.name, site_.state),
            fmt::format("Provide more than {} MiB there, or choose another folder with --state",
                        with_commas(needed->second >> 20U)));
    }
    const auto release = site_.releases.find(workload.name);
    if (disk.f_type == BTRFS_SUPER_MAGIC || release == site_.releases.end()) return;
    std::vector<std::string> names;
    for (const sealed::VolumeSpec& each : release->second.volumes) {
      if (each.method == sealed::VolumeSpec::Method::files) names.push_back(each.name);
    }
    if (names.empty()) return;
    cannot_tell(
        "disk", fmt::format("Workload '{}' saves these volumes as files: {}", workload.name, fmt::join(names, ", ")),
        fmt::format("If one has a database of over 1 GiB, put {} on Btrfs, or your snapshots will fail", site_.state));
  }

  const Site& site_;
  const std::string config_file_;
  std::vector<Need> needs_;
};

}  // namespace

std::vector<Need> find_needs(const Site& site) { return NeedFinder(site).run(); }

}  // namespace holdfast::succession
