#pragma once

#include <atomic>
#include <mutex>

#include "trustee/backup/state.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// Takes backups, and reports on them. Thread-safe.
class Backups {
 public:
  explicit Backups(Trustee::Impl& self);
  ~Backups();

  /// Starts the threads that keep the backup place current, if there is one. join() ends them.
  void start();
  void join();
  /// Takes a backup to the place now. Returns JSON (`backup` in docs/openapi.yaml).
  Result<std::string> take_to_place(const std::atomic<bool>& stop);
  /// The place gets a backup soon.
  void note_snapshot();

  /// Requires an agreement.
  Result<void> load();
  /// From now on, a missing backup becomes overdue, unless the timer is off. Requires an agreement.
  void expect();
  /// Copies the store, and checks the copy.
  Result<void> take_manual(const std::string& directory, const std::string& keys_directory);
  /// One run of the timer. Returns JSON (`backup` in docs/openapi.yaml). `stop` ends a check early.
  Result<std::string> rotate(bool only_if_due, const std::atomic<bool>& stop);
  /// Saves a changed state, and logs whether backups are overdue. The next call repeats what fails, as on a full disk.
  void record();

  void add_status(boost::json::object& out, bool is_trustee) const;
  void add_statistics(std::vector<std::pair<std::string, std::uint64_t>>& out) const;

 private:
  class Rotation;  ///< backup_rotation.cc
  class Place;     ///< place_backups.h

  Result<void> copy(const std::string& directory, const std::string& keys_directory);
  /// The same after a restore and on all servers of a cluster, but not for a successor.
  std::string series() const;
  /// With the retention that applies at present.
  backups::State state() const;
  void change(const std::function<void(backups::State&)>& edit);

  Trustee::Impl& self_;
  mutable std::mutex mutex_;  ///< guards state_
  backups::State state_;
  std::mutex recording_;  ///< guards saved_, and is taken before mutex_
  backups::State saved_;
  std::unique_ptr<Place> place_;  ///< null without a place
};

}  // namespace holdfast::trustee
