// Adoption of an agreement, and the status.
#include <algorithm>
#include <bit>
#include <boost/json.hpp>

#include "agreement/agreement.h"
#include "agreement/checks/decisions.h"
#include "agreement/signing/succession.h"
#include "analysis/compare.h"
#include "base/errors.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/priority.h"
#include "ledger/governance/custody_json.h"
#include "sealed/own_jail.h"
#include "sealed/ring/layout.h"
#include "storage/shared.h"
#include "trustee/custody/documents.h"
#include "trustee/files/uploads.h"
#include "trustee/governance/consequences.h"
#include "trustee/governance/ends.h"
#include "trustee/governance/governance.h"
#include "trustee/governance/orders.h"
#include "trustee/governance/unfit.h"
#include "trustee/impl.h"
#include "trustee/upkeep/key_monitor.h"
#include "trustee/upkeep/recovered_rights.h"
#include "trustee/upkeep/whole.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/write/lookup_index.h"
#include "trustee/write/record_schema.h"
#include "vault/index/lookup_index.h"
#include "vault/index/queries.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace json = boost::json;

namespace {

/// Of what a caller sent: damage in it is the caller's error and not ours, and what is stored here is sound.
template <class T>
Result<T> of_caller(Result<T> judged) {
  if (!judged && judged.error().code == Code::corrupt) judged.error().code = Code::invalid;
  return judged;
}

/// Can copies made under `before` hold something that `after` no longer gives, or gives differently?
bool outdates_copies(const agreement::PlanPtr& before, const agreement::PlanPtr& after) {
  return std::ranges::any_of(analysis::compare(analysis::analyse(before), analysis::analyse(after)),
                             [](const analysis::Change& each) { return each.kind >= analysis::Change::Kind::alters; });
}

/// Keeps out values that an adoption's new types cannot read, because its count may have passed their subject already.
class RetypingGuard {
 public:
  explicit RetypingGuard(Trustee::Impl& self) : self_(self) {}
  RetypingGuard(const RetypingGuard&) = delete;
  RetypingGuard& operator=(const RetypingGuard&) = delete;
  ~RetypingGuard() {
    if (is_active_) static_cast<void>(self_.refresh_schema(*self_.state->active()->plan));  // The next sweep retries.
  }

  Result<void> begin(const agreement::Plan& in_force, const agreement::Plan& next) {
    Retyping retyping;
    for (const agreement::Collection& collection : in_force.collections) {
      auto fields = find_retyped(*self_.declared(), next, collection.tag);
      if (!fields.empty()) retyping.emplace(collection.tag, std::move(fields));
    }
    is_active_ = !retyping.empty();
    return is_active_ ? declare_schema(self_, in_force, retyping) : Result<void>();
  }

 private:
  Trustee::Impl& self_;
  bool is_active_ = false;
};

std::size_t count_unfinished_erasures(const Trustee::Impl& impl) {
  const std::size_t logged = impl.state->ledger([](const ledger::Ledger& l) { return l.erasures_unfinished().size(); });
  return logged + impl.unlogged_erasures().size();
}

}  // namespace

Result<std::string> Trustee::Impl::find_pack(const agreement::PackReference& pack) const {
  if (pack.hash) {
    HF_TRY(auto kept, store.get_blob(agreement_blob(*pack.hash)));
    if (kept) return std::move(*kept);
  }
  if (options.packs) return options.packs(pack);
  return fail(Code::not_found, "rules.missing", pack.name, "no rule packs are installed here");
}

Result<void> Trustee::Impl::check_decided(const agreement::Plan* in_force, const agreement::Plan& next,
                                          std::string_view text) const {
  return options.is_trial ? Result<void>() : agreement::check_decided(in_force, next, text, options.packs);
}

