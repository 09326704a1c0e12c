// Server-side apply refuses a container that repeats an environment name, which `kubectl apply` accepts.
#pragma once

#include <boost/json/value.hpp>
#include <string>

namespace holdfast::workload {

/// Keeps the last entry of each name, as the kubelet does. An earlier entry that a `$(NAME)` refers to stays under
/// another name, so that every value is as before. A list without repeats is returned unchanged.
boost::json::array without_repeated_names(boost::json::array environment);

/// A repeated name whose value depends on whether an optional key exists, which no single entry can express.
/// Empty if there is none.
std::string find_optional_repeat(const boost::json::array& environment);

}  // namespace holdfast::workload
