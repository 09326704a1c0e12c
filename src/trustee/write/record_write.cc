#include "trustee/write/record_write.h"

#include <algorithm>

#include "importer/ingest/missing_file.h"
#include "importer/ingest/rows.h"
#include "trustee/held.h"
#include "trustee/read/release.h"
#include "trustee/read/view.h"
#include "trustee/upkeep/recovered_rights.h"
#include "trustee/write/findable.h"
#include "trustee/write/increment.h"
#include "trustee/write/merge.h"
#include "trustee/write/record_schema.h"
#include "trustee/write/references.h"
#include "vault/records/drafts.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

using WriteOp = Write::Op;
using Expected = vault::Expect::Kind;

bool expects_record(const vault::Expect& expect) {
  return expect.kind == Expected::version || expect.kind == Expected::present;
}

/// Of a deposit that wants a record to be there.
Error nobody_there() {
  Error out = vault::wrong_version().error();
  out.what =
      "this subject has no records and may have been erased, so nothing was deposited; without If-Match, the request "
      "creates the subject";
  return out;
}

/// Of a change that says nothing where nothing is held.
Error nothing_to_change(const vault::Expect& expect) {
  if (expects_record(expect)) return nobody_there();
  return {Code::not_found, "vault.record.unknown", "",
          "this subject has no record in this collection, and the request sets no field to a value"};
}

std::string fingerprint_of(const vault::Expect& expect, const std::optional<PartialView>& seen) {
  std::string out = std::to_string(static_cast<int>(expect.kind)) + ":" + std::to_string(expect.version);
  return seen ? out + ":" + std::to_string(seen->agreement) + ":" + seen->flow : out;
}

/// Evaluates a precondition (RFC 9110, 13.1.1), and returns what the writer has seen of the record if that was not all.
/// Of two tags for the version that is held, the one of a complete view wins.
Result<std::optional<PartialView>> evaluate(const Precondition& given, const std::optional<vault::StoredRecord>& held,
                                            const RecordWrite::Shown& shown) {
  if (given.expect.kind == Expected::absent && held) {
    return fail(Code::conflict, "vault.record.version", "",
                "a record already exists, and the request required that there be none");
  }
  if (expects_record(given.expect) && !held) {
    return fail(Code::conflict, "vault.record.version", "",
                "the condition requires a record, and there is none; nothing was changed");
  }
  if (given.expect.kind != Expected::version || !held) return given.seen;
  std::vector<KnownVersion> tags = given.alternatives;
  tags.insert(tags.begin(), {given.expect.version, given.seen});
  std::erase_if(tags,
                [&](const KnownVersion& tag) { return tag.version != held->version && !shown.has_tag(tag, *held); });
  if (tags.empty()) return vault::wrong_version();
  const bool has_seen_all = std::ranges::any_of(tags, [](const KnownVersion& tag) { return !tag.view; });
  return has_seen_all ? std::nullopt : tags.back().view;
}

/// A write names a file only by its id, and can do so only to keep the file that the record has in that field.
Result<void> keep_named_files(const agreement::Collection& collection, const std::optional<vault::StoredRecord>& held,
                              vault::Record& record) {
  for (const agreement::Field& field : collection.fields) {
    const Bytes* const named = field.is_file() ? record.find(field.tag) : nullptr;
    if (!named || named->empty()) continue;
    const Bytes* const stored = held ? held->record.find(field.tag) : nullptr;
    const auto file = stored ? StoredFile::decode(*stored) : std::nullopt;
    if (!file || to_hex(file->id.view()) != *named) {
      return fail(Code::conflict, "record.file.other", field.name,
                  "the record does not have this file in this field, so nothing was changed. Read the record again, or "
                  "upload the file");
    }
    record.set(field.tag, *stored);
  }
  return {};
}

Result<vault::Record> attached(const agreement::Collection& collection, const Attachment& attachment) {
  HF_TRY(const agreement::Field* const field, ingest::find_file_field(collection, attachment.field));
  vault::Record out{{{field->tag, attachment.file.encode()}}};
  out.set(ingest::missing_file_tag(*field), {});
  return out;
}

