// A read of one subject by a flow. authorise.cc has the first steps and exit.cc the last. For a flow that runs a sealed
// module, the steps between reading and inspecting are in run_module.cc.
#include "base/hash.h"
#include "base/json.h"
#include "trustee/files/record_links.h"
#include "trustee/held.h"
#include "trustee/read/devices.h"
#include "trustee/read/reads.h"
#include "trustee/read/referenced_people.h"
#include "trustee/read/release.h"
#include "trustee/read/view.h"
#include "trustee/upkeep/recovered_rights.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {

Result<void> check_size(const agreement::Flow& flow, std::uint64_t size_bytes) {
  if (flow.size_max_bytes && size_bytes > *flow.size_max_bytes) {
    return fail(Code::refused, "limit.size", flow.name,
                "this release would be larger than the " + std::to_string(*flow.size_max_bytes) +
                    " bytes the agreement allows this flow");
  }
  return {};
}

Result<Prepared> with_entry(const Trustee::Impl& self, const Caller& caller, const Asked& asked, Formed formed,
                            Devices& devices, std::uint64_t records) {
  const agreement::Flow& flow = asked.flow();
  HF_CHECK(check_size(flow, formed.payload.size()));
  HF_TRY(auto told_of, devices.take());
  const Hash digest = salt_payload(formed);
  if (flow.erase_within) formed.pseudonym = asked.subject.pseudonym();
  const std::size_t size_bytes = formed.payload.size();
  // Moving an entry costs about as much as building it, so it is built in place.
  Prepared out{std::move(formed), self.entry(*asked.active, caller.name, {})};
  out.entry.at = asked.now;  // tells a leader how old it is; the log sets its own time
  auto& event = out.entry.event.emplace<evidence::Released>();
  event.flow = flow.name;
  event.to = asked.active->plan->parties[flow.to].name;
  event.subject = asked.subject.pseudonym();
  event.gives = flow.gives_json;
  event.records = records;
  event.digest = digest;
  event.size_bytes = size_bytes;
  event.devices = std::move(told_of);
  event.ticket = asked.ticket;
  return out;
}

namespace {

/// A stored version changes with withheld fields, and counts the writes to all of the person's collections. A recipient
/// that cannot write gets a number below 2^53 that depends only on what it receives.
std::uint64_t version_of(ByteView payload) {
  const Hash hash = sha256(payload);
  return (ByteReader(hash.view()).u64() >> 12) + 1;
}

void append_member_name(std::string& json, const agreement::Collection& collection) {
  if (json.size() > 1) json.push_back(',');
  append_json_string(json, collection.name);
  json.push_back(':');
}

/// Step 4 to 6 for one collection: opens, decrypts, forms and inspects; appends `"name":…`. Answers the records given.
Result<std::uint64_t> form_collection(const Trustee::Impl& self, const Asked& asked, agreement::CollectionIndex index,
                                      const disclosure::RecordFormer& former, Devices& devices,
                                      ReferencedPeople& people, RecordLinks* links, Formed& out) {
  const agreement::Collection& collection = asked.plan().collections[index];
  std::string& json = out.payload;
  const std::size_t start = json.size();
  append_member_name(json, collection);
  if (collection.append_only()) json.push_back('[');
  std::uint64_t given = 0;
  Result<void> formed;
  HF_CHECK(read_held(*self.vault, self.clock, asked.subject, Holding(collection), [&](const Held& held) {
    if (!people.allows(collection, held.referenced)) return true;
    if (given++ > 0) json.push_back(',');
    formed = people.form(json, collection, former, held.id, held.record, held.referenced, asked.now);
    if (links) links->add(asked, index, held.id, held.record, held.referenced);
    devices.add(index, held.record, held.id);
    out.version = held.version;
    return formed.has_value();
  }));
  if (!formed) return std::unexpected<Error>(std::move(formed).error());
  if (collection.append_only()) {
    json.push_back(']');
  } else if (given == 0) {
    json.resize(start);
  }
  return given;
}

}  // namespace

bool is_recipient_version(const Trustee::Impl& self, const Active& active, const agreement::Collection& collection,
                          const vault::StoredRecord& held, std::uint64_t version,
                          const std::optional<PartialView>& view) {
  const agreement::Plan& plan = *active.plan;
  vault::Record spare;
  for (std::size_t index = 0; index < plan.flows.size() && !collection.append_only(); ++index) {
    const agreement::Flow& flow = plan.flows[index];
    if (flow.gives.size() != 1 || &plan.collections[flow.gives.front().collection] != &collection ||
        collection.has_depositor(flow.to) || view_of(plan, flow, flow.gives.front()) != view) {
      continue;
    }
    std::string payload = "{";
    append_member_name(payload, collection);
    const auto formed =
        ReferencedPeople(self, flow)
            .form(payload, collection, active.formers[index].front(), {},
                  as_declared(collection.fields, held.record, spare), held.referenced, self.clock.now());
    if (formed && version_of(payload + "}") == version) return true;
  }
  return false;
}

