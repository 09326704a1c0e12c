// Reads and changes who is an administrator of the app, by the mapping's `staff`.
#pragma once

#include <map>

#include "mirror/source/engine.h"

namespace holdfast::mirror {

/// The server takes no longer list. The rest is read once these have lost their rights.
inline constexpr std::size_t kAdministratorsMax = 1000;

/// One connection. No error contains an id. Not thread-safe.
class Administrators {
 public:
  struct List {
    std::map<std::string, const CollectionMapping*> holders;  ///< by subject id
    bool has_more = false;
  };

  /// `mapping` must outlive the result.
  static Result<Administrators> connect(const Mapping& mapping);

  /// It ignores `where` and `deleted-when`, because an account that the mirror does not copy can have rights too.
  Result<List> read();
  /// Changes whenever a transaction that wrote has ended.
  Result<std::string> version();
  /// Has the database plan the statements of `grant` or `revoke`.
  Result<void> check(bool of_grant);
  /// Rolls back unless exactly this person gains rights. Errors: those of Connection; conflict "mirror.staff".
  Result<void> grant(const std::string& subject);
  Result<void> revoke(const std::string& subject, const CollectionMapping& people);

 private:
  Administrators(const Mapping& mapping, Connection database) : mapping_(&mapping), database_(std::move(database)) {}
  Result<void> transact(SourceEngine::Snapshot snapshot, const std::function<Result<void>()>& work);
  const SourceEngine& engine() const { return engine_of(database_); }
  Result<bool> has_account(const CollectionMapping& people, const std::string& id);

  const Mapping* mapping_;
  Connection database_;
  Catalogue catalogue_;
};

}  // namespace holdfast::mirror
