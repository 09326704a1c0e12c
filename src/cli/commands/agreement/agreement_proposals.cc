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
#include "base/plain.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/agreement_sign.h"
#include "cli/commands/agreement/first_agreement.h"
#include "cli/commands/agreement/signing_preview.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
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
                    text("adopted-by")};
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

/// Shows what is about to be signed, and returns it with the signature.
Result<Note> review_and_sign(Client& client, std::string text, const ProposalOptions& options) {
  auto read = Note::parse(text);
  if (!read) read = Note::create(std::move(text));
  HF_TRY(Note note, std::move(read));
  HF_TRY(const agreement::PlanPtr plan, agreement::compile(note.text, server::packs_in(options.rules)));
  HF_TRY(const std::string path,
         options.key.empty() ? own_signing_key(options.client.dir) : Result<std::string>(options.key));
  HF_TRY(const SigningKey key, load_key(path));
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
  HF_TRY(const Note note, of_file(review_and_sign(client, std::move(text), options), options.file));
  HF_CHECK(client.call("POST", "/v1/proposals", note.encode(), {kTextType}));
  // If the same text was proposed before, that call did not add the signature.
  HF_TRY(const auto answer, send_signatures(client, to_hex(sha256(note.text).view()), note));
  return tell_answer(answer.body, as_json);
}

Result<int> adopt_proposal(Client& client, const std::string& id, const ProposalOptions& options, bool as_json) {
  HF_TRY(auto text, client.call("GET", "/v1/proposals/" + id));
  return adopt_agreement(id.substr(0, kShortId), std::move(text.body), {options.rules, options.yes, options.client},
                         as_json);
}

Result<int> sign(Client& client, const Proposal& proposal, std::string text, const ProposalOptions& options,
                 bool as_json) {
  HF_TRY(const Note note, review_and_sign(client, std::move(text), options));
  HF_TRY(const auto answer, send_signatures(client, proposal.id, note));
  HF_TRY(const json::value parsed, parse_answer(answer.body));
  HF_TRY(const Proposal now, read_proposal(parsed));
  if (options.adopt && now.complete) return adopt_proposal(client, proposal.id, options, as_json);
  return tell_answer(answer.body, as_json);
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
    if (all.empty()) print_line("no agreement is waiting for signatures");
    return exit_ok;
  }
  HF_TRY(const std::vector<Proposal> all, list(client));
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
                       "Show what the proposal changes, then sign it with this private signing key, or the profile's")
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
