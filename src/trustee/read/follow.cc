// What changes in a collection, told to those who deposit there as it happens: ids and kinds, never values. That they
// were told is on record before the first byte leaves, as with the list of subjects.
#include "base/json.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/exit.h"
#include "trustee/read/reads.h"
#include "vault/index/queries.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kChangesAtOnce = 1000;

}  // namespace

Task<ChangesTold> Reads::follow(Caller caller, ChangesWanted wanted, std::chrono::milliseconds patience) {
  Trustee::Impl& self = *impl_;
  HF_CO_TRY(auto active, self.active());
  HF_CO_TRY(const auto index, depositable(self, *active, caller, wanted.collection, "list"));
  const std::uint32_t collection = active->plan->collections[index].tag;
  const Key256 key = self.vault->derive_secret("cursor of changes");
  ChangesTold out;
  if (wanted.cursor.empty()) {
    out.missed = true;
    out.cursor = seal_cursor(key, wanted.collection, Changes::to_bytes(self.changes.now(collection)));
    co_return out;
  }
  HF_CO_TRY(const Bytes place, unseal_cursor(key, wanted.collection, wanted.cursor));
  const Changes::Place from = Changes::from_bytes(place);
  Changes::Found found = self.changes.after(from, collection, kChangesAtOnce);
  const auto until = std::chrono::steady_clock::now() + patience;
  while (found.changes.empty() && !found.missed && !self.changes.ended()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    co_await self.changes.wait(found.next, collection, left);
    found = self.changes.after(found.next, collection, kChangesAtOnce);
  }
  out.missed = found.missed;
  out.ended = self.changes.ended();
  out.cursor = seal_cursor(key, wanted.collection, Changes::to_bytes(found.next));
  if (found.changes.empty()) co_return out;
  // An agreement that came into force meanwhile may say otherwise.
  HF_CO_TRY(active, self.active());
  HF_CO_CHECK(depositable(self, *active, caller, wanted.collection, "list"));
  Prepared prepared;
  std::string& json = prepared.formed.payload;
  json = "[";
  for (const Change& change : found.changes) {
    if (json.size() > 1) json.push_back(',');
    json += R"({"subject":)";
    append_json_string(json, change.subject);
    json.append(R"(,"kind":")").append(to_string(change.kind)).append("\"}");
  }
  json.push_back(']');
  evidence::SubjectsListed event{wanted.collection, found.changes.size(), salt_payload(prepared.formed), json.size()};
  prepared.entry = self.entry(*active, caller.name, std::move(event));
  HF_CO_TRY(out.changes, co_await Exit::release(self, prepared));
  co_return out;
}

void Trustee::end_following() { impl_->changes.end(); }

namespace {

/// What cannot be read is held: whoever keeps a copy is told of an erasure all the same.
bool holds(const vault::Vault& vault, const vault::Subject& subject, const agreement::Collection& collection) {
  // The id stays stored when the last row is removed or expires. Followers may not have heard of that yet.
  const auto id = vault.records().id_in(subject, collection.tag);
  if (!id || !id->empty()) return true;
  const vault::Retention retention = retention_of(collection);
  if (!collection.append_only()) {
    const auto record = vault.records().read(subject, retention);
    return record || !vault::is_without_record(record.error());
  }
  bool any = false;
  const auto first = [&any](const vault::StoredRow&, const vault::RowPosition&) {
    any = true;
    return false;
  };
  return !vault.records().read_newest(subject, retention, {}, first) || any;
}

}  // namespace

void Trustee::Impl::note_deposit(const agreement::Collection& collection, std::string_view subject_id) {
  if (!changes.followed(collection.tag)) return;
  const auto subject = vault->open(subject_id);
  if (subject && readable(subject->pseudonym())) changes.add(collection.tag, Change::Kind::changed, subject_id);
}

void Trustee::Impl::note_subject(const vault::Subject& subject, Change::Kind kind, std::string_view subject_id) {
  for (const std::uint32_t collection : followed_with(subject)) changes.add(collection, kind, subject_id);
  const auto now = active();
  const auto is_affected = [&](const agreement::Collection& collection) {
    return collection.has_references() && changes.followed(collection.tag);
  };
  if (!changes.followed() || !now || std::ranges::none_of((*now)->plan->collections, is_affected)) return;
  // Other people's records that reference this person leave differently from now on.
  const auto visited = vault->queries().visit_referencing(subject, [&](const vault::FoundRecord& found) {
    if (changes.followed(found.collection) && readable(found.subject.pseudonym()))
      changes.add(found.collection, Change::Kind::changed, found.subject_id);
  });
  if (!visited) changes.invalidate();
}

void Trustee::Impl::note_choice(const vault::Subject& subject, std::string_view subject_id) {
  if (readable(subject.pseudonym())) note_subject(subject, Change::Kind::changed, subject_id);
}

std::vector<std::uint32_t> Trustee::Impl::followed_with(const vault::Subject& subject) const {
  std::vector<std::uint32_t> out;
  const auto now = active();
  if (!changes.followed() || !now) return out;
  for (const agreement::Collection& collection : (*now)->plan->collections) {
    if (changes.followed(collection.tag) && holds(*vault, subject, collection)) out.push_back(collection.tag);
  }
  return out;
}

}  // namespace holdfast::trustee
