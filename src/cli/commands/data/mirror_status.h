// The output of `holdfast mirror status`.
#pragma once

#include <boost/json/object.hpp>
#include <string>

namespace holdfast::cli {

inline constexpr std::size_t kMirrorLinesShown = 20;

void print_mirror_status(const boost::json::object& status, const std::string& folder);

}  // namespace holdfast::cli
