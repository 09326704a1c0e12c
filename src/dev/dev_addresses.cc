#include "dev/dev_addresses.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "agreement/syntax/spelling.h"
#include "base/file.h"
#include "base/process.h"
#include "dev/dev_folder.h"
#include "dev/dev_gateway.h"
#include "workload/client/workload_settings.h"
#include "workload/databases/databases.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"
#include "workload/sandbox/substitution.h"

namespace holdfast::dev {
namespace {

constexpr std::uint16_t kDevHttpsPort = 443, kDevOtherPortsFrom = 9443, kDevDatabasePortsFrom = 15432,
                        kDevMysqlPortsFrom = 13306;
constexpr UnixMillis kDevRenewBeforeMs = 86'400'000;

/// A browser remembers its exception for one certificate, so a fitting one is kept.
Result<void> issue_site_certificate(const WorkDir& dir, const std::string& stem, const std::set<std::string>& hosts) {
  if (hosts.empty()) return {};
  HF_CHECK(workload::find_program("nginx", "nginx"));
  const auto old = read_certificate(read_file(stem + ".crt").value_or(""));
  if (old && old->not_after > SystemClock().now() + kDevRenewBeforeMs &&
      std::ranges::all_of(hosts, [&old](const auto& host) { return std::ranges::count(old->names, host) > 0; }))
    return {};
  HF_TRY(const Authority authority, open_authority(dir));
  HF_TRY(const PemPair pair, authority.issue({"holdfast dev", "", {hosts.begin(), hosts.end()}}));
  return replace_pair(stem + ".crt", stem + ".key", pair);
}

using Database = workload::Database;

struct DatabaseLogin {
  std::string user, password, name;
  std::uint16_t port = 0;
};

/// As in the stock images, NAME_FILE stands for NAME, and MARIADB_NAME comes before MYSQL_NAME.
Result<DatabaseLogin> database_login(const Database& database, const sealed::ContainerSpec& container,
                                     const std::map<std::string, std::string>& secrets) {
  HF_TRY(workload::Substituted given, workload::substitute_secrets(container, secrets));
  const auto setting = [&](std::initializer_list<std::string> names, const std::string& otherwise = "") {
    for (const std::string& name : names) {
      const std::string path = given.environment[name + "_FILE"];
      const auto file = container.files.find(path);
      const auto secret =
          secrets.find(file == container.files.end() ? path.substr(path.rfind('/') + 1) : file->second.data);
      if (secret != secrets.end()) return secret->second.substr(0, secret->second.find_last_not_of('\n') + 1);
      if (!given.environment[name].empty()) return given.environment[name];
    }
    return otherwise;
  };
  const auto port = [&setting](const std::string& option, const std::string& variable, std::uint16_t usual) {
    return static_cast<std::uint16_t>(
        agreement::parse_count(option.empty() ? setting({variable}) : option).value_or(usual));
  };
  if (database.engine == Database::Engine::postgres) {
    const std::string user = setting({"POSTGRES_USER"}, "postgres");
    return DatabaseLogin{user, setting({"POSTGRES_PASSWORD"}), setting({"POSTGRES_DB"}, user),
                         port(workload::port_in_postgres_command(given.command), "PGPORT", 5432)};
  }
  const bool is_root = database.user == "root";
  return DatabaseLogin{is_root ? "root" : setting({"MARIADB_USER", "MYSQL_USER"}),
                       is_root ? setting({"MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"})
                               : setting({"MARIADB_PASSWORD", "MYSQL_PASSWORD"}),
                       setting({"MARIADB_DATABASE", "MYSQL_DATABASE"}, "mysql"),
                       port(workload::port_in_mysql_command(given.command), "MYSQL_TCP_PORT", 3306)};
}

/// `dev` waits for each server to listen, so a backup tool that mounts the data must not count.
bool is_server(const Database& database, const sealed::ContainerSpec& container) {
  return database.evidence == Database::Evidence::declared ||
         (!container.is_task() && container.depends_on.empty() && !database.password.empty());
}

std::string password_file_field(std::string_view text) {
  std::string out;
  for (const char each : text) out.append(each == ':' || each == '\\' ? 1 : 0, '\\') += each;
  return out;
}

std::string path_in_query(std::string_view path) {
  std::string out;
  for (const char each : path) out += each == '/' ? "/" : percent_encode(std::string_view(&each, 1));
  return out;
}

}  // namespace

bool is_port_free(const IpAddress& address, std::uint16_t port) {
  const Descriptor probe(socket(address.is_v4() ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int enabled = 1;
  setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
  sockaddr_in narrow{AF_INET, htons(port), {}, {}};
  sockaddr_in6 wide{AF_INET6, htons(port), 0, {}, 0};
  std::memcpy(&narrow.sin_addr, &address.bytes[12], sizeof narrow.sin_addr);
  std::memcpy(&wide.sin6_addr, address.bytes.data(), sizeof wide.sin6_addr);
  if (address.is_v4()) return ::bind(probe.get(), reinterpret_cast<const sockaddr*>(&narrow), sizeof narrow) == 0;
  return ::bind(probe.get(), reinterpret_cast<const sockaddr*>(&wide), sizeof wide) == 0;
}

Result<DevAddresses> DevAddresses::create(const std::vector<std::string>& publish,
                                          const agreement::Workload& declared) {
  workload::GatewayFlags flags;
  flags.publish = publish;
  HF_TRY(const workload::GatewayOptions options, workload::gateway_options(flags));
  DevAddresses out;
  for (const auto& [name, where] : options.listen) {
    if (std::ranges::count(declared.ports, name, &agreement::PublishedPort::name) == 0)
      return fail(Code::invalid, "cli.usage", "--publish", fmt::format("the agreement has no port '{}'", name));
    HF_CHECK(require_loopback(where.address.text(), "--publish"));
    if (!is_port_free(where.address, where.port)) {
      return fail(Code::unavailable, "cli.dev.port", where.address.text(where.port),
                  "this port is in use; stop the process that uses it, or omit --publish to use a free port");
    }
    if (where.port != 0) out.chosen_[name] = where;
  }
  return out;
}

bool DevAddresses::claim(std::uint16_t port) {
  // An abstract socket belongs to the network namespace, as the port does, and ends with its process: see unix(7).
  Descriptor marker(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un name{AF_UNIX, {}};
  fmt::format("holdfast-dev-port-{}", port).copy(&name.sun_path[1], sizeof name.sun_path - 1);
  if (::bind(marker.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0) return errno != EADDRINUSE;
  claims_.push_back(std::move(marker));
  return true;
}

workload::ListenAddress DevAddresses::choose(const std::string& name, std::uint16_t preferred,
                                             std::uint16_t others_from) {
  if (chosen_.contains(name)) return chosen_.at(name);
  workload::ListenAddress out{IpAddress::from_v4(INADDR_LOOPBACK), preferred};
  const auto has_it = [&out](const auto& each) { return each.second.port == out.port; };
  while (others_from != 0 &&
         (std::ranges::any_of(chosen_, has_it) || !is_port_free(out.address, out.port) || !claim(out.port)))
    out.port = others_from++;
  return chosen_[name] = out;
}

Result<void> DevAddresses::assign_databases(const WorkDir& dir, const workload::WorkloadFile& file, Layout& out) {
  const std::string password_file = dir.path() + "/pgpass";
  std::string passwords;
  std::vector<workload::DevAccess::Forward> forwards;
  for (const Database& database : workload::find_databases(file.spec)) {
    const auto& container = *std::ranges::find(file.spec.containers, database.container, &sealed::ContainerSpec::name);
    if (!is_server(database, container) || out.databases.contains(container.name)) continue;
    HF_TRY(const DatabaseLogin login, database_login(database, container, file.secret_values));
    const bool is_mysql = database.engine == Database::Engine::mysql;
    const std::uint16_t first = is_mysql ? kDevMysqlPortsFrom : kDevDatabasePortsFrom;
    const std::uint16_t local = choose("database " + container.name, first, first).port;
    forwards.push_back({sealed::dns_name(container.name), login.port, local});
    const std::string address =
        fmt::format("{}@127.0.0.1:{}/{}", percent_encode(login.user), local, percent_encode(login.name));
    if (is_mysql) {
      const std::string own_file = fmt::format("{}/mysql-password-{}", dir.path(), container.name);
      HF_CHECK(write_file(own_file, login.password + "\n", 0600));
      out.databases[container.name] = fmt::format("mysql://{}?password-file={}", address, path_in_query(own_file));
    } else {
      passwords += fmt::format("*:{}:*:*:{}\n", local, password_file_field(login.password));
      out.databases[container.name] = fmt::format("postgres://{}?passfile={}", address, path_in_query(password_file));
    }
  }
  out.run_options.push_back("--dev=" + encode_dev_settings(forwards));
  return write_file(password_file, passwords, 0600);
}

Result<DevAddresses::Layout> DevAddresses::assign(const WorkDir& dir, const agreement::Workload& declared,
                                                  const workload::WorkloadFile& file) {
  const std::string stem = dir.path() + "/tls/app";
  Layout out;
  out.run_options = {"--https-cert=" + stem + ".crt", "--https-key=" + stem + ".key"};
  std::set<std::string> hosts;
  for (const agreement::PublishedPort& port : declared.ports) {
    const workload::ListenAddress where = choose(port.name, port.https ? kDevHttpsPort : port.port, kDevOtherPortsFrom);
    out.ports[port.name] = where.address.text(where.port);
    out.run_options.push_back(fmt::format("--publish={}={}", port.name, out.ports[port.name]));
    if (!port.https) continue;
    const std::vector<std::string>& names = port.https->hosts;
    hosts.insert(names.begin(), names.end());
    const auto local = std::ranges::find_if(names, [](const auto& each) { return each.ends_with("localhost"); });
    out.ports[port.name] = fmt::format("https://{}{}/", local == names.end() ? names.front() : *local,
                                       where.port == kDevHttpsPort ? "" : fmt::format(":{}", where.port));
  }
  HF_CHECK(issue_site_certificate(dir, stem, hosts));
  HF_CHECK(assign_databases(dir, file, out));
  return out;
}

}  // namespace holdfast::dev
