#include "trustee/write/record_schema.h"

#include <fmt/format.h>

#include <bit>
#include <boost/json.hpp>
#include <limits>

#include "agreement/sections/parents.h"
#include "base/priority.h"
#include "disclosure/search.h"
#include "disclosure/value.h"
#include "disclosure/written/convert.h"
#include "trustee/governance/retyped.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "vault/index/queries.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

vault::OnErasure stored_policy(agreement::OnErasure policy) {
  switch (policy) {
    case agreement::OnErasure::blank:
      return vault::OnErasure::blank;
    case agreement::OnErasure::keep:
      return vault::OnErasure::keep;
    case agreement::OnErasure::remove:
      break;
  }
  return vault::OnErasure::remove;
}

ByteView stored_value(const agreement::Field& field, const vault::Record& record) {
  const Bytes* const stored = record.find(field.tag);
  return stored ? ByteView(*stored) : ByteView();
}

Bytes converted_value(const agreement::Field& field, ByteView stored) {
  return stored.empty() ? Bytes() : written::convert(field, stored).value_or(Bytes());
}

std::string definition_of(const agreement::Field& field) {
  return field.name + " " + std::string(to_string(field.type)) + (field.convert ? " " + field.convert->text() : "") +
         "\n";
}

void add_search(const agreement::Collection& collection, const agreement::Index& index, vault::RecordIndex& out) {
  out.definition +=
      disclosure::search_version() + (index.search == agreement::Index::Search::words ? " words\n" : " prefixes\n");
  std::vector<agreement::Field> fields;
  fields.reserve(index.searched.size());
  for (const agreement::FieldIndex field : index.searched)
    out.definition += definition_of(fields.emplace_back(collection.fields[field]));
  out.words = [fields = std::move(fields), kind = index.search](const vault::Record& record) {
    std::vector<Bytes> terms;
    for (const agreement::Field& field : fields)
      std::ranges::move(disclosure::indexed_terms(kind, searched_text(field, record)), std::back_inserter(terms));
    std::ranges::sort(terms);
    terms.erase(std::unique(terms.begin(), terms.end()), terms.end());
    return terms;
  };
}

vault::RecordIndex record_index(const agreement::Collection& collection, const agreement::Index& index) {
  using Declared = agreement::Index::Term::Kind;
  using Stored = vault::IndexTerm::Kind;
  vault::RecordIndex out{collection.name + "." + index.name, {}, {}};
  for (const agreement::Index::Term& term : index.by) {
    if (term.kind != Declared::field) {
      out.definition += term.kind == Declared::key ? "(key)\n" : "(subject)\n";
      out.by.push_back({term.kind == Declared::key ? Stored::key : Stored::subject, 0,
                        [](ByteView key) { return std::vector{Bytes(key)}; }});
      continue;
    }
    const agreement::Field& field = collection.fields[term.field];
    out.definition += definition_of(field);
    out.by.push_back({field.is_reference() ? Stored::reference : Stored::field, field.tag,
                      [field](ByteView value) { return index_values(field, value); }});
  }
  if (index.sort) {
    const agreement::Field& field = collection.fields[*index.sort];
    out.definition += "sorted by " + definition_of(field);
    out.sort = [field](const vault::Record& record) { return sort_value(field, stored_value(field, record)); };
  }
  if (!index.searched.empty()) add_search(collection, index, out);
  return out;
}

vault::ParentRule rule_for_parent(const agreement::Plan& plan, const agreement::Collection& children,
                                  const agreement::Parent& parent) {
  const agreement::Collection& parents = plan.collections[parent.collection];
  vault::ParentRule out;
  out.collection = parents.tag;
  out.name = "parent links of " + children.name;
  out.definition = parents.name + (parent.has_same_subject ? " of the same subject\n" : "\n");
  out.collection_name = parents.name;
  out.field_name = parent.field_name;
  if (!parent.has_same_subject) out.key_index = parents.name + "." + find_key_index(parents)->name;
  out.key_of = [](ByteView key, const vault::Record&) { return Bytes(key); };
  if (parent.field) {
    const agreement::Field& field = children.fields[*parent.field];
    out.definition += definition_of(field);
    out.key_of = [field](ByteView, const vault::Record& record) { return parent_key_in(field, record); };
  }
  return out;
}

}  // namespace

std::int64_t sort_value(const agreement::Field& field, ByteView stored) {
  constexpr std::int64_t kLowest = std::numeric_limits<std::int64_t>::min();
  const Bytes value = converted_value(field, stored);
  if (const auto number = disclosure::float_of(value)) {
    // The bits of a negative float ascend with its magnitude.
    const auto bits = std::bit_cast<std::int64_t>(*number);
    return bits < 0 ? kLowest - bits : bits;
  }
  if (const auto days = disclosure::days_of(value)) return *days;
  return disclosure::time_of(value).value_or(disclosure::integer_of(value).value_or(kLowest));
}

