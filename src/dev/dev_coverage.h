// Tells the developer which tables of the running app exports and erasures cover, while they try the app.
#pragma once

#include <chrono>
#include <future>
#include <map>
#include <set>

#include "agreement/plan.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::mirror {
struct Mapping;
}

namespace holdfast::dev {

/// The tables of the collections, and the joined ones that give them fields.
std::set<std::string> copied_tables(const mirror::Mapping& mapping);

/// `url` is one that `dev` prints, and so has a path and a query.
std::string with_database(std::string url, const std::string& database);

class DevCoverage {
 public:
  /// Returns the lines of a look that has finished, and starts the next when it is due. It does not wait, and only
  /// reads the databases. `databases` has their URLs, by container.
  std::vector<std::string> step(const std::map<std::string, std::string>& databases, const sealed::WorkloadSpec& spec,
                                const agreement::PlanPtr& plan);
  /// The thread cannot be interrupted, so the process must then end without waiting for it.
  bool is_looking() const { return looking_.valid(); }

 private:
  std::future<std::vector<std::string>> looking_;
  std::chrono::steady_clock::time_point begun_, due_;
};

}  // namespace holdfast::dev
