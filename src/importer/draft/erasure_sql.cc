#include "importer/draft/erasure_sql.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "importer/draft/deletion_order.h"
#include "importer/draft/import_query.h"
#include "importer/draft/link_evidence.h"
#include "importer/draft/nouns.h"
#include "importer/draft/revisions.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/uploads.h"

namespace holdfast::importer::draft {
namespace {

/// The number of paths through a schema can be exponential. A path that is not followed can only block an erasure.
constexpr unsigned kVisitsPerTableMax = 8;
/// A shorter id can be part of any text.
constexpr std::size_t kEmbeddedIdBytesMin = 20;

/// The rows of `table` from which `path` leads to the person.
struct Rows {
  std::size_t table = 0;
  Path path;
  bool are_own = false;
  bool are_given_up = false;  ///< They are other people's, and the user has decided that they go too.
};

/// Deletions that need each other. In PostgreSQL they share one statement, at whose end foreign keys are checked.
struct Batch {
  std::string question{};  ///< what the reviewer must confirm; empty if nothing
  std::vector<Deletion> deletions{};
};

/// Walks from the person's row to the rows that reference it, and on from every row that will be deleted.
class ErasurePlanner {
 public:
  ErasurePlanner(const Source& source, const Proposal& proposal, std::size_t people)
      : source_(source), proposal_(proposal), people_(people), links_to_(source.tables.size()) {
    for (std::size_t at = 0; at < source.tables.size(); ++at) {
      for (const ForeignKey& key : source.tables[at].foreign_keys) links_to_[key.target].push_back({at, &key});
    }
  }

  std::vector<ErasureStep> plan() {
    add_statement({people_, {}, true}, "");
    for (std::size_t at = 0; at < source_.tables.size(); ++at) replace_embedded_ids(at);
    // A cascade would delete what the user has decided to keep.
    for (ErasureStep& step : steps_) step.needs_confirmation = step.needs_confirmation || blocks_;
    return std::move(steps_);
  }

 private:
  struct Link {
    std::size_t table;
    const ForeignKey* key;
  };

  /// Zeros keep the id's length and form, on which serialised values depend.
  void replace_embedded_ids(std::size_t index) {
    const SourceTable& table = source_.tables[index];
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      const SourceColumn& column = table.columns[at];
      if (column.fate != Fate::detach || !has_embedded_ids(source_, table, at) ||
          source_.tables[people_].use != Use::owned)
        continue;
      const std::string text = sql_column_text(table, at);
      add_step(
          "",
          fmt::format("UPDATE {} t SET {} = replace({}, $1, regexp_replace($1, '[^-]', '0'{})){} WHERE "
                      "position($1 IN {}) > 0 AND length($1) >= {}",
                      sql_name(table), sql_identifier(table.engine, column.name), text, table.is_mysql() ? "" : ", 'g'",
                      table.is_mysql() ? "" : "::" + column.sql_type, text, kEmbeddedIdBytesMin),
          {index});
    }
  }

  void add_statement(const Rows& rows, std::string question) {
    Batch batch{std::move(question)};
    remove(rows, batch);
    if (source_.is_mysql()) return add_separately(std::move(batch));
    // A statement that is to be uncommented has one line.
    const std::string_view gap = batch.question.empty() ? "\n" : " ";
    std::string sql;
    for (std::size_t i = 1; i < batch.deletions.size(); ++i) {
      sql += fmt::format("{}d{} AS ({}){}{}", i == 1 ? "WITH " : "", i, statement(batch.deletions[i - 1]),
                         i + 1 < batch.deletions.size() ? "," : "", gap);
    }
    add_step(batch.question, sql + statement(batch.deletions.back()),
             batch.deletions | std::views::transform(&Deletion::table) | std::ranges::to<std::vector>());
  }

