// Sums over all subjects leave for a party, with noise, by a flow of the agreement. The same eight steps as for one
// subject (disclose.cc); the limit is the flow's privacy budget, and one release within a window spends it whole.
#include "disclosure/aggregate.h"

#include "trustee/held.h"
#include "trustee/read/reads.h"
#include "trustee/read/release.h"

namespace holdfast::trustee {
namespace {

using Table = AggregateTables::Table;

/// Steps 1 to 3. Nothing has been read and nothing is spent.
struct AskedForAll : FlowAccess {
  /// Set: the budget is spent, on these figures, and they may be told again.
  std::optional<Hash> released{};
};

std::optional<ledger::Ledger::Aggregated> window_of(const Trustee::Impl& self, const std::string& flow) {
  return self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.aggregated(flow, self.clock.now()); });
}

Result<AskedForAll> ask(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name) {
  HF_TRY(FlowAccess access, authorise(self, caller, flow_name, FlowOperation::aggregate, std::nullopt));
  // 3. limit: on other terms than those of the agreement in force nothing is told again, which step 7 says
  AskedForAll out{std::move(access)};
  if (const auto before = window_of(self, flow_name)) out.released = before->digest;
  return out;
}

/// Adds one subject's records to the sums.
Result<void> add_subject(const Trustee::Impl& self, const vault::Subject& subject,
                         const agreement::Collection& collection, disclosure::Aggregator& sums) {
  std::vector<ByteView> values;
  sums.begin_subject();
  const auto read = read_held(*self.vault, self.clock, subject, Holding(collection), [&](const Held& held) {
    if (held.is_on_hold()) return true;
    values.clear();
    for (const std::uint32_t tag : sums.fields()) {
      const Bytes* stored = held.record.find(tag);
      values.push_back(stored ? ByteView(*stored) : ByteView());
    }
    sums.add(values);
    return true;
  });
  HF_CHECK(read);
  return sums.end_subject();
}

/// Steps 4 and 5: reads all subjects that may be read, and makes the table.
Result<disclosure::Aggregator::Table> add_up(const Trustee::Impl& self, const AskedForAll& asked) {
  const agreement::Plan& plan = *asked.active->plan;
  const agreement::Collection& collection = plan.collections[asked.flow().reads.front().collection];
  disclosure::Aggregator sums(plan, asked.flow());

  // 4. read
  HF_CHECK(visit_subjects(*self.vault, self.stopping, [&](const vault::Subject& subject) {
    return self.may_use(asked.flow(), subject) ? add_subject(self, subject, collection, sums) : Result<void>();
  }));

  // 5. form: bounds, sums, noise
  return sums.finish();
}

/// Steps 4 to 6, the table in custody so that it can be told again; or the one that is there. On a job thread.
Result<Table> table_of(Trustee::Impl& self, const AskedForAll& asked) {
  const std::string& flow = asked.flow().name;
  if (asked.released) return self.role.leader().aggregate_tables->get(flow, *asked.released);
  HF_TRY(auto made, add_up(self, asked));

  // 6. inspect: what a group of few would tell, the noise has hidden; what is left to hold is the size
  if (made.json.size() > AggregateTables::kTableBytesMax) {
    return fail(Code::exhausted, "aggregate.large", flow,
                "this release would be larger than the " + std::to_string(AggregateTables::kTableBytesMax) +
                    " bytes allowed for one release; group by fewer fields");
  }
  Salted proof = salted(made.json);
  Table table{std::move(proof.salt), proof.digest, std::move(made.json), made.groups};
  HF_CHECK(self.role.leader().aggregate_tables->put(flow, table));
  return table;
}

Result<Prepared> prepare_sums(Trustee::Impl& self, const Caller& caller, const AskedForAll& asked) {
  const agreement::Flow& flow = asked.flow();
  HF_TRY(Table table, table_of(self, asked));
  evidence::AggregateReleased event{flow.name,
                                    asked.active->plan->parties[flow.to].name,
                                    flow.gives_json,
                                    table.groups,
                                    table.digest,
                                    table.json.size(),
                                    {}};
  if (!asked.released) event.spent = evidence::PrivacySpent{flow.aggregate->delta_text, flow.aggregate->epsilon};
  Prepared out;
  out.formed.payload = std::move(table.json);
  out.formed.salt = std::move(table.salt);
  out.entry = self.entry(*asked.active, caller.name, std::move(event));
  return out;
}

/// The turn lasts until the table's entry is logged, so that no second table replaces it before then.
Task<Disclosure> aggregate_once(Trustee::Impl& self, const Caller& caller, const std::string& flow,
                                std::atomic<bool>& is_aggregating) {
  const auto give_back = [](std::atomic<bool>* flag) { *flag = false; };
  std::unique_ptr<std::atomic<bool>, decltype(give_back)> turn(nullptr, give_back);
  const auto work = [&]() -> Result<Prepared> {
    HF_TRY(AskedForAll asked, ask(self, caller, flow));
    if (!asked.released) {
      if (is_aggregating.exchange(true)) {
        return fail(Code::unavailable, "aggregate.busy", flow,
                    "another aggregate is being computed, and only one runs at a time; try again shortly", 2);
      }
      turn.reset(&is_aggregating);
      HF_TRY(asked, ask(self, caller, flow));  // who had the turn before may have released them
    }
    return prepare_sums(self, caller, asked);
  };
  HF_CO_TRY(Prepared prepared, co_await await_long_job(self.long_jobs, work));
  HF_CO_TRY(Disclosure out, co_await Exit::release(self, prepared));
  if (const auto window = window_of(self, flow)) out.renews_at = window->until;
  co_return out;
}

}  // namespace

Task<Disclosure> Reads::aggregate(Caller caller, std::string flow) {
  for (Attempts attempts(*impl_, caller, "aggregate", flow);;) {
    auto out = co_await aggregate_once(*impl_, caller, flow, is_aggregating_);
    if (out || !attempts.should_retry(out.error())) co_return out;
  }
}

}  // namespace holdfast::trustee
