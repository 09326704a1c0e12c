#include "cli/commands/agreement/signing_preview.h"

#include <fmt/format.h>

#include "analysis/compare.h"
#include "analysis/preview.h"
#include "base/plain.h"

namespace holdfast::cli {

void print_signing_preview(const agreement::PlanPtr& in_force, const agreement::PlanPtr& next) {
  const analysis::Reach reach = analysis::analyse(next);
  std::vector<analysis::Change> changes;
  if (in_force) changes = analysis::compare(analysis::analyse(in_force), reach);
  for (analysis::PreviewSection& section : analysis::preview(reach, changes)) {
    if (section.kind == "destroyed" && !in_force && next->version > 1)
      section.lines = {"not known without the version in force; give it with --in-force FILE"};
    fmt::print(stderr, "{}:{}\n", section.title, section.lines.empty() ? " nothing" : "");
    for (const std::string& line : section.lines) fmt::print(stderr, "  {}\n", to_plain(line));
  }
  fmt::print(stderr, "\n");
  if (!in_force) return;
  fmt::print(stderr, "Changes since version {}:\n", in_force->version);
  for (const auto& change : changes) fmt::print(stderr, "{:8} {}\n", to_string(change.kind), change.text);
  if (changes.empty()) fmt::print(stderr, "no change in what each party can learn, or in who must sign\n");
}

}  // namespace holdfast::cli
