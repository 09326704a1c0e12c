// holdfast agreement propose|proposals: agreements on their way to being signed, on the server.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <memory>

#include "agreement/agreement.h"
#include "agreement/checks/decisions.h"
#include "agreement/errors.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/agreement_sign.h"
#include "cli/commands/agreement/first_agreement.h"
#include "cli/commands/agreement/offers.h"
#include "cli/commands/agreement/signing_preview.h"
#include "cli/commands/groups.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/setup.h"
#include "cli/frame/signing_key.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr std::size_t kShortId = 12;

struct ProposalOptions {
  std::string file, id, key, out, rules, reason;
  bool sign = false, withdraw = false, decline = false, adopt = false, yes = false;
  ClientOptions client;
};

struct ProposalDecline {
  std::string party, at, reason;
};

/// How far a proposal is, as the server says it.
struct Proposal {
  std::string id, name, by, missing;
  std::int64_t version = 0;
  std::vector<std::string> signed_by, to_sign;
  bool complete = false;
  std::vector<ProposalDecline> declines;
  bool blocked = false;
  std::string adopted_by;  ///< "takeover" or "offline"; empty if the running server can adopt it
  bool adopts = false;     ///< The proposer asks the last signer to adopt it.
};

/// Throws if the member has another shape.
std::vector<ProposalDecline> read_declines(const json::object& members) {
  std::vector<ProposalDecline> out;
  for (const json::value& each : members.at("declined").as_array()) {
    const auto text = [&each](std::string_view name) { return to_plain(each.at(name).as_string()); };
    out.push_back({text("party"), text("at"), text("reason")});
  }
  return out;
}

Result<Proposal> read_proposal(const json::value& told) {
  try {
    const json::object& members = told.as_object();
    const auto text = [&](std::string_view name) {
      const json::value* const value = members.if_contains(name);
      return value ? to_plain(value->as_string()) : std::string();
    };
    const auto names = [&](std::string_view name) {
      std::vector<std::string> out;
      for (const json::value& each : members.at(name).as_array()) out.push_back(to_plain(each.as_string()));
      return out;
    };
    const json::value* const version = members.if_contains("version");
    return Proposal{text("id"),
                    text("name"),
                    text("by"),
                    text("missing"),
                    version ? version->as_int64() : 0,
                    names("signed-by"),
                    names("to-sign"),
                    members.at("complete").as_bool(),
                    read_declines(members),
                    members.contains("blocked") && members.at("blocked").as_bool(),
                    text("adopted-by"),
                    members.contains("adopt-when-signed")};
  } catch (const std::exception&) {
    return fail(Code::corrupt, "cli.answer", "", "the server's response is not a proposal; is this a Holdfast server?");
  }
}

Result<json::value> parse_answer(const std::string& body) {
  boost::system::error_code wrong;
  json::value out = json::parse(body, wrong);
  if (!wrong) return out;
  return fail(Code::corrupt, "cli.answer", "", "the server's response is not JSON; is this a Holdfast server?");
}

Result<std::vector<Proposal>> list(Client& client) {
  HF_TRY(const auto answer, client.call("GET", "/v1/proposals"));
  HF_TRY(const json::value parsed, parse_answer(answer.body));
  const json::object* const members = parsed.if_object();
  const json::value* const all = members ? members->if_contains("proposals") : nullptr;
  std::vector<Proposal> out;
  for (const json::value& each : all && all->is_array() ? all->get_array() : json::array()) {
    HF_TRY(Proposal one, read_proposal(each));
    out.push_back(std::move(one));
  }
  return out;
}

/// The one whose id begins so; without an id the only one.
Result<Proposal> choose(const std::vector<Proposal>& all, const std::string& id) {
  std::vector<Proposal> found;
  std::ranges::copy_if(all, std::back_inserter(found), [&](const Proposal& each) { return each.id.starts_with(id); });
  if (found.size() == 1) return std::move(found.front());
  if (found.empty()) {
    return fail(Code::not_found, "cli.agreement.proposal", id,
                all.empty()
                    ? "no agreement is waiting for signatures; propose one with: holdfast agreement propose FILE"
                    : "no proposal has an id with this prefix; 'holdfast agreement proposals' lists them");
  }
  return fail(
      Code::invalid, "cli.agreement.proposal", id,
      "several proposals are waiting for signatures; give the id of one, as listed by 'holdfast agreement proposals'");
}