Result<std::optional<vault::StoredRecord>> if_held(Result<vault::StoredRecord> read) {
  if (read) return std::optional(*std::move(read));
  if (vault::is_without_record(read.error())) return std::optional<vault::StoredRecord>();
  return std::unexpected<Error>(std::move(read).error());
}

/// True if a flow of this collection to the writing party leaves out the reference to `person`.
bool is_hidden_from_party(const Trustee::Impl& self, const agreement::Plan& plan, const std::string& party,
                          const agreement::Collection& collection, const vault::Referenced& person) {
  return std::ranges::any_of(plan.flows, [&](const agreement::Flow& flow) {
    const auto is_given = [&](const auto& given) { return &plan.collections[given.collection] == &collection; };
    return plan.parties[flow.to].name == party && std::ranges::any_of(flow.gives, is_given) &&
           (is_withheld(self, person.pseudonym) || !self.state->ledger([&](const ledger::Ledger& ledger) {
             return ledger.may_use(flow, person.pseudonym, true);
           }));
  });
}

}  // namespace

Result<RecordWrite> RecordWrite::check(const agreement::Plan& plan, agreement::CollectionIndex index,
                                       const Write& write) {
  const agreement::Collection& collection = plan.collections[index];
  const bool is_of_row = write.op == WriteOp::create || write.op == WriteOp::remove;
  HF_CHECK(
      ingest::check_addressing(collection, is_of_row && !collection.key ? std::optional<std::string>("") : write.key));
  const Expected expected = write.precondition.expect.kind;
  const bool needs_row = write.key && (write.op == WriteOp::merge || write.op == WriteOp::remove);
  if ((needs_row && expected == Expected::absent) ||
      (write.op == WriteOp::create && (expected == Expected::version || expected == Expected::absent))) {
    return fail(
        Code::invalid, "request.precondition", expected == Expected::absent ? "If-None-Match" : "If-Match",
        "nothing was changed: this condition does not apply to this kind of write; send it without the condition");
  }
  RecordWrite out(plan, index, write);
  if (write.op == WriteOp::remove) return out;
  if (write.attachment) {
    HF_TRY(out.received_, attached(collection, *write.attachment));
    return out;
  }
  HF_TRY(out.received_,
         ingest::record_from_json(collection, write.json,
                                  write.op == WriteOp::merge ? ingest::NoValue::told : ingest::NoValue::left_out));
  HF_CHECK(write.op == WriteOp::increment ? check_increment(collection, out.received_)
                                          : check_findable(collection, out.received_));
  return out;
}

std::string RecordWrite::fingerprint() const {
  const auto& [expect, seen, alternatives] = write_->precondition;
  std::string condition = fingerprint_of(expect, write_->op == WriteOp::put ? seen : std::nullopt);
  if (write_->op == WriteOp::merge) condition += ":merge";
  if (write_->op == WriteOp::increment) condition += ":increment";
  if (write_->op == WriteOp::attach) condition += ":attach";
  for (const KnownVersion& each : alternatives)
    condition += "," + fingerprint_of(vault::Expect::at(each.version), each.view);
  if (!write_->key) return condition;
  if (write_->op == WriteOp::create) return *write_->key + (expect.kind == Expected::present ? "\nheld" : "");
  if (write_->op != WriteOp::merge && write_->op != WriteOp::remove) return *write_->key + "\n" + condition;
  return *write_->key + (write_->op == WriteOp::merge ? "\nmerge" : "\nremove") +
         (expect.kind == Expected::version ? condition : "");
}

