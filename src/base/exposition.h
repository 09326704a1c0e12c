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
    text += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, name.ends_with("_total") ? "counter" : "gauge");
  }
  void sample(auto value, const std::string& labels = {}) {
    text += fmt::format("{}{{{}{}{}}} {}\n", name, common_label, labels.empty() ? "" : ",", labels, value);
  }
  void single(std::string_view suffix, std::string_view help, auto value) {
    family(suffix, help);
    sample(value);
  }

  std::string prefix, common_label, name{}, text{};
};

}  // namespace holdfast
