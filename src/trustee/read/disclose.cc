// Data leaves for a party by a flow of the agreement. Read from ask() to the end: it is the border. What lies between
// reading and inspecting where a flow runs a sealed module is in run_module.cc.
#include "base/json.h"
#include "base/near.h"
#include "trustee/held.h"
#include "trustee/read/devices.h"
#include "trustee/read/reads.h"
#include "trustee/read/referenced_people.h"
#include "trustee/read/release.h"
#include "trustee/read/view.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {

Result<agreement::FlowIndex> find_flow(const agreement::Plan& plan, agreement::PartyIndex party,
                                       const std::string& name) {
  const auto found = plan.find_flow(name);
  if (found && plan.flows[*found].to == party) return *found;
  std::vector<std::string_view> own;
  std::string list;
  for (const agreement::Flow& flow : plan.flows) {
    if (flow.to != party) continue;
    own.push_back(flow.name);
    list += (list.empty() ? "" : ", ") + flow.name;
  }
  const std::string& who = plan.parties[party].name;
  const std::string where = plan.agreement + " version " + std::to_string(plan.version);
  if (found) {
    return fail(Code::refused, "flow.party", name,
                where + " declares this flow to " + plan.parties[plan.flows[*found].to].name + ", not to " + who);
  }
  const std::string hint = did_you_mean(name, own);
  return fail(Code::refused, "flow.unknown", name,
              where + " declares no such flow to " + who + " (declared: " + (list.empty() ? "none" : list) + ")" +
                  (hint.empty() ? "." : hint) +
                  " To add a flow, declare its recipient, use and forms in an agreement that the parties sign");
}

bool is_overtaken(const Error& error) {
  return ledger::is_overtaken(error) || is_missing_product(error) || sealed::is_not_loaded(error) ||
         error.slug == kReferenceChanged;
}

Result<void> check_size(const agreement::Flow& flow, std::uint64_t size_bytes) {
  if (flow.size_max_bytes && size_bytes > *flow.size_max_bytes) {
    return fail(Code::refused, "limit.size", flow.name,
                "this release would be larger than the " + std::to_string(*flow.size_max_bytes) +
                    " bytes the agreement allows this flow");
  }
  return {};
}

Result<Prepared> with_entry(const Trustee::Impl& self, const Caller& caller, const Asked& asked, Disclosure disclosure,
                            Devices& devices, std::uint64_t records) {
  const agreement::Flow& flow = asked.flow();
  HF_CHECK(check_size(flow, disclosure.payload.size()));
  HF_TRY(auto told_of, devices.take());
  Salted proof = salted(disclosure.payload);
  disclosure.salt = std::move(proof.salt);
  if (flow.erase_within) disclosure.pseudonym = asked.subject.pseudonym();
  const std::size_t size_bytes = disclosure.payload.size();
  // Moving an entry costs about as much as building it, so it is built in place.
  Prepared out{
      std::move(disclosure), self.entry(*asked.active, caller.name, {}), {}, flow.witnessed ? asked.active : nullptr};
  out.entry.at = asked.now;  // tells a leader how old it is; the log sets its own time
  auto& event = out.entry.event.emplace<evidence::Released>();
  event.flow = flow.name;
  event.to = asked.active->plan->parties[flow.to].name;
  event.subject = asked.subject.pseudonym();
  event.gives = flow.gives_json;
  event.records = records;
  event.digest = proof.digest;
  event.size_bytes = size_bytes;
  event.devices = std::move(told_of);
  event.ticket = asked.ticket;
  return out;
}

