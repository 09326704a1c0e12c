#include "audit/report/counter.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "base/plain.h"
#include "ledger/governance/conditions.h"
#include "ledger/governance/delegations.h"
#include "ledger/subjects/disclosed.h"
#include "ledger/subjects/mail_sign_in.h"

namespace holdfast::report {

using namespace evidence;

namespace {

constexpr std::size_t kRowsMax = 16'384;  // of a table; what is beyond it is counted in not_listed
constexpr UnixMillis kHour = 3'600'000;
constexpr UnixMillis kNever = std::numeric_limits<UnixMillis>::min();

/// {"profile":{"email":"token"}} as items, with the categories that `plan` gives the fields.
std::vector<Item> items_of(const std::string& gives, const agreement::Plan* plan) {
  std::vector<Item> out;
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(gives, wrong);
  const boost::json::object* collections = wrong ? nullptr : parsed.if_object();
  if (!collections) return out;
  for (const auto& [collection, fields] : *collections) {
    const auto found = plan ? plan->find_collection(std::string_view(collection)) : std::nullopt;
    const agreement::Collection* const declared = found ? &plan->collections[*found] : nullptr;
    if (!fields.is_object()) continue;
    for (const auto& [field, form] : fields.get_object()) {
      Item item{collection, field, {}, form.is_string() ? std::string(form.get_string()) : "?"};
      if (declared) {
        for (const agreement::Field& each : declared->fields) {
          if (each.name == item.field) item.category = each.category;
        }
        if (declared->key == item.field) item.category = declared->key_category;
      }
      out.push_back(std::move(item));
    }
  }
  return out;
}

/// The ticket that an order is about: "approve ticket 1041 of flow support …".
std::optional<std::uint64_t> ticket_in(std::string_view order) {
  constexpr std::string_view kTicket = " ticket ";
  const std::size_t at = order.find(kTicket);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view rest = order.substr(at + kTicket.size());
  std::uint64_t out = 0;
  const auto read = std::from_chars(rest.data(), rest.data() + rest.size(), out);
  return read.ec == std::errc() ? std::optional(out) : std::nullopt;
}

template <class Row>
void stretch(Row& row, UnixMillis at) {
  if (row.trace.entries.count() == 0) row.first = row.last = at;
  row.first = std::min(row.first, at);
  row.last = std::max(row.last, at);
}

Disclosure::Learned learned_of(const agreement::Plan& plan, const agreement::Datum& datum) {
  using Kind = agreement::Datum::Kind;
  Item item{{}, {}, std::string(category_of(plan, datum)), datum.form.text()};
  if (datum.kind == Kind::field || datum.kind == Kind::key) {
    const agreement::Collection& collection = plan.collections[datum.collection];
    item.collection = collection.name;
    item.field = datum.kind == Kind::key ? *collection.key : collection.fields[datum.field].name;
  }
  return {name_of(plan, datum), std::move(item)};
}

}  // namespace

std::uint64_t& Days::of(UnixMillis at) {
  const auto day =
      static_cast<std::int32_t>(std::chrono::floor<std::chrono::days>(std::chrono::milliseconds(at)).count());
  if (!list_.empty() && list_.back().first == day) return list_.back().second;
  const auto place = std::lower_bound(list_.begin(), list_.end(), std::pair(day, std::uint64_t{0}));
  if (place != list_.end() && place->first == day) return place->second;
  return list_.insert(place, {day, 0})->second;
}
void Days::add(UnixMillis at, std::uint64_t count) { of(at) += count; }
void Days::raise(UnixMillis at, std::uint64_t value) {
  std::uint64_t& held = of(at);
  held = std::max(held, value);
}

Counter::Counter(const Options& options, Report& report)
    : options_(options), report_(report), wanted_(options.wanted.begin(), options.wanted.end()) {
  Rights& rights = report.rights;
  rights.exported = traced("exported");
  rights.restricted = traced("restricted");
  rights.unrestricted = traced("unrestricted");
  rights.objected = traced("objected");
  rights.consented = traced("consented");
  rights.withdrawn = traced("choice-withdrawn");
  report_.sign_ins = {traced("party-signed-in"), traced("subject-signed-in")};
  rights.asked = traced("erasure-asked");
  rights.done = traced("erasure-done");
}

Trace Counter::traced(std::string figure) const {
  const bool wanted = wanted_.contains(figure);
  return {std::move(figure), {}, wanted};
}

void Counter::note(Trace& trace, const Heard& heard) {
  trace.entries.add(heard.index);
  trace.withheld = trace.withheld || heard.entry.is_withheld();
  if (trace.wanted && options_.on_wanted) options_.on_wanted(heard.index, heard.entry);
}

void Counter::enter(const agreement::PlanPtr& plan) {
  plan_ = plan;
  flow_rows_.clear();
  report_.agreement = plan->agreement;
  report_.subjects_country = plan->subjects_country;
  report_.trustee = plan->parties[plan->trustee()].name;
  report_.home = plan->home_name;
  for (agreement::PartyIndex party = 0; party < plan->parties.size(); ++party) {
    parties_[plan->parties[party].name] = describe_party(*plan, party);
  }
  add_channels(*plan);
  add_assurances(*plan);
}

void Counter::add_channels(const agreement::Plan& plan) {
  if (newest_at_ < options_.period.from) {  // The earlier versions ended before the period.
    report_.channels.clear();
    channels_.clear();
    // Administrators keep their access beyond their version, until the mirror confirms its end.
    auto administered = std::exchange(report_.exposure, {}).administered;
    report_.exposure.administered = std::move(administered);
  }
  report_.exposure.add(plan);
  for (StandingChannel& each : standing_channels(plan)) {
    const Party party = each.party.value_or(Party{});
    const std::string key = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", party.name, party.legal_name,
                                        fmt::join(party.countries, ","), party.abroad, party.safeguard, each.does);
    const auto [place, fresh] = channels_.try_emplace(key, report_.channels.size());
    if (fresh) {
      report_.channels.push_back(std::move(each));
      continue;
    }
    StandingChannel& known = report_.channels[place->second];
    known.carries.merge(each.carries);
    if (known.agreements.back() != plan.version) known.agreements.push_back(plan.version);
  }
}