Task<Adoption> Governance::adopt(Caller caller, std::string text, bool confirmed) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<Adoption> {
    if (caller.kind != Caller::Kind::party) {
      return fail(Code::refused, "caller.party", "", "only a party can submit an agreement, not a subject");
    }
    HF_TRY(const Note note, Note::parse(text));
    const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
    HF_TRY(const agreement::PlanPtr proposed, agreement::compile(note.text, packs));
    // Whoever verifies holds the log against the key that its agreement names, for as long as its entry stands.
    if (proposed->log && *proposed->log != impl_->log().key()) {
      return fail(Code::invalid, "agreement.log.other", "log",
                  "the log key in the agreement differs from this server's, which is " + impl_->log().key().text() +
                      ". A successor adopts such a version with 'holdfast takeover'; for a new key of your own, use "
                      "'holdfast agreement adopt --offline'");
    }
    Migrations& migrations = impl_->role.leader().migrations;
    const auto adopting = migrations.begin_adoption();
    const auto now = impl_->state->active();
    const agreement::Plan& in_force = now ? *now->plan : *proposed;
    if (now) {
      if (const auto who = impl_->party(*now, caller); !who) {
        impl_->refuse(caller, "adopt", {}, who.error());
        return std::unexpected<Error>(who.error());
      }
    }
    if (now && now->plan->hash == proposed->hash) {
      return fail(Code::conflict, "agreement.version.stale", proposed->agreement, "this agreement is already in force");
    }
    if (agreement::new_gap(in_force, *proposed)) {
      return fail(Code::invalid, "agreement.gap.running", "gap",
                  "a running server has lost no entries; remove 'gap' from this version");
    }
    const auto judged = of_caller(agreement::check_quorum(in_force, *proposed, note));
    if (!judged) {
      Error refusal = judged.error();
      if (is_wrong_signature(refusal)) refusal.code = Code::refused;  // tampered with: that goes on record
      impl_->refuse(caller, "adopt", {}, refusal);
      return std::unexpected<Error>(judged.error());
    }
    HF_CHECK(impl_->check_decided(now ? now->plan.get() : nullptr, *proposed, note.text));
    Consequences consequences;
    RetypingGuard guard(*impl_);
    if (now) {
      HF_CHECK(guard.begin(*now->plan, *proposed));
      HF_TRY(consequences, count_consequences(*impl_, workloads_->snapshots(), *now->plan, *proposed));
      const auto fits = check_fit(*proposed, consequences.converted);
      HF_CHECK(keep_refused(impl_->store, fits ? std::string() : text));
      HF_CHECK(fits);
      if (!confirmed) HF_CHECK(require_harmless(consequences));
    }
    // Counted refusals belong to the version under which they were refused.
    impl_->role.leader().refusals->flush();
    HF_TRY(evidence::AgreementAdopted event, adoption_of(in_force, *proposed, note));
    HF_CHECK(store_agreement(impl_->store, *proposed, text, packs));

    evidence::Entry entry;
    entry.agreement = proposed->version;
    entry.party = caller.name;
    entry.event = std::move(event);
    HF_TRY(const auto appended, impl_->log().append_and_wait(std::move(entry)));
    // The agreement is in force: what fails here the next sweep tries again.
    static_cast<void>(impl_->refresh_lookups());
    migrations.convert_types();
    if (now && impl_->changes.followed() && outdates_copies(now->plan, proposed)) impl_->changes.invalidate();
    if (!now) {
      // A crash before this is mended by the next start, which binds what is not bound.
      HF_CHECK(bind_history(impl_->store, *impl_->vault, impl_->log()));
      HF_CHECK(impl_->append_now(
          impl_->own_name(),
          evidence::ServerStarted{impl_->options.binary, impl_->options.software, agreement::kRulesRevision}));
    }
    impl_->role.leader().backups.expect();
    return Adoption{appended.index, consequences_json(consequences)};
  });
}

