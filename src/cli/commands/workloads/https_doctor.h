// The check of HTTPS ports on the command line.
#pragma once

#include <boost/json/array.hpp>
#include <string>
#include <vector>

#include "audit/watch/check.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"

namespace holdfast::cli {

struct HttpsCheckFlags {
  bool is_wanted = false;
  std::string ca_file;
  std::vector<std::string> connect;
};

/// Declares --https, which it returns, and --connect and --https-ca.
CLI::Option* add_https_check_flags(CLI::App& command, HttpsCheckFlags& flags);
/// Errors: invalid "cli.usage"; those of require_authority.
Result<https_check::Access> https_access(const HttpsCheckFlags& flags);
/// The checks of `holdfast doctor --workload NAME --https`, as its JSON lists them.
Result<boost::json::array> examine_https_ports(const ClientOptions& options, const std::string& name,
                                               const HttpsCheckFlags& flags);

}  // namespace holdfast::cli
