// The channels of confined workloads. The gateway cannot see into a connection, so each carries all that its workload
// holds.
#pragma once

#include <string>
#include <vector>

#include "agreement/checks/channels.h"
#include "agreement/checks/spread.h"

namespace holdfast::agreement {

void list_workload_channels(const Plan& plan, std::vector<Channel>& out);
/// Fills Workload::holds. Plan::channels must be complete.
void find_workload_holdings(Plan& plan);
std::vector<Datum> carried_by_workload(const Plan& plan, const Channel& channel);
std::string describe_workload_channel(const Plan& plan, const Channel& channel);
/// Null unless the channel is a browser_origin.
const BrowserOrigin* browser_origin_of(const Plan& plan, const Channel& channel);
/// True for an origin that pages still reach when it has left the list: its port is report-only, or has external links.
bool is_unblockable_origin(const Plan& plan, const Channel& channel);

/// Marks the parties whose data can arrive at a target: by ownership, operation or sharing, or through workloads.
std::vector<bool> upstream_parties(const Plan& plan, const Spread& spread, std::vector<PartyIndex> targets);
/// Adds to the vault's data what only the workloads' snapshots contain.
std::vector<Datum> with_snapshots(const Plan& plan, const Channel& channel, std::vector<Datum> vault);
/// Sentences that continue the description of a backup. Empty without snapshots.
std::string describe_snapshots(const Plan& plan);
/// Adds what to do to the finding that a channel breaks a prohibition or a rule, where removing it would be wrong.
std::string with_advice(const Channel& channel, std::string finding);

}  // namespace holdfast::agreement
