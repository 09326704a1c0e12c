#pragma once

#include <boost/json/object.hpp>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "agreement/plan.h"
#include "base/descriptor.h"
#include "dev/frontend.h"

namespace holdfast::dev {

/// What `dev` prints about a running app.
class DevOutput {
 public:
  explicit DevOutput(Frontend frontend) : frontend_(std::move(frontend)) {}
  /// Prints `text`, or an object with `event` and `members`.
  void tell(const char* event, boost::json::object members, const std::string& text) const;

  void say(const std::string& message) const;
  void say_once(const std::string& message);
  /// Lets say_once repeat its messages.
  void forget() { said_.clear(); }
  void problem(const std::string& message) const;
  void blocked(const std::string& attempt, const agreement::Workload& workload);

  /// Follows the containers' output from the present end of this file.
  void follow(const std::string& path);
  /// Prints all new lines while the app starts. Later they would bury the blocked attempts, so a container's last
  /// lines appear only when it exits.
  void print_containers(bool is_starting);

 private:
  void take_line(const std::string& line, bool is_starting);

  Frontend frontend_;
  std::set<std::string> said_;
  std::string path_, rest_;
  Descriptor file_;
  std::map<std::string, std::deque<std::string>> unprinted_;  ///< by container
};

}  // namespace holdfast::dev
