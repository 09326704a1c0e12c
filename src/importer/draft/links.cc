#include "importer/draft/links.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <unordered_set>

#include "importer/draft/categories.h"
#include "importer/draft/keys.h"
#include "importer/draft/nouns.h"

namespace holdfast::importer::draft {
namespace {

/// Rows of deleted people often stay where there is no foreign key.
constexpr std::size_t kFoundPerMissMin = 3;

bool values_fit(const IdMatches& matches) {
  return matches.found > 0 && matches.found >= kFoundPerMissMin * (matches.missing - matches.placeholders);
}

/// Without values, nothing is ruled out.
bool values_may_fit(const IdMatches& matches) { return matches.found >= matches.missing - matches.placeholders; }

bool may_hold_ids(const SourceTable& table, std::size_t at) {
  const SourceColumn& column = table.columns[at];
  return table.unusable.empty() && column.unusable.empty() && is_listed(column.sql_type, "integer uuid text") &&
         !is_linked(table, at) && !is_polymorphic(table, at);
}

bool has_id_like(const SourceTable& target, const SourceColumn& column) {
  return target.unusable.empty() && target.primary_key.size() == 1 &&
         target.columns[target.primary_key.front()].sql_type == column.sql_type;
}

void link_by_bare_name(Source& source, std::size_t from, std::size_t at, const std::string& prefix,
                       const TableIndex& index) {
  constexpr std::size_t kConvincingValues = 10;
  SourceTable& table = source.tables[from];
  const SourceColumn& column = table.columns[at];
  Words words = linked_words(column.name);
  // The table's own noun is a prefix too before a person, as in "votes.vote_user_id".
  const bool has_prefix =
      words.size() > 1 && (words.front() == prefix ||
                           (may_link_to_person(column.name) && is_same_noun(words.front(), table_noun(table.name))));
  if (has_prefix) words.erase(words.begin());
  // A name such as "user_id" has been tried already.
  if (words.empty() || (!has_prefix && identified_by(column.name))) return;
  std::optional<std::size_t> to = index.find(words, table.schema);
  const bool names_target = to.has_value();
  if (!to && has_prefix && may_link_to_person(column.name)) to = index.find({words.back()}, table.schema);
  if (!to || *to == from || !has_id_like(source.tables[*to], column)) return;
  const std::size_t id = source.tables[*to].primary_key.front();
  const IdMatches matches = match_ids(column, source.tables[*to], id);
  // A column "page" may hold page numbers, so its name alone is too little.
  const std::unordered_set<std::string_view> values(column.sample.begin(), column.sample.end());
  const bool is_supported = column.is_indexed || has_prefix || values.size() >= kConvincingValues;
  const bool has_values = matches.found + matches.missing > matches.placeholders;
  if (has_values ? !is_supported || !values_fit(matches) : !column.is_indexed || column.sql_type == "text") return;
  table.foreign_keys.push_back(
      {.columns = {at}, .target = *to, .target_columns = {id}, .declared = false, .names_target = names_target});
}

/// True for a table such as "personas", whose ids are not those of the people for whom its rows stand.
bool is_intermediate(const SourceTable& table, const std::vector<PersonTable>& people) {
  const auto is_people = [&](const ForeignKey& key) {
    return std::ranges::count(people, key.target, &PersonTable::table) > 0;
  };
  const auto has_peoples_ids = [&](const ForeignKey& key) {
    return is_people(key) && key.columns == table.primary_key;
  };
  if (std::ranges::any_of(table.foreign_keys, has_peoples_ids)) return false;
  return is_identity_noun(table_noun(table.name)) ||
         std::ranges::any_of(table.foreign_keys, [&](const ForeignKey& key) {
           return is_people(key) && table.is_unique(key.columns) && topic_of(table.name).category.empty();
         });
}

class LinkWeigher {
 public:
  LinkWeigher(Source& source, const std::vector<PersonTable>& people) : source_(source) {
    for (std::size_t at = 0; at < source.tables.size(); ++at) {
      const SourceTable& table = source.tables[at];
      if (std::ranges::count(people, at, &PersonTable::table) > 0) people_.push_back(at);
      if (std::ranges::count(people_, at) > 0 || is_intermediate(table, people)) identities_.push_back(at);
      all_.push_back(at);
    }
  }

  void link_roles(std::size_t from) {
    SourceTable& table = source_.tables[from];
    table.is_configuration = seems_configuration(table);
    for (std::size_t at = 0; at < table.columns.size() && !table.is_configuration; ++at) {
      SourceColumn& column = table.columns[at];
      if (!may_hold_ids(table, at) || column.sql_type != "integer" || table.primary_key == Columns{at} ||
          table.owner_column == at || !names_role(table, at))
        continue;
      const std::vector<LinkCandidate> fitting = candidates(from, at, identities_, values_fit);
      if (fitting.size() > 1) column.candidates = fitting;
      if (fitting.size() != 1) continue;
      table.foreign_keys.push_back({.columns = {at},
                                    .target = fitting.front().table,
                                    .target_columns = source_.tables[fitting.front().table].primary_key,
                                    .declared = false});
    }
  }

