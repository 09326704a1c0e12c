// Everything held on a subject, for the subject: what GDPR articles 15 and 20 ask for.
#include <boost/json.hpp>
#include <map>

#include "agreement/checks/decisions.h"
#include "analysis/abroad.h"
#include "base/json.h"
#include "base/json_access.h"
#include "ledger/governance/custody_json.h"
#include "ledger/governance/document.h"
#include "trustee/read/exit.h"
#include "trustee/rights/export_parties.h"
#include "trustee/rights/export_records.h"
#include "trustee/rights/export_staff.h"
#include "trustee/rights/rights.h"
#include "trustee/rights/subject_history.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

json::array list_choices(const std::map<std::string, ledger::Choice>& chosen, const SubjectHistory::ChosenAt& at) {
  json::array out;
  for (const auto& [use, choice] : chosen) {
    const auto since = at.find(use);
    if (since == at.end()) continue;  // it came while this was made
    out.push_back(json::object{{"use", use}, {"choice", to_string(choice)}, {"since", to_rfc3339(since->second)}});
  }
  return out;
}

Result<json::array> list_channels(Trustee::Impl& self, const Declared& declared, std::uint32_t version,
                                  const ledger::Custody& custody) {
  json::array out = standing_channels(declared, version);
  for (const ledger::Custody::Holder& each : custody.holders) {
    // The adopted versions have a channel for each trustee.
    if (each.role == ledger::Custody::Holder::Role::trustee || each.took_over) continue;
    const auto is_its = [&](const auto& adopted) { return adopted.second->hash == each.version; };
    if (const auto adopted = std::ranges::find_if(declared.plans, is_its); adopted != declared.plans.end()) {
      out.push_back(describe_holder(*adopted->second, each, self.clock.now()));
    } else {
      HF_TRY(const ledger::Document next, ledger::read_document(documents_in(self.store), each.version));
      out.push_back(describe_holder(*next.plan, each, self.clock.now()));
    }
  }
  return out;
}

/// A restore can lose entries about anybody. Somebody who joined after the backup also gets a new pseudonym, which the
/// recovered entries do not name, and nothing tells such a person from a new one. Empty without a restore.
json::object describe_restore(const Trustee::Impl& self, const Declared& declared, const ledger::Custody& custody) {
  const UnixMillis at =
      std::max(self.vault->lifecycle().restored_at().value_or(0), custody.gaps.empty() ? 0 : custody.gaps.back().at);
  if (at == 0) return {};
  analysis::Exposure exposure;
  for (const auto& [version, plan] : declared.plans) exposure.add(*plan);
  return {{"at", to_rfc3339(at)},
          {"detail", "The service was restored from a backup, so earlier releases may be missing from this export."},
          {"countries", json::value_from(exposure.release_countries)},
          {"links", !exposure.linking_flows.empty()}};
}

/// The waivers that concern the person. One of `erase-within` does so only if its flow has released them.
json::array list_waivers(const agreement::Plan& plan, const SubjectHistory& history) {
  json::array out;
  for (const agreement::Waiver& waiver : plan.waivers) {
    const auto is_its_flow = [&waiver](const json::value& each) { return json_string(each, "flow") == waiver.target; };
    if (waiver.of == agreement::Waiver::Of::erase_within && std::ranges::none_of(history.recipients, is_its_flow))
      continue;
    out.push_back(json::object{{"of", to_string(waiver.of)},
                               {"for", waiver.target},
                               {"means", consequence_of(waiver)},
                               {"reason", waiver.reason}});
  }
  return out;
}

}  // namespace

std::string Rights::restriction_exceptions() const {
  const auto active = impl_->state->active();
  if (!active) return {};
  const agreement::Plan& plan = *active->plan;
  constexpr std::size_t kNamedBytesMax = 2000;  // The text must fit into a header field.
  std::string flows;
  for (const agreement::Flow& flow : plan.flows) {
    if (!flow.legal_hold) continue;
    if (flows.size() > kNamedBytesMax) {
      flows += " and others";
      break;
    }
    flows += (flows.empty() ? "" : ", ") + plan.parties[flow.to].name + " (flow '" + flow.name + "')";
  }
  std::string out = flows.empty() ? "" : "For legal reasons, the agreement still lets records go to " + flows + ".";
  if (!mirror().empty() || !plan.workloads.empty())
    out.append(out.empty() ? "" : " ").append("The restriction does not bind the app's own copy of the data.");
  return out;
}