Result<std::string> Trustee::status(const Caller& caller) const {
  HF_TRY(const auto active, impl_->active());
  HF_TRY(const auto who, impl_->party(*active, caller));
  const agreement::Plan& plan = *active->plan;
  const agreement::Role role = plan.parties[who].role;
  if (role == agreement::Role::operator_) {
    HF_TRY(const std::string orders, orders_json(*impl_));
    json::value shown = json::parse(orders);
    add_mapping_json(shown.as_object(), *impl_);
    add_mirror_fault(shown.as_object(), *impl_, false);
    return json::serialize(shown);
  }
  // What everybody can read in the evidence is told to each party.
  if (role != agreement::Role::trustee && role != agreement::Role::overseer) return orders_json(*impl_);
  json::object out;
  if (const auto now_ready = ready(); !now_ready) out["not-ready"] = now_ready.error().text();  // before all else
  add_recovery_json(out, *impl_, role == agreement::Role::trustee);
  if (role == agreement::Role::trustee) add_mirror_json(out, *impl_);
  add_mirror_fault(out, *impl_, role == agreement::Role::trustee);
  out["agreement"] = plan.agreement;
  out["version"] = plan.version;
  out["hash"] = to_hex(plan.hash.view());
  json::array warnings;
  for (const auto& objection : plan.objections) warnings.emplace_back(objection.finding.text());
  if (!warnings.empty()) out["warnings"] = std::move(warnings);
  json::array undecided;
  for (const auto& each : agreement::list_undecided(plan, impl_->options.packs)) undecided.emplace_back(each.text());
  if (!undecided.empty()) out["undecided"] = std::move(undecided);
  out["log"] = json::object{
      {"origin", impl_->log().key().name()}, {"key", impl_->log().key().text()}, {"entries", impl_->log().size()}};
  if (!plan.witnesses.empty()) out["witnesses-needed"] = plan.witnesses.text();
  json::array witnesses;
  for (const evidence::WitnessStanding& each : this->witnesses()) {
    json::object one{{"witness", each.name}, {"url", each.url}, {"entries", each.size}};
    if (each.behind) one["behind-since"] = to_rfc3339(*each.behind);
    if (!each.problem.empty()) one["problem"] = each.problem;
    witnesses.push_back(std::move(one));
  }
  if (!witnesses.empty()) out["witnesses"] = std::move(witnesses);
  const UnixMillis now = impl_->clock.now();
  if (json::array ends = ends_json(plan, now); !ends.empty()) out["ends"] = std::move(ends);
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const auto& [name, value] : ledger::custody_json(ledger, now)) out[name] = value;
    json::array limits, flows, suspended = suspensions_json(ledger, now);
    if (!suspended.empty()) out["suspended"] = std::move(suspended);
    if (json::array emergencies = emergencies_json(ledger, now); !emergencies.empty()) {
      out["emergencies"] = std::move(emergencies);
    }
    if (json::array tickets = tickets_json(ledger, now, false); !tickets.empty()) out["tickets"] = std::move(tickets);
    add_notices_json(out, ledger, now);
    for (const auto& budget : ledger.budgets(now)) {
      limits.push_back(json::object{{"limit", budget.limit},
                                    {"text", budget.text},
                                    {"amount", budget.amount},
                                    {"spent", budget.spent},
                                    {"renews", to_rfc3339(budget.renews_at)}});
    }
    for (const auto& tally : ledger.tallies()) {
      flows.push_back(json::object{{"flow", tally.flow},
                                   {"to", tally.to},
                                   {"version", tally.agreement},
                                   {"releases", tally.releases},
                                   {"bytes", tally.bytes},
                                   {"contained", tally.contained},
                                   {"last", to_rfc3339(tally.last)}});
    }
    out["limits"] = std::move(limits);
    out["flows"] = std::move(flows);
  });
  out["erasures-unfinished"] = count_unfinished_erasures(*impl_);
  if (json::value* const rows = out.if_contains("snapshots")) snapshots().add_to_status(rows->as_array());
  if (const std::string failure = impl_->role.leader().sweeper.failure(); !failure.empty())
    out["sweep-failed"] = failure;
  impl_->role.leader().backups.add_status(out, role == agreement::Role::trustee);
  const TrustedClock::View time = impl_->clock.look();
  json::object told{{"time", to_rfc3339(time.now)}, {"machine", to_rfc3339(time.shown)}};
  for (const ClockNotice& notice : impl_->clock_notices()) told[notice.name] = notice.what;
  out["clock"] = std::move(told);
  json::array dropped;
  for (const DroppedCollection& each : impl_->declared()->dropped) {
    if (each.ends() < time.lived) continue;
    dropped.push_back(json::object{{"collection", each.last.name}, {"held-until", to_rfc3339(each.ends())}});
  }
  if (!dropped.empty()) out["dropped"] = std::move(dropped);
  if (json::array lookups = lookups_json(impl_->vault->lookups().index_status()); !lookups.empty()) {
    out["lookups"] = std::move(lookups);
  }
  if (json::array indexes = indexes_json(impl_->vault->queries().record_index_status()); !indexes.empty())
    out["indexes"] = std::move(indexes);
  if (storage::shared(impl_->store)) out["servers"] = servers();
  json::object storage;
  for (const auto& [name, value] : impl_->store.statistics()) storage[name] = value;
  out["storage"] = std::move(storage);
  if (impl_->options.keys) impl_->options.keys->add_status(out);
  return json::serialize(out);
}