namespace {

namespace asio = boost::asio;

/// Step 4 to 6 for one collection: opens, decrypts, forms and inspects; appends `"name":…`. Answers the records given.
Result<std::uint64_t> form_collection(const Trustee::Impl& self, const vault::Subject& subject,
                                      const agreement::Plan& plan, agreement::CollectionIndex index,
                                      const disclosure::RecordFormer& former, UnixMillis now, Devices& devices,
                                      ReferencedPeople& people, Disclosure& out) {
  const agreement::Collection& collection = plan.collections[index];
  std::string& json = out.payload;
  const std::size_t start = json.size();
  if (json.size() > 1) json.push_back(',');
  append_json_string(json, collection.name);
  json.push_back(':');
  if (collection.append_only()) json.push_back('[');
  std::uint64_t given = 0;
  Result<void> formed;
  HF_CHECK(read_held(*self.vault, self.clock, subject, Holding(collection), [&](const Held& held) {
    if (!people.allows(collection, held.referenced)) return true;
    if (given++ > 0) json.push_back(',');
    formed = people.form(json, collection, former, held.id, held.record, held.referenced, now);
    devices.add(index, held.record, held.id);
    out.version = held.version;
    return formed.has_value();
  }));
  if (!formed) return tl::unexpected<Error>(std::move(formed).error());
  if (collection.append_only()) {
    json.push_back(']');
  } else if (given == 0) {
    json.resize(start);
  }
  return given;
}

}  // namespace

Result<Asked> ask(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                  const std::string& subject_id, std::optional<std::uint64_t> ticket) {
  HF_TRY(auto active, self.active());
  const agreement::Plan& plan = *active->plan;

  // 1. who
  HF_TRY(const auto party, self.party(*active, caller));

  // 2. plan
  HF_TRY(const auto index, find_flow(plan, party, flow_name));
  if (plan.flows[index].makes) {
    return fail(
        Code::refused, "flow.job", flow_name,
        "this flow makes a product from all subjects' data, which stays in custody; it releases nothing. The trustee "
        "can start it: holdfast job start " +
            flow_name);
  }
  switch (plan.flows[index].kind) {
    case agreement::Flow::Kind::gives:
    case agreement::Flow::Kind::run:
      break;
    case agreement::Flow::Kind::aggregate:
      return fail(
          Code::refused, "flow.kind", flow_name,
          "this flow releases only aggregates, not the data of a single subject; request it without a subject (GET "
          "/v1/flows/" +
              flow_name + "/aggregate, or holdfast get " + flow_name + ")");
  }

  HF_CHECK(self.clock.known());
  HF_CHECK(self.has_witnesses(*active, plan.flows[index]));

  // 3. limit: refuses early; the log holds the entry against the limits once more, in order, before it gets its place
  const UnixMillis now = self.clock.now();
  if (!plan.flows[index].request) ticket.reset();
  auto opened = self.vault->open(subject_id);
  if (opened && opened->is_hold()) {
    const auto hold =
        plan.flows[index].legal_hold ? self.vault->lifecycle().read_hold(*opened) : vault::unknown_subject();
    if (!hold) opened = tl::unexpected<Error>(hold.error());
  }
  Result<void> allowed;
  if (opened) {
    allowed = self.state->ledger(
        [&](const ledger::Ledger& ledger) { return ledger.may_release(index, opened->pseudonym(), 1, now, ticket); });
    // This costs a read of the store, so a request that is allowed asks it only if it finds no record.
    const auto known = allowed ? Result<void>() : self.require_known(opened->locker(), opened->pseudonym());
    if (!known) opened = tl::unexpected<Error>(known.error());
  }
  if (!opened) {  // whether somebody is there is something, too
    HF_CHECK(self.state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
      HF_CHECK(ledger.by_ticket(index, ticket, now));
      HF_CHECK(ledger.may_flow(index, now));
      return ledger.has_room(index, now, ticket);
    }));
  }
  HF_TRY(vault::Subject subject, std::move(opened));
  HF_CHECK(std::move(allowed));
  return Asked{std::move(active), index, subject_id, std::move(subject), now, ticket};
}

