#include "analysis/code_readers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "agreement/party_names.h"
#include "analysis/assurances.h"

namespace holdfast::analysis {

std::vector<Ground> code_readers(const agreement::Plan& plan) {
  std::vector<Ground> out;
  for (const agreement::Workload& workload : plan.workloads) {
    const auto add = [&](std::uint32_t line, const std::string& who, std::string_view how) {
      out.push_back({line, fmt::format("{} can read the code of workload '{}' {}.", who, workload.name, how)});
    };
    add(workload.line, fmt::format("The trustee, '{}',", plan.parties[plan.trustee()].name),
        "on its machines, which is not logged");
    if (const auto& code = workload.code) {
      add(code->line, fmt::format("'{}'", fmt::join(agreement::names_of(plan, code->readers), "', '")),
          fmt::format("where a release changes it, under a ticket {}; the operator sees which files",
                      approval_text(plan, *code)));
    }
    add(workload.line, "A successor of the trustee",
        workload.snapshots ? "in its snapshots, which carry the images" : "once it gets the images to run them");
    if (workload.snapshots && plan.escrow) {
      add(plan.escrow->line,
          fmt::format("Any {} of the keyholders '{}' together", plan.escrow->threshold,
                      fmt::join(agreement::names_of(plan, plan.escrow->keyholders), "', '")),
          "in the snapshots of an escrow copy");
    }
  }
  return out;
}

Answer answer_who_reads_code(const agreement::Plan& plan) {
  if (plan.workloads.empty()) return {false, "This agreement has no workload, so the trustee holds no images.", {}, {}};
  std::vector<std::string> who{plan.parties[plan.trustee()].name};
  const auto add = [&who](std::string text) {
    if (std::ranges::count(who, text) == 0) who.push_back(std::move(text));
  };
  for (const agreement::Workload& workload : plan.workloads) {
    for (const agreement::PartyIndex reader : workload.code.value_or(agreement::LogAccess()).readers)
      add(plan.parties[reader].name + " by ticket");
    if (workload.snapshots && plan.escrow) add("a quorum of the keyholders");
  }
  return {
      true,
      fmt::format("The code can be read by {}, and a successor of the trustee.", fmt::join(who, ", ")),
      code_readers(plan),
      {"A release's signers see its changed folders, packages, programs and image settings, but no file's content."}};
}

}  // namespace holdfast::analysis
