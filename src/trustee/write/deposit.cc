// Writes to one subject's records: evidence first, then the records, then the response.
#include <algorithm>
#include <set>

#include "agreement/checks/channels.h"
#include "agreement/sections/deposits.h"
#include "base/hash.h"
#include "base/near.h"
#include "trustee/write/erasure_check.h"
#include "trustee/write/record_schema.h"
#include "trustee/write/record_write.h"
#include "vault/keys/cipher.h"
#include "vault/records/answers.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {

namespace {

Result<agreement::CollectionIndex> find_depositable(const Trustee::Impl& self, const Active& active,
                                                    const Caller& caller, const std::string& name) {
  HF_TRY(const auto party, self.party(active, caller));
  const agreement::Plan& plan = *active.plan;
  const auto found = plan.find_collection(name);
  if (!found) {
    std::vector<std::string_view> known;
    for (const agreement::Collection& collection : plan.collections) known.push_back(collection.name);
    return fail(Code::refused, "collection.unknown", name,
                plan.agreement + " version " + std::to_string(plan.version) + " declares no such collection" +
                    did_you_mean(name, known));
  }
  HF_CHECK(agreement::require_depositor(plan, plan.collections[*found], party));
  // Until the vault knows the agreement, it would store a reference unprotected, and free a file that is needed.
  const agreement::Collection& collection = plan.collections[*found];
  if (self.schema_version != plan.version &&
      (collection.has_references() || collection.has_files() || is_parent_or_child(plan, collection))) {
    return fail(Code::unavailable, "agreement.adopting", name, "a new agreement is taking effect; try again", 1);
  }
  HF_CHECK(self.clock.known());  // its keep would begin at any time
  return *found;
}

}  // namespace

std::unexpected<Error> key_reused() {
  return fail(Code::conflict, "idempotency.reused", "Idempotency-Key",
              "this idempotency key was already used for a different request; use a new one");
}

void Trustee::Impl::note_failed_write(const std::string& party, const Error& error, bool is_probe) {
  const bool depends_on_records = error.code == Code::conflict || error.code == Code::not_found ||
                                  error.code == Code::invalid || error.code == Code::refused;
  const auto now = state->active();
  const auto index = now ? now->plan->find_party(party) : std::nullopt;
  if (!depends_on_records || !index) return;
  if (is_probe || vault::is_taken(error) || error.slug == "record.overflow" ||
      agreement::has_other_source(*now->plan, *index))
    role.leader().refusals->note(party, "deposit", {}, {Code::refused, error.slug, error.where, error.what});
}

Result<agreement::CollectionIndex> depositable(Trustee::Impl& self, const Active& active, const Caller& caller,
                                               const std::string& name, const char* operation) {
  auto found = find_depositable(self, active, caller, name);
  if (!found) self.refuse(caller, operation, {}, found.error());
  return found;
}