  void weigh_guesses(std::size_t from) {
    std::vector<ForeignKey> keys = source_.tables[from].foreign_keys;
    std::erase_if(keys, [&](const ForeignKey& key) { return is_outweighed(from, key); });
    source_.tables[from].foreign_keys = std::move(keys);
  }

 private:
  /// Some apps record who entered each row, also of their queues and templates. Among many people, only a few do that.
  bool seems_configuration(const SourceTable& table) const {
    constexpr std::size_t kAuthorsMax = 2, kPeopleMin = 10;
    if (people_.empty() || source_.tables[people_.front()].columns.front().sample.size() < kPeopleMin ||
        !table.sample_is_whole || table.owner_column || !topic_of(table.name).category.empty() ||
        !identifying_columns(table).empty())
      return false;
    std::unordered_set<std::string_view> authors;
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      const SourceColumn& column = table.columns[at];
      if (column.sql_type != "integer" || !may_link_to_person(column.name)) continue;
      const bool is_author =
          relation_of(column.name) == Relation::creator || joined(split_words(column.name)).ends_with("updatedby");
      if (!is_author || is_linked(table, at)) return false;
      authors.insert(column.sample.begin(), column.sample.end());
    }
    for (const char* const nobody : {"", "0"}) authors.erase(nobody);
    return !authors.empty() && authors.size() <= kAuthorsMax;
  }

  /// "post_author" does, but "stripe_customer_id" is another system's id.
  static bool names_role(const SourceTable& table, std::size_t at) {
    const std::string& name = table.columns[at].name;
    if (!may_link_to_person(name) || names_person_by_role(name)) return false;  // keys.cc decides about the latter.
    Words words = linked_words(name);
    if (words.size() > 1 && words.front() == column_prefix(table)) words.erase(words.begin());
    return words.size() == 1 && (names_person_by_role(words.front() + "_id") || words.front().ends_with("edby"));
  }

  std::vector<LinkCandidate> candidates(std::size_t from, std::size_t at, const std::vector<std::size_t>& among,
                                        bool (*fits)(const IdMatches&)) const {
    const SourceColumn& column = source_.tables[from].columns[at];
    std::vector<LinkCandidate> out;
    for (const std::size_t to : among) {
      const SourceTable& target = source_.tables[to];
      if ((to == from && std::ranges::count(people_, to) == 0) || !has_id_like(target, column)) continue;
      if (const IdMatches matches = match_ids(column, target, target.primary_key.front()); fits(matches))
        out.push_back(as_candidate(to, target.primary_key.front(), matches));
    }
    return out;
  }

  LinkCandidate as_candidate(std::size_t table, std::size_t id, const IdMatches& matches) const {
    return {table, source_.tables[table].label_of(id), matches.found, matches.missing - matches.placeholders};
  }

  bool is_outweighed(std::size_t from, const ForeignKey& key) {
    SourceTable& table = source_.tables[from];
    const std::size_t at = key.columns.front(), id = key.target_columns.front();
    SourceColumn& column = table.columns[at];
    if (!key.is_guessed() || key.is_given || column.sql_type != "integer" ||
        std::ranges::count(people_, key.target) == 0)
      return false;
    const SourceTable& target = source_.tables[key.target];
    const Words words = linked_words(column.name);
    const bool is_named =
        !words.empty() && (names_table({words.back()}, target.name) || column.name == target.columns[id].name);
    if (is_named && table.owner_column != at) return false;
    const LinkCandidate own = as_candidate(key.target, id, match_ids(column, target, id));
    // Only --owner links a column whose name suggests no person, and it may as well lead to a parent row.
    const std::vector<std::size_t>& among = is_named || may_link_to_person(column.name) ? identities_ : all_;
    std::vector<LinkCandidate> rivals =
        candidates(from, at, among, table.owner_column == at ? values_may_fit : values_fit);
    std::erase_if(rivals, [&](const LinkCandidate& each) {
      return each.table == key.target || (is_named && (each.found == 0 || each.missing >= own.missing));
    });
    if (rivals.empty()) return false;
    column.candidates = {own};
    std::ranges::copy(rivals, std::back_inserter(column.candidates));
    return !is_named && std::ranges::any_of(rivals, [&](const LinkCandidate& each) {
      return each.found > own.found && !source_.tables[each.table].foreign_keys.empty();
    });
  }

