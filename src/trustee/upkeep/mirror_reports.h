// What a mirror tells the server about itself, and the trustee's decisions for it.
#pragma once

#include <boost/json/fwd.hpp>
#include <chrono>
#include <map>
#include <mutex>

#include "protocol/mirror.h"
#include "trustee/trustee.h"
#include "trustee/upkeep/doubted_people.h"

namespace holdfast::trustee {

struct MirrorReports {
  struct Confirmation {
    std::uint64_t count = 0;
    std::chrono::steady_clock::time_point expires;
  };

  std::mutex reporting;  ///< One report is applied at a time. It guards the next two members, and changes of `doubted`.
  std::vector<Pseudonym> staged;  ///< from the pages of a list that has not ended
  std::uint64_t staged_ids = 0;
  DoubtedPeople doubted;
  /// Both under `reporting`: the last report of a failure, and the time by which one without any must arrive.
  std::chrono::steady_clock::time_point stopped_at;
  std::optional<std::chrono::steady_clock::time_point> due_at;

  mutable std::mutex mutex;  ///< guards the rest, and is never held during I/O
  std::optional<UnixMillis> reported_at;
  std::map<std::string, std::uint64_t> pauses;
  protocol::MirrorHealth health;
  std::string party, stopped_by;
  bool is_copying = false, is_failing = false, can_erase = true;
  std::uint64_t failing_statement = 0;
  std::map<std::string, Confirmation> confirmations;  ///< by pause; the mirror has not fetched them
  std::optional<protocol::ErasureQuestion> question;  ///< likewise
  std::optional<protocol::ErasureAnswer> answer;      ///< to the last question
  std::uint64_t asked_entry = 0;                      ///< of a question that has no answer yet
  std::chrono::steady_clock::time_point asked_at, answered_at;
};

/// True while the mirror doubts whether this person's id is still theirs. Nothing of them may leave then.
bool is_doubted(const Trustee::Impl& self, const Pseudonym& subject);
bool is_anybody_doubted(const Trustee::Impl& self);
/// refused "subject.withheld".
Result<void> require_not_doubted(const Trustee::Impl& self, const Pseudonym& subject);

/// It is for the trustee alone, because a confined mirror chooses the counts.
void add_mirror_json(boost::json::object& status, const Trustee::Impl& self);
/// The operator can correct the mapping, so it learns whether that can erase, and nothing that counts people.
void add_mapping_json(boost::json::object& status, const Trustee::Impl& self);

/// Adds "mirror-fault" unless the agreement's mirror works: "unreported", "silent", "failing", or the error's code.
void add_mirror_fault(boost::json::object& status, const Trustee::Impl& self, bool with_code);
/// Raises the finding about a mirror whose report is overdue, and ends it once the agreement names none.
void watch_mirror(Trustee::Impl& self);

/// Logs the start or the end of a condition (ledger/governance/conditions.h), unless the log already shows that state.
Result<void> log_condition(Trustee::Impl& self, const std::string& party, std::string_view condition, bool holds);

}  // namespace holdfast::trustee
