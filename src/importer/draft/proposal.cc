#include "importer/draft/proposal.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "agreement/taxonomy.h"
#include "base/plain.h"
#include "importer/draft/key_values.h"
#include "importer/draft/links.h"
#include "importer/draft/nouns.h"
#include "importer/draft/revisions.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/uploads.h"
#include "importer/draft/value_shapes.h"

namespace holdfast::importer::draft {
namespace {

using agreement::OnErasure;

// The limits of the agreement language (docs/reference/agreement.md).
constexpr std::size_t kCollectionsMax = 200, kFieldsMax = 200;
constexpr std::ptrdiff_t kReferencesMax = 8;

constexpr std::string_view kHealth = "user.health_and_medical";

std::string column_names(const SourceTable& table, const Columns& columns) {
  std::vector<std::string_view> names;
  for (const std::size_t at : columns) names.push_back(table.columns[at].name);
  return fmt::format("{}", fmt::join(names, ", "));
}

bool lists_patients(const SourceTable& table) {
  return is_listed_noun(table_noun(table.name), "patient paciente paziente pacjent");
}

/// False for "user_exports", although a file of that name may list users.
bool ends_in_person_noun(const std::string& table) {
  const Words words = split_words(table);
  return !words.empty() && person_noun(words.back()) != PersonNoun::none;
}

/// Builds the collection of one table, and adds its remarks to the proposal.
class CollectionBuilder {
 public:
  CollectionBuilder(const Source& source, const Ownership& ownership, const Owned& rows, Proposal& proposal)
      : source_(source),
        ownership_(ownership),
        table_(source.tables[rows.table]),
        proposal_(proposal),
        out_{.name = "", .rows = rows} {
    of_people_ = rows.path.empty() || (ends_in_person_noun(table_.name) && topic_of(table_.name).category.empty()) ||
                 (rows.is_one_per_person && topic_of(table_.name).category.empty());
    subject_columns_ = rows.path.empty() ? table_.primary_key : rows.path.front().columns;
  }

  /// Nothing if the table had to be left out.
  std::optional<ProposedCollection> build() {
    if (!out_.rows.is_one_per_person && !choose_key()) return std::nullopt;
    for (std::size_t at = 0; at < table_.columns.size(); ++at) add_column(at);
    // A person is stored with the first value that is no reference.
    const bool stores_nobody = out_.rows.path.empty() && std::ranges::all_of(out_.fields, &ProposedField::is_reference);
    if (out_.fields.empty() || stores_nobody) add_only_field();
    out_.reason = reason();
    if (!out_.rows.path.empty()) {
      if (const auto& kind = out_.rows.path.front().kind) out_.where = sql_equals(table_, *kind);
    }
    out_.hides_from_referenced = !topic_of(table_.name).is_shared;
    for (const std::string& doubt : table_.doubts) proposal_.doubts.push_back({table_.label, doubt});
    if (!out_.rows.doubt.empty()) proposal_.doubts.push_back({table_.label, out_.rows.doubt, Harm::wrong_owner});
    if (!source_.is_database() && !table_.sample_is_whole) {
      proposal_.doubts.push_back(
          {table_.label, "only the first rows were examined. The import's --dry-run checks all of them"});
    }
    if (is_commercial()) {
      proposal_.doubts.push_back(
          {table_.label, "a person's erasure removes these rows. If a law requires keeping them, add a legal-hold",
           Harm::wrong_erasure});
    }
    std::set<std::size_t> uploads;
    for (const UploadColumn& each : upload_columns(table_)) {
      if (is_decided(table_, each) || !uploads.insert(each.column).second) continue;
      proposal_.doubts.push_back({table_.label_of(each.column),
                                  "it seems to name uploaded files. They are outside erasures until you uncomment "
                                  "'stores' and 'files' in the mapping, and outside exports until you add 'copy-to'",
                                  Harm::wrong_erasure});
    }
    if (table_.seen_uploads.empty() && std::ranges::any_of(table_.sampled_keys, seems_to_list_files)) {
      proposal_.doubts.push_back({table_.label,
                                  "some values seem to list further files, such as thumbnails. They are outside "
                                  "erasures until 'files' in the mapping has a 'list' for each kind",
                                  Harm::wrong_erasure});
    }
    note_rows_that_stay();
    note_rows_without_owner();
    note_soft_deletion();
    return std::move(out_);
  }

