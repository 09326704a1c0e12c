#include "workload/client/compose/compose_volumes.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <sstream>

#include "base/ascii.h"
#include "base/json_access.h"

namespace holdfast::cli {
namespace {

constexpr std::string_view kNeedsBtrfs =
    "It is saved as files, which needs the state folder on Btrfs; otherwise give it 'save' and 'restore' commands";

constexpr const char* kMysqlCommands = R"yaml(
    container: {0}
    save:
      - sh
      - -ec
      - |
        export MYSQL_PWD="{1}"
        names=$({3} -Ne "SELECT schema_name FROM information_schema.schemata
          WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")
        $(command -v mariadb-dump || echo mysqldump) -h 127.0.0.1 -u "{2}" \
          --default-character-set=utf8mb4 --max-allowed-packet=1G \
          --single-transaction --no-tablespaces --routines --events --databases $names
    restore-when: [sh, -c, 'MYSQL_PWD="{1}" {3} -e "SELECT 1"']
    restore: [sh, -c, 'MYSQL_PWD="{1}" {3} --max-allowed-packet=1G --binary-mode {4}'])yaml";

class DatabaseFinder {
 public:
  struct Database {
    std::string volume{}, saving = " files", note{};
  };

  DatabaseFinder(const sealed::ContainerSpec& container, const std::string& reference, const boost::json::value& image)
      : container_(container),
        image_name_(reference.substr(0, reference.find('@'))),
        variables_(container.environment) {
    image_name_.erase(0, image_name_.rfind('/') + 1);
    for (const auto& each : json_items(image, "Env")) {
      const std::string line = json_string(each);
      variables_.emplace(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
    }
  }

  /// Without a note if the container runs no known database.
  Database find() {
    const std::string data = variables_["PGDATA"];
    std::string volume = data.starts_with('/') ? volume_at(data) : volume_at("/var/lib/postgresql/data");
    // An env_file can give PGDATA to every service, and an app's image can bring a PostgreSQL without the stock
    // variables.
    const bool is_postgres = variables_.contains("PG_MAJOR") || is_image({"postg", "pg", "timescale"}) ||
                             std::ranges::any_of(container_.volumes, [](const auto& each) {
                               return each.first.starts_with("/var/lib/postgresql");
                             });
    if (!volume.empty() && is_postgres && runs({"postgres"})) return postgres(volume);
    if (container_.volumes.contains("/var/lib/mysql") && runs({"mysqld", "mariadbd"}))
      return mysql(volume_at("/var/lib/mysql"));
    if (is_image({"redis", "valkey", "keydb", "rabbitmq"}))
      return {.note = "erasure does not reach this cache or queue, so let its entries expire"};
    if (!is_image({"postg",      "mysql",       "mariadb",   "percona", "mongo",     "clickhouse", "elasticsearch",
                   "opensearch", "meilisearch", "typesense", "solr",    "cassandra", "scylla",     "couchdb",
                   "influxdb",   "neo4j",       "cockroach", "qdrant",  "etcd",      "kafka"}) &&
        !container_.volumes.contains("/data/db") && !container_.volumes.contains("/usr/share/elasticsearch/data"))
      return {};
    if (container_.volumes.empty())
      return {.note = "it has no volume, so any data is lost at each start, and erasure does not reach it"};
    return {.note = fmt::format("erasure does not reach this database. {}", kNeedsBtrfs)};
  }

 private:
  bool is_image(std::initializer_list<std::string_view> names) const {
    return mentions(image_name_.substr(0, image_name_.find(':')), names);
  }

  std::string volume_at(const std::string& path) const {
    std::string out;
    for (const auto& [target, name] : container_.volumes) {
      if (is_at_or_below(path, target)) out = container_.read_only.contains(target) ? "" : name;
    }
    return out;
  }

  /// A service for backups or setup often has the server's image, but another command.
  bool runs(std::initializer_list<std::string_view> programs) const {
    const std::vector<std::string>& command = container_.command;
    if (container_.is_task()) return false;
    if (command.empty() || (command.size() > 1 && mentions(command[0], {"entrypoint"}) && command[1].starts_with('-')))
      return true;
    std::istringstream words(fmt::format("{}", fmt::join(command, " ")));
    for (std::string word, before; words >> word; before = word) {
      const bool is_program =
          is_among(before, {"", "exec", "-c", "&&"}) || mentions(before, {"entrypoint"}) || before == command[0];
      if (is_program && is_among(word.substr(word.rfind('/') + 1), programs)) return true;
    }
    return false;
  }

  Database postgres(const std::string& volume) {
    constexpr unsigned long kOldestSaved = 13;
    const std::string tag = image_name_.starts_with("postgres:") ? image_name_.substr(image_name_.find(':') + 1) : "";
    const unsigned long major = std::strtoul(variables_.emplace("PG_MAJOR", tag).first->second.c_str(), nullptr, 10);
    if (major != 0 && major < kOldestSaved)
      return {volume, " files",
              fmt::format("PostgreSQL {} is too old for Holdfast's commands, and erasure does not reach it. {}", major,
                          kNeedsBtrfs)};
    const bool has_own_port =
        mentions(fmt::format("{}", fmt::join(container_.command, " ")), {" -p ", " port=", "--port="});
    const std::string port_advice = has_own_port && variables_["PGPORT"].empty()
                                        ? ". Set PGPORT to the port in its command, or it cannot be saved or loaded"
                                        : "";
    return {volume, fmt::format(" {{save: postgresql, container: {}}}", drafted_scalar(container_.name)),
            "erasure does not reach this PostgreSQL until the workload file has a 'mirror'" + port_advice};
  }

  /// How a shell in the container gets one of the stock image's settings. Empty if it is not set.
  std::string mysql_setting(const std::string& name) {
    for (const std::string& variable : {"MARIADB_" + name, "MYSQL_" + name}) {
      if (!variables_[variable].empty()) return "$" + variable;
      if (!variables_[variable + "_FILE"].empty()) return fmt::format("$(cat ${}_FILE)", variable);
    }
    return "";
  }

  Database mysql(const std::string& volume) {
    const bool has_root = mysql_setting("RANDOM_ROOT_PASSWORD").empty() &&
                          !(mysql_setting("ROOT_PASSWORD") + mysql_setting("ALLOW_EMPTY_PASSWORD") +
                            mysql_setting("ALLOW_EMPTY_ROOT_PASSWORD"))
                               .empty();
    const std::string user = has_root ? "root" : mysql_setting("USER");
    const std::string note = "erasure does not reach MySQL or MariaDB, so the app must delete people itself. ";
    if (user.empty()) return {volume, " files", note + std::string(kNeedsBtrfs)};
    const std::string client = fmt::format("$(command -v mariadb || echo mysql) -h 127.0.0.1 -u \"{}\"", user);
    return {
        volume,
        fmt::format(kMysqlCommands, drafted_scalar(container_.name),
                    mysql_setting(has_root ? "ROOT_PASSWORD" : "PASSWORD"), user, client, mysql_setting("DATABASE")),
        fmt::format("{}The drafted commands save the databases that {} can read, but no accounts. On Btrfs, 'files' "
                    "saves everything",
                    note, user)};
  }

  const sealed::ContainerSpec& container_;
  std::string image_name_;  ///< with the tag, but without the registry and owner
  std::map<std::string, std::string> variables_;
};

/// True if services write to the volume at different paths.
bool may_have_other_files(const sealed::WorkloadSpec& spec, const std::string& volume) {
  std::set<std::string> paths;
  for (const sealed::ContainerSpec& each : spec.containers) {
    for (const auto& [path, name] : each.volumes) {
      if (name == volume && !each.read_only.contains(path)) paths.insert(path);
    }
  }
  return paths.size() > 1;
}

}  // namespace

std::string drafted_scalar(const std::string& text) {
  const std::string lower = ascii_lower(text);
  const bool is_plain =
      lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-./") == std::string::npos && lower != "null";
  return is_plain ? text : boost::json::serialize(boost::json::string(text));
}

std::string draft_saved_volumes(const ComposeProject& project, const ComposeRelease& release,
                                std::vector<std::string>& notes) {
  std::string out;
  std::vector<std::string> others = release.spec.unsaved_volumes();
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    const std::string reference = json_string(json_member(json_member(project.model, "services"), each.name), "image");
    DatabaseFinder::Database found = DatabaseFinder(each, reference, release.images.at(each.name).config).find();
    if (found.note.empty()) continue;
    if (may_have_other_files(release.spec, found.volume))
      found = {found.volume, " files",
               fmt::format("a dump would miss other files in volume '{}', and erasure does not reach it. {}",
                           found.volume, kNeedsBtrfs)};
    notes.push_back(each.name + ": " + found.note);
    out += fmt::format("  # {}.\n", replace_every(notes.back(), ". ", ".\n  # "));
    if (std::erase(others, found.volume) > 0)
      out += fmt::format("  {}:{}\n", drafted_scalar(found.volume), found.saving);
  }
  if (release.spec.unsaved_volumes().empty()) return "";
  if (!others.empty()) {
    notes.push_back(
        fmt::format("saved as files: {}. A database among them, such as SQLite, needs Btrfs or 'save' commands, and "
                    "erasure does not reach it",
                    fmt::join(others, ", ")));
    out +=
        "  # A database among these files, such as SQLite, needs Btrfs or commands, and erasure does not reach it.\n";
  }
  for (const std::string& name : others) out += fmt::format("  {}: files\n", drafted_scalar(name));
  return "volumes:\n" + out;
}

}  // namespace holdfast::cli
