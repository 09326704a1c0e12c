#include "trustee/write/sync.h"

#include <algorithm>
#include <boost/json.hpp>
#include <mutex>
#include <set>
#include <unordered_set>
#include <utility>

#include "trustee/write/erasure_check.h"
#include "trustee/write/references.h"
#include "trustee/write/writes.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/lifecycle/mirror_generation.h"
#include "vault/records/answers.h"

namespace holdfast::trustee {
namespace {

/// Tells whether a mirror has yet to process a person's erasure. A new pseudonym would bring that person back.
class PendingErasures {
 public:
  PendingErasures(const Trustee::Impl& self, const std::string& party) : self_(self) {
    self.state->ledger([&](const ledger::Ledger& ledger) {
      const ledger::NoticeQueue& notices = ledger.notices().waiting(party);
      for (std::size_t i = 0; i < notices.size(); ++i) pending_.insert(notices[i].subject);
      for (const Pseudonym& who : ledger.erasures_unfinished()) pending_.insert(who);
    });
  }

  /// `known` is the last pseudonym that the mirror had, or null if it has never had one.
  Result<bool> may_concern(const LockerId& locker, const boost::json::value& known) const {
    if (pending_.empty()) return false;
    if (known.is_string()) {
      const auto pseudonym = Pseudonym::from(from_base64url(known.get_string()).value_or(""));
      return pseudonym && pending_.contains(*pseudonym);
    }
    HF_TRY(const auto erasure, self_.vault->lifecycle().last_erasure(locker));
    return erasure.has_value();
  }

