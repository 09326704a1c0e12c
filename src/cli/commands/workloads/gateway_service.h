// What a site needs on the trustee's machine besides the server. `workload run` and `takeover` set it up.
#pragma once

#include "cli/commands/custody/site_review.h"
#include "cli/frame/setup.h"

namespace holdfast::cli {

struct GatewayServiceOptions {
  bool is_wanted = false, is_confirmed = false;
  server::MailConfig mail;
};
/// Adds --yes, and the options for the mail of My data.
void add_gateway_service_options(CLI::App& command, GatewayServiceOptions& options);

/// Turns on the agreement's mailed codes, and asks for the login. Returns true if the server must restart.
Result<bool> add_sign_in_mail(Setup& setup, const succession::Site& site, server::MailConfig mail);
/// `holdfast.yaml` with `mail` under `console`. Errors: invalid "config.value" if it has no place for that.
Result<std::string> with_console_mail(std::string config, const server::MailConfig& mail);

/// The gateway's certificate, programs and unit. With `keeps_options`, those that it has already stay.
/// `load` is the option that loads a pack.
Result<void> add_site_gateway(Setup& setup, succession::Site site, const agreement::Workload& workload,
                              bool keeps_options, const std::string& load = {});

/// holdfast workload run --service. The unit gets the other options that `command` was given.
Result<int> run_as_service(const CLI::App& command, const std::string& name, const ClientOptions& client,
                           const SiteFlags& flags, const GatewayServiceOptions& options);

}  // namespace holdfast::cli
