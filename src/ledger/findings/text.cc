#include "ledger/findings/text.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "ledger/findings/collector.h"

namespace holdfast::findings {
namespace {

constexpr std::size_t kLinesMax = 100;

/// The manual names these words, so scripts may search for them.
std::string_view keyword_of(std::string_view kind) {
  if (kind == "emergency.open" || kind == "emergency.unreviewed") return "UNREVIEWED  ";
  if (kind == "erasure.overdue") return "OVERDUE  ";
  if (kind == "key.replaced") return "KEY REPLACED  ";
  return kind == "log.restored" ? "RESTORED  " : "";
}

std::string line_of(const boost::json::value& finding) {
  const std::string kind = json_string(finding, "kind"), source = json_string(finding, "reported_by");
  std::string out = fmt::format("{:8}  ", json_string(finding, "severity"));
  if (!json_object(finding, "values").contains("resolved")) out += keyword_of(kind);
  if (const auto& entries = json_items(finding, "entries"); !entries.empty())
    out += fmt::format("entry {}: ", boost::json::serialize(entries.front()));
  out += json_string(finding, "text");
  if (!source.empty()) out += fmt::format(" This is the {}'s own report.", source);
  Parties parties;
  for (const boost::json::value& each : json_items(finding, "parties")) parties.push_back(json_string(each));
  if (!parties.empty()) out += fmt::format(" To act: {}.", joined(parties));
  return to_plain(fmt::format("{} [{}]", out, kind));
}

}  // namespace

std::string summary(const boost::json::array& findings) {
  std::uint64_t all = 0, critical = 0;
  for (const boost::json::value& each : findings) {
    const std::string severity = json_string(each, "severity");
    all += severity != to_string(Severity::info) ? 1U : 0U;
    critical += severity == to_string(Severity::critical) ? 1U : 0U;
  }
  if (all == 0) return "";
  return counted(all, "finding needs attention", "findings need attention") +
         (critical > 0 ? fmt::format(" ({} critical)", critical) : "");
}

std::vector<std::string> to_lines(const boost::json::array& findings) {
  const std::string heading = summary(findings);
  std::vector<std::string> out{heading.empty() ? "No finding needs attention." : heading + ":"};
  for (std::size_t i = 0; i < std::min(findings.size(), kLinesMax); ++i) out.push_back("  " + line_of(findings[i]));
  if (findings.size() > kLinesMax)
    out.push_back(fmt::format("  … and {} more; --json lists all", findings.size() - kLinesMax));
  return out;
}

}  // namespace holdfast::findings
