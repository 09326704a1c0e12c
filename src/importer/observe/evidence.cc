#include "importer/observe/evidence.h"

#include <algorithm>

#include "base/ascii.h"
#include "importer/draft/categories.h"
#include "importer/draft/sql_text.h"
#include "importer/observe/files.h"
#include "importer/observe/owners.h"
#include "importer/observe/roles.h"

namespace holdfast::importer::observe {
namespace {

using draft::Seen;
using draft::Use;

/// Marks the columns that have an account's name or id within their values, and those by which an account is found.
void mark_columns(SourceTable& table, const Recording& recording, const People& people, std::size_t id) {
  const std::map<Row, Row> rows = rows_in(recording.states.at(kAfterUse), table);
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    draft::SourceColumn& column = table.columns[at];
    std::size_t names = 0, addresses = 0;
    for (std::size_t account = 0; account < people.rows.size(); ++account) {
      const Account& own = recording.accounts[account];
      const auto any = [&](const auto& test) {
        return std::ranges::any_of(rows, [&](const auto& each) { return test(cell_text(each.second, at)); });
      };
      names += any([&own](std::string_view text) { return ascii_lower(text) == ascii_lower(own.name); }) ? 1 : 0;
      addresses += any([&own](std::string_view text) { return ascii_lower(text) == own.address; }) ? 1 : 0;
      const std::string_view own_id = cell_text(people.rows[account], id);
      column.has_seen_ids = column.has_seen_ids || any([own_id](std::string_view text) {
                              return text != own_id && find_word(text, own_id) != std::string_view::npos;
                            });
      column.names_people = column.names_people || column.has_seen_ids ||
                            any([&](std::string_view text) { return text == own_id || has_name(text, own); });
    }
    if ((names < 2 && addresses < 2) || column.sql_type != "text" || !(table.is_of_people || table.is_unique({at})))
      continue;
    column.suits_lookup = true;
    column.seen_category = addresses == 2 ? "user.contact.email" : "user.account.username";
  }
}

Use use_of(const Source& source, std::size_t at, const TableActivity& activity) {
  const SourceTable& table = source.tables[at];
  const bool is_named = std::ranges::any_of(table.columns, &draft::SourceColumn::names_people);
  const auto is_seen = [](const ForeignKey& key) { return key.seen != Seen::no; };
  if (table.is_of_people) return Use::owned;
  if (table.seen_owners.empty()) {
    return std::ranges::any_of(table.foreign_keys, is_seen) ? Use::mentioned
           : is_named                                       ? Use::named
           : activity.made.empty()                          ? Use::not_exercised
                                                            : Use::unlinked;
  }
  const auto is_mentioned_by = [at](const SourceTable& other) {
    return std::ranges::any_of(other.foreign_keys,
                               [at](const ForeignKey& key) { return key.target == at && key.seen == Seen::mention; });
  };
  const auto is_addressee = [&](const ForeignKey& key) { return names_other_in_all(source, key, activity); };
  // With one account's rows, the test cannot have shown a second owner.
  const auto by_first = std::ranges::count(activity.made, std::size_t{0}, &MadeRow::maker);
  const bool is_shared =
      by_first == 0 || by_first == std::ssize(activity.made) ||
      std::ranges::any_of(activity.made, &MadeRow::is_changed_by_other) ||
      std::ranges::any_of(source.tables, is_mentioned_by) || std::ranges::any_of(table.foreign_keys, is_addressee) ||
      (table.seen_owners.front().is_reversed &&
       !source.tables[table.seen_owners.front().target].is_unique(table.seen_owners.front().target_columns));
  return is_shared ? Use::shared : Use::owned;
}

}  // namespace

Result<People> apply_recording(Source& source, const Recording& recording) {
  const Activity activity = activity_of(source, recording);
  HF_TRY(People people, find_people(source, recording, activity));
  SourceTable& accounts = source.tables[people.table];
  accounts.is_of_people = true;
  const Issued issued = issued_ids(source, recording, activity, people.table);
  add_links(source, recording, activity, issued);
  choose_owners(source, activity, people.table);
  add_uploads(source, recording, activity, issued);
  source.seen_roles = find_roles(source, recording, people);
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    SourceTable& table = source.tables[at];
    if (!recording.states.at(kAfterUse).tables.contains(draft::sql_name(table)) || !table.unusable.empty()) continue;
    mark_columns(table, recording, people, accounts.primary_key.front());
    table.use = use_of(source, at, activity[at]);
  }
  return people;
}

}  // namespace holdfast::importer::observe
