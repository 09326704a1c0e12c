// The parts of `holdfast staff` that other orders do not share.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "cli/frame/command.h"
#include "ledger/governance/order.h"

namespace holdfast::cli {

/// Makes a staff key and its party the target of `order`. `given` is the public key, a file with it, or the id of a key
/// in `standing`, the response of GET /v1/orders, which may be null.
Result<void> set_staff_key(const std::string& given, const boost::json::object* standing, ledger::Order& order);

void add_staff_list(CLI::App& group, Session& session);

}  // namespace holdfast::cli
