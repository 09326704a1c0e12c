// Finds the deadlines that were missed and made up for between two rounds. The ledger keeps only its present state,
// so this class looks at it while the entries are replayed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "audit/verify/verify.h"
#include "audit/watch/state.h"

namespace holdfast::watch {

class MissedDeadlines final : public verify::Listener {
 public:
  /// Borrows `next`, which hears everything too.
  explicit MissedDeadlines(verify::Listener& next) : next_(next) {}

  void on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) override;
  void on_end(const ledger::Ledger& ledger) override;

  /// Each is marked as resolved. The caller drops those that the ledger still lists.
  std::vector<Finding> found() const;

 private:
  std::vector<Finding> list(const ledger::Ledger& ledger, UnixMillis at);
  void look(const ledger::Ledger& ledger, UnixMillis at);

  verify::Listener& next_;
  UnixMillis looked_at_ = 0;                                     ///< 0 before the first entry
  bool had_unfinished_erasure_ = false;                          ///< at the last look
  std::set<std::string> earlier_;                                ///< the ids that the previous round has seen
  std::map<std::string, std::map<std::string, Finding>> found_;  ///< by kind and id
};

}  // namespace holdfast::watch
