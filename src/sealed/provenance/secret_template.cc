#include "sealed/provenance/secret_template.h"

#include "sealed/provenance/workload_spec.h"

namespace holdfast::sealed {

std::optional<std::vector<TemplatePart>> parse_secret_template(std::string_view text) {
  constexpr std::string_view kUrlSuffix = ":url";
  std::vector<TemplatePart> out(1);
  while (!text.empty()) {
    if (!text.starts_with("${")) {
      out.back().literal += text.front();
      text.remove_prefix(text.starts_with("$$") ? 2 : 1);
      continue;
    }
    const std::size_t end = text.find('}');
    if (end == std::string_view::npos) return std::nullopt;
    std::string_view name = text.substr(2, end - 2);
    out.back().is_url_encoded = name.ends_with(kUrlSuffix);
    if (out.back().is_url_encoded) name.remove_suffix(kUrlSuffix.size());
    if (!is_secret_name(name)) return std::nullopt;
    out.back().secret = name;
    out.emplace_back();
    text.remove_prefix(end + 1);
  }
  return out;
}

}  // namespace holdfast::sealed