Result<Asked> ask(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                  const std::string& subject_id, std::optional<std::uint64_t> ticket) {
  HF_TRY(FlowAccess access, authorise(self, caller, flow_name, FlowOperation::read, ticket));
  auto opened = self.vault->open(subject_id);
  if (opened && opened->is_hold()) {
    const auto hold = access.flow().legal_hold ? self.vault->lifecycle().read_hold(*opened) : vault::unknown_subject();
    if (!hold) opened = std::unexpected<Error>(hold.error());
  }
  Result<void> allowed;
  if (opened) {
    allowed = self.state->ledger([&](const ledger::Ledger& ledger) {
      return ledger.may_release(access.index, opened->pseudonym(), 1, access.now, access.ticket);
    });
    if (allowed) allowed = require_not_withheld(self, opened->pseudonym());
    // This costs a read of the store, so a request that is allowed asks it only if it finds no record.
    const auto known = allowed ? Result<void>() : self.require_known(opened->locker(), opened->pseudonym());
    if (!known) opened = std::unexpected<Error>(known.error());
  }
  if (!opened) HF_CHECK(has_room(self, access));  // whether somebody is there is something, too
  HF_TRY(vault::Subject subject, std::move(opened));
  HF_CHECK(std::move(allowed));
  return Asked{std::move(access), subject_id, std::move(subject)};
}

Result<Prepared> form_release(const Trustee::Impl& self, const Caller& caller, const Asked& asked, RecordLinks* links) {
  const agreement::Plan& plan = *asked.active->plan;
  const agreement::Flow& flow = asked.flow();

  // 4. read, 5. form, 6. inspect
  Formed out;
  out.payload.reserve(512);
  out.payload.push_back('{');
  Devices devices(plan, flow, asked.subject);
  ReferencedPeople people(self, flow);
  std::uint64_t records = 0;
  for (std::size_t i = 0; i < flow.gives.size(); ++i) {
    HF_TRY(const auto given, form_collection(self, asked, flow.gives[i].collection,
                                             asked.active->formers[asked.index][i], devices, people, links, out));
    records += given;
  }
  out.payload.push_back('}');
  if (records == 0) {
    HF_CHECK(self.require_known(asked.subject.locker(), asked.subject.pseudonym()));
    return fail(Code::not_found, "vault.record.unknown", "",
                "this subject has no records in the collections that the flow releases");
  }
  if (flow.gives.size() != 1) out.version.reset();
  if (out.version) {
    out.view = view_of(plan, flow, flow.gives.front());
    if (!plan.collections[flow.gives.front().collection].has_depositor(flow.to)) out.version = version_of(out.payload);
  }
  auto prepared = with_entry(self, caller, asked, std::move(out), devices, records);
  if (prepared && links) HF_CHECK(links->finish(flow, *prepared));
  if (prepared) HF_CHECK(people.add_entries(asked, *prepared));
  return prepared;
}

namespace {

bool runs_module(const Result<Asked>& asked) { return asked && asked->flow().runs_module(); }

/// Steps 4 to 6, of a flow that runs no module.
Result<Prepared> form(const Trustee::Impl& self, const Caller& caller, const Result<Asked>& asked,
                      const std::optional<RecordsWanted>& wanted) {
  if (!asked) return std::unexpected<Error>(asked.error());
  return wanted ? form_page(self, caller, *asked, *wanted) : form_release(self, caller, *asked);
}

}  // namespace

Task<Disclosure> Reads::disclose(Caller caller, std::string flow, std::string subject,
                                 std::optional<RecordsWanted> wanted, std::optional<std::uint64_t> ticket) {
  for (Attempts attempts(*impl_, caller, "disclose", flow);;) {
    Result<Prepared> prepared;
    std::vector<Asked> to_run;
    const auto read = [&] {
      to_run.clear();
      auto asked = ask(*impl_, caller, flow, subject, ticket);
      if (wanted || !runs_module(asked)) {
        prepared = form(*impl_, caller, asked, wanted);
      } else {
        to_run.push_back(std::move(*asked));
      }
    };
    if (!impl_->readers.try_on_loop(read)) co_await impl_->readers.run_off_loop(read);
    if (!to_run.empty()) {
      auto of_one = co_await run_module(*impl_, caller, std::move(to_run));
      prepared = std::move(of_one.front());
    }
    if (!prepared) {
      if (attempts.should_retry(prepared.error())) continue;
      co_return std::unexpected<Error>(std::move(prepared).error());
    }
    auto out = co_await Exit::release(*impl_, *prepared);
    if (out || !attempts.should_retry(out.error())) co_return out;
  }
}