std::string decline_line(const ProposalDecline& decline) {
  return fmt::format("declined by {} on {}: {}", decline.party, decline.at.substr(0, decline.at.find('T')),
                     decline.reason);
}

void tell(const Proposal& each) {
  const auto names = [](const std::vector<std::string>& list) {
    return list.empty() ? std::string("nobody") : fmt::format("{}", fmt::join(list, ", "));
  };
  print_line(fmt::format("{}  {} version {}, proposed by {}, signed by {}", each.id.substr(0, kShortId), each.name,
                         each.version, each.by, names(each.signed_by)));
  for (const ProposalDecline& decline : each.declines) {
    print_line(fmt::format("{:{}}  {}", "", kShortId, decline_line(decline)));
  }
  if (each.blocked) {
    print_line(fmt::format("{:{}}  cannot be adopted unless a party that declined signs it", "", kShortId));
  } else if (each.complete && !each.adopted_by.empty()) {
    print_line(fmt::format("{:{}}  all who must sign have signed. Next: holdfast agreement proposals {} -o next.signed",
                           "", kShortId, each.id.substr(0, kShortId)));
    print_line(fmt::format("{:{}}  Then: {}", "", kShortId, offline_step(each.adopted_by == "takeover", "next.signed")));
  } else if (each.complete) {
    print_line(fmt::format("{:{}}  all who must sign have signed. Next: holdfast agreement proposals {} --adopt", "",
                           kShortId, each.id.substr(0, kShortId)));
  } else if (!each.to_sign.empty()) {
    print_line(fmt::format("{:{}}  can still sign: {}", "", kShortId, names(each.to_sign)));
  } else {
    print_line(fmt::format("{:{}}  {}", "", kShortId, each.missing));
  }
}

Result<int> tell_answer(const std::string& body, bool as_json) {
  if (as_json) {
    print_body(body);
    return exit_ok;
  }
  HF_TRY(const json::value parsed, parse_answer(body));
  HF_TRY(const Proposal made, read_proposal(parsed));
  tell(made);
  return exit_ok;
}

Result<std::string> key_path(const ProposalOptions& options) {
  return options.key.empty() ? own_signing_key(options.client.dir) : Result<std::string>(options.key);
}

Result<SigningKey> load_own_key(const ProposalOptions& options) {
  HF_TRY(const std::string path, key_path(options));
  return load_key(path);
}

/// Shows what is about to be signed, and returns it with the signature.
Result<Note> review_and_sign(Client& client, std::string text, const ProposalOptions& options, const SigningKey& key) {
  auto read = Note::parse(text);
  if (!read) read = Note::create(std::move(text));
  HF_TRY(Note note, std::move(read));
  HF_TRY(const agreement::PlanPtr plan, agreement::compile(note.text, server::packs_in(options.rules)));
  const std::string path = key_path(options).value_or("");
  const auto was = read_in_force(client, options.rules);
  if (!was || !signer_with(**was, key, path)) HF_CHECK(signer_with(*plan, key, path));
  if (!was && !agreement::is_without_agreement(was.error())) return std::unexpected(was.error());
  HF_CHECK(agreement::check_decided(was ? was->get() : nullptr, *plan, note.text, server::packs_in(options.rules)));
  print_signing_preview(was.value_or(nullptr), plan);
  if (!was) {
    HF_CHECK(confirm_first_agreement(*plan, note.text, options.yes));
    HF_CHECK(save_first_signers(WorkDir(options.client.dir), *plan));
  }
  note.sign(key);
  return note;
}

Result<fetch::Response> send_signatures(Client& client, const std::string& id, const Note& note) {
  return client.call("POST", fmt::format("/v1/proposals/{}/signatures", id), note.encode(), {kTextType});
}

