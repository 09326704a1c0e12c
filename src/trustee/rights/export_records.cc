#include "trustee/rights/export_records.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <deque>
#include <map>
#include <set>

#include "agreement/sections/references.h"
#include "agreement/sections/withholding.h"
#include "base/json.h"
#include "base/plain.h"
#include "disclosure/value.h"
#include "importer/ingest/missing_file.h"
#include "trustee/files/file_name.h"
#include "trustee/rights/export_table.h"
#include "vault/index/queries.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::string_view kOwnerRole = "subject";

std::string undeclared_name(std::uint32_t tag) {
  Bytes bytes;
  put_u32(bytes, tag);
  return "undeclared-" + to_hex(bytes);
}

/// What the collections of one export share.
struct ExportState {
  const Declared& declared;
  const RecordsExport& to;
  Pseudonym subject;
  std::size_t file_count = 0;
  std::string record{};  ///< the JSON of the record at hand
  std::optional<ExportTable> table{};
  std::vector<std::string> table_fields{};  ///< as they are declared
};

/// One collection of an export, under the names that the newest agreement with that collection or field gives.
class ExportedCollection {
 public:
  ExportedCollection(ExportState& state, vault::CollectionId id, bool is_of_others)
      : state_(state),
        record_(state.record),
        id_(id),
        collection_(state.declared.find(id)),
        name_(collection_ ? collection_->name : undeclared_name(id)),
        list_(state.to.lists ? state.to.lists->add_list() : 0) {
    const ExportWanted* const table = state.to.table;
    is_table_ = table && table->collection == name_ && table->is_of_others == is_of_others;
    if (!collection_) return;
    for (const agreement::Field& field : collection_->fields) {
      noted_fields_[ingest::missing_file_tag(field)] = &field;
      if (is_table_) state.table_fields.push_back(field.name);
    }
  }

  /// `roles` are the ways in which the record names the person. `owner` is the id of the record's subject, if that is
  /// somebody else.
  void add(std::span<const std::string> roles, const vault::Subject& holder, std::string_view owner,
           const vault::StoredRow& row) {
    roles_.insert(roles.begin(), roles.end());
    const bool is_own = roles.front() == kOwnerRole;
    // A collection's only record describes its own subject. If it outlasts the reference, the rest is not about this
    // person.
    const bool is_only_named =
        !is_own && row.key.empty() && std::ranges::none_of(row.referenced, [&](const vault::Referenced& each) {
          return each.on_erasure != vault::OnErasure::blank && std::ranges::count(roles, name_of(each.field)) > 0;
        });
    // The time of a report or a block, or their number, would identify the person whose id is withheld.
    const bool is_anonymous = !is_own && !is_shown(kOwnerRole, roles);
    const auto is_visible = [&](const vault::FieldValue& value) { return is_shown(name_of(value.tag), roles); };
    if (is_anonymous && std::ranges::none_of(row.record.values, is_visible)) return;
    const std::string as =
        is_own ? "" : "\"as\":" + boost::json::serialize(boost::json::array(roles.begin(), roles.end())) + ",";
    record_.assign("{").append(as);
    if (is_table_ && !is_own) row_.roles = fmt::to_string(fmt::join(roles, ", "));
    if (!owner.empty() && !is_only_named && is_shown(kOwnerRole, roles)) add_text("subject", owner, &row_.subject);
    const bool has_key = !row.key.empty() && is_shown(collection_ ? collection_->key.value_or("") : "", roles);
    if (has_key) add_text("key", row.key, &row_.key);
    if (!is_anonymous) add_text("deposited", to_rfc3339(row.deposited), &row_.deposited);
    record_ += R"("fields":{)";
    boost::json::array missing;
    for (const vault::FieldValue& value : row.record.values) {
      const std::string name = name_of(value.tag);
      const auto reference = std::ranges::find(row.referenced, value.tag, &vault::Referenced::field);
      const bool names_erased = reference != row.referenced.end() && reference->is_held();
      if (names_erased || !is_shown(name, roles) || (is_only_named && std::ranges::count(roles, name) == 0)) continue;
      if (noted_fields_.contains(value.tag)) {
        add_missing(value, row, has_key, missing);
        continue;
      }
      shown_fields_.insert(value.tag);
      add_field(name, value.value);
      if (auto file = StoredFile::decode(value.value))
        add_file(*std::move(file), {holder.locker(), holder.pseudonym(), id_, Bytes(row.key), value.tag});
    }
    record_ += missing.empty() ? "}}" : R"(},"missing-files":)" + boost::json::serialize(missing) + "}";
    if (state_.to.lists) state_.to.lists->add(list_, record_, as);
    if (is_table_ && state_.table) state_.table->add(std::exchange(row_, {}));
    note_person(holder.pseudonym());
    for (const vault::Referenced& each : row.referenced) {
      if (each.field != vault::Referenced::kParent) note_person(each.pseudonym);
    }
  }

