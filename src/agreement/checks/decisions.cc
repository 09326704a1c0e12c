#include "agreement/checks/decisions.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "agreement/rules/rule_pack.h"
#include "agreement/signing/succession.h"
#include "agreement/signing/waived_signer.h"

namespace holdfast::agreement {
namespace {

constexpr std::string_view kUndecided = "agreement.undecided";

/// A mirror gets a notice of every erasure, and a flow to the subject leaves no copy with a party.
bool needs_erasure_deadline(const Plan& plan, const Flow& flow) {
  const bool is_mirror = plan.mirrored_by && plan.mirrored_by->party == flow.to;
  return !flow.to_subject && !flow.makes && flow.kind != Flow::Kind::aggregate && !is_mirror;
}

std::string remedy_for(const Waiver& lacking) {
  switch (lacking.of) {
    case Waiver::Of::auditors:
      return "Name the parties that may link them, as in 'auditors: [OVERSEER]'";
    case Waiver::Of::staff:
      return "Give it 'staff', with 'rights: mirror' or with a port 'to: staff' (move-in/staff.md)";
    case Waiver::Of::isolated:
      return "Add 'isolated: true' under its 'https'";
    case Waiver::Of::erase_within:
      return "Give the flow a deadline, such as 'erase-within: 30d'";
    case Waiver::Of::newest_rules:
      return "Adopt the newest version, which 'holdfast agreement check' shows";
    case Waiver::Of::rehearsal:
      break;
  }
  return {};
}

bool is_superseded(const Plan& plan, const std::string& name, const PackReader& packs) {
  const std::uint32_t next = std::ranges::find(plan.packs, name, &AdoptedPack::name)->version + 1;
  const auto text = packs ? packs({name, next, {}}) : Result<std::string>();
  const auto pack = text && !text->empty() ? check_rule_pack(*text).pack : std::nullopt;
  return pack && pack->name == name && pack->version == next;
}

/// In a record without a key, a person whose reference is blanked sees only that reference.
void add_undecided_references(const Collection& collection, std::vector<Finding>& out) {
  for (const Field& field : collection.fields) {
    if (!field.is_reference() || field.sees_all || (!collection.key && field.on_erasure == OnErasure::blank)) continue;
    const auto names_it = [&](const Withholding& each) { return std::ranges::count(each.from, field.name) > 0; };
    if (std::ranges::any_of(collection.withholdings, names_it)) continue;
    out.push_back({kUndecided, field.line, 1,
                   fmt::format("the person in {0}.{1} gets the whole record in their export, with its author's id. "
                               "Hide what they must not see, as in 'withhold: {{fields: [subject], from: [{1}], "
                               "reason: …}}', or add 'sees: all' to the field",
                               collection.name, field.name)});
  }
}

std::vector<Finding> find_undecided(const Plan& plan, const PackReader& packs,
                                    std::span<const Collection> collections) {
  using enum Waiver::Of;
  std::vector<Finding> out = plan.blanks;
  for (const Waiver::Of of : kWaivable) {
    if (of == rehearsal) continue;
    for (const Waiver& each : list_unprotected(plan, of)) {
      if (find_waiver(plan, of, each.target) || (of == newest_rules && !is_superseded(plan, each.target, packs)))
        continue;
      out.push_back({kUndecided, each.line, 1,
                     fmt::format("{}. {}, or accept this under 'waivers': {{of: {}, {}reason: …}}",
                                 consequence_of(each), remedy_for(each), to_string(of),
                                 each.target.empty() ? "" : fmt::format("for: {}, ", each.target))});
    }
  }
  for (const Workload& workload : plan.workloads) {
    if (workload.snapshots || workload.declines_snapshots) continue;
    out.push_back(
        {kUndecided, workload.line, 1,
         fmt::format("a lost machine would take the data of workload '{}' with it. Give it 'snapshots: {{every: "
                     "1h, keep: 7d, keep-last: true}}', or write 'snapshots: none'",
                     workload.name)});
  }
  for (const Collection& collection : collections) add_undecided_references(collection, out);
  std::ranges::stable_sort(out, {}, &Finding::line);
  return out;
}

}  // namespace

std::string_view to_string(Waiver::Of of) {
  switch (of) {
    case Waiver::Of::auditors:
      return "auditors";
    case Waiver::Of::staff:
      return "staff";
    case Waiver::Of::isolated:
      return "isolated";
    case Waiver::Of::erase_within:
      return "erase-within";
    case Waiver::Of::newest_rules:
      return "newest-rules";
    case Waiver::Of::rehearsal:
      return "rehearsal";
  }
  return {};
}

std::vector<Waiver> list_unprotected(const Plan& plan, Waiver::Of of) {
  std::vector<Waiver> out;
  const auto add_workloads = [&](const auto& lacks) {
    for (const Workload& workload : plan.workloads) {
      const auto port = std::ranges::find_if(workload.ports, [&](const auto& each) { return lacks(workload, each); });
      if (port != workload.ports.end()) out.push_back({of, workload.name, "", port->line});
    }
  };
  switch (of) {
    case Waiver::Of::auditors:
      if (plan.auditors.empty()) out.push_back({of, "", "", 1});
      break;
    case Waiver::Of::staff:
      add_workloads(
          [](const Workload& app, const PublishedPort& port) { return !app.staff && port.is_for_subjects(); });
      break;
    case Waiver::Of::isolated:
      add_workloads([](const Workload&, const PublishedPort& port) { return port.https && !port.https->is_isolated; });
      break;
    case Waiver::Of::erase_within:
      for (const Flow& flow : plan.flows) {
        if (!flow.erase_within && needs_erasure_deadline(plan, flow)) out.push_back({of, flow.name, "", flow.line});
      }
      break;
    case Waiver::Of::newest_rules:
      for (const AdoptedPack& pack : plan.packs) out.push_back({of, pack.name, "", pack.line});
      break;
    case Waiver::Of::rehearsal:
      for (const Workload& workload : plan.workloads) {
        if (workload.holds_releases()) out.push_back({of, workload.name, "", workload.line});
      }
      break;
  }
  return out;
}

const Waiver* find_waiver(const Plan& plan, Waiver::Of of, std::string_view target) {
  const auto found =
      std::ranges::find_if(plan.waivers, [&](const Waiver& each) { return each.of == of && each.target == target; });
  return found == plan.waivers.end() ? nullptr : &*found;
}

std::string consequence_of(const Waiver& waiver) {
  switch (waiver.of) {
    case Waiver::Of::auditors:
      return "anybody can link one person's entries in the public log, by a pseudonym";
    case Waiver::Of::staff:
      return fmt::format("the administrators of workload '{}' read everybody's data without a ticket, from any country",
                         waiver.target);
    case Waiver::Of::isolated:
      return fmt::format("workload '{}' can let other sites read its pages in a visitor's browser", waiver.target);
    case Waiver::Of::erase_within:
      return fmt::format("the recipient of flow '{}' is not told when a person whose data it received is erased",
                         waiver.target);
    case Waiver::Of::newest_rules:
      return fmt::format("the rule pack {} applies without the corrections of its later versions", waiver.target);
    case Waiver::Of::rehearsal:
      return fmt::format("a release of workload '{}' runs on the live data without a rehearsal on a copy",
                         waiver.target);
  }
  return {};
}

std::string describe(const Waiver& waiver) {
  return fmt::format("'{}' is waived, so {}. Reason: {}", to_string(waiver.of), consequence_of(waiver), waiver.reason);
}

std::vector<Finding> list_undecided(const Plan& plan, const PackReader& packs) {
  return find_undecided(plan, packs, plan.collections);
}

Result<void> check_decided(const Plan* in_force, const Plan& next, std::string_view text, const PackReader& packs,
                           bool is_offline) {
  constexpr std::size_t kShown = 5;
  const bool is_exempt = in_force != nullptr && waived_signer(*in_force, next, text);
  std::span<const Collection> changeable = next.collections;
  if (is_offline || (in_force != nullptr && changes_log_key(*in_force, next))) changeable = {};
  const std::vector<Finding> open = is_exempt ? next.blanks : find_undecided(next, packs, changeable);
  if (open.empty()) return {};
  std::string what = open.front().message;
  for (std::size_t i = 1; i < open.size() && i < kShown; ++i)
    what += fmt::format("\n{}:{}: {}", open[i].line, open[i].column, open[i].message);
  if (open.size() > kShown)
    what += fmt::format("\nand {} more, which 'holdfast agreement check' lists", open.size() - kShown);
  return fail(Code::invalid, "agreement.undecided", fmt::format("{}:{}", open.front().line, open.front().column),
              std::move(what));
}

}  // namespace holdfast::agreement
