// What the vault must know of collections that have references, indexes or files.
#pragma once

#include <functional>
#include <memory>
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

/// The record that a child belongs to. A parent that is created again has another deposit time.
struct ParentLink {
  LockerId locker;
  Pseudonym pseudonym;
  CollectionId collection = 0;
  Bytes key;
  UnixMillis deposited = 0;
  /// Unless it is 0, the parent is gone, and a legal hold keeps the child until then.
  UnixMillis held_until = 0;
  bool operator==(const ParentLink&) const = default;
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

  /// No field has this tag.
  static constexpr FieldTag kParent = 0xffffffff;
  /// Stands for the lost parent of a record that a legal hold keeps. It names nobody.
  static Referenced lost_parent(UnixMillis until) { return {kParent, OnErasure::blank, {}, {}, until}; }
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
  /// Of a search index: the record's distinct terms, sorted. Each is one more part of a value.
  std::function<std::vector<Bytes>(const Record&)> words{};
  Bytes id{};  ///< set by the vault
};

/// How a collection's records name their parents. The schema has the parents' collection too.
struct ParentRule {
  CollectionId collection = 0;
  std::string key_index;  ///< the parents' unique index by key; empty: a parent has its child's subject
  /// The parent's key, from the child's key and content. Empty if the child names none.
  std::function<Bytes(ByteView key, const Record&)> key_of;
  std::string name, definition;             ///< as of RecordIndex
  std::string collection_name, field_name;  ///< for errors
  Bytes id{};                               ///< set by the vault
};

struct CollectionSchema {
  Retention retention;
  std::vector<ReferenceField> references;
  std::vector<RecordIndex> indexes;
  std::shared_ptr<ParentRule> parent{};
  std::chrono::milliseconds hold{0};  ///< how long a legal hold keeps a child after its parent
  /// Its error refuses a record that a draft would store.
  std::function<Result<void>(const Record&)> check{};
};

/// Immutable. A draft that was begun under another schema is stale.
struct Schema {
  std::vector<CollectionSchema> collections;
  /// Called by a commit that leaves work for Queries::maintain_records. It must not call the vault.
  std::function<void()> on_orphans{};
  bool has_children(CollectionId collection) const;
  /// Null if the collection has no references, indexes, files, parent, children or check.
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
  bool ends_children = false;  ///< it is a parent, and the draft removes it or puts it under a legal hold
};

/// A value of a unique index that a draft gives to a record.
struct UniqueClaim {
  const RecordIndex* index = nullptr;
  Bytes record;  ///< its key in Draft::indexed_
};

}  // namespace holdfast::vault
