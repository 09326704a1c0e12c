#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/rados/parts.h"
#include "storage/rados/splitter.h"

namespace holdfast::storage {

/// Ordered maps of any size: lockers, listings and folders of names. Writers change only a map's main object. The
/// Splitter moves items from there into parts, and readers see both as one map. Thread-safe.
class Maps {
 public:
  struct Query {
    std::string object;
    std::optional<std::vector<Bytes>> keys = {};  ///< these items; nothing: a page
    Bytes after = {}, prefix = {};
    std::uint64_t count = 0;
  };
  struct Page {
    bool exists = false;
    std::string state, token;   ///< attributes of the main object, no newer than the items
    std::vector<Item> items;    ///< in key order
    std::optional<Bytes> next;  ///< the `after` of the next page; a page may be empty and still have one
  };
  using KeysByObject = std::map<std::string, std::vector<Bytes>>;
  /// The attribute that Page::state reports.
  static constexpr char kState[] = "state";

  /// Borrows both.
  Maps(Cluster& cluster, Splitter& splitter) : cluster_(cluster), splitter_(splitter) {}

  /// One result per query, with many reads in flight.
  std::vector<Result<Page>> read(std::span<const Query> queries) const;
  Result<Page> read(const Query& query) const { return std::move(read({&query, 1}).front()); }

  /// For maps whose values are empty. Neither is atomic across objects.
  Result<void> insert(const KeysByObject& keys);
  Result<void> erase(const KeysByObject& keys);
  /// Adds the deletion of `keys` to a write, which then fails as a lost race unless the object has this token.
  static void add_deletes(Write& write, const std::string& token, std::span<const Bytes> keys);

 private:
  struct PartRead;
  void read_window(std::span<const Query> queries, std::vector<Result<Page>>& out) const;
  Result<void> start(PartRead& read) const;
  Result<bool> finish(PartRead& read) const;
  /// Nothing: the directory is gone.
  Result<std::optional<Part>> part_of(const std::string& token, const Bytes& key, bool may_be_cached) const;

  Cluster& cluster_;
  Splitter& splitter_;
  mutable std::mutex parts_mutex_;
  /// By token and directory key. A part's range never changes, so an entry is valid while its object exists.
  mutable std::map<Bytes, Part> parts_;
};

}  // namespace holdfast::storage