std::string searched_text(const agreement::Field& field, const vault::Record& record) {
  const Bytes value = converted_value(field, stored_value(field, record));
  if (const auto items = disclosure::list_of(value)) return fmt::format("{}", fmt::join(*items, "\n"));
  return value.empty() ? std::string() : value.substr(1);  // The first byte is the type.
}

Bytes parent_key_in(const agreement::Field& field, const vault::Record& record) {
  const Bytes value = converted_value(field, stored_value(field, record));
  if (const auto number = disclosure::integer_of(value)) return std::to_string(*number);
  return value.empty() ? Bytes() : value.substr(1);
}

std::vector<Bytes> index_values(const agreement::Field& field, ByteView stored) {
  const Bytes value = converted_value(field, stored);
  if (value.empty()) return {};
  const auto items = disclosure::list_of(value);
  if (!items) return {disclosure::comparable(field.type, value)};
  std::vector<Bytes> out;
  out.reserve(items->size());
  for (const std::string_view item : *items)
    out.push_back(disclosure::comparable(agreement::FieldType::text, disclosure::key_as_value(item)));
  return out;
}

bool is_parent_or_child(const agreement::Plan& plan, const agreement::Collection& collection) {
  return collection.parent || std::ranges::any_of(plan.collections, [&](const agreement::Collection& other) {
           return other.parent && other.parent->collection_name == collection.name;
         });
}

vault::Schema schema_of(const agreement::Plan& plan, const Retyping& retyping) {
  vault::Schema out;
  for (const agreement::Collection& collection : plan.collections) {
    vault::CollectionSchema schema{retention_of(collection), {}, {}};
    for (const agreement::Field& field : collection.fields) {
      if (field.is_reference()) schema.references.push_back({field.tag, stored_policy(field.on_erasure), field.name});
    }
    for (const agreement::Index& index : collection.indexes) {
      vault::RecordIndex first = record_index(collection, index);
      first.oldest_first = !index.newest_first;
      if (index.newest_first && index.oldest_first) schema.indexes.emplace_back(first).oldest_first = true;
      first.unique = index.unique;  // One direction is enough to check.
      schema.indexes.push_back(std::move(first));
    }
    if (const auto& parent = collection.parent)
      schema.parent = std::make_shared<vault::ParentRule>(rule_for_parent(plan, collection, *parent));
    if (const auto& hold = collection.legal_hold) schema.hold = hold->duration;
    if (const auto found = retyping.find(collection.tag); found != retyping.end()) {
      schema.check = [fields = found->second, name = collection.name](const vault::Record& record) -> Result<void> {
        if (!has_unfit(fields, record)) return {};
        return fail(Code::unavailable, "agreement.adopting", name,
                    "a new agreement is changing a field's type, which this record does not fit; try again", 1);
      };
    }
    if (!schema.references.empty() || !schema.indexes.empty() || collection.has_files() || schema.check ||
        is_parent_or_child(plan, collection))
      out.collections.push_back(std::move(schema));
  }
  return out;
}

boost::json::array indexes_json(const vault::RecordIndexStatus& status) {
  boost::json::array out;
  for (const auto& [name, is_complete] : status.indexes) {
    boost::json::object row{{"index", name}, {"state", is_complete ? "ready" : "building"}};
    if (!is_complete) row["percent-done"] = status.percent_done;
    if (!status.problem.empty()) row["problem"] = status.problem;
    out.push_back(std::move(row));
  }
  return out;
}

Result<void> declare_schema(Trustee::Impl& self, const agreement::Plan& plan, const Retyping& retyping) {
  vault::Schema schema = schema_of(plan, retyping);
  schema.on_orphans = [&self] { self.maintain_records(); };
  return self.vault->queries().set_schema(std::move(schema));
}

Result<void> Trustee::Impl::refresh_schema(const agreement::Plan& plan) {
  HF_CHECK(declare_schema(*this, plan, {}));
  schema_version = plan.version;
  maintain_records();
  return {};
}

void Trustee::Impl::maintain_records() {
  if (stopping || is_maintenance_queued.exchange(true)) return;
  boost::asio::post(long_jobs, [this] {
    give_way();
    is_maintenance_queued = false;
    const auto changed = [this](vault::CollectionId collection, const vault::Subject& subject) {
      if (!changes.followed(collection) || !readable(subject.pseudonym())) return;
      const auto id = vault->records().id_in(subject, collection);
      if (id && !id->empty()) changes.add(collection, Change::Kind::changed, *id);
    };
    vault->queries().maintain_records([this] { return stopping.load(); },
                                      changed);  // The next sweep resumes what fails here.
  });
}

}  // namespace holdfast::trustee
