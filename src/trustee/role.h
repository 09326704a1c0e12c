#pragma once

#include <boost/asio/thread_pool.hpp>
#include <cstdint>
#include <memory>
#include <variant>

#include "base/result.h"
#include "evidence/subjects/index.h"
#include "trustee/cluster.h"
#include "trustee/files/file_work.h"
#include "trustee/files/own_links.h"
#include "trustee/governance/expiry_watcher.h"
#include "trustee/governance/migrations.h"
#include "trustee/jobs/job_runner.h"
#include "trustee/loops/commit_queue.h"
#include "trustee/read/aggregate_tables.h"
#include "trustee/refusals.h"
#include "trustee/rights/erasure_queue.h"
#include "trustee/upkeep/backups.h"
#include "trustee/upkeep/key_upkeep.h"
#include "trustee/upkeep/mirror_reports.h"
#include "trustee/upkeep/sweeper.h"
#include "trustee/workloads/staff_accounts.h"
#include "trustee/write/subject_turns.h"

namespace holdfast::trustee {

/// What only the server that writes the log has. A single server is a leader without followers. Trustee::open sets the
/// pointers, and each member synchronises itself. A member may use those above it.
struct LeaderRole {
  /// `self` must outlive it, and may still be under construction.
  explicit LeaderRole(Trustee::Impl& self);

  Followers followers;
  SubjectTurns writers;
  MirrorReports mirror;
  mutable OwnLinks own_links;
  std::unique_ptr<evidence::Log> log;
  std::unique_ptr<evidence::subjects::Index> subject_index;
  std::unique_ptr<evidence::Witnesses> witnesses;  ///< null if none is configured
  std::unique_ptr<CommitQueue> commits;
  std::unique_ptr<Refusals> refusals;
  std::unique_ptr<AggregateTables> aggregate_tables;
  std::unique_ptr<JobRunner> job_runner;
  Migrations migrations;
  ExpiryWatcher expiries;
  /// Orders and acknowledgements of notices run here one at a time, and never wait behind other work.
  boost::asio::thread_pool giving_orders{1};
  /// Signs the checkpoints that requests ask for, because a token may take milliseconds or hang.
  boost::asio::thread_pool signing{1};
  ErasureQueue erasures;
  KeyUpkeep key_upkeep;
  Backups backups;
  StaffAccounts staff;
  Sweeper sweeper;
  FileWork files;
  /// Runs the parts of batches at low priority. They outnumber the cores, because a part often waits for a sync.
  boost::asio::thread_pool batch_threads;
};

/// What only a server that follows another's log has.
struct FollowerRole {
  LeaderLink& link;
  std::uint64_t followed = 0;  ///< entries; only the thread that follows the log uses it
};

/// Whether this server leads or follows. The role never changes: a failover opens another Trustee. Asking for the other
/// role's state is a bug and aborts.
class ReplicationRole {
 public:
  static ReplicationRole lead(Trustee::Impl& self) { return {std::in_place_type<LeaderRole>, self}; }
  static ReplicationRole follow(LeaderLink& link) { return {std::in_place_type<FollowerRole>, FollowerRole{link}}; }

  bool is_leader() const { return std::holds_alternative<LeaderRole>(state_); }
  LeaderRole& leader() { return checked(std::get_if<LeaderRole>(&state_)); }
  const LeaderRole& leader() const { return checked(std::get_if<LeaderRole>(&state_)); }
  FollowerRole& follower() { return checked(std::get_if<FollowerRole>(&state_)); }

 private:
  template <class Role, class Argument>
  ReplicationRole(std::in_place_type_t<Role> type, Argument&& argument)
      : state_(type, std::forward<Argument>(argument)) {}

  template <class Role>
  static Role& checked(Role* role_state) {
    HF_ASSERT(role_state != nullptr);
    return *role_state;
  }

  std::variant<LeaderRole, FollowerRole> state_;
};

}  // namespace holdfast::trustee
