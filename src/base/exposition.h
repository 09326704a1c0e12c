// Prometheus's text format, for node_exporter's textfile collector.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "base/json.h"
#include "base/plain.h"

namespace holdfast {

/// Without control characters, a label's value is escaped like a JSON string.
inline std::string metric_label(std::string_view name, std::string_view value) {
  std::string out = fmt::format("{}=", name);
  append_json_string(out, to_plain(value));
  return out;
}

struct Exposition {
  void family(std::string_view suffix, std::string_view help) {
    name = fmt::format("{}_{}", prefix, suffix);
    if (!help.empty()) text += fmt::format("# HELP {} {}\n", name, help);
    text += fmt::format("# TYPE {} {}\n", name, name.ends_with("_total") ? "counter" : "gauge");
  }
  void sample(auto value, const std::string& labels = {}) {
    const std::string all = common_label + (common_label.empty() || labels.empty() ? "" : ",") + labels;
    text += fmt::format("{}{} {}\n", name, all.empty() ? all : "{" + all + "}", value);
  }
  void single(std::string_view suffix, std::string_view help, auto value) {
    family(suffix, help);
    sample(value);
  }

  std::string prefix, common_label, name{}, text{};
};

}  // namespace holdfast
