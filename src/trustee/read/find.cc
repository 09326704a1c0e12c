// Who has this e-mail address? A flow that finds people answers with what it gives of the one who has it. Whoever asks
// learns whether somebody is there, so a miss is on record and spends a limit before it is told, as a release does. And
// what refuses a hit refuses a miss in the same words, or the refusal would tell the two apart.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/sections/lookups.h"
#include "base/json.h"
#include "base/priority.h"
#include "disclosure/lookup.h"
#include "disclosure/value.h"
#include "trustee/read/reads.h"
#include "trustee/read/release.h"
#include "trustee/write/lookup_index.h"
#include "vault/index/lookup_index.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using agreement::Plan;

constexpr std::size_t kWantedBytesMax = 16u << 10;

/// What is looked for.
struct Wanted {
  agreement::Finds finds;
  std::string name;
  Bytes value;  ///< as it would be stored
};

Result<Wanted> read_one(const Plan& plan, const agreement::Flow& flow, std::string_view name,
                        const json::value& value) {
  const auto found =
      std::ranges::find_if(flow.finds, [&](const auto& finds) { return agreement::name_of(plan, finds) == name; });
  if (found == flow.finds.end()) {
    return fail(Code::refused, "flow.finds", flow.name,
                fmt::format("this flow finds people only by {}; write the field's name with its collection",
                            fmt::join(agreement::found_by(plan, flow), ", ")));
  }
  const agreement::Field& field = plan.collections[found->collection].fields[found->field];
  Wanted out{*found, std::string(name), {}};
  auto encoded = disclosure::value_from_json(field.type, value);
  if (!encoded) {
    encoded.error().where = out.name;
    return tl::unexpected<Error>(std::move(encoded).error());
  }
  out.value = std::move(*encoded);
  if (auto findable = disclosure::check_findable(*field.find_by, *disclosure::text_of(out.value)); !findable) {
    findable.error().where = out.name;
    return tl::unexpected<Error>(std::move(findable).error());
  }
  return out;
}

/// {"profile.email": "…"}: what somebody is asked for who has all of it.
Result<std::vector<Wanted>> read_wanted(const Plan& plan, const agreement::Flow& flow, std::string_view text) {
  boost::system::error_code wrong;
  const json::value parsed = text.size() > kWantedBytesMax ? json::value() : json::parse(text, wrong);
  const json::object* const members = parsed.if_object();
  if (wrong || !members || members->empty() || json_members(text) != members->size()) {
    return fail(Code::invalid, "find.values", "",
                "expected a JSON object of lookup fields and their values, with each field once, such as {\"" +
                    agreement::name_of(plan, flow.finds.front()) + "\": \"…\"}");
  }
  std::vector<Wanted> out;
  for (const auto& [name, value] : *members) {
    HF_TRY(Wanted one, read_one(plan, flow, name, value));
    out.push_back(std::move(one));
  }
  std::ranges::sort(out, {}, &Wanted::name);
  return out;
}

/// A lookup, judged: nobody has been looked for yet.
struct Lookup {
  std::shared_ptr<const Active> active;
  agreement::FlowIndex index = 0;
  std::vector<Wanted> wanted;
  std::vector<std::string> names;
  UnixMillis now = 0;
  /// Set: the flow's limits have no room for anybody new. Those who are counted already are found all the same.
  std::optional<Error> full;
  std::optional<std::uint64_t> ticket = {};  ///< as Asked has it
  const agreement::Flow& flow() const { return active->plan->flows[index]; }
};

/// Steps 1 to 3.
Result<Lookup> judge(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                     std::string_view wanted, const std::optional<std::uint64_t>& ticket) {
  HF_TRY(auto active, self.active());
  const Plan& plan = *active->plan;
  HF_TRY(const auto party, self.party(*active, caller));
  HF_TRY(const auto index, find_flow(plan, party, flow_name));
  const agreement::Flow& flow = plan.flows[index];
  if (flow.finds.empty()) {
    return fail(Code::refused, "flow.finds", flow_name,
                "this flow does not support lookups, so it needs a subject id. To allow lookups, list the fields under "
                "the flow's 'finds' in the agreement");
  }
  Lookup out{active, index, {}, {}, 0, {}};
  if (flow.request) out.ticket = ticket;
  HF_TRY(out.wanted, read_wanted(plan, flow, wanted));
  for (const Wanted& each : out.wanted) out.names.push_back(each.name);
  HF_CHECK(self.clock.known());
  HF_CHECK(self.has_witnesses(*active, flow));
  out.now = self.clock.now();
  HF_CHECK(self.state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
    HF_CHECK(ledger.by_ticket(index, out.ticket, out.now));
    return ledger.may_look_up(index, out.now);
  }));
  const auto room =
      self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.has_room(index, out.now, out.ticket); });
  if (!room) out.full = room.error();
  return out;
}

std::vector<vault::Lookup> lookups_of(const Plan& plan) {
  std::vector<vault::Lookup> out;
  for (const agreement::Collection& collection : plan.collections) {
    for (const agreement::Field& field : collection.fields) {
      if (field.find_by) out.push_back(lookup_of(collection, field));
    }
  }
  return out;
}

/// Who was found, and what would leave.
struct Hit {
  Prepared prepared;
  std::optional<std::string> id;
};

