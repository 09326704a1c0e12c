// holdfast agreement ask|diff: what the analysis of an agreement answers.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <memory>

#include "agreement/agreement.h"
#include "analysis/answer.h"
#include "analysis/compare.h"
#include "analysis/reach.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_access.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/newer_rules.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

/// The analysis of an agreement, signed or not. A draft whose only fault is that it breaks its own prohibitions can be
/// asked too, since it is then that people ask: `fault` gets a sentence that says so. So can one that lacks keys, which
/// come last; `before` as in read_draft. Without `before` it may be an adopted agreement that a corrected check objects
/// to. Errors: of read_agreement; the first finding.
Result<analysis::Reach> read_reach(const std::string& path, const std::string& rules, std::string* fault = nullptr,
                                   const agreement::Plan* before = nullptr) {
  HF_TRY(const AgreementFile file, before ? read_draft(path, rules, before) : read_draft_or_adopted(path, rules));
  if (file.checked.plan) return analysis::analyse(file.checked.plan);
  const Error first = first_finding(file);
  if (fault) *fault = "this draft breaks its own prohibitions, so nobody should sign it: " + first.text();
  if (file.checked.broken) return analysis::analyse(file.checked.broken);
  return std::unexpected(first);
}

Result<int> ask(const std::string& question, const std::string& path, const std::string& rules, bool as_json) {
  HF_TRY([[maybe_unused]] const auto parsed, analysis::parse_question(question));  // first: it is what people get wrong
  std::string fault;
  HF_TRY(const analysis::Reach reach, read_reach(path, rules, &fault));
  HF_TRY(analysis::Answer answer, analysis::ask(reach, question));
  if (!fault.empty()) answer.notes.push_back(fault);
  if (as_json) {
    print_line(analysis::answer_json(question, answer));
  } else {
    print_line(answer.sentence);
    const auto print_at = [&](std::uint32_t line, const std::string& text) {
      print_line(line ? fmt::format("  {}:{}: {}", path, line, text) : "  " + text);
    };
    for (const auto& way : answer.ways) {
      if (!way.text.empty()) print_at(way.line, way.text);
    }
    if (answer.ways.empty()) {
      for (const auto& ground : answer.path) print_at(ground.line, ground.text);
    }
    for (const auto& note : answer.notes) {
      if (std::ranges::count(answer.detail_notes, note) == 0) print_line("  note: " + note);
    }
  }
  return answer.yes ? exit_ok : exit_error;
}

void print_change(const analysis::Change& change, const std::string& before, const std::string& after) {
  std::string where;
  if (change.line) where = fmt::format("{}:{}", after, change.line);
  if (!change.line && change.old_line) where = fmt::format("{}:{}", before, change.old_line);
  print_line(fmt::format("{:8} {}{}", to_string(change.kind), change.text, where.empty() ? "" : "  [" + where + "]"));
  if (!change.path.empty()) print_line(fmt::format("{:8}   {}", "", change.path));
}

Result<int> diff(const std::string& before, const std::string& after, const std::string& rules, bool as_json) {
  HF_TRY(const analysis::Reach was, read_reach(before, rules));
  std::string fault;
  HF_TRY(const analysis::Reach now, read_reach(after, rules, &fault, was.plan.get()));
  const auto changes = analysis::compare(was, now);
  auto notes = analysis::obstacles(*was.plan, *now.plan);
  for (std::string& each : analysis::dropped(*was.plan, *now.plan)) notes.push_back(std::move(each));
  if (!fault.empty()) notes.push_back(fault);
  std::ranges::move(notes_of_newer_rules(after, *now.plan, rules), std::back_inserter(notes));
  const auto opening =
      std::ranges::count_if(changes, [](const auto& change) { return analysis::is_opening(change.kind); });
  const int code = opening > 0 || !fault.empty() ? exit_error : exit_ok;
  if (as_json) {
    print_line(analysis::changes_json(changes, notes));
    return code;
  }
  for (const auto& change : changes) print_change(change, before, after);
  for (const auto& note : notes) print_line(fmt::format("{:8} {}", "note", note));
  if (changes.empty()) {
    print_line("no change in what each party can learn, or in who must sign");
  } else {
    print_line(fmt::format("{}: {}", counted(changes.size(), "change", "changes"),
                           opening == 0   ? "none widens access"
                           : opening == 1 ? "one widens or alters access, or changes who must sign"
                                          : fmt::format("{} widen or alter access, or change who must sign", opening)));
    if (std::ranges::count(changes, analysis::Change::Kind::destroys, &analysis::Change::kind) > 0) {
      print_line(
          "this version can destroy data: 'holdfast agreement adopt' counts the affected data and asks for "
          "confirmation");
    }
  }
  return code;
}

}  // namespace

void add_agreement_ask(CLI::App& group, Session& session) {
  struct Options {
    std::string question, file, before, after, rules;
    EvidenceSource evidence;
  };
  const auto options = std::make_shared<Options>();

  CLI::App* asking = add_command(
      group, session, "ask", "Query who can learn what under an agreement, with the access path and source lines",
      "  holdfast agreement ask 'can bytedance learn user.contact?' agreement.yaml\n"
      "  holdfast agreement ask 'why can CN not learn user.contact as clear?' agreement.yaml --json",
      [&session, options] {
        if (!asks_about_access(options->question))
          return ask(options->question, options->file, options->rules, session.json);
        options->evidence.log = options->file;
        return answer_access(options->question, options->evidence, session.json);
      });
  asking
      ->add_option("QUESTION", options->question,
                   "One of:\n  who could have had access on DAY\n" + std::string(analysis::kQuestionGrammar))
      ->required();
  asking
      ->add_option("FILE", options->file,
                   "Agreement file, signed or unsigned; for 'who could have had access', the log's URL or directory")
      ->required();
  add_evidence_keys(*asking, options->evidence);
  add_evidence_auditor(*asking, options->evidence);
  add_rules_option(*asking, options->rules);

  CLI::App* comparing =
      add_command(group, session, "diff",
                  "Compare two versions: access granted, access removed and changes to the required signers",
                  "  holdfast agreement diff agreement.signed draft.yaml\n"
                  "  holdfast agreement diff agreement.signed draft.yaml --json | jq '.changes[] | select(.kind == "
                  "\"opens\")'",
                  [&session, options] { return diff(options->before, options->after, options->rules, session.json); });
  comparing->add_option("OLD", options->before, "Agreement currently in force")->required();
  comparing->add_option("NEW", options->after, "Proposed agreement")->required();
  add_rules_option(*comparing, options->rules);
}

}  // namespace holdfast::cli
