#pragma once

#include <functional>
#include <string>

#include "base/result.h"

namespace holdfast::dev {

/// Where the server of a trial keeps its files and listens.
struct Places {
  std::string dir, trustee = "trustee";
  std::string listen = "127.0.0.1:8443", evidence_listen = "127.0.0.1:8480", console_listen = "127.0.0.1:8490";
};

/// What a trial needs from the command line. Any thread may call `print` and `warn`, which each take one line.
struct Frontend {
  bool as_json = false;
  bool may_ask = false;  ///< A person is at the terminal.
  std::function<void(std::string_view)> print{}, warn{};
  /// Both as `holdfast init` does.
  std::function<Result<void>(const Places&)> make_workdir{};
  std::function<std::string(const Places&)> configuration_of{};
};

}  // namespace holdfast::dev