std::optional<Error> RecordWrite::if_unknown() const {
  const vault::Expect& expect = write_->precondition.expect;
  if (write_->op == WriteOp::create && expect.kind == Expected::present) {
    return Error{Code::conflict, "vault.record.version", "",
                 "the subject does not exist or was erased, so nothing was stored (If-Match: *)"};
  }
  if (write_->key && (write_->op == WriteOp::merge || write_->op == WriteOp::remove) &&
      expect.kind != Expected::version) {
    return Error{Code::not_found, "vault.record.unknown", "", "this subject has no records"};
  }
  if (write_->op == WriteOp::merge && !says_anything(received_)) return nothing_to_change(expect);
  return expects_record(expect) ? std::optional(nobody_there()) : std::nullopt;
}

std::optional<Pseudonym> RecordWrite::owner() const {
  const std::optional<Attachment>& attachment = write_->attachment;
  return attachment ? std::optional(attachment->owner) : std::nullopt;
}

std::vector<std::string_view> RecordWrite::referenced_ids() const {
  std::vector<std::string_view> out;
  for (const agreement::Field& field : collection().fields) {
    if (const std::string_view id = referenced_id(field, received_); !id.empty()) out.push_back(id);
  }
  return out;
}

Bytes RecordWrite::parent_key() const {
  const std::optional<agreement::Parent>& parent = collection().parent;
  if (!parent) return {};
  return parent->field ? parent_key_in(collection().fields[*parent->field], received_) : write_->key.value_or("");
}

bool RecordWrite::is_deposit() const {
  return write_->op != WriteOp::remove && !(write_->op == WriteOp::merge && write_->key);
}

evidence::Event RecordWrite::event(const Pseudonym& subject) const {
  const std::string& name = collection().name;
  if (is_deposit()) return evidence::Deposited{name, subject, 1, 1, salted(write_->json).digest};
  if (write_->op == WriteOp::remove) return evidence::RecordRemoved{name, subject};
  return evidence::RecordCorrected{name, subject, salted(write_->json).digest};
}

Result<vault::Record> RecordWrite::changed(const std::optional<vault::StoredRecord>& held, const Shown& shown) const {
  if (write_->op == WriteOp::merge && !held && !says_anything(received_))
    return std::unexpected<Error>(nothing_to_change(write_->precondition.expect));
  HF_TRY(const auto seen, evaluate(write_->precondition, held, shown));
  vault::Record received = received_;
  if (write_->op != WriteOp::attach) HF_CHECK(keep_named_files(collection(), held, received));
  if (write_->op == WriteOp::put) {
    if (held && seen) HF_CHECK(check_seen(*plan_, collection_, *seen, held->record));
    vault::Record out = std::move(received);
    if (!held || write_->precondition.expect.kind != Expected::version) return out;
    // The writer has read the record without these references, so leaving them out is no request to remove them.
    for (const vault::Referenced& person : held->referenced) {
      const Bytes* const value = held->record.find(person.field);
      if (value && person.on_erasure == vault::OnErasure::blank && !out.find(person.field) && shown.is_hidden(person))
        out.set(person.field, *value);
    }
    return out;
  }
  vault::Record out = held ? held->record : vault::Record();
  if (write_->op == WriteOp::merge || write_->op == WriteOp::attach) merge(received, out);
  if (write_->op == WriteOp::increment) HF_CHECK(increment(collection(), received_, out));
  return out;
}

Result<Deposit> RecordWrite::create_row(const vault::Vault& vault, vault::Draft& draft, vault::Record record) const {
  const vault::Row row{write_->key.value_or(""), std::move(record)};
  HF_TRY(const auto outcomes, vault.drafts().append(draft, retention_of(collection()), std::span(&row, 1)));
  if (outcomes.front() == vault::AppendOutcome::exists) {
    return fail(Code::conflict, "vault.record.exists", collection().key.value_or(""),
                "a different record already has this key; use PUT to replace it");
  }
  return Deposit{outcomes.front() == vault::AppendOutcome::appended ? Deposit::Outcome::created
                                                                    : Deposit::Outcome::unchanged};
}