 private:
  bool is_commercial() const {
    const std::string_view topic = topic_of(table_.name).category;
    return !out_.rows.path.empty() && (topic == "user.payment" || topic == "user.behavior.purchase_history");
  }

  /// The path to the second person whom this column names.
  std::optional<Path> person_in(std::size_t column) const {
    for (const ForeignKey& key : table_.foreign_keys) {
      if (naming_column(key) != column || is_owner_key(key) || !table_.all_usable(key.columns) || key.kind) continue;
      auto path = ownership_.path_to_person(key);
      // An account's own actor is no second person.
      if (!path || (path->size() > 1 && (*path)[1] == key.reversed(out_.rows.table))) continue;
      // The import of a file cannot look an id up, and a reference needs a person who is stored already.
      const SourceTable& target = source_.tables[key.target];
      if (source_.is_database() ||
          (path->size() == 1 && key.target_columns == target.primary_key && !target.is_implied))
        return path;
    }
    return std::nullopt;
  }

  /// Of (tenant_id, manager_id), the column that is not also part of the row's own subject.
  std::size_t naming_column(const ForeignKey& key) const {
    const auto own = std::find_if(key.columns.rbegin(), key.columns.rend(),
                                  [this](std::size_t at) { return !is_subject_column(at); });
    return own == key.columns.rend() ? key.columns.back() : *own;
  }
  bool is_owner_key(const ForeignKey& key) const { return !out_.rows.path.empty() && key.columns == subject_columns_; }
  bool is_subject_column(std::size_t at) const { return std::ranges::count(subject_columns_, at) > 0; }
  /// False if the columns only lead to a parent row, whose id the record must keep.
  bool owner_columns_name_person() const {
    const Path& path = out_.rows.path;
    if (path.empty() || out_.rows.is_pointed_at) return true;
    // A person can have several accounts.
    return ownership_.path_to_person(path.front()) &&
           (path.size() == 1 || source_.tables[path.front().target].is_unique(path[1].columns));
  }

  Category category_at(std::size_t at) const {
    if (!table_.columns[at].category.empty()) return {table_.columns[at].category, "as --category says"};
    Category category = guessed_category(at);
    // A patient's visits and notes are health data, although a customer's are not.
    const Path& path = out_.rows.path;
    const bool is_general = category.name == "user.behavior" || agreement::covers("user.content", category.name);
    if (is_general && !path.empty() && lists_patients(source_.tables[path.back().target]))
      return {std::string(kHealth), "part of a row about a patient"};
    return category;
  }

  Category guessed_category(std::size_t at) const {
    const SourceColumn& column = table_.columns[at];
    Category category = category_of(table_, at, of_people_);
    if (!column.seen_category.empty() && (!category.is_sure() || is_secret(category.name)))
      return {column.seen_category, "as the test accounts showed"};
    if (is_secret(category.name) || is_sensitive(category.name)) return category;
    const auto link = std::ranges::find_if(
        table_.foreign_keys, [at](const ForeignKey& key) { return std::ranges::count(key.columns, at) > 0; });
    if (link != table_.foreign_keys.end() && link->columns.size() == 1) {
      const SourceTable& target = source_.tables[link->target];
      const std::string of_target = category_of(target, link->target_columns.front(), false).name;
      if (is_secret(of_target)) return {of_target, "a copy of a secret in " + target.label};
    }
    const bool is_own = table_.primary_key == Columns{at} || is_subject_column(at);
    const bool leads_to_thing = link != table_.foreign_keys.end() &&
                                person_noun(table_noun(source_.tables[link->target].name)) != PersonNoun::person &&
                                person_noun(table_noun(source_.tables[link->target].name)) != PersonNoun::staff;
    if (!is_own && !leads_to_thing && may_name_person(column.name)) {
      return {std::string(kUnsureCategory), "it may be a person's id, which their erasure would not reach here"};
    }
    if (category.is_sure() || (link == table_.foreign_keys.end() && !is_own)) return category;
    category = category_of_rows(table_, of_people_);
    if (link != table_.foreign_keys.end()) category.reason = "refers to " + source_.tables[link->target].label;
    return category;
  }

