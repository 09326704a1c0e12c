#include "sealed/provenance/container_options.h"

#include <algorithm>

#include "base/json_access.h"
#include "base/plain.h"

namespace holdfast::sealed {
namespace {

boost::json::object file_to_json(const FileSpec& file) {
  boost::json::object out;
  switch (file.kind) {
    case FileSpec::Kind::content:
      if (is_text_file(file.data)) {
        out["text"] = file.data;
      } else {
        out["base64"] = to_base64(file.data);
      }
      break;
    case FileSpec::Kind::secret:
      out["secret"] = file.data;
      break;
    case FileSpec::Kind::folder:
      out["folder"] = true;
      break;
  }
  if (file.mode != 0) out["mode"] = file.mode;
  return out;
}

FileSpec file_from_json(const boost::json::value& file) {
  if (json_member(file, "folder").is_bool()) return {FileSpec::Kind::folder};
  const std::uint64_t mode = json_count(file, "mode");
  if (json_member(file, "secret").is_string()) return {FileSpec::Kind::secret, json_string(file, "secret"), mode};
  return {FileSpec::Kind::content, json_string(file, "text") + from_base64(json_string(file, "base64")).value_or(""),
          mode};
}

/// Unlike JSON text, this does not depend on how a library escapes strings.
void put_option(Bytes& out, const boost::json::value& value) {
  if (const auto* object = value.if_object()) {
    put_varint(out += 'o', object->size());
    for (const auto& member : *object) {
      put_sized(out, std::string(member.key()));
      put_option(out, member.value());
    }
  } else if (const auto* list = value.if_array()) {
    put_varint(out += 'l', list->size());
    for (const auto& item : *list) put_option(out, item);
  } else if (value.is_string()) {
    put_sized(out += 's', json_string(value));
  } else {
    put_sized(out += 'n', boost::json::serialize(value));
  }
}

}  // namespace

bool is_text_file(std::string_view content) { return to_plain(content, "\r\n\t") == content; }

boost::json::object options_to_json(const ContainerSpec& container) {
  boost::json::object out, files, dependencies;
  for (const auto& [path, file] : container.files) files[path] = file_to_json(file);
  for (const auto& [name, condition] : container.depends_on)
    dependencies[name] = std::string(kConditionNames.at(static_cast<std::size_t>(condition)));
  if (!container.templates.empty()) out["templates"] = boost::json::value_from(container.templates);
  if (!files.empty()) out["files"] = std::move(files);
  if (!container.read_only.empty()) out["read_only"] = boost::json::value_from(container.read_only);
  if (const HealthCheck& health = container.health; !health.command.empty()) {
    out["healthcheck"] = boost::json::object{{"command", boost::json::value_from(health.command)},
                                             {"interval_s", health.interval_s},
                                             {"timeout_s", health.timeout_s},
                                             {"start_period_s", health.start_period_s},
                                             {"start_interval_s", health.start_interval_s},
                                             {"retries", health.retries}};
  }
  if (!dependencies.empty()) out["depends_on"] = std::move(dependencies);
  if (container.runs_once) out["once"] = true;
  if (container.has_writable_root) out["writable_root"] = true;
  if (container.has_init) out["init"] = true;
  if (container.is_service) out["service"] = true;
  if (!container.hostname.empty()) out["hostname"] = container.hostname;
  if (!container.stop_signal.empty()) out["stop_signal"] = container.stop_signal;
  if (container.millicpus != 0) out["millicpus"] = container.millicpus;
  if (container.shm_bytes != 0) out["shm_bytes"] = container.shm_bytes;
  if (container.stop_grace_s != 0) out["stop_grace_s"] = container.stop_grace_s;
  if (!container.secret_commitments.empty())
    out["secret_commitments"] = boost::json::value_from(container.secret_commitments);
  return out;
}

bool options_from_json(const boost::json::value& object, StrictMembers& members, ContainerSpec& container) {
  for (const auto& each : json_items(object, "templates")) container.templates.insert(json_string(each));
  for (const auto& each : json_object(object, "files"))
    container.files.emplace(each.key(), file_from_json(each.value()));
  for (const auto& each : json_items(object, "read_only")) container.read_only.insert(json_string(each));
  if (const boost::json::object& health = json_object(object, "healthcheck"); !health.empty()) {
    container.health = {{},
                        json_count(health, "interval_s"),
                        json_count(health, "timeout_s"),
                        json_count(health, "start_period_s"),
                        json_count(health, "start_interval_s"),
                        json_count(health, "retries")};
    for (const auto& each : json_items(health, "command")) container.health.command.push_back(json_string(each));
  }
  for (const auto& each : json_object(object, "depends_on")) {
    const auto* const name = std::ranges::find(kConditionNames, json_string(each.value()));
    if (name == kConditionNames.end()) return false;
    container.depends_on.emplace(each.key(), static_cast<StartCondition>(name - kConditionNames.begin()));
  }
  for (const auto& each : json_object(object, "secret_commitments"))
    container.secret_commitments.emplace(each.key(), json_string(each.value()));
  container.runs_once = members.has("once");
  container.has_writable_root = members.has("writable_root");
  container.has_init = members.has("init");
  container.is_service = members.has("service");
  container.hostname = json_string(object, "hostname");
  container.stop_signal = json_string(object, "stop_signal");
  container.millicpus = json_count(object, "millicpus");
  container.shm_bytes = json_count(object, "shm_bytes");
  container.stop_grace_s = json_count(object, "stop_grace_s");
  return std::ranges::all_of(options_to_json(container), [&members](const auto& expected) {
    const boost::json::value* const found = members.at(expected.key());
    return found && *found == expected.value();
  });
}

Bytes encode_options(const ContainerSpec& container) {
  Bytes out;
  if (const boost::json::object options = options_to_json(container); !options.empty()) put_option(out, options);
  return out;
}

}  // namespace holdfast::sealed
