#include "cli/commands/agreement/draft_answers.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>

#include "agreement/syntax/spelling.h"
#include "base/plain.h"
#include "cli/commands/agreement/draft_question.h"
#include "importer/draft/erasure_sql.h"
#include "importer/draft/nouns.h"
#include "importer/draft/uploads.h"
#include "importer/draft/words.h"
#include "importer/table/column_names.h"

namespace holdfast::cli {
namespace {

using agreement::Role;

std::string check_keep_answer(std::string& keep) {
  return agreement::parse_duration(keep) ? "" : "a duration such as 5y or 400d, at most 100y";
}

std::string check_line_answer(std::string& text) { return is_plain_line(text) ? "" : "one line of text"; }

class Interview {
 public:
  Interview(const AnswerFlags& flags, const AnswerDefaults& defaults) : flags_(flags), defaults_(defaults) {
    const bool is_complete =
        !flags.country.empty() && !flags.operator_name.empty() && !flags.trustee.empty() && !flags.overseer.empty();
    asks_ = may_ask(flags) && !is_complete;
  }

  Result<importer::draft::Answers> run() {
    HF_TRY(out_.name, answer({"--name", "Name of the agreement", flags_.name, defaults_.name, check_name_answer}));
    HF_TRY(out_.country, answer({"--country", "Country in which the people live, such as DE", flags_.country,
                                 std::nullopt, check_country_answer}));
    HF_TRY(out_.keep, answer({"--keep", "How long records are kept", flags_.keep, defaults_.keep, check_keep_answer}));
    if (asks_ && !defaults_.keyed_parties.empty())
      fmt::print(stderr, "Found the keys of {}.\n", to_plain(importer::list_names(defaults_.keyed_parties)));
    HF_CHECK(add_signer(Role::operator_, flags_.operator_name, "company", "the company that operates the service"));
    HF_CHECK(add_signer(Role::trustee, flags_.trustee, "custodian", "which runs Holdfast and holds the data"));
    HF_CHECK(add_signer(Role::overseer, flags_.overseer, "auditor", "which checks the log"));
    HF_CHECK(add_depositor());
    HF_CHECK(require_known_parties("--party-country", flags_.countries));
    HF_CHECK(require_known_parties("--legal-name", flags_.legal_names));
    HF_CHECK(require_known_parties("--contact", flags_.contacts));
    return std::move(out_);
  }

 private:
  Result<std::string> answer(Question question) const { return answer_question(std::move(question), asks_); }

  bool has_party(const std::string& name) const {
    return std::ranges::count(out_.parties, name, &importer::draft::DraftParty::name) > 0;
  }

  Result<void> add_signer(Role role, const std::string& given, const std::string& placeholder, std::string_view who) {
    // A key says nothing about its party's role, and a placeholder would leave that party out.
    std::vector<std::string> unused = defaults_.keyed_parties;
    std::erase_if(unused, [this](const std::string& name) {
      return has_party(name) || name == flags_.operator_name || name == flags_.trustee || name == flags_.overseer ||
             name == flags_.app;
    });
    const bool may_default = unused.empty() || std::ranges::count(unused, placeholder) > 0;
    const std::string prompt =
        fmt::format("Short name of the {}, {}{}", to_string(role), who,
                    may_default ? "" : fmt::format(" ({})", to_plain(importer::list_names(unused))));
    const AnswerCheck check = [this](std::string& name) {
      return has_party(name) ? "another name, because a party can have only one role" : check_party_name(name);
    };
    HF_TRY(const std::string name, answer({fmt::format("--{}", to_string(role)), prompt, given,
                                           may_default ? std::optional(placeholder) : std::nullopt, check}));
    return add_party(name, role);
  }

  /// The app runs at the trustee if that keeps it at home, and otherwise at the operator.
  std::string country_of_app_host() const {
    const auto &company = out_.party_with(Role::operator_), &trustee = out_.party_with(Role::trustee);
    return out_.is_abroad(company) && !out_.is_abroad(trustee) ? trustee.country : company.country;
  }

  Result<void> add_party(const std::string& name, Role role) {
    importer::draft::DraftParty party{name, role};
    const AnswerCheck check = [](std::string& text) { return text.empty() ? "" : check_country_answer(text); };
    const Question country{"--party-country", asks_ ? "  Its country" : "Country of " + name,
                           given_for_party(name, flags_.countries),
                           role == Role::recipient ? country_of_app_host() : "", check};
    // Complete flags spare a person the optional questions, but nobody can sign without this answer.
    const bool is_open = country.given.empty() && country.fallback->empty() && may_ask(flags_);
    HF_TRY(party.country, is_open ? ask_user(country) : answer(country));
    HF_TRY(party.legal_name, answer({"--legal-name", "  Its legal name, which people see",
                                     given_for_party(name, flags_.legal_names), "", check_line_answer}));
    HF_TRY(party.contact, answer({"--contact", "  Its contact, such as an e-mail address",
                                  given_for_party(name, flags_.contacts), "", check_line_answer}));
    out_.parties.push_back(std::move(party));
    return {};
  }

