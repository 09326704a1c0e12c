// What the border in the browser assures for a workload's ports, and where it ends.
#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"
#include "analysis/assurances.h"

namespace holdfast::analysis {

bool has_browser_border(const agreement::PublishedPort& port);
/// Each as "port 'web' of workload 'site'".
std::vector<std::string> ports_with_external_links(const agreement::Plan& plan);
/// How the port's terms let data reach any country. Each text continues the port's name: "is report-only, so …".
std::vector<std::string> open_ways(const agreement::PublishedPort& port);
/// Adds an assurance for each HTTPS port that is not report-only.
void add_browser_borders(const agreement::Workload& workload, std::vector<Assurance>& out);
/// Adds what each port leaves to a party's word, also if it has no border.
void add_browser_limits(const agreement::Plan& plan, const agreement::Workload& workload, std::vector<Assurance>& out);
/// Hosts of HTTPS ports that the agreement also gives to another party. Pages may contact a host unchecked.
std::vector<agreement::Finding> find_hosts_of_others(const agreement::Plan& plan);
/// Continues the description of a port: ", HTTPS for git.example". Empty for a plain port.
std::string https_text(const agreement::PublishedPort& port);

}  // namespace holdfast::analysis