Task<Disclosure> Rights::export_subject(Caller caller, std::string subject_id, ExportedFiles* files) {
  const std::function<Result<Prepared>()> prepare = [&]() -> Result<Prepared> {
    if (files) *files = {};
    HF_TRY(const auto active, impl_->active());
    const auto party = impl_->serves(*active, caller, subject_id);
    if (!party) {
      impl_->refuse(caller, "export", {}, party.error());
      return std::unexpected<Error>(party.error());
    }
    HF_TRY(const vault::Subject subject, impl_->open_known(subject_id));
    const agreement::Plan& plan = *active->plan;

    const auto declared = impl_->declared();
    ExportedFiles listed;
    HF_TRY(const std::string records, export_records(*impl_->vault, *declared, subject, files ? *files : listed));
    HF_TRY(const SubjectHistory history,
           read_history(*impl_->role.leader().subject_index, *declared, subject.pseudonym()));
    const auto chosen = impl_->state->ledger([&](const auto& l) { return l.choices(subject.pseudonym()); });
    const ledger::Custody custody = impl_->state->ledger([](const auto& l) { return l.custody(); });
    HF_TRY(const json::array channels, list_channels(*impl_, *declared, plan.version, custody));

    Formed out;
    out.payload = "{\"subject\":";
    append_json_string(out.payload, subject_id);
    out.payload += ",\"pseudonym\":\"" + to_base64url(subject.pseudonym().view()) + "\",\"agreement\":";
    append_json_string(out.payload, plan.agreement);
    out.payload += ",\"version\":" + std::to_string(plan.version);
    out.payload += ",\"exported\":\"" + to_rfc3339(impl_->clock.now()) + "\"";
    const bool restricted = impl_->state->ledger([&](const auto& l) { return l.restricted(subject.pseudonym()); });
    out.payload += std::string(",\"restricted\":") + (restricted ? "true" : "false");
    if (const std::string exceptions = restricted ? restriction_exceptions() : ""; !exceptions.empty())
      append_json_string(out.payload += ",\"restriction-exceptions\":", exceptions);
    if (const std::size_t count = (files ? *files : listed).missing.size(); count > 0)
      out.payload += ",\"missing-file-count\":" + std::to_string(count);
    if (const json::object restore = describe_restore(*impl_, *declared, custody); !restore.empty())
      out.payload += ",\"restored\":" + json::serialize(restore);
    if (const json::array waivers = list_waivers(plan, history); !waivers.empty())
      out.payload += ",\"waivers\":" + json::serialize(waivers);
    out.payload += ",\"choices\":" + json::serialize(list_choices(chosen, history.chosen_at));
    out.payload += "," + records + ",\"recipients\":" + json::serialize(history.recipients);
    out.payload += ",\"channels\":" + json::serialize(channels);
    if (const json::array holders = ledger::holders_json(custody, impl_->clock.now()); !holders.empty()) {
      out.payload += ",\"holders\":" + json::serialize(holders);
    }
    if (const json::array workloads = list_workloads(*declared, plan.version); !workloads.empty()) {
      out.payload += ",\"workloads\":" + json::serialize(workloads);
    }
    const json::array staff =
        impl_->state->ledger([&](const auto& l) { return list_staff_access(*declared, l, impl_->clock.now()); });
    if (!staff.empty()) out.payload += ",\"staff-access\":" + json::serialize(staff);
    if (const json::array parties = list_parties(*declared, plan.version); !parties.empty()) {
      out.payload += ",\"parties\":" + json::serialize(parties);
    }
    out.payload += ",\"entries\":" + json::serialize(history.entries) + "}";

    std::uint64_t size_bytes = out.payload.size();
    for (std::size_t i = 0; files && i < files->stored.size(); ++i) size_bytes += files->stored[i].file.size_bytes;
    out.files = (files ? *files : listed).stored.size();
    const evidence::SubjectExported event{subject.pseudonym(), salt_payload(out), size_bytes};
    return Prepared{std::move(out), impl_->entry(*active, *party, event)};
  };
  co_return co_await Exit::prepare_and_release(*impl_, prepare);
}

}  // namespace holdfast::trustee
