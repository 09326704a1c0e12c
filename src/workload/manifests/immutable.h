// Finds the changes between releases that Kubernetes does not make to an existing object.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::workload {

struct EarlierRelease {
  std::uint32_t version = 0;
  boost::json::array objects;
};

/// Compares each object with the first of `earlier`, newest first, in which it differs. The results are warnings,
/// because the cluster may have refused any of those releases, and the trustee may have deleted an object.
std::vector<std::string> immutable_field_warnings(const boost::json::array& objects,
                                                  const std::vector<EarlierRelease>& earlier);

}  // namespace holdfast::workload
