#include "importer/draft/document.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "agreement/drafted_terms.h"
#include "agreement/sections/references.h"
#include "agreement/sections/transfers.h"
#include "agreement/syntax/yaml.h"
#include "base/hash.h"
#include "base/plain.h"

namespace holdfast::importer::draft {
namespace {

using agreement::Role;

/// Names from the source are somebody else's text, and must not end the comment.
std::string comment(std::string_view text) { return "# " + to_plain(text); }

/// Lines whose comments begin in one column.
class CommentedLines {
 public:
  void add(std::string text, std::string_view why) { lines_.emplace_back(std::move(text), why); }
  void append_to(std::string& out) const {
    constexpr std::size_t kColumnMax = 76;
    std::size_t column = 0;
    for (const auto& [text, why] : lines_) {
      if (text.size() <= kColumnMax) column = std::max(column, text.size());
    }
    for (const auto& [text, why] : lines_)
      out += why.empty() ? text + "\n" : fmt::format("{:{}}  {}\n", text, column, comment(why));
  }

 private:
  std::vector<std::pair<std::string, std::string>> lines_;
};

/// "[a, b]" or "{a: clear, b: clear}" after `start`, continued on further lines if it is long.
std::string wrapped(const std::string& start, const std::vector<std::string>& items, std::string_view end) {
  constexpr std::size_t kWidth = 118;
  const std::string indent(start.find_first_not_of(' ') + 4, ' ');
  std::string out = start;
  std::size_t width = start.size();
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i > 0) {
      const bool breaks = width + 2 + items[i].size() > kWidth;
      out += breaks ? ",\n" + indent : ", ";
      width = breaks ? indent.size() : width + 2;
    }
    out += items[i];
    width += items[i].size();
  }
  return out.append(end).append("\n");
}

const DraftParty& depositor_of(const Answers& answers) {
  return *std::ranges::find(answers.parties, answers.depositor, &DraftParty::name);
}

void write_head(std::string& out, const Proposal& proposal, const Answers& answers) {
  out +=
      "# Drafted by 'holdfast agreement new'. Each comment gives the reason for a proposal; review them before you "
      "sign.\n"
      "# The comments are signed and published with the rest, so delete those that should not be.\n";
  out += fmt::format("holdfast: 1\nagreement: {}\nversion: 1\n\nsubjects:\n", answers.name);
  CommentedLines lines;
  lines.add("  country: " + country_code(answers.country), "");
  if (is_in_eea(answers.country)) lines.add("  region: EEA", "parties outside it count as abroad");
  lines.add("  id-category: " + proposal.id_category.name, proposal.id_category.reason);
  // Whoever forwards an export sees all of it.
  const DraftParty& serving =
      answers.withholds_from_depositor() ? answers.party_with(Role::trustee) : depositor_of(answers);
  lines.add(fmt::format("  served-by: [{}]", serving.name), "forwards people's requests for export and erasure");
  if (answers.has_mirror) {
    lines.add(fmt::format("  mirrored-by: {{party: {}, erase-within: 7d}}", answers.depositor),
              "remove this if you only import");
  }
  lines.add(fmt::format("auditors: [{}]", answers.party_with(Role::overseer).name),
            "the public log does not show whom an entry is about");
  lines.append_to(out);
}

void write_parties(std::string& out, const Answers& answers) {
  out += "\nparties:\n";
  for (const DraftParty& party : answers.parties) {
    out += fmt::format("  {}:\n    role: {}\n    country: {}\n", party.name, agreement::to_string(party.role),
                       country_code(party.country));
    if (!party.legal_name.empty()) out += fmt::format("    legal-name: {}\n", agreement::yaml_quoted(party.legal_name));
    if (!party.contact.empty()) out += fmt::format("    contact: {}\n", agreement::yaml_quoted(party.contact));
    out += party.role == Role::recipient
               ? fmt::format("    operated-by: {}  # who runs the application, and sees its data\n",
                             answers.app_host().name)
               : "    key: \"\"\n";
  }
}

std::string reason_of_key(const SourceTable& table, const ProposedKey& key) {
  std::vector<std::string_view> names;
  for (const std::size_t at : key.columns) names.push_back(table.columns[at].name);
  if (names.empty()) return "a hash of the row";
  if (key.is_hashed)
    return fmt::format("a hash of {}, which a guess can confirm; give new records random keys", fmt::join(names, ", "));
  return fmt::format("{}from {}; {}", key.category.is_sure() ? "" : "UNSURE: ", fmt::join(names, ":"),
                     key.category.reason);
}

/// Of a record without a key, a person whose reference is blanked sees only that reference anyway.
bool hides_from_referenced(const ProposedCollection& collection) {
  return collection.hides_from_referenced && collection.key;
}