template <class Rows, class Make>
std::optional<std::size_t> Counter::party_row(const Heard& heard, const std::string& figure, Rows& rows,
                                              const Make& make) {
  const auto party = parties_.find(heard.entry.party);
  if (const auto known = party_rows_.find(figure); known != party_rows_.end()) {
    for (const std::size_t row : known->second) {
      if (party == parties_.end() || rows[row].party.standing() == party->second.standing()) return row;
    }
  }
  if (rows.size() == kRowsMax) {
    ++report_.not_listed;
    return std::nullopt;
  }
  std::vector<std::size_t>& known = party_rows_[figure];
  known.push_back(rows.size());
  make(traced(known.size() == 1 ? figure : fmt::format("{}#{}", figure, known.size())), party_of(heard.entry.party));
  return known.back();
}

void Counter::count_disclosure(const Heard& heard, std::string_view channel, const std::string& figure,
                               std::optional<std::size_t> flow) {
  auto place = disclosures_.find(figure);
  if (place == disclosures_.end()) {
    auto disclosed = plan_ && channel == "file-link" ? ledger::disclosed_by_links(*plan_, heard.entry) : std::nullopt;
    if (plan_ && !disclosed) disclosed = ledger::disclosed_by(*plan_, heard.entry);
    if (!disclosed || disclosed->besides.empty()) return;
    if (report_.disclosures.size() == kRowsMax) {
      ++report_.not_listed;
      return;
    }
    Disclosure fresh;
    fresh.trace = traced(figure);
    fresh.party = describe_party(*plan_, disclosed->to);
    fresh.channel = channel;
    fresh.flow = flow;
    fresh.agreement = plan_->version;
    for (const agreement::Datum& datum : disclosed->besides) fresh.learned.push_back(learned_of(*plan_, datum));
    place = disclosures_.emplace(figure, report_.disclosures.size()).first;
    report_.disclosures.push_back(std::move(fresh));
  }
  Disclosure& row = report_.disclosures[place->second];
  stretch(row, heard.entry.at);
  note(row.trace, heard);
  if (const Pseudonym* const subject = heard.entry.subject()) row.subjects.add(subjects_.of(*subject));
}