namespace {

/// A draft is drawn up again at most this often after an import or background work has overtaken it.
constexpr int kRedraftsMax = 8;

/// What a retry is told.
Bytes encode_answer(const Deposit& deposit) {
  Bytes out;
  out.push_back(static_cast<char>(deposit.outcome));
  put_varint(out, deposit.version);
  put_varint(out, deposit.receipt);
  for (const auto& [outcome, version] : deposit.further) {
    out.push_back(static_cast<char>(outcome));
    put_varint(out, version);
  }
  return out;
}

Result<Deposit> decode_answer(ByteView raw) {
  ByteReader reader(raw);
  const auto outcome = [&reader] {
    const std::uint8_t number = reader.u8();
    if (number > static_cast<std::uint8_t>(Deposit::Outcome::removed)) reader.fail();
    return static_cast<Deposit::Outcome>(number);
  };
  Deposit out{outcome(), reader.varint(), reader.varint()};
  while (reader.ok() && reader.left() > 0) {
    const Deposit::Outcome next = outcome();
    out.further.emplace_back(next, reader.varint());
  }
  if (reader.done()) return out;
  return fail(Code::corrupt, "deposit.answer", "", "the response stored for this idempotency key is damaged");
}

Task<void> commit(Trustee::Impl& self, vault::Draft draft) {
  Committing committing;
  committing.draft = std::move(draft);
  co_await CommitTurns::pass(*self.role.leader().commits, committing);
  co_return std::move(committing.result);
}

/// The writes of one request, checked against one agreement.
struct DepositRequest {
  std::shared_ptr<const Active> active;
  std::string party, subject;
  std::string key;  ///< the idempotency key with its party; empty if there is none
  std::vector<RecordWrite> writes;
  Hash digest;  ///< with a key: what a retry must repeat
  bool recreates = false;
};

/// Of several writes, says which one failed.
std::unexpected<Error> of_write(Error error, std::size_t index, std::size_t count) {
  if (count > 1)
    error.what = "write " + std::to_string(index + 1) + " of " + std::to_string(count) +
                 " failed, so none was applied: " + error.what;
  return std::unexpected<Error>(std::move(error));
}

Result<DepositRequest> check_writes(Trustee::Impl& self, const Caller& caller, const std::string& subject,
                                    std::span<const Write> writes, const std::optional<std::string>& idempotency_key) {
  DepositRequest out{nullptr, caller.name, subject, idempotency_key ? caller.name + "\n" + *idempotency_key : "",
                     {},      {}};
  HF_TRY(out.active, self.active());
  for (std::size_t i = 0; i < writes.size(); ++i) {
    auto checked = check_write(self, *out.active, caller, writes[i]);
    if (!checked) return of_write(std::move(checked).error(), i, writes.size());
    // A tag depends on the record's content, so it would confirm that an earlier write had guessed a stored value.
    const auto is_same_record = [&](const Write& earlier) {
      return earlier.collection == writes[i].collection && earlier.key == writes[i].key;
    };
    if (writes[i].precondition.expect.kind == vault::Expect::Kind::version &&
        std::ranges::any_of(writes.first(i), is_same_record)) {
      return of_write(
          {Code::invalid, "request.precondition", "if_match", "an ETag belongs on the first write to a record"}, i,
          writes.size());
    }
    out.writes.push_back(*std::move(checked));
  }
  if (!idempotency_key) return out;
  Sha256 digest;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    if (i > 0) digest.add(ByteView("\0", 1));
    digest.add(writes[i].collection)
        .add("\n")
        .add(subject)
        .add("\n")
        .add(out.writes[i].fingerprint())
        .add("\n")
        .add(writes[i].json);
  }
  out.digest = digest.finish();
  return out;
}

/// Opens the subject if it is there, else makes it on a job thread, since that syncs: unless a
/// record that is there is expected, so that a deposit that is refused leaves nobody in custody.
Task<vault::Subject> open_for_deposit(Trustee::Impl& self, const DepositRequest& request) {
  if (!request.key.empty()) {
    const auto check = [&] { return refuse_erased_retry(self, request.subject, request.key); };
    HF_CO_CHECK(co_await self.readers.run(check));
  }
  const std::optional<Error> if_unknown = request.writes.front().if_unknown();
  const auto open = [&] {
    return if_unknown ? self.open_with_records(request.subject) : self.vault->open(request.subject);
  };
  auto opened = co_await self.readers.run(open);
  if (const std::optional<Pseudonym> owner = request.writes.front().owner()) {
    if (opened ? opened->pseudonym() != owner : vault::is_unknown(opened.error()) && !if_unknown)
      co_return vault::unknown_subject();
  }
  if (opened || !vault::is_unknown(opened.error())) co_return opened;
  if (if_unknown) co_return of_write(*if_unknown, 0, request.writes.size());
  const auto create = [&]() -> Result<vault::Subject> {
    if (request.recreates) {
      const LockerId locker = self.vault->locker_of(request.subject);
      HF_CHECK(allow_recreation(self, request.party, request.writes.front().collection().name, {&locker, 1}));
    }
    return self.vault->open_or_create(request.subject);
  };
  co_return co_await await_job(self.jobs, create);
}

/// `draft` stays empty if the request is a retry, whose stored result is returned.
Result<Deposit> draft_writes(Trustee::Impl& self, const DepositRequest& request, vault::Subject subject,
                             std::optional<vault::Draft>& draft) {
  const vault::CipherScope ciphers;
  // The draft comes first: if a twin of this request commits behind the look for its answer, it is overtaken.
  std::vector<Result<vault::Subject>> one;
  one.emplace_back(std::move(subject));
  const agreement::Collection& first = request.writes.front().collection();
  auto drafts = self.vault->drafts().begin(std::move(one), {first.tag, first.append_only()});
  HF_TRY(vault::Draft begun, std::move(drafts.front()));
  if (!request.key.empty()) {
    HF_TRY(const auto known, self.vault->answers().recall(begun.subject(), request.key));
    if (known && known->request == request.digest) return decode_answer(known->answer);
    if (known) return key_reused();
  }
  Deposit out;
  for (std::size_t i = 0; i < request.writes.size(); ++i) {
    auto applied = apply_write(self, *request.active, request.party, request.writes[i], begun);
    if (!applied) return of_write(std::move(applied).error(), i, request.writes.size());
    if (i == 0) out = *std::move(applied);
    if (i > 0) out.further.emplace_back(applied->outcome, applied->version);
  }
  draft = std::move(begun);
  return out;
}

