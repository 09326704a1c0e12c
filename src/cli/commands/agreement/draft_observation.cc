#include "cli/commands/agreement/draft_observation.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <iostream>

#include "base/plain.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

using importer::draft::Use;

struct UseWords {
  Use use;
  const char *member, *title;
};
constexpr auto kUseWords = std::to_array<UseWords>({
    {Use::owned, "owned", "one account's own"},
    {Use::shared, "shared", "possibly shared"},
    {Use::mentioned, "mentioned", "linked, without a clear owner"},
    {Use::named, "named", "with a name or an id inside a value"},
    {Use::unlinked, "unlinked", "written, without a link"},
    {Use::not_exercised, "not_exercised", "not used, so drafted from their names"},
    {Use::unobserved, "not_observed", "too large or left out"},
});

std::vector<std::string> tables_with(const importer::draft::Source& source, Use use) {
  std::vector<std::string> out;
  for (const importer::draft::SourceTable& table : source.tables) {
    if (table.use == use) out.push_back(table.label);
  }
  return out;
}

std::string describe_step(std::size_t step, const std::vector<importer::observe::Account>& accounts) {
  constexpr std::array<std::string_view, importer::observe::kAfterPromotion> kSteps{
      "Sign up as {0} with the address {1}, and sign in. Fill in the profile, and change a setting.\n"
      "  Write something in each part of the app, and upload a picture and a document.",
      "Sign up as {2} with the address {3}, and do the same with other files.\n"
      "  Then turn to {0}: follow, write to, comment on, like, share with and edit whatever you can.",
      "Sign in as {0} again, and turn to {2} in the same ways.",
      "Make {0} an administrator, if the app has any. Do nothing else."};
  return fmt::format(fmt::runtime(kSteps.at(step - 1)), accounts[0].name, accounts[0].address, accounts[1].name,
                     accounts[1].address);
}

void print_listed(std::string_view title, const std::vector<std::string>& names) {
  constexpr std::size_t kShownMax = 30;
  if (names.empty()) return;
  const auto shown = std::span(names).first(std::min(names.size(), kShownMax));
  print_line(
      to_plain(fmt::format("  {}: {}{}", title, fmt::join(shown, ", "),
                           shown.size() < names.size() ? fmt::format(" and {} more", names.size() - kShownMax) : "")));
}

void print_counted(std::string_view title, const importer::observe::Counts& counts) {
  std::vector<std::string> names;
  for (const auto& [name, rows] : counts) names.push_back(fmt::format("{} ({})", name, rows));
  print_listed(title, names);
}

}  // namespace

Result<dev::Observation> lead_observation(const std::string& dir, const std::string& url,
                                          const std::vector<std::string>& schemas, bool has_input) {
  HF_TRY(dev::Observation out, dev::Observation::open(WorkDir(dir), url));
  if (out.is_resumed) fmt::print(stderr, "Using the earlier observation. To begin again, delete {}\n", out.path);
  HF_CHECK(out.record(schemas, [&](std::size_t step) -> Result<void> {
    fmt::print(stderr, "\nStep {} of {}, in the app:\n  {}\nPress Enter when the app has finished: ", step,
               importer::observe::kAfterPromotion, describe_step(step, out.recording.accounts));
    if (std::string line; has_input && std::getline(std::cin, line)) return {};
    fmt::print(stderr, "\n");
    return fail(Code::invalid, "cli.draft.answer", "--observe",
                "each step needs a line of input. The same command continues with this step");
  }));
  return out;
}

void print_observed(const importer::draft::Source& source, const importer::observe::TrialResult& trial,
                    const dev::Observation& observation) {
  print_line("Tables, as the test accounts used them:");
  for (const UseWords& each : kUseWords) print_listed(each.title, tables_with(source, each.use));

  const auto& accounts = observation.recording.accounts;
  print_line(fmt::format("\nTrial erasure of {}, which was undone:", accounts[1].name));
  if (!trial.failure.empty()) print_line(to_plain("  FAILED: " + trial.failure));
  print_counted("erased rows", trial.erased);
  print_listed("removed files", trial.files_removed);
  print_counted("other rows that pointed to those, and were deleted or detached", trial.decided);
  print_counted("OTHER ROWS THAT CHANGED WITHOUT A REASON", trial.harmed);
  print_listed(fmt::format("FILES OF {} THAT WOULD BE REMOVED", accounts[0].name), trial.files_harmed);
  print_counted("THE NAME OR ID REMAINS IN", trial.remaining);
  print_counted("kept by your answers, with the name or id", trial.kept);
  print_counted("still pointing to a deleted row", trial.dangling);
  print_listed("files from its turn that remain", trial.files_remaining);
  print_line(
      trial.has_passed()
          ? "It passed. Features that the accounts did not use are untested."
          : "It did not pass. Add statements to 'erase' in the mapping, or run this again with --force and other "
            "answers; the steps in the app are not repeated.");
  print_line("");
}

boost::json::object observed_as_json(const importer::draft::Source& source,
                                     const importer::observe::TrialResult& trial) {
  using boost::json::value_from;
  boost::json::object tables;
  for (const UseWords& each : kUseWords) tables[each.member] = value_from(tables_with(source, each.use));
  boost::json::object result = value_from(trial).as_object();
  result["passed"] = trial.has_passed();
  return {{"tables", std::move(tables)}, {"trial", std::move(result)}};
}

}  // namespace holdfast::cli
