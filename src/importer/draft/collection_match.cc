#include "importer/draft/collection_match.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "disclosure/unicode.h"
#include "importer/draft/file_source.h"
#include "importer/draft/import_commands.h"
#include "importer/draft/keys.h"
#include "importer/draft/proposal.h"
#include "importer/draft/words.h"
#include "importer/table/column_names.h"

namespace holdfast::importer::draft {
namespace {

/// Assigns the columns of one table to the subject, the key and the fields of one collection.
class ColumnMatcher {
 public:
  /// `proposed` is what a draft makes of the table. It is null if a draft leaves the table out.
  ColumnMatcher(const SourceTable& table, const ProposedCollection* proposed, const agreement::Collection& collection,
                const std::string& id_column)
      : table_(table), proposed_(proposed), collection_(collection) {
    std::ranges::transform(table.columns, std::back_inserter(header_), &SourceColumn::name);
    const ColumnGuess guess = guess_columns(collection, header_, id_column);
    subject_ = column_named(id_column);
    if (!subject_) subject_ = proposed_subject();
    if (!subject_) subject_ = column_named(guess.subject);
    assign_drafted_names();
    for (const std::string& each : guess.maps) {
      const auto [name, column] = split_pair(each);
      if (const auto at = column_named(column); at && !is_used(*at)) columns_.try_emplace(name, *at);
    }
    // This is the column that --people or --owner named for the draft.
    const Columns unused = unused_columns();
    if (!subject_ && unused.size() == 1 && columns_.size() == collection.fields.size() + (collection.key ? 1 : 0)) {
      subject_ = unused.front();
    }
  }

  /// Nothing if the subject, the key or every field lacks a column.
  std::optional<MatchedTable> result(agreement::CollectionIndex index) const {
    if (!subject_ || (collection_.key && !columns_.contains(*collection_.key))) return std::nullopt;
    MatchedTable out;
    out.collection = index;
    out.columns.subject = header_[*subject_];
    const auto add = [&](const std::string& name, std::size_t at) {
      out.columns.maps.push_back(name + "=" + header_[at]);
      out.first_row[name] = first_value(at);
    };
    out.first_row["subject"] = first_value(*subject_);
    if (collection_.key) add(*collection_.key, columns_.at(*collection_.key));
    std::vector<ProposedField> typed;
    for (const agreement::Field& field : collection_.fields) {
      const auto found = columns_.find(field.name);
      if (found == columns_.end()) {
        out.columns.without.push_back(field.name);
        continue;
      }
      add(field.name, found->second);
      // A column's format is of no use to a field of another type.
      if (table_.columns[found->second].type == field.type)
        typed.push_back({field.name, found->second, field.type, {}});
    }
    if (out.columns.without.size() == collection_.fields.size()) return std::nullopt;
    for (const std::size_t at : unused_columns()) out.columns.left_out.push_back(header_[at]);
    out.format_options = format_options(table_, typed, "UTC");
    return out;
  }

 private:
  std::optional<std::size_t> column_named(const std::string& name) const {
    const Columns found = columns_named(header_, name);
    return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
  }

  std::optional<std::size_t> proposed_subject() const {
    if (!proposed_) return std::nullopt;
    if (!proposed_->rows.path.empty()) return proposed_->rows.path.front().columns.front();
    // In a collection with a key, a row's own id is that key.
    return collection_.key ? std::nullopt : std::optional(table_.primary_key.front());
  }

  std::optional<std::size_t> key_column(const std::string& key) const {
    if (proposed_ && proposed_->key && proposed_->key->name == key) return proposed_->key->columns.front();
    for (std::size_t at = 0; at < header_.size(); ++at) {
      if (at != subject_ && Names().take(header_[at], "key") == key) return at;
    }
    return std::nullopt;
  }

  /// Names the columns in the order in which a draft does, because equal names are numbered.
  void assign_drafted_names() {
    Names names;
    const auto assign = [this](const std::string& name, std::size_t at) {
      if (std::ranges::count(collection_.fields, name, &agreement::Field::name) > 0) columns_.try_emplace(name, at);
    };
    std::optional<std::size_t> key;
    if (collection_.key) {
      key = key_column(*collection_.key);
      if (key) columns_.emplace(names.take(*collection_.key, "key"), *key);
    }
    for (std::size_t at = 0; at < header_.size(); ++at) {
      if (at == subject_ || at == key || !table_.columns[at].unusable.empty()) continue;
      assign(names.take(header_[at], "column"), at);
    }
    // An e-mail address can be both the id and a field, and so can the key of a join table.
    for (const auto& at : {subject_, key}) {
      if (at) assign(names.take(header_[*at], "column"), *at);
    }
  }

