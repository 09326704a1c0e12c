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
#include "trustee/upkeep/recovered_rights.h"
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
    return std::unexpected<Error>(std::move(encoded).error());
  }
  out.value = std::move(*encoded);
  if (auto findable = disclosure::check_findable(*field.find_by, *disclosure::text_of(out.value)); !findable) {
    findable.error().where = out.name;
    return std::unexpected<Error>(std::move(findable).error());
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
struct Lookup : FlowAccess {
  std::vector<Wanted> wanted{};
  std::vector<std::string> names{};
  /// Fails if the flow's limits have no room for anybody new. Those who are counted already are found all the same.
  Result<void> room{};
};

/// Steps 1 to 3.
Result<Lookup> judge(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                     std::string_view wanted, const std::optional<std::uint64_t>& ticket) {
  HF_TRY(FlowAccess access, authorise(self, caller, flow_name, FlowOperation::find, ticket));
  Lookup out{std::move(access)};
  HF_TRY(out.wanted, read_wanted(out.plan(), out.flow(), wanted));
  for (const Wanted& each : out.wanted) out.names.push_back(each.name);
  out.room = has_room(self, out);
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
  // Somebody whom the flow may not use must not turn another person's match into "several".
  const vault::Findable includes = [&](const Pseudonym& subject) {
    if (is_withheld(self, subject)) return false;
    return self.state->ledger([&](const ledger::Ledger& ledger) {
      return ledger.may_release(lookup.index, subject, 1, lookup.now, lookup.ticket).has_value();
    });
  };
  HF_TRY(vault::Found found, self.role.is_leader()
                                 ? self.vault->lookups().find(wanted, includes)
                                 : self.vault->lookups().find_read_only(plan.version, lookups, wanted, includes));
  there = true;
  HF_CHECK(require_not_withheld(self, found.subject.pseudonym()));
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto keep = plan.collections[lookup.wanted[i].finds.collection].keep;
    HF_CHECK(self.clock.may_leave(found.deposited[i], keep));
  }
  Hit out;
  if (lookup.flow().tells_id && !found.id.empty()) out.id = found.id;
  const Asked asked{lookup, std::move(found.id), std::move(found.subject)};
  HF_TRY(out.prepared, form_release(self, caller, asked));
  std::get<evidence::Released>(out.prepared.entry.event).lookup = lookup.names;
  return out;
}

/// What a miss is answered with, once it is on record.
Error answer_to_miss(const Error& why) {
  const bool hidden = why.code == Code::not_found || why.code == Code::refused || vault::is_erased_since(why);
  return hidden ? Error{Code::not_found, "vault.find.none", "", "no subject matches these values"} : why;
}

Task<Found> find_once(Trustee::Impl& self, const Caller& caller, const Lookup& lookup) {
  bool there = false;
  Result<Hit> hit;
  const auto read = [&] {
    there = false;
    hit = look(self, caller, lookup, there);
  };
  if (!self.readers.try_on_loop(read)) co_await self.readers.run_off_loop(read);
  if (hit) {
    auto released = co_await Exit::release(self, hit->prepared);
    if (released) co_return Found{*std::move(released), std::move(hit->id)};
    // The hit is logged already if only its witnesses are missing.
    if (released.error().code == Code::unavailable) co_return std::unexpected<Error>(std::move(released).error());
    hit = std::unexpected<Error>(std::move(released).error());
  }
  const Error& why = hit.error();
  // A fault, or an index that is not whole yet, says nothing of who is there.
  const bool tells = there || why.code == Code::not_found || vault::is_found_twice(why);
  // A follower's state may be a moment old, so only the leader records a miss. The session forwards the request.
  if (!self.role.is_leader() || is_overtaken(why) || !tells) co_return std::unexpected<Error>(why);
  HF_CO_CHECK(lookup.room);  // said of anybody who is not counted yet, there or not
  Prepared miss;
  miss.entry =
      self.entry(*lookup.active, caller.name, evidence::LookupMissed{lookup.flow().name, lookup.names, lookup.ticket});
  miss.error = answer_to_miss(why);
  const auto missed = co_await Exit::release(self, miss);
  co_return std::unexpected<Error>(missed.error());
}

}  // namespace

Task<Found> Reads::find(Caller caller, std::string flow, std::string wanted, std::optional<std::uint64_t> ticket) {
  for (Attempts attempts(*impl_, caller, "find", flow);;) {
    const auto lookup = judge(*impl_, caller, flow, wanted, ticket);
    if (!lookup) {
      if (attempts.should_retry(lookup.error())) continue;
      co_return std::unexpected<Error>(lookup.error());
    }
    auto out = co_await find_once(*impl_, caller, *lookup);
    if (out || !attempts.should_retry(out.error())) co_return out;
  }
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
