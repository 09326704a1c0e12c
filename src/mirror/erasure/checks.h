// Ends erasures, whichever side began them: it schedules inspections, and reports their outcomes to the vault.
#pragma once

#include <future>

#include "mirror/erasure/inspection.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

class Checks {
 public:
  Checks(State& state, VaultClient& vault, const Mapping& mapping) : state_(state), vault_(vault), mapping_(mapping) {}

  /// Records a finished inspection, acknowledges what is done, and starts the next. It does not wait for one. The
  /// mirror has applied every change from before `current_at`.
  Result<void> advance(const agreement::PlanPtr& plan, UnixMillis current_at);
  /// Has everything inspected again without the usual delay.
  void hurry();
  /// An open check whose hook has run can continue once the feed has passed this time; 0 if there is none.
  UnixMillis awaited_time();
  /// Gets the start of the last complete poll. Returns true if an erasure waits for another.
  bool note_poll(UnixMillis polled_at);
  /// A sentence for each store that cannot be used.
  const std::vector<std::string>& store_problems() const { return store_problems_; }
  /// True once the stores have been looked at.
  bool has_inspected() const { return has_inspected_; }

 private:
  /// An inspection that is running. One that searches for residue takes long, so another runs beside it.
  struct Running {
    std::future<Inspection> result;
    std::set<std::string> subjects;
    UnixMillis started = 0;
    std::int64_t position = 0;  ///< of the traces
  };

  bool may_search();
  InspectedPerson prepare_person(const State::Row& check, const agreement::Plan& plan);
  Result<void> start(const agreement::PlanPtr& plan, UnixMillis current_at);
  InspectedStore prepare_store(const StoreAddress& store, const std::vector<InspectedPerson>& people);
  void record_store(const StoreAddress& address, const InspectedStore& store, std::int64_t position);
  void record(Running running);
  void record_person(const InspectedPerson& person, UnixMillis started, UnixMillis ended);
  Result<void> finish(const agreement::Plan& plan, UnixMillis current_at);
  Result<void> report_outcomes();

  State& state_;
  VaultClient& vault_;
  const Mapping& mapping_;
  std::vector<std::string> store_problems_;
  bool has_unproven_files_ = true, has_inspected_ = false;
  const UnixMillis created_ = now();
  UnixMillis rests_until_ = 0, stores_due_ = 0, expiry_due_ = 0, polled_at_ = 0;
  UnixMillis search_ms_ = 0, search_rests_until_ = 0;
  Running looking_, searching_;
};

}  // namespace holdfast::mirror
