#include "trustee/read/referenced_people.h"

#include <algorithm>

#include "disclosure/inspect.h"
#include "disclosure/value.h"
#include "trustee/upkeep/recovered_rights.h"

namespace holdfast::trustee {
namespace {

/// Null if the agreement has dropped the field.
const agreement::Field* field_of(const agreement::Collection& collection, const vault::Referenced& person) {
  const auto field = std::ranges::find(collection.fields, person.field, &agreement::Field::tag);
  return field != collection.fields.end() && field->is_reference() ? &*field : nullptr;
}

bool gives_field(const disclosure::RecordFormer& former, vault::FieldTag tag) {
  return std::ranges::any_of(former.fields(), [tag](const disclosure::Former& each) {
    return each.tag() == tag && each.form().kind != agreement::Form::Kind::redacted;
  });
}

/// The files of the subject's other collections are not about a referenced person.
void keep_links_of(std::string_view collection_prefix, evidence::Released& event) {
  if (!event.linked) return;
  std::erase_if(*event.linked, [&](const std::string& name) { return !name.starts_with(collection_prefix); });
  if (!event.linked->empty()) return;
  event.linked.reset();
  event.link.reset();
}

}  // namespace

bool ReferencedPeople::may_name(const vault::Referenced& person) const {
  if (person.is_held() && (!flow_.legal_hold || person.held_until <= self_.clock.now())) return false;
  if (is_withheld(self_, person.pseudonym)) return false;
  return self_.state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.may_use(flow_, person.pseudonym, true); });
}

bool ReferencedPeople::depends_on(const agreement::Field* field, const vault::Referenced& person) const {
  if (!field) return person.on_erasure != vault::OnErasure::blank;
  // The declared policy decides, as in the analysis, also for a record that has not been rewritten with it yet.
  return field->on_erasure != agreement::OnErasure::blank || person.is_held() ||
         (queried_ && std::ranges::count(queried_->by, field->name, &agreement::Index::Term::name) > 0);
}

bool ReferencedPeople::allows(const agreement::Collection& collection,
                              std::span<const vault::Referenced> referenced) const {
  return std::ranges::all_of(referenced, [&](const vault::Referenced& person) {
    if (person.field == vault::Referenced::kParent) return flow_.legal_hold;
    const agreement::Field* const field = field_of(collection, person);
    if (!depends_on(field, person)) return true;
    // An entry needs a declared field. If the agreement has dropped this one, another must name the same person.
    const auto has_entry = [&](const vault::Referenced& other) {
      const agreement::Field* const declared = field_of(collection, other);
      return other.pseudonym == person.pseudonym && declared && depends_on(declared, other);
    };
    return (field || std::ranges::any_of(referenced, has_entry)) && may_name(person);
  });
}

Result<void> ReferencedPeople::form(std::string& json, const agreement::Collection& collection,
                                    const disclosure::RecordFormer& former, ByteView key, const vault::Record& record,
                                    std::span<const vault::Referenced> referenced, UnixMillis now) {
  std::optional<vault::Record> changed;
  if (const auto& tag = former.key_tag()) changed.emplace(record).set(*tag, disclosure::key_as_value(key));
  for (const vault::Referenced& person : referenced) {
    const agreement::Field* const field = field_of(collection, person);
    const bool is_needed = depends_on(field, person);
    if (!is_needed && !gives_field(former, person.field)) continue;
    if (field && (is_needed || may_name(person))) {
      const auto [noted, is_new] = people_.try_emplace(person.pseudonym, collection.name + "." + field->name);
      if (!is_new && !noted->second.starts_with(collection.name + "."))
        in_several_collections_.insert(person.pseudonym);
      continue;
    }
    if (!changed) changed = record;
    std::erase_if(changed->values, [&](const vault::FieldValue& value) { return value.tag == person.field; });
  }
  const vault::Record& leaving = changed ? *changed : record;
  const std::size_t object = json.size();
  HF_CHECK(former.append(json, leaving, now));
  return disclosure::inspect(former, ByteView(json).substr(object), leaving);
}

void ReferencedPeople::note_needed(const agreement::Collection& collection,
                                   std::span<const vault::Referenced> referenced) {
  for (const vault::Referenced& person : referenced) {
    const agreement::Field* const field = field_of(collection, person);
    if (field && depends_on(field, person)) people_.try_emplace(person.pseudonym, collection.name + "." + field->name);
  }
}

std::vector<Pseudonym> ReferencedPeople::noted() const {
  std::vector<Pseudonym> out;
  out.reserve(people_.size());
  for (const auto& [person, field] : people_) out.push_back(person);
  return out;
}

Result<void> ReferencedPeople::add_entries(const Asked& asked, Prepared& prepared) const {
  if (people_.size() > kMax) {
    return fail(Code::refused, "release.references.many", flow_.name,
                "these records name more than " + std::to_string(kMax) + " other people; read them page by page");
  }
  for (const auto& [person, field] : people_) {
    if (person == asked.subject.pseudonym()) continue;
    const auto allowed = self_.state->ledger([&, who = person](const ledger::Ledger& ledger) {
      return ledger.may_release(asked.index, who, 0, asked.now, asked.ticket);
    });
    if (!allowed) return std::unexpected<Error>(hide_referenced_status(allowed.error()));
    auto& event = std::get<evidence::Released>(prepared.references.emplace_back(prepared.entry).event);
    if (flow_.erase_within) prepared.formed.referenced.push_back(person);
    event.subject = person;
    event.reference = field;
    event.records = event.size_bytes = 0;
    event.lookup.reset();
    if (!in_several_collections_.contains(person)) keep_links_of(field.substr(0, field.find('.') + 1), event);
    if (event.devices) event.devices = {person};  // Where a law counts devices, a person is at least one.
  }
  return {};
}

}  // namespace holdfast::trustee
