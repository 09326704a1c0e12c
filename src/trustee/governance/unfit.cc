// Whose values keep an agreement from being adopted, page by page, for those who deposit there and can mend them.
#include "trustee/governance/unfit.h"

#include "agreement/agreement.h"
#include "base/json.h"
#include "trustee/governance/retyped.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/exit.h"
#include "trustee/write/findable.h"
#include "vault/index/lookup_index.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

/// Looked at for one page, so that it is answered in time where few are in the way.
constexpr std::size_t kLookedAtMax = 16'384;
constexpr const char* kRefusedBlob = "refused/agreement";

struct Unfit {
  std::vector<std::string> ids;
  std::uint64_t unnamed = 0, restricted = 0;
  std::optional<LockerId> next;
};

using UnfitTest = std::function<Result<bool>(const vault::Subject&)>;

Result<bool> is_unfit(const vault::Vault& vault, const vault::Subject& subject, vault::CollectionId collection,
                      std::span<const agreement::Field> fields) {
  bool found = false;
  const auto look = [&](vault::CollectionId id, const auto& stored) {
    found = found || (id == collection && has_unfit(fields, stored.record));
    return !found;
  };
  HF_CHECK(vault.records().read_all(subject, look, look));
  return found;
}

/// Does the subject have a value by which nobody can be found, or share one that has to be unique?
Result<bool> breaks_find_by(const vault::Vault& vault, const vault::Subject& subject,
                            const agreement::Collection& collection) {
  const auto stored = vault.records().read(subject, retention_of(collection));
  if (!stored && vault::is_without_record(stored.error())) return false;
  if (!stored) return std::unexpected<Error>(stored.error());
  vault::Record spare;
  const vault::Record& record = as_declared(collection.fields, stored->record, spare);
  if (!unfindable(collection, record).empty()) return true;
  for (const UniqueValue& unique : unique_values(collection, record)) {
    if (unique.plain.empty()) continue;
    const vault::Wanted wanted{collection.tag, unique.field, *record.find(unique.field)};
    HF_TRY(const bool is_shared, vault.lookups().is_shared(wanted, subject.locker()));
    if (is_shared) return true;
  }
  return false;
}

/// An empty `test` finds nobody.
Result<Unfit> find_unfit(const Trustee::Impl& self, const agreement::Collection& collection, const UnfitTest& test,
                         std::optional<LockerId> after, std::size_t limit) {
  constexpr std::size_t kAtOnce = 256;
  Unfit out;
  std::optional<LockerId> before = after;  // the locker in front of the one that is looked at
  for (std::size_t looked = 0; test; looked += kAtOnce) {
    out.next = after;
    // Each page ends with a whole locker, and so it goes on behind it.
    if (looked >= kLookedAtMax || self.stopping) return out;
    HF_TRY(const auto lockers, self.vault->list(after, kAtOnce));
    if (lockers.empty()) break;
    for (const LockerId& locker : lockers) {
      if (out.ids.size() == limit) {
        out.next = after;
        return out;
      }
      before = std::exchange(after, locker);
      const auto subject = self.vault->open_locker(locker);
      if (!subject && subject.error().code == Code::not_found) continue;
      if (!subject) return std::unexpected<Error>(subject.error());
      const auto unfit = test(*subject);
      if (!unfit && !vault::is_erased_since(unfit.error())) return std::unexpected<Error>(unfit.error());
      if (!unfit || !*unfit) continue;
      if (!self.readable(subject->pseudonym())) {
        ++out.restricted;
        continue;
      }
      HF_TRY(const vault::Holders named, self.vault->records().holders(retention_of(collection), before, 1));
      const bool has_id = !named.found.empty() && named.found.front().pseudonym == subject->pseudonym() &&
                          !named.found.front().id.empty();
      has_id ? out.ids.push_back(named.found.front().id) : void(++out.unnamed);
    }
  }
  out.next.reset();
  return out;
}

}  // namespace

Result<void> keep_refused(storage::Store& store, const std::string& text) {
  const std::string name(kRefusedBlob);
  HF_TRY(const auto there, store.get_blob(name));
  if (there == text || (!there && text.empty())) return {};
  if (there) HF_CHECK(store.delete_blobs({&name, 1}));
  const storage::Blob blob{name, text};
  return text.empty() ? Result<void>() : store.put_blobs({&blob, 1});
}

Result<Prepared> list_unfit(Trustee::Impl& self, const Caller& caller, const SubjectsWanted& wanted) {
  HF_TRY(const auto active, self.active());
  HF_TRY(const auto index, depositable(self, *active, caller, wanted.collection, "list"));
  const agreement::Collection& collection = active->plan->collections[index];
  HF_TRY(const auto refused, self.store.get_blob(kRefusedBlob));
  const auto none = [] {
    return fail(Code::not_found, "agreement.unfit.none", "",
                "no invalid values were found: none blocked an adoption, and none violates this "
                "collection's 'find-by'");
  };
  agreement::PlanPtr next = active->plan;
  UnfitTest test;
  if (refused) {
    HF_TRY(const Note note, Note::parse(*refused));
    HF_TRY(next, agreement::compile(note.text, [&self](const auto& pack) { return self.find_pack(pack); }));
    if (auto fields = find_retyped(*self.declared(), *next, collection.tag); !fields.empty()) {
      test = [&, fields](const vault::Subject& each) { return is_unfit(*self.vault, each, collection.tag, fields); };
    }
  } else if (std::ranges::any_of(collection.fields, [](const auto& field) { return field.find_by.has_value(); })) {
    test = [&](const vault::Subject& each) { return breaks_find_by(*self.vault, each, collection); };
  } else {
    return none();
  }

  const std::string of = wanted.collection + " unfit " + to_hex(next->hash.view());
  const Key256 key = self.vault->derive_secret("cursor of subjects");
  const std::string cursor = wanted.cursor.substr(kUnfitCursor.size());
  std::optional<LockerId> after;
  if (!cursor.empty()) {
    HF_TRY(const Bytes place, unseal_cursor(key, of, cursor));
    after = LockerId::from(place);
  }
  HF_TRY(const Unfit unfit, find_unfit(self, collection, test, after, wanted.limit));
  if (!refused && !after && !unfit.next && unfit.ids.size() + unfit.unnamed + unfit.restricted == 0) return none();

  Formed out;
  out.payload = R"({"subjects":[)";
  for (const std::string& id : unfit.ids) {
    if (out.payload.back() != '[') out.payload.push_back(',');
    append_json_string(out.payload, id);
  }
  out.payload += R"(],"unnamed":)" + std::to_string(unfit.unnamed);
  out.payload += R"(,"restricted":)" + std::to_string(unfit.restricted);
  if (unfit.next) out.payload += R"(,"next":")" + seal_cursor(key, of, unfit.next->view()) + '"';
  out.payload.push_back('}');

  evidence::SubjectsListed event{wanted.collection, unfit.ids.size(), salt_payload(out), out.payload.size()};
  return Prepared{std::move(out), self.entry(*active, caller.name, std::move(event))};
}

}  // namespace holdfast::trustee
