// Links records to the subjects that they reference (envelope.h), and follows those links.
#include <algorithm>

#include "base/hash.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

std::unexpected<Error> unknown_reference(const ReferenceField& field) {
  return fail(Code::conflict, "vault.reference.unknown", field.name,
              "no subject has this id, or they were erased, so nothing was changed. A reference never creates a "
              "subject: deposit a record for a new person first, or leave out the reference to an erased one");
}

const Link* find_link(const OpenedRecord* opened, const FieldValue& value) {
  if (!opened || opened->is_removed) return nullptr;
  const Bytes* const held = opened->record.find(value.tag);
  const auto link =
      std::ranges::find_if(opened->links, [&](const Link& each) { return each.stored.field == value.tag; });
  return link != opened->links.end() && held && *held == value.value ? &*link : nullptr;
}

}  // namespace

const CollectionSchema* Schema::find(CollectionId collection) const {
  const auto found = std::ranges::find_if(
      collections, [&](const CollectionSchema& each) { return each.retention.collection == collection; });
  return found == collections.end() ? nullptr : &*found;
}

// Each field has a secret of its own, so that a legal hold can keep one reference and let the others go.
Key256 Vault::Impl::reference_secret(const Subject& target, CollectionId collection, FieldTag field) {
  Bytes purpose = "holdfast vault reference";
  put_u32(purpose, collection);
  put_u32(purpose, field);
  Hash secret = hmac_sha256(target.key_.view(), purpose);
  Key256 out = *Key256::from(secret.view());
  wipe(&secret, sizeof secret);
  return out;
}

Result<std::optional<Link>> Vault::Impl::follow(CollectionId collection, const Referenced& target) const {
  const auto subject = open(target.locker);
  if (!subject && !is_unknown(subject.error())) return std::unexpected<Error>(subject.error());
  // Somebody who returns under the same id has another pseudonym, and inherits no references.
  if (subject && subject->pseudonym() == target.pseudonym) {
    return std::optional(Link{target, target, reference_secret(*subject, collection, target.field)});
  }
  if (target.on_erasure != OnErasure::keep) return std::optional<Link>();
  HF_TRY(auto held, find_hold(target.pseudonym, collection));
  if (!held) return std::optional<Link>();
  for (auto& [field, secret] : held->secrets) {
    if (field != target.field) continue;
    return std::optional(Link{
        target, {field, target.on_erasure, target.locker, held->hold.pseudonym, held->hold.until}, std::move(secret)});
  }
  return std::optional<Link>();
}

Result<OpenedRecord> Vault::Impl::open_stored(CollectionId collection, Record stored,
                                              const ParentLookup& lookup) const {
  HF_TRY(OpenedRecord out,
         open_references(std::move(stored), [&](const Referenced& target) { return follow(collection, target); }));
  if (out.is_removed) return out;
  if (std::optional<ParentLink> link = out.parent) {
    HF_TRY(const bool is_kept, follow_parent(collection, *link, out.referenced(), lookup));
    out.is_removed = !is_kept;
    out.is_orphan = !is_kept || link->held_until != 0;
    out.parent = std::move(link);
  }
  if (out.lost.empty()) return out;
  // A stricter policy applies from its adoption, also to a record that has not been rewritten with it yet.
  const auto now = schema_state.current.load();
  const CollectionSchema* const declared = now ? now->find(collection) : nullptr;
  const auto removes = [&](const ReferenceField& field) {
    return field.on_erasure != OnErasure::blank && std::ranges::count(out.lost, field.field, &Referenced::field) > 0;
  };
  if (declared && std::ranges::any_of(declared->references, removes)) return OpenedRecord{{}, {}, out.lost, true};
  return out;
}