  bool choose_key() {
    Columns columns = table_.primary_key;
    // Several parent rows can belong to one person, so only a direct link can be dropped from the key.
    if (out_.rows.path.size() == 1) std::erase_if(columns, [this](std::size_t at) { return is_subject_column(at); });
    if (!source_.is_database() && columns.size() != 1) {
      proposal_.left_out.push_back(
          {table_.label,
           "no column distinguishes one person's rows from each other. Add a column 'id' with a different value in "
           "each row"});
      return false;
    }
    const bool names_person =
        std::ranges::any_of(columns, [this](std::size_t at) { return person_in(at).has_value(); });
    ProposedKey key{"", columns, category_of_rows(table_, of_people_),
                    source_.is_database() && (columns.empty() || names_person)};
    is_key_plain_ = columns.size() == 1 && !names_person && has_other_columns(columns.front());
    const std::string of_rows = key.category.name;
    for (const std::size_t at : key.is_hashed ? Columns() : columns) {
      const Category own = category_at(at);
      if (columns.size() > 1 && (own.name == of_rows || own.name == key.category.name || is_secret(key.category.name)))
        continue;
      const bool is_mixed = key.category.name != of_rows && !is_secret(own.name);
      key.category = is_mixed ? Category{std::string(kUnsureCategory), "it combines different kinds of data"} : own;
    }
    // Every flow shows a depositor the keys of its records.
    if (source_.is_database() && is_secret(key.category.name)) {
      key.is_hashed = true;
      is_key_plain_ = false;
    }
    const auto is_id = [](const SourceColumn& column) { return joined(split_words(column.name)) == "id"; };
    key.name = names_.take(is_key_plain_                                ? table_.columns[columns.front()].name
                           : std::ranges::any_of(table_.columns, is_id) ? "row_key"
                                                                        : "id",
                           "key");
    if (columns.empty()) {
      proposal_.doubts.push_back({table_.label,
                                  "it has no primary key, so the key is a hash of the row. Equal rows are rejected, "
                                  "and a changed row becomes a second record"});
    } else if (names_person && !key.is_hashed) {
      proposal_.doubts.push_back(
          {table_.label,
           "the key is another person's id, which stays in older backups after their erasure. Add a column 'id'"});
    }
    if (!key.category.is_sure() && is_key_plain_)
      proposal_.unsure.push_back({table_.label_of(columns.front()), key.category.reason});
    out_.key = std::move(key);
    return true;
  }

  /// A collection needs a field. In a join table, the key's column must therefore be one too.
  bool has_other_columns(std::size_t key) const {
    for (std::size_t at = 0; at < table_.columns.size(); ++at) {
      if (at != key && table_.columns[at].unusable.empty() && !(is_subject_column(at) && owner_columns_name_person()))
        return true;
    }
    return false;
  }

  void add_column(std::size_t at) {
    const SourceColumn& column = table_.columns[at];
    const auto leave_out = [&](std::string why) {
      proposal_.left_out.push_back({table_.label_of(at), std::move(why)});
    };
    if (!column.unusable.empty()) return leave_out(column.unusable);
    if (is_key_plain_ && out_.key && out_.key->columns.front() == at) return;
    // An id such as an e-mail address is data too.
    const bool is_only_id = !out_.rows.path.empty() || !category_by_name(column.name, column.type, true);
    if (is_subject_column(at) && owner_columns_name_person() && is_only_id) return;
    if (out_.fields.size() == kFieldsMax) return leave_out("a collection has at most 200 fields");
    std::optional<Path> person = person_in(at);
    if (!person) return add_field(at);
    if (std::ranges::count_if(out_.fields, &ProposedField::is_reference) == kReferencesMax) {
      return leave_out("a collection can reference at most 8 people");
    }
    add_reference(at, *std::move(person));
  }

  void add_field(std::size_t at) {
    const SourceColumn& column = table_.columns[at];
    ProposedField field{names_.take(column.name, "column"), at, column.type, category_at(at)};
    const std::string& category = field.category.name;
    // Text would change line ends and refuse control characters.
    const bool is_free = !field.category.is_sure() || agreement::covers("user.content", category) ||
                         category == "user.contact.address" || is_secret(category) ||
                         agreement::covers(kHealth, category);
    if (column.sql_type == "text" && column.type == FieldType::text && is_free && !identified_by(column.name))
      field.type = FieldType::raw_text;
    if (!field.category.is_sure() && column.category.empty())
      proposal_.unsure.push_back({table_.label_of(at), field.category.reason});
    if (!column.type_doubt.empty()) proposal_.doubts.push_back({table_.label_of(at), column.type_doubt});
    field.is_lookup = column.suits_lookup && out_.rows.is_one_per_person && !is_subject_column(at) &&
                      is_listed(category, "user.contact.email user.account.username user.name");
    out_.fields.push_back(std::move(field));
  }

