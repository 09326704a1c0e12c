// The stored form of a record with references.
//
// Such a record has one more field, the envelope. It holds each reference, encrypted under a secret that derives from
// the referenced subject's key. Unless all references are only to be blanked, the other fields are in the envelope too,
// encrypted under all of those secrets together. The whole is then encrypted under the owner's key like any record, so
// that destroying either subject's key makes it unreadable. The envelope of a child also has the link to its parent.
#pragma once

#include <vector>

#include "base/result.h"
#include "base/secret.h"
#include "vault/schema.h"

namespace holdfast::vault {

/// The highest tag, so that the envelope is a record's last field.
inline constexpr FieldTag kEnvelopeTag = 0xffffffff;
inline bool has_envelope(const Record& record) {
  return !record.values.empty() && record.values.back().tag == kEnvelopeTag;
}

struct Envelope {
  struct Reference {
    Referenced target;
    Bytes sealed_value;
  };
  std::vector<Reference> references;
  Bytes sealed_fields;  ///< empty if the fields lie beside the envelope
  std::optional<ParentLink> parent;

  Bytes encode() const;
  /// corrupt "vault.envelope.malformed".
  static Result<Envelope> decode(ByteView encoded);
};

/// Field, policy, locker and pseudonym. The index stores references in this form too.
void put_referenced(Bytes& out, const Referenced& referenced);
Referenced take_referenced(ByteReader& in);
/// A parent follows the references. take_parent reads nothing if a reference comes next.
void put_parent(Bytes& out, const ParentLink& link);
std::optional<ParentLink> take_parent(ByteReader& in);

/// A reference whose secret is known.
struct Link {
  Referenced stored;   ///< with the pseudonym that the subject had when it was written
  Referenced current;  ///< differs if a legal hold has replaced the subject
  Key256 secret;
};

/// A stored record after its references were followed.
struct OpenedRecord {
  Record record;  ///< as it was deposited, without the lost references
  std::vector<Link> links;
  std::vector<Referenced> lost;  ///< references to erased subjects
  bool is_removed = false;       ///< a lost reference took the record with it; `record` is then empty
  std::optional<ParentLink> parent{};
  /// Its parent is gone. Without a legal hold it `is_removed`, but keeps its content and entries until it is deleted,
  /// because a longer `keep` can bring back a parent that has expired.
  bool is_orphan = false;

  bool can_have_children() const;
  std::vector<Referenced> referenced() const;
};

/// `opened.record` in its stored form, encoded. Errors: as encode_record.
Result<Bytes> seal_references(const OpenedRecord& opened);
/// Returns the link to a referenced subject, or nothing if that subject is erased.
using FollowReference = std::function<Result<std::optional<Link>>(const Referenced&)>;
/// Errors: corrupt "vault.envelope.malformed"; those of `follow`.
Result<OpenedRecord> open_references(Record stored, const FollowReference& follow);

/// A legal hold keeps a record only through its reference to the erased person, so `changed` must still have that.
/// refused "vault.hold.reference".
Result<void> check_held_references(const OpenedRecord& held, const Record& changed);

}  // namespace holdfast::vault