  void add_separately(Batch batch) {
    std::vector<std::pair<std::string, std::size_t>> statements;
    for (const Deletion& each : in_deletion_order(source_, std::move(batch.deletions))) {
      if (!each.follows_holder) {
        statements.emplace_back(statement(each), each.table);
        continue;
      }
      // Variables keep the row's key, because the row that leads to it is deleted first.
      const SourceTable& table = source_.tables[each.table];
      const auto [from, where] = person_rows(source_, proposal_, each.table, each.path);
      std::string sql = fmt::format("DELETE t FROM {} t WHERE ", sql_name(table));
      for (const std::size_t at : each.path.front().columns) {
        add_step(batch.question,
                 fmt::format("SELECT (SELECT {} FROM {} WHERE {}) INTO @key{}", sql_column(table, at), from, where,
                             ++variables_),
                 {});
        sql += fmt::format("{} = @key{} AND ", sql_column(table, at), variables_);
      }
      const PersonRows holder =
          person_rows(source_, proposal_, each.path.front().target, {each.path.begin() + 1, each.path.end()});
      statements.emplace_back(
          fmt::format("{}NOT EXISTS (SELECT 1 FROM {} WHERE {}){}", sql, holder.from, holder.where, each.also),
          each.table);
    }
    for (auto& [sql, table] : statements) add_step(batch.question, std::move(sql), {table});
  }

  void remove(const Rows& rows, Batch& batch) {
    const bool may_be_in_use = !rows.path.empty() && rows.path.front().is_reversed && !owner_of(rows.table);
    if (rows.are_own) remove_revisions(rows, batch);
    if (!may_be_in_use) follow_links_to(rows, batch);
    batch.deletions.push_back({rows.table, rows.path, may_be_in_use ? unless_in_use(rows) : ""});
    // The person's own rows must outlast the statements whose paths lead through them.
    if (const std::string own = rows.are_given_up ? own_condition(rows.table) : ""; !own.empty()) {
      batch.deletions.back().also = fmt::format(" AND ({}) IS NOT TRUE", own);
      batch.deletions.back().also_path = owner_of(rows.table)->path;
    }
    if (!source_.is_mysql() || rows.path.empty() || !rows.path.front().is_reversed || !rows.path.front().declared)
      return;
    batch.deletions.back().follows_holder = may_be_in_use || owner_of(rows.table)->is_one_per_person;
    if (batch.deletions.back().follows_holder || !is_held_in_place(rows)) return;
    batch.deletions.pop_back();
    add_note(fmt::format("Rows of {} stay, because MySQL cannot delete them before the rows that lead to them.",
                         source_.tables[rows.table].label));
  }

  /// It comes before the statement that clears references to the rows, which would also detach their revisions.
  void remove_revisions(const Rows& rows, const Batch& batch) {
    const SourceTable& table = source_.tables[rows.table];
    const std::optional<Path> path = path_of_revisions(source_, rows.table, rows.path);
    if (!path || !table.revisions || path->front().cascades()) return;
    const std::string question = path->front().is_guessed() ? guess_question({rows.table, *path}) : batch.question;
    add_step(question, statement({rows.table, *path, " AND " + is_revision_sql(table, *table.revisions)}),
             {rows.table});
  }

  bool is_held_in_place(const Rows& rows) const {
    return std::ranges::any_of(links_to_[rows.table], [&](const Link& link) {
      return is_way_back(rows, link) && link.key->on_delete == OnDelete::refuse;
    });
  }

  void follow_links_to(const Rows& rows, Batch& batch) {
    if (!rows.are_own && ++visits_[{rows.table, batch.question.empty()}] > kVisitsPerTableMax) return;
    for (const Link& link : links_to_[rows.table]) {
      if (is_way_back(rows, link)) continue;
      Rows next{link.table, {*link.key}};
      next.path.insert(next.path.end(), rows.path.begin(), rows.path.end());
      // A cycle, as of replies to replies, is followed once.
      const bool repeats = std::ranges::count(rows.path, *link.key) > 0;
      if (!repeats || link.key->on_delete == OnDelete::refuse) follow(std::move(next), rows, repeats, batch);
    }
    for (const Owned& each : proposal_.owned) {
      if (!rows.are_own || !each.is_pointed_at || each.path.front().target != rows.table) continue;
      const Rows next{each.table, each.path, true};
      const Fate fate = source_.tables[each.table].fate;
      if (fate == Fate::keep || fate == Fate::detach) continue;
      if ((each.may_be_shared && fate != Fate::remove) || cascades_to_people(next)) {
        add_note(fmt::format("Rows of {} stay, because they may be shared.", source_.tables[each.table].label));
      } else if (!each.path.front().is_guessed() || fate == Fate::remove) {
        remove(next, batch);
      } else {
        add_statement(next, guess_question(next));
      }
    }
  }