  void add_reference(std::size_t at, Path path) {
    const ForeignKey& key = path.front();
    const std::string& column = table_.columns[at].name;
    const SourceTable& target = source_.tables[key.target];
    const PersonTable* other = ownership_.person_table(path.back().target);
    const PersonTable* owner =
        ownership_.person_table(out_.rows.path.empty() ? out_.rows.table : out_.rows.path.back().target);
    const Relation relation = relation_of(column);
    const bool refers_to_staff = other->is_staff
                                     ? other != owner
                                     : ownership_.leads_to_staff(path) && !ownership_.leads_to_staff(out_.rows.path);
    const bool is_clerk = refers_to_staff || relation == Relation::incidental || relation == Relation::creator;
    const bool is_needed = table_.all_required(key.columns) || key.cascades();
    // One party's erasure must not take a purchase or a payment from the other.
    const bool stands_alone = out_.rows.is_one_per_person || of_people_ || is_commercial();
    const Fate fate = table_.columns[at].fate;
    const bool removes = !stands_alone && (fate == Fate::undecided ? is_needed && !is_clerk : fate == Fate::remove);
    Category category{"user.social", fmt::format("a person of {}, whose erasure {}", target.label,
                                                 removes ? "removes the record" : "leaves the rest")};
    if (!table_.columns[at].category.empty()) category.name = table_.columns[at].category;
    if (key.is_guessed()) {
      proposal_.doubts.push_back({table_.label_of(at),
                                  fmt::format("only its {} that it holds ids of {}",
                                              key.by_values ? "values suggest" : "name suggests", target.label),
                                  Harm::wrong_reference});
    }
    out_.fields.push_back({names_.take(column, "column"), at, FieldType::subject, std::move(category), std::move(path),
                           removes ? OnErasure::remove : OnErasure::blank});
  }

  void add_only_field() {
    const std::size_t at = out_.key && !out_.key->columns.empty() ? out_.key->columns.back() : subject_columns_.back();
    out_.fields.push_back({names_.take(table_.columns[at].name, "column"), at, table_.columns[at].type,
                           category_of_rows(table_, of_people_)});
  }

  void note_rows_that_stay() {
    if (out_.rows.path.empty() || !source_.is_database()) return;
    const ForeignKey& key = out_.rows.path.front();
    if (key.on_delete == OnDelete::detach) {
      proposal_.doubts.push_back({table_.label,
                                  "the database keeps these rows and their contents when their person is deleted",
                                  Harm::wrong_erasure});
    } else if (const SourceColumn& column = table_.columns[key.columns.back()]; !column.candidates.empty()) {
      proposal_.doubts.push_back(
          {table_.label_of(key.columns.back()),
           fmt::format("it may hold ids of {}. The draft assumes the first, and deletes no row until you say which "
                       "with --owner {}=TABLE.COLUMN",
                       describe_candidates(column), shell_word(table_.label_of(key.columns.back()))),
           Harm::wrong_owner});
    } else if (key.is_guessed() && !table_.owner_column && table_.fate == Fate::undecided) {
      proposal_.doubts.push_back({table_.label,
                                  "the link is guessed, so the mapping deletes no row until you confirm it there",
                                  Harm::wrong_erasure});
    }
  }

  void note_rows_without_owner() {
    if (out_.rows.is_pointed_at) return;
    std::size_t from = out_.rows.table;
    for (const ForeignKey& key : out_.rows.path) {
      const SourceTable& table = source_.tables[std::exchange(from, key.target)];
      if (key.is_reversed) {
        proposal_.doubts.push_back(
            {table_.label, fmt::format("rows whose {} is not in {} belong to nobody, and are not imported", table.label,
                                       source_.tables[key.target].label_of(key.target_columns.back()))});
        return;
      }
      if (key.declared && !key.validated) {
        proposal_.doubts.push_back(
            {table_.label,
             fmt::format("the database does not guarantee that {} exists in {}. Rows without a match are not imported",
                         table.label_of(key.columns.back()), source_.tables[key.target].label)});
      }
      if (table.all_required(key.columns)) continue;
      proposal_.doubts.push_back(
          {table_.label,
           fmt::format("rows without {} belong to nobody, and are {}",
                       &table == &table_ ? column_names(table, key.columns) : table.label_of(key.columns.back()),
                       source_.is_database() ? "not imported" : "rejected by the import")});
      return;
    }
  }

