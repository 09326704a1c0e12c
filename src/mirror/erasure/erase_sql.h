// Runs the statements of `erase` or `clean-up`, and rolls them back if they remove anybody else.
#pragma once

#include <set>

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
  /// The sorted hashes of the other people's ids in each table. With a count, a row that the statements add, such as a
  /// "deleted user", could hide one that they remove. It needs Snapshot::one, and leaves out the ids in `companions`.
  using Census = std::map<const CollectionMapping*, std::vector<std::size_t>>;
  Result<Census> list_others(const std::set<std::string_view>& companions = {}) const;
  /// Errors: conflict "mirror.erase.guard".
  Result<void> check_others(const Census& before, const std::set<std::string_view>& companions = {}) const;
};

/// Commits erasures that differ only in their id and precondition, and returns a result for each. Several share a
/// transaction and its census, but an error is always that of the person's own transaction. If a statement cannot be
/// rolled back, each step is committed by itself, so a failure leaves the earlier ones done.
/// Errors: those of Connection; conflict "mirror.erase.guard".
std::vector<Result<void>> commit_erasures(std::span<const SqlErasure> erasures);

/// conflict "mirror.erase.guard".
std::unexpected<Error> harm_to_others(std::int64_t count, const CollectionMapping& people);
/// Errors: invalid "mirror.prerequisites" if a rollback would not undo the statements.
Result<void> require_rollback(Connection& source, std::span<const std::string> statements);
/// Has the database plan the statement, which checks its names and privileges without running it.
Result<void> check_statement(Connection& source, const std::string& statement);

}  // namespace holdfast::mirror
