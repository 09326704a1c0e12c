#pragma once

#include <boost/json/object.hpp>

#include "audit/report/report.h"

namespace holdfast::page {

/// The view of the report's section on the administrators of apps. Empty if the period has nothing for it.
boost::json::object staff_view(const report::Report& report);

}  // namespace holdfast::page
