// The order of keys means nothing to Kubernetes, but a pod's template label is a hash of the text.
#pragma once

#include <boost/json/value.hpp>

namespace holdfast::workload {

boost::json::value with_sorted_keys(boost::json::value value);

/// Sorts the keys in each part that decides whether a pod is replaced. A part that is unchanged since `in_force` keeps
/// its order from there instead, because 0.5.0 did not sort. No value changes.
void settle_key_order(boost::json::array& objects, const boost::json::array& in_force);

}  // namespace holdfast::workload