/// What the limits have spent at the end of an hour in which something happened.
void Counter::sample(const ledger::Ledger& ledger) {
  const UnixMillis at = newest_at_;
  const agreement::PlanPtr& plan = ledger.plan();
  if (!plan || !options_.period.holds(at) || report_.limits_withheld) return;
  const auto budgets = ledger.budgets(at);
  for (std::size_t i = 0; i < budgets.size(); ++i) {
    const auto& budget = budgets[i];
    if (budget.spent == 0) continue;
    const auto [row, fresh] = limits_.try_emplace(budget.limit + " " + budget.text, report_.limits.size());
    if (fresh) {
      LimitUse use{budget.limit, budget.text, budget.amount, plan->limits[i].rolling, {}, {}, 0, 0};
      for (const agreement::Flow& flow : plan->flows) {
        const bool limited = std::find(flow.limits.begin(), flow.limits.end(), i) != flow.limits.end();
        if (limited || flow.misses == i) use.flows.push_back(flow.name);
      }
      report_.limits.push_back(std::move(use));
    }
    LimitUse& use = report_.limits[row->second];
    use.days.raise(at, budget.spent);
    if (budget.spent > use.highest) {
      use.highest = budget.spent;
      use.highest_at = at;
    }
  }
}

void Counter::on_entry(std::uint64_t index, const Entry& entry, const ledger::Ledger& before) {
  if (newest_at_ != kNever && entry.at / kHour != newest_at_ / kHour) sample(before);
  if (before.plan() && before.plan() != plan_ && newest_at_ < options_.period.until) enter(before.plan());
  if (std::exchange(emergencies_changed_, false)) follow_emergencies(before);
  if (ticket_changed_) follow_ticket(before);
  if (const UnixMillis end = options_.period.until; newest_at_ < end && entry.at >= end) add_custody(before, end);
  if (newest_at_ == kNever) report_.evidence_from = entry.at;
  newest_at_ = std::max(newest_at_, entry.at);
  if (entry.is_withheld() && entry.at < options_.period.until) {
    report_.limits_withheld = true;
    report_.limits.clear();
  }
  const Heard heard{index, entry, options_.period.holds(entry.at), before};
  if (heard.within) {
    if (!report_.first_entry) report_.first_entry = index;
    report_.last_entry = index;
    ++report_.entries;
  }
  std::visit([&](const auto& event) { count(heard, event); }, entry.event);
}

Flow* Counter::flow_of(const Entry& entry, const std::string& name, const std::string& to, const std::string& gives) {
  const auto is_it = [&](const Flow& row) {
    return row.agreement == entry.agreement && row.to == to && row.gives == gives && row.name == name;
  };
  if (const auto found = flow_rows_.find(name); found != flow_rows_.end() && is_it(report_.flows[found->second])) {
    return &report_.flows[found->second];
  }
  auto found = std::find_if(report_.flows.begin(), report_.flows.end(), is_it);
  if (found == report_.flows.end()) {
    if (report_.flows.size() == kRowsMax) {
      ++report_.not_listed;
      return nullptr;
    }
    Flow row;
    // One that differs from the agreement, which is a violation, is told apart from the right one.
    std::string figure = fmt::format("flow:{}@{}", name, entry.agreement);
    const auto same = std::count_if(report_.flows.begin(), report_.flows.end(), [&](const Flow& other) {
      return other.name == name && other.agreement == entry.agreement;
    });
    if (same > 0) figure += fmt::format("#{}", same + 1);
    row.contained = traced("contained:" + figure.substr(figure.find(':') + 1));
    row.trace = traced(std::move(figure));
    row.name = name;
    row.to = to;
    row.party = party_of(to);
    row.gives = gives;
    row.agreement = entry.agreement;
    row.items = items_of(gives, plan_.get());
    if (const auto declared = plan_ ? plan_->find_flow(name) : std::nullopt) {
      const agreement::Flow& flow = plan_->flows[*declared];
      row.use = flow.use;
      for (const auto limit : flow.limits) row.limits.push_back(plan_->limits[limit].text);
      if (flow.size_max_bytes) row.limits.push_back(counted(*flow.size_max_bytes, "byte", "bytes") + " per release");
      if (flow.aggregate) row.limits.push_back(flow.aggregate->privacy());
    }
    report_.flows.push_back(std::move(row));
    found = report_.flows.end() - 1;
  }
  flow_rows_[name] = static_cast<std::size_t>(found - report_.flows.begin());
  return &*found;
}

