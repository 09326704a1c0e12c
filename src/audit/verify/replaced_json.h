#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "audit/verify/verify.h"

namespace holdfast::verify {

inline boost::json::array replaced_keys_json(const Report& report) {
  boost::json::array out;
  for (const ReplacedKey& each : report.replaced_keys) {
    out.push_back(boost::json::object{{"entry", each.entry}, {"party", each.party}, {"key", each.key}});
  }
  return out;
}

}  // namespace holdfast::verify