void write_fields(std::string& out, const SourceTable& table, const ProposedCollection& collection) {
  out += "    fields:\n";
  CommentedLines lines;
  for (const ProposedField& field : collection.fields) {
    const SourceColumn& column = table.columns[field.column];
    std::string why = fmt::format("{}{}", field.category.is_sure() ? "" : "UNSURE: ", field.category.reason);
    if (!field.is_reference() && !column.type_reason.empty()) why += "; " + column.type_reason;
    if (column.name != field.name) why += "; column " + column.name;
    std::string erasure =
        field.is_reference() ? fmt::format(", on-erasure: {}", agreement::to_string(field.on_erasure)) : "";
    const bool sees_record = collection.key || field.on_erasure != agreement::OnErasure::blank;
    if (field.is_reference() && sees_record && !hides_from_referenced(collection)) erasure += ", sees: all";
    lines.add(fmt::format("      {}: {{type: {}, category: {}{}}}", field.name, agreement::to_string(field.type),
                          field.category.name, erasure),
              why);
  }
  lines.append_to(out);
  if (collection.asserts_verified || collection.lacks_verified_mark())
    out += fmt::format("      {}{}: {{type: boolean, category: user.account}}  # for mail-sign-in; see the mapping\n",
                       collection.asserts_verified ? "" : "# ", kAssertedMark);
}

/// The kind "email" would reject a row with "n/a", and "unique" a row whose value a stale record still has.
void write_lookups(std::string& out, const ProposedCollection& collection) {
  std::vector<std::string> items;
  for (const ProposedField& field : collection.fields) {
    if (field.is_lookup)
      items.push_back(field.name + (field.name == collection.sign_in_address ? ": email" : ": exact"));
  }
  if (!items.empty())
    out += wrapped("    find-by: {", items, "}  # 'email' and 'name' ignore case, but reject rows with invalid values");
}

/// The "finds:" line for all lookups. Empty if there are none.
std::string finds_line(const Proposal& proposal) {
  std::vector<std::string> items;
  for (const ProposedCollection& collection : proposal.collections) {
    for (const ProposedField& field : collection.fields) {
      if (field.is_lookup) items.push_back(fmt::format("{}.{}", collection.name, field.name));
    }
  }
  return items.empty() ? "" : wrapped("    finds: [", items, "]");
}

void write_withholdings(std::string& out, const ProposedCollection& collection) {
  std::vector<std::string> secrets, references, others{"subject"};
  if (collection.key) (is_secret(collection.key->category.name) ? secrets : others).push_back(collection.key->name);
  for (const ProposedField& field : collection.fields) {
    (field.is_reference() ? references : is_secret(field.category.name) ? secrets : others).push_back(field.name);
  }
  const bool hides = hides_from_referenced(collection) && !references.empty();
  if (secrets.empty() && !hides) return;
  out += "    withhold:\n";
  if (!secrets.empty())
    out += wrapped("      - fields: [", secrets, "]") + "        reason: A copy of it would endanger your account.\n";
  // Each of several referenced people must not learn the others either.
  for (const std::string& reference : hides ? references : std::vector<std::string>()) {
    std::vector<std::string> hidden = others;
    std::ranges::copy_if(references, std::back_inserter(hidden),
                         [&](const std::string& other) { return other != reference; });
    out += wrapped("      - fields: [", hidden, "]");
    out += fmt::format("        from: [{}]\n        reason: This is another person's data.\n", reference);
  }
}

/// The lines under "gives:" for the keys and fields whose category `test` accepts.
std::string given_in_clear(const Proposal& proposal, const std::function<bool(const Category&)>& test) {
  std::string out;
  for (const ProposedCollection& collection : proposal.collections) {
    std::vector<std::string> items;
    if (collection.key && test(collection.key->category)) items.push_back(collection.key->name + ": clear");
    for (const ProposedField& field : collection.fields) {
      if (test(field.category)) items.push_back(field.name + ": clear");
    }
    if (!items.empty()) out += wrapped(fmt::format("      {}: {{", collection.name), items, "}");
  }
  return out;
}

void write_flows(std::string& out, const Source& source, const Proposal& proposal, const Answers& answers) {
  const auto add = [&](std::string_view name, std::string_view why, std::string_view terms, const std::string& gives) {
    if (gives.empty()) return;
    out += fmt::format("  # {}\n  {}:\n    to: {}\n{}", why, name, answers.depositor, terms);
    out += "    erase-within: 30d  # It gets a notice of each erasure, and has this long to delete its copies.\n";
    out += "    gives:\n" + gives;
  };
  const std::string ordinary = given_in_clear(proposal, [](const Category& each) {
    return each.is_sure() && !is_secret(each.name) && !is_sensitive(each.name);
  });
  // An agreement needs a flow.
  const ProposedCollection& first = proposal.collections.front();
  const std::string redacted = fmt::format("      {}: {{{}: redacted}}\n", first.name, first.fields.front().name);
  out += "\nflows:\n";
  if (answers.withholds_from_depositor()) {
    add(kServiceFlow, "The depositor counts as abroad, so it gets no value back.", "    use: essential.service\n",
        redacted);
    return;
  }
  add(kServiceFlow,
      "The depositor reads its data back. Without a 'basis' such as contract, people who object are left out.",
      "    use: essential.service\n" + finds_line(proposal), ordinary.empty() ? redacted : ordinary);
  // An application with a database checks passwords there.
  if (!source.is_database()) {
    add("login", "Only this flow gives passwords and tokens.", "    use: essential.service.authentication\n",
        given_in_clear(proposal, [](const Category& each) { return is_secret(each.name); }));
  }
  add("sensitive",
      "Sensitive data leaves only for people who consented to this use. Change 'basis' if another applies.",
      "    use: essential.service\n    basis: consent\n",
      given_in_clear(proposal, [](const Category& each) { return is_sensitive(each.name); }));
}

