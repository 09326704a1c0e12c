#include "workload/client/confined_mirror.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/address.h"
#include "base/file.h"
#include "base/plain.h"
#include "importer/mysql/url.h"
#include "importer/postgres/url.h"
#include "mirror/source/mapping.h"
#include "workload/client/compose/compose_release.h"
#include "workload/databases/databases.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

constexpr const char* kMirrorName = "mirror";
constexpr const char* kMirrorFolder = "/holdfast";
constexpr const char* kMirrorState = "/holdfast/mirror.state";
constexpr std::size_t kMirrorSecretBytesMax = 1U << 20;
constexpr const char* kPublicPassword =
    "the mapping is signed and public, so remove the password or its file; Holdfast supplies it";

std::string path_in_mirror(const std::string& written) {
  return (std::filesystem::path(kMirrorFolder) / written / "").lexically_normal().parent_path();
}

std::string host_of_mapped_url(std::string url) {
  url.erase(0, url.find("//") + 2);
  url = url.substr(0, url.find_first_of("/?"));
  url.erase(0, url.rfind('@') + 1);
  return url.starts_with('[') ? url.substr(1, url.find(']') - 1) : url.substr(0, url.find(':'));
}

/// True if further words become options of the server. The stock entry point starts it for options alone.
bool takes_postgres_options(const std::vector<std::string>& words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string program = words[i].substr(words[i].rfind('/') + 1);
    const bool has_options = i + 1 < words.size() && words[i + 1].starts_with('-');
    const bool is_program = i == 0 || words[i - 1].find("entrypoint") != std::string::npos;
    if (words[i].find(' ') != std::string::npos) return false;  // It is a shell's script.
    if (program == "postgres" && (i + 1 == words.size() || (is_program && has_options))) return true;
    if (program == "docker-entrypoint.sh" && has_options) return true;
  }
  return false;
}

class MirrorBuilder {
 public:
  using Container = sealed::ContainerSpec;
  using Method = sealed::VolumeSpec::Method;
  MirrorBuilder(const MirrorTerms& terms, const mirror::Mapping& mapping, WorkloadFile& file)
      : terms_(terms), mapping_(mapping), file_(file), spec_(file.spec) {}

  Result<void> add() {
    out_.command = {"holdfast", "mirror", "run", "--keep-trying"};
    out_.workdir = kMirrorFolder;
    out_.user = terms_.user;
    if (terms_.memory_bytes != 0) out_.memory_bytes = terms_.memory_bytes;
    out_.network.is_bridged = sealed::has_bridge(spec_);
    out_.files[sealed::kMirrorMappingPath].data = terms_.text;
    out_.volumes[kMirrorState] = kMirrorName;
    check_names();
    HF_CHECK(connect_database());
    for (const mirror::CollectionMapping& each : mapping_.people()) add_hook(each);
    for (const mirror::StoreAddress& store : mapping_.stores) {
      if (!store.s3.empty()) add_bucket(store);
    }
    for (const mirror::StoreAddress& store : mapping_.stores) {
      if (store.s3.empty()) mount("store " + store.name, path_in_mirror(store.folder), true);
    }
    check_text();
    if (!problems_.empty())
      return fail(Code::invalid, "mirror.mapping", terms_.path, fmt::to_string(fmt::join(problems_, "\n")));
    add_state_volume();
    spec_.containers.push_back(std::move(out_));
    return {};
  }

 private:
  void refuse(const std::string& where, const std::string& what) { problems_.push_back(to_plain(where + ": " + what)); }

  void check_names() {
    for (const Container& each : spec_.containers) {
      const auto is_taken = [](const auto& volume) { return volume.second == kMirrorName; };
      if (each.name == kMirrorName || std::ranges::any_of(each.volumes, is_taken))
        refuse("container " + each.name, "Holdfast adds the container and the volume 'mirror'; remove or rename yours");
    }
  }

