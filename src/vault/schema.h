// What the vault must know of collections that have references, indexes or files.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "vault/lookup.h"

namespace holdfast::vault {

/// What the erasure of a referenced subject does to a record. The numbers are stored.
enum class OnErasure : std::uint8_t { remove = 0, blank = 1, keep = 2 };

/// A field whose value is one type byte and the id of another subject.
struct ReferenceField {
  FieldTag field = 0;
  OnErasure on_erasure = OnErasure::remove;
  std::string name;  ///< for errors
  bool operator==(const ReferenceField&) const = default;
};

/// A subject that a record references.
struct Referenced {
  FieldTag field = 0;
  OnErasure on_erasure = OnErasure::remove;
  LockerId locker;
  Pseudonym pseudonym;  ///< of the subject, or of the legal hold that has replaced them
  /// Unless it is 0, the subject was erased, and a legal hold keeps the reference until then.
  UnixMillis held_until = 0;
  bool is_held() const { return held_until != 0; }
};

/// One part of an index's value.
struct IndexTerm {
  enum class Kind : std::uint8_t { field, key, subject, reference } kind = Kind::field;
  FieldTag field = 0;
  /// Of a field or key: the normalised values under which it is indexed. A list has several.
  std::function<std::vector<Bytes>(ByteView value)> values{};
};

/// An index across subjects, in one direction.
struct RecordIndex {
  std::string name;        ///< "comments.by-video"; two directions share it
  std::string definition;  ///< Everything that determines the entries. When it changes, the index is built again.
  std::vector<IndexTerm> by;
  /// The value that a record is sorted by. Without this function, records are sorted by their deposit time.
  std::function<std::int64_t(const Record&)> sort{};
  bool oldest_first = false;
  bool unique = false;
  Bytes id{};  ///< set by the vault
};

struct CollectionSchema {
  Retention retention;
  std::vector<ReferenceField> references;
  std::vector<RecordIndex> indexes;
};

/// Immutable. A draft that was begun under another schema is stale.
struct Schema {
  std::vector<CollectionSchema> collections;
  /// Null if the collection has no references, indexes or files.
  const CollectionSchema* find(CollectionId collection) const;
};

/// An item of the record index, before it is encrypted.
struct IndexEntry {
  Bytes key, payload;
  bool operator==(const IndexEntry&) const = default;
};

/// The entries that one record has after a draft. There are none if the draft removes it.
struct IndexedRecord {
  CollectionId collection = 0;
  Bytes key;  ///< empty for a collection's only record
  UnixMillis deposited = 0;
  bool is_new = false;  ///< it has no entries in the store yet
  std::vector<IndexEntry> entries;
};

/// A value of a unique index that a draft gives to a record.
struct UniqueClaim {
  const RecordIndex* index = nullptr;
  Bytes record;  ///< its key in Draft::indexed_
};

}  // namespace holdfast::vault
