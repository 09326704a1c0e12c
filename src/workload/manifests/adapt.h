// Adapts rendered manifests to a confined cluster. It runs on the operator's machine, before anything is signed.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

namespace holdfast::workload {

/// Moves the objects to the workload's namespace, turns LoadBalancer and NodePort Services into ClusterIP ones, and
/// turns off API tokens. Returns notices about the changes.
std::vector<std::string> adapt_objects(boost::json::array& objects, const std::string& workload);

}  // namespace holdfast::workload
