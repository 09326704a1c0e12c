#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <string>

#include "audit/report/report.h"

namespace holdfast::page {

/// Links a row to the entries of its figure.
using NameSource = std::function<void(boost::json::object& row, const report::Trace& trace)>;

/// The view of the report's section on workloads.
boost::json::object workloads_view(const report::Report& report, const NameSource& name_source);

/// The id of the row of Workloads::endpoints[index] in that section.
std::string endpoint_anchor(std::size_t index);
/// "3 connections, 1.2 MB sent". Says so if a figure is not visible.
std::string traffic_text(const verify::EndpointTraffic& traffic);
/// "2026-11-23 09:00".
std::string minute_text(UnixMillis at);

}  // namespace holdfast::page