  /// A weak password may also be one of these, which the author cannot remove.
  std::string names_in_mapping() {
    std::string out = fmt::format("postgresql mysql mariadb {} {} {} {}", source_["user"], source_["dbname"],
                                  mapping_.name, file_.name);
    for (const Container& each : spec_.containers) out += " " + each.name;
    for (const mirror::CollectionMapping& each : mapping_.collections) {
      out += fmt::format(" {} {}", each.name, fmt::join(each.tables(), " "));
      for (const auto& field : each.fields) out += " " + field.first;
    }
    return out;
  }

  void check_text() {
    constexpr std::size_t kDistinctBytesMin = 6;
    for (const auto& [name, content] : file_.secret_values) {
      const std::string value = content.substr(0, content.find_last_not_of("\r\n") + 1);
      if (value.size() < kDistinctBytesMin || !mentions(terms_.text, {value, percent_encode(value)})) continue;
      if (mentions(names_in_mapping(), {value})) {
        terms_.warn(fmt::format("the secret {} is part of a name in the public mapping; change the secret", name));
      } else {
        refuse("secret " + name, "the mapping is public, so remove this value from it, also from comments");
      }
    }
    std::error_code absent;
    if (mapping_.timezone.find('/') != std::string::npos &&
        !std::filesystem::exists("/usr/share/zoneinfo/" + mapping_.timezone, absent))
      refuse("timezone", "unknown time zone; correct its name, or install the package tzdata");
  }

  /// Null for a host outside. On a shared loopback, it is the only one of `likely`.
  Container* container_at(const std::string& where, const std::string& host, const std::vector<std::string>& likely) {
    std::string name = sealed::dns_name(host);
    if (is_loopback(name)) {
      if (out_.network.is_bridged)
        refuse(where, fmt::format("{} would be the mirror's own container; write the other container's name", host));
      if (likely.size() != 1) return nullptr;
      name = sealed::dns_name(likely.front());
    }
    for (Container& each : spec_.containers) {
      if (answers_to(each, name)) return &each;
    }
    if (name.find_first_of(".:{") == std::string::npos) {
      refuse(where, fmt::format("the workload has no container '{}'", host));
    } else {
      terms_.warn(to_plain(fmt::format("the mirror reaches {} only if the agreement has it as a destination", host)));
    }
    return nullptr;
  }

  void set_from_secret(const std::string& variable, const std::string& secret) {
    out_.environment[variable] = "${" + secret + "}";
    out_.templates.insert("environment." + variable);
  }

  /// Stock images also read NAME from the file in NAME_FILE. Returns false if `from` has no value that can be passed
  /// on.
  bool copy_variable(const Container& from, const std::string& name, const std::string& to) {
    if (const auto value = from.environment.find(name); value != from.environment.end() && !value->second.empty()) {
      out_.environment[to] = value->second;
      if (from.templates.contains("environment." + name)) out_.templates.insert("environment." + to);
      return true;
    }
    if (!from.environment.contains(name + "_FILE")) return false;
    const std::filesystem::path path = from.environment.at(name + "_FILE");
    if (const auto file = from.files.find(path); file != from.files.end()) {
      const std::string& data = file->second.data;
      out_.environment[to] = data.substr(0, data.find_last_not_of("\r\n") + 1);
      if (file->second.kind == sealed::FileSpec::Kind::secret) set_from_secret(to, data);
    } else if (path.parent_path() == "/run/secrets") {
      set_from_secret(to, path.filename());
    }
    return out_.environment.contains(to);
  }

  Result<void> connect_database() {
    if (importer::mysql::is_url(mapping_.source)) return connect_mysql();
    HF_TRY(const auto parameters, importer::postgres::parse_url(mapping_.source));
    source_ = {parameters.begin(), parameters.end()};
    if (source_.contains("password") || source_.contains("sslpassword") || source_.contains("passfile"))
      refuse("source", kPublicPassword);
    const std::string host = source_["host"];
    const bool is_socket = host.empty() || host.starts_with('/');
    if (!is_socket) database_ = container_at("source", host, postgres_containers(spec_));
    if (is_socket || (!database_ && is_loopback(host)))
      refuse("source", "expected PostgreSQL's container as the host, as in postgres://db/shop");
    for (const char* keyword : {"sslrootcert", "sslcert", "sslkey"}) {
      if (source_[keyword] != "system") add_private_file(keyword, source_[keyword]);
    }
    if (database_) return connect_container();
    use_own_password();
    return {};
  }

