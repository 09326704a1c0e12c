#include "trustee/governance/retyped.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/sections/references.h"
#include "base/hash.h"
#include "disclosure/value.h"
#include "disclosure/written/convert.h"
#include "trustee/held.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {
namespace {

constexpr std::string_view kConvertedPrefix = "converted/";

/// The same without its `else`.
agreement::Field without_rest(agreement::Field field) {
  if (!field.convert) return field;
  agreement::Conversion agreed = *field.convert;
  agreed.rest.reset();
  field.convert = std::make_shared<const agreement::Conversion>(std::move(agreed));
  return field;
}

std::string conversion_of(const agreement::Field& field) {
  return std::string(agreement::to_string(field.type)) + (field.convert ? ", " + field.convert->text() : "");
}

/// A reference is stored with its policy, so a new policy rewrites it too.
bool is_converted(const agreement::Field& field) { return field.convert != nullptr || field.is_reference(); }

/// The collections with fields that are to be converted in custody.
std::vector<const agreement::Collection*> find_converted(const agreement::Plan& plan) {
  std::vector<const agreement::Collection*> out;
  for (const agreement::Collection& collection : plan.collections) {
    if (std::ranges::any_of(collection.fields, is_converted)) out.push_back(&collection);
  }
  return out;
}

/// Names what was done, so that the next agreement that says the same has nothing to do.
std::string marker_of(std::span<const agreement::Collection* const> collections) {
  Sha256 said;
  for (const agreement::Collection* collection : collections) {
    for (const agreement::Field& field : collection->fields) {
      if (field.convert) said.add(collection->name + "." + field.name + ": " + conversion_of(field) + "\n");
      if (field.is_reference())
        said.add(collection->name + "." + field.name + " " + std::string(to_string(field.on_erasure)) + "\n");
    }
  }
  return std::string(kConvertedPrefix) + to_hex(said.finish().view());
}

Result<void> convert_subject(vault::Vault& vault, vault::Subject subject,
                             std::span<const agreement::Collection* const> collections) {
  const LockerId locker = subject.locker();
  for (int tries = 0;; ++tries) {
    HF_TRY(vault::Draft draft, vault.drafts().begin(std::move(subject)));
    for (const agreement::Collection* collection : collections) {
      std::vector<agreement::Field> fields;
      std::ranges::copy_if(collection->fields, std::back_inserter(fields), is_converted);
      vault::Record spare;
      HF_CHECK(vault.drafts().rewrite(draft, collection->tag, [&](const vault::Record& held) -> const vault::Record& {
        return as_declared(fields, held, spare);
      }));
    }
    if (draft.empty()) return {};
    auto committed = vault.drafts().commit(std::move(draft));
    if (committed || vault::is_being_erased(committed.error())) return {};
    if (!vault::is_overtaken(committed.error()) || tries == 8) return committed;
    auto again = vault.open_locker(locker);
    if (!again && again.error().code == Code::not_found) return {};
    HF_TRY(subject, std::move(again));
  }
}

}  // namespace

std::vector<agreement::Field> find_retyped(const Declared& declared, const agreement::Plan& next,
                                           vault::CollectionId collection) {
  const agreement::Collection* const old = declared.find(collection);
  const auto last = std::ranges::find(next.collections, collection, &agreement::Collection::tag);
  std::vector<agreement::Field> out;
  if (old == nullptr || last == next.collections.end()) return out;
  for (const agreement::Field& field : last->fields) {
    const auto was = std::ranges::find(old->fields, field.tag, &agreement::Field::tag);
    if (was != old->fields.end() && conversion_of(*was) != conversion_of(field)) out.push_back(field);
  }
  return out;
}

bool has_unfit(std::span<const agreement::Field> fields, const vault::Record& record) {
  return std::ranges::any_of(fields, [&](const agreement::Field& field) {
    const Bytes* const value = record.find(field.tag);
    return value != nullptr && !written::convert(field, *value);
  });
}

RetypedCounter::RetypedCounter(const Declared& declared, const agreement::Plan& next) {
  for (const agreement::Collection& collection : next.collections) {
    for (const agreement::Field& field : find_retyped(declared, next, collection.tag)) {
      fields_.push_back({collection.tag, field, without_rest(field), {.field = collection.name + "." + field.name}});
    }
  }
}

void RetypedCounter::add(vault::CollectionId collection, const vault::Record& record) {
  for (auto& [in, field, strict, counted] : fields_) {
    const Bytes* value = in == collection ? record.find(field.tag) : nullptr;
    if (value == nullptr) continue;
    ++counted.held;
    const auto converted = written::convert(field, *value);
    if (!converted) ++counted.unfit;
    if (converted && converted->empty()) {
      ++counted.removed;
    } else if (converted && field.convert && field.convert->rest && !written::convert(strict, *value)) {
      ++counted.replaced;
    }
  }
}

std::vector<HeldField> RetypedCounter::fields() const {
  std::vector<HeldField> out;
  for (const Retyped& each : fields_) {
    if (each.counted.held > 0) out.push_back(each.counted);
  }
  return out;
}

Result<void> check_fit(const agreement::Plan& next, std::span<const HeldField> fields) {
  std::vector<std::string> names, texts;
  for (const agreement::Collection& collection : next.collections) {
    for (const agreement::Field& field : collection.fields) {
      const std::string name = collection.name + "." + field.name;
      const auto counted = std::ranges::find(fields, name, &HeldField::field);
      if (counted == fields.end() || counted->unfit == 0) continue;
      names.push_back(name);
      texts.push_back(
          fmt::format("{} is {} in this version, and {} of {} stored values cannot be converted or are ambiguous", name,
                      agreement::to_string(field.type), counted->unfit, counted->held));
    }
  }
  if (names.empty()) return {};
  return fail(
      Code::conflict, "agreement.type.held", fmt::format("{}", fmt::join(names, ", ")),
      fmt::format("{}. Specify their format or their replacements in the field's 'convert', deposit them again, or "
                  "declare a new field and leave this one unchanged; 'holdfast agreement unfit COLLECTION' lists the "
                  "affected subjects",
                  fmt::join(texts, "; ")));
}

Result<void> convert_held(storage::Store& store, vault::Vault& vault, const agreement::Plan& plan,
                          const std::atomic<bool>& stopping, const std::function<bool()>& in_force) {
  const auto collections = find_converted(plan);
  HF_TRY(const auto done, store.list_blobs(kConvertedPrefix, "", 100));
  if (collections.empty()) return done.empty() ? Result<void>() : store.delete_blobs(done);
  const storage::Blob marker{marker_of(collections), "1"};
  if (std::ranges::count(done, marker.name) > 0) return {};
  // An earlier marker stops being true with the first rewritten record, and a later version may return to its terms.
  if (!done.empty()) HF_CHECK(store.delete_blobs(done));
  HF_CHECK(visit_subjects(vault, stopping, [&](vault::Subject subject) -> Result<void> {
    if (!in_force())
      return fail(Code::conflict, "agreement.version.stale", plan.agreement, "another agreement is now in force");
    return convert_subject(vault, std::move(subject), collections);
  }));
  return store.put_blobs({&marker, 1});
}

}  // namespace holdfast::trustee
