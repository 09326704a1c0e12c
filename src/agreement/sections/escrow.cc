#include "agreement/sections/escrow.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kKeyholdersMax = 16;

std::vector<PartyIndex> read_keyholders(const Node& node, Draft& draft) {
  std::vector<PartyIndex> out;
  each_text(node, "roles and parties", false, draft.findings, [&](const Node& item) {
    for (const PartyIndex party : parties_meant(item, draft)) {
      const Party& holder = draft.plan.parties[party];
      if (!holder.key && holder.role == Role::recipient && !draft.trial) {
        draft.findings.add("agreement.escrow.key", item.at,
                           fmt::format("'{}' needs a 'key', because its share is encrypted to that key", holder.name));
      }
      if (std::ranges::count(out, party) == 0) out.push_back(party);
    }
  });
  if (out.size() > kKeyholdersMax)
    draft.findings.add("agreement.escrow.keyholders", node.at, "an agreement can have at most 16 keyholders");
  std::ranges::sort(out);
  return out;
}

}  // namespace

void require_log_key(std::string_view term, Position at, Draft& draft) {
  if (draft.plan.log || draft.trial) return;
  draft.findings.add("agreement.log.missing", at,
                     fmt::format("'{}' needs the log's key; add 'log:' with the content of keys/log.vkey", term));
}

void read_escrow(const Node& node, Draft& draft) {
  const std::size_t findings_before = draft.findings.count();
  const Terms terms(node, "the escrow", {"keyholders", "threshold", "max-age"}, draft.findings);
  Escrow escrow;
  escrow.line = node.at.line;
  if (const Node* holders = terms.required("keyholders", "roles and parties such as [trustee, overseer, agent]"))
    escrow.keyholders = read_keyholders(*holders, draft);
  if (const Node* threshold = terms.required("threshold", "how many keyholders can open a backup together")) {
    const auto number = number_of(*threshold, "a whole number from 2 to 16", kKeyholdersMax, draft.findings);
    escrow.threshold = static_cast<std::uint32_t>(number.value_or(0));
    const bool is_valid = escrow.threshold >= 2 && escrow.threshold <= escrow.keyholders.size();
    if (!is_valid && draft.findings.count() == findings_before) {
      draft.findings.add("agreement.escrow.threshold", threshold->at,
                         fmt::format("the threshold must be at least 2, and at most the number of keyholders ({})",
                                     escrow.keyholders.size()));
    }
  }
  if (const Node* age = terms.optional("max-age"); age && text_of(*age, "a duration such as 2d", draft.findings)) {
    const auto parsed = parse_duration(age->text);
    if (!parsed) add_expected("agreement.duration.malformed", *age, "a duration such as 6h or 2d", draft.findings);
    escrow.max_age = parsed.value_or(escrow.max_age);
  }
  require_log_key("escrow", node.at, draft);
  if (draft.findings.count() == findings_before) draft.plan.escrow = std::move(escrow);
}

void read_gap(const Node& node, Draft& draft) {
  const Terms terms(node, "a gap", {"from", "to", "root"}, draft.findings);
  const Node* const from = terms.required("from", "the number of entries that survive");
  const Node* const to = terms.required("to", "the most entries that a witness has seen");
  const Node* const root = terms.required("root", "the root hash of the surviving entries");
  if (!from || !to || !root) return;
  const auto first = parse_count(from->text), last = parse_count(to->text);
  const auto hash = Hash::from(from_base64(root->text).value_or(""));
  if (first && last && hash && *first <= *last) {
    draft.plan.gap = {*first, *last, *hash};
    return;
  }
  draft.findings.add("agreement.gap.malformed", node.at,
                     "'from' and 'to' must be ascending numbers of entries, and 'root' a hash in base64; copy the "
                     "line that 'holdfast takeover' prints");
}

}  // namespace holdfast::agreement