  bool is_used(std::size_t at) const {
    return at == subject_ || std::ranges::any_of(columns_, [at](const auto& each) { return each.second == at; });
  }

  Columns unused_columns() const {
    Columns out;
    for (std::size_t at = 0; at < header_.size(); ++at) {
      if (!is_used(at)) out.push_back(at);
    }
    return out;
  }

  std::string first_value(std::size_t at) const {
    const std::vector<std::string>& sample = table_.columns[at].sample;
    return sample.empty() ? "" : std::string(disclosure::trimmed(sample.front()));
  }

  const SourceTable& table_;
  const ProposedCollection* proposed_;
  const agreement::Collection& collection_;
  std::vector<std::string> header_;
  std::optional<std::size_t> subject_;
  std::map<std::string, std::size_t> columns_;  ///< by the name of the field or key
};

/// Matches the collection `wanted`. If that is empty, it takes the one with the table's name, or else the one that
/// takes the most columns. Sheets match only by name, because a workbook often has some that are not meant.
std::optional<MatchedTable> match_table(const agreement::Plan& plan, const SourceTable& table,
                                        const ProposedCollection* proposed, const std::string& wanted,
                                        const MatchOptions& options) {
  const auto match = [&](agreement::CollectionIndex index) {
    return ColumnMatcher(table, proposed, plan.collections[index], options.subject).result(index);
  };
  const std::string drafted_name = proposed ? proposed->name : Names().take(table.name, "table");
  const bool is_sheet = std::ranges::count(table.import_options, "--sheet") > 0;
  if (is_sheet && !wanted.empty() && wanted != drafted_name) return std::nullopt;
  if (const auto named = plan.find_collection(wanted.empty() ? drafted_name : wanted)) return match(*named);
  if (is_sheet || !wanted.empty()) return std::nullopt;
  std::optional<MatchedTable> best;
  std::size_t most = 0;
  for (std::size_t i = 0; i < plan.collections.size(); ++i) {
    auto one = match(static_cast<agreement::CollectionIndex>(i));
    const std::size_t count = one ? one->columns.maps.size() : 0;
    if (count >= most) best = count > most ? std::move(one) : std::nullopt;
    most = std::max(most, count);
  }
  return best;
}

}  // namespace

std::vector<std::vector<MatchedTable>> match_files(const agreement::Plan& plan, const std::vector<FileToMatch>& files,
                                                   const MatchOptions& options) {
  FileOptions reading;
  reading.encoding = options.encoding;
  reading.id_columns = {options.subject};
  // A header is recognised by the name of any field, even if the drafting rules do not know that name.
  for (const agreement::Collection& collection : plan.collections) {
    std::ranges::transform(collection.fields, std::back_inserter(reading.id_columns), &agreement::Field::name);
  }
  Source source;
  std::set<std::string> seen;
  for (const FileToMatch& file : files) {
    if (!seen.insert(file.path).second) continue;
    if (auto read = read_files({file.path}, reading))
      std::ranges::move(read->tables, std::back_inserter(source.tables));
  }
  std::vector<std::vector<MatchedTable>> out(files.size());
  if (source.tables.empty()) return out;
  infer_keys(source);
  const Proposal proposal = propose(source).value_or(Proposal());
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (table.is_implied || !table.unusable.empty()) continue;
    const auto found = std::ranges::find(proposal.collections, at, [](const auto& each) { return each.rows.table; });
    const ProposedCollection* const proposed = found == proposal.collections.end() ? nullptr : &*found;
    for (std::size_t i = 0; i < files.size(); ++i) {
      if (files[i].path != table.path) continue;
      if (auto one = match_table(plan, table, proposed, files[i].collection, options))
        out[i].push_back(*std::move(one));
    }
  }
  return out;
}

}  // namespace holdfast::importer::draft
