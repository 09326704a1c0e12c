#include "workload/client/compose/compose_secrets.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/ascii.h"
#include "base/json_access.h"

namespace holdfast::workload {
namespace {

/// Markers do not reach a value that is written in `environment` or an `env_file`. Services with different values get a
/// secret each, because two databases often use the same variable.
void mark_named_variable(const std::string& name, const ComposeProject& project, bool is_interpolated,
                         ComposeRelease& release) {
  std::optional<std::string> common = is_interpolated ? with_secret_values(secret_marker(name), project) : std::nullopt;
  std::map<sealed::ContainerSpec*, std::optional<std::string>> written;
  for (sealed::ContainerSpec& each : release.spec.containers) {
    const auto found = each.environment.find(name);
    if (found == each.environment.end()) continue;
    release.used.insert(name);
    const std::string& text = found->second;
    const bool is_reference = text.rfind(kMarkerStart) == 0 && text.ends_with(kMarkerEnd);
    if (!is_reference && !mentions(text, {secret_marker(name)})) written[&each] = with_secret_values(text, project);
  }
  const auto is_like_first = [&written](const auto& each) { return each.second == written.begin()->second; };
  if (!common && !written.empty() && std::ranges::all_of(written, is_like_first)) common = written.begin()->second;
  if (common) release.secret_values[name] = *common;
  for (const auto& each : written) {
    const std::optional<std::string>& value = each.second;
    const std::string secret = value == common ? name : fmt::format("{}.{}", each.first->name, name);
    each.first->environment[name] = secret_marker(secret);
    if (value) release.secret_values[secret] = *value;
  }
}

void report_leaks(const std::string& secret, std::string value, const ComposeProject& project,
                  ComposeRelease& release) {
  constexpr std::size_t kSearchedBytesMin = 3;
  value.erase(value.find_last_not_of("\r\n") + 1);
  if (value.size() < kSearchedBytesMin) return;
  const bool is_guessable = is_guessable_secret(value, project);
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    const auto check = [&](const std::string& place, const std::string& text, std::string_view remedy) {
      if (!mentions(replace_every(text, kMarkerStart, ""), {value})) return;
      if (is_guessable)
        return release.notes.add(
            "", fmt::format(
                    "secret {} is easy to guess, and also occurs in a public setting; use another value in production",
                    secret));
      release.leaks.emplace(each.name, place);
      release.problems.add(each.name, fmt::format("{} contains the value of secret {}, and would publish it. {}", place,
                                                  secret, remedy));
    };
    constexpr std::string_view kInterpolate =
        "Write ${NAME} in its place, with a variable that is listed under 'secrets'";
    for (const auto& [name, text] : each.environment) check(name, text, "List this variable under 'secrets' too");
    check("command", fmt::format("{}", fmt::join(each.command, " ")), kInterpolate);
    check("healthcheck", fmt::format("{}", fmt::join(each.health.command, " ")), kInterpolate);
    check("a name",
          fmt::format("{} {} {} {}", each.hostname, each.user, each.workdir, fmt::join(each.network.aliases, " ")),
          "Change one of them");
    for (const auto& [path, file] : each.files) {
      if (file.kind == sealed::FileSpec::Kind::content)
        check(path, file.data,
              release.file_sources.contains({each.name, path}) ? "List its source under 'secrets'" : kInterpolate);
    }
  }
}

void turn_markers_into_templates(const std::map<std::string, std::string>& secrets, sealed::ContainerSpec& container) {
  const auto convert = [&](const std::string& place, std::string& text) {
    if (!mentions(text, {kMarkerStart})) return;
    // The gateway drops the line ends of a secret's file, but Compose keeps those of a value, such as a PEM key's.
    for (const auto& [name, value] : secrets) {
      const std::string marker = secret_marker(name);
      text = replace_every(text, marker, std::string(marker).append(value, value.find_last_not_of("\r\n") + 1));
    }
    text = replace_every(replace_every(replace_every(text, "$", "$$"), kMarkerStart, "${"), kMarkerEnd, "}");
    container.templates.insert(place);
  };
  for (auto& [name, text] : container.environment) convert("environment." + name, text);
  for (std::size_t i = 0; i < container.command.size(); ++i)
    convert(fmt::format("command.{}", i), container.command[i]);
  for (std::size_t i = 0; i < container.health.command.size(); ++i)
    convert(fmt::format("healthcheck.{}", i), container.health.command[i]);
}

}  // namespace

std::optional<std::string> with_secret_values(std::string text, const ComposeProject& project) {
  for (const auto& [name, value] : project.values) text = replace_every(std::move(text), secret_marker(name), value);
  if (mentions(text, {kMarkerStart})) return std::nullopt;
  return text;
}

bool is_guessable_secret(const std::string& value, const ComposeProject& project) {
  constexpr std::size_t kGuessableBytesMax = 5;
  if (value.size() <= kGuessableBytesMax ||
      is_among(ascii_lower(value), {"password", "secret", "example", "default", "postgres", "database", "production"}))
    return true;
  for (const auto& service : json_object(project.model, "services")) {
    if (mentions(service.key(), {value}) || mentions(json_string(service.value(), "image"), {value})) return true;
    for (const auto& variable : json_object(service.value(), "environment")) {
      const std::string name = ascii_lower(variable.key());
      if (json_string(variable.value()) == value &&
          is_among(name.substr(name.rfind('_') + 1), {"user", "username", "db", "database"}) &&
          !mentions(name, {"pass", "secret", "key", "token"}) && !mentions(value, {":", "="}))
        return true;
    }
  }
  return false;
}

void refer_to_secrets(const ComposeProject& project, const ComposeChoices& choices, ComposeRelease& release) {
  const std::string model = boost::json::serialize(project.model);
  for (const std::string& name : choices.secret_variables) {
    const bool is_interpolated = mentions(model, {secret_marker(name)}) || release.used.contains(name);
    if (is_interpolated) release.used.insert(name);
    mark_named_variable(name, project, is_interpolated, release);
  }
  for (const auto& [name, value] : release.secret_values) report_leaks(name, value, project, release);
  std::set<std::string> needed;
  for (sealed::ContainerSpec& each : release.spec.containers) {
    turn_markers_into_templates(release.secret_values, each);
    needed.merge(each.all_secrets());
  }
  std::erase_if(release.secret_values, [&needed](const auto& each) { return !needed.contains(each.first); });
}

}  // namespace holdfast::workload