template <class Release>
Flow* Counter::count_release(const Heard& heard, const Release& released) {
  if (!heard.within) return nullptr;
  Flow* const row = flow_of(heard.entry, released.flow, released.to, released.gives);
  if (!row) return nullptr;
  stretch(*row, heard.entry.at);
  note(row->trace, heard);
  row->releases += 1;
  row->bytes += released.size_bytes;
  row->days.add(heard.entry.at, 1);
  return row;
}

void Counter::count(const Heard& heard, const Released& released) {
  if (!heard.entry.is_withheld()) ticket_changed_ = released.ticket;
  Flow* const row = count_release(heard, released);
  if (!row) return;
  row->records += released.records;
  row->subjects.add(subjects_.of(released.subject));
  if (released.linked && !released.reference) {
    count_disclosure(heard, "file-link",
                     fmt::format("file-link{}:{}", row->trace.figure.substr(row->trace.figure.find(':')),
                                 fmt::join(*released.linked, "+")),
                     static_cast<std::size_t>(row - report_.flows.data()));
  }
  if (!released.lookup && !released.collection && !released.query && !released.reference && !released.file) return;
  const std::string_view channel = released.reference ? "reference"
                                   : released.file    ? (released.link ? "file-link" : "file")
                                   : released.query   ? "query"
                                   : released.lookup  ? "lookup"
                                                      : "page";
  std::string figure = std::string(channel) + row->trace.figure.substr(row->trace.figure.find(':'));
  if (released.lookup) figure += fmt::format(":{}", fmt::join(*released.lookup, "+"));
  for (const auto* part : {&released.collection, &released.query, &released.reference, &released.file}) {
    if (*part) figure += ":" + **part;
  }
  if (released.reference && released.link) figure += ":link";
  count_disclosure(heard, channel, figure, static_cast<std::size_t>(row - report_.flows.data()));
}

void Counter::count(const Heard& heard, const AggregateReleased& released) {
  Flow* const row = count_release(heard, released);
  if (!row) return;
  row->sums = true;
  row->groups += released.groups;
}

void Counter::count(const Heard& heard, const RunFailed& failed) {
  const auto declared = plan_ ? plan_->find_flow(failed.flow) : std::nullopt;
  if (!heard.within || !declared) return;
  const agreement::Flow& flow = plan_->flows[*declared];
  Flow* const row = flow_of(heard.entry, flow.name, plan_->parties[flow.to].name, flow.gives_json);
  if (!row) return;
  if (row->releases == 0) stretch(*row, heard.entry.at);
  note(row->contained, heard);
}

void Counter::count(const Heard& heard, const ModuleLogRead& read) {
  upkeep(heard,
         fmt::format("of '{}', {}, to {}", read.module, counted(read.size_bytes, "byte", "bytes"), heard.entry.party));
}

/// Beside the refusals, for it is the same to whoever reads of it: somebody asked, and was given nothing.
void Counter::count(const Heard& heard, const LookupMissed& missed) {
  count(heard, Refused{"find", missed.flow, "vault.find.none", 1});
}