  void note_soft_deletion() {
    for (const SourceColumn& column : table_.columns) {
      if (!is_listed(joined(split_words(column.name)), "deleted deleteat deletedat deletedon isdeleted discardedat"))
        continue;
      proposal_.doubts.push_back({table_.label, fmt::format("rows that {} marks as deleted are imported too. Remove or "
                                                            "filter them first",
                                                            column.name)});
    }
  }

  std::string reason() const {
    const Path& path = out_.rows.path;
    if (path.empty())
      return fmt::format("{} lists people: {}", table_.label, ownership_.person_table(out_.rows.table)->reason);
    const SourceTable& people = source_.tables[path.back().target];
    if (out_.rows.is_pointed_at)
      return fmt::format("the row of {} that {} points to", table_.label,
                         source_.tables[path.front().target].label_of(path.front().target_columns.back()));
    std::string out =
        fmt::format("each row of {} belongs to the person in {}", table_.label, column_names(table_, subject_columns_));
    for (std::size_t i = 1; i < path.size(); ++i)
      out += path[i].is_reversed ? " <- " + source_.tables[path[i].target].label_of(path[i].target_columns.back())
                                 : " -> " + source_.tables[path[i - 1].target].label_of(path[i].columns.back());
    // The test accounts showed a path only if they used each of its links.
    const auto guessed = std::ranges::find_if(path, &ForeignKey::is_guessed);
    const ForeignKey& link = path.back().is_guessed() || guessed == path.end() ? path.back() : *guessed;
    const std::string_view guess = link.is_given                         ? ", as --owner says"
                                   : link.is_guessed() && link.by_values ? ", by its values"
                                   : link.is_guessed()                   ? ", by its name"
                                   : std::ranges::contains(path, Seen::no, &ForeignKey::seen)
                                       ? ""
                                       : ", as the test accounts showed";
    if (!people.is_implied) out += fmt::format(" ({}{})", people.label, path.back().declared ? "" : guess);
    return out_.key ? out : out + ", who has at most one";
  }

