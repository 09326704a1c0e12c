#include "agreement/sections/files.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/draft.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"
#include "base/plain.h"

namespace holdfast::agreement {
namespace {

constexpr std::string_view kLinksExpected = "the maximum lifetime of a link, from 1m to 24h, such as 15m";

void check_read_files(const Plan& plan, const Flow& flow, Findings& findings) {
  for (const Reads& reads : flow.reads) {
    const Collection& collection = plan.collections[reads.collection];
    // A count is said to read every field, but only those that it groups by have their values read.
    for (const FieldIndex index : flow.aggregate ? flow.aggregate->by : reads.fields) {
      if (!collection.fields[index].is_file()) continue;
      findings.add("agreement.file.unsupported", {flow.line, 1},
                   fmt::format("flow '{}' reads the file {}.{}. Modules and aggregates cannot read files; use 'gives'",
                               flow.name, collection.name, collection.fields[index].name));
    }
  }
}

void read_link_cache(const Node& node, Flow& flow, Findings& findings) {
  constexpr std::string_view kExpected = "how long browsers may cache a file, from 1m to the flow's 'links'";
  if (!text_of(node, kExpected, findings)) return;
  if (!flow.links) return findings.add("agreement.links.needless", node.at, "'link-cache' needs 'links' in this flow");
  const auto time = parse_minutes(node.text, kLinkLifetimeMax);
  if (!time || time > flow.links) return add_expected("agreement.duration.malformed", node, kExpected, findings);
  flow.link_cache = *time;
}

std::string minutes_text(std::chrono::minutes time) {
  const auto minutes = static_cast<std::uint64_t>(time.count());
  return minutes % 60 == 0 ? counted(minutes / 60, "hour", "hours") : counted(minutes, "minute", "minutes");
}

}  // namespace

bool Collection::has_files() const { return std::ranges::any_of(fields, &Field::is_file); }

void read_file_access(const Terms& terms, Flow& flow, Draft& draft) {
  check_read_files(draft.plan, flow, draft.findings);
  const Node* const node = terms.optional("links");
  const std::string* const text = node ? text_of(*node, kLinksExpected, draft.findings) : nullptr;
  if (text) flow.links = parse_minutes(*text, kLinkLifetimeMax);
  if (const Node* const cache = terms.optional("link-cache")) read_link_cache(*cache, flow, draft.findings);
  if (!text) return;
  if (!flow.links) {
    add_expected("agreement.duration.malformed", *node, kLinksExpected, draft.findings);
  } else if (given_files(draft.plan, flow).empty()) {
    draft.findings.add("agreement.links.needless", node->at,
                       "'links' is only valid in a flow that gives a field of type file in the clear");
  }
}

void check_links(Draft& draft) {
  for (const Flow& flow : draft.plan.flows) {
    const Workload* const workload = flow.links ? draft.plan.workload_of(flow.to) : nullptr;
    if (!workload) continue;
    draft.findings.add(
        "agreement.links.workload", {flow.line, 1},
        fmt::format(
            "flow '{}' makes links for the confined workload '{}', which could then upload anything and have it "
            "downloaded past its byte limits. Remove 'links', and serve the files through the workload's port",
            flow.name, workload->name));
  }
}

std::vector<Datum> given_files(const Plan& plan, const Flow& flow) {
  std::vector<Datum> out;
  for (const GivenCollection& given : flow.gives) {
    for (const auto& [field, form, line] : given.fields) {
      if (form.kind == Form::Kind::clear && plan.collections[given.collection].fields[field].is_file())
        out.push_back({Datum::Kind::field, given.collection, field, Level::clear, form, line});
    }
  }
  return out;
}

std::optional<Datum> find_given_file(const Plan& plan, const Flow& flow, std::string_view name) {
  for (const Datum& datum : given_files(plan, flow)) {
    if (name_of(plan, datum) == name) return datum;
  }
  return std::nullopt;
}

std::string describe_links(const Plan& plan, const Flow& flow) {
  std::vector<std::string> names;
  for (const Datum& datum : given_files(plan, flow)) names.push_back(name_of(plan, datum));
  std::string out = fmt::format("links to {} that last up to {}", fmt::join(names, ", "),
                                minutes_text(flow.links.value_or(std::chrono::minutes(0))));
  if (flow.link_cache.count() > 0)
    out +=
        fmt::format(" (a browser can show a cached file for {}, also after an erasure)", minutes_text(flow.link_cache));
  return out;
}

}  // namespace holdfast::agreement