Result<Deposit> RecordWrite::apply_to_row(const vault::Vault& vault, vault::Draft& draft, const Shown& shown) const {
  if (write_->op == WriteOp::create) {
    vault::Record record = received_;
    HF_CHECK(keep_named_files(collection(), std::nullopt, record));
    return create_row(vault, draft, std::move(record));
  }
  const vault::Retention retention = retention_of(collection());
  const std::string key = write_->key.value_or("");
  HF_TRY(const auto held, if_held(vault.drafts().read_row(draft, retention, key)));
  if (const auto& attachment = write_->attachment; !held && attachment && attachment->needs_record)
    return fail(Code::conflict, "file.record.removed", "",
                "the record was removed during the upload, so the file was not stored");
  const bool needs_row = write_->op == WriteOp::merge || write_->op == WriteOp::remove;
  if (!held && needs_row) {
    if (write_->precondition.expect.kind == Expected::version) return vault::wrong_version();
    return fail(Code::not_found, "vault.record.unknown", "", "this subject has no record with this key");
  }
  // The writer may mean a new parent with the old key, and would take a success for a visible record.
  if (held && !needs_row &&
      std::ranges::count(held->referenced, vault::Referenced::kParent, &vault::Referenced::field) > 0) {
    return fail(Code::refused, "vault.hold.parent", "",
                "a legal hold keeps the record with this key, whose parent is gone; use a new key, or correct the "
                "record with PATCH");
  }
  HF_TRY(vault::Record record, changed(held, shown));
  if (!held) {
    HF_TRY(Deposit out, create_row(vault, draft, std::move(record)));
    // The row is missing only if background work has overtaken the draft. Its commit then fails, and it is drafted
    // again.
    HF_TRY(const auto created, if_held(vault.drafts().read_row(draft, retention, key)));
    if (created) out.version = created->version;
    return out;
  }
  const auto replacement = write_->op == WriteOp::remove ? std::nullopt : std::optional(record);
  HF_TRY(const auto outcome,
         vault.drafts().change_row(
             draft, retention, key,
             [&](const vault::Record&) -> Result<std::optional<vault::Record>> { return replacement; }));
  if (outcome == vault::RowOutcome::removed) return Deposit{Deposit::Outcome::removed};
  return Deposit{outcome == vault::RowOutcome::replaced ? Deposit::Outcome::replaced : Deposit::Outcome::unchanged,
                 vault::Records::row_version(draft.subject(), retention.collection, key, held->deposited, record)};
}

Result<Deposit> RecordWrite::apply(const vault::Vault& vault, vault::Draft& draft, const Shown& shown) const {
  if (write_->key) return apply_to_row(vault, draft, shown);
  const vault::Retention retention = retention_of(collection());
  const bool is_blind =
      write_->op == WriteOp::put && write_->precondition.expect.kind == Expected::anything && !collection().has_files();
  Result<vault::Record> record;
  if (!is_blind) {
    HF_TRY(const auto held, if_held(vault.drafts().read(draft, retention)));
    record = changed(held, shown);
    HF_CHECK(record);
  }
  HF_TRY(const auto outcome, vault.drafts().put(draft, retention, is_blind ? received_ : *record));
  return Deposit{static_cast<Deposit::Outcome>(outcome.kind), outcome.version};
}

Result<RecordWrite> check_write(Trustee::Impl& self, const Active& active, const Caller& caller, const Write& write) {
  HF_TRY(const auto index, depositable(self, active, caller, write.collection));
  return RecordWrite::check(*active.plan, index, write);
}

Result<Deposit> apply_write(Trustee::Impl& self, const Active& active, const std::string& party,
                            const RecordWrite& write, vault::Draft& draft) {
  const auto is_hidden = [&](const vault::Referenced& person) {
    return is_hidden_from_party(self, *active.plan, party, write.collection(), person);
  };
  const auto has_tag = [&](const KnownVersion& tag, const vault::StoredRecord& held) {
    return is_recipient_version(self, active, write.collection(), held, tag.version, tag.view);
  };
  return write.apply(*self.vault, draft, {std::cref(is_hidden), std::cref(has_tag)});
}

}  // namespace holdfast::trustee