  Result<void> add_depositor() {
    // The printed commands must work with the certificates that exist.
    const auto can_call = [this](const std::string& name) { return std::ranges::count(defaults_.callers, name) > 0; };
    const std::string operator_name = out_.parties.front().name;
    const bool is_operator = can_call(operator_name) && !can_call("app") && !out_.is_abroad(out_.parties.front());
    const std::string usual = is_operator ? operator_name : "app";
    HF_TRY(out_.depositor, answer({"--app", "Short name of the party that imports and reads the data", flags_.app,
                                   usual, check_party_name}));
    return has_party(out_.depositor) ? Result<void>() : add_party(out_.depositor, Role::recipient);
  }

  Result<void> require_known_parties(std::string_view option, const std::vector<std::string>& pairs) const {
    std::vector<std::string> names;
    names.reserve(out_.parties.size());
    for (const importer::draft::DraftParty& party : out_.parties) names.push_back(party.name);
    for (const std::string& pair : pairs) {
      if (pair.find('=') != std::string::npos && has_party(importer::split_pair(pair).first)) continue;
      return fail(Code::invalid, "cli.draft.answer", fmt::format("{} {}", option, to_plain(pair)),
                  fmt::format("expected PARTY=TEXT, for one of {}", importer::list_names(names)));
    }
    return {};
  }

  const AnswerFlags& flags_;
  const AnswerDefaults& defaults_;
  bool asks_ = false;
  importer::draft::Answers out_;
};

}  // namespace

void add_answer_options(CLI::App& command, AnswerFlags& flags) {
  const auto add = [&command](const char* name, auto& value, const char* what) {
    command.add_option(name, value, what)->allow_extra_args(false)->group("Answers");
  };
  add("--country", flags.country, "Country in which the subjects live, such as DE");
  add("--operator", flags.operator_name, "Short name of the company that operates the service (default: company)");
  add("--trustee", flags.trustee, "Short name of the party that holds the data (default: custodian)");
  add("--overseer", flags.overseer, "Short name of the party that checks the log (default: auditor)");
  add("--app", flags.app,
      "Party that imports and reads the data (default: app, or an operator at home if only it has a certificate)");
  add("--name", flags.name, "Name of the agreement (default: that of the database or the first file)");
  add("--keep", flags.keep,
      "Retention period of all collections (default: 5y; with a mirror 100y, so that a record lasts as long as its "
      "row)");
  add("--party-country", flags.countries,
      "A party's country, as PARTY=CODE (default: blank, which nobody can sign); may be repeated");
  add("--legal-name", flags.legal_names, "A party's legal name, as PARTY=TEXT; may be repeated");
  add("--contact", flags.contacts, "A party's contact, as PARTY=TEXT; may be repeated");
  command.add_flag("--no-input", flags.no_input, "Ask nothing, and use the defaults")->group("Answers");
}

Result<importer::draft::Answers> collect_answers(const AnswerFlags& flags, const AnswerDefaults& defaults) {
  return Interview(flags, defaults).run();
}

bool may_ask(const AnswerFlags& flags) {
  // Reading would stop a job in the background.
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  return !flags.no_input && ::isatty(STDIN_FILENO) == 1 && (foreground <= 0 || foreground == ::getpgrp());
}

Result<void> ask_about_tables(importer::draft::Source& source) {
  namespace draft = importer::draft;
  if (const auto columns = draft::ambiguous_texts(source); !columns.empty()) {
    fmt::print(stderr, "These columns are not Unicode: {}\n", to_plain(importer::list_names(columns)));
    draft::Corrections answers;
    HF_TRY(answers.encoding,
           ask_user({"--encoding", "What the app writes to them: utf-8, as over a latin1 connection, or 'declared'", "",
                     "", check_line_answer}));
    HF_CHECK(draft::apply_corrections(source, answers));
  }
  const auto proposal = draft::propose(source);
  if (!proposal) return {};  // The caller reports it.
  const auto ask_fate = [&source](const std::string& name, const std::string& prompt,
                                  std::string_view words) -> Result<void> {
    const auto check = [words](std::string& text) {
      return text.empty() || draft::is_listed(text, words) ? "" : fmt::format("nothing, or one of: {}", words);
    };
    HF_TRY(const std::string answer, ask_user({"--erase", to_plain(prompt), "", "", check}));
    draft::Corrections answers;
    if (!answer.empty()) answers.fates = {name + "=" + answer};
    return draft::apply_corrections(source, answers);
  };
  std::vector<const draft::Owned*> tables = draft::open_tables(source, *proposal);
  // Parents come first, because the rows below a kept one stay too.
  std::ranges::stable_sort(tables, {}, [](const draft::Owned* rows) { return rows->path.size(); });
  for (const draft::Owned* const rows : tables) {
    const draft::SourceTable& table = source.tables[rows->table];
    const draft::ForeignKey& key = rows->path.front();
    if (draft::is_kept(source, *rows)) continue;
    HF_CHECK(ask_fate(table.label,
                      fmt::format("When a person is erased, their rows of {} (by {} to {}): delete, detach or keep",
                                  table.label, table.columns[key.columns.back()].name, source.tables[key.target].label),
                      "delete detach keep"));
  }
  for (const auto& [at, key] : draft::open_links(source, *proposal)) {
    const std::string name = source.tables[at].label_of(key.columns.back());
    HF_CHECK(ask_fate(name,
                      fmt::format("Other people's rows whose {} points to a deleted row of {}: delete, detach or keep",
                                  name, key.kind ? "any table" : source.tables[key.target].label),
                      "delete detach keep"));
  }
  for (const draft::SourceTable& table : source.tables) {
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      if (table.columns[at].fate != draft::Fate::undecided || !draft::has_embedded_ids(source, table, at)) continue;
      HF_CHECK(ask_fate(table.label_of(at),
                        fmt::format("Texts in {} have people's ids. Overwrite an erased one with zeros: detach or keep",
                                    table.label_of(at)),
                        "detach keep"));
    }
  }
  for (const draft::Owned& rows : proposal->owned) {
    const draft::SourceTable& table = source.tables[rows.table];
    for (const draft::UploadColumn& each : draft::upload_columns(table)) {
      if (table.use == draft::Use::unobserved || !each.key.empty() || draft::is_decided(table, each)) continue;
      const std::string name = table.label_of(each.column);
      HF_CHECK(ask_fate(name, fmt::format("No file was found by {}. If it names no stored file, type unrelated", name),
                        "unrelated"));
    }
  }
  return {};
}

