// One record or row comes into custody: evidence first, then the record, then the answer.
#include <algorithm>

#include "base/hash.h"
#include "base/near.h"
#include "disclosure/lookup.h"
#include "disclosure/value.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "trustee/read/view.h"
#include "trustee/write/findable.h"
#include "trustee/write/merge.h"
#include "trustee/write/rows.h"
#include "trustee/write/writes.h"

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
  const auto& from = plan.collections[*found].depositors;
  if (std::find(from.begin(), from.end(), party) == from.end()) {
    return fail(Code::refused, "collection.party", name,
                "the agreement does not name " + caller.name + " in this collection's 'from', so it may not deposit");
  }
  HF_CHECK(self.clock.known());  // its keep would begin at any time
  return *found;
}

}  // namespace

Result<agreement::CollectionIndex> depositable(Trustee::Impl& self, const Active& active, const Caller& caller,
                                               const std::string& name, const char* operation) {
  auto found = find_depositable(self, active, caller, name);
  if (!found) self.refuse(caller, operation, {}, found.error());
  return found;
}

namespace {

/// What a retry must repeat, and what it is then told.
Bytes encode_answer(const Deposit& deposit) {
  Bytes out;
  out.push_back(static_cast<char>(deposit.outcome));
  put_varint(out, deposit.version);
  put_varint(out, deposit.receipt);
  return out;
}

Result<Deposit> decode_answer(ByteView raw) {
  ByteReader reader(raw);
  Deposit out;
  const std::uint8_t outcome = reader.u8();
  out.version = reader.varint();
  out.receipt = reader.varint();
  if (!reader.done() || outcome > static_cast<std::uint8_t>(Deposit::Outcome::removed)) {
    return fail(Code::corrupt, "deposit.answer", "", "the answer kept for this idempotency key is damaged");
  }
  out.outcome = static_cast<Deposit::Outcome>(outcome);
  return out;
}

bool expects_record(const vault::Expect& expect) {
  return expect.kind == vault::Expect::Kind::version || expect.kind == vault::Expect::Kind::present;
}

/// Of a deposit that wants a record to be there.
Error nobody_there() {
  Error out = vault::wrong_version().value();
  out.what =
      "nothing is held on this subject, who may have been erased, and so nothing was deposited; without If-Match it "
      "brings them into custody";
  return out;
}

/// Of a change that says nothing where nothing is held.
Error nothing_to_change(const vault::Expect& expect) {
  if (expects_record(expect)) return nobody_there();
  return {Code::not_found, "vault.record.unknown", "",
          "nothing is held on this subject in this collection, and this gives no field a value"};
}

Task<void> commit(Trustee::Impl& self, vault::Draft draft) {
  Committing committing;
  committing.draft = std::move(draft);
  co_await CommitTurns::pass(*self.role.leader().commits, committing);
  co_return std::move(committing.result);
}

using Change = std::function<Result<Deposit>(vault::Draft&)>;

struct DepositRequest {
  const Active& active;
  std::string party;
  const agreement::Collection& collection;
  std::string subject;
  std::string received;  ///< the record's JSON, for the digest
  std::optional<std::string> idempotency_key;
  vault::Expect expect;
  std::string fingerprint;  ///< what else makes the request this one: key, expected version
  /// What is answered where nothing is held on the subject; nothing: this brings them into custody.
  std::optional<Error> if_unknown = std::nullopt;
  enum class Act : std::uint8_t { deposits, corrects, removes } act = Act::deposits;  ///< as evidence has it
};

evidence::Event event_of(const DepositRequest& request, const Pseudonym& subject) {
  const std::string& collection = request.collection.name;
  switch (request.act) {
    case DepositRequest::Act::deposits:
      break;
    case DepositRequest::Act::corrects:
      return evidence::RecordCorrected{collection, subject, salted(request.received).digest};
    case DepositRequest::Act::removes:
      return evidence::RecordRemoved{collection, subject};
  }
  return evidence::Deposited{collection, subject, 1, 1, salted(request.received).digest};
}

/// Opens the subject if it is there, else makes it on a job thread, since that syncs: unless a
/// record that is there is expected, so that a deposit that is refused leaves nobody in custody.
Task<vault::Subject> open_for_deposit(Trustee::Impl& self, const DepositRequest& request) {
  const bool needs_records = request.if_unknown || expects_record(request.expect);
  const auto open = [&] {
    return needs_records ? self.open_with_records(request.subject) : self.vault->open(request.subject);
  };
  auto opened = co_await self.readers.run(open);
  if (opened || !vault::is_unknown(opened.error())) co_return opened;
  if (request.if_unknown) co_return tl::unexpected<Error>(*request.if_unknown);
  if (expects_record(request.expect)) co_return tl::unexpected<Error>(nobody_there());
  co_return co_await await_job(self.jobs, [&] { return self.vault->open_or_create(request.subject); });
}

/// Drafts the change, puts it on record, commits; again from the start when it was overtaken.
Task<Deposit> deposit(Trustee::Impl& self, DepositRequest request, Change change) {
  const Hash digest =
      sha256({request.collection.name, "\n", request.subject, "\n", request.fingerprint, "\n", request.received});
  const std::string key = request.idempotency_key ? request.party + "\n" + *request.idempotency_key : std::string();
  std::optional<std::uint64_t> receipt;
  std::optional<Pseudonym> recorded;
  for (int tries = 0;; ++tries) {
    // Before the subject is opened, which makes one: a late retry must not bring back who was erased.
    if (!key.empty()) {
      const auto is_erased = [&] { return self.vault->answer_erased(request.subject, key); };
      HF_CO_TRY(const bool erased, co_await self.readers.run(is_erased));
      if (erased) {
        co_return fail(Code::conflict, "idempotency.erased", "Idempotency-Key",
                       "what this request deposited was erased since, and a retry does not bring it back; to deposit "
                       "anew, use a new key");
      }
    }
    auto subject = co_await open_for_deposit(self, request);
    if (!subject) co_return tl::unexpected<Error>(std::move(subject).error());
    const Pseudonym pseudonym = subject->pseudonym();
    std::optional<vault::Draft> draft;
    const auto make_draft = [&]() -> Result<Deposit> {
      // The draft comes first: if a twin of this request commits behind the look for its answer, it is overtaken.
      std::vector<Result<vault::Subject>> one;
      one.push_back(std::move(subject));
      auto drafts = self.vault->begin(std::move(one), {request.collection.tag, request.collection.append_only()});
      HF_TRY(vault::Draft begun, std::move(drafts.front()));
      if (!key.empty()) {
        HF_TRY(const auto known, self.vault->recall(begun.subject(), key));
        if (known && known->request == digest) return decode_answer(known->answer);
        if (known) {
          return fail(Code::conflict, "idempotency.reused", "Idempotency-Key",
                      "this key came with another request before; use a new one");
        }
      }
      return change(draft.emplace(std::move(begun)));
    };
    HF_CO_TRY(Deposit out, co_await self.readers.run(make_draft));
    if (!draft) co_return out;
    if (recorded != pseudonym) {
      evidence::Entry entry = self.entry(request.active, request.party, event_of(request, pseudonym));
      const auto appended = co_await self.append(std::move(entry));
      if (!appended) co_return tl::unexpected<Error>(appended.error());
      receipt = appended->index;
      recorded = pseudonym;
    }
    out.receipt = *receipt;
    if (!key.empty()) HF_CO_CHECK(self.vault->remember(*draft, key, {digest, encode_answer(out)}));
    const auto committed = co_await commit(self, *std::move(draft));
    if (committed) {
      if (out.outcome != Deposit::Outcome::unchanged && self.changes.followed(request.collection.tag)) {
        const auto note = [&] { return self.note_deposit(request.collection, request.subject), true; };
        co_await self.readers.run(note);  // it opens the subject, whose key may have left the cache
      }
      co_return out;
    }
    // Another writer was quicker, or the subject was erased meanwhile and comes back as somebody new.
    const bool overtaken = vault::is_overtaken(committed.error()) || vault::is_erased_since(committed.error());
    if (!overtaken || tries == 8) {
      co_return tl::unexpected<Error>(committed.error());
    }
  }
}

std::string fingerprint(const vault::Expect& expect) {
  return std::to_string(static_cast<int>(expect.kind)) + ":" + std::to_string(expect.version);
}

/// How a single record is written.
struct Writing {
  vault::Expect expect;
  std::optional<PartialView> seen = std::nullopt;  ///< of a whole record: by whom has seen no more than this
  bool merge = false;                              ///< only the fields that are said
  std::vector<KnownVersion> alternatives = {};     ///< the rest of an If-Match list
};

std::string fingerprint(const Writing& writing) {
  std::string out = fingerprint(writing.expect);
  if (writing.seen) out += ":" + std::to_string(writing.seen->agreement) + ":" + writing.seen->flow;
  if (writing.merge) out += ":merge";
  for (const KnownVersion& each : writing.alternatives) {
    out += "," + fingerprint(Writing{vault::Expect::at(each.version), each.view});
  }
  return out;
}

/// Reduces an If-Match list to the tag of the version that is held (RFC 9110, 13.1.1), or else to its first tag. Of two
/// tags for that version, the one of a complete view wins.
Result<Writing> with_matching_tag(const vault::Vault& vault, const vault::Draft& draft,
                                  const agreement::Collection& collection, const Writing& listed) {
  Writing out{listed.expect, listed.seen, listed.merge};
  if (listed.alternatives.empty()) return out;
  const auto held = vault.read(draft, retention_of(collection));
  if (!held && !vault::is_without_record(held.error())) return tl::unexpected<Error>(held.error());
  for (const KnownVersion& each : listed.alternatives) {
    if (!held || each.version != held->version || (out.expect.version == held->version && !out.seen)) continue;
    out.expect = vault::Expect::at(each.version);
    if (!listed.merge) out.seen = each.view;
  }
  return out;
}

/// Puts what was received, or what is held with that merged in, into the draft.
Result<vault::PutOutcome> put_received(const Trustee::Impl& self, vault::Draft& draft, const agreement::Plan& plan,
                                       agreement::CollectionIndex index, const vault::Record& received,
                                       const Writing& writing) {
  const agreement::Collection& collection = plan.collections[index];
  const vault::Retention retention = retention_of(collection);
  if (!writing.merge && !writing.seen) return self.vault->put(draft, retention, received, writing.expect);
  HF_TRY(auto held, held_record(*self.vault, draft, collection));
  if (!writing.merge) {
    // Its version comes first: what was seen may be no more.
    HF_TRY(const auto outcome, self.vault->put(draft, retention, received, writing.expect));
    if (held) HF_CHECK(check_seen(plan, index, *writing.seen, *held));
    return outcome;
  }
  if (!held && !says_anything(received)) return tl::unexpected<Error>(nothing_to_change(writing.expect));
  vault::Record merged = std::move(held).value_or(vault::Record());
  merge(received, merged);
  return self.vault->put(draft, retention, merged, writing.expect);
}

/// One try of put_record or merge_record, under the agreement in force as it begins.
Task<Deposit> put_once(Trustee::Impl& self, const Caller& caller, const std::string& collection_name,
                       const std::string& subject, const std::string& json, const Writing& writing,
                       const std::optional<std::string>& idempotency_key) {
  HF_CO_TRY(const auto active, self.active());
  HF_CO_TRY(const auto index, depositable(self, *active, caller, collection_name));
  const agreement::Collection& collection = active->plan->collections[index];
  if (collection.append_only()) {
    co_return fail(Code::invalid, "collection.append_only", collection.name,
                   "this collection holds many records a subject; append to …/records/{" + *collection.key + "}");
  }
  HF_CO_TRY(const vault::Record received,
            record_from_json(collection, json, writing.merge ? NoValue::told : NoValue::left_out));
  HF_CO_CHECK(check_findable(collection, received));
  DepositRequest request{*active, caller.name,     collection,     subject,
                         json,    idempotency_key, writing.expect, fingerprint(writing)};
  if (writing.merge && !says_anything(received)) request.if_unknown = nothing_to_change(writing.expect);
  const Change put = [&](vault::Draft& draft) -> Result<Deposit> {
    HF_TRY(const Writing matching, with_matching_tag(*self.vault, draft, collection, writing));
    HF_TRY(const auto outcome, put_received(self, draft, *active->plan, index, received, matching));
    return Deposit{static_cast<Deposit::Outcome>(outcome.kind), outcome.version, 0};
  };
  co_return co_await deposit(self, std::move(request), put);
}

Result<void> check_many(const agreement::Collection& collection) {
  if (collection.append_only()) return {};
  return fail(Code::invalid, "collection.single", collection.name,
              "this collection holds one record a subject; PUT it without a key");
}

/// One try of append_row, likewise.
Task<Deposit> append_once(Trustee::Impl& self, const Caller& caller, const std::string& collection_name,
                          const std::string& subject, const std::string& key, const std::string& json,
                          const std::optional<std::string>& idempotency_key, Whom whom) {
  HF_CO_TRY(const auto active, self.active());
  HF_CO_TRY(const auto index, depositable(self, *active, caller, collection_name));
  const agreement::Collection& collection = active->plan->collections[index];
  HF_CO_CHECK(check_many(collection));
  HF_CO_CHECK(check_key(collection, key));
  HF_CO_TRY(vault::Record record, record_from_json(collection, json));
  const vault::Row row{key, std::move(record)};
  DepositRequest request{*active, caller.name, collection, subject, json, idempotency_key, {}, key};
  if (whom == Whom::held) {
    request.fingerprint += "\nheld";
    request.if_unknown = {Code::conflict, "vault.record.version", "",
                          "the subject does not exist or was erased, so nothing was stored (If-Match: *)"};
  }
  const Change append = [&](vault::Draft& draft) -> Result<Deposit> {
    HF_TRY(const auto outcomes, self.vault->append(draft, retention_of(collection), std::span(&row, 1)));
    if (outcomes.front() == vault::AppendOutcome::exists) {
      return fail(Code::conflict, "vault.record.exists", *collection.key,
                  "another record stands under this key, and records of this collection are never replaced");
    }
    const bool added = outcomes.front() == vault::AppendOutcome::appended;
    return Deposit{added ? Deposit::Outcome::created : Deposit::Outcome::unchanged, 0, 0};
  };
  co_return co_await deposit(self, std::move(request), append);
}

/// One try of merge_row, or of remove_row where there is no `json`.
Task<Deposit> change_row_once(Trustee::Impl& self, const Caller& caller, const std::string& collection_name,
                              const std::string& subject, const std::string& key,
                              const std::optional<std::string>& json,
                              const std::optional<std::string>& idempotency_key) {
  HF_CO_TRY(const auto active, self.active());
  HF_CO_TRY(const auto index, depositable(self, *active, caller, collection_name));
  const agreement::Collection& collection = active->plan->collections[index];
  HF_CO_CHECK(check_many(collection));
  HF_CO_CHECK(check_key(collection, key));
  vault::Record said;
  if (json) {
    HF_CO_TRY(said, record_from_json(collection, *json, NoValue::told));
  }
  DepositRequest request{*active, caller.name, collection, subject, json.value_or(""), idempotency_key, {}, key};
  request.fingerprint += json ? "\nmerge" : "\nremove";
  request.act = json ? DepositRequest::Act::corrects : DepositRequest::Act::removes;
  request.if_unknown = {Code::not_found, "vault.record.unknown", "", "nothing is held on this subject"};
  const vault::RowChange row = [&](const vault::Record& held) -> Result<std::optional<vault::Record>> {
    if (!json) return std::optional<vault::Record>();
    std::optional<vault::Record> out = held;
    merge(said, *out);
    return out;
  };
  const Change change = [&](vault::Draft& draft) -> Result<Deposit> {
    HF_TRY(const auto outcome, self.vault->change_row(draft, retention_of(collection), key, row));
    switch (outcome) {
      case vault::RowOutcome::replaced:
        return Deposit{Deposit::Outcome::replaced, 0, 0};
      case vault::RowOutcome::unchanged:
        return Deposit{Deposit::Outcome::unchanged, 0, 0};
      case vault::RowOutcome::removed:
        break;
    }
    return Deposit{Deposit::Outcome::removed, 0, 0};
  };
  co_return co_await deposit(self, std::move(request), change);
}

/// Another agreement came into force between the judgement and the record: nothing was put on record, so it is judged
/// anew by that one.
bool judge_anew(const Result<Deposit>& out, int tries) {
  return !out && ledger::is_of_other_agreement(out.error()) && tries < 3;
}

}  // namespace