void write_prohibitions(std::string& out, const Answers& answers) {
  std::string lines;
  for (const auto& [country, categories] : answers.prohibited) {
    for (const std::string& category : categories)
      lines +=
          fmt::format("  - {{never: {}, to: {{country: {}}}, unless: aggregate}}\n", category, country_code(country));
  }
  if (lines.empty()) return;
  out += "\n# A party is abroad. To give it more than aggregates, change 'unless' to token or generalised.\n";
  out += "prohibitions:\n" + lines;
}

void write_rules(std::string& out, const Answers& answers) {
  if (answers.rules && answers.rules->hash) {
    out += "\n# This rule pack has the law on sending the subjects' data abroad.\n";
    if (answers.breaks_rules)
      out += "# CHECK: the draft breaks it. Uncomment it, and 'holdfast agreement check' shows how.\n";
    out += fmt::format("{0}under:\n{0}  - {{rules: {1}@{2}, sha256: {3}}}\n", answers.breaks_rules ? "# " : "",
                       answers.rules->name, answers.rules->version, to_hex(answers.rules->hash->view()));
  }
  out += "\nchanges:\n  agreement: {signed-by: [operator, trustee, overseer]}\n  suspend: {signed-by: overseer}\n";
  out += agreement::kDraftedSuccession;
}

}  // namespace

const DraftParty& Answers::party_with(Role role) const { return *std::ranges::find(parties, role, &DraftParty::role); }

bool Answers::is_abroad(const DraftParty& party) const {
  return !party.country.empty() && party.country != country && !(is_in_eea(country) && is_in_eea(party.country));
}

const DraftParty& Answers::app_host() const {
  const DraftParty &app = depositor_of(*this), &company = party_with(Role::operator_),
                   &trustee = party_with(Role::trustee);
  if (app.role != Role::recipient) return app;
  const bool trustee_keeps_it_home = is_abroad(company) && !is_abroad(app) && !is_abroad(trustee);
  return trustee_keeps_it_home && !allows_abroad ? trustee : company;
}

bool Answers::withholds_from_depositor() const {
  return !allows_abroad && (is_abroad(depositor_of(*this)) || is_abroad(app_host()));
}

std::string country_code(const std::string& country) {
  return country == "NO" || country.empty() ? agreement::yaml_quoted(country) : country;
}

bool is_in_eea(const std::string& country) {
  agreement::Node region;
  region.kind = agreement::Node::Kind::scalar;
  region.text = "EEA";
  agreement::Draft scratch;
  agreement::read_home(&region, scratch);
  return std::ranges::count(scratch.plan.home, country) > 0;
}

std::string write_collections(const Source& source, const Proposal& proposal, const Answers& answers) {
  std::string out =
      "\n# A field marked UNSURE has the category 'user', which every prohibition covers, and no flow gives it.\n"
      "# 'holdfast agreement terms' lists the categories. 'keep' counts from the import, not from a row's own date.\n"
      "collections:";
  for (const ProposedCollection& collection : proposal.collections) {
    const SourceTable& table = source.tables[collection.rows.table];
    out += fmt::format("\n  {}\n", comment(collection.reason));
    for (const Remark& doubt : proposal.doubts) {
      if (doubt.where == table.label) out += fmt::format("  {}\n", comment("CHECK: " + doubt.what));
    }
    out += fmt::format("  {}:\n    from: [{}]\n    keep: {}{}\n", collection.name, answers.depositor, answers.keep,
                       answers.keep == "100y" ? "  # The mirror removes a record when its row goes." : "");
    if (const auto& key = collection.key) {
      out += fmt::format("    key: {{name: {}, category: {}}}  {}\n", key->name, key->category.name,
                         comment(reason_of_key(table, *key)));
    }
    write_fields(out, table, collection);
    if (!answers.withholds_from_depositor()) write_lookups(out, collection);
    write_withholdings(out, collection);
  }
  return out;
}

std::string write_document(const Source& source, const Proposal& proposal, const Answers& answers) {
  std::string out;
  write_head(out, proposal, answers);
  write_parties(out, answers);
  out += write_collections(source, proposal, answers);
  write_flows(out, source, proposal, answers);
  write_prohibitions(out, answers);
  write_rules(out, answers);
  if (!proposal.left_out.empty()) out += "\n# Left out:\n";
  for (const Remark& each : proposal.left_out) out += comment(fmt::format("  {}: {}", each.where, each.what)) + "\n";
  return out;
}

}  // namespace holdfast::importer::draft