Result<void> ask_about_uploads(importer::draft::Source& source) {
  namespace draft = importer::draft;
  const auto proposal = draft::propose(source);
  if (!proposal) return {};  // The caller reports it.
  const auto check = [](std::string& text) {
    return std::string(text.empty() || text == "unrelated" || (text.starts_with('/') && is_plain_line(text))
                           ? ""
                           : "a folder such as /srv/uploads, unrelated, or nothing");
  };
  for (const draft::Owned& rows : proposal->owned) {
    const draft::SourceTable& table = source.tables[rows.table];
    for (const draft::UploadColumn& each : draft::upload_columns(table)) {
      if (table.use != draft::Use::unobserved || !each.key.empty() || draft::is_decided(table, each)) continue;
      const std::string name = table.label_of(each.column);
      HF_TRY(const std::string answer,
             ask_user({"--files",
                       to_plain(fmt::format("Folder in the app's container with the files that {} names, or unrelated",
                                            name)),
                       "", "", check}));
      if (answer == "unrelated") source.tables[rows.table].columns[each.column].fate = draft::Fate::unrelated;
      if (answer.starts_with('/')) HF_CHECK(draft::add_upload_folders(source, {fmt::format("{}={}", name, answer)}));
    }
  }
  return {};
}

Result<std::vector<std::string>> ask_for_links(const importer::draft::Source& source) {
  namespace draft = importer::draft;
  std::vector<std::string> out;
  for (const draft::SourceTable& table : source.tables) {
    // An answer confirms deletions, so a column such as "approved_by" is not offered.
    const auto column = std::ranges::find_if(table.columns, [&](const draft::SourceColumn& each) {
      return !each.candidates.empty() && (table.owner_column ? &each == &table.columns[*table.owner_column]
                                                             : draft::relation_of(each.name) == draft::Relation::owner);
    });
    if (column == table.columns.end()) continue;
    const std::string name = table.label + "." + column->name;
    fmt::print(stderr, "{} may hold the ids of:\n", to_plain(name));
    std::map<std::string, std::string> choices;
    for (const draft::LinkCandidate& each : column->candidates) {
      const std::string number = std::to_string(choices.size() + 1);
      choices[number] = each.label;
      fmt::print(stderr, "  {}  {}, which has {} of {} sampled values\n", number, to_plain(each.label), each.found,
                 each.found + each.missing);
    }
    const auto check = [&](std::string& text) {
      return std::string(text.empty() || choices.contains(text) ? "" : "one of the numbers, or nothing");
    };
    HF_TRY(
        const std::string answer,
        ask_user({"--owner", "Which one leads to the owner, whose erasure may then delete the rows", "", "", check}));
    if (!answer.empty()) out.push_back(name + "=" + choices.at(answer));
  }
  return out;
}

}  // namespace holdfast::cli