Result<Prepared> form_release(const Trustee::Impl& self, const Caller& caller, const Asked& asked) {
  const agreement::Plan& plan = *asked.active->plan;
  const agreement::Flow& flow = asked.flow();

  // 4. read, 5. form, 6. inspect
  Disclosure out;
  out.payload.reserve(512);
  out.payload.push_back('{');
  Devices devices(plan, flow, asked.subject);
  ReferencedPeople people(self, flow);
  std::uint64_t records = 0;
  for (std::size_t i = 0; i < flow.gives.size(); ++i) {
    HF_TRY(const auto given, form_collection(self, asked.subject, plan, flow.gives[i].collection,
                                             asked.active->formers[asked.index][i], asked.now, devices, people, out));
    records += given;
  }
  out.payload.push_back('}');
  if (records == 0) {
    HF_CHECK(self.require_known(asked.subject.locker(), asked.subject.pseudonym()));
    return fail(Code::not_found, "vault.record.unknown", "",
                "this subject has no records in the collections that the flow releases");
  }
  if (flow.gives.size() != 1) out.version.reset();
  if (out.version) out.view = view_of(plan, flow, flow.gives.front());
  auto prepared = with_entry(self, caller, asked, std::move(out), devices, records);
  if (prepared) HF_CHECK(people.add_entries(asked, *prepared));
  return prepared;
}

namespace {

Task<evidence::Appended> record_with_references(Trustee::Impl& self, Prepared& prepared) {
  if (!self.role.is_leader()) {  // The session then forwards the request.
    co_return fail(Code::refused, "cluster.entry", "", "the leader handles requests that name several people");
  }
  std::vector<Prepared*> one(1, &prepared);
  auto answers = co_await record_releases(self, std::move(one));
  co_return std::move(answers.front());
}

}  // namespace

Task<evidence::Appended> record_release(Trustee::Impl& self, Prepared& prepared) {
  return prepared.references.empty() ? self.append(std::move(prepared.entry)) : record_with_references(self, prepared);
}

namespace {

bool runs_module(const Result<Asked>& asked) { return asked && asked->flow().runs_module(); }

/// Steps 4 to 6, of a flow that runs no module.
Result<Prepared> form(const Trustee::Impl& self, const Caller& caller, const Result<Asked>& asked,
                      const std::optional<RecordsWanted>& wanted) {
  if (!asked) return tl::unexpected<Error>(asked.error());
  return wanted ? form_page(self, caller, *asked, *wanted) : form_release(self, caller, *asked);
}

/// Step 8: what the log has taken goes out; of a run that was contained, only that it was.
Result<Disclosure> released(Prepared&& prepared, const evidence::Appended& appended) {
  if (prepared.contained) return tl::unexpected<Error>(*std::move(prepared.contained));
  prepared.disclosure.receipt = appended.index;
  return std::move(prepared.disclosure);
}

}  // namespace

Task<Disclosure> Reads::disclose(Caller caller, std::string flow, std::string subject,
                                 std::optional<RecordsWanted> wanted, std::optional<std::uint64_t> ticket) {
  for (int tries = 1;; ++tries) {
    Result<Prepared> prepared;
    std::vector<Asked> to_run;
    const auto read = [&] {
      auto asked = ask(*impl_, caller, flow, subject, ticket);
      if (wanted || !runs_module(asked)) {
        prepared = form(*impl_, caller, asked, wanted);
      } else {
        to_run.push_back(std::move(*asked));
      }
      return !to_run.empty();
    };
    if (impl_->readers.is_remote()) {
      co_await impl_->readers.run(read);
    } else {
      read();
    }
    if (!to_run.empty()) {
      auto of_one = co_await run_module(*impl_, caller, std::move(to_run));
      prepared = std::move(of_one.front());
    }
    if (!prepared) {
      if (is_overtaken(prepared.error()) && tries < kTriesMax) continue;
      impl_->refuse(caller, "disclose", flow, prepared.error());
      co_return tl::unexpected<Error>(std::move(prepared).error());
    }
    // 7. record
    const auto appended = co_await record_release(*impl_, *prepared);
    // 8. release
    if (appended && prepared->witnessed) HF_CO_CHECK(co_await impl_->seen(prepared->witnessed, appended->index));
    if (appended) co_return released(std::move(*prepared), *appended);
    if (is_overtaken(appended.error()) && tries < kTriesMax) continue;
    impl_->refuse(caller, "disclose", flow, appended.error());
    co_return tl::unexpected<Error>(appended.error());
  }
}