Task<Deposit> Writes::put_record(Caller caller, std::string collection, std::string subject, std::string json,
                                 vault::Expect expect, std::optional<std::string> idempotency_key,
                                 std::optional<PartialView> seen, std::vector<KnownVersion> alternatives) {
  const Writing writing{expect, std::move(seen), false, std::move(alternatives)};
  for (int tries = 0;; ++tries) {
    auto out = co_await put_once(*impl_, caller, collection, subject, json, writing, idempotency_key);
    if (!out) impl_->note_taken(caller.name, out.error());
    if (!judge_anew(out, tries)) co_return out;
  }
}

Task<Deposit> Writes::merge_record(Caller caller, std::string collection, std::string subject, std::string json,
                                   vault::Expect expect, std::optional<std::string> idempotency_key,
                                   std::vector<KnownVersion> alternatives) {
  const Writing writing{.expect = expect, .merge = true, .alternatives = std::move(alternatives)};
  for (int tries = 0;; ++tries) {
    auto out = co_await put_once(*impl_, caller, collection, subject, json, writing, idempotency_key);
    if (!out) impl_->note_taken(caller.name, out.error());
    if (!judge_anew(out, tries)) co_return out;
  }
}

Task<Deposit> Writes::append_row(Caller caller, std::string collection, std::string subject, std::string key,
                                 std::string json, std::optional<std::string> idempotency_key, Whom whom) {
  for (int tries = 0;; ++tries) {
    auto out = co_await append_once(*impl_, caller, collection, subject, key, json, idempotency_key, whom);
    if (!judge_anew(out, tries)) co_return out;
  }
}

Task<Deposit> Writes::merge_row(Caller caller, std::string collection, std::string subject, std::string key,
                                std::string json, std::optional<std::string> idempotency_key) {
  const std::optional<std::string> change = std::move(json);
  for (int tries = 0;; ++tries) {
    auto out = co_await change_row_once(*impl_, caller, collection, subject, key, change, idempotency_key);
    if (!judge_anew(out, tries)) co_return out;
  }
}

Task<Deposit> Writes::remove_row(Caller caller, std::string collection, std::string subject, std::string key,
                                 std::optional<std::string> idempotency_key) {
  const std::optional<std::string> nothing;
  for (int tries = 0;; ++tries) {
    auto out = co_await change_row_once(*impl_, caller, collection, subject, key, nothing, idempotency_key);
    if (!judge_anew(out, tries)) co_return out;
  }
}

}  // namespace holdfast::trustee