void Counter::count(const Heard& heard, const QueryAnswered& answered) {
  const auto declared = plan_ ? plan_->find_flow(answered.flow) : std::nullopt;
  if (!heard.within || !declared) return;
  const agreement::Flow& flow = plan_->flows[*declared];
  Flow* const row = flow_of(heard.entry, flow.name, plan_->parties[flow.to].name, flow.gives_json);
  if (!row) return;
  if (row->releases == 0) stretch(*row, heard.entry.at);
  const std::string_view channel = answered.is_count() ? "count" : "empty-query";
  const std::string figure =
      fmt::format("{}{}:{}", channel, row->trace.figure.substr(row->trace.figure.find(':')), answered.query);
  count_disclosure(heard, channel, figure, static_cast<std::size_t>(row - report_.flows.data()));
}

void Counter::count(const Heard& heard, const HoldPlaced& placed) {
  count_deposit(heard, report_.handled, "held", placed.collection, placed.records);
}

void Counter::count(const Heard& heard, const Refused& refused) {
  if (!heard.within || ledger::conditions::is_condition(refused)) return;
  const std::string figure =
      fmt::format("refused:{}:{}:{}:{}", heard.entry.party, refused.operation, refused.flow, refused.reason);
  const auto place = party_row(heard, figure, report_.refusals, [&](Trace trace, Party party) {
    Refusal row;
    row.trace = std::move(trace);
    row.party = std::move(party);
    row.operation = refused.operation;
    row.flow = refused.flow;
    row.reason = refused.reason;
    if (const auto declared = plan_ ? plan_->find_flow(refused.flow) : std::nullopt) {
      row.use = plan_->flows[*declared].use;
      std::set<std::string> categories;
      for (const Item& item : items_of(plan_->flows[*declared].gives_json, plan_.get()))
        categories.insert(item.category);
      row.categories.assign(categories.begin(), categories.end());
    }
    report_.refusals.push_back(std::move(row));
  });
  if (!place) return;
  Refusal& row = report_.refusals[*place];
  stretch(row, heard.entry.at);
  note(row.trace, heard);
  row.requests += refused.count;
  row.days.add(heard.entry.at, refused.count);
}

void Counter::count_deposit(const Heard& heard, std::vector<Deposit>& rows, std::string_view what,
                            const std::string& collection, std::uint64_t records) {
  if (!heard.within) return;
  const std::string figure = fmt::format("{}:{}:{}", what, collection, heard.entry.party);
  const auto place = party_row(heard, figure, rows, [&](Trace trace, Party party) {
    rows.push_back({std::move(trace), collection, std::move(party), 0, 0, 0, std::string(what)});
  });
  if (!place) return;
  Deposit& row = rows[*place];
  stretch(row, heard.entry.at);
  note(row.trace, heard);
  row.records += records;
}

void Counter::count(const Heard& heard, const Deposited& deposited) {
  count_deposit(heard, report_.deposits, "deposited", deposited.collection, deposited.records);
}
void Counter::count(const Heard& heard, const RecordCorrected& corrected) {
  count_deposit(heard, report_.handled, "corrected", corrected.collection, 1);
}
void Counter::count(const Heard& heard, const RecordRemoved& removed) {
  count_deposit(heard, report_.handled, "removed", removed.collection, 1);
}
void Counter::count(const Heard& heard, const SubjectsListed& listed) {
  count_deposit(heard, report_.handled, "listed", listed.collection, listed.subjects);
}

void Counter::count(const Heard& heard, const RetentionSwept& swept) {
  if (!heard.within) return;
  const std::string figure = "retention:" + swept.collection;
  if (report_.sweeps.size() == kRowsMax && !sweeps_.contains(figure)) {
    ++report_.not_listed;
    return;
  }
  const auto [place, fresh] = sweeps_.try_emplace(figure, report_.sweeps.size());
  if (fresh) report_.sweeps.push_back({traced(figure), swept.collection, 0, 0});
  Sweep& row = report_.sweeps[place->second];
  note(row.trace, heard);
  row.records += swept.records;
  row.subjects += swept.subjects;
}

void Counter::count(const Heard& heard, const AgreementAdopted& adopted) {
  if (heard.entry.at >= options_.period.until || report_.adoptions.size() == kRowsMax) return;
  report_.adoptions.push_back({heard.index, heard.entry.at, adopted.name, to_hex(adopted.document.view()),
                               heard.entry.party, adopted.version, adopted.signed_by, false, heard.within});
}

