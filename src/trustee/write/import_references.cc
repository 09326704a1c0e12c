#include "trustee/write/import_references.h"

#include <algorithm>
#include <unordered_set>

#include "base/hash.h"
#include "base/json.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "trustee/write/findable.h"
#include "trustee/write/references.h"
#include "trustee/write/spelling.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {
namespace {

/// A client buffers at most 64 MiB of a response.
constexpr std::size_t kReportBytesMax = 60u << 20;
constexpr std::size_t kKeysTogether = 2048;

bool has_unique_values(const agreement::Collection& collection) {
  return std::ranges::any_of(collection.indexes, &agreement::Index::unique) ||
         std::ranges::any_of(collection.fields, [](const auto& each) { return each.find_by && each.find_by->unique; });
}

void append_id_array(std::string& out, std::string_view name, const std::vector<std::string>& items) {
  if (items.empty()) return;
  out.append(",\"").append(name).append("\":[");
  for (const std::string& item : items) {
    append_json_string(out, item);
    out.push_back(',');
  }
  out.back() = ']';
}

}  // namespace

Result<void> respell_references(const vault::Vault& vault, const agreement::Collection& collection,
                                vault::Record& record) {
  for (const agreement::Field& field : collection.fields) {
    const std::string_view written = referenced_id(field, record);
    if (written.empty()) continue;
    auto id = find_spelling(vault, std::string(written));
    if (!id) {
      id.error().where = field.name;
      return std::unexpected(std::move(id).error());
    }
    if (*id != written) record.set(field.tag, record.find(field.tag)->front() + *id);
  }
  return {};
}

std::vector<std::string> unique_claims(const agreement::Collection& collection, const vault::Record& record) {
  std::vector<std::string> out;
  for (const UniqueValue& value : unique_values(collection, record)) {
    if (!value.plain.empty()) out.push_back(std::to_string(value.field) + "=" + value.plain);
  }
  for (const agreement::Index& index : collection.indexes) {
    if (!index.unique || collection.append_only()) continue;
    std::string claim = "#" + index.name + "=";
    const auto append_term = [&](const agreement::Index::Term& term) {
      const bool is_field = term.kind == agreement::Index::Term::Kind::field;
      const Bytes* const value = is_field ? record.find(collection.fields[term.field].tag) : nullptr;
      if (value == nullptr || value->empty()) return false;
      put_sized(claim, *value);
      return true;
    };
    if (std::ranges::all_of(index.by, append_term)) out.push_back(std::move(claim));
  }
  return out;
}

bool ReferenceReport::is_missing(std::string_view id) {
  const auto [known, is_new] = missing_.try_emplace(std::string(id));
  if (is_new) known->second = is_missing_person(self_, id);
  return known->second;
}

std::vector<std::string> ReferenceReport::take_missing(std::string_view subject, vault::Record& record) {
  std::vector<std::string> out;
  for (const agreement::Field& field : collection_.fields) {
    const std::string_view id = referenced_id(field, record);
    if (id.empty() || id == subject || !is_missing(id)) continue;
    out.emplace_back(id);
    record.set(field.tag, {});
  }
  std::erase_if(record.values, [](const vault::FieldValue& field) { return field.value.empty(); });
  return out;
}

Result<bool> ReferenceReport::lacks_people(std::span<const Row> rows) {
  missing_.clear();
  vault::Record record;
  for (const Row& row : rows) {
    HF_CHECK(vault::decode_record(row.record, record));
    if (!take_missing(row.subject, record).empty()) return true;
  }
  return false;
}

/// A trial draft needs its subject's key, and keys that are created together share a sync.
void ReferenceReport::create_keys(std::span<const Row> rows) {
  std::vector<std::string_view> ids;
  for (const Row& row : rows) {
    if (is_missing(row.subject)) ids.push_back(row.subject);
  }
  for (std::size_t at = 0; at < ids.size(); at += kKeysTogether) {
    const std::size_t count = std::min(kKeysTogether, ids.size() - at);
    static_cast<void>(self_.vault->open_or_create(std::span(ids).subspan(at, count)));
  }
}

/// Drafts the record, and drops the draft.
Result<bool> ReferenceReport::is_value_taken(std::string_view subject, const vault::Record& record) {
  HF_TRY(vault::Subject opened, self_.vault->open(subject));
  HF_TRY(vault::Draft draft, self_.vault->drafts().begin(std::move(opened)));
  const auto put = self_.vault->drafts().put(draft, retention_of(collection_), record);
  if (!put) self_.note_failed_write(party_, put.error());
  return !put && vault::is_taken(put.error());
}

Result<void> ReferenceReport::add(std::span<const Row> rows) {
  missing_.clear();
  if (!collection_.append_only() && has_unique_values(collection_)) create_keys(rows);
  std::unordered_set<std::string_view> certain;  // new subjects with a row that depends on nothing
  vault::Record record;
  for (const Row& row : rows) {
    HF_CHECK(vault::decode_record(row.record, record));
    std::vector<std::string> claims = unique_claims(collection_, record);
    const std::vector<std::string> missing = take_missing(row.subject, record);
    const bool stores = collection_.append_only() || !merge_ || !record.values.empty() || !missing.empty();
    const bool creates = stores && is_missing(row.subject);
    if (missing.empty() && claims.empty() && !(creates && certain.insert(row.subject).second)) continue;
    if (creates && !claims.empty() && !collection_.append_only() && is_value_taken(row.subject, record).value_or(false))
      continue;
    for (std::string& claim : claims) claim = to_base64url(sha256(claim).view().substr(0, 9));
    append_json_string(json_.append(json_.empty() ? "" : ",").append(R"({"subject":)"), row.subject);
    if (creates) json_ += R"(,"creates":true)";
    append_id_array(json_, "missing", missing);
    append_id_array(json_, "unique", claims);
    json_.push_back('}');
  }
  if (json_.size() <= kReportBytesMax) return {};
  return fail(Code::invalid, "import.references.large", "Holdfast-References",
              "the report on these rows exceeds 60 MiB; send fewer rows in each request");
}

}  // namespace holdfast::trustee
