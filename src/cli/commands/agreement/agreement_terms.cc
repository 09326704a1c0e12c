// holdfast agreement terms
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <memory>

#include "agreement/taxonomy.h"
#include "base/near.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "disclosure/unicode.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using Terms = std::vector<agreement::Term>;

/// Those in whose name or description the word stands, whatever the case of its letters; all without one.
Terms terms_with(std::span<const agreement::Term> all, const std::string& word) {
  Terms out;
  const std::string wanted = disclosure::fold_case(word);
  std::ranges::copy_if(all, std::back_inserter(out), [&](const agreement::Term& term) {
    return disclosure::fold_case(term.key).find(wanted) != std::string::npos ||
           disclosure::fold_case(term.description).find(wanted) != std::string::npos;
  });
  return out;
}

json::array as_json(const Terms& terms) {
  json::array out;
  for (const agreement::Term& term : terms) {
    out.push_back(json::object{{"term", term.key}, {"says", term.description}});
  }
  return out;
}

void print_terms(std::string_view head, const Terms& terms) {
  if (terms.empty()) return;
  const std::size_t width = std::ranges::max(terms, {}, [](const auto& term) { return term.key.size(); }).key.size();
  print_line(head);
  for (const agreement::Term& term : terms) print_line(fmt::format("  {:{}}  {}", term.key, width, term.description));
}

Result<int> show_terms(const std::string& word, bool json) {
  const Terms categories = terms_with(agreement::fideslang_categories(), word);
  const Terms uses = terms_with(agreement::fideslang_uses(), word);
  if (json) {
    print_json(json::object{{"categories", as_json(categories)}, {"uses", as_json(uses)}});
    return exit_ok;
  }
  if (categories.empty() && uses.empty()) {
    std::vector<std::string_view> known;
    for (const auto& all : {agreement::fideslang_categories(), agreement::fideslang_uses()}) {
      for (const agreement::Term& term : all) {
        const std::string_view last = term.key.substr(term.key.rfind('.') + 1);
        known.push_back(last.substr(0, last.find('_')));
      }
    }
    return fail(Code::not_found, "cli.agreement.term", word,
                fmt::format("no term contains this word (an agreement may add terms under 'categories' and 'uses'){}",
                            did_you_mean(word, known)));
  }
  print_terms("data categories (for fields)", categories);
  print_terms("data uses (for flows)", uses);
  return exit_ok;
}

}  // namespace

void add_agreement_terms(CLI::App& group, Session& session) {
  const auto word = std::make_shared<std::string>();
  add_command(group, session, "terms", "List and describe the data categories and uses that an agreement can name",
              "  holdfast agreement terms phone\n"
              "  holdfast agreement terms --json | jq -r '.uses[].term'",
              [&session, word] { return show_terms(*word, session.json); })
      ->add_option("WORD", *word, "List only terms whose name or description contains this word");
}

}  // namespace holdfast::cli