  /// Decides what happens to `rows`, whose first key references a row that will be deleted.
  void follow(Rows rows, const Rows& parent, bool repeats, Batch& batch) {
    const ForeignKey& key = rows.path.front();
    const Owned* owner = owner_by(rows);
    const bool is_owner_key = owner != nullptr, is_parent_own = parent.are_own;
    const bool is_part = is_owner_key && !repeats && goes_with_parent(*owner);
    rows.are_own = is_part && is_parent_own;
    const Fate fate = source_.tables[rows.table].fate;
    const Fate link_fate = source_.tables[rows.table].columns[key.columns.back()].fate;
    if (is_owner_key && !repeats && (fate == Fate::keep || fate == Fate::detach)) {
      if (is_parent_own) leave(rows, fate, batch);
    } else if (!rows.are_own && (link_fate == Fate::keep || link_fate == Fate::detach)) {
      if (!repeats) leave(rows, link_fate, batch);
    } else if (!rows.are_own && !repeats && !cascades_to_people(rows) &&
               (link_fate == Fate::remove || (is_part && parent.are_given_up && is_confirmed(rows)))) {
      rows.are_given_up = true;
      remove(rows, batch);
    } else if (key.on_delete == OnDelete::detach && !(is_part && fate == Fate::remove)) {
      if (is_owner_key && is_parent_own) note_detached(rows, *owner);
    } else if (rows.are_own || (is_part && !batch.question.empty())) {
      is_confirmed(rows) ? remove(rows, batch) : add_statement(rows, guess_question(rows));
    } else if (key.cascades() && lists_people(rows.table)) {
      add_note(fmt::format("{} cascades to people. An erasure that would remove another person is rolled back.",
                           link_name(rows)));
    } else if (key.cascades()) {
      follow_links_to(rows, batch);
    } else if (key.declared || is_owner_key || names_person(rows)) {
      release(rows, is_owner_key, repeats, batch);
    }
  }

  /// Handles rows that the user has decided to keep or detach.
  void leave(const Rows& rows, Fate fate, const Batch& batch) {
    const SourceTable& table = source_.tables[rows.table];
    const ForeignKey& key = rows.path.front();
    const SourceColumn& column = table.columns[key.columns.back()];
    const bool may_be_zero = !key.declared && column.sql_type == "integer";
    const bool is_owner_key = owner_by(rows) != nullptr;
    for (const Owned& each : proposal_.owned) {
      const bool is_below = each.path.size() == rows.path.size() + 1 &&
                            std::equal(rows.path.begin(), rows.path.end(), each.path.begin() + 1);
      if (is_owner_key && is_below && source_.tables[each.table].fate == Fate::remove && !each.is_pointed_at)
        add_statement({each.table, each.path, true}, batch.question);
    }
    if (key.on_delete == OnDelete::detach || (fate == Fate::keep && !key.declared)) return;
    if (fate == Fate::keep || (column.required && !may_be_zero)) {
      // The schema would delete the rows, or refuse the erasure.
      steps_.push_back({fmt::format("{} cannot outlast its row. Change the schema, or anonymise the person in place of "
                                    "the deletion.",
                                    link_name(rows)),
                        ""});
      blocks_ = true;
      return;
    }
    const auto [from, where] = person_rows(source_, proposal_, rows.table, rows.path);
    std::string sql = fmt::format("UPDATE {} SET {}{} = {} WHERE {}", from, table.is_mysql() ? "t." : "",
                                  sql_identifier(table.engine, column.name), column.required ? "0" : "NULL", where);
    // The person's own rows are deleted later, and may collide in a unique key meanwhile.
    const std::string own = is_owner_key || (table.is_mysql() && key.declared) ? "" : own_condition(rows.table);
    if (!own.empty()) sql += fmt::format(" AND ({}) IS NOT TRUE", own);
    add_step(batch.question, std::move(sql), {rows.table});
  }