  const Source& source_;
  const Ownership& ownership_;
  const SourceTable& table_;
  Proposal& proposal_;
  ProposedCollection out_;
  Names names_;
  Columns subject_columns_;
  bool of_people_ = false;
  bool is_key_plain_ = false;  ///< the key is one column, which is no field
};

std::string wanted_name(const Source& source, const Owned& rows) {
  const SourceTable& table = source.tables[rows.table];
  if (rows.is_pointed_at && rows.path.size() == 1) {
    const SourceTable& people = source.tables[rows.path.front().target];
    const std::string& column = people.columns[rows.path.front().target_columns.back()].name;
    return fmt::format("{} {}", people.name, fmt::join(identified_by(column).value_or(split_words(column)), " "));
  }
  if (!rows.path.empty() && rows.path.front().kind && table.seen_owners.size() > 1)
    return fmt::format("{} of {}", table.name, source.tables[rows.path.front().target].name);
  const bool is_repeated = std::ranges::count(source.tables, table.name, &SourceTable::name) > 1;
  return is_repeated && source.is_database() ? table.label : table.name;
}

/// A collection for each kind of key, or only `whole` if its table is an ordinary one. It makes at most `room`.
std::vector<ProposedCollection> divide_by_keys(const Source& source, ProposedCollection whole, std::size_t room,
                                               Proposal& proposal) {
  const SourceTable& table = source.tables[whole.rows.table];
  const std::optional<KeyValueColumns> columns =
      source.is_database() && whole.key ? key_value_columns(table) : std::nullopt;
  if (!columns) return {whole};
  const auto field_of = [](ProposedCollection& collection, std::size_t column) {
    const auto found = std::ranges::find(collection.fields, column, &ProposedField::column);
    return found == collection.fields.end() ? nullptr : &*found;
  };
  ProposedField* const value = field_of(whole, columns->value);
  if (!value || value->is_reference()) return {whole};
  const SourceColumn& column = table.columns[columns->value];
  if (column.category.empty() && shape_of_values(column.sample) != ValueShape::unknown) {
    // The values of some keys say nothing about those of others.
    value->category =
        category_of({.name = table.name, .columns = {{.name = column.name, .type = column.type}}}, 0, false);
    if (value->type == FieldType::text) value->type = FieldType::raw_text;
    if (!value->category.is_sure()) proposal.unsure.push_back({table.label_of(columns->value), value->category.reason});
  }
  if (is_secret(value->category.name)) return {whole};
  if (room < 2) {
    value->category = {"user.authorization.credentials",
                       "some keys may hold secrets, and there is no room to part them"};
    return {whole};
  }
  if (ProposedField* const key = field_of(whole, columns->key);
      key && !key->category.is_sure() && table.columns[columns->key].category.empty()) {
    key->category = category_of_rows(table, false);
    std::erase_if(proposal.unsure, [&](const Remark& each) { return each.where == table.label_of(columns->key); });
  }
  for (const UploadColumn& each : upload_columns(table)) whole.file_keys.push_back(each.key);
  for (const SeenUpload& each : table.seen_uploads) {
    if (each.kind) whole.file_keys.push_back(each.kind->value);
  }
  for (const SampledKey& key : table.sampled_keys) {
    if (!key.lists.empty()) whole.file_keys.push_back(key.name);
  }
  std::vector<ProposedCollection> out;
  for (const KeyKind& kind :
       kinds_of_keys(table, value->category, whole.rows.path.size() == 1, whole.file_keys, room - 2)) {
    ProposedCollection& part = out.emplace_back(whole);
    part.name += " " + kind.suffix;
    part.is_divided = true;
    part.where = whole.where.empty() ? kind.condition : fmt::format("{} AND ({})", whole.where, kind.condition);
    field_of(part, columns->value)->category = kind.category;
    if (kind.suffix.empty()) {
      part.reason += ", without the keys that have their own collections";
      continue;
    }
    part.reason = fmt::format("the rows of {} whose {} seems to mean {}", table.label, table.columns[columns->key].name,
                              kind.category.name);
    const auto is_in_kind = [&kind](const std::string& key) { return std::ranges::count(kind.keys, key) > 0; };
    std::erase_if(part.file_keys, std::not_fn(is_in_kind));
    std::erase_if(out.front().file_keys, is_in_kind);
  }
  return out;
}

std::optional<ProposedCollection> revisions_of(const Source& source, ProposedCollection out, Proposal& proposal) {
  std::optional<Path> path = path_of_revisions(source, out.rows.table, out.rows.path);
  if (!path || !out.key) return std::nullopt;
  const SourceTable& table = source.tables[out.rows.table];
  if (path->front().is_guessed()) {
    proposal.doubts.push_back(
        {table.label_of(path->front().columns.front()),
         "it seems to link revisions to their rows. Those by an editor or by nobody keep an erased "
         "person's content until you uncomment their statement in the mapping",
         Harm::wrong_erasure});
  }
  out.name += " revisions";
  out.reason =
      fmt::format("the revisions of the person's rows in {}, even if they name an editor or nobody", table.label);
  out.rows.path = *std::move(path);
  out.has_revisions = true;
  return out;
}

Category category_of_ids(const Source& source, const std::vector<PersonTable>& people) {
  std::set<std::string> categories;
  for (const PersonTable& each : people) {
    const SourceTable& table = source.tables[each.table];
    for (const std::size_t at : table.primary_key) {
      const std::string& given = table.columns[at].category;
      const Category category = given.empty() ? category_of(table, at, true) : Category{given, ""};
      if (category.is_sure() && category.name != "user.account") categories.insert(category.name);
    }
  }
  if (categories.empty()) return {"user.unique_id", ""};
  return {categories.size() == 1 ? *categories.begin() : std::string(kUnsureCategory),
          "the ids are personal data themselves"};
}

/// Different tables of people have different subjects, even where two rows describe one human being.
void note_separate_people(const Source& source, Proposal& proposal) {
  for (std::size_t i = 1; i < proposal.people.size(); ++i) {
    const PersonTable& each = proposal.people[i];
    proposal.doubts.push_back(
        {source.tables[each.table].label,
         fmt::format(
             "its people are separate subjects from those of {}{}. Somebody who is in both must be erased twice",
             source.tables[proposal.people.front().table].label,
             each.id_prefix.empty() ? "" : fmt::format(", and their ids begin with '{}'", each.id_prefix)),
         Harm::wrong_people});
  }
}

/// --people adds to the tables that were found, which a user who names one may not expect.
void note_guessed_people(const Source& source, Proposal& proposal) {
  const auto is_named = [](const SourceTable& table) { return table.is_of_people && table.use != Use::owned; };
  if (std::ranges::none_of(source.tables, is_named)) return;
  for (const PersonTable& each : proposal.people) {
    if (source.tables[each.table].is_of_people) continue;
    proposal.doubts.push_back(
        {source.tables[each.table].label,
         "it seems to list people too, although --people does not name it. If it does not, use --owner or --exclude",
         Harm::wrong_people});
  }
}

/// A framework's table of uploads usually reaches its owners only through a polymorphic link.
void note_files_of_nobody(const SourceTable& table, Proposal& proposal) {
  if (!table.unusable.empty() || !is_listed_noun(table_noun(table.name), "blob attachment upload file media")) return;
  for (const UploadColumn& each : upload_columns(table)) {
    proposal.doubts.push_back(
        {table.label_of(each.column),
         "it seems to name uploaded files, but its table was left out. They are outside exports and erasures",
         Harm::wrong_erasure});
  }
}

/// An option without effect would leave the user believing that the draft follows it.
Result<void> require_followed(const Source& source, const Ownership& ownership) {
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (table.is_of_people && !ownership.person_table(at)) {
      const bool lacks_id = table.unusable.empty() && table.primary_key.empty();
      return fail(Code::invalid, "cli.draft.people", "--people " + table.label,
                  fmt::format("this table cannot list subjects: {}",
                              lacks_id ? "it has no id. Name one as TABLE=COLUMN" : ownership.why_left_out(at)));
    }
    if (!table.owner_column) continue;
    const std::size_t column = *table.owner_column;
    const auto follows = [&](const Owned& rows) {
      return rows.table == at && !rows.path.empty() && std::ranges::count(rows.path.front().columns, column) > 0;
    };
    if (std::ranges::any_of(ownership.owned(), follows)) continue;
    if (!table.columns[column].candidates.empty()) {
      return fail(Code::invalid, "cli.draft.people", "--owner " + table.label_of(column),
                  fmt::format("this column may hold ids of {}; say which with --owner {}=TABLE.COLUMN",
                              describe_candidates(table.columns[column]), table.label_of(column)));
    }
    const auto link = std::ranges::find(table.foreign_keys, Columns{column}, &ForeignKey::columns);
    if (link != table.foreign_keys.end() && std::ranges::count(ownership.owned(), link->target, &Owned::table) == 0) {
      return fail(Code::invalid, "cli.draft.people", "--owner " + table.label_of(column),
                  fmt::format("this column leads to {}, whose rows belong to nobody; name that table with --owner or "
                              "--people too, or say what the column refers to with --owner {}=TABLE.COLUMN",
                              source.tables[link->target].label, table.label_of(column)));
    }
    return fail(Code::invalid, "cli.draft.people", "--owner " + table.label_of(column),
                "this column does not lead to an id or a unique column of a table of people, or none of its values "
                "occurs in that table; name the table with --people");
  }
  return {};
}

/// A draft that leaves out the only table of logins has probably taken the wrong table for the people.
Result<void> require_logins_placed(const Source& source, const Ownership& ownership) {
  const auto is_certain = [&](const PersonTable& each) {
    return source.tables[each.table].is_of_people || has_password(source.tables[each.table]);
  };
  if (!source.is_database() || std::ranges::any_of(ownership.people(), is_certain)) return {};
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (!table.unusable.empty() || person_noun(table_noun(table.name)) == PersonNoun::none || !has_password(table) ||
        std::ranges::count(ownership.owned(), at, &Owned::table) > 0)
      continue;
    return fail(Code::invalid, "cli.draft.people", table.label,
                "this table has passwords, so it may list the people; name it and its id with --people TABLE=COLUMN, "
                "or leave it out with --exclude");
  }
  return {};
}