Result<int> propose(const ProposalOptions& options, bool as_json) {
  HF_TRY(std::string text, read_agreement_text(options.file));
  HF_TRY(Client client, Client::create(options.client));
  if (!options.sign) {
    HF_TRY(const auto answer, client.call("POST", "/v1/proposals", std::move(text), {kTextType}));
    return tell_answer(answer.body, as_json);
  }
  HF_TRY(const SigningKey key, load_own_key(options));
  HF_TRY(const Note note, of_file(review_and_sign(client, std::move(text), options, key), options.file));
  HF_CHECK(client.call("POST", "/v1/proposals", note.encode(), {kTextType}));
  // If the same text was proposed before, that call did not add the signature.
  HF_TRY(const auto answer, send_signatures(client, to_hex(sha256(note.text).view()), note));
  return tell_answer(answer.body, as_json);
}

/// The server also submits and releases the offer, if it can. Without an envelope, that is all.
Result<json::value> sign_offer(Client& client, const json::value& offer, std::optional<sealed::Envelope> envelope = {},
                               const SigningKey* key = nullptr) {
  json::object body;
  if (envelope && key) {
    envelope->sign(*key);
    body["envelope"] = json::parse(envelope->encode());
  }
  const std::string path = fmt::format("/v1/releases/{}/signatures", percent_encode(json_string(offer, "workload")));
  return workload::parse_response(client.call("POST", path, json::serialize(body), workload::json_body_headers()));
}

Result<json::array> offers_with(Client& client, const std::string& agreement) {
  HF_TRY(const json::array all, list_offers(client));
  json::array out;
  for (const json::value& each : all) {
    if (json_text(each, "agreement") == agreement) out.push_back(each);
  }
  return out;
}

Result<int> adopt_proposal(Client& client, const std::string& id, const ProposalOptions& options, bool as_json) {
  HF_TRY(auto text, client.call("GET", "/v1/proposals/" + id));
  HF_TRY(const json::array offers, offers_with(client, id));
  HF_CHECK(adopt_agreement(id.substr(0, kShortId), std::move(text.body), {options.rules, options.yes, options.client},
                           as_json));
  for (const json::value& each : offers) {
    HF_TRY(const json::value now, sign_offer(client, each));
    if (!as_json) print_offer(now);
  }
  return exit_ok;
}

Result<int> sign_release_alone(Client& client, const json::value& offer, const ProposalOptions& options, bool as_json) {
  HF_TRY(auto envelope, review_offer(client, offer, options.yes, as_json));
  std::optional<SigningKey> key;
  if (envelope) {
    HF_TRY(key, load_own_key(options));
  }
  HF_TRY(const json::value now, sign_offer(client, offer, std::move(envelope), key ? &*key : nullptr));
  as_json ? print_json(now) : print_offer(now);
  return exit_ok;
}

/// Nothing is signed until the party has seen and confirmed the agreement and each release that goes with it.
Result<int> sign(Client& client, const Proposal& proposal, std::string text, const ProposalOptions& options,
                 bool as_json) {
  HF_TRY(const SigningKey key, load_own_key(options));
  HF_TRY(json::array offers, offers_with(client, proposal.id));
  std::vector<std::optional<sealed::Envelope>> envelopes;
  for (const json::value& each : offers) {
    HF_TRY(envelopes.emplace_back(), review_offer(client, each, options.yes, as_json));
  }
  HF_TRY(const Note note, review_and_sign(client, std::move(text), options, key));
  for (std::size_t i = 0; i < offers.size(); ++i) {
    HF_TRY(offers[i], sign_offer(client, offers[i], envelopes[i], &key));
  }
  HF_TRY(const auto answer, send_signatures(client, proposal.id, note));
  HF_TRY(const json::value parsed, parse_answer(answer.body));
  HF_TRY(const Proposal now, read_proposal(parsed));
  if (now.complete && (options.adopt || (now.adopts && now.adopted_by.empty())))
    return adopt_proposal(client, proposal.id, options, as_json);
  HF_CHECK(tell_answer(answer.body, as_json));
  if (!as_json) std::ranges::for_each(offers, print_offer);
  return exit_ok;
}