namespace {

/// One of a batch, while it is under way.
struct InBatch {
  std::string subject;
  Result<Prepared> prepared;
};

/// Steps 1 to 6. An error about the links comes first, so that it refuses the whole batch.
Result<Prepared> form_with_links(const Trustee::Impl& self, const Caller& caller, const std::string& flow,
                                 const std::string& subject, std::optional<std::uint64_t> ticket,
                                 const LinksWanted& wanted) {
  const auto asked = ask(self, caller, flow, subject, ticket);
  HF_TRY(const FlowAccess access,
         asked ? Result<FlowAccess>(*asked) : authorise(self, caller, flow, FlowOperation::read, ticket));
  HF_TRY(RecordLinks links, RecordLinks::create(self, access, wanted));
  if (!asked) return std::unexpected<Error>(asked.error());
  return form_release(self, caller, *asked, &links);
}

/// Steps 1 to 6 of all. Modules run many at a time, and no more, so that a batch's records are not all in memory.
Async<std::vector<InBatch>> prepare_batch(Trustee::Impl& self, const Caller& caller, const std::string& flow,
                                          std::vector<std::string> subjects, std::optional<std::uint64_t> ticket,
                                          const LinksWanted* links) {
  constexpr std::size_t kRunsAtOnce = 64;
  std::vector<InBatch> out;
  out.reserve(subjects.size());
  std::vector<Asked> waiting;
  std::vector<std::size_t> item_of_waiting;
  const auto read = [&] {
    for (std::size_t i = out.size(); i < subjects.size() && waiting.size() < kRunsAtOnce; ++i) {
      Result<Prepared> prepared;
      std::optional<Asked> to_run;
      if (links && links->any()) {
        prepared = form_with_links(self, caller, flow, subjects[i], ticket, *links);
      } else if (auto asked = ask(self, caller, flow, subjects[i], ticket); runs_module(asked)) {
        to_run.emplace(std::move(*asked));
      } else {
        prepared = form(self, caller, asked, std::nullopt);
      }
      if (vault::ReadBudget::is_spent()) return;  // The next call continues with this subject.
      out.push_back({std::move(subjects[i]), std::move(prepared)});
      if (!to_run) continue;
      waiting.push_back(*std::move(to_run));
      item_of_waiting.push_back(i);
    }
  };
  while (out.size() < subjects.size()) {
    co_await self.readers.run_repeatable(read);
    if (waiting.empty()) break;
    auto run = co_await run_module(self, caller, std::move(waiting));
    for (std::size_t k = 0; k < run.size(); ++k) out[item_of_waiting[k]].prepared = std::move(run[k]);
    waiting.clear();
    item_of_waiting.clear();
  }
  co_return out;
}

}  // namespace

Async<std::vector<BatchItem>> Reads::disclose_batch(Caller caller, std::string flow, std::vector<std::string> subjects,
                                                    std::optional<std::uint64_t> ticket, const LinksWanted* links) {
  auto items = co_await prepare_batch(*impl_, caller, flow, std::move(subjects), ticket, links);
  std::vector<Prepared*> releases;
  for (InBatch& item : items) {
    if (item.prepared) releases.push_back(&*item.prepared);
  }
  auto released = co_await Exit::release_all(*impl_, std::move(releases));
  std::vector<BatchItem> out;
  out.reserve(items.size());
  auto next = released.begin();
  for (InBatch& item : items) {
    Result<Disclosure> result = item.prepared ? std::move(*next++) : std::unexpected<Error>(item.prepared.error());
    for (Attempts attempts(*impl_, caller, "disclose", flow); !result && attempts.should_retry(result.error());) {
      std::vector<std::string> one(1, item.subject);
      auto again = co_await prepare_batch(*impl_, caller, flow, std::move(one), ticket, links);
      if (again.front().prepared) {
        result = co_await Exit::release(*impl_, *again.front().prepared);
      } else {
        result = std::unexpected<Error>(again.front().prepared.error());
      }
    }
    out.push_back({std::move(item.subject), std::move(result)});
  }
  co_return out;
}

}  // namespace holdfast::trustee