void Counter::count(const Heard& heard, const SubjectExported& exported) {
  if (!heard.within) return;
  note(report_.rights.exported, heard);
  report_.rights.export_bytes += exported.size_bytes;
  if (heard.entry.party == "subject") return;
  count_disclosure(heard, "exports", fmt::format("exports:{}@{}", heard.entry.party, heard.entry.agreement), {});
  auto& rows = report_.rights.passed_on;
  const auto place = party_row(heard, "exported:" + heard.entry.party, rows, [&](Trace trace, Party party) {
    rows.push_back({std::move(trace), std::move(party), 0, {}});
  });
  if (!place) return;
  PassedOn& row = rows[*place];
  note(row.trace, heard);
  row.bytes += exported.size_bytes;
  row.subjects.add(subjects_.of(exported.subject));
}
void Counter::count(const Heard& heard, const SubjectRestricted&) {
  if (heard.within) note(report_.rights.restricted, heard);
}
void Counter::count(const Heard& heard, const SubjectUnrestricted&) {
  if (heard.within) note(report_.rights.unrestricted, heard);
}
void Counter::count(const Heard& heard, const SubjectObjected&) {
  if (heard.within) note(report_.rights.objected, heard);
}
void Counter::count(const Heard& heard, const SubjectConsented&) {
  if (heard.within) note(report_.rights.consented, heard);
}
void Counter::count(const Heard& heard, const ChoiceWithdrawn&) {
  if (heard.within) note(report_.rights.withdrawn, heard);
}

void Counter::count(const Heard& heard, const SessionOpened& opened) {
  if (!heard.within) return;
  const bool is_of_subject = !opened.key && heard.entry.has_private_members();
  note(is_of_subject ? report_.sign_ins.subjects : report_.sign_ins.parties, heard);
  if (!is_of_subject || opened.how != "link") return;
  count_disclosure(heard, "link", fmt::format("link:{}@{}", heard.entry.party, heard.entry.agreement), {});
}

void Counter::count(const Heard& heard, const SignInMailed& mailed) {
  if (!heard.within || ledger::is_mailed_to_nobody(heard.entry)) return;
  count_disclosure(heard, "sign-in-mail", fmt::format("sign-in-mail:{}@{}", mailed.to, heard.entry.agreement), {});
}

void Counter::count(const Heard& heard, const ErasureAsked& asked) {
  if (!heard.within) return;
  note(report_.rights.asked, heard);
  if (open_.try_emplace(asked.subject, report_.rights.erasures.size()).second) {
    report_.rights.erasures.push_back({heard.index, heard.entry.at, {}, 0});
  }
}

void Counter::count(const Heard& heard, const ErasureDone& done) {
  if (heard.within) note(report_.rights.done, heard);
  const auto asked = open_.find(done.subject);
  if (asked == open_.end()) return;
  report_.rights.erasures[asked->second].done_entry = heard.index;
  report_.rights.erasures[asked->second].done_at = heard.entry.at;
  open_.erase(asked);
}

void Counter::upkeep(const Heard& heard, std::string text) {
  if (!heard.within) return;
  if (report_.upkeep.size() == kRowsMax) {
    ++report_.not_listed;
    return;
  }
  report_.upkeep.push_back(
      {heard.index, heard.entry.at, std::string(heard.entry.kind()), std::move(text), report_.trustee});
}
void Counter::count(const Heard& heard, const ServerStarted& started) {
  if (started.is_restored() && report_.restores.size() < kRowsMax) {
    report_.restores.push_back({heard.index, heard.entry.at});
  }
  upkeep(heard, fmt::format("{}, binary SHA-256 {}", started.software, to_hex(started.binary.view())));
}
void Counter::count(const Heard& heard, const RootKeyRotated& rotated) {
  upkeep(heard, fmt::format("from {} to {}, the keys of {} rewrapped", rotated.from, rotated.to,
                            counted(rotated.subjects, "subject", "subjects")));
}
void Counter::count(const Heard& heard, const BackupTaken& taken) {
  upkeep(heard, fmt::format("of the log at {}, and the data that it refers to", counted(taken.size, "entry", "entries")));
}
void Counter::count(const Heard& heard, const CertificateUsed& used) {
  upkeep(heard, fmt::format("of {}, serial number {}, valid from {}, SHA-256 {}", heard.entry.party, used.serial,
                            to_rfc3339(used.issued), to_hex(used.certificate.view())));
}

