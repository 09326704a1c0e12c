// Runs the statements of `erase` or `clean-up`, and rolls them back if they remove anybody else.
#pragma once

#include "mirror/source/engine.h"

namespace holdfast::mirror {

/// The erasure of one person. It borrows its members. No error contains an id.
struct SqlErasure {
  Connection& database;
  const Mapping& mapping;
  const Catalogue& catalogue;
  const CollectionMapping& people;
  const std::vector<std::string>& statements;
  const std::string& id;  ///< the app's own, without a prefix
  /// Runs in the transaction, before and after the statements.
  std::function<Result<void>()> precondition = [] { return Result<void>(); };

  /// If a statement cannot be rolled back, each step is committed by itself, so a failure leaves the earlier ones done.
  /// Errors: those of Connection; conflict "mirror.erase.guard".
  Result<void> commit() const;

  // ---- The steps, which a preview uses too. The caller ends the transaction.
  using Snapshot = SourceEngine::Snapshot;
  /// The statements that a rollback undoes. `others` gets the rest.
  Result<std::vector<std::string>> reversible_part(std::vector<std::string>* others = nullptr) const;
  /// It borrows them.
  SqlErasure with(const std::vector<std::string>& other_statements) const {
    return {database, mapping, catalogue, people, other_statements, id, precondition};
  }
  /// Errors: those of require_rollback.
  Result<void> begin(Snapshot snapshot) const;
  Result<void> run_statements() const;
  /// How many other people each table has, in groups by a hash of the id. The groups keep a row that the statements
  /// add, such as a "deleted user", from hiding one that they remove. It needs Snapshot::one.
  using Census = std::map<const CollectionMapping*, std::map<std::int64_t, std::int64_t>>;
  Result<Census> count_others() const;
  /// Errors: conflict "mirror.erase.guard".
  Result<void> check_others(const Census& before) const;
};

/// conflict "mirror.erase.guard".
std::unexpected<Error> harm_to_others(std::int64_t count, const CollectionMapping& people);
/// Errors: invalid "mirror.prerequisites" if a rollback would not undo the statements.
Result<void> require_rollback(Connection& source, std::span<const std::string> statements);
/// Has the database plan the statement, which checks its names and privileges without running it.
Result<void> check_statement(Connection& source, const std::string& statement);

}  // namespace holdfast::mirror
