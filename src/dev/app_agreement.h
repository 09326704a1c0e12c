// The agreement that `dev` drafts for a Compose app, and how a trial serves its real host.
#pragma once

#include <string>

#include "agreement/plan.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::dev {

/// What a Compose project cannot tell. Each value is valid in an agreement. An empty one is not known yet.
struct AppAnswers {
  struct Party {
    std::string name, country{};
  };
  std::string country{}, host{};
  Party company{"company"}, trustee{"custodian"}, overseer{"auditor"}, mailer{"mailer"};
  std::string relay_host{};
  std::uint16_t relay_port = 0;
  bool has_escrow = false;
};

std::string draft_app_agreement(const std::string& name, std::uint64_t port, const AppAnswers& answers);

/// Adds WORKLOAD.localhost to each workload's first HTTPS port for subjects, unless that has a local host.
std::string with_local_hosts(std::string document, const agreement::Plan& plan);

/// Replaces the site's real host by the local one in the containers' variables, or the app would send the developer's
/// browser to the live site. It leaves a host that `hosts_file` has, or that is also a destination. Returns a sentence
/// about the change, or nothing.
std::string use_local_host(sealed::WorkloadSpec& spec, const agreement::Workload& declared,
                           const std::string& hosts_file);

}  // namespace holdfast::dev
