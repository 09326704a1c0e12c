#include "workload/manifests/environment.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <functional>
#include <map>
#include <set>

#include "base/json_access.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// "$$" is an escaped dollar sign, so "$$(NAME)" is no reference.
std::string rename_references(std::string_view text, const std::function<std::string(const std::string&)>& rename) {
  std::string out;
  while (!text.empty()) {
    std::size_t length = text.starts_with("$$") ? 2 : 1;
    if (text.starts_with("$(")) {
      const std::size_t end = text.find(')');
      if (end == std::string_view::npos) break;
      out += fmt::format("$({})", rename(std::string(text.substr(2, end - 2))));
      length = end + 1;
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(length);
  }
  return out.append(text);
}

std::string shadowed_name(std::size_t index) { return fmt::format("HOLDFAST_ENV_{}", index); }

}  // namespace

json::array without_repeated_names(json::array environment) {
  std::map<std::string, std::size_t> last, current;
  for (std::size_t i = 0; i < environment.size(); ++i) last[json_string(environment[i], "name")] = i;
  std::set<std::size_t> referenced;
  const auto rename = [&](const std::string& name) {
    const auto found = current.find(name);
    if (found == current.end() || found->second == last[name]) return name;
    referenced.insert(found->second);
    return shadowed_name(found->second);
  };
  for (std::size_t i = 0; i < environment.size(); ++i) {
    if (const std::string value = json_string(environment[i], "value"); !value.empty())
      environment[i].as_object()["value"] = rename_references(value, rename);
    if (environment[i].is_object()) current[json_string(environment[i], "name")] = i;
  }
  json::array out;
  for (std::size_t i = 0; i < environment.size(); ++i) {
    if (referenced.contains(i)) environment[i].as_object()["name"] = shadowed_name(i);
    if (referenced.contains(i) || last[json_string(environment[i], "name")] == i)
      out.push_back(std::move(environment[i]));
  }
  return out;
}

std::string find_optional_repeat(const json::array& environment) {
  std::map<std::string, const json::value*> earlier;
  for (const json::value& each : environment) {
    const json::value* const replaced = std::exchange(earlier[json_string(each, "name")], &each);
    if (!replaced || *replaced == each) continue;
    for (const auto& source : json_object(each, "valueFrom")) {
      if (json_member(source.value(), "optional") == true) return json_string(each, "name");
    }
  }
  return "";
}

}  // namespace holdfast::workload
