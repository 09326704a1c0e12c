#include "cli/commands/orders/staff.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <memory>
#include <vector>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/orders/order_counter.h"
#include "cli/evidence/evidence_place.h"
#include "ledger/governance/delegations.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

std::string staff_line(const json::value& staff) {
  std::vector<std::string> powers;
  for (const json::value& power : json_items(staff, "powers")) powers.push_back(json_string(power));
  const std::string name = json_string(staff, "name");
  return to_plain(fmt::format("{}{}: {}, until {}", ledger::short_key(json_string(staff, "key")),
                              name.empty() ? "" : " (" + name + ")", fmt::join(powers, ", "),
                              json_string(staff, "until")));
}

Result<int> list_staff(const CounterOptions& options, bool as_json) {
  HF_TRY(Counter counter, Counter::find(options));
  HF_TRY(const json::object standing, counter.standing());
  json::array staff = json_items(standing, "staff");
  for (json::value& each : staff) {
    if (!each.is_object() || options.as.empty() || json_string(each, "party") != options.as) continue;
    HF_TRY(const json::object part, counter.private_part(json_count(each, "receipt")));
    for (const json::value& name : json_items(part, "staff")) each.get_object()["name"] = name;
  }
  if (as_json) {
    print_json(json::object{{"staff", std::move(staff)}});
    return exit_ok;
  }
  if (staff.empty()) print_line("no delegation is in force");
  for (const json::value& each : staff) print_line(staff_line(each));
  if (!staff.empty() && options.as.empty()) print_warning("to see the names of a party's staff, add --as PARTY");
  return exit_ok;
}

}  // namespace

Result<void> set_staff_key(const std::string& given, const json::object* standing, ledger::Order& order) {
  auto key = read_verifier_key(given);
  // An id has only 32 bits, so a server could match it with a key of its own. That is harmless only in a revocation.
  if (!key && standing && order.does == ledger::Order::Does::revoke) {
    for (const json::value& each : json_items(*standing, "staff")) {
      const std::string listed = json_string(each, "key");
      if (ledger::short_key(listed) == given) key = VerifierKey::parse(listed);
    }
  }
  // The argument is not repeated, because it could be a private key.
  if (!key) return fail(Code::invalid, "cli.staff.key", "KEY", key.error().what);
  if (!ledger::is_staff_key(key->name())) {
    return fail(
        Code::invalid, "cli.staff.key", "KEY",
        "a staff key needs the label staff@PARTY; create one in the console or with 'holdfast key new staff@PARTY'");
  }
  order.what = ledger::Order::What::staff;
  order.name = key->text();
  order.party = key->name().substr(ledger::kStaffLabel.size());
  return {};
}

void add_staff_list(CLI::App& group, Session& session) {
  const auto options = std::make_shared<CounterOptions>();
  CLI::App* command = add_command(group, session, "list",
                                  "List the delegations in force; with --as, also the names of that party's staff",
                                  "  holdfast staff list --as treasury\n"
                                  "  holdfast staff list --server http://127.0.0.1:8480 --json",
                                  [&session, options] { return list_staff(*options, session.json); });
  add_counter_options(*command, *options);
}

}  // namespace holdfast::cli