 private:
  const Trustee::Impl& self_;
  std::unordered_set<Pseudonym, FixedHasher> pending_;
};

/// Repeats what the mirror's notices have said about these pseudonyms, for a state that is older than they are.
Result<std::string> past_erasures(Trustee::Impl& self, const std::string& mirror,
                                  const boost::json::array& pseudonyms) {
  boost::json::object out;
  for (const boost::json::value& text : pseudonyms) {
    const auto parsed = Pseudonym::from(text.is_string() ? from_base64url(text.get_string()).value_or("") : "");
    if (!parsed) return fail(Code::invalid, "request.sync", "", "each item of the list must be a pseudonym");
    const Pseudonym& who = *parsed;
    const bool was_notified = self.state->ledger([&](const ledger::Ledger& ledger) {
      return ledger.erased(who) &&
             std::ranges::count(ledger.notices().progress(0, who, mirror), mirror, &ledger::NoticeProgress::party) > 0;
    });
    if (!was_notified) continue;
    // Only the entry tells a request from the loss of a key in a restore, which must delete nobody in the app.
    HF_CHECK(self.role.leader().subject_index->search(who, [&](std::uint64_t, ByteView record) {
      const auto entry = evidence::Entry::decode(record);
      const auto* const done = entry ? std::get_if<evidence::ErasureDone>(&entry->event) : nullptr;
      if (done && done->subject == who && !done->cause) out[text.get_string()] = to_rfc3339(entry->at);
    }));
  }
  return boost::json::serialize(out);
}

/// The collections in which the log shows a write of `party` at or after `since`. If too many entries have followed, it
/// names all collections.
Result<std::string> written_since(Trustee::Impl& self, const agreement::Plan& plan, const std::string& party,
                                  UnixMillis since) {
  constexpr std::uint64_t kPageEntries = 1024, kEntriesMax = 1 << 20;
  std::set<std::string> names;
  bool is_complete = false;
  const auto note = [&](std::uint64_t index, ByteView record) -> Result<bool> {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    is_complete = is_complete || index == 0 || entry.at < since;
    if (entry.at < since || entry.party != party) return true;
    if (const auto* const each = std::get_if<evidence::Deposited>(&entry.event); each && each->records > 0)
      names.insert(each->collection);
    if (const auto* const each = std::get_if<evidence::RecordCorrected>(&entry.event)) names.insert(each->collection);
    if (const auto* const each = std::get_if<evidence::RecordRemoved>(&entry.event)) names.insert(each->collection);
    return true;
  };
  const std::uint64_t size = self.log().size();
  for (std::uint64_t end = size; !is_complete && size - end < kEntriesMax; end -= std::min(end, kPageEntries))
    HF_CHECK(self.log().entries(end - std::min(end, kPageEntries), end, note));
  for (const agreement::Collection& collection : plan.collections) {
    if (!is_complete) names.insert(collection.name);
  }
  return boost::json::serialize(boost::json::object{{"written", boost::json::array(names.begin(), names.end())}});
}

/// It grows only by one, because a confined mirror must not choose a number that others can read.
Result<std::string> follow_generation(Trustee::Impl& self, const std::string& mirror, std::int64_t reported) {
  const std::lock_guard one_at_a_time(self.role.leader().mirror.reporting);
  HF_TRY(std::uint64_t generation, vault::mirror_generation(self.store, mirror));
  if (std::cmp_greater(reported, generation)) HF_CHECK(vault::set_mirror_generation(self.store, mirror, ++generation));
  return boost::json::serialize(boost::json::object{{"generation", generation}});
}

/// The mirror asks for an erased id only once it has decided that the app gave it to a new account. It cannot have
/// decided that while the erasure's notice waits. Returns true if any id may be used again.
Result<bool> recreate_returned(Trustee::Impl& self, const std::string& mirror, const std::string& collection,
                               const boost::json::object& people, std::span<const Result<vault::Subject>> subjects) {
  std::optional<PendingErasures> pending;
  std::vector<LockerId> returned;
  auto subject = subjects.begin();
  for (const auto& person : people) {
    if (const auto& opened = *subject++; opened || !vault::is_marked_as_erased(opened.error())) continue;
    if (!pending) pending.emplace(self, mirror);
    const LockerId locker = self.vault->locker_of(person.key());
    HF_TRY(const bool is_pending, pending->may_concern(locker, person.value()));
    if (!is_pending) returned.push_back(locker);
  }
  if (returned.empty()) return false;
  HF_CHECK(allow_recreation(self, mirror, collection, returned));
  return true;
}

Result<std::string> pseudonyms_for_mirror(Trustee::Impl& self, const Caller& caller, const std::string& collection,
                                          const std::string& request) {
  HF_TRY(const auto active, self.active());
  HF_CHECK(depositable(self, *active, caller, collection));
  HF_CHECK(require_mirror(self, *active, caller));
  boost::system::error_code wrong;
  boost::json::value parsed = boost::json::parse(request, wrong);
  if (parsed.is_int64()) return follow_generation(self, caller.name, parsed.get_int64());
  boost::json::object* const people = parsed.if_object();
  const auto since = from_rfc3339(parsed.is_string() ? std::string_view(parsed.get_string()) : "");
  if (!people && !parsed.is_array() && !since)
    return fail(Code::invalid, "request.sync", "", R"(expected JSON such as {"person-1": null})");
  HF_CHECK(self.append_now(caller.name, evidence::Deposited{collection, std::nullopt, 0, 0, salted(request).digest}));
  if (since) return written_since(self, *active->plan, caller.name, *since);
  if (!people) return past_erasures(self, caller.name, parsed.get_array());
  std::vector<std::string_view> ids;
  for (const auto& person : *people) ids.push_back(person.key());
  auto subjects = self.vault->open_or_create(ids);
  HF_TRY(const bool has_recreated, recreate_returned(self, caller.name, collection, *people, subjects));
  if (has_recreated) subjects = self.vault->open_or_create(ids);
  // An erasure is logged before its key is destroyed, so this sees every one that has made room for a new key.
  const PendingErasures pending(self, caller.name);
  auto next = subjects.begin();
  for (auto& person : *people) {
    const Result<vault::Subject>& subject = *next++;
    if (!subject && is_transient(subject.error())) return std::unexpected<Error>(subject.error());
    HF_TRY(const bool is_refused,
           subject && !subject->is_hold() ? pending.may_concern(subject->locker(), person.value()) : true);
    person.value() = nullptr;
    if (!is_refused) person.value() = to_base64url(subject->pseudonym().view());
  }
  return boost::json::serialize(parsed);
}

}  // namespace

Result<void> require_mirror(Trustee::Impl& self, const Active& active, const Caller& caller) {
  if (active.plan->is_mirror(caller.name)) return {};
  auto refusal = fail(Code::refused, "caller.mirror", "",
                      "only the party that the agreement names in subjects.mirrored-by may do this");
  self.refuse(caller, "deposit", {}, refusal.error());
  return refusal;
}

Result<PseudonymText> take_pseudonym(std::string& subject) {
  const auto pseudonym = PseudonymText::from(std::string_view(subject).substr(0, subject.find(' ')));
  if (!pseudonym) return fail(Code::invalid, "record.subject", "subject", "expected a pseudonym, a space and the id");
  subject.erase(0, PseudonymText::kSize + 1);
  HF_CHECK(vault::check_subject_id(subject));
  return *pseudonym;
}

void blank_erased_references(const Trustee::Impl& self, const agreement::Collection& collection, bool is_merge,
                             vault::Record& record) {
  for (const agreement::Field& field : collection.fields) {
    if (field.on_erasure != agreement::OnErasure::blank) continue;
    const std::string_view id = referenced_id(field, record);
    if (!id.empty() && is_missing_person(self, id)) record.set(field.tag, {});
  }
  if (!is_merge) std::erase_if(record.values, [](const vault::FieldValue& field) { return field.value.empty(); });
}

Result<SyncBasis> Writes::sync_basis(const Caller& caller, const std::string& collection) {
  HF_TRY(const auto active, impl_->active());
  HF_CHECK(depositable(*impl_, *active, caller, collection));
  const vault::Vault& vault = *impl_->vault;
  const UnixMillis now = impl_->clock.now();
  return SyncBasis{vault.derive_secret("import state of " + caller.name),
                   vault.lifecycle().erasures(),
                   now,
                   now - std::chrono::milliseconds(vault::kIdempotencyKept).count(),
                   vault.lifecycle().restored_at(),
                   active->plan->version,
                   impl_->state->ledger(
                       [&](const ledger::Ledger& ledger) { return ledger.notices().last_acknowledged(caller.name); })};
}

Task<std::string> Writes::register_subjects(Caller caller, std::string collection, std::string request) {
  const auto work = [&] { return pseudonyms_for_mirror(*impl_, caller, collection, request); };
  co_return co_await await_job(impl_->jobs, work);
}

}  // namespace holdfast::trustee
