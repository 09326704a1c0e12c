#include "importer/observe/roles.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "base/ascii.h"
#include "base/plain.h"
#include "importer/draft/sql_text.h"

namespace holdfast::importer::observe {
namespace {

using draft::SeenRole;

class RoleFinder {
 public:
  RoleFinder(const Source& source, const Recording& recording, const People& people)
      : source_(source), recording_(recording), people_(people), id_(source.tables[people.table].primary_key.front()) {}

  std::vector<SeenRole> find() {
    compare({people_.table, people_.table, std::nullopt});
    if (!out_.empty()) return out_;
    for (std::size_t at = 0; at < source_.tables.size(); ++at) {
      // A table of roles may have had no row of either account, and then has no link yet.
      for (std::size_t column = 0; column < source_.tables[at].columns.size() && at != people_.table; ++column) {
        if (source_.tables[at].columns[column].sql_type != source_.tables[people_.table].columns[id_].sql_type)
          continue;
        compare({people_.table, at, ForeignKey{{column}, people_.table, {id_}, draft::OnDelete::refuse, false}});
      }
    }
    // An app can keep a level or a time beside the role.
    const auto names_role = [](const SeenRole& role) {
      const auto is_admin = [](const SeenRole::Value& each) {
        return ascii_lower(each.privileged).find("admin") != std::string::npos;
      };
      return std::ranges::any_of(role.changes, is_admin) || std::ranges::any_of(role.row, is_admin);
    };
    if (std::ranges::any_of(out_, names_role)) std::erase_if(out_, std::not_fn(names_role));
    return out_;
  }

 private:
  void compare(const SeenRole& role) {
    const auto rows_of = [&](std::size_t state, std::size_t account) {
      std::map<Row, Row> rows = rows_in(recording_.states.at(state), source_.tables[role.table]);
      const std::size_t column = role.key ? role.key->columns.front() : id_;
      std::erase_if(rows, [&](const auto& each) { return each.second[column] != people_.rows[account][id_]; });
      return rows;
    };
    const std::map<Row, Row> before = rows_of(kAfterUse, 0), others = rows_of(kAfterPromotion, 1);
    for (const auto& [identity, row] : rows_of(kAfterPromotion, 0)) {
      if (before.contains(identity) && !others.empty()) add_changed_row(role, before.at(identity), row, others);
      if (!before.contains(identity) && role.key) add_new_row(role, row);
    }
  }

  bool is_key(const SeenRole& role, std::size_t at) const {
    return source_.tables[role.table].primary_key == Columns{at} || (role.key && role.key->columns.front() == at);
  }
  bool may_be_role(const SeenRole& role, const Row& row, std::size_t at) const {
    const draft::SourceColumn& column = source_.tables[role.table].columns[at];
    return row[at] && column.unusable.empty() && column.type != draft::FieldType::time &&
           column.type != draft::FieldType::date && !has_name(cell_text(row, at), recording_.accounts[0]);
  }

  /// A column counts if the other account still has its former value.
  void add_changed_row(SeenRole role, const Row& before, const Row& after, const std::map<Row, Row>& others) {
    const SourceTable& table = source_.tables[role.table];
    // Of the other's rows, the one that is most alike has the same purpose.
    const auto likeness = [&before](const auto& each) {
      std::size_t same = 0;
      for (std::size_t at = 0; at < before.size(); ++at) same += before[at] == each.second[at] ? 1 : 0;
      return same;
    };
    const Row& other = std::ranges::max_element(others, {}, likeness)->second;
    for (std::size_t at = 0; at < before.size(); ++at) {
      if (is_key(role, at) || !may_be_role(role, after, at) || before[at] != other[at]) continue;
      if (before[at] != after[at]) {
        role.changes.push_back({at, value_sql(table, after, at), value_sql(table, before, at)});
      } else if (role.key && others.size() > 1 && table.columns[at].sql_type == "text") {
        role.row.push_back({at, value_sql(table, after, at)});
      }
    }
    if (!role.changes.empty()) out_.push_back(std::move(role));
  }

  /// A row of a join table. A log's row has more columns.
  void add_new_row(SeenRole role, const Row& row) {
    constexpr std::size_t kValuesMax = 2;
    for (std::size_t at = 0; at < row.size(); ++at) {
      if (is_key(role, at) || !row[at]) continue;
      if (!may_be_role(role, row, at)) return;
      role.row.push_back({at, value_sql(source_.tables[role.table], row, at)});
    }
    if (role.row.size() <= kValuesMax) out_.push_back(std::move(role));
  }

  static bool is_portable(std::string_view value) {
    constexpr std::ptrdiff_t kDigitsMax = 4;
    return is_plain_line(value) &&
           std::ranges::count_if(value, [](char c) { return c >= '0' && c <= '9'; }) <= kDigitsMax;
  }

  /// Another installation has other ids, so a role is looked up by its name.
  std::string value_sql(const SourceTable& table, const Row& row, std::size_t at) const {
    if (!row[at]) return "NULL";
    if (const auto key = std::ranges::find(table.foreign_keys, Columns{at}, &ForeignKey::columns);
        key != table.foreign_keys.end() && !key->kind) {
      const SourceTable& roles = source_.tables[key->target];
      const std::map<Row, Row> rows = rows_in(recording_.states.at(kAfterPromotion), roles);
      const std::size_t id = key->target_columns.front();
      const auto role = std::ranges::find_if(rows, [&](const auto& each) { return each.second[id] == row[at]; });
      for (std::size_t name = 0; name < roles.columns.size() && role != rows.end(); ++name) {
        const std::string value(cell_text(role->second, name));
        const auto has_it = [&](const auto& each) { return cell_text(each.second, name) == value; };
        if (name == id || roles.columns[name].sql_type != "text" || value.empty() || !is_portable(value) ||
            std::ranges::count_if(rows, has_it) > 1)
          continue;
        return fmt::format("(SELECT {} FROM {} n WHERE {})", draft::sql_column(roles, id, "n"), draft::sql_name(roles),
                           draft::sql_equals(roles, {name, value}, "n"));
      }
    }
    const std::string value(cell_text(row, at));
    return is_portable(value) ? draft::sql_literal(table.engine, value) : "";
  }

  const Source& source_;
  const Recording& recording_;
  const People& people_;
  std::size_t id_;
  std::vector<SeenRole> out_;
};

}  // namespace

std::vector<SeenRole> find_roles(const Source& source, const Recording& recording, const People& people) {
  return RoleFinder(source, recording, people).find();
}

}  // namespace holdfast::importer::observe
