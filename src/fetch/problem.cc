#include "fetch/problem.h"

#include <boost/json.hpp>

#include "base/json_access.h"

namespace holdfast::fetch {

Problem read_problem(std::string_view body) {
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(body, wrong);
  return {json_string(parsed, "code"), json_string(parsed, "detail"), json_string(parsed, "where")};
}

}  // namespace holdfast::fetch
