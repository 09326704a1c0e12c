// Both ends of the link between `holdfast dev` and its `workload run`.
#pragma once

#include <boost/json/value.hpp>
#include <memory>

#include "base/descriptor.h"
#include "dev/own_process.h"
#include "workdir/client.h"
#include "workload/gateway/options.h"

namespace holdfast::dev {

/// The value of `workload run --dev`.
std::string encode_dev_settings(const std::vector<workload::DevAccess::Forward>& forwards);
/// Makes `workload run` print {blocked} and {status} objects, unless `settings` is empty.
/// Errors: invalid "cli.usage" unless the server has the log of a `dev`; the client's.
Result<workload::DevAccess> open_dev_access(const std::string& settings, const ClientOptions& options,
                                            void (*print)(std::string_view));

/// Returns the complete lines that have arrived, without blocking. `rest` keeps an incomplete one.
std::vector<std::string> read_new_lines(const Descriptor& file, std::string& rest);

/// A running `workload run --json`. The destructor stops it, and waits.
class DevGateway {
 public:
  /// Errors: unavailable "cli.process", "workload.system".
  static Result<std::unique_ptr<DevGateway>> start(const std::vector<std::string>& words);
  DevGateway(OwnProcess process, Descriptor pipe) : process_(std::move(process)), pipe_(std::move(pipe)) {}
  ~DevGateway();

  /// What it has printed since the last call. Plain text becomes {message}.
  std::vector<boost::json::value> read_events();
  /// Nothing while it runs.
  std::optional<int> exit_code(int wait_ms = 0);

 private:
  OwnProcess process_;
  Descriptor pipe_;
  std::string rest_;
};

}  // namespace holdfast::dev
