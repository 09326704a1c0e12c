#pragma once

#include "agreement/agreement.h"
#include "evidence/log.h"
#include "ledger/ledger.h"

namespace holdfast::trustee {

/// Appends to the log of a store that no server has open, under the same rules as a server. It signs nothing, and
/// needs no key. After an error, it accepts no more entries.
class OfflineLog final : private evidence::Follower {
 public:
  /// Borrows `store`.
  static Result<std::unique_ptr<OfflineLog>> open(storage::Store& store, const std::string& origin);

  const evidence::Log& log() const { return *log_; }
  const ledger::Ledger& ledger() const { return ledger_; }

  /// Appends another copy's entries unchanged, and stores the documents that they name.
  Result<void> import_entries(std::vector<evidence::Entry> entries, const ledger::DocumentReader& source);
  /// Checks a version as adopt() does.
  Result<agreement::PlanPtr> check_version(const Note& version, const VerifierKey& log_key,
                                           const agreement::PackReader& installed) const;
  /// `log_key` is the key with which the server will start. Errors: invalid "agreement.log.other"; conflict
  /// "evidence.gap.wrong"; those of check_quorum and check_offline_adoption.
  Result<void> adopt(const Note& version, const VerifierKey& log_key, const agreement::PackReader& installed);
  /// Errors: invalid "order.gap.none"; conflict "evidence.gap.wrong"; those of Ledger::judge_order.
  Result<void> declare_gap(const Note& order);

 private:
  explicit OfflineLog(storage::Store& store) : store_(store), ledger_(documents()) {}
  ledger::DocumentReader documents();
  agreement::PackReader packs(const agreement::PackReader& installed) const;
  Result<void> require_agreement() const;
  Result<void> check_gap(const agreement::Gap& gap) const;
  Result<void> append(std::vector<evidence::Entry> entries);

  Result<void> admit(const evidence::Entry& entry) const override;
  Result<void> follow(std::uint64_t index, const evidence::Entry& entry) override;
  evidence::FrozenState snapshot() const override { return ledger_.freeze(); }
  Result<void> restore(const evidence::PieceSource& pieces) override;

  storage::Store& store_;
  SystemClock clock_;
  ledger::DocumentReader imported_documents_;
  std::map<std::string, Bytes> unstored_;  ///< documents that the next entry names
  mutable Result<void> admitted_;          ///< the first refusal, which keeps later entries from taking its index
  ledger::Ledger ledger_;
  std::unique_ptr<evidence::Log> log_;
};

}  // namespace holdfast::trustee