/// Steps 4 to 6. `there`: somebody is, so that whatever comes of it tells of them.
Result<Hit> look(const Trustee::Impl& self, const Caller& caller, const Lookup& lookup, bool& there) {
  const Plan& plan = *lookup.active->plan;
  std::vector<vault::Wanted> wanted;
  for (const Wanted& each : lookup.wanted) {
    const agreement::Collection& collection = plan.collections[each.finds.collection];
    wanted.push_back({collection.tag, collection.fields[each.finds.field].tag, each.value});
  }
  const auto lookups = [&plan] { return lookups_of(plan); };
  HF_TRY(vault::Found found, self.role.is_leader()
                                 ? self.vault->lookups().find(wanted)
                                 : self.vault->lookups().find_read_only(plan.version, lookups, wanted));
  there = true;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto keep = plan.collections[lookup.wanted[i].finds.collection].keep;
    HF_CHECK(self.clock.may_leave(found.deposited[i], keep));
  }
  HF_CHECK(self.state->ledger([&](const ledger::Ledger& ledger) {
    return ledger.may_release(lookup.index, found.subject.pseudonym(), 1, lookup.now, lookup.ticket);
  }));
  Hit out;
  if (lookup.flow().tells_id && !found.id.empty()) out.id = found.id;
  const Asked asked{lookup.active, lookup.index, std::move(found.id), std::move(found.subject),
                    lookup.now,    lookup.ticket};
  HF_TRY(out.prepared, form_release(self, caller, asked));
  std::get<evidence::Released>(out.prepared.entry.event).lookup = lookup.names;
  return out;
}

/// What a miss is answered with, once it is on record.
Error answer_to_miss(const Error& why) {
  const bool hidden = why.code == Code::not_found || why.code == Code::refused || vault::is_erased_since(why);
  return hidden ? Error{Code::not_found, "vault.find.none", "", "no subject matches these values"} : why;
}

}  // namespace

Task<Found> Reads::find(Caller caller, std::string flow, std::string wanted, std::optional<std::uint64_t> ticket) {
  for (int tries = 1;; ++tries) {
    auto lookup = judge(*impl_, caller, flow, wanted, ticket);
    if (!lookup) {
      impl_->refuse(caller, "find", flow, lookup.error());
      co_return tl::unexpected<Error>(std::move(lookup).error());
    }
    bool there = false;
    const auto read = [&] { return look(*impl_, caller, *lookup, there); };
    auto hit = co_await impl_->readers.run(read);
    std::optional<Error> why;
    if (hit) {
      // 7. record
      const auto appended = co_await record_release(*impl_, hit->prepared);
      if (appended) {
        // 8. release
        if (lookup->flow().witnessed) HF_CO_CHECK(co_await impl_->seen(lookup->active, appended->index));
        hit->prepared.disclosure.receipt = appended->index;
        co_return Found{std::move(hit->prepared.disclosure), std::move(hit->id)};
      }
      why = appended.error();
    } else {
      why = std::move(hit).error();
    }
    // A follower's state may be a moment old, so only the leader records a miss. The session forwards the request.
    if (!impl_->role.is_leader()) co_return tl::unexpected<Error>(*std::move(why));
    if (is_overtaken(*why) && tries < kTriesMax) continue;
    // A fault, or an index that is not whole yet, says nothing of who is there.
    const bool tells = there || why->code == Code::not_found || vault::is_found_twice(*why);
    if (!tells) co_return tl::unexpected<Error>(*std::move(why));
    if (lookup->full) {  // said of anybody who is not counted yet, there or not
      impl_->refuse(caller, "find", flow, *lookup->full);
      co_return tl::unexpected<Error>(*std::move(lookup->full));
    }
    evidence::LookupMissed miss{lookup->flow().name, lookup->names, lookup->ticket};
    evidence::Entry entry = impl_->entry(*lookup->active, caller.name, std::move(miss));
    const auto missed = co_await impl_->append(std::move(entry));
    // That nobody is found is told abroad no sooner than who is.
    if (missed && lookup->flow().witnessed) HF_CO_CHECK(co_await impl_->seen(lookup->active, missed->index));
    if (missed) co_return tl::unexpected<Error>(answer_to_miss(*why));
    if (is_overtaken(missed.error()) && tries < kTriesMax) continue;
    impl_->refuse(caller, "find", flow, missed.error());
    co_return tl::unexpected<Error>(missed.error());
  }
}

void Trustee::Impl::note_taken(const std::string& party, const Error& error) {
  if (vault::is_taken(error)) note_refused_deposit(party, error);
}

void Trustee::Impl::note_refused_deposit(const std::string& party, const Error& error) {
  role.leader().refusals->note(party, "deposit", {}, {Code::refused, error.slug, error.where, error.what});
}

Result<void> Trustee::Impl::refresh_lookups() {
  const auto now = state->active();
  if (!now) return {};
  HF_CHECK(refresh_schema(*now->plan));
  HF_CHECK(vault->lookups().find_by(lookups_of(*now->plan)));
  boost::asio::post(long_jobs, [this] {
    give_way();
    vault->lookups().maintain_index([this] { return stopping.load(); });  // the next sweep resumes what fails here
  });
  return {};
}

}  // namespace holdfast::trustee
