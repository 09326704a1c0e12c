#include "cli/commands/agreement/offers.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "agreement/errors.h"
#include "agreement/trial.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/draft_keys.h"
#include "cli/frame/command.h"
#include "workdir/config/rules_folder.h"
#include "workload/client/responses.h"

namespace holdfast::cli {
namespace {

std::string names_in(const boost::json::value& object, std::string_view member) {
  std::string out;
  for (const boost::json::value& each : json_items(object, member))
    out += (out.empty() ? "" : ", ") + to_plain(json_string(each));
  return out;
}

/// A key that the draft names stays. Then comes that of the agreement in force, which may have replaced the enrolled
/// one.
Result<agreement::TrialKeys> choose_keys(const agreement::Plan& draft, const agreement::Plan* in_force,
                                         const boost::json::value& known, const std::string& path) {
  agreement::TrialKeys out;
  std::vector<std::string> missing, unused;
  for (const agreement::Party& party : draft.parties) {
    if (party.role == agreement::Role::recipient && !draft.is_keyholder(party.name)) continue;
    std::optional<VerifierKey> key = party.key;
    if (const auto was = in_force ? in_force->find_party(party.name) : std::nullopt; was && !key)
      key = in_force->parties[*was].key;
    if (const auto enrolled = VerifierKey::parse(json_string(json_member(known, "parties"), party.name));
        enrolled && !key)
      key = *enrolled;
    key ? static_cast<void>(out.parties.emplace(party.name, *key)) : missing.push_back(party.name);
  }
  HF_TRY(const VerifierKey log, VerifierKey::parse(json_string(known, "log")));
  out.log = draft.log.value_or(log);
  if (missing.empty()) return out;
  for (const auto& each : json_object(known, "parties")) {
    if (!draft.find_party(std::string(each.key()))) unused.push_back(to_plain(each.key()));
  }
  return fail(Code::invalid, "cli.draft.key", path,
              fmt::format("nothing was proposed, because the server has no key of {}. Each must first run 'holdfast "
                          "enrol' with the trustee's invitation{}",
                          fmt::join(missing, ", "),
                          unused.empty() ? ""
                                         : fmt::format(". The server has keys of {}; if these are the same parties, "
                                                       "use those names throughout this file",
                                                       fmt::join(unused, ", "))));
}

}  // namespace

Result<NextAgreement> read_next_agreement(Client& client, const std::string& path, const std::string& rules) {
  const agreement::PackReader packs = server::packs_in(rules);
  HF_TRY(AgreementFile file, read_agreement(path, rules));
  const auto served = client.call("GET", "/v1/agreement");
  if (!served && !agreement::is_without_agreement(served.error())) HF_CHECK(served);
  HF_TRY(const Note before, served ? Note::parse(served->body) : Note());
  HF_TRY(const agreement::PlanPtr in_force,
         served ? agreement::compile_adopted(before.text, packs) : agreement::PlanPtr());
  if (before.text == file.note.text) return NextAgreement{};
  file.checked = agreement::check_trial(file.note.text, packs, {});
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  HF_TRY(const auto known, workload::parse_response(client.call("GET", "/v1/keys")));
  HF_TRY(const agreement::TrialKeys keys, choose_keys(*file.checked.plan, in_force.get(), known, path));
  const std::uint32_t version = in_force ? in_force->version : 0;
  // The file may spell its keys in another way, or lack the line for the log's.
  const bool pins_log = !in_force || in_force->log;
  const std::string document = pins_log ? with_log_member(file.note.text) : file.note.text;
  if (in_force) {
    HF_TRY(const agreement::TrialKeys own, choose_keys(*in_force, in_force.get(), known, path));
    if (agreement::trial_copy(document, keys, version) == agreement::trial_copy(before.text, own, version))
      return NextAgreement{};
  }
  file.note.text = agreement::trial_copy(document, keys, version + 1);
  file.checked = agreement::check(file.note.text, packs);
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  return NextAgreement{file.note.text, !in_force};
}

Result<boost::json::array> list_offers(Client& client) {
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/releases")));
  return json_items(listed, "releases");
}

void print_offer(const boost::json::value& offer) {
  const std::string release = fmt::format("{} version {}", json_text(offer, "workload"), json_number(offer, "version"));
  if (json_text(offer, "state") == "released")
    return print_line(fmt::format("released: {}, log entry {}", release, json_number(offer, "receipt")));
  const std::string agreement = json_text(offer, "agreement"), unseen = names_in(offer, "to_be_shown_to");
  print_line(fmt::format("{}  release of {}, signed by {}\n{:14}needs {}{}{}", json_text(offer, "hash").substr(0, 12),
                         release, names_in(offer, "signed_by"), "", json_text(offer, "needs"),
                         unseen.empty() ? "" : "; must be shown to " + unseen,
                         agreement.empty() ? "" : "; waits for the agreement " + agreement.substr(0, 12)));
}

}  // namespace holdfast::cli