/// The release without an agreement that --sign means, or null.
Result<json::value> choose_release(Client& client, const std::vector<Proposal>& all, const std::string& id) {
  HF_TRY(const json::array offers, offers_with(client, ""));
  json::array found;
  for (const json::value& each : offers) {
    if (json_text(each, "hash").starts_with(id)) found.push_back(each);
  }
  if (found.empty()) return json::value();
  if (found.size() == 1 && std::ranges::none_of(all, [&](const Proposal& each) { return each.id.starts_with(id); }))
    return found.front();
  return fail(
      Code::invalid, "cli.agreement.proposal", id,
      "several proposals are waiting for signatures; give the id of one, as listed by 'holdfast agreement proposals'");
}

Result<int> send_decline(Client& client, const Proposal& proposal, const std::string& reason, bool as_json) {
  HF_TRY(const auto answer,
         client.call("POST", fmt::format("/v1/proposals/{}/declines", proposal.id),
                     json::serialize(json::object{{"reason", reason}}), {{"Content-Type", "application/json"}}));
  return tell_answer(answer.body, as_json);
}

Result<int> proposals(const ProposalOptions& options, bool as_json) {
  const int acts =
      int{options.sign || options.adopt} + int{options.withdraw} + int{options.decline} + int{!options.out.empty()};
  if (acts > 1) {
    return fail(
        Code::invalid, "cli.usage", "holdfast agreement proposals",
        "give one of --output, --sign, --decline, --adopt and --withdraw; only --sign and --adopt can be combined");
  }
  HF_CHECK(require_output(options.out, files_of(options.client)));
  HF_TRY(Client client, Client::create(options.client));
  if (acts == 0 && options.id.empty()) {
    if (as_json) {
      HF_TRY(const auto answer, client.call("GET", "/v1/proposals"));
      print_body(answer.body);
      return exit_ok;
    }
    HF_TRY(const std::vector<Proposal> all, list(client));
    for (const Proposal& each : all) tell(each);
    HF_TRY(const json::array offers, list_offers(client));
    std::ranges::for_each(offers, print_offer);
    if (all.empty()) print_line("no agreement is waiting for signatures");
    return exit_ok;
  }
  HF_TRY(const std::vector<Proposal> all, list(client));
  HF_TRY(const json::value release, options.sign ? choose_release(client, all, options.id) : json::value());
  if (!release.is_null()) return sign_release_alone(client, release, options, as_json);
  HF_TRY(const Proposal chosen, choose(all, options.id));
  if (options.withdraw) {
    HF_CHECK(client.call("DELETE", "/v1/proposals/" + chosen.id));
    as_json ? print_json(json::object{{"withdrawn", chosen.id}})
            : print_line(chosen.id.substr(0, kShortId) + " was withdrawn");
    return exit_ok;
  }
  if (options.decline) return send_decline(client, chosen, options.reason, as_json);
  for (const ProposalDecline& each : chosen.declines) print_warning(decline_line(each));
  if (options.adopt && !options.sign) return adopt_proposal(client, chosen.id, options, as_json);
  HF_TRY(auto text, client.call("GET", "/v1/proposals/" + chosen.id));
  if (options.sign) return sign(client, chosen, std::move(text.body), options, as_json);
  if (options.out.empty()) {
    print_text(text.body);
  } else {
    HF_CHECK(write_output(options.out, text.body));
  }
  return exit_ok;
}

}  // namespace

Result<std::optional<Note>> sign_next_agreement(Client& client, const NextAgreement& next, const SigningKey& key,
                                                const ClientOptions& connection, const std::string& rules,
                                                bool is_confirmed) {
  if (next.document.empty()) return std::nullopt;
  const auto proposed = client.call("GET", "/v1/proposals/" + to_hex(sha256(next.document).view()));
  if (const auto known = Note::parse(proposed ? proposed->body : ""); known && known->text == next.document) {
    HF_TRY(const auto own, known->verify(std::span(&key.verifier(), 1)));
    if (!own.empty()) return std::nullopt;
  }
  ProposalOptions options;
  options.rules = rules;
  options.yes = is_confirmed;
  options.client = connection;
  HF_TRY(Note note, review_and_sign(client, next.document, options, key));
  if (next.is_first || is_confirmed || ask("Propose and sign this version of the agreement? Type yes") == "yes")
    return note;
  return fail(Code::invalid, "cli.agreement.unconfirmed", "",
              "nothing was signed: this file differs from the agreement in force. Confirm that on a terminal or with "
              "--yes. If the file is out of date, replace it by 'holdfast agreement fetch'");
}