  /// The note on a missing file has its field's name, so it is withheld whenever the file would be.
  std::string name_of(vault::FieldTag tag) const {
    if (const auto noted = noted_fields_.find(tag); noted != noted_fields_.end()) return noted->second->name;
    for (std::size_t i = 0; collection_ && i < collection_->fields.size(); ++i) {
      if (collection_->fields[i].tag == tag) return collection_->fields[i].name;
    }
    return undeclared_name(tag);
  }

  void move_to(SpooledText& out) const {
    std::string head;
    append_json_string(head, name_);
    head += ":" + boost::json::serialize(description());
    head.back() = ',';
    if (const ExportLists::Omitted& omitted = state_.to.lists->omitted(list_); !omitted.empty()) {
      head += R"("omitted":[)";
      for (const auto& [as, count] : omitted) head += fmt::format(R"({{{}"count":{}}},)", as, count);
      head.back() = ']';
      boost::json::array names;
      for (const vault::FieldTag tag : shown_fields_) names.emplace_back(name_of(tag));
      head += R"(,"stored-fields":)" + boost::json::serialize(names) + ",";
    }
    out.append(head + R"("records":)");
    state_.to.lists->move_to(list_, out);
    out.append("}");
  }

 private:
  bool is_shown(std::string_view name, std::span<const std::string> roles) const {
    return !collection_ ||
           std::ranges::any_of(roles, [&](const std::string& role) { return !is_withheld(*collection_, name, role); });
  }

  void note_person(const Pseudonym& person) const {
    if (state_.to.on_person && (state_.to.lists || is_table_) && person != state_.subject) state_.to.on_person(person);
  }

  void add_text(std::string_view name, std::string_view text, std::string* cell) {
    append_json_string(record_, name);
    record_.push_back(':');
    append_json_string(record_, text);
    record_.push_back(',');
    if (is_table_) *cell = text;
  }

  /// The value as it was deposited, also where the agreement has given its field another type since.
  void add_field(std::string_view name, ByteView value) {
    if (record_.back() != '{') record_.push_back(',');
    append_json_string(record_, name);
    record_.push_back(':');
    const std::size_t start = record_.size();
    const auto type = disclosure::stored_type(value);
    if (!type || !disclosure::append_json(record_, *type, value)) append_json_string(record_, to_base64(value));
    if (is_table_) row_.fields.emplace_back(name, ExportTable::text_of(std::string_view(record_).substr(start)));
  }

  /// Adds the file's path in the archive to the object that add_field has just written. The number makes it unique.
  void add_file(StoredFile file, FileAddress address) {
    std::string path = fmt::format("files/{}/{}-{}", name_, ++state_.file_count, safe_file_name(file.name));
    record_.back() = ',';
    add_text("path", path, is_table_ ? &row_.fields.back().second : nullptr);
    record_.back() = '}';
    if (state_.to.on_file) state_.to.on_file({std::move(path), std::move(file), std::move(address)});
  }

  void add_missing(const vault::FieldValue& note, const vault::StoredRow& row, bool has_key, boost::json::array& out) {
    const auto file = ingest::MissingFile::parse(ByteView(note.value).substr(1));  // The first byte is its type.
    if (!file) return;
    const agreement::Field& field = *noted_fields_.at(note.tag);
    const bool has_copy = row.record.find(field.tag) != nullptr;
    const std::string detail = std::string(file->detail) + (has_copy ? "; the stored copy may be outdated" : "");
    out.push_back(
        boost::json::object{{"field", field.name}, {"name", file->name}, {"reason", file->reason}, {"detail", detail}});
    const std::string place = collection_->name + "." + field.name + (has_key ? ", record " + Bytes(row.key) : "");
    if (state_.to.on_missing_file)
      state_.to.on_missing_file(to_plain(fmt::format("{} ({}): {}", file->name, place, detail)));
    if (is_table_) row_.missing_files += fmt::format("{}{}: {}", out.size() > 1 ? "\n" : "", file->name, detail);
  }

