#include "cli/commands/dev/dev_answers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "agreement/syntax/spelling.h"
#include "base/address.h"
#include "base/ascii.h"
#include "base/plain.h"
#include "cli/commands/agreement/draft_question.h"

namespace holdfast::cli {
namespace {

std::string check_yes_or_no(std::string& text) {
  text = ascii_lower(text);
  if (text == "y" || text == "n") text = text == "y" ? "yes" : "no";
  return text == "yes" || text == "no" ? "" : "yes or no";
}

std::string check_country_or_blank(std::string& text) { return text.empty() ? "" : check_country_answer(text); }

/// People paste the site's address.
std::string check_site_host(std::string& text) {
  text = ascii_lower(text);
  if (text.starts_with("https://") || text.starts_with("http://")) text.erase(0, text.find("://") + 3);
  if (text.ends_with('/')) text.pop_back();
  return text.empty() || is_host_name(text) ? ""
                                            : "a host name such as shop.example, in ASCII and without a port or path";
}

std::string check_relay_address(std::string& text) {
  text = text == "none" ? "" : ascii_lower(text);
  if (text.empty()) return "";
  if (!text.contains(':')) text += ":587";
  const std::size_t colon = text.find(':');
  const std::string host = text.substr(0, colon);
  const auto port = agreement::parse_count(text.substr(colon + 1)).value_or(0);
  return (is_host_name(host) || IpAddress::parse(host)) && port > 0 && port <= 65535
             ? ""
             : "HOST or HOST:PORT, such as smtp.example:587, or none";
}

Result<void> answer_party_names(const AnswerFlags& flags, dev::AppAnswers& out) {
  std::vector<std::string> taken{"app", out.mailer.name};
  const AnswerCheck check = [&taken](std::string& name) {
    return std::ranges::contains(taken, name) ? "a name that no other party has" : check_party_name(name);
  };
  for (const auto& [option, given, party] : {std::tuple{"--operator", flags.operator_name, &out.company},
                                             {"--trustee", flags.trustee, &out.trustee},
                                             {"--overseer", flags.overseer, &out.overseer}}) {
    HF_TRY(party->name, answer_question({option, "", given, party->name, check}, false));
    taken.push_back(party->name);
  }
  std::erase(taken, "app");
  for (const std::string& pair : flags.countries) {
    if (pair.contains('=') && std::ranges::contains(taken, pair.substr(0, pair.find('=')))) continue;
    return fail(Code::invalid, "cli.draft.answer", "--party-country " + to_plain(pair),
                fmt::format("expected PARTY=CODE, for one of {}", fmt::join(taken, ", ")));
  }
  return {};
}

Result<dev::AppAnswers> answer_for_app(const DevAnswerFlags& flags, bool asks) {
  dev::AppAnswers out;
  HF_CHECK(answer_party_names(flags.parties, out));
  HF_TRY(out.country, answer_question({"--country", "Country in which the app's users live, such as DE",
                                       flags.parties.country, "", check_country_or_blank},
                                      asks));
  const auto answer_country = [&](dev::AppAnswers::Party& party, std::string_view who) -> Result<void> {
    HF_TRY(party.country,
           answer_question({"--party-country", fmt::format("Country of '{}', {}", party.name, who),
                            given_for_party(party.name, flags.parties.countries), "", check_country_or_blank},
                           asks));
    return {};
  };
  HF_CHECK(answer_country(out.company, "the operator, which owns the app"));
  HF_CHECK(answer_country(out.trustee, "the trustee, which runs it"));
  HF_CHECK(answer_country(out.overseer, "the overseer, which checks the log"));
  HF_TRY(out.host,
         answer_question({"--host", "The site's real host name, such as shop.example", flags.host, "", check_site_host},
                         asks));
  HF_TRY(const std::string relay,
         answer_question({"--mail-relay", "Mail relay that the app and My data may use, as HOST:PORT", flags.relay,
                          "none", check_relay_address},
                         asks));
  if (const std::size_t colon = relay.find(':'); colon != std::string::npos) {
    out.relay_host = relay.substr(0, colon);
    out.relay_port = static_cast<std::uint16_t>(agreement::parse_count(relay.substr(colon + 1)).value_or(0));
    HF_CHECK(answer_country(out.mailer, "which runs that relay"));
  }
  HF_TRY(const std::string escrow,
         answer_question({"--escrow",
                          "With an escrow, the data survives a trustee that refuses or is gone. Any two of the three "
                          "parties can then read it together.\nKeep an escrow (yes or no)",
                          flags.escrow, asks ? std::nullopt : std::optional<std::string>("no"), check_yes_or_no},
                         asks));
  out.has_escrow = escrow == "yes";
  return out;
}

Result<bool> answer_for_override(const workload::ComposeOverride& needed, bool asks) {
  if (!asks || (needed.is_safe && !needed.drops_udp)) return needed.is_safe;
  HF_TRY(
      const std::string answer,
      ask_user({"--accept-override",
                fmt::format("Holdfast can run this project only with the changes in {}:\n  {}\nAccept them (yes or no)",
                            workload::kDraftedOverride, fmt::join(needed.changes, "\n  ")),
                "", std::nullopt, check_yes_or_no}));
  return answer == "yes";
}

void add_mirror_answer_options(CLI::App& command, dev::MirrorDraftOptions& mirror) {
  constexpr const char* kGroup = "Answers for an app's mirror";
  command
      .add_option("--mirror", mirror.mode,
                  "quick: draft it from the tables once the app has an account; none: draft none (default: ask)")
      ->check(CLI::IsMember({"quick", "none"}))
      ->group(kGroup);
  command
      .add_option("--database", mirror.database,
                  "The app's database, as CONTAINER or CONTAINER/NAME (default: the only one)")
      ->group(kGroup);
  for (const auto& [name, what] : std::initializer_list<std::pair<std::string, const char*>>{
           {"--verified", "For mailed codes, the COLLECTION.FIELD that marks a confirmed address, or all, or none"},
           {"--address", "The COLLECTION.FIELD that gets those codes, if several have addresses"},
           {"--files", "Where the uploads are that a column names, as TABLE.COLUMN=FOLDER"},
           {"--erase", "What an erasure does: TABLE[.COLUMN]=delete, detach, keep or unrelated"},
           {"--owner", "The column that says whose rows a table holds, as TABLE.COLUMN[=TABLE.COLUMN]"},
           {"--people", "A table that lists people, as TABLE or TABLE=ID_COLUMN"}}) {
    const auto pass_on = [&mirror, name](const std::vector<std::string>& values) {
      for (const std::string& value : values) mirror.words.push_back(fmt::format("{}={}", name, value));
    };
    command.add_option_function<std::vector<std::string>>(name, pass_on, what)->allow_extra_args(false)->group(kGroup);
  }
}

}  // namespace

bool DevAnswerFlags::has_agreement_answers() const {
  return !parties.countries.empty() ||
         !(parties.country + parties.operator_name + parties.trustee + parties.overseer + host + relay + escrow)
              .empty();
}

void add_dev_answer_options(CLI::App& command, DevAnswerFlags& flags, dev::MirrorDraftOptions& mirror) {
  constexpr const char* kGroup = "Answers for an app's first draft";
  const auto add = [&command](const char* name, auto& value, const char* what) {
    command.add_option(name, value, what)->allow_extra_args(false)->group(kGroup);
  };
  add("--country", flags.parties.country, "Country in which the app's users live, such as DE");
  add("--party-country", flags.parties.countries,
      "A party's country, as PARTY=CODE; the relay's party is mailer. May be repeated");
  add("--host", flags.host, "The site's real host name; 'dev' also serves it at NAME.localhost");
  add("--mail-relay", flags.relay, "Mail relay that the app and My data may use, as HOST:PORT, or none");
  add("--escrow", flags.escrow, "yes: any two parties together can recover, and read, all data; or no");
  add("--operator", flags.parties.operator_name, "Short name of the company that owns the app (default: company)");
  add("--trustee", flags.parties.trustee, "Short name of the party that runs it (default: custodian)");
  add("--overseer", flags.parties.overseer, "Short name of the party that checks the log (default: auditor)");
  command
      .add_flag("--accept-override", flags.accepts_override,
                "Leave out UDP ports and whatever else Holdfast cannot run")
      ->group(kGroup);
  command.add_flag("--no-input", flags.parties.no_input, "Ask nothing, and leave blank what no flag answers")
      ->group(kGroup);
  add_mirror_answer_options(command, mirror);
}

dev::DraftDecisions draft_decisions(const DevAnswerFlags& flags, bool asks) {
  return {[&flags, asks](const workload::ComposeOverride& needed) {
            return flags.accepts_override ? true : answer_for_override(needed, asks);
          },
          [&flags, asks] { return answer_for_app(flags, asks); }};
}

}  // namespace holdfast::cli