Result<OpenedRecord> Vault::Impl::link_references(Draft& draft, CollectionId collection, Record record,
                                                  const OpenedRecord* before) const {
  const CollectionSchema* const declared = draft.schema_ ? draft.schema_->find(collection) : nullptr;
  const auto fields = declared ? std::span(declared->references) : std::span<const ReferenceField>();
  OpenedRecord out;
  for (const FieldValue& value : record.values) {
    const auto field = std::ranges::find(fields, value.tag, &ReferenceField::field);
    // A reference stays one even if the agreement has dropped its field.
    if (const Link* const earlier = find_link(before, value)) {
      Link& link = out.links.emplace_back(Link{earlier->stored, earlier->current, earlier->secret.copy()});
      if (field != fields.end() && !link.current.is_held())
        link.stored.on_erasure = link.current.on_erasure = field->on_erasure;
      continue;
    }
    if (field == fields.end()) continue;
    const LockerId locker = locker_of(ByteView(value.value).substr(std::min<std::size_t>(1, value.value.size())));
    const auto target = open(locker);
    if (!target && !is_unknown(target.error())) return std::unexpected<Error>(target.error());
    if (!target || target->is_hold() || is_erasing(locker)) return unknown_reference(*field);
    HF_TRY(const storage::Version version, store.version(storage::Shelf::records, locker));
    if (version == 0 && locker != draft.subject().locker()) return unknown_reference(*field);
    const Referenced referenced{value.tag, field->on_erasure, locker, target->pseudonym()};
    out.links.push_back({referenced, referenced, reference_secret(*target, collection, value.tag)});
    draft.targets_.push_back(referenced);
  }
  out.record = std::move(record);
  return out;
}

Result<Bytes> Vault::Impl::prepare_record(Draft& draft, const RecordName& name, Record record,
                                          const OpenedRecord* before, UnixMillis before_deposited) const {
  const CollectionSchema* const declared = draft.schema_ ? draft.schema_->find(name.collection) : nullptr;
  if (declared && declared->check) HF_CHECK(declared->check(record));
  HF_TRY(OpenedRecord after, link_references(draft, name.collection, std::move(record), before));
  HF_TRY(after.parent, link_parent(draft, name, after.record, before));
  HF_TRY(Bytes stored, seal_references(after));
  const bool is_same_record = before && before_deposited == name.deposited;
  const bool had_links = before && (!before->links.empty() || !before->lost.empty() || before->parent);
  const bool had_files = before && record_entries::holds_files(before->record);
  if (after.links.empty() && !had_links && !had_files && !declared) return stored;
  HF_CHECK(note_entries(draft, name, after, before, !is_same_record));
  if (before && !is_same_record) note_removal(draft, {name.collection, name.key, before_deposited});
  return stored;
}

bool Vault::Impl::are_targets_alive(const Draft& draft) const {
  return std::ranges::all_of(draft.targets_, [&](const Referenced& target) {
    if (is_erasing(target.locker)) return false;
    if (draft.subject().erasures_ == finished.erasures) return true;
    const auto subject = open(target.locker);
    return subject && subject->pseudonym() == target.pseudonym;
  });
}

Result<std::optional<OpenedRecord>> Vault::Impl::open_named(const Subject& subject, const ParentLookup& lookup,
                                                            const RecordName& name, std::uint64_t* version) const {
  const Draft* const draft =
      lookup.draft && lookup.draft->subject().locker() == subject.locker() ? lookup.draft : nullptr;
  Record stored;
  if (name.key.empty()) {
    const Bytes item_key = record_item(name.collection);
    HF_TRY(const auto value,
           draft ? load(*draft, item_key) : store.get(storage::Shelf::records, subject.locker(), item_key));
    if (!value) return std::optional<OpenedRecord>();
    HF_TRY(StoredRecord record, stored_record(subject, item_key, *value));
    if (record.deposited != name.deposited) return std::optional<OpenedRecord>();
    if (version) *version = record.version;
    stored = std::move(record.record);
  } else {
    HF_TRY(auto row, locate_row(subject, draft, name.collection, name.key, {name.deposited, name.deposited}));
    if (!row) return std::optional<OpenedRecord>();
    stored = std::move(row->stored);
  }
  HF_TRY(OpenedRecord opened, open_stored(name.collection, std::move(stored), lookup));
  if (version && !name.key.empty())
    *version = Records::row_version(subject, name.collection, name.key, name.deposited, opened.record);
  return std::optional(std::move(opened));
}

Result<std::optional<Subject>> Vault::Impl::open_owner(const LockerId& locker, const Pseudonym& pseudonym) const {
  auto subject = open(locker);
  if (!subject && !is_unknown(subject.error())) return std::unexpected<Error>(subject.error());
  if (!subject || subject->pseudonym() != pseudonym || is_erasing(locker)) return std::optional<Subject>();
  return std::optional(*std::move(subject));
}

}  // namespace holdfast::vault
