#include "workload/client/compose/compose_rendering.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/client/compose/compose_secrets.h"
#include "workload/sandbox/substitution.h"

namespace holdfast::workload {
namespace {

using ComparedWords = std::vector<std::string>;

/// The trustee provides what the project leaves empty, so such a difference is expected.
void note_unset_difference(const std::string& service, const std::string& place, ComposeRelease& release) {
  release.notes.add(service,
                    place + " differs from Compose's, because a secret counts as set although it is empty here");
}

/// `signed_words` have the references, and `got` has the values.
void compare_words(const std::string& service, const std::string& place, const ComparedWords& signed_words,
                   const ComparedWords& got, const ComparedWords& wanted, ComposeRelease& release) {
  if (got == wanted || mentions(fmt::format("{}", fmt::join(got, " ")), {kMarkerStart})) return;
  const std::string text = fmt::format("{}", fmt::join(signed_words, " "));
  std::vector<std::string> names;
  for (const auto& [name, value] : release.secret_values) {
    if (!value.empty() && mentions(text, {"${" + name + "}"})) names.push_back(name);
  }
  if (names.empty()) return note_unset_difference(service, place, release);
  release.problems.add(
      service,
      fmt::format("{} would differ from Compose's, because secret {} is inserted as it is, with one value for "
                  "all services. Compose splits a command at spaces and removes quotes. Write the command as a "
                  "list, and give each password a variable of its own. Remove a mere setting from 'secrets'",
                  place, fmt::join(names, " or ")));
}

ComparedWords variable_of(const std::map<std::string, std::string>& environment, const std::string& name) {
  return environment.contains(name) ? ComparedWords{environment.at(name)} : ComparedWords();
}

void compare_container(const sealed::ContainerSpec& container, const sealed::ContainerSpec& wanted,
                       ComposeRelease& release) {
  std::map<std::string, std::string> secrets = release.secret_values;
  for (const std::string& name : container.all_secrets()) secrets.emplace(name, secret_marker(name));
  // The gateway reports a value that it cannot insert, and the trustee may have another.
  const Result<Substituted> got = substitute_secrets(container, secrets);
  if (!got) return;
  compare_words(container.name, "the command", container.command, got->command, wanted.command, release);
  compare_words(container.name, "the health check", container.health.command, got->health_command,
                wanted.health.command, release);
  std::map<std::string, std::string> variables = wanted.environment;
  variables.insert(container.environment.begin(), container.environment.end());
  for (const auto& each : variables) {
    const std::string& name = each.first;
    compare_words(container.name, name, variable_of(container.environment, name), variable_of(got->environment, name),
                  variable_of(wanted.environment, name), release);
  }
}

/// A marker in these settings is refused elsewhere, but "${PASSWORD:+text}" leaves none.
void compare_other_settings(const ComposeProject& project, ComposeRelease& release) {
  for (const char* kind : {"services", "configs"}) {
    const boost::json::object& all = json_object(project.model, kind);
    for (const auto& item : all) {
      const boost::json::object& wanted = json_object(json_member(project.rendered, kind), item.key());
      for (const auto& each : json_object(all, item.key())) {
        if (is_among(each.key(), {"environment", "command", "entrypoint", "healthcheck", "labels", "build"}) ||
            each.value() == json_member(wanted, each.key()) ||
            mentions(boost::json::serialize(each.value()), {kMarkerStart}))
          continue;
        note_unset_difference(item.key(), fmt::format("'{}'", std::string(each.key())), release);
      }
    }
  }
}

struct MarkedVariable {
  std::string service, name, wanted;
  std::string* text;  ///< in the release, with a marker
};

/// Without those for which only the trustee has the value.
std::vector<MarkedVariable> marked_variables(const RenderedContainers& rendered, ComposeRelease& release) {
  std::vector<MarkedVariable> out;
  for (sealed::ContainerSpec& each : release.spec.containers) {
    if (!rendered.contains(each.name)) continue;
    for (const auto& [name, wanted] : rendered.at(each.name).environment) {
      const auto found = each.environment.find(name);
      if (found != each.environment.end() && mentions(found->second, {kMarkerStart}) &&
          !mentions(wanted, {kMarkerStart}))
        out.push_back({each.name, name, wanted, &found->second});
    }
  }
  return out;
}

}  // namespace

void separate_differing_variables(const ComposeProject& project, const RenderedContainers& rendered,
                                  ComposeRelease& release) {
  std::vector<MarkedVariable> marked = marked_variables(rendered, release);
  const auto differs = [&project](const MarkedVariable& each) {
    return with_secret_values(*each.text, project).value_or(each.wanted) != each.wanted;
  };
  // If one service kept the plain name, a later release could pass the trustee's file for it to another.
  std::set<std::string> disputed;
  for (const MarkedVariable& each : marked) {
    for (const std::string& name : project.inferred) {
      if (mentions(*each.text, {secret_marker(name)}) && differs(each)) disputed.insert(secret_marker(name));
    }
  }
  for (MarkedVariable& each : marked) {
    const auto is_used = [&each](const std::string& marker) { return mentions(*each.text, {marker}); };
    if (!differs(each) && std::ranges::none_of(disputed, is_used)) continue;
    const std::string secret = fmt::format("{}.{}", each.service, each.name);
    *each.text = secret_marker(secret);
    release.secret_values[secret] = each.wanted;
    release.notes.add(each.service,
                      fmt::format("{} has a value of its own, so the trustee provides it as {}", each.name, secret));
  }
}

void compare_with_rendering(const ComposeProject& project, const RenderedContainers& rendered,
                            ComposeRelease& release) {
  if (project.rendered.is_null()) return;
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    if (rendered.contains(each.name)) compare_container(each, rendered.at(each.name), release);
  }
  compare_other_settings(project, release);
}

}  // namespace holdfast::workload
