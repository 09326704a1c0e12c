// What an HTTPS port tells browsers. The gateway sends these headers, and `doctor` and `watch` check them.
#pragma once

#include <string>
#include <vector>

namespace holdfast::agreement {

struct BrowserPolicy {
  std::vector<std::string> hosts;    ///< the port's own names
  std::vector<std::string> origins;  ///< the agreed origins whose party may receive data now
  bool is_report_only = false;
  bool operator==(const BrowserPolicy&) const = default;
};

}  // namespace holdfast::agreement
