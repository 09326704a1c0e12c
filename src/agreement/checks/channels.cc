#include "agreement/checks/channels.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/shares.h"
#include "agreement/checks/workload_channels.h"
#include "agreement/form.h"
#include "agreement/sections/files.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/sections/parents.h"
#include "agreement/sections/references.h"
#include "agreement/span.h"

namespace holdfast::agreement {
namespace {

using ChannelKind = Channel::Kind;

/// The times at which a person acts are behavioural data, whatever the records hold.
constexpr std::string_view kActivityCategory = "user.behavior";

bool gives_record_ids(const Plan& plan, const Flow& flow) {
  const auto names_subjects = [&](const IndexGrant& grant) {
    return plan.collections[grant.collection].has_depositor(flow.to);
  };
  return std::ranges::any_of(flow.queries, names_subjects) ||
         std::ranges::any_of(flow.gives, [&](const GivenCollection& given) {
           return std::ranges::any_of(given.fields, [&](const Given& each) {
             return each.form.kind == Form::Kind::clear &&
                    plan.collections[given.collection].fields[each.field].is_reference();
           });
         });
}

void list_given_channels(const Plan& plan, FlowIndex index, std::vector<Channel>& out) {
  const Flow& flow = plan.flows[index];
  const auto add = [&](ChannelKind kind, std::optional<CollectionIndex> collection = {}) {
    out.push_back({kind, flow.to, index, collection, flow.line});
  };
  add(ChannelKind::fields);
  if (!flow.finds.empty()) add(ChannelKind::lookup);
  if (flow.tells_id) add(ChannelKind::subject_ids);
  for (const GivenCollection& given : flow.gives) {
    const Collection& collection = plan.collections[given.collection];
    const bool is_depositor = collection.append_only() && collection.has_depositor(flow.to);
    if (is_depositor || (given.key && level_of(given.key->form) != Level::nothing))
      add(ChannelKind::record_keys, given.collection);
    if (is_depositor) add(ChannelKind::deposit_times, given.collection);
  }
  if (gives_record_ids(plan, flow)) add(ChannelKind::record_ids);
  for (CollectionIndex collection = 0; collection < plan.collections.size(); ++collection) {
    if (!hidden_references(plan, flow, collection).empty()) add(ChannelKind::references, collection);
  }
  if (flow.links) out.push_back({ChannelKind::file_link, {}, index, {}, flow.line});
  for (const auto& [kind, grants] :
       {std::pair(ChannelKind::query, &flow.queries), {ChannelKind::count, &flow.counts}}) {
    for (std::size_t i = 0; i < grants->size(); ++i) {
      out.push_back({kind, flow.to, index, {}, (*grants)[i].line, {}, static_cast<std::uint16_t>(i)});
    }
  }
}

void list_flow_channels(const Plan& plan, FlowIndex index, std::vector<Channel>& out) {
  const Flow& flow = plan.flows[index];
  const auto add = [&](ChannelKind kind, PartyIndex to) { out.push_back({kind, to, index, {}, flow.line}); };
  switch (flow.kind) {
    case Flow::Kind::gives:
      list_given_channels(plan, index, out);
      break;
    case Flow::Kind::run:
      for (PartyIndex party = 0; party < plan.parties.size(); ++party) {
        if (plan.parties[party].role == Role::overseer) add(ChannelKind::module_log, party);
      }
      if (flow.makes) return;  // The product stays in custody.
      add(ChannelKind::module_output, flow.to);
      break;
    case Flow::Kind::aggregate:
      return add(ChannelKind::aggregate, flow.to);
  }
  add(ChannelKind::flow_errors, flow.to);
  if (flow.erase_within) add(ChannelKind::notices, flow.to);
}

/// Lists the log's channels last, because a party has receipts only if it has another channel about single people.
void list_log_channels(const Plan& plan, std::vector<Channel>& out) {
  if (!plan.auditors.empty()) {
    std::vector<bool> has_receipts(plan.parties.size());
    for (const Channel& channel : out) {
      const bool is_request = channel.kind == ChannelKind::flow_errors ||
                              channel.kind == ChannelKind::deposit_results ||
                              channel.kind == ChannelKind::request_results;
      if (is_request) has_receipts[*channel.to] = true;
    }
    for (PartyIndex party = 0; party < plan.parties.size(); ++party) {
      if (has_receipts[party]) out.push_back({ChannelKind::receipts, party, {}, {}, plan.auditors_line});
    }
  }
  for (const PartyIndex auditor : plan.auditors)
    out.push_back({ChannelKind::audit, auditor, {}, {}, plan.auditors_line});
  out.push_back({ChannelKind::log, {}, {}, {}, plan.auditors_line});
}

Datum about_person(Datum::Kind kind, const Channel& channel, Level level = Level::clear) {
  Datum out{kind, channel.collection.value_or(0)};
  out.level = level;
  if (level == Level::token) out.form = {Form::Kind::token};
  out.line = channel.line;
  return out;
}

Datum field_datum(CollectionIndex collection, FieldIndex field, std::uint32_t line) {
  Datum out{Datum::Kind::field, collection, field};
  out.line = line;
  return out;
}

std::vector<Datum> given_fields(const Flow& flow) {
  std::vector<Datum> out;
  for (const GivenCollection& given : flow.gives) {
    for (const auto& [field, form, line] : given.fields) {
      const Level level = level_of(form);
      if (level != Level::nothing) out.push_back({Datum::Kind::field, given.collection, field, level, form, line});
    }
  }
  return out;
}

std::vector<Datum> found_fields(const Flow& flow) {
  std::vector<Datum> out;
  for (const Finds& each : flow.finds) out.push_back(field_datum(each.collection, each.field, each.line));
  return out;
}

std::vector<Datum> read_fields_of(const Plan& plan, FlowIndex flow, Level level) {
  std::vector<Datum> out;
  for (const Carried& carried : plan.carried(flow)) {
    out.push_back(field_datum(carried.collection, carried.field, carried.line));
    out.back().level = level;
    out.back().reader = carried.reader;
  }
  return out;
}

std::vector<Datum> everything_held(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out;
  for (CollectionIndex index = 0; index < plan.collections.size(); ++index) {
    const Collection& collection = plan.collections[index];
    for (FieldIndex field = 0; field < collection.fields.size(); ++field) {
      out.push_back(field_datum(index, field, channel.line));
    }
    for (const auto kind : {Datum::Kind::key, Datum::Kind::deposit_time}) {
      if (kind == Datum::Kind::key && !collection.append_only()) continue;
      out.push_back(about_person(kind, channel));
      out.back().collection = index;
    }
  }
  for (const auto kind : {Datum::Kind::subject_id, Datum::Kind::status, Datum::Kind::activity}) {
    out.push_back(about_person(kind, channel));
  }
  return out;
}

/// A depositor gets keys in the clear with each page. Another recipient gets them in the form that its flow gives.
Datum given_key(const Plan& plan, const Channel& channel) {
  Datum out = about_person(Datum::Kind::key, channel);
  if (plan.collections[*channel.collection].has_depositor(*channel.to)) return out;
  const Given& given =
      *std::ranges::find(plan.flows[*channel.flow].gives, *channel.collection, &GivenCollection::collection)->key;
  out.level = level_of(given.form);
  out.form = given.form;
  out.line = given.line;
  return out;
}

std::vector<Datum> shared_records(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out = everything_held(plan, channel);
  std::erase_if(out, [&](const Datum& datum) {
    if (datum.kind == Datum::Kind::status || datum.kind == Datum::Kind::activity) return true;
    return datum.kind != Datum::Kind::subject_id && !plan.collections[datum.collection].has_references();
  });
  return out;
}

bool has_other_depositor(const Plan& plan, PartyIndex party) {
  return std::ranges::any_of(plan.collections, [&](const Collection& collection) {
    return std::ranges::any_of(collection.depositors, [&](PartyIndex depositor) { return depositor != party; });
  });
}

Datum added_in(std::uint32_t revision, Datum datum) {
  datum.revision = revision;
  return datum;
}

/// The pseudonym of a referenced person works like a token.
Datum reference_datum(CollectionIndex collection, FieldIndex field, std::uint32_t line) {
  return added_in(3, {Datum::Kind::field, collection, field, Level::token, {Form::Kind::token}, line});
}

/// The entries show whom a record references to everybody who can read their pseudonyms.
std::vector<Datum> logged_data(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out{about_person(Datum::Kind::activity, channel, Level::token),
                         about_person(Datum::Kind::status, channel, Level::token)};
  for (CollectionIndex index = 0; index < plan.collections.size(); ++index) {
    const std::vector<Field>& fields = plan.collections[index].fields;
    for (FieldIndex field = 0; field < fields.size(); ++field) {
      const auto logs = [&](const Flow& flow) { return logs_reference(plan, flow, index, field); };
      if (fields[field].is_reference() && std::ranges::any_of(plan.flows, logs))
        out.push_back(reference_datum(index, field, channel.line));
    }
  }
  // An auditor can request a code for any address, and read in the entry whose verified address it is.
  if (const auto& mail = plan.mail_sign_in) {
    for (const FieldIndex field : {mail->address, mail->verified})
      out.push_back(added_in(3, field_datum(mail->collection, field, mail->line)));
  }
  return out;
}

/// A request by id confirms an id that the recipient has guessed. That matters if ids have a category, unless the
/// recipient supplied every id itself.
std::vector<Datum> with_confirmed_id(const Plan& plan, const Channel& channel, std::vector<Datum> out,
                                     std::uint32_t revision = 3) {
  if (!plan.id_category.empty() && has_other_source(plan, *channel.to))
    out.push_back(added_in(revision, about_person(Datum::Kind::subject_id, channel)));
  return out;
}

/// The result of a write confirms a guess: `unchanged`, a conflict, an ETag or an overflow. A depositor can repeat
/// that for every field, so it learns the whole collection.
std::vector<Datum> confirmed_by_deposits(const Plan& plan, const Channel& channel) {
  const Collection& collection = plan.collections[*channel.collection];
  std::vector<Datum> out{about_person(Datum::Kind::status, channel)};
  if (collection.append_only()) out.push_back(about_person(Datum::Kind::key, channel));
  for (FieldIndex field = 0; field < collection.fields.size(); ++field) {
    const auto& find_by = collection.fields[field].find_by;
    if (find_by && find_by->unique) out.push_back(field_datum(*channel.collection, field, find_by->line));
  }
  for (const Index& index : collection.indexes) {
    if (!index.unique) continue;
    for (const Datum& datum : indexed_data(*channel.collection, index, index.line)) {
      const auto is_same = [&](const Datum& known) { return known.kind == datum.kind && known.field == datum.field; };
      if (std::ranges::none_of(out, is_same)) out.push_back(datum);
    }
  }
  for (FieldIndex field = 0; field < collection.fields.size(); ++field) {
    const auto is_same = [&](const Datum& known) { return known.kind == Datum::Kind::field && known.field == field; };
    if (std::ranges::none_of(out, is_same))
      out.push_back(added_in(3, field_datum(*channel.collection, field, collection.fields[field].line)));
  }
  out = with_confirmed_id(plan, channel, std::move(out));
  // The version of a record without a key counts the writes to all of the person's collections.
  if (!collection.append_only() && has_other_depositor(plan, *channel.to))
    out.push_back(added_in(3, about_person(Datum::Kind::activity, channel)));
  return out;
}

/// Exports carry all of this too, but they close during a suspension. An erasure's response counts the person's records
/// under each legal hold, and a count by person discloses every field (carried_by_count).
std::vector<Datum> shown_by_requests(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out = with_confirmed_id(plan, channel, {about_person(Datum::Kind::status, channel)});
  for (CollectionIndex index = 0; index < plan.collections.size(); ++index) {
    if (!plan.collections[index].legal_hold) continue;
    for (FieldIndex field = 0; field < plan.collections[index].fields.size(); ++field)
      out.push_back(added_in(3, field_datum(index, field, channel.line)));
  }
  return out;
}

/// The app holds the collections that its mirror deposits.
std::vector<Datum> mirrored_data(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out = everything_held(plan, channel);
  std::erase_if(out, [&](const Datum& datum) {
    const bool is_of_records =
        datum.kind == Datum::Kind::field || datum.kind == Datum::Kind::key || datum.kind == Datum::Kind::deposit_time;
    return is_of_records && !plan.collections[datum.collection].has_depositor(*channel.to);
  });
  return out;
}

/// A sole depositor can also list the keys of its own records.
std::vector<Datum> listed_data(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out{about_person(Datum::Kind::subject_id, channel)};
  if (plan.collections[*channel.collection].key && returns_own_data(plan, channel))
    out.push_back(added_in(3, about_person(Datum::Kind::key, channel)));
  return out;
}

/// If the parent is the child's subject's, the child shows that this person has such a record (carried_by_count).
std::vector<Datum> confirmed_by_children(const Plan& plan, const Channel& channel) {
  std::vector<Datum> out{about_person(Datum::Kind::status, channel)};
  if (!channel.flow) out.push_back(about_person(Datum::Kind::key, channel));
  if (!plan.collections[channel.endpoint].parent->has_same_subject) return out;
  for (FieldIndex field = 0; field < plan.collections[*channel.collection].fields.size(); ++field)
    out.push_back(added_in(3, field_datum(*channel.collection, field, channel.line)));
  return out;
}

/// An index's name does not tell a reader that a search reaches fields which the flow does not give.
std::string describe_grant(const Plan& plan, const IndexGrant& grant, const std::string& flow) {
  std::string searched;
  for (const FieldIndex field : index_of(plan, grant).searched) {
    searched += searched.empty() ? ", and can test for any word in " : " and ";
    searched += plan.collections[grant.collection].fields[field].name;
  }
  return fmt::format("{} by flow '{}'{}", grant.name, flow, searched);
}

std::string describe_log(const Plan& plan) {
  return plan.auditors.empty() ? "reads the public log, which links each person's entries by a pseudonym"
                               : "reads the public log: each entry's kind, party and time, but not whom it is about";
}

std::string describe_mirror(const Plan& plan) {
  return fmt::format(
      "keeps the data in plaintext in the app's database, which the vault mirrors. Reads there are not logged, "
      "restrictions and objections do not bind the app, and the database's backups are outside Holdfast. It must erase "
      "a person there within {} of their request",
      span_text(plan.mirrored_by->erase_within));
}

}  // namespace

std::vector<Channel> list_channels(const Plan& plan) {
  std::vector<Channel> out;
  for (std::size_t i = 0; i < plan.served_by.size(); ++i) {
    for (const auto kind :
         {ChannelKind::exports, ChannelKind::link, ChannelKind::choices, ChannelKind::request_results}) {
      out.push_back({kind, plan.served_by[i], {}, {}, plan.served_by_lines[i]});
    }
    if (std::ranges::any_of(plan.collections, &Collection::has_references)) {
      out.push_back({ChannelKind::shared_exports, plan.served_by[i], {}, {}, plan.served_by_lines[i]});
    }
  }
  for (FlowIndex flow = 0; flow < plan.flows.size(); ++flow) list_flow_channels(plan, flow, out);
  for (CollectionIndex index = 0; index < plan.collections.size(); ++index) {
    for (const PartyIndex depositor : plan.collections[index].depositors) {
      for (const auto kind : {ChannelKind::listing, ChannelKind::change_feed, ChannelKind::deposit_results}) {
        out.push_back({kind, depositor, {}, index, plan.collections[index].line});
      }
    }
  }
  for (PartyIndex party = 0; party < plan.parties.size(); ++party) {
    if (plan.parties[party].role != Role::trustee) continue;
    out.push_back({ChannelKind::custody, party, {}, {}, plan.parties[party].line});
  }
  if (const auto& mirror = plan.mirrored_by) out.push_back({ChannelKind::mirror, mirror->party, {}, {}, mirror->line});
  const Escrow escrow = plan.escrow.value_or(Escrow());
  for (const PartyIndex holder : escrow.keyholders) out.push_back({ChannelKind::escrow, holder, {}, {}, escrow.line});
  list_parent_channels(plan, out);
  list_sign_in_channels(plan, out);
  list_workload_channels(plan, out);
  list_log_channels(plan, out);
  return out;
}

// NOLINTNEXTLINE(readability-function-size): one switch makes the compiler demand a case for each kind
std::vector<Datum> carried_by(const Plan& plan, const Channel& channel) {
  const auto datum = [&](Datum::Kind kind) { return about_person(kind, channel); };
  switch (channel.kind) {
    case ChannelKind::fields:
      return given_fields(plan.flows[*channel.flow]);
    case ChannelKind::lookup:
      return found_fields(plan.flows[*channel.flow]);
    case ChannelKind::module_output:
    case ChannelKind::module_log:
      return read_fields_of(plan, *channel.flow, Level::clear);
    case ChannelKind::aggregate:
      return read_fields_of(plan, *channel.flow, Level::aggregate);
    case ChannelKind::record_keys:
      return {given_key(plan, channel)};
    case ChannelKind::query:
      return carried_by_query(plan, plan.flows[*channel.flow].queries[channel.endpoint]);
    case ChannelKind::count:
      return carried_by_count(plan, plan.flows[*channel.flow].counts[channel.endpoint]);
    case ChannelKind::references: {
      std::vector<Datum> out;
      for (const FieldIndex field : hidden_references(plan, plan.flows[*channel.flow], *channel.collection))
        out.push_back(reference_datum(*channel.collection, field, channel.line));
      return out;
    }
    case ChannelKind::shared_exports:
      return shared_records(plan, channel);
    case ChannelKind::file_link:
      return given_files(plan, plan.flows[*channel.flow]);
    case ChannelKind::deposit_times:
      return {datum(Datum::Kind::deposit_time)};
    case ChannelKind::subject_ids:
    case ChannelKind::record_ids:
      return {datum(Datum::Kind::subject_id)};
    case ChannelKind::listing:
      return listed_data(plan, channel);
    case ChannelKind::mirror:
      return mirrored_data(plan, channel);
    case ChannelKind::change_feed:
      return {datum(Datum::Kind::subject_id), datum(Datum::Kind::status), datum(Datum::Kind::deposit_time)};
    case ChannelKind::deposit_results:
      return confirmed_by_deposits(plan, channel);
    case ChannelKind::flow_errors:
      return with_confirmed_id(plan, channel, {datum(Datum::Kind::status)},
                               has_other_depositor(plan, *channel.to) ? 1 : 3);
    case ChannelKind::request_results:
      return shown_by_requests(plan, channel);
    case ChannelKind::missing_parent:
    case ChannelKind::parent_status:
      return confirmed_by_children(plan, channel);
    case ChannelKind::choices:
    case ChannelKind::notices:
      return {datum(Datum::Kind::status)};
    case ChannelKind::sign_in_mail:
      return {field_datum(plan.mail_sign_in->collection, plan.mail_sign_in->address, channel.line),
              datum(Datum::Kind::activity)};
    case ChannelKind::exports:
    case ChannelKind::mailed_code:
    case ChannelKind::link:
      return everything_held(plan, channel);
    case ChannelKind::custody:
    case ChannelKind::escrow:  // Only together with other shares: see shares.h.
      return with_snapshots(plan, channel, everything_held(plan, channel));
    case ChannelKind::destination:
    case ChannelKind::browser_origin:
    case ChannelKind::published_port:
    case ChannelKind::workload_host:
    case ChannelKind::workload_audit:
    case ChannelKind::workload_logs:
    case ChannelKind::workload_staff:
    case ChannelKind::administrators:
    case ChannelKind::workload_status:
      return carried_by_workload(plan, channel);
    case ChannelKind::receipts:  // A party knows whom it asked about, and `references` covers the other people.
      return {};
    case ChannelKind::log:
      if (!plan.auditors.empty()) return {};
      [[fallthrough]];
    case ChannelKind::audit:
      return logged_data(plan, channel);
  }
  return {};
}

std::string_view category_of(const Plan& plan, const Datum& datum) {
  switch (datum.kind) {
    case Datum::Kind::field:
      return plan.collections[datum.collection].fields[datum.field].category;
    case Datum::Kind::key:
      return plan.collections[datum.collection].key_category;
    case Datum::Kind::subject_id:
      return plan.id_category;
    case Datum::Kind::deposit_time:
    case Datum::Kind::activity:
      return kActivityCategory;
    case Datum::Kind::collected:
      return plan.collected[datum.field].category;
    case Datum::Kind::status:
      break;
  }
  return {};
}

std::string name_of(const Plan& plan, const Datum& datum) {
  const auto collection = [&]() -> const Collection& { return plan.collections[datum.collection]; };
  switch (datum.kind) {
    case Datum::Kind::field:
      return collection().name + "." + collection().fields[datum.field].name;
    case Datum::Kind::key:
      return collection().name + "." + *collection().key + " (the record key)";
    case Datum::Kind::deposit_time:
      return "the deposit times of " + collection().name;
    case Datum::Kind::subject_id:
      return "subject ids";
    case Datum::Kind::status:
      return "a person's status and choices";
    case Datum::Kind::collected:
      return fmt::format("the {} data that workload '{}' collects", plan.collected[datum.field].category,
                         plan.workloads[plan.collected[datum.field].workload].name);
    case Datum::Kind::activity:
      break;
  }
  return "the times of a person's activity";
}

// NOLINTNEXTLINE(readability-function-size): one switch makes the compiler demand a case for each kind
std::string_view to_string(Channel::Kind kind) {
  switch (kind) {
    case ChannelKind::fields:
      return "fields";
    case ChannelKind::lookup:
      return "lookup";
    case ChannelKind::module_output:
      return "module-output";
    case ChannelKind::aggregate:
      return "aggregate";
    case ChannelKind::module_log:
      return "module-log";
    case ChannelKind::record_keys:
      return "record-keys";
    case ChannelKind::deposit_times:
      return "deposit-times";
    case ChannelKind::subject_ids:
      return "subject-ids";
    case ChannelKind::flow_errors:
      return "flow-errors";
    case ChannelKind::listing:
      return "listing";
    case ChannelKind::change_feed:
      return "change-feed";
    case ChannelKind::deposit_results:
      return "deposit-results";
    case ChannelKind::exports:
      return "exports";
    case ChannelKind::sign_in_mail:
      return "sign-in-mail";
    case ChannelKind::mailed_code:
      return "mailed-code";
    case ChannelKind::link:
      return "link";
    case ChannelKind::choices:
      return "choices";
    case ChannelKind::request_results:
      return "request-results";
    case ChannelKind::notices:
      return "notices";
    case ChannelKind::custody:
      return "custody";
    case ChannelKind::receipts:
      return "receipts";
    case ChannelKind::audit:
      return "audit";
    case ChannelKind::log:
      return "log";
    case ChannelKind::destination:
      return "destination";
    case ChannelKind::browser_origin:
      return "browser-origin";
    case ChannelKind::published_port:
      return "published-port";
    case ChannelKind::workload_host:
      return "workload-host";
    case ChannelKind::workload_audit:
      return "workload-audit";
    case ChannelKind::workload_staff:
      return "workload-staff";
    case ChannelKind::administrators:
      return "administrators";
    case ChannelKind::workload_logs:
      return "workload-logs";
    case ChannelKind::workload_status:
      return "workload-status";
    case ChannelKind::query:
      return "query";
    case ChannelKind::count:
      return "count";
    case ChannelKind::record_ids:
      return "record-ids";
    case ChannelKind::shared_exports:
      return "shared-exports";
    case ChannelKind::file_link:
      return "file-link";
    case ChannelKind::references:
      return "references";
    case ChannelKind::mirror:
      return "mirror";
    case ChannelKind::escrow:
      return "escrow";
    case ChannelKind::missing_parent:
      return "missing-parent";
    case ChannelKind::parent_status:
      return "parent-status";
  }
  return {};
}

// NOLINTNEXTLINE(readability-function-size): one switch makes the compiler demand a case for each kind
std::string describe(const Plan& plan, const Channel& channel) {
  const std::string flow = channel.flow ? plan.flows[*channel.flow].name : "";
  const std::string collection = channel.collection ? plan.collections[*channel.collection].name : "";
  switch (channel.kind) {
    case ChannelKind::fields:
      return fmt::format("receives fields by flow '{}'", flow);
    case ChannelKind::lookup:
      return fmt::format("finds people by flow '{}'", flow);
    case ChannelKind::query:
      return "queries " + describe_grant(plan, plan.flows[*channel.flow].queries[channel.endpoint], flow);
    case ChannelKind::count:
      return "receives exact counts of " + describe_grant(plan, plan.flows[*channel.flow].counts[channel.endpoint], flow);
    case ChannelKind::record_ids:
      return fmt::format("receives the ids of the people in the records of flow '{}'", flow);
    case ChannelKind::references:
      return fmt::format("sees from the log entries or counts of flow '{}' whom the records of '{}' reference", flow,
                         collection);
    case ChannelKind::shared_exports:
      return "passes on other people's exports, with the records that a person shares with them";
    case ChannelKind::file_link:
      return fmt::format("downloads a file, from any country, if they hold its link: flow '{}' makes {}", flow,
                         describe_links(plan, plan.flows[*channel.flow]));
    case ChannelKind::module_output:
      return fmt::format("receives the output of the module of flow '{}'", flow);
    case ChannelKind::aggregate:
      return fmt::format("receives aggregates by flow '{}'", flow);
    case ChannelKind::module_log:
      return fmt::format("reads the log of the module of flow '{}'", flow);
    case ChannelKind::record_keys:
      return fmt::format("receives the record keys of '{}' by flow '{}'", collection, flow);
    case ChannelKind::deposit_times:
      return fmt::format("receives the exact deposit times of '{}' by flow '{}'", collection, flow);
    case ChannelKind::subject_ids:
      return fmt::format("receives the ids of the people whom flow '{}' finds", flow);
    case ChannelKind::flow_errors:
      return fmt::format("sees from the errors of flow '{}' whether an id is known, restricted or excluded", flow);
    case ChannelKind::listing:
      return fmt::format("lists the ids of the subjects in '{}'", collection);
    case ChannelKind::change_feed:
      return fmt::format("sees whose records change in '{}', and when", collection);
    case ChannelKind::deposit_results:
      return fmt::format("sees from its deposits into '{}' whether an id, a key or a value is stored", collection);
    case ChannelKind::missing_parent:
      return fmt::format("sees from its deposits into '{}' whether a record of '{}' exists",
                         plan.collections[channel.endpoint].name, collection);
    case ChannelKind::parent_status:
      return fmt::format("sees from the records of '{}' in flow '{}' whether their parents in '{}' still exist", plan.collections[channel.endpoint].name, flow,
                         collection);
    case ChannelKind::exports:
      return "passes on subjects' exports, with everything in the clear";
    case ChannelKind::sign_in_mail:
    case ChannelKind::mailed_code:
      return describe_sign_in_channel(plan, channel);
    case ChannelKind::link:
      return "gets links to subjects' My data pages, which show everything in the clear";
    case ChannelKind::choices:
      return "reads and changes subjects' choices, and lifts restrictions";
    case ChannelKind::request_results:
      return "sees from restrictions, objections and erasures whether an id is known, and what a legal hold keeps. "
             "An erasure's receipt also shows which recipients were notified, and their outcomes";
    case ChannelKind::notices:
      return fmt::format("is notified when a person whose data it received by flow '{}' is erased", flow);
    case ChannelKind::custody:
      return "holds the vault and its keys";
    case ChannelKind::escrow:
      return fmt::format(
          "holds one share of the key to the escrowed backups, which {} can open together. Restrictions and "
          "suspensions "
          "do not reach a copy, and erased people stay in it until the next fetch{}",
          describe_keyholders(plan), describe_snapshots(plan));
    case ChannelKind::receipts:
      return "reads the private parts of its own log entries";
    case ChannelKind::audit:
      return std::string("reads the private parts of all log entries, which link each person's entries by a pseudonym") +
             (plan.mail_sign_in ? " and confirm an address for which it requests a sign-in code" : "");
    case ChannelKind::destination:
    case ChannelKind::browser_origin:
    case ChannelKind::published_port:
    case ChannelKind::workload_host:
    case ChannelKind::workload_audit:
    case ChannelKind::workload_logs:
    case ChannelKind::workload_staff:
    case ChannelKind::administrators:
    case ChannelKind::workload_status:
      return describe_workload_channel(plan, channel);
    case ChannelKind::mirror:
    case ChannelKind::log:
      break;
  }
  return channel.kind == ChannelKind::mirror ? describe_mirror(plan) : describe_log(plan);
}

bool closes_on_suspension(Channel::Kind kind) {
  switch (kind) {
    case ChannelKind::fields:
    case ChannelKind::lookup:
    case ChannelKind::module_output:
    case ChannelKind::aggregate:
    case ChannelKind::module_log:
    case ChannelKind::record_keys:
    case ChannelKind::deposit_times:
    case ChannelKind::subject_ids:
    case ChannelKind::flow_errors:
    case ChannelKind::listing:
    case ChannelKind::change_feed:
    case ChannelKind::exports:
    case ChannelKind::sign_in_mail:
    case ChannelKind::mailed_code:
    case ChannelKind::link:
    case ChannelKind::choices:
    case ChannelKind::receipts:
    case ChannelKind::audit:
    case ChannelKind::destination:
    case ChannelKind::browser_origin:
    case ChannelKind::published_port:
    case ChannelKind::workload_audit:
    case ChannelKind::workload_logs:
    case ChannelKind::workload_staff:
    case ChannelKind::workload_status:
    case ChannelKind::query:
    case ChannelKind::count:
    case ChannelKind::record_ids:
    case ChannelKind::shared_exports:
    case ChannelKind::file_link:
    case ChannelKind::references:
    case ChannelKind::parent_status:
    case ChannelKind::escrow:  // Fetches stop, but the keyholder keeps its copy.
      return true;
    case ChannelKind::missing_parent:
    case ChannelKind::administrators:
    case ChannelKind::workload_host:
    case ChannelKind::deposit_results:
    case ChannelKind::request_results:
    case ChannelKind::notices:
    case ChannelKind::mirror:
    case ChannelKind::custody:
    case ChannelKind::log:
      return false;
  }
  return true;
}

bool closes_on_restriction(const Plan& plan, const Channel& channel) {
  if (channel.kind == ChannelKind::listing) return true;
  // A module's log keeps what it read before the restriction.
  if (!channel.flow || channel.kind == ChannelKind::flow_errors || channel.kind == ChannelKind::notices ||
      channel.kind == ChannelKind::module_log || channel.kind == ChannelKind::parent_status) {
    return false;
  }
  const Flow& flow = plan.flows[*channel.flow];
  return !flow.legal_hold && !flow.shows_own_data() && !flow.with;
}

bool is_logged_per_subject(Channel::Kind kind) {
  switch (kind) {
    case ChannelKind::fields:
    case ChannelKind::lookup:
    case ChannelKind::module_output:
    case ChannelKind::record_keys:
    case ChannelKind::deposit_times:
    case ChannelKind::subject_ids:
    case ChannelKind::exports:
    case ChannelKind::sign_in_mail:
    case ChannelKind::link:
    case ChannelKind::query:
    case ChannelKind::record_ids:
      return true;
    case ChannelKind::mailed_code:  // The log cannot tell such a party's sign-in from the person's own.
    case ChannelKind::file_link:  // The link is logged, but not who uses it.
    case ChannelKind::count:
    case ChannelKind::references:  // The entry names the referenced person, but the field is the other subject's.
    case ChannelKind::shared_exports:
    case ChannelKind::aggregate:
    case ChannelKind::module_log:
    case ChannelKind::flow_errors:
    case ChannelKind::listing:
    case ChannelKind::change_feed:
    case ChannelKind::deposit_results:
    case ChannelKind::choices:
    case ChannelKind::request_results:
    case ChannelKind::notices:
    case ChannelKind::mirror:
    case ChannelKind::custody:
    case ChannelKind::escrow:
    case ChannelKind::receipts:
    case ChannelKind::audit:
    case ChannelKind::log:
    case ChannelKind::destination:
    case ChannelKind::browser_origin:
    case ChannelKind::published_port:
    case ChannelKind::workload_host:
    case ChannelKind::workload_audit:
    case ChannelKind::workload_logs:
    case ChannelKind::workload_staff:
    case ChannelKind::administrators:
    case ChannelKind::workload_status:
    case ChannelKind::missing_parent:
    case ChannelKind::parent_status:
      return false;
  }
  return false;
}

bool returns_own_data(const Plan& plan, const Channel& channel) {
  if (!channel.collection) return false;
  return std::ranges::all_of(plan.collections[*channel.collection].depositors,
                             [&](PartyIndex depositor) { return depositor == channel.to; });
}

bool returns_own_data(const Plan& plan, const Channel& channel, const Datum& datum) {
  const bool is_of_person = datum.kind == Datum::Kind::subject_id || datum.kind == Datum::Kind::activity;
  return !(channel.kind == ChannelKind::deposit_results && is_of_person) && returns_own_data(plan, channel);
}

bool has_other_source(const Plan& plan, PartyIndex party) {
  return has_other_depositor(plan, party) ||
         std::ranges::any_of(plan.served_by, [&](PartyIndex serving) { return serving != party; });
}

std::vector<Channel> channels_of_release(const Plan& plan, FlowIndex flow, std::optional<CollectionIndex> page_of,
                                         bool found) {
  std::vector<Channel> out;
  list_flow_channels(plan, flow, out);
  std::erase_if(out, [&](const Channel& channel) {
    if (channel.kind == ChannelKind::lookup || channel.kind == ChannelKind::subject_ids) return !found;
    if (channel.kind == ChannelKind::query || channel.kind == ChannelKind::record_ids) return true;
    if (channel.kind == ChannelKind::references) return true;
    if (channel.collection)
      return channel.collection != page_of || !plan.collections[*page_of].has_depositor(*channel.to);
    return !is_logged_per_subject(channel.kind);
  });
  return out;
}

std::string_view use_of(const Plan& plan, const Channel& channel) {
  if (channel.flow) return plan.flows[*channel.flow].use;
  if (is_sign_in_channel(channel)) return "essential.service.authentication";
  if (!channel.workload) return {};
  const Workload& workload = plan.workloads[*channel.workload];
  if (channel.kind == ChannelKind::destination) return workload.destinations[channel.endpoint].use;
  if (const BrowserOrigin* origin = browser_origin_of(plan, channel)) return origin->use;
  if (channel.kind == ChannelKind::published_port) return workload.ports[channel.endpoint].use;
  if (channel.kind == ChannelKind::workload_logs && workload.logs) return workload.logs->use;
  if (channel.kind == ChannelKind::workload_staff && workload.staff) return workload.staff->use;
  if (channel.kind == ChannelKind::administrators) return "essential.service.operations";
  return {};
}

}  // namespace holdfast::agreement