/// Returns the index of the first write's entry.
Task<std::uint64_t> record_writes(Trustee::Impl& self, const DepositRequest& request, const Pseudonym& subject) {
  std::vector<evidence::Entry> entries;
  entries.reserve(request.writes.size());
  for (const RecordWrite& write : request.writes)
    entries.push_back(self.entry(*request.active, request.party, write.event(subject)));
  if (entries.size() == 1) {
    HF_CO_TRY(const auto appended, co_await self.append(std::move(entries.front())));
    co_return appended.index;
  }
  const auto answers = co_await self.append_many(std::move(entries));
  for (const auto& answer : answers) HF_CO_CHECK(answer);
  co_return answers.front()->index;
}

Async<void> note_changes(Trustee::Impl& self, const DepositRequest& request, const Deposit& result) {
  std::set<const agreement::Collection*> changed;
  for (std::size_t i = 0; i < request.writes.size(); ++i) {
    const agreement::Collection& collection = request.writes[i].collection();
    const Deposit::Outcome outcome = i == 0 ? result.outcome : result.further[i - 1].first;
    if (outcome == Deposit::Outcome::unchanged || !self.changes.followed(collection.tag) ||
        !changed.insert(&collection).second)
      continue;
    const auto note = [&] { return self.note_deposit(collection, request.subject), true; };
    co_await self.readers.run(note);  // it opens the subject, whose key may have left the cache
  }
}

/// Drafts the change, puts it on record, commits; again from the start when it was overtaken.
Task<Deposit> deposit(Trustee::Impl& self, const DepositRequest& request) {
  std::uint64_t receipt = 0;
  std::optional<Pseudonym> recorded;
  for (int tries = 0;; ++tries) {
    HF_CO_TRY(vault::Subject subject, co_await open_for_deposit(self, request));
    const Pseudonym pseudonym = subject.pseudonym();
    std::optional<vault::Draft> draft;
    const auto make_draft = [&] { return draft_writes(self, request, std::move(subject), draft); };
    HF_CO_TRY(Deposit out, co_await self.readers.run(make_draft));
    if (!draft) co_return out;
    // A draft under another agreement's schema must not be committed. The ledger refuses the entries then.
    if (tries > 0 && self.state->active() != request.active) recorded.reset();
    if (recorded != pseudonym) {
      HF_CO_TRY(receipt, co_await record_writes(self, request, pseudonym));
      recorded = pseudonym;
    }
    out.receipt = receipt;
    if (!request.key.empty())
      HF_CO_CHECK(self.vault->answers().remember(*draft, request.key, {request.digest, encode_answer(out)}));
    const auto committed = co_await commit(self, *std::move(draft));
    if (committed && self.changes.followed()) co_await note_changes(self, request, out);
    if (committed) co_return out;
    // Another writer was quicker, or the subject was erased meanwhile and comes back as somebody new.
    const bool overtaken = vault::is_overtaken(committed.error()) || vault::is_erased_since(committed.error());
    if (!overtaken || tries == kRedraftsMax) co_return std::unexpected<Error>(committed.error());
  }
}

}  // namespace

Task<Deposit> Writes::write(Caller caller, std::string subject, std::vector<Write> writes,
                            std::optional<std::string> idempotency_key) {
  if (writes.empty() || writes.size() > kWritesMax) {
    co_return fail(Code::invalid, "request.writes", "writes",
                   "expected 1 to " + std::to_string(kWritesMax) + " writes");
  }
  SubjectTurns::Turn turn;
  for (int tries = 0;; ++tries) {
    HF_CO_TRY(DepositRequest request, check_writes(*impl_, caller, subject, writes, idempotency_key));
    request.recreates = writes.front().recreates;
    SubjectTurns& writers = impl_->role.leader().writers;
    const LockerId locker = impl_->vault->locker_of(subject);
    if (!turn) turn = writers.try_take(locker);
    const auto wait = [&](auto granted) { writers.wait(locker, std::move(granted)); };
    if (!turn) turn = co_await await_callback<SubjectTurns::Turn>(wait);
    auto out = co_await deposit(*impl_, request);
    // If another agreement came into force before the entry was admitted, the request is judged by that one.
    if (!out && ledger::is_of_other_agreement(out.error()) && tries < 3) continue;
    if (!out) impl_->note_failed_write(caller.name, out.error(), writes.size() > 1);
    co_return out;
  }
}

}  // namespace holdfast::trustee
