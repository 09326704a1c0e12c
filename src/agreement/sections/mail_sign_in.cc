#include "agreement/sections/mail_sign_in.h"

#include <fmt/format.h>

#include <optional>

#include "agreement/sections/lookups.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"
#include "base/address.h"

namespace holdfast::agreement {
namespace {

std::optional<Finds> read_sign_in_field(const Node* node, Draft& draft) {
  if (!node || !text_of(*node, "a collection and its field, such as profile.email", draft.findings)) return {};
  return read_qualified_field(*node, draft);
}

void read_sign_in_fields(const Terms& terms, MailSignIn& out, Draft& draft) {
  const Node* const address_node = terms.required("address", "the field with the address, such as profile.email");
  const Node* const mark_node = terms.required("verified", "the field in which the app marks the address as verified");
  const auto address = read_sign_in_field(address_node, draft), mark = read_sign_in_field(mark_node, draft);
  if (!address || !mark) return;
  const Collection& collection = draft.plan.collections[address->collection];
  const Field& field = collection.fields[address->field];
  if (!field.find_by || field.find_by->as != FindBy::As::email) {
    draft.findings.add("agreement.sign-in.address", address_node->at,
                       fmt::format("people must be found by their address; give '{}' the term find-by: {{{}: email}}",
                                   collection.name, field.name));
  }
  const FieldType type = draft.plan.collections[mark->collection].fields[mark->field].type;
  if (mark->collection != address->collection || (type != FieldType::boolean && type != FieldType::time)) {
    draft.findings.add("agreement.sign-in.verified", mark_node->at,
                       fmt::format("expected a field of '{}' with the type boolean or time", collection.name));
  }
  out.collection = address->collection;
  out.address = address->field;
  out.verified = mark->field;
}

void read_mail_relay(const Node& node, MailSignIn& out, Draft& draft) {
  constexpr std::string_view kHost = "a DNS name or an IP address";
  const Terms terms(node, "a mail relay", {"party", "host", "port"}, draft.findings);
  if (const Node* party = terms.required("party", "the party that runs the mail server"))
    out.relay = resolve_party(*party, draft).value_or(0);
  if (const Node* host = terms.required("host", kHost); host && text_of(*host, kHost, draft.findings)) {
    out.host = host->text;
    if (!IpAddress::parse(out.host) && !is_host_name(out.host))
      add_expected("agreement.sign-in.host", *host,
                   "a DNS name in lower case or an IP address, without a scheme or port", draft.findings);
  }
  if (const Node* port = terms.required("port", "a TCP port such as 587"))
    out.port =
        static_cast<std::uint16_t>(number_of(*port, "a TCP port from 1 to 65535", 65535, draft.findings).value_or(0));
}

}  // namespace

void read_mail_sign_in(const Node& root, Draft& draft) {
  const auto* const subjects = root.find("subjects");
  const auto* const member = subjects ? subjects->value.find("mail-sign-in") : nullptr;
  if (!member) return;
  const Terms terms(member->value, "mail-sign-in", {"address", "verified", "relay"}, draft.findings);
  MailSignIn out;
  out.line = member->at.line;
  read_sign_in_fields(terms, out, draft);
  if (const Node* relay = terms.required("relay", "{party: …, host: …, port: 587}"))
    read_mail_relay(*relay, out, draft);
  if (draft.plan.auditors.empty()) {
    draft.findings.add("agreement.sign-in.auditors", member->at,
                       "add 'auditors'; without them, anybody could request a code for an address and read its "
                       "person's pseudonym in the public log");
  }
  if (draft.findings.empty()) draft.plan.mail_sign_in = std::move(out);
}

std::vector<PartyIndex> parties_with_codes(const Plan& plan) {
  if (!plan.mail_sign_in) return {};
  std::vector<PartyIndex> out{plan.mail_sign_in->relay};
  for (const PartyIndex writer : plan.collections[plan.mail_sign_in->collection].depositors) {
    if (writer != out.front()) out.push_back(writer);
  }
  return out;
}

void list_sign_in_channels(const Plan& plan, std::vector<Channel>& out) {
  if (!plan.mail_sign_in) return;
  const MailSignIn& terms = *plan.mail_sign_in;
  out.push_back({Channel::Kind::sign_in_mail, terms.relay, {}, {}, terms.line});
  for (const PartyIndex party : parties_with_codes(plan))
    out.push_back({Channel::Kind::mailed_code, party, {}, {}, terms.line});
}

std::string describe_sign_in_channel(const Plan& plan, const Channel& channel) {
  if (!plan.mail_sign_in) return {};
  const MailSignIn& terms = *plan.mail_sign_in;
  const std::string address = name_of(plan, Finds{terms.collection, terms.address});
  if (channel.kind == Channel::Kind::sign_in_mail) {
    return fmt::format("receives {} at {}, port {}, to deliver a sign-in code if {} is set", address, terms.host,
                       terms.port, name_of(plan, Finds{terms.collection, terms.verified}));
  }
  if (channel.to == terms.relay) return "can sign in to My data as a person, because it carries their sign-in codes";
  const PartyIndex party = channel.to.value_or(0);
  const Workload* const workload = plan.workload_of(party);
  std::string writer = plan.is_mirror(plan.parties[party].name) ? "its mirrored database" : "it";
  if (workload) writer = fmt::format("its workload '{}'", workload->name);
  return fmt::format("can sign in to My data as any person, because {} writes {}, to which sign-in codes go", writer,
                     address);
}

}  // namespace holdfast::agreement