  /// The mirror removes no file that a remaining row names, so the reviewer can have such rows deleted.
  void note_detached(const Rows& rows, const Owned& owner) {
    const std::string note =
        fmt::format("The schema resets {}, so these rows and their contents stay.", link_name(rows));
    if (owner.may_be_shared || cascades_to_people(rows) || upload_columns(source_.tables[rows.table]).empty())
      return add_note(note);
    add_statement(rows, note + " So do their files. Uncomment to delete the rows.");
  }

  /// Handles references from rows that are shared or are other people's.
  void release(const Rows& rows, bool is_owner_key, bool repeats, Batch& batch) {
    const SourceTable& table = source_.tables[rows.table];
    const Columns& columns = rows.path.front().columns;
    const std::string own = own_condition(rows.table);
    const auto nullable =
        std::find_if(columns.rbegin(), columns.rend(), [&](std::size_t at) { return !table.columns[at].required; });
    if (nullable != columns.rend()) {
      std::string question = is_confirmed(rows) ? batch.question : guess_question(rows);
      const auto [from, where] = person_rows(source_, proposal_, rows.table, rows.path);
      std::string sql = fmt::format("UPDATE {} SET {}{} = NULL WHERE {}", from, table.is_mysql() ? "t." : "",
                                    sql_identifier(table.engine, table.columns[*nullable].name), where);
      // The last statement must still find the person's own rows. In MySQL, their other references would block it.
      if (batch.question.empty() && !own.empty() && (!table.is_mysql() || leads_to_own_rows(rows.table, *nullable)))
        sql += fmt::format(" AND ({}) IS NOT TRUE", own);
      // Without their owner, the rows would stay for good and no pending erasure would name them.
      if (is_owner_key && own.empty() && question.empty()) {
        question = fmt::format(
            "{} blocks the erasure. Uncomment to keep the rows as shared ones, or use --owner if they are the "
            "person's.",
            link_name(rows));
      }
      add_step(question, std::move(sql), {rows.table});
    } else if (repeats || cascades_to_people(rows)) {
      add_note(fmt::format("{} cannot be cleared. Reassign these rows before an erasure.", link_name(rows)));
    } else {
      add_statement(
          rows, fmt::format("{} {}. These rows may be shared or other people's: reassign them, or uncomment "
                            "to delete them.",
                            link_name(rows), rows.path.front().declared ? "blocks the erasure" : "has no foreign key"));
      // The person's own rows would block a statement that runs before the last.
      if (!batch.question.empty() && !own.empty() && rows.path.front().declared)
        batch.deletions.push_back({rows.table, rows.path, " AND " + own, owner_of(rows.table)->path});
    }
  }

  bool leads_to_own_rows(std::size_t table, std::size_t column) const {
    return std::ranges::any_of(proposal_.owned, [&](const Owned& each) {
      if (each.path.empty()) return false;
      const ForeignKey& key = each.path.front();
      return (key.is_reversed ? key.target : each.table) == table &&
             std::ranges::count(key.is_reversed ? key.target_columns : key.columns, column) > 0;
    });
  }

  /// Keeps an address, for example, that a row of somebody else references too.
  std::string unless_in_use(const Rows& rows) const {
    const auto values = [this](std::size_t table, const Columns& columns) {
      std::vector<std::string> out;
      for (const std::size_t at : columns) out.push_back(sql_column(source_.tables[table], at));
      return fmt::format("{}", fmt::join(out, ", "));
    };
    std::string out;
    for (const auto& [table, key] : links_to_[rows.table]) {
      const std::string own = own_condition(table);
      std::string users = fmt::format("{} FROM {} t{}", values(table, key->columns), sql_name(source_.tables[table]),
                                      own.empty() ? "" : fmt::format(" WHERE ({}) IS NOT TRUE", own));
      // MySQL reads the table that it changes only from a copy, which DISTINCT forces.
      if (source_.is_mysql() && table == rows.table) users = fmt::format("* FROM (SELECT DISTINCT {}) t", users);
      out += fmt::format(" AND (({}) IN (SELECT {})) IS NOT TRUE", values(rows.table, key->target_columns), users);
    }
    return out;
  }

