#include "trustee/rights/export_records.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>

#include "agreement/sections/references.h"
#include "agreement/sections/withholding.h"
#include "base/json.h"
#include "base/plain.h"
#include "disclosure/value.h"
#include "importer/ingest/missing_file.h"
#include "trustee/files/file_name.h"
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

/// One collection of an export, under the names that the newest agreement with that collection or field gives.
class ExportedCollection {
 public:
  ExportedCollection(const Declared& declared, vault::CollectionId id, ExportedFiles& files)
      : id_(id), collection_(declared.find(id)), files_(&files) {
    if (!collection_) return;
    for (const agreement::Field& field : collection_->fields) noted_fields_[ingest::missing_file_tag(field)] = &field;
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
    records_ += records_.empty() ? "{" : ",{";
    if (!is_own) records_ += "\"as\":" + boost::json::serialize(boost::json::array(roles.begin(), roles.end())) + ",";
    if (!owner.empty() && !is_only_named && is_shown(kOwnerRole, roles)) add_text("subject", owner);
    const bool has_key = !row.key.empty() && is_shown(collection_ ? collection_->key.value_or("") : "", roles);
    if (has_key) add_text("key", row.key);
    if (!is_anonymous) add_text("deposited", to_rfc3339(row.deposited));
    records_ += R"("fields":{)";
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
      add_field(name, value.value);
      if (auto file = StoredFile::decode(value.value))
        add_file(*std::move(file), {holder.locker(), holder.pseudonym(), id_, Bytes(row.key), value.tag});
    }
    records_ += missing.empty() ? "}}" : R"(},"missing-files":)" + boost::json::serialize(missing) + "}";
  }

  /// The note on a missing file has its field's name, so it is withheld whenever the file would be.
  std::string name_of(vault::FieldTag tag) const {
    if (const auto noted = noted_fields_.find(tag); noted != noted_fields_.end()) return noted->second->name;
    for (std::size_t i = 0; collection_ && i < collection_->fields.size(); ++i) {
      if (collection_->fields[i].tag == tag) return collection_->fields[i].name;
    }
    return undeclared_name(tag);
  }

  void append_to(std::string& out) const {
    if (out.back() != '{') out.push_back(',');
    append_json_string(out, collection_ ? collection_->name : undeclared_name(id_));
    out += ":" + boost::json::serialize(description());
    out.back() = ',';
    out += "\"records\":[" + records_ + "]}";
  }

 private:
  bool is_shown(std::string_view name, std::span<const std::string> roles) const {
    return !collection_ ||
           std::ranges::any_of(roles, [&](const std::string& role) { return !is_withheld(*collection_, name, role); });
  }

  void add_text(std::string_view name, std::string_view text) {
    append_json_string(records_, name);
    records_.push_back(':');
    append_json_string(records_, text);
    records_.push_back(',');
  }

  /// The value as it was deposited, also where the agreement has given its field another type since.
  void add_field(std::string_view name, ByteView value) {
    if (records_.back() != '{') records_.push_back(',');
    append_json_string(records_, name);
    records_.push_back(':');
    const auto type = disclosure::stored_type(value);
    if (!type || !disclosure::append_json(records_, *type, value)) append_json_string(records_, to_base64(value));
  }

  /// Adds the file's path in the archive to the object that add_field has just written. The number makes it unique.
  void add_file(StoredFile file, FileAddress address) {
    std::string path = "files/" + (collection_ ? collection_->name : undeclared_name(id_)) + "/" +
                       std::to_string(files_->stored.size() + 1) + "-" + safe_file_name(file.name);
    records_.back() = ',';
    add_text("path", path);
    records_.back() = '}';
    files_->stored.push_back({std::move(path), std::move(file), std::move(address)});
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
    files_->missing.push_back(to_plain(std::string(file->name) + " (" + place + "): " + detail));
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

  vault::CollectionId id_;
  const agreement::Collection* collection_;
  ExportedFiles* files_;
  std::map<vault::FieldTag, const agreement::Field*> noted_fields_;  ///< by the tag of their note
  std::set<std::string> roles_;
  std::string records_;
};

/// Collections in the order of their first record.
class ExportedCollections {
 public:
  ExportedCollections(const Declared& declared, ExportedFiles& files) : declared_(declared), files_(files) {}
  ExportedCollection& operator[](vault::CollectionId id) {
    const auto [place, is_new] = places_.try_emplace(id, collections_.size());
    return is_new ? collections_.emplace_back(declared_, id, files_) : collections_[place->second];
  }
  bool empty() const { return collections_.empty(); }
  void append_to(std::string& out) const {
    out.push_back('{');
    for (const ExportedCollection& each : collections_) each.append_to(out);
    out.push_back('}');
  }

 private:
  const Declared& declared_;
  ExportedFiles& files_;
  std::map<vault::CollectionId, std::size_t> places_;
  std::vector<ExportedCollection> collections_;
};

}  // namespace

Result<std::string> export_records(const vault::Vault& vault, const Declared& declared, const vault::Subject& subject,
                                   ExportedFiles& files) {
  ExportedCollections own(declared, files), others(declared, files);
  const std::vector<std::string> as_owner{std::string(kOwnerRole)};
  const auto add_row = [&](vault::CollectionId id, const vault::StoredRow& row) {
    return own[id].add(as_owner, subject, {}, row), true;
  };
  const auto add_record = [&](vault::CollectionId id, const vault::StoredRecord& stored) {
    return add_row(id, {{}, stored.deposited, stored.record, stored.referenced});
  };
  HF_CHECK(vault.records().read_all(subject, add_record, add_row));
  HF_CHECK(vault.queries().visit_referencing(subject, [&](const vault::FoundRecord& found) {
    ExportedCollection& collection = others[found.collection];
    std::vector<std::string> roles;
    for (const vault::Referenced& each : found.stored.referenced) {
      if (each.pseudonym == subject.pseudonym()) roles.push_back(collection.name_of(each.field));
    }
    const vault::StoredRow row{found.key, found.stored.deposited, found.stored.record, found.stored.referenced};
    collection.add(roles, found.subject, found.subject.is_hold() ? "" : found.subject_id, row);
  }));
  std::string out = "\"collections\":";
  own.append_to(out);
  if (!others.empty()) others.append_to(out += ",\"referenced-in\":");
  return out;
}

}  // namespace holdfast::trustee