  boost::json::object description() const {
    boost::json::object categories, on_erasure;
    if (!collection_) return {{"categories", categories}};
    for (const agreement::Field& field : collection_->fields) {
      categories[field.name] = field.category;
      if (field.is_reference()) on_erasure[field.name] = to_string(field.on_erasure);
    }
    boost::json::object out{{"categories", std::move(categories)}, {"kept-for-seconds", collection_->keep.count()}};
    if (!on_erasure.empty()) out["on-erasure"] = std::move(on_erasure);
    if (const auto& parent = collection_->parent) out["parent"] = parent->collection_name;
    boost::json::array withheld;
    for (const agreement::Withholding& each : collection_->withholdings) {
      if (std::ranges::none_of(roles_, [&](const std::string& role) { return applies_to(each, role); })) continue;
      withheld.push_back(boost::json::object{{"fields", boost::json::value_from(each.names)}, {"reason", each.reason}});
    }
    if (!withheld.empty()) out["withheld"] = std::move(withheld);
    if (const auto& hold = collection_->legal_hold) {
      out["legal-hold"] = boost::json::object{
          {"basis", hold->basis}, {"for-seconds", hold->duration.count()}, {"reason", hold->reason}};
    }
    return out;
  }

  ExportState& state_;
  std::string& record_;
  vault::CollectionId id_;
  const agreement::Collection* collection_;
  std::string name_;
  std::size_t list_;
  bool is_table_ = false;
  ExportTable::Row row_;                                             ///< the record at hand, if `is_table_`
  std::map<vault::FieldTag, const agreement::Field*> noted_fields_;  ///< by the tag of their note
  std::set<std::string> roles_;
  std::set<vault::FieldTag> shown_fields_;
};

/// Collections in the order of their first record.
class ExportedCollections {
 public:
  ExportedCollections(ExportState& state, bool is_of_others) : state_(state), is_of_others_(is_of_others) {}
  ExportedCollection& operator[](vault::CollectionId id) {
    const auto [place, is_new] = places_.try_emplace(id, collections_.size());
    return is_new ? collections_.emplace_back(state_, id, is_of_others_) : collections_[place->second];
  }
  bool empty() const { return collections_.empty(); }
  void move_to(SpooledText& out) const {
    out.append("{");
    for (const ExportedCollection& each : collections_) {
      if (&each != &collections_.front()) out.append(",");
      each.move_to(out);
    }
    out.append("}");
  }

 private:
  ExportState& state_;
  bool is_of_others_;
  std::map<vault::CollectionId, std::size_t> places_;
  std::deque<ExportedCollection> collections_;
};

}  // namespace

Result<void> export_records(const vault::Vault& vault, const Declared& declared, const vault::Subject& subject,
                            const RecordsExport& to) {
  ExportState state{declared, to, subject.pseudonym()};
  if (to.table) state.table.emplace(*to.spool);
  ExportedCollections own(state, false), others(state, true);
  const std::vector<std::string> as_owner{std::string(kOwnerRole)};
  const auto add_row = [&](vault::CollectionId id, const vault::StoredRow& row) {
    own[id].add(as_owner, subject, {}, row);
    return !to.spool || to.spool->health().has_value();
  };
  const auto add_record = [&](vault::CollectionId id, const vault::StoredRecord& stored) {
    return add_row(id, {{}, stored.deposited, stored.record, stored.referenced});
  };
  HF_CHECK(vault.records().read_all(subject, add_record, add_row));
  if (to.spool && !to.spool->health()) return to.spool->health();
  HF_CHECK(vault.queries().visit_referencing(subject, [&](const vault::FoundRecord& found) {
    ExportedCollection& collection = others[found.collection];
    std::vector<std::string> roles;
    for (const vault::Referenced& each : found.stored.referenced) {
      if (each.pseudonym == subject.pseudonym()) roles.push_back(collection.name_of(each.field));
    }
    const vault::StoredRow row{found.key, found.stored.deposited, found.stored.record, found.stored.referenced};
    collection.add(roles, found.subject, found.subject.is_hold() ? "" : found.subject_id, row);
  }));
  if (!to.text) return {};
  if (state.table) return state.table->write(state.table_fields, *to.text);
  to.text->append("\"collections\":");
  own.move_to(*to.text);
  if (others.empty()) return {};
  to.text->append(",\"referenced-in\":");
  others.move_to(*to.text);
  return {};
}

}  // namespace holdfast::trustee