  /// The condition for the rows of `table` that the last statement deletes. Empty if it deletes none.
  std::string own_condition(std::size_t table) const {
    const Owned* const owner = owner_of(table);
    const Owned* step = owner;
    for (std::size_t i = 0; step && i <= owner->path.size(); ++i, step = owner_of(step->path.front().target)) {
      if (step->table == people_) return condition({table, owner->path});
      if (step->path.empty() || !goes_with_parent(*step) || !is_confirmed({step->table, step->path})) break;
    }
    return "";
  }

  bool goes_with_parent(const Owned& rows) const {
    const Fate fate = source_.tables[rows.table].fate;
    const bool is_plain =
        fate == Fate::undecided && !rows.may_be_shared && rows.path.front().on_delete != OnDelete::detach;
    return (is_plain || fate == Fate::remove) && !cascades_to_people({rows.table, rows.path});
  }

  bool cascades_to_people(const Rows& rows) const {
    std::set<std::size_t> seen{rows.table};
    for (std::vector<std::size_t> open{rows.table}; !open.empty();) {
      const std::size_t table = open.back();
      open.pop_back();
      if (lists_people(table)) return true;
      for (const Link& link : links_to_[table]) {
        if (link.key->cascades() && !is_way_back(rows, link) && seen.insert(link.table).second)
          open.push_back(link.table);
      }
    }
    return false;
  }

  /// True for the foreign key against whose direction the rows were reached.
  static bool is_way_back(const Rows& rows, const Link& link) {
    return !rows.path.empty() && rows.path.front() == link.key->reversed(link.table);
  }

  bool is_confirmed(const Rows& rows) const {
    const std::optional<std::size_t>& given = source_.tables[rows.table].owner_column;
    if (source_.tables[rows.table].fate == Fate::remove && owner_by(rows)) return true;
    return !rows.path.front().is_guessed() || (given && rows.path.front().columns == Columns{*given} &&
                                               source_.tables[rows.table].columns[*given].candidates.empty());
  }

  bool names_person(const Rows& rows) const {
    return rows.path.size() == 1 || std::ranges::any_of(proposal_.collections, [&](const ProposedCollection& each) {
             return each.rows.table == rows.table &&
                    std::ranges::count(each.fields, rows.path, &ProposedField::person) > 0;
           });
  }

  /// Null if the table's rows have no owner, or can have several.
  const Owned* owner_of(std::size_t table) const {
    const auto found = std::ranges::find(proposal_.owned, table, &Owned::table);
    return found == proposal_.owned.end() || found->may_have_several_owners ? nullptr : &*found;
  }

  /// Null unless the rows' first key is one that leads to their owner.
  const Owned* owner_by(const Rows& rows) const {
    const auto found = std::ranges::find_if(proposal_.owned, [&rows](const Owned& each) {
      return each.table == rows.table && !each.may_have_several_owners && !each.path.empty() &&
             each.path.front() == rows.path.front();
    });
    return found == proposal_.owned.end() ? nullptr : &*found;
  }

  bool lists_people(std::size_t table) const {
    return std::ranges::count(proposal_.people, table, &PersonTable::table) > 0;
  }
  std::string condition(const Rows& rows) const { return person_condition(source_, proposal_, rows.table, rows.path); }
  std::string statement(const Deletion& deletion) const {
    const auto [from, where] = person_rows(source_, proposal_, deletion.table, deletion.path);
    return fmt::format("DELETE {}FROM {} WHERE {}{}", source_.is_mysql() ? "t " : "", from, where, deletion.also);
  }
  std::string link_name(const Rows& rows) const {
    return source_.tables[rows.table].label_of(rows.path.front().columns.back());
  }
  std::string guess_question(const Rows& rows) const {
    return fmt::format("The link from {} to {} is guessed. Uncomment to confirm it.", link_name(rows),
                       source_.tables[rows.path.front().target].label);
  }
  void add_step(const std::string& question, std::string sql, std::vector<std::size_t> changed_tables) {
    steps_.push_back({question, std::move(sql), !question.empty(), std::move(changed_tables)});
  }
  void add_note(std::string note) {
    if (std::ranges::count(steps_, note, &ErasureStep::note) == 0) steps_.push_back({std::move(note), ""});
  }