Result<void> propose_next_agreement(Client& client, const NextAgreement& next, const std::optional<Note>& note,
                                    const SigningKey& key, bool as_json) {
  const std::string id = to_hex(sha256(next.document).view());
  HF_TRY(const std::vector<Proposal> all, list(client));
  for (const Proposal& each : all) {
    if (each.id == id && !note && !as_json) tell(each);
    if (each.id == id || !each.adopts || each.by != key.verifier().name()) continue;
    HF_CHECK(client.call("DELETE", "/v1/proposals/" + each.id));
    fmt::print(stderr, "withdrew your earlier proposal {}\n", each.id.substr(0, kShortId));
  }
  if (!note) return {};
  HF_CHECK(client.call("POST", "/v1/proposals?adopt=when-signed", note->encode(), {kTextType}));
  HF_TRY(const auto answer, send_signatures(client, id, *note));
  if (!as_json) HF_CHECK(tell_answer(answer.body, false));
  return {};
}

void add_agreement_proposals(CLI::App& group, Session& session) {
  const auto options = std::make_shared<ProposalOptions>();
  CLI::App* proposing =
      add_command(group, session, "propose",
                  "Upload an agreement or a new version to the server for the other parties to review and sign",
                  "  holdfast agreement propose agreement.yaml --as bytedance\n"
                  "  holdfast agreement propose agreement.signed --as oracle",
                  [&session, options] { return propose(*options, session.json); });
  proposing->add_option("FILE", options->file, "Agreement file, signed or unsigned")->required();
  CLI::Option* const signing =
      proposing->add_flag("--sign", options->sign, "Also sign it with the profile's signing key");
  proposing->add_flag("--yes", options->yes, "Do not prompt to confirm the fingerprints in a first agreement")
      ->needs(signing);
  add_rules_option(*proposing, options->rules);
  add_client_options(*proposing, options->client);

  CLI::App* listing =
      add_command(group, session, "proposals", "List, show, sign, decline, adopt or withdraw proposed agreements",
                  "  holdfast agreement proposals 3f1c --sign treasury.key --as treasury\n"
                  "  holdfast agreement proposals 3f1c --decline --reason 'The limit is too high' --as treasury",
                  [&session, options] { return proposals(*options, session.json); });
  listing->add_option("ID", options->id, "Id or id prefix of the proposal to show (default: list all proposals)");
  const CLI::Option* const key =
      listing
          ->add_option("--sign", options->key,
                       "Show the proposal and its release, then sign them with this private signing key, or the profile's")
          ->expected(0, 1);
  listing->parse_complete_callback([options, key] { options->sign = key->count() > 0; });
  CLI::Option* const declining =
      listing->add_flag("--decline", options->decline, "Tell the other parties that you will not sign the proposal");
  CLI::Option* const reason = listing->add_option(
      "--reason", options->reason, "With --decline: why, in one line of at most 500 bytes. All parties can read it");
  declining->needs(reason);
  reason->needs(declining);
  listing->add_flag("--adopt", options->adopt,
                    "Put the proposal into force; with --sign, only if it then has all required signatures");
  listing->add_flag("--yes", options->yes,
                    "Do not prompt for confirmation, even for a first agreement or if stored values are removed");
  listing->add_flag("--withdraw", options->withdraw, "Withdraw the proposal (proposer or trustee only)");
  listing->add_option("--output,-o", options->out, "Output file for the proposal's text (default: standard output)");
  add_rules_option(*listing, options->rules);
  add_client_options(*listing, options->client);
}

}  // namespace holdfast::cli
