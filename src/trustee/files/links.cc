#include "trustee/files/links.h"

#include <algorithm>

#include "ledger/governance/interruptions.h"
#include "trustee/files/file_name.h"
#include "trustee/read/cursor.h"
#include "trustee/rights/mail_sign_in.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

Bytes link_context(const Trustee::Impl& self, LinkKind kind) {
  Bytes out(1, static_cast<char>(kind));
  put_u64(out, static_cast<std::uint64_t>(self.vault->lifecycle().restored_at().value_or(0)));
  return out;
}

/// The last person of such a permit is the subject who asked for it.
bool is_own(LinkKind kind, const Permit& permit) { return kind != LinkKind::upload && !permit.by_flow; }

bool flow_allows(const ledger::Ledger& ledger, const Permit& permit, const Permit::ByFlow& by, UnixMillis now) {
  const agreement::Plan& plan = *ledger.plan();
  if (plan.version != by.agreement) return false;
  const agreement::Flow& flow = plan.flows[by.flow];
  const ledger::Interruptions& interruptions = ledger.interruptions();
  if (!ledger.may_flow(by.flow, now) || !ledger.by_ticket(by.flow, by.ticket, now)) return false;
  if (interruptions.of_flow(flow.name, permit.since) || interruptions.of_party(plan, flow.to, permit.since))
    return false;
  return std::ranges::all_of(permit.people, [&](const Pseudonym& person) {
    return ledger.may_use(flow, person, person != permit.people.front()) &&
           !interruptions.of_subject(person, permit.since);
  });
}

bool is_uninterrupted(const ledger::Ledger& ledger, const std::string& name, std::uint64_t since, UnixMillis now) {
  const auto party = ledger.plan()->find_party(name);
  return party && ledger.may_receive(name, now) && !ledger.interruptions().of_party(*ledger.plan(), *party, since);
}

bool party_allows(const ledger::Ledger& ledger, const Permit& permit, UnixMillis now) {
  return is_uninterrupted(ledger, permit.party, permit.since, now) && !ledger.restricted(permit.people.front()) &&
         !ledger.interruptions().of_subject(permit.people.front(), permit.since);
}

bool session_allows(const ledger::Ledger& ledger, const Permit& permit, UnixMillis now) {
  const agreement::Plan& plan = *ledger.plan();
  if (is_mail_uninterrupted(ledger, permit.opened_by, permit.since, now)) return true;
  return is_uninterrupted(ledger, permit.opened_by, permit.since, now) &&
         std::ranges::count(plan.served_by, plan.find_party(permit.opened_by)) > 0;
}

}  // namespace

std::unexpected<Error> link_ended() {
  return fail(Code::not_found, "file.link.ended", "",
              "this link has expired or is no longer valid; get a new one from the app that gave it to you");
}

Result<void> Permit::check(const Trustee::Impl& self) const {
  if (needs_clock) HF_CHECK(self.clock.known());
  const auto doubted = [&self](const Pseudonym& person) { return is_doubted(self, person); };
  if (std::ranges::any_of(people, doubted)) return link_ended();
  const UnixMillis now = self.clock.now();
  const bool is_allowed = self.state->ledger([&](const ledger::Ledger& ledger) {
    const auto is_erased = [&](const Pseudonym& person) { return ledger.erasing(person) || ledger.erased(person); };
    return ledger.plan() && std::ranges::none_of(people, is_erased) &&
           (!by_flow || flow_allows(ledger, *this, *by_flow, now)) &&
           (party.empty() || party_allows(ledger, *this, now)) &&
           (opened_by.empty() || session_allows(ledger, *this, now));
  });
  return is_allowed ? Result<void>() : link_ended();
}

UnixMillis link_time(const Trustee::Impl& self, std::chrono::milliseconds later) {
  const UnixMillis now = self.clock.now();
  return self.state->ledger([now](const ledger::Ledger& ledger) { return ledger.time(now); }) + later.count();
}

std::string seal_link(const Trustee::Impl& self, LinkKind kind, const LinkContent& content) {
  const Permit& permit = content.permit;
  if (is_own(kind, permit)) self.role.leader().own_links.add(permit.people.back(), permit.since, link_time(self));
  const Permit::ByFlow by = permit.by_flow.value_or(Permit::ByFlow());
  Bytes out;
  out.reserve(content.target.size() + 64);
  put_u64(out, static_cast<std::uint64_t>(content.expires));
  put_u64(out, permit.since);
  for (const std::uint64_t number :
       {std::uint64_t{by.agreement}, std::uint64_t{by.flow}, by.ticket ? *by.ticket + 1 : 0})
    put_varint(out, number);
  put_sized(out, kind == LinkKind::upload ? permit.party : permit.opened_by);
  put_sized(out, content.target);
  for (const Pseudonym& person : permit.people) out.append(person.view());
  return seal_cursor(self.link_key, link_context(self, kind), out);
}

std::string link_to_file(const Trustee::Impl& self, Permit permit, UnixMillis expires, const FileAddress& address,
                         const StoredFile& file, std::uint32_t agreement) {
  LinkContent link{std::move(permit), expires, {}};
  link.target.reserve(address.key.size() + 64);
  link.target.append(address.locker.view()).append(file.id.view());
  for (const std::uint32_t number : {agreement, address.collection, address.field}) put_u32(link.target, number);
  link.target.append(address.key);
  return seal_link(self, LinkKind::file, link) + "/" + name_in_link(file.name, file.media_type);
}

Result<LinkContent> open_link(const Trustee::Impl& self, LinkKind kind, std::string_view token, const Caller& caller) {
  const auto plaintext = unseal_cursor(self.link_key, link_context(self, kind), token);
  if (!plaintext) return link_ended();
  ByteReader in(*plaintext);
  LinkContent out;
  out.expires = static_cast<UnixMillis>(in.u64());
  out.permit.since = in.u64();
  Permit::ByFlow by{static_cast<std::uint32_t>(in.varint()), static_cast<agreement::FlowIndex>(in.varint()), {}};
  if (const std::uint64_t ticket = in.varint(); ticket > 0) by.ticket = ticket - 1;
  if (by.agreement > 0) out.permit.by_flow = by;
  (kind == LinkKind::upload ? out.permit.party : out.permit.opened_by) = in.sized();
  out.target = in.sized();
  while (const auto person = Pseudonym::from(in.take(Pseudonym::kSize))) out.permit.people.push_back(*person);
  if (caller.kind == Caller::Kind::party && caller.name == out.permit.party) out.permit.party.clear();
  HF_CHECK(out.permit.check(self));
  if (link_time(self) >= out.expires) return link_ended();
  if (is_own(kind, out.permit) && !self.role.leader().own_links.has(out.permit.people.back(), out.permit.since))
    return link_ended();
  return out;
}

}  // namespace holdfast::trustee
