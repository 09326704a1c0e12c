// The output of `holdfast mirror status`.
#pragma once

#include <boost/json/object.hpp>
#include <string>

namespace holdfast::cli {

inline constexpr std::size_t kMirrorLinesShown = 20;

void print_mirror_status(const boost::json::object& status, const std::string& folder);

/// `staff` is that member of the mirror's or the server's status.
void print_administrators(const boost::json::object& staff);

}  // namespace holdfast::cli
