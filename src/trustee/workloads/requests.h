// What the operations on workloads share.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "protocol/gateway.h"
#include "protocol/message.h"
#include "trustee/impl.h"

namespace holdfast::trustee {

/// A gateway prepares this many of a workload's newest proposals.
inline constexpr std::size_t kProposalsPreparedMax = 8;

inline std::unexpected<Error> malformed_workload_request(const std::string& expected) {
  return fail(Code::invalid, "request.json", "", "expected " + expected);
}

/// Errors: refused "caller.gateway" unless the caller is this workload's gateway.
Result<const agreement::Workload*> own_workload(const agreement::Plan& plan, const Caller& caller,
                                                const std::string& name);

/// Appends an entry of the caller's under the agreement in force, and records a refusal.
Task<std::uint64_t> append_for_workload(Trustee::Impl& self, Caller caller, evidence::Event event);

/// The workload's destinations and then its ports, each with whether it is open at `now`.
std::vector<protocol::Policy::Entry> endpoints_of(const ledger::Ledger& ledger, const agreement::Workload& workload,
                                                  UnixMillis now, const Result<void>& may_release);

}  // namespace holdfast::trustee