  const Source& source_;
  const Proposal& proposal_;
  std::size_t people_;
  std::vector<std::vector<Link>> links_to_;  ///< for each table
  std::map<std::pair<std::size_t, bool>, unsigned> visits_;
  std::vector<ErasureStep> steps_;
  unsigned variables_ = 0;
  bool blocks_ = false;
};

}  // namespace

bool awaits_decision(const SourceTable& table) {
  return table.fate == Fate::undecided && is_listed_noun(table_noun(table.name), "invoice rechnung facture factura");
}

std::vector<const Owned*> open_tables(const Source& source, const Proposal& proposal) {
  std::vector<const Owned*> out;
  for (const Owned& each : proposal.owned) {
    const SourceTable& table = source.tables[each.table];
    if (each.path.empty() || (each.is_pointed_at && table.seen_owners.empty()) || table.fate != Fate::undecided ||
        (!out.empty() && out.back()->table == each.table))
      continue;
    const bool stays_by_schema = !table.seen_owners.empty() && each.path.front().on_delete == OnDelete::detach;
    if (awaits_decision(table) || each.may_be_shared || stays_by_schema ||
        (each.path.front().is_guessed() && !table.owner_column))
      out.push_back(&each);
  }
  return out;
}

std::vector<std::pair<std::size_t, ForeignKey>> open_links(const Source& source, const Proposal& proposal) {
  std::vector<std::pair<std::size_t, ForeignKey>> out;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    for (const ForeignKey& key : table.foreign_keys) {
      const auto is_its = [&](const Owned& rows) {
        return rows.table == at && !rows.path.empty() && rows.path.front() == key;
      };
      const auto target = std::ranges::find(proposal.owned, key.target, &Owned::table);
      const bool is_repeated = !out.empty() && out.back().first == at && out.back().second.columns == key.columns;
      if (key.seen == Seen::no || key.on_delete != OnDelete::refuse || target == proposal.owned.end() || is_repeated ||
          is_kept(source, *target) || table.columns[key.columns.back()].fate != Fate::undecided ||
          std::ranges::any_of(proposal.owned, is_its))
        continue;
      // An optional reference to the person is cleared without a question.
      const bool is_required = table.all_required(key.columns);
      if (target->path.empty() ? is_required : key.seen == Seen::mention || (is_required && key.declared))
        out.emplace_back(at, key);
    }
  }
  return out;
}

bool has_embedded_ids(const Source& source, const SourceTable& table, std::size_t column) {
  const auto has_long_ids = [](const SourceTable& people) {
    const auto is_long = [](const std::string& id) { return id.size() >= kEmbeddedIdBytesMin; };
    return people.is_of_people && people.use == Use::owned &&
           std::ranges::any_of(people.columns[people.primary_key.front()].sample, is_long);
  };
  return table.columns[column].has_seen_ids && is_listed(table.columns[column].sql_type, "text json jsonb") &&
         !is_linked(table, column) && std::ranges::any_of(source.tables, has_long_ids);
}

bool is_kept(const Source& source, const Owned& rows) {
  const auto stays = [&source](std::size_t at) {
    return source.tables[at].fate == Fate::keep || source.tables[at].fate == Fate::detach;
  };
  if (source.tables[rows.table].fate == Fate::remove) return false;
  return stays(rows.table) || std::ranges::any_of(rows.path, stays, &ForeignKey::target);
}

std::vector<ErasureStep> erasure_steps(const Source& source, const Proposal& proposal, std::size_t people) {
  return ErasurePlanner(source, proposal, people).plan();
}

}  // namespace holdfast::importer::draft