void note_patients(const Source& source, const Ownership& ownership, Proposal& proposal) {
  for (const PersonTable& each : proposal.people) {
    const SourceTable& table = source.tables[each.table];
    const auto is_medical = [&](const Owned& rows) {
      return !rows.path.empty() && rows.path.back().target == each.table &&
             topic_of(source.tables[rows.table].name).category == kHealth;
    };
    if (!lists_patients(table) && std::ranges::none_of(ownership.owned(), is_medical)) continue;
    proposal.doubts.push_back(
        {table.label,
         "its people seem to be patients, so any row about them may be health data, whatever its columns are called",
         Harm::wrong_people});
  }
}

Coverage coverage_of(const Source& source, const Proposal& proposal) {
  std::set<std::size_t> mapped;
  for (const ProposedCollection& each : proposal.collections) mapped.insert(each.rows.table);
  std::set<std::string_view> unrelated;
  for (const Remark& each : proposal.left_out) {
    if (each.what == kNoLinkToPerson || each.what == kSeemsConfiguration) unrelated.insert(each.where);
  }
  Coverage out;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (table.is_implied) continue;
    (mapped.contains(at)               ? out.mapped
     : !table.unusable.empty()         ? out.not_examined
     : unrelated.contains(table.label) ? out.unrelated
                                       : out.possibly_personal)
        .push_back(table.label);
  }
  return out;
}

}  // namespace

