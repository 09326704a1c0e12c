// Everything held on a subject, for the subject: what GDPR articles 15 and 20 ask for.
#include <boost/json.hpp>
#include <map>

#include "agreement/checks/decisions.h"
#include "analysis/abroad.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/json_access.h"
#include "ledger/governance/custody_json.h"
#include "ledger/governance/document.h"
#include "storage/bulk_read.h"
#include "trustee/files/links.h"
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

/// The lists of a brief export have at most this size, which a phone's browser parses in a moment.
constexpr std::size_t kBriefExportBytes = 4u << 20;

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

/// The members that stand after "recipients" and before "entries", each after a comma.
Result<std::string> describe_standing_terms(Trustee::Impl& self, const Declared& declared, std::uint32_t version,
                                            const ledger::Custody& custody) {
  HF_TRY(const json::array channels, list_channels(self, declared, version, custody));
  std::string out = ",\"channels\":" + json::serialize(channels);
  const auto add = [&out](std::string_view name, const json::array& items) {
    if (!items.empty()) out.append(",\"").append(name).append("\":").append(json::serialize(items));
  };
  add("holders", ledger::holders_json(custody, self.clock.now()));
  add("workloads", list_workloads(declared, version));
  add("staff-access", self.state->ledger([&](const auto& l) { return list_staff_access(declared, l, self.clock.now()); }));
  add("parties", list_parties(declared, version));
  return out;
}

/// Writes one export into its spool.
struct ExportWriter {
  Trustee::Impl& self;
  const Rights& rights;
  const ExportWanted& wanted;
  const agreement::Plan& plan;
  const vault::Subject& subject;
  ExportSpool& out;
  std::shared_ptr<const Declared> declared = self.declared();
  std::uint64_t file_count = 0, file_bytes = 0, missing_file_count = 0;

  /// Without `lists`, it writes the wanted table.
  Result<void> write_records(SpooledText& text, ExportLists* lists) {
    const bool is_archive = wanted.form == ExportWanted::Form::archive;
    const auto on_file = [&](const ExportedFile& each) {
      ++file_count;
      file_bytes += each.file.size_bytes;
      if (is_archive) out.add_file(each);
    };
    const auto on_missing_file = [&](std::string_view line) {
      ++missing_file_count;
      if (is_archive) out.add_missing_file(line);
    };
    const auto on_person = [&](const Pseudonym& person) { out.add_person(person); };
    const storage::BulkRead bulk;
    return export_records(*self.vault, *declared, subject,
                          {on_file, on_missing_file, on_person, &text, lists, lists ? nullptr : &wanted, &out.spool()});
  }

  Result<void> write_json(const std::string& subject_id) {
    const bool is_brief = wanted.form == ExportWanted::Form::brief;
    ExportLists lists(out.spool(), is_brief ? std::optional(kBriefExportBytes) : std::nullopt);
    // The history comes first, so that a brief export has shortened all lists before it writes one.
    const std::size_t entries = lists.add_list();
    HF_TRY(const SubjectHistory history, read_history(*self.role.leader().subject_index, *declared, subject.pseudonym(),
                                                      [&](std::string_view entry) { lists.add(entries, entry); }));
    SpooledText records(out.spool());
    HF_CHECK(write_records(records, &lists));
    const ledger::Custody custody = self.state->ledger([](const auto& l) { return l.custody(); });
    HF_TRY(const std::string terms, describe_standing_terms(self, *declared, plan.version, custody));

    SpooledText& text = out.text();
    text.append(head(subject_id, history, custody));
    text.append(std::move(records));
    text.append(",\"recipients\":" + json::serialize(history.recipients) + terms);
    for (const auto& [group, count] : lists.omitted(entries)) text.append(",\"omitted-entries\":" + std::to_string(count));
    text.append(",\"entries\":");
    lists.move_to(entries, text);
    text.append("}");
    return {};
  }

  /// All that stands before the records.
  std::string head(const std::string& subject_id, const SubjectHistory& history, const ledger::Custody& custody) const {
    std::string text = "{\"subject\":";
    append_json_string(text, subject_id);
    text += ",\"pseudonym\":\"" + to_base64url(subject.pseudonym().view()) + "\",\"agreement\":";
    append_json_string(text, plan.agreement);
    text += ",\"version\":" + std::to_string(plan.version);
    text += ",\"exported\":\"" + to_rfc3339(self.clock.now()) + "\"";
    const bool restricted = self.state->ledger([&](const auto& l) { return l.restricted(subject.pseudonym()); });
    text += std::string(",\"restricted\":") + (restricted ? "true" : "false");
    if (const std::string exceptions = restricted ? rights.restriction_exceptions() : ""; !exceptions.empty())
      append_json_string(text += ",\"restriction-exceptions\":", exceptions);
    if (missing_file_count > 0) text += ",\"missing-file-count\":" + std::to_string(missing_file_count);
    if (const json::object restore = describe_restore(self, *declared, custody); !restore.empty())
      text += ",\"restored\":" + json::serialize(restore);
    if (const json::array waivers = list_waivers(plan, history); !waivers.empty())
      text += ",\"waivers\":" + json::serialize(waivers);
    const auto chosen = self.state->ledger([&](const auto& l) { return l.choices(subject.pseudonym()); });
    return text + ",\"choices\":" + json::serialize(list_choices(chosen, history.chosen_at)) + ",";
  }
};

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

Task<Export> Rights::export_subject(Caller caller, std::string subject_id, ExportWanted wanted) {
  std::unique_ptr<ExportSpool> rest;
  std::uint64_t file_bytes = 0;
  Permit permit;
  const std::function<Result<Prepared>()> prepare = [&]() -> Result<Prepared> {
    HF_TRY(const auto active, impl_->active());
    const auto party = impl_->serves(*active, caller, subject_id);
    if (!party) {
      impl_->refuse(caller, "export", {}, party.error());
      return std::unexpected<Error>(party.error());
    }
    HF_TRY(const vault::Subject subject, impl_->open_known(subject_id));
    permit = own_permit(*impl_, caller, {subject.pseudonym()});
    permit.needs_clock = false;
    rest = std::make_unique<ExportSpool>(*impl_);
    ExportWriter writer{*impl_, *this, wanted, *active->plan, subject, *rest};
    HF_CHECK(wanted.form == ExportWanted::Form::table ? writer.write_records(rest->text(), nullptr) : writer.write_json(subject_id));
    HF_CHECK(rest->spool().health());
    file_bytes = writer.file_bytes;

    Formed out;
    out.files = writer.file_count;
    out.salt = new_salt();
    Sha256 digest;
    digest.add(out.salt);
    HF_CHECK(rest->text().visit_blocks([&digest](ByteView block) { return digest.add(block), Result<void>(); }));
    HF_TRY(out.payload, rest->first_piece());
    if (!rest->check_people())
      return fail(Code::unavailable, kReferenceChanged, "", "the records changed while they were read; try again", 1);
    const std::uint64_t size_bytes = rest->size_bytes() + (wanted.form == ExportWanted::Form::archive ? file_bytes : 0);
    const evidence::SubjectExported event{subject.pseudonym(), digest.finish(), size_bytes};
    return Prepared{std::move(out), impl_->entry(*active, *party, event)};
  };
  HF_CO_TRY(Disclosure disclosure, co_await Exit::prepare_and_release(*impl_, prepare));
  co_return Export{std::move(disclosure), std::move(rest), file_bytes, permit.as_check(*impl_)};
}

}  // namespace holdfast::trustee
