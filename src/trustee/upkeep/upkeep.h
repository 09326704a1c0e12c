#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "protocol/mirror.h"
#include "trustee/loops/task.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// Administration of the server and of its mirror.
class Upkeep {
 public:
  explicit Upkeep(Trustee::Impl& impl) : impl_(&impl) {}

  /// Trustee only. Returns how many data keys were rewrapped. With `discards_old`, all earlier root keys are
  /// destroyed, and the backups that need them no longer open.
  Task<std::uint64_t> rotate_root_key(Caller caller, bool discards_old = false);
  /// Trustee only: a consistent copy, keys apart.
  Task<void> backup(Caller caller, std::string directory, std::string keys_directory);
  /// Trustee only: Backups::rotate.
  Task<std::string> rotate_backups(Caller caller, bool only_if_due, const std::atomic<bool>& stop);
  /// Trustee only: Backups::take_to_place.
  Task<std::string> back_up_to_place(Caller caller, const std::atomic<bool>& stop);
  /// Empty without an agreement.
  std::string trustee_name() const;
  /// Trustee only: the machine's clock is right, and whatever was refused or kept for its sake goes on by it. `said`:
  /// the time that whoever confirms was shown. Answers the index of its entry. conflict "clock.other" when the clock
  /// shows another by now.
  Task<std::uint64_t> confirm_clock(Caller caller, UnixMillis said);
  /// Trustee only: flows stop withholding the people who were not in a recovered backup. Returns the index of its
  /// entry, or nothing if nobody was withheld.
  Task<std::optional<std::uint64_t>> settle_recovery(Caller caller);

  /// For the party in `mirrored-by`. Both texts are JSON (reportMirror in docs/openapi.yaml).
  Task<std::string> take_mirror_report(Caller caller, std::string text);
  /// Likewise (reportRights).
  Task<std::string> take_rights_report(Caller caller, std::string text);
  /// Trustee only: the mirror gets it with its next report, and the status then has the answer. Returns its entry.
  Task<std::uint64_t> ask_mirror(Caller caller, protocol::ErasureQuestion question);
  /// Trustee only: the mirror gets this with its next report. Returns the index of its entry. conflict "mirror.pause".
  Task<std::uint64_t> confirm_mirror_pause(Caller caller, std::string pause, std::uint64_t count);

 private:
  Trustee::Impl* impl_;
};

}  // namespace holdfast::trustee
