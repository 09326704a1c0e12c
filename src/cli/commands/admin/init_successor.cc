#include "cli/commands/admin/init_successor.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>

#include "agreement/signing/succession.h"
#include "base/file.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "succession/next_version.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

std::string next_version_path(const InitOptions& options) { return WorkDir(options.dir).path() + "/next.yaml"; }

Result<std::string> witness_configuration(const WitnessPolicy& policy, const std::vector<std::string>& addresses) {
  std::string out = addresses.empty() ? "" : "witnesses:\n";
  std::vector<bool> is_listed(policy.witnesses.size());
  for (const std::string& each : addresses) {
    const std::size_t end = each.find('=');
    const auto found = std::ranges::find(policy.witnesses, each.substr(0, end), &WitnessPolicy::Witness::name);
    if (end == std::string::npos || found == policy.witnesses.end())
      return fail(Code::invalid, "cli.usage", "--witness", "expected NAME=URL, with a name from 'witnesses.keys'");
    is_listed[static_cast<std::size_t>(found - policy.witnesses.begin())] = true;
    out += fmt::format("  - {{key: {}, url: {}}}\n", boost::json::serialize(boost::json::string(found->key.text())),
                       boost::json::serialize(boost::json::string(each.substr(end + 1))));
  }
  if (!policy.empty() && !policy.is_met(is_listed))
    print_warning("--witness is missing, so add the addresses of " + policy.missing(is_listed) + " to holdfast.yaml");
  return out;
}

}  // namespace

Result<Predecessor> read_predecessor(const SuccessorOptions& successor, InitOptions& options, bool is_repeat) {
  HF_TRY(const AgreementFile file, read_adopted(successor.in_force, successor.rules));
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  const agreement::Plan& plan = *file.checked.plan;
  if (!plan.log) {
    return fail(Code::invalid, "agreement.succession.none", successor.in_force,
                "this version does not name its log key; first adopt one that has it under 'log'");
  }
  if (std::error_code unknown; !is_repeat && std::filesystem::exists(next_version_path(options), unknown)) {
    return fail(Code::conflict, "cli.init.exists", next_version_path(options),
                "this file already exists and is never overwritten; move it, or choose another folder");
  }
  options.origin = plan.log->name();
  options.enrolment = true;
  HF_TRY(options.witnesses, witness_configuration(plan.witnesses, successor.witnesses));
  return Predecessor{file.note.text, file.checked.plan};
}

Result<std::string> write_next_version(const Predecessor& before, const SuccessorOptions& successor,
                                       const InitOptions& options) {
  const WorkDir dir(options.dir);
  HF_TRY(const VerifierKey key, read_verifier_key(dir.parties() + "/" + options.trustee + ".vkey"));
  HF_TRY(const VerifierKey log_key, read_verifier_key(dir.log_verifier_key()));
  std::string path = next_version_path(options);
  HF_CHECK(write_file(path, succession::draft_next_version(*before.plan, before.text,
                                                           {options.trustee, successor.country, key, log_key})));
  HF_TRY(const AgreementFile next, read_agreement(path, successor.rules));
  if (!next.checked.plan) {
    print_warning("edit the next version before it is signed: " + first_finding(next).text());
  } else if (next.checked.plan->log != log_key ||
             !agreement::changed_sections(*before.plan, *next.checked.plan).empty()) {
    print_warning(
        "the next version could not be drafted exactly; correct it with the help of 'holdfast agreement diff'");
  } else if (const auto fits = agreement::check_offline_adoption(*before.plan, *next.checked.plan); !fits) {
    print_warning("edit the next version before it is signed: " + fits.error().text());
  }
  return path;
}

}  // namespace holdfast::cli