  void use_own_password() {
    if (source_["user"].empty() && problems_.empty())
      refuse("source",
             "the superuser's password is not in POSTGRES_PASSWORD; name a role, as in postgres://mirror@db/shop");
    ask_for_password("PGPASSWORD");
  }

  void ask_for_password(const std::string& variable) {
    set_from_secret(variable, "mirror-password");
    offer_secret("mirror-password", "mirror-password");
  }

  /// The database's container, with its image's command and variables.
  Result<Container> need_server() {
    HF_TRY(const auto image, terms_.image_of(static_cast<std::size_t>(database_ - spec_.containers.data())));
    Container server = *database_;
    if (server.command.empty()) server.command = image.command;
    for (const std::string& each : image.environment)
      server.environment.emplace(each.substr(0, each.find('=')), each.substr(each.find('=') + 1));
    needs_.insert(server.name);
    return server;
  }

  Result<void> connect_mysql() {
    HF_TRY(const importer::mysql::Url url, importer::mysql::parse_url(mapping_.source));
    source_ = {{"user", url.user}, {"dbname", url.database}};
    if (url.password || !url.password_file.empty()) refuse("source", kPublicPassword);
    const bool is_socket = url.host.empty() || !url.socket.empty() || (url.host == "localhost" && url.port == 0);
    if (!is_socket) database_ = container_at("source", url.host, server_containers(spec_, Database::Engine::mysql));
    if (is_socket || (!database_ && is_loopback(url.host)))
      refuse("source", "expected the server's container as the host, as in mysql://db/shop");
    for (const std::string& path : {url.ca_file, url.certificate_file, url.key_file}) add_private_file("source", path);
    // libmariadb takes the name of the process's user, and this variable if /etc/passwd has none.
    if (url.user.empty()) out_.environment["USER"] = "root";
    if (database_) {
      HF_TRY(const Container server, need_server());
      copy_variable(server, "MYSQL_TCP_PORT", "MYSQL_TCP_PORT");
      if (const std::string port = port_in_mysql_command(server.command); !port.empty())
        out_.environment["MYSQL_TCP_PORT"] = port;
      if (copy_mysql_password(server, url.user.empty() ? "root" : url.user)) return {};
    }
    if (url.user.empty() && problems_.empty()) {
      refuse("source",
             "root's password is not in MARIADB_ROOT_PASSWORD or MYSQL_ROOT_PASSWORD, or root connects only locally; "
             "name a user, as in mysql://mirror@db/shop");
    }
    ask_for_password("MYSQL_PWD");
    return {};
  }

  /// Returns false unless the official image's variables create `user` for other containers. MARIADB_ comes first.
  bool copy_mysql_password(Container server, const std::string& user) {
    const auto setting = [&server](const std::string& name) {
      const std::string own = server.environment["MARIADB_" + name];
      return own.empty() ? server.environment["MYSQL_" + name] : own;
    };
    const auto copy = [&](const std::string& name) {
      return copy_variable(server, "MARIADB_" + name, "MYSQL_PWD") ||
             copy_variable(server, "MYSQL_" + name, "MYSQL_PWD");
    };
    if (user != "root") return user == setting("USER") && copy("PASSWORD");
    if (!setting("RANDOM_ROOT_PASSWORD").empty() || setting("ROOT_HOST") == "localhost") return false;
    return copy("ROOT_PASSWORD") || !(setting("ALLOW_EMPTY_ROOT_PASSWORD") + setting("ALLOW_EMPTY_PASSWORD")).empty();
  }