namespace {

/// One of a batch, while it is under way.
struct InBatch {
  std::string subject;
  Result<Prepared> prepared;
};

/// Steps 1 to 6 of all. Modules run many at a time, and no more, so that a batch's records are not all in memory.
Async<std::vector<InBatch>> prepare_batch(Trustee::Impl& self, const Caller& caller, const std::string& flow,
                                          std::vector<std::string> subjects, std::optional<std::uint64_t> ticket) {
  constexpr std::size_t kRunsAtOnce = 64;
  std::vector<InBatch> out;
  out.reserve(subjects.size());
  std::vector<Asked> waiting;
  std::vector<std::size_t> item_of_waiting;
  const auto read = [&] {
    for (std::size_t i = out.size(); i < subjects.size() && waiting.size() < kRunsAtOnce; ++i) {
      auto asked = ask(self, caller, flow, subjects[i], ticket);
      out.push_back({std::move(subjects[i]), Prepared{}});
      if (runs_module(asked)) {
        waiting.push_back(std::move(*asked));
        item_of_waiting.push_back(i);
      } else {
        out[i].prepared = form(self, caller, asked, std::nullopt);
      }
    }
    return !waiting.empty();
  };
  while (out.size() < subjects.size()) {
    const bool runs = co_await self.readers.run(read);
    if (!runs) break;
    auto run = co_await run_module(self, caller, std::move(waiting));
    for (std::size_t k = 0; k < run.size(); ++k) out[item_of_waiting[k]].prepared = std::move(run[k]);
    waiting.clear();
    item_of_waiting.clear();
  }
  co_return out;
}

/// A batch is of one flow, and a checkpoint over its last entry is one over all.
Task<void> seen_together(Trustee::Impl& self, const std::vector<InBatch>& items, const std::vector<std::size_t>& sent,
                         const std::vector<Result<evidence::Appended>>& answers) {
  std::shared_ptr<const Active> witnessed;
  std::uint64_t last = 0;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i] || !items[sent[i]].prepared->witnessed) continue;
    witnessed = items[sent[i]].prepared->witnessed;
    last = std::max(last, answers[i]->index);
  }
  if (!witnessed) co_return Result<void>{};
  co_return co_await self.seen(witnessed, last);
}

}  // namespace

Async<std::vector<BatchItem>> Reads::disclose_batch(Caller caller, std::string flow, std::vector<std::string> subjects,
                                                    std::optional<std::uint64_t> ticket) {
  auto items = co_await prepare_batch(*impl_, caller, flow, std::move(subjects), ticket);
  std::vector<Prepared*> releases;
  std::vector<std::size_t> item_of_entry;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!items[i].prepared) continue;
    releases.push_back(&*items[i].prepared);
    item_of_entry.push_back(i);
  }
  const auto answers = co_await record_releases(*impl_, std::move(releases));
  const Result<void> seen = co_await seen_together(*impl_, items, item_of_entry, answers);
  std::vector<BatchItem> out;
  out.reserve(items.size());
  std::size_t next = 0;
  for (std::size_t i = 0; i < items.size(); ++i) {
    auto& [subject, prepared] = items[i];
    const bool recorded = next < item_of_entry.size() && item_of_entry[next] == i;
    const Result<evidence::Appended>* answer = recorded ? &answers[next++] : nullptr;
    if (answer && *answer) {
      out.push_back({std::move(subject), seen ? released(std::move(*prepared), **answer)
                                              : Result<Disclosure>(tl::unexpected<Error>(seen.error()))});
      continue;
    }
    Error error = answer ? answer->error() : std::move(prepared).error();
    if (is_overtaken(error)) {
      auto again = co_await disclose(caller, flow, subject, std::nullopt, ticket);
      out.push_back({std::move(subject), std::move(again)});
    } else {
      impl_->refuse(caller, "disclose", flow, error);
      out.push_back({std::move(subject), tl::unexpected<Error>(std::move(error))});
    }
  }
  co_return out;
}

}  // namespace holdfast::trustee