  Source& source_;
  std::vector<std::size_t> people_, identities_, all_;  ///< each list of tables includes the one before
};

/// The words of a text in lower case. An e-mail address stays one word.
Words search_words(std::string_view text) {
  Words out(1);
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 || std::isalnum(byte) != 0 || c == '@' || c == '.' || c == '-') {
      out.back() += static_cast<char>(std::tolower(byte));
    } else if (!out.back().empty()) {
      out.emplace_back();
    }
  }
  for (std::string& word : out) word.erase(word.find_last_not_of(".-") + 1);
  std::erase(out, "");
  return out;
}

bool has_known_value(const std::string& text, const std::unordered_set<std::string>& known) {
  constexpr std::size_t kWordsMax = 3;
  const Words words = search_words(text);
  for (std::size_t first = 0; first < words.size(); ++first) {
    std::string phrase;
    for (std::size_t at = first; at < std::min(words.size(), first + kWordsMax); ++at) {
      phrase += words[at];
      if (known.contains(phrase)) return true;
    }
  }
  return false;
}

/// True for an "object_type" with the value "User", whose row is then about a person.
bool has_type_of_people(const Source& source, const std::vector<PersonTable>& people, const SourceColumn& column) {
  if (people.empty() || !is_text(column.type) || !joined(split_words(column.name)).ends_with("type")) return false;
  const std::string noun = table_noun(source.tables[people.front().table].name);
  return std::ranges::any_of(column.sample,
                             [&](const std::string& value) { return is_same_noun(table_noun(value), noun); });
}

}  // namespace

std::string column_prefix(const SourceTable& table) {
  std::map<std::string, std::size_t> counts;
  for (const SourceColumn& column : table.columns) {
    if (const Words words = split_words(column.name); words.size() > 1) ++counts[words.front()];
  }
  const auto most = std::ranges::max_element(counts, {}, [](const auto& each) { return each.second; });
  return most != counts.end() && most->second > 1 && 2 * most->second >= table.columns.size() ? most->first : "";
}

Words bare_words(const SourceTable& table, std::size_t column) {
  Words words = split_words(table.columns[column].name);
  if (words.size() > 1 && words.front() == column_prefix(table)) words.erase(words.begin());
  return words;
}

void link_by_bare_names(Source& source, const TableIndex& index) {
  for (std::size_t from = 0; from < source.tables.size(); ++from) {
    const std::string prefix = column_prefix(source.tables[from]);
    for (std::size_t at = 0; at < source.tables[from].columns.size(); ++at) {
      if (may_hold_ids(source.tables[from], at)) link_by_bare_name(source, from, at, prefix, index);
    }
  }
}

void weigh_links_to_people(Source& source, const std::vector<PersonTable>& people) {
  LinkWeigher weigher(source, people);
  for (std::size_t from = 0; from < source.tables.size(); ++from) {
    weigher.weigh_guesses(from);
    weigher.link_roles(from);
  }
}

void find_peoples_values(Source& source, const std::vector<PersonTable>& people) {
  constexpr std::size_t kValueBytesMin = 6;
  std::unordered_set<std::string> known;
  for (const PersonTable& each : people) {
    const SourceTable& table = source.tables[each.table];
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      const SourceColumn& column = table.columns[at];
      if (!is_listed(category_of(table, at, true).name, "user.contact.email user.account.username user.name")) continue;
      for (const std::string& value : column.sorted_ids.empty() ? column.sample : column.sorted_ids) {
        const Words parts = search_words(value);
        std::string words = joined(parts);
        // Apps have built-in accounts with such names.
        if (words.size() >= kValueBytesMin &&
            !any_listed(parts, "system nobody default unknown anonymous administrator"))
          known.insert(std::move(words));
      }
    }
  }
  for (SourceTable& table : source.tables) {
    for (SourceColumn& column : table.columns) {
      const auto is_known = [&known](const std::string& text) { return has_known_value(text, known); };
      const bool is_searched = is_text(column.type) || column.type == FieldType::json;
      column.names_people = column.names_people || (is_searched && std::ranges::any_of(column.sample, is_known)) ||
                            has_type_of_people(source, people, column);
    }
  }
}

std::string describe_candidates(const SourceColumn& column) {
  constexpr std::size_t kShownMax = 4;
  std::string out;
  for (const LinkCandidate& each : std::span(column.candidates).first(std::min(kShownMax, column.candidates.size()))) {
    out += fmt::format("{}{} ({} of {} sampled values)", out.empty() ? "" : " or ", each.label, each.found,
                       each.found + each.missing);
  }
  return column.candidates.size() > kShownMax ? out + " or others" : out;
}

}  // namespace holdfast::importer::draft