  Result<void> connect_container() {
    HF_TRY(Container server, need_server());
    if (!copy_variable(server, "POSTGRES_USER", "PGUSER")) out_.environment["PGUSER"] = "postgres";
    if (source_["dbname"].empty()) copy_variable(server, "POSTGRES_DB", "PGDATABASE");
    copy_variable(server, "PGPORT", "PGPORT");
    const bool takes_options = takes_postgres_options(server.command);
    if (const std::string port = port_in_postgres_command(server.command); takes_options && !port.empty())
      out_.environment["PGPORT"] = port;
    const std::string superuser = out_.environment["PGUSER"];
    out_.command.insert(out_.command.end(), {"--set-up", "--psql",
                                             fmt::format("sudo holdfast workload exec {} {} --as TRUSTEE -- psql -U {}",
                                                         file_.name, server.name, shell_word(superuser))});
    const bool is_superuser = source_["user"].empty() || source_["user"] == superuser;
    const bool is_trusted = server.environment["POSTGRES_HOST_AUTH_METHOD"] == "trust";
    if (!is_trusted && !(is_superuser && copy_variable(server, "POSTGRES_PASSWORD", "PGPASSWORD"))) use_own_password();
    // Only a superuser's mirror can also store the setting, which PostgreSQL needs after the mirror is removed.
    if (!is_superuser || !takes_options) return {};
    database_->command = server.command;
    database_->command.insert(database_->command.end(), {"-c", "wal_level=logical"});
    return {};
  }

  void add_hook(const mirror::CollectionMapping& people) {
    const std::string where = people.name + ", erase";
    std::vector<mirror::Program> programs = people.clean_up_programs;
    if (!people.erase.program.empty()) programs.push_back(people.erase.program);
    for (const mirror::Program& each : programs) {
      const auto app = std::ranges::find(spec_.containers, each.container, &Container::name);
      if (app == spec_.containers.end() || app->is_task()) {
        refuse(where,
               "the mirror's container has none of the app's programs; name one that keeps running, as 'container'");
      } else {
        app_ = &*app;
      }
    }
    if (people.erase.url.empty()) return;
    if (const Container* app = container_at(where, host_of_mapped_url(people.erase.url), {})) app_ = app;
    add_private_file(where, people.erase.token_file);
  }

  void add_bucket(const mirror::StoreAddress& store) {
    const std::string where = "store " + store.name;
    const Container* const server = container_at(where, host_of_mapped_url(store.s3), {});
    if (server) needs_.insert(server->name);
    if (!store.credentials_file.empty()) return add_private_file(where, store.credentials_file);
    if (!minio_) minio_ = server;
    if (!server || server != minio_ || !copy_variable(*server, "MINIO_ROOT_USER", "AWS_ACCESS_KEY_ID") ||
        !copy_variable(*server, "MINIO_ROOT_PASSWORD", "AWS_SECRET_ACCESS_KEY"))
      refuse(where, "add 'credentials-file: FILE', which becomes a secret");
  }

  /// The author may not have the file, because only the trustee needs it.
  void offer_secret(const std::string& name, const std::string& written) {
    const std::string local = std::filesystem::path(terms_.path).parent_path() / written;
    file_.inputs.push_back(local);
    const Result<std::string> content = read_file(local, kMirrorSecretBytesMax);
    if (content && file_.secret_values.emplace(name, *content).first->second != *content)
      refuse(written, "another secret has this name; rename the file");
  }

  void add_private_file(const std::string& where, const std::string& written) {
    if (written.empty()) return;
    const std::string path = path_in_mirror(written), name = path.substr(path.rfind('/') + 1);
    for (const Container& each : spec_.containers) {
      if (each.files.contains(path) && (&each == app_ || !out_.files.contains(path)))
        out_.files[path] = each.files.at(path);
    }
    if (out_.files.contains(path)) return;
    if (written.starts_with('/') && path != "/run/secrets/" + name) return mount(where, path, false);
    const std::string secret = name.substr(name.starts_with('.') ? 1 : 0);
    out_.files[path] = {sealed::FileSpec::Kind::secret, secret, 0400};
    if (!written.starts_with('/')) offer_secret(secret, written);
  }

