#include "vault/records/envelope.h"

#include <algorithm>

#include "base/hash.h"
#include "vault/keys/cipher.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kValueContext = "reference", kFieldsContext = "referencing record";
/// Earlier builds take this for a reference with an unknown policy and fail, so they cannot show an orphan.
constexpr std::string_view kParentMark = "\xff\xff\xff\xff\3";

std::unexpected<Error> malformed_envelope() {
  return fail(Code::corrupt, "vault.envelope.malformed", "", "a record's references are damaged; restore a backup");
}

bool takes_record(const Referenced& referenced) { return referenced.on_erasure != OnErasure::blank; }

/// Nothing if the record outlasts all of its references.
std::optional<Key256> joint_key(const std::vector<Link>& links) {
  std::optional<Key256> out;
  for (const Link& link : links) {
    if (!takes_record(link.stored)) continue;
    Hash next = hmac_sha256(link.secret.view(), out ? out->view() : kFieldsContext);
    out = *Key256::from(next.view());
    wipe(&next, sizeof next);
  }
  return out;
}

}  // namespace

void put_referenced(Bytes& out, const Referenced& referenced) {
  put_u32(out, referenced.field);
  out.push_back(static_cast<char>(referenced.on_erasure));
  out.append(referenced.locker.view()).append(referenced.pseudonym.view());
}

Referenced take_referenced(ByteReader& in) {
  Referenced out;
  out.field = in.u32();
  const std::uint8_t policy = in.u8();
  if (policy > static_cast<std::uint8_t>(OnErasure::keep)) in.fail();
  if (in.ok()) out.on_erasure = static_cast<OnErasure>(policy);
  out.locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
  out.pseudonym = Pseudonym::from(in.take(Pseudonym::kSize)).value_or(Pseudonym());
  return out;
}

void put_parent(Bytes& out, const ParentLink& link) {
  out.append(kParentMark).append(link.locker.view()).append(link.pseudonym.view());
  put_u32(out, link.collection);
  put_sized(out, link.key);
  put_varint(out, static_cast<std::uint64_t>(link.deposited));
  put_varint(out, static_cast<std::uint64_t>(link.held_until));
}

std::optional<ParentLink> take_parent(ByteReader& in) {
  if (ByteReader(in).take(kParentMark.size()) != kParentMark) return std::nullopt;
  in.take(kParentMark.size());
  ParentLink out;
  out.locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
  out.pseudonym = Pseudonym::from(in.take(Pseudonym::kSize)).value_or(Pseudonym());
  out.collection = in.u32();
  out.key = in.sized();
  out.deposited = static_cast<UnixMillis>(in.varint());
  out.held_until = static_cast<UnixMillis>(in.varint());
  return out;
}

Bytes Envelope::encode() const {
  Bytes out;
  put_sized(out, sealed_fields);
  for (const Reference& reference : references) {
    put_referenced(out, reference.target);
    put_sized(out, reference.sealed_value);
  }
  if (parent) put_parent(out, *parent);
  return out;
}

Result<Envelope> Envelope::decode(ByteView encoded) {
  ByteReader in(encoded);
  Envelope out;
  out.sealed_fields = in.sized();
  while (in.ok() && in.left() > 0) {
    out.parent = take_parent(in);
    if (out.parent) break;
    const Referenced target = take_referenced(in);
    out.references.push_back({target, Bytes(in.sized())});
  }
  if (!in.done() || (out.references.empty() && !out.parent)) return malformed_envelope();
  return out;
}

bool OpenedRecord::can_have_children() const {
  return !is_removed && !is_orphan && std::ranges::none_of(links, &Referenced::is_held, &Link::current);
}

std::vector<Referenced> OpenedRecord::referenced() const {
  std::vector<Referenced> out;
  out.reserve(links.size());
  for (const Link& link : links) out.push_back(link.current);
  if (is_orphan && parent) out.push_back(Referenced::lost_parent(parent->held_until));
  return out;
}

Result<void> check_held_references(const OpenedRecord& held, const Record& changed) {
  for (const Link& link : held.links) {
    const Bytes *const before = held.record.find(link.stored.field), *const after = changed.find(link.stored.field);
    if (!link.current.is_held() || (before && after && *before == *after)) continue;
    return fail(
        Code::refused, "vault.hold.reference", "",
        "a legal hold keeps this record because it references a person who was erased, so that reference cannot "
        "be changed or dropped; change other fields, or remove the whole record");
  }
  return {};
}

Result<Bytes> seal_references(const OpenedRecord& opened) {
  Record stored = opened.record;
  Envelope envelope;
  for (const Link& link : opened.links) {
    const auto field = std::ranges::find(stored.values, link.stored.field, &FieldValue::tag);
    HF_ASSERT(field != stored.values.end());
    seal(link.secret, kValueContext, field->value,
         envelope.references.emplace_back(Envelope::Reference{link.stored, {}}).sealed_value);
    stored.values.erase(field);
  }
  Bytes out;
  if (const auto key = joint_key(opened.links)) {
    HF_CHECK(encode_record(stored, out));
    seal(*key, kFieldsContext, out, envelope.sealed_fields);
    wipe(out);
    stored.values.clear();
  }
  envelope.parent = opened.parent;
  if (!opened.links.empty() || opened.parent) stored.set(kEnvelopeTag, envelope.encode());
  HF_CHECK(encode_record(stored, out));
  return out;
}

Result<OpenedRecord> open_references(Record stored, const FollowReference& follow) {
  OpenedRecord out;
  if (!has_envelope(stored)) {
    out.record = std::move(stored);
    return out;
  }
  HF_TRY(const Envelope envelope, Envelope::decode(stored.values.back().value));
  stored.values.pop_back();
  out.parent = envelope.parent;
  std::vector<FieldValue> values;
  for (const Envelope::Reference& reference : envelope.references) {
    HF_TRY(std::optional<Link> link, follow(reference.target));
    if (!link) {
      out.lost.push_back(reference.target);
      out.is_removed = out.is_removed || takes_record(reference.target);
      continue;
    }
    FieldValue& value = values.emplace_back(FieldValue{reference.target.field, {}});
    if (!unseal(link->secret, kValueContext, reference.sealed_value, value.value)) return malformed_envelope();
    out.links.push_back(*std::move(link));
  }
  if (out.is_removed) return out;
  if (const auto key = joint_key(out.links)) {
    Bytes fields;
    if (!unseal(*key, kFieldsContext, envelope.sealed_fields, fields)) return malformed_envelope();
    HF_CHECK(decode_record(fields, stored));
  }
  for (FieldValue& value : values) stored.set(value.tag, std::move(value.value));
  out.record = std::move(stored);
  return out;
}

}  // namespace holdfast::vault