void Counter::count(const Heard& heard, const JobStarted& started) {
  upkeep(heard,
         fmt::format("flow {} runs module {} over all subjects", started.flow, to_hex(started.run.module.view())));
}
void Counter::count(const Heard& heard, const JobFinished& finished) {
  upkeep(heard, fmt::format("job {} made {} from {} of {}; it stays in custody", finished.started, finished.product,
                            counted(finished.records, "record", "records"),
                            counted(finished.subjects, "subject", "subjects")));
}
void Counter::count(const Heard& heard, const JobFailed& failed) {
  upkeep(heard, fmt::format("job {} failed: {}", failed.started, failed.reason));
}
void Counter::count(const Heard& heard, const JobCancelled& cancelled) {
  upkeep(heard, fmt::format("job {} was cancelled", cancelled.started));
}

/// The order and the keys that signed it, with the names of staff unless they are withheld.
static std::string order_text(const Entry& entry, const OrderGiven& given) {
  const auto names =
      entry.is_withheld() ? std::vector<std::string>() : given.staff.value_or(std::vector<std::string>());
  auto name = names.begin();
  const auto next_name = [&] { return name == names.end() ? std::string() : " (" + to_plain(*name++) + ")"; };
  std::string out = given.order + (given.name_salt ? next_name() : "") + ", by order of ";
  for (const std::string& key : given.signed_by) {
    if (&key != &given.signed_by.front()) out += ", ";
    out += ledger::is_staff_key(key) ? ledger::short_key(key) + next_name() : key.substr(0, key.find('+'));
  }
  return out;
}

void Counter::count(const Heard& heard, const OrderGiven& given) {
  ticket_changed_ = ticket_in(given.order);
  // Tickets have a table of their own, but it names only parties.
  if (ticket_changed_ && !heard.entry.has_private_members()) return;
  upkeep(heard, order_text(heard.entry, given));
  emergencies_changed_ = true;
}
void Counter::count(const Heard& heard, const EmergencyEnded& ended) {
  upkeep(heard, fmt::format("flow {} is closed again", ended.flow));
}

void Counter::count(const Heard& heard, const TicketAsked& asked) {
  ticket_changed_ = asked.ticket.value_or(heard.index);
}
void Counter::count(const Heard&, const TicketEnded& ended) { ticket_changed_ = ended.ticket; }

void Counter::count(const Heard& heard, const NoticesAcknowledged& acknowledged) {
  upkeep(heard, heard.entry.is_withheld()
                    ? fmt::format("by {}; the number is not known without the private parts", heard.entry.party)
                    : fmt::format("{} by {}", acknowledged.notices, heard.entry.party));
}

void Counter::count(const Heard& heard, const NoticesReported& reported) {
  const std::string claim = fmt::format("{}, as claimed by {}", reported.outcome, heard.entry.party);
  upkeep(heard, heard.entry.is_withheld() ? claim : fmt::format("{} {}", reported.erasures.size(), claim));
}

