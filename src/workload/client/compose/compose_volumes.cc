#include "workload/client/compose/compose_volumes.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/ascii.h"
#include "base/json_access.h"
#include "workload/databases/databases.h"

namespace holdfast::workload {
namespace {

constexpr std::string_view kNeedsBtrfs =
    "It is saved as files while the app is paused. Above 1 GiB, it needs Btrfs, or 'save' and 'restore' commands";

struct VolumeAdvice {
  std::string volume{}, saving = " files", note{};
};

/// The image's name has its tag, but not the registry and the owner.
std::string short_image_name(const ComposeProject& project, const std::string& service) {
  std::string out = json_string(json_member(json_member(project.model, "services"), service), "image");
  out = out.substr(0, out.find('@'));
  return out.substr(out.rfind('/') + 1);
}

ImageHints image_hints(const std::string& name, const boost::json::value& config) {
  ImageHints out{name.substr(0, name.find(':')), {}};
  for (const auto& each : json_items(config, "Env")) {
    const std::string line = json_string(each);
    out.environment.emplace(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
  }
  for (const char* key : {"Entrypoint", "Cmd"}) {
    for (const auto& word : json_items(config, key)) out.command.push_back(json_string(word));
  }
  if (name.starts_with("postgres:")) out.environment.emplace("PG_MAJOR", name.substr(name.find(':') + 1));
  return out;
}

VolumeAdvice advise_postgres(const Database& database, const sealed::ContainerSpec& container,
                             const ImageHints& image) {
  constexpr unsigned long kOldestSaved = 13;
  std::map<std::string, std::string> variables = container.environment;
  variables.insert(image.environment.begin(), image.environment.end());
  const unsigned long major = std::strtoul(variables["PG_MAJOR"].c_str(), nullptr, 10);
  if (major != 0 && major < kOldestSaved)
    return {database.volume, " files",
            fmt::format("PostgreSQL {} is too old for Holdfast's commands, and erasure does not reach it. {}", major,
                        kNeedsBtrfs)};
  return {database.volume, fmt::format(" {{save: postgresql, container: {}}}", drafted_scalar(container.name)),
          "erasure does not reach this PostgreSQL until the workload file has a 'mirror'"};
}

VolumeAdvice advise_mysql(const Database& database) {
  const std::string note = "erasure does not reach this database until the workload file has a 'mirror'";
  if (database.user.empty()) return {database.volume, " files", fmt::format("{}. {}", note, kNeedsBtrfs)};
  return {database.volume, fmt::format(" {{save: mysql, container: {}}}", drafted_scalar(database.container)),
          database.user == "root"
              ? note
              : note + ". Without root's password, snapshots have no accounts, and the mirror lacks its privileges"};
}

/// Without a note if the container runs no known database.
VolumeAdvice advise(const std::vector<Database>& databases, const sealed::ContainerSpec& container,
                    const ImageHints& image) {
  using Database = Database;
  for (const Database& each : databases) {
    if (each.container != container.name || each.evidence == Database::Evidence::mount) continue;
    switch (each.engine) {
      case Database::Engine::postgres:
        return advise_postgres(each, container, image);
      case Database::Engine::mysql:
        return advise_mysql(each);
    }
  }
  if (mentions(image.name, {"backup", "dump", "backrest"}))
    return {.note = "erasure does not reach the backups that it writes. Snapshots can replace this service"};
  if (mentions(image.name, {"redis", "valkey", "keydb", "rabbitmq"}))
    return {.note = "erasure does not reach this cache or queue, so let its entries expire"};
  if (!mentions(image.name,
                {"postg",      "mysql",       "mariadb",   "percona", "mongo",     "clickhouse", "elasticsearch",
                 "opensearch", "meilisearch", "typesense", "solr",    "cassandra", "scylla",     "couchdb",
                 "influxdb",   "neo4j",       "cockroach", "qdrant",  "etcd",      "kafka"}) &&
      !container.volumes.contains("/data/db") && !container.volumes.contains("/usr/share/elasticsearch/data"))
    return {};
  if (container.volumes.empty())
    return {.note = "it has no volume, so any data is lost at each start, and erasure does not reach it"};
  return {.note = fmt::format("erasure does not reach this database. {}", kNeedsBtrfs)};
}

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
  std::map<std::string, ImageHints> images;
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    images[each.name] = image_hints(short_image_name(project, each.name), release.images.at(each.name).config);
    const boost::json::value& service = json_member(json_member(project.model, "services"), each.name);
    images[each.name].has_only_own_volumes = std::ranges::none_of(
        json_items(service, "volumes"), [](const auto& mount) { return json_member(mount, "read_only") != true; });
  }
  const std::vector<Database> databases = find_databases(release.spec, images);
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    VolumeAdvice found = advise(databases, each, images.at(each.name));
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
    notes.push_back(fmt::format("saved as files: {}. Erasure does not reach a database among them, such as SQLite",
                                fmt::join(others, ", ")));
    out += "  # Erasure does not reach a database among these files, such as SQLite.\n";
  }
  for (const std::string& name : others) out += fmt::format("  {}: files\n", drafted_scalar(name));
  return "volumes:\n" + out;
}

}  // namespace holdfast::workload
