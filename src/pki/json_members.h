// Strict reading of this library's small JSON objects.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/json.h"

namespace holdfast::pki {

/// A member that is missing or of another type reads as empty and fails done(), so a decoder checks once.
class JsonMembers {
 public:
  explicit JsonMembers(std::string_view json) {
    boost::system::error_code wrong;
    boost::json::value parsed = boost::json::parse(json, wrong);
    ok_ = !wrong && parsed.is_object() && json_repeated_member(json).empty();
    if (ok_) members_ = std::move(parsed.get_object());
  }

  bool has(std::string_view name) const { return members_.contains(name); }
  std::string text(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::string);
    return value ? std::string(value->get_string()) : std::string();
  }
  std::int64_t number(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::int64);
    return value ? value->get_int64() : 0;
  }
  bool flag(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::bool_);
    return value && value->get_bool();
  }
  /// True if every read succeeded and no member is left over.
  bool done() const { return ok_ && taken_ == members_.size(); }

 private:
  const boost::json::value* take(std::string_view name, boost::json::kind kind) {
    const boost::json::value* const value = members_.if_contains(name);
    ok_ = ok_ && value && value->kind() == kind;
    ++taken_;
    return ok_ ? value : nullptr;
  }

  boost::json::object members_;
  std::size_t taken_ = 0;
  bool ok_ = false;
};

}  // namespace holdfast::pki