bool ProposedCollection::lacks_verified_mark() const {
  const auto is_address = [](const ProposedField& field) {
    return field.is_lookup && field.category.name == "user.contact.email";
  };
  const auto is_mark = [](const ProposedField& field) {
    const Words words = split_words(field.name);
    return any_listed(words, "verified confirmed") || names_confirmed_address(words);
  };
  return rows.path.empty() && std::ranges::any_of(fields, is_address) && std::ranges::none_of(fields, is_mark);
}

Result<Proposal> propose(const Source& source) {
  const Ownership ownership(source);
  HF_CHECK(require_followed(source, ownership));
  HF_CHECK(require_logins_placed(source, ownership));
  Proposal out{ownership.people(), category_of_ids(source, ownership.people()), {}, {}, {}, {}, ownership.owned()};
  note_guessed_people(source, out);
  note_separate_people(source, out);
  note_patients(source, ownership, out);
  Names names;
  std::set<std::size_t> placed;
  for (const Owned& rows : ownership.owned()) {
    placed.insert(rows.table);
    if (out.collections.size() == kCollectionsMax) {
      out.left_out.push_back({source.tables[rows.table].label, "an agreement has at most 200 collections"});
    } else if (auto collection = CollectionBuilder(source, ownership, rows, out).build()) {
      collection->name = wanted_name(source, rows);
      // Each later table keeps room for one collection.
      const std::size_t later =
          ownership.owned().size() - 1 - static_cast<std::size_t>(&rows - ownership.owned().data());
      const std::size_t room = kCollectionsMax - std::min(kCollectionsMax, out.collections.size() + later);
      std::vector<ProposedCollection> parts = divide_by_keys(source, *collection, room, out);
      if (auto revisions = parts.size() == 1 && room > 1 ? revisions_of(source, parts.front(), out) : std::nullopt)
        parts.push_back(*std::move(revisions));
      for (ProposedCollection& part : parts) {
        part.name = names.take(part.name, "table");
        out.collections.push_back(std::move(part));
      }
    }
  }
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    if (placed.contains(at) || source.tables[at].is_implied) continue;
    note_files_of_nobody(source.tables[at], out);
    out.left_out.push_back({source.tables[at].label, ownership.why_left_out(at)});
  }
  out.coverage = coverage_of(source, out);
  std::ranges::stable_sort(out.doubts, {}, &Remark::harm);
  if (!out.collections.empty()) return out;
  const auto telling =
      std::ranges::find_if(out.left_out, [](const Remark& each) { return each.what != kNoLinkToPerson; });
  return fail(
      Code::invalid, "cli.draft.people", source.name,
      fmt::format(
          "found no table of people; name it and its id with --people TABLE=COLUMN{}",
          telling == out.left_out.end() ? "" : fmt::format(". {} was left out: {}", telling->where, telling->what)));
}

}  // namespace holdfast::importer::draft
