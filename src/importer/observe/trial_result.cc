#include "importer/observe/trial_result.h"

#include <algorithm>
#include <set>

#include "importer/draft/erasure_sql.h"
#include "importer/observe/files.h"

namespace holdfast::importer::observe {
namespace {

constexpr std::size_t kErased = 1;

class TrialJudge {
 public:
  TrialJudge(const Source& source, const draft::Proposal& proposal, const Recording& recording, const People& people,
             const TrialStates& states)
      : source_(source), proposal_(proposal), recording_(recording), people_(people), states_(states) {
    for (const SourceTable& table : source.tables) {
      before_.push_back(rows_in(states.before, table));
      after_.push_back(rows_in(states.after, table));
    }
  }

  TrialResult judge() {
    const SourceTable& accounts = source_.tables[people_.table];
    if (after_[people_.table].contains(identity_of(accounts, people_.rows[kErased])))
      out_.failure = "the account's row stays, because the mapping has its statement only as a comment";
    for (std::size_t at = 0; at < source_.tables.size(); ++at) {
      for (const auto& [identity, row] : before_[at]) {
        const auto now = after_[at].find(identity);
        if (now == after_[at].end() || now->second != row) judge_change(at, row, now == after_[at].end());
      }
      for (const auto& [identity, row] : after_[at]) judge_remains(at, row);
    }
    judge_files();
    return std::move(out_);
  }

 private:
  bool has_id(std::string_view text) const {
    const std::size_t id = source_.tables[people_.table].primary_key.front();
    return find_word(text, cell_text(people_.rows[kErased], id)) != std::string_view::npos;
  }

  /// The row to which `key` led before the erasure.
  const Row* target_of(const ForeignKey& key, const Row& row) const {
    if (!uses(key, row)) return nullptr;
    const std::map<Row, Row>& rows = before_[key.target];
    const Row wanted = cells_of(row, key.columns);
    const auto found = key.target_columns == source_.tables[key.target].primary_key
                           ? rows.find(wanted)
                           : std::ranges::find_if(rows, [&](const auto& each) {
                               return cells_of(each.second, key.target_columns) == wanted;
                             });
    return found == rows.end() ? nullptr : &found->second;
  }

  bool leads_to_deleted(const ForeignKey& key, const Row& row) const {
    const Row* const target = target_of(key, row);
    return target != nullptr && !after_[key.target].contains(identity_of(source_.tables[key.target], *target));
  }

  bool is_erased_accounts(std::size_t table, const Row& row) const {
    return std::ranges::any_of(proposal_.owned, [&](const draft::Owned& rows) {
      const Row* step = rows.table == table ? &row : nullptr;
      for (const ForeignKey& key : rows.path) step = step != nullptr ? target_of(key, *step) : nullptr;
      const SourceTable& accounts = source_.tables[people_.table];
      return step != nullptr && (rows.path.empty() ? table : rows.path.back().target) == people_.table &&
             identity_of(accounts, *step) == identity_of(accounts, people_.rows[kErased]);
    });
  }

  void judge_change(std::size_t at, const Row& row, bool is_deleted) {
    const SourceTable& table = source_.tables[at];
    const auto explains = [&](const ForeignKey& key) {
      const bool is_part = std::ranges::any_of(proposal_.owned, [&](const draft::Owned& rows) {
        return rows.table == at && !rows.path.empty() && rows.path.front() == key;
      });
      const bool is_revision = table.revisions && key.columns == Columns{table.revisions->parent};
      return leads_to_deleted(key, row) && (!is_deleted || is_part || is_revision || key.cascades() ||
                                            table.columns[key.columns.back()].fate != draft::Fate::undecided);
    };
    bool is_overwritten = false;
    for (std::size_t column = 0; column < row.size() && !is_deleted; ++column)
      is_overwritten |= table.columns[column].fate == draft::Fate::detach && has_id(cell_text(row, column));
    if (is_erased_accounts(at, row)) {
      ++out_.erased[table.label];
    } else {
      const bool is_decided =
          is_overwritten || (std::ranges::any_of(table.foreign_keys, explains) && !(is_deleted && table.is_of_people));
      ++(is_decided ? out_.decided : out_.harmed)[table.label];
    }
  }

  void judge_remains(std::size_t at, const Row& row) {
    const SourceTable& table = source_.tables[at];

    const bool is_kept = std::ranges::any_of(
        proposal_.owned, [&](const draft::Owned& rows) { return rows.table == at && draft::is_kept(source_, rows); });
    for (std::size_t column = 0; column < row.size(); ++column) {
      const std::string_view text = cell_text(row, column);
      const auto dangles = [&](const ForeignKey& key) {
        return key.columns.back() == column && leads_to_deleted(key, row);
      };
      if (has_name(text, recording_.accounts[kErased]) || has_id(text)) {
        ++(is_kept || table.columns[column].fate == draft::Fate::keep ? out_.kept
                                                                      : out_.remaining)[table.label_of(column)];
      } else if (std::ranges::any_of(table.foreign_keys, dangles)) {
        ++out_.dangling[table.label_of(column)];
      }
    }
  }

  void judge_files() {
    const std::set<std::string> before(states_.named_before.begin(), states_.named_before.end()),
        after(states_.named_after.begin(), states_.named_after.end());
    const std::vector<std::string> own = new_files(recording_, 2, 2);
    for (const std::string& file : states_.before.files) {
      const bool is_removed = before.contains(file) && !after.contains(file);
      // The other's first turn came before the account existed. Later ones can add a thumbnail of its picture.
      const bool is_others = std::ranges::binary_search(recording_.states.at(1).files, file);
      if (is_removed) (is_others ? out_.files_harmed : out_.files_removed).push_back(file);
      if (!is_removed && std::ranges::binary_search(own, file)) out_.files_remaining.push_back(file);
    }
  }

  const Source& source_;
  const draft::Proposal& proposal_;
  const Recording& recording_;
  const People& people_;
  const TrialStates& states_;
  std::vector<std::map<Row, Row>> before_, after_;  ///< for each table
  TrialResult out_;
};

}  // namespace

TrialResult judge_trial(const Source& source, const draft::Proposal& proposal, const Recording& recording,
                        const People& people, const TrialStates& states) {
  return TrialJudge(source, proposal, recording, people, states).judge();
}

}  // namespace holdfast::importer::observe
