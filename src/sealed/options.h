#pragma once

#include <chrono>

#include "sealed/long_run.h"
#include "sealed/pool.h"

namespace holdfast::sealed {

/// How a server runs sealed modules.
struct Options {
  PoolOptions pool;
  std::chrono::microseconds run_max{20'000};  ///< the real time of one run
  /// Responses leave only at multiples of this interval, so that a run's duration reveals few bits. 0 turns that off.
  std::chrono::microseconds beat{2'000};
  /// A job's worker. It takes the program and the required layers from `pool`.
  LongRunOptions job;
  std::chrono::microseconds job_run_max{std::chrono::hours(1)};  ///< the real time of a job's module
};

}  // namespace holdfast::sealed