  /// The container's volume that has the path, and those below it, whose files would otherwise seem to be gone.
  static std::map<std::string, std::string> mounts_for(const Container& container, const std::string& path) {
    std::map<std::string, std::string> out;
    for (const auto& [place, volume] : container.volumes) {
      if (is_at_or_below(path, "/volumes/" + volume)) return {std::pair("/volumes/" + volume, volume)};
      if (is_at_or_below(path, place)) out = {std::pair(place, volume)};
      if (is_at_or_below(place, path) && !out.empty()) out[place] = volume;
    }
    return out;
  }

  void mount(const std::string& where, const std::string& path, bool writes) {
    std::set<std::map<std::string, std::string>> choices;
    std::set<std::string> spelled;
    const bool is_of_app = app_ != nullptr && !mounts_for(*app_, path).empty();
    for (const Container& each : spec_.containers) {
      const auto mounts = mounts_for(each, path);
      if (mounts.empty() || (is_of_app && &each != app_)) continue;
      choices.insert(mounts);
      spelled.insert("/volumes/" + mounts.begin()->second + path.substr(mounts.begin()->first.size()));
    }
    if (choices.empty())
      return refuse(where, path + " is in no volume; write the path that the app's container sees" +
                               (writes ? "" : ", or /run/secrets/NAME"));
    const auto is_taken = [this](const auto& each) {
      return out_.volumes.contains(each.first) && out_.volumes.at(each.first) != each.second;
    };
    if (spelled.size() > 1 || std::ranges::any_of(*choices.rbegin(), is_taken))
      return refuse(where,
                    fmt::format("containers have different volumes at {}; write {}", path, fmt::join(spelled, " or ")));
    for (const auto& [place, volume] : *choices.rbegin()) {
      if (out_.volumes.emplace(place, volume).second) out_.read_only.insert(place);
      if (writes) out_.read_only.erase(place);
    }
  }

  /// The state is saved after the dumps and before the files. Without its database, it would be of no use.
  void add_state_volume() {
    sealed::VolumeSpec state{kMirrorName};
    const std::vector<std::string> unsaved = spec_.unsaved_volumes();
    const auto is_saved = [&unsaved](const auto& each) { return std::ranges::count(unsaved, each.second) == 0; };
    if (database_ && std::ranges::any_of(database_->volumes, is_saved)) {
      state.method = Method::command;
      state.container = kMirrorName;
      state.save = {"holdfast", "mirror", "save", "--state", kMirrorState};
      state.ready = {"holdfast", "mirror", "ready", "--state", kMirrorState};
      state.restore_to = "state.db";
      for (const Container& each : spec_.containers) {
        if (needs_.contains(each.name) && !each.is_task()) state.needs.push_back(each.name);
      }
    }
    spec_.volumes.push_back(std::move(state));
    std::ranges::stable_partition(spec_.volumes, [](const auto& each) { return each.method != Method::files; });
  }

  const MirrorTerms& terms_;
  const mirror::Mapping& mapping_;
  WorkloadFile& file_;
  sealed::WorkloadSpec& spec_;
  Container out_{kMirrorName, sealed::kOwnImage};
  std::map<std::string, std::string> source_;  ///< by libpq's keywords
  Container* database_ = nullptr;
  const Container* app_ = nullptr;    ///< `erase` calls it.
  const Container* minio_ = nullptr;  ///< The mirror's environment has its credentials.
  std::set<std::string> needs_;
  std::vector<std::string> problems_;
};

}  // namespace

bool answers_to(const sealed::ContainerSpec& container, const std::string& host) {
  const auto is_it = [&host](const std::string& name) { return sealed::dns_name(name) == sealed::dns_name(host); };
  return is_it(container.name) || is_it(container.hostname) || std::ranges::any_of(container.network.aliases, is_it);
}

Result<void> add_confined_mirror(const MirrorTerms& terms, WorkloadFile& file) {
  HF_TRY(const mirror::Mapping mapping, mirror::parse_mapping_without_zone(terms.text, terms.path));
  file.inputs.push_back(terms.path);
  return MirrorBuilder(terms, mapping, file).add();
}

}  // namespace holdfast::workload