void Counter::follow_ticket(const ledger::Ledger& ledger) {
  const auto* const each = ledger.ticket(*std::exchange(ticket_changed_, std::nullopt));
  if (!each || each->asked_at >= options_.period.until) return;
  if (each->until <= options_.period.from) {
    // While it waited it could have lasted into the period.
    std::erase_if(report_.tickets, [&](const Ticket& row) { return row.number == each->number; });
    return;
  }
  Ticket row{each->number,
             each->flow,
             each->party,
             each->purpose,
             std::string(each->state_at(newest_at_)),
             each->asked_at,
             each->until,
             {},
             {},
             each->subjects,
             each->subjects_most,
             each->releases};
  if (each->answer) {
    row.signed_by = each->answer->signed_by;
    row.reason = each->answer->says.reason;
  }
  const auto known = std::ranges::lower_bound(report_.tickets, row.number, {}, &Ticket::number);
  const bool is_known = known != report_.tickets.end() && known->number == row.number;
  if (each->is_for_staff()) row.staff = staff_ticket(*each, is_known ? &*known : nullptr);
  row.is_for_code = each->opens() == agreement::TicketFor::code;
  if (is_known) {
    row.reads = known->reads;
    *known = std::move(row);
  } else if (report_.tickets.size() < kRowsMax) {
    report_.tickets.insert(known, std::move(row));
  } else {
    ++report_.not_listed;
  }
}

void Counter::follow_emergencies(const ledger::Ledger& ledger) {
  for (const auto& each : ledger.emergencies()) {
    const auto known = std::ranges::find(report_.emergencies, each.opened.entry, &Emergency::entry);
    if (each.opened.since >= options_.period.until || each.until <= options_.period.from) {
      // One that was closed before its end may have ended before the period after all.
      if (known != report_.emergencies.end()) report_.emergencies.erase(known);
      continue;
    }
    Emergency row{each.opened.entry, each.flow(), each.opened.says.reason, to_hex(each.opened.order.view()),
                  each.opened.since, each.until,  each.opened.signed_by,   each.releases,
                  each.reviewed_by,  each.review};
    if (known != report_.emergencies.end()) {
      *known = std::move(row);
    } else if (report_.emergencies.size() < kRowsMax) {
      report_.emergencies.push_back(std::move(row));
    } else {
      ++report_.not_listed;
    }
  }
}

Party Counter::party_of(std::string_view name) const {
  const auto found = parties_.find(std::string(name));
  if (found != parties_.end()) return found->second;
  Party unknown;
  unknown.name = name;
  return unknown;
}

void Counter::on_end(const ledger::Ledger& ledger) {
  if (newest_at_ == kNever) return;
  sample(ledger);
  if (ledger.plan() && ledger.plan() != plan_ && newest_at_ < options_.period.until) enter(ledger.plan());
  report_.evidence_until = newest_at_;
  for (Adoption& adoption : report_.adoptions) {
    for (const auto& right : ledger.adoptions()) {
      if (right.version == adoption.version && right.at == adoption.at &&
          to_hex(right.document.view()) == adoption.sha256) {
        adoption.in_force = true;
      }
    }
  }
  // Of those before the period, the one in force when it began is of interest, and no other.
  auto& adoptions = report_.adoptions;
  const auto begun = std::find_if(adoptions.rbegin(), adoptions.rend(),
                                  [](const Adoption& each) { return !each.within && each.in_force; });
  const auto kept = begun == adoptions.rend() ? std::optional<std::uint64_t>() : begun->entry;
  std::erase_if(adoptions, [&](const Adoption& each) { return !each.within && each.entry != kept; });
  add_traffic();
  add_recipients();
  add_ends();
  end_custody(ledger);
  follow_emergencies(ledger);
  if (ticket_changed_) follow_ticket(ledger);
  // Another agreement ends tickets without an entry about them.
  for (const auto& each : ledger.tickets()) {
    if (!std::ranges::binary_search(report_.tickets, each.number, {}, &Ticket::number)) continue;
    ticket_changed_ = each.number;
    follow_ticket(ledger);
  }
  for (Ticket& each : report_.tickets) {
    if (each.until <= newest_at_ && each.state != "refused") each.state = "ended";
  }
}

void Counter::add_ends() {
  if (!plan_) return;
  const UnixMillis end = std::min(options_.period.until, newest_at_);
  const auto add = [&](const char* what, const std::string& name, const std::optional<agreement::Until>& until) {
    if (until) report_.ends.push_back({what, name, until->text(), until->ends() <= end});
  };
  add("agreement", plan_->agreement, plan_->until);
  for (const agreement::Flow& flow : plan_->flows) add("flow", flow.name, flow.until);
}

}  // namespace holdfast::report