std::vector<Trustee::Budget> Trustee::budgets() const {
  std::vector<Budget> out;
  if (!has_agreement()) return out;
  const UnixMillis now = impl_->clock.now();
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (auto& budget : ledger.budgets(now)) out.push_back({std::move(budget.limit), budget.amount, budget.spent});
  });
  return out;
}

std::vector<std::pair<std::string, std::uint64_t>> Trustee::statistics() const {
  auto out = impl_->store.statistics();
  if (impl_->options.keys) impl_->options.keys->add_statistics(out);
  const auto& modules = impl_->options.sealed;
  const std::uint32_t layers = modules ? sealed::own_jail_layers(modules->pool.program).value_or(0) : 0;
  out.emplace_back("sealed_unavailable", layers == 0 || (modules->pool.required_layers & ~layers) != 0 ? 1 : 0);
  out.emplace_back("sealed_layers_missing", std::popcount(sealed::ring::kAllLayers & ~layers));
  add_index_statistics(impl_->vault->lookups().index_status(), out);
  const vault::RecordIndexStatus records = impl_->vault->queries().record_index_status();
  out.emplace_back("record_indexes_pending",
                   std::ranges::count(records.indexes, false, &std::pair<std::string, bool>::second));
  out.emplace_back("record_indexes_failed", records.problem.empty() ? 0 : 1);
  out.emplace_back("uploaded_files_missing", const_cast<Trustee*>(this)->uploads().missing_files());
  out.emplace_back("recovery_unsettled", is_recovery_unsettled(*impl_) ? 1 : 0);
  out.emplace_back("evidence_waiting", impl_->log().waiting());
  const auto subject_index = impl_->role.leader().subject_index->status();
  out.emplace_back("subject_index_unindexed", subject_index.unindexed_entries);
  out.emplace_back("subject_index_repairs_waiting", subject_index.repairs_waiting);
  out.emplace_back("subject_index_repairs_done", subject_index.repairs_done);
  out.emplace_back("subject_index_failing", subject_index.is_failing ? 1 : 0);
  out.emplace_back("erasures_waiting", impl_->role.leader().erasures.waiting());
  const TrustedClock::View time = impl_->clock.look();
  out.emplace_back("erasures_unfinished", count_unfinished_erasures(*impl_));
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    out.emplace_back("suspensions", std::ranges::count_if(ledger.suspensions(time.now), [](const auto& each) {
                       return each.says.does == ledger::Order::Does::suspend;
                     }));
    std::uint64_t open = 0, unreviewed = 0;
    for (const auto& each : ledger.emergencies()) {
      const bool stands = each.stands(ledger.time(time.now));
      open += stands ? 1 : 0;
      unreviewed += !stands && each.reviewed_at == 0 ? 1 : 0;
    }
    out.emplace_back("emergencies_open", open);
    out.emplace_back("emergencies_unreviewed", unreviewed);
    const auto tickets = ledger.tickets();
    const UnixMillis at = ledger.time(time.now);
    out.emplace_back("tickets_open",
                     std::ranges::count_if(tickets, [at](const auto& each) { return each.stands(at); }));
    out.emplace_back("tickets_waiting",
                     std::ranges::count_if(tickets, [at](const auto& each) { return each.waits(at); }));
    std::uint64_t overdue = 0;
    for (const ledger::NoticeBacklog& each : ledger.notices().backlogs(at)) overdue += each.overdue;
    out.emplace_back("notices_overdue", overdue);
    const json::object custody = ledger.plan() ? ledger::custody_json(ledger, at) : json::object();
    const auto is_overdue = [](const json::value& holder) { return json_member(holder, "overdue") == true; };
    out.emplace_back("escrow_copies_overdue", std::ranges::count_if(json_items(custody, "keyholders"), is_overdue));
  });
  const auto active = impl_->state->active();
  out.emplace_back("agreement_objections", active ? active->plan->objections.size() : 0);
  out.emplace_back("clock_doubted", time.doubt == TrustedClock::Doubt::none ? 0 : 1);
  out.emplace_back("log_ahead_seconds", impl_->log_ahead(time.now) / 1000);
  impl_->role.leader().backups.add_statistics(out);
  out.emplace_back("sweep_failed", impl_->role.leader().sweeper.failure().empty() ? 0 : 1);
  return out;
}

}  // namespace holdfast::trustee
