#pragma once

#include <boost/json/object.hpp>

namespace holdfast::workload {

/// The seccomp filter of every container (OCI runtime-spec, config-linux.md). It is an allow list; other calls fail
/// with ENOSYS, so that libraries fall back to older ones.
boost::json::object seccomp_profile();

}  // namespace holdfast::workload
