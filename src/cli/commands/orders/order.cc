// holdfast suspend|resume|revoke, holdfast emergency open|close|review, holdfast staff delegate|revoke
#include "cli/commands/orders/order.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/erase.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <boost/json.hpp>
#include <memory>
#include <thread>

#include "agreement/signing/powers.h"
#include "agreement/syntax/spelling.h"
#include "base/certificate_serial.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/orders/order_counter.h"
#include "cli/commands/orders/ticket_names.h"
#include "cli/commands/orders/staff.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "ledger/governance/delegations.h"
#include "ledger/governance/order.h"
#include "workdir/pki/certificates.h"
#include "workdir/profile.h"
#include "workdir/serial.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using ledger::Order;

struct OrderOptions {
  std::string name;                       ///< a party; of resume also an order's hash
  std::string flow, module, certificate;  ///< instead of it
  std::string certificate_pem;            ///< the contents of `certificate`, if that names a file
  std::string until, before, reason;
  std::string lasts;     ///< of an emergency
  std::string subjects;  ///< of a ticket, if fewer than were asked for
  std::string key, agreement, written, out;
  agreement::Gap gap;  ///< without its root, which is `name`
  CounterOptions counter;
  bool is_about_staff = false;  ///< `name` gives a staff key
  bool is_confirmed = false;
  std::string powers;
  ledger::StaffName staff;
};

/// "2026-12-24T08:00:00Z", from now on "4h", or a day in UTC, "2026-12-24": its beginning and `days` more.
Result<UnixMillis> time_of(const std::string& text, UnixMillis now, int days) {
  if (const auto span = agreement::parse_duration(text)) {
    return now + std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
  }
  if (const auto day = days_from_date(text)) return (UnixMillis{*day} + days) * 86'400'000;
  if (const auto at = from_rfc3339(text)) return *at;
  return fail(Code::invalid, "cli.order.time", text, "expected a time such as 4h, 90d, YYYY-MM-DD or YYYY-MM-DDThh:mm:ssZ");
}

UnixMillis next_second(UnixMillis now) { return now - now % 1000 + 1000; }

/// A certificate that is issued after a revocation has to bear a later second. OpenSSL dates it by time(2), which is up
/// to a tick of the kernel behind.
void outlast_second(UnixMillis now) {
  constexpr UnixMillis kTickMs = 20;
  const UnixMillis left = next_second(now) - SystemClock().now();
  std::this_thread::sleep_for(std::chrono::milliseconds(std::min<UnixMillis>(left, 1000) + kTickMs));
}

/// "4h", "90m", "1d".
Result<std::chrono::minutes> span_of(const std::string& text) {
  if (const auto span = agreement::parse_duration(text)) {
    return std::chrono::duration_cast<std::chrono::minutes>(*span);
  }
  const auto minutes = text.ends_with('m') ? agreement::parse_count(text.substr(0, text.size() - 1)) : std::nullopt;
  if (minutes && *minutes <= 1'000'000) return std::chrono::minutes(static_cast<std::int64_t>(*minutes));
  return fail(Code::invalid, "cli.order.time", text,
              "expected a duration such as 4h or 90m, as in --for 4h");
}

/// The number of a certificate, given as that or as its file: "1a:2b" is "1A2B".
std::string serial_of(const OrderOptions& options) {
  if (const auto serial = read_serial(options.certificate_pem)) return *serial;
  std::string text = options.certificate;
  std::erase(text, ':');
  std::ranges::transform(text, text.begin(), [](char c) { return c >= 'a' && c <= 'z' ? char(c - 32) : c; });
  if (text.size() % 2 == 1) text.insert(0, 1, '0');
  return text;
}

/// An order against the server's or the CA's certificate would succeed and stop nobody.
Result<void> require_client_certificate(const OrderOptions& options) {
  const auto facts = pki::read_certificate(options.certificate_pem);
  const auto names_caller = [](const std::string& name) {
    constexpr std::string_view kScheme = "spiffe://";
    return name.starts_with(kScheme) && name.find('/', kScheme.size()) != std::string::npos;
  };
  if (!facts || std::ranges::any_of(facts->names, names_caller)) return {};
  return fail(Code::invalid, "cli.order.certificate", options.certificate,
              "this is not a client certificate. To replace a stolen CA, run 'holdfast key authority --overlap 0'; for "
              "the server's certificate, run 'holdfast key certificate --server'");
}

/// This is only a warning, because the CA may have been replaced since this machine saved it, and the order is urgent.
void warn_of_unknown_certificate(const OrderOptions& options, const std::string& authority_path) {
  const std::string& certificate = options.certificate_pem;
  const std::string serial = serial_of(options);
  if (!read_serial(certificate) && ((serial.size() != 32 && serial.size() != 40) || serial.starts_with('0'))) {
    print_warning(
        fmt::format("Holdfast's serial numbers have 32 or 40 digits. If {} is mistyped, this order has no effect",
                    to_plain(options.certificate)));
  }
  const std::string authority = read_file(authority_path).value_or("");
  if (!pki::read_certificate(certificate) || authority.empty() || pki::is_issued_by(certificate, authority)) return;
  print_warning(fmt::format("{} was not issued by the CA in {}. If it belongs to another server, this order has no effect",
                            to_plain(options.certificate), to_plain(authority_path)));
}

/// What is to be signed, all but its agreement.
Result<Order> order_of(const OrderOptions& options, Order::Does does, UnixMillis now) {
  Order out;
  out.does = does;
  out.signed_at = now;
  out.reason = options.reason;
  if (does == Order::Does::declare) {
    const auto root = Hash::from(from_base64(options.name).value_or(""));
    if (!root) return fail(Code::invalid, "cli.usage", "ROOT", "expected the root hash from the server's error");
    out.what = Order::What::gap;
    out.gap = {options.gap.from, options.gap.to, *root};
  } else if (!options.flow.empty()) {
    out.what = Order::What::flow;
    out.name = options.flow;
  } else if (!options.module.empty()) {
    out.what = Order::What::module;
    out.name = options.module;
  } else if (!options.certificate.empty()) {
    HF_CHECK(require_client_certificate(options));
    out.what = Order::What::certificate;
    out.name = serial_of(options);
    out.party = options.name;
  } else {
    out.name = options.name;
    if (does == Order::Does::revoke) {
      out.what = Order::What::certificates;
      // Certificates say to the second since when they are valid, and one of this very second is meant too.
      out.before = next_second(now);
      if (!options.before.empty()) {
        HF_TRY(out.before, time_of(options.before, now, 0));
      }
    }
  }
  if (!options.until.empty()) {
    HF_TRY(out.until, time_of(options.until, now, 1));
  }
  if (does == Order::Does::open) {
    HF_TRY(out.lasts, span_of(options.lasts));
  }
  return out;
}

Result<Order> staff_order(const OrderOptions& options, Order::Does does, const json::object* standing, UnixMillis now) {
  Order out;
  out.does = does;
  out.signed_at = now;
  out.reason = options.reason;
  HF_CHECK(set_staff_key(options.name, standing, out));
  if (does == Order::Does::revoke) return out;
  const auto powers = agreement::parse_powers(boost::algorithm::erase_all_copy(options.powers, " "));
  if (!powers) {
    return fail(Code::invalid, "cli.usage", "--powers",
                "expected any of read, decide-tickets, review-emergencies and suspend, separated by commas");
  }
  out.powers = *powers;
  out.name_digest = options.staff.digest();
  HF_TRY(out.until, time_of(options.until, now, 1));
  if (out.until <= now) return fail(Code::invalid, "cli.order.time", "--until", "this time is in the past");
  HF_CHECK(options.staff.check(out));
  return out;
}

/// The hashes of the orders that declared the emergencies that `name` says: an order's hash, or a flow.
Result<std::vector<std::string>> emergencies_meant(const OrderOptions& options, Order::Does does,
                                                   const json::object& standing) {
  std::vector<std::string> out;
  const std::string_view state = does == Order::Does::close ? "open" : "unreviewed";
  const json::value* const emergencies = standing.if_contains("emergencies");
  std::string list;
  for (const json::value& each : emergencies && emergencies->is_array() ? emergencies->get_array() : json::array()) {
    const json::object* const members = each.if_object();
    if (!members) continue;
    const std::string hash = json_string(*members, "order"), flow = json_string(*members, "flow");
    list += fmt::format("; {} ({}, {})", flow, json_string(*members, "state"), hash);
    if (hash != options.name && (flow != options.name || json_string(*members, "state") != state)) continue;
    out.push_back(hash);
  }
  if (!out.empty()) return out;
  return fail(Code::not_found, "cli.order.none", options.name,
              list.empty() ? "no emergency is open, and none is awaiting review"
                           : fmt::format("no emergency of this flow is {}. Current emergencies: {}",
                                         does == Order::Does::close ? state : "awaiting review; close an open one first",
                                         list.substr(2)));
}

/// What sends or signs such an order again.
std::string_view command_of(Order::Does does) {
  switch (does) {
    case Order::Does::open:
      return "emergency open";
    case Order::Does::close:
      return "emergency close";
    case Order::Does::review:
      return "emergency review";
    case Order::Does::approve:
      return "ticket approve";
    case Order::Does::refuse:
      return "ticket refuse";
    case Order::Does::declare:
      return "store mark-restored";
    case Order::Does::delegate:
      return "staff delegate";
    case Order::Does::rehearse:
      return "escrow allow-rehearsal";
    case Order::Does::suspend:
    case Order::Does::revoke:
    case Order::Does::resume:
      break;
  }
  return "suspend";
}

/// The hashes of the orders that stopped what `name` says: an order's hash, or what is suspended.
Result<std::vector<std::string>> suspensions_meant(const OrderOptions& options, const json::object& standing) {
  std::vector<std::string> out;
  const std::string wanted = !options.flow.empty()          ? options.flow
                             : !options.module.empty()      ? options.module
                             : !options.certificate.empty() ? serial_of(options)
                                                            : options.name;
  const std::string_view what = !options.flow.empty()          ? "flow"
                                : !options.module.empty()      ? "module"
                                : !options.certificate.empty() ? "certificate"
                                                               : "party";
  const json::value& suspended = standing.at("suspended");
  std::string list;
  for (const json::value& each : suspended.is_array() ? suspended.get_array() : json::array()) {
    const json::object* const members = each.if_object();
    if (!members || json_string(*members, "says").starts_with("revoke ")) continue;
    const std::string hash = json_string(*members, "order");
    const std::string name = json_string(*members, "name");
    const bool is_named = what == "certificate" ? same_serial_family(name, wanted) : name == wanted;
    if (hash == wanted || (json_string(*members, "what") == what && is_named)) out.push_back(hash);
    list += "; " + json_string(*members, "says");
  }
  if (!out.empty()) return out;
  return fail(Code::not_found, "cli.order.none", wanted,
              list.empty() ? "nothing is suspended" : "this is not suspended. Current suspensions: " + list.substr(2));
}

/// Orders about earlier ones, which `name` says by their hashes where no server tells what stands.
Result<std::vector<Order>> about_orders(const OrderOptions& options, Order::Does does, const json::object* standing,
                                        UnixMillis now) {
  std::vector<std::string> hashes{options.name};
  if (!standing && (options.name.size() != 64 || !from_hex(options.name))) {
    return fail(Code::invalid, "cli.order.hash", options.name,
                "the order cannot be identified without a server; give the order's hash, which GET /v1/orders and "
                "'holdfast suspend --output' show");
  }
  if (standing) {
    HF_TRY(hashes, does == Order::Does::resume ? suspensions_meant(options, *standing)
                                               : emergencies_meant(options, does, *standing));
  }
  std::vector<Order> out;
  for (std::string& hash : hashes) {
    Order& order = out.emplace_back();
    order.does = does;
    order.what = Order::What::order;
    order.name = std::move(hash);
    order.signed_at = now;
    order.reason = options.reason;
  }
  return out;
}

/// The answer to the ticket whose number `name` is: what was asked for, unless the options say less.
Result<Order> answer_to(const OrderOptions& options, Order::Does does, const json::object& standing, UnixMillis now) {
  const json::value* const tickets = standing.if_contains("tickets");
  std::string list;
  for (const json::value& each : tickets && tickets->is_array() ? tickets->get_array() : json::array()) {
    const json::object* const members = each.if_object();
    const json::value* const number = members ? members->if_contains("ticket") : nullptr;
    if (!number) continue;
    list += fmt::format("{}{}", list.empty() ? "" : ", ", json::serialize(*number));
    if (json::serialize(*number) != options.name) continue;
    Order out;
    out.does = does;
    out.what = Order::What::ticket;
    out.name = options.name;
    out.flow = json_string(*members, "flow");
    out.is_for_workload = members->contains("workload");
    out.is_for_staff = members->contains("staff");
    out.signed_at = now;
    out.reason = options.reason;
    if (does == Order::Does::refuse) return out;
    HF_TRY(out.lasts, span_of(options.lasts.empty() ? json_string(*members, "for") : options.lasts));
    if (out.is_for_workload) {
      if (options.subjects.empty()) return out;
      return fail(Code::invalid, "cli.usage", "--subjects", "a workload's output cannot be limited to some subjects");
    }
    const json::value* const most = members->if_contains("subjects");
    const auto subjects =
        agreement::parse_count(options.subjects.empty() && most ? json::serialize(*most) : options.subjects);
    if (!subjects) return fail(Code::invalid, "cli.usage", options.subjects, "expected a number: --subjects 5");
    out.subjects = *subjects;
    return out;
  }
  return fail(Code::not_found, "cli.order.none", options.name,
              list.empty() ? "no ticket is waiting or open" : "no such ticket is waiting or open. Current tickets: " + list);
}

Result<Order> confirmed_answer_to(const OrderOptions& options, Order::Does does, const json::object& standing) {
  for (const json::value& each : json_items(standing, "tickets")) {
    if (does == Order::Does::approve && std::to_string(json_count(each, "ticket")) == options.name)
      HF_CHECK(confirm_staff_ticket(options.counter, each, options.is_confirmed));
  }
  return answer_to(options, does, standing, SystemClock().now());
}

Result<void> print_given(const json::object& answer, bool as_json) {
  if (as_json) {
    print_json(answer);
    return {};
  }
  const json::value* const receipt = answer.if_contains("receipt");
  print_line(fmt::format("{}: effective from {}; log entry {}", json_text(answer, "says"),
                         json_text(answer, "at"), receipt ? json::serialize(*receipt) : "?"));
  return {};
}

/// Signs, and then writes the file or sends it.
Result<void> finish(Note note, const OrderOptions& options, Order::Does does, std::optional<Counter>& counter,
                    bool as_json) {
  if (!options.key.empty()) {
    HF_TRY(const SigningKey key, load_key(options.key));
    note.sign(key);
  }
  const std::string staff_name = does == Order::Does::delegate ? options.staff.encode() : "";
  if (options.out.empty()) {
    // The keyholders need the file with all signatures.
    if (does == Order::Does::rehearse && !options.key.empty()) HF_CHECK(write_output(options.written, note.encode()));
    HF_TRY(const json::object answer, counter->give(note.encode(), staff_name));
    return print_given(answer, as_json);
  }
  if (!staff_name.empty()) HF_CHECK(write_output(options.out + ".name", staff_name, 0600));
  HF_CHECK(write_output(options.out, note.encode()));
  if (as_json) {
    print_json(json::object{{"file", options.out}, {"order", to_hex(sha256(note.text).view())}});
  } else {
    print_text(note.text);
    if (!staff_name.empty()) print_line(options.out + ".name: the person's name; keep this file beside the order");
    const char* const where = does == Order::Does::declare ? "the stopped server" : "a machine that can reach the server";
    print_line(fmt::format(
        "{}: signed, but not submitted yet. Within 7 days, run this on {}: holdfast {} --order {}", options.out, where,
        options.is_about_staff && staff_name.empty() ? "staff revoke" : command_of(does), shell_word(options.out)));
  }
  return {};
}

Result<Note> read_order_file(const OrderOptions& options, Order::Does does) {
  HF_TRY(const std::string bytes, read_file(options.written));
  HF_TRY(Note note, of_file(Note::parse(bytes), options.written));
  HF_TRY(const Order written, of_file(Order::parse(note.text), options.written));
  // A rehearsal and a delegation give access, so nobody may sign one in the belief that it is a suspension.
  const auto grants = [](Order::Does each) { return each == Order::Does::rehearse || each == Order::Does::delegate; };
  if (written.does != does && (grants(written.does) || grants(does))) {
    return fail(Code::invalid, "cli.order.other", options.written,
                fmt::format("this order says '{}'; if you mean that, use 'holdfast {}'", written.says(),
                            command_of(written.does)));
  }
  return note;
}

Result<int> order(OrderOptions options, Order::Does does, bool as_json) {
  const bool refers = does == Order::Does::resume || does == Order::Does::close || does == Order::Does::review;
  const bool answers = does == Order::Does::approve || does == Order::Does::refuse;
  const bool named =
      !options.name.empty() || !options.flow.empty() || !options.module.empty() || !options.certificate.empty();
  if (named == !options.written.empty()) {
    return fail(Code::invalid, "cli.order.what", "",
                "name the order's target with NAME or an option, or give an existing order with --order FILE");
  }
  if (named && options.key.empty()) {
    HF_TRY(options.key, profile_signing_key(WorkDir(options.counter.dir)));
  }
  if (named && options.key.empty()) {
    return fail(Code::invalid, "cli.order.key", "", "give the key that signs the order: --key FILE");
  }
  if (!options.out.empty()) HF_CHECK(require_output(options.out, {options.key}));
  if (!options.certificate.empty()) {
    const auto pem = read_input(options.certificate);
    options.certificate_pem = pem.value_or("");
    const bool is_serial = options.certificate.find_first_not_of("0123456789abcdefABCDEF:") == std::string::npos;
    if (!is_serial && !pki::read_certificate(options.certificate_pem)) {
      return fail(Code::invalid, "order.malformed", options.certificate,
                  "this is neither a readable certificate file in PEM format nor a hexadecimal serial number" +
                      (pem ? "" : " (" + pem.error().what + ")"));
    }
  }
  std::optional<Counter> counter;
  // Without a server's help nothing but the agreement's name is needed, and the hash of what is to be lifted. Of a
  // ticket the server says what it is for.
  const bool alone = !options.out.empty() && ((!options.agreement.empty() && !answers) || !options.written.empty());
  if (!alone) {
    HF_TRY(counter, Counter::find(options.counter));
  }
  if (!options.written.empty()) {
    HF_TRY(Note note, read_order_file(options, does));
    HF_CHECK(finish(std::move(note), options, does, counter, as_json));
    return exit_ok;
  }
  std::optional<json::object> standing;
  if (counter && (refers || answers || options.agreement.empty())) {
    HF_TRY(standing, counter->standing());
  }
  const UnixMillis now = SystemClock().now();
  std::vector<Order> orders;
  if (refers) {
    HF_TRY(orders, about_orders(options, does, standing ? &*standing : nullptr, now));
  } else if (answers) {
    HF_TRY(Order one, confirmed_answer_to(options, does, *standing));
    orders.push_back(std::move(one));
  } else {
    HF_TRY(Order one, options.is_about_staff ? staff_order(options, does, standing ? &*standing : nullptr, now)
                                             : order_of(options, does, now));
    if (counter && !options.certificate.empty()) warn_of_unknown_certificate(options, counter->authority());
    orders.push_back(std::move(one));
  }
  if (orders.size() > 1 && !options.out.empty()) {
    return fail(Code::invalid, "cli.order.several", options.name,
                fmt::format("this matches {} orders, but a file can hold only one; name one by its hash", orders.size()));
  }
  for (Order& each : orders) {
    each.agreement = options.agreement.empty() ? json_string(*standing, "agreement") : options.agreement;
    HF_CHECK(Order::parse(each.text()));  // says what is wrong with a name before anybody signs it
    HF_TRY(Note note, Note::create(each.text()));
    HF_CHECK(finish(std::move(note), options, does, counter, as_json));
    if (each.before && options.before.empty()) outlast_second(now);
  }
  return exit_ok;
}

void add_common(CLI::App& command, OrderOptions& options, const char* reason = "--reason",
                const char* meaning = "Reason, on one line; publicly visible in the evidence log") {
  command.add_option("--key,-k", options.key, "Private signing key (default for a new order: the profile's)");
  command.add_option(reason, options.reason, meaning);
  command.add_option("--order", options.written, "Existing order file to send or add a signature to");
  command.add_option("--output,-o", options.out, "Write the signed order to this file instead of sending it");
  command.add_option("--agreement", options.agreement,
                     "With --output: name of the agreement, if no server is reachable");
  add_counter_options(command, options.counter);
}

Result<int> delegate(OrderOptions options, bool as_json) {
  if (options.written.empty()) {
    random_bytes(options.staff.salt.bytes.data(), Hash::kSize);
  } else {
    HF_TRY(const std::string encoded, read_file(options.written + ".name"));
    options.staff = ledger::StaffName::decode(boost::algorithm::trim_copy(encoded));
  }
  if (!options.out.empty()) HF_CHECK(require_output(options.out + ".name", {options.key}));
  return order(std::move(options), Order::Does::delegate, as_json);
}

void add_staff(CLI::App& program, Session& session) {
  CLI::App* group = add_group(program, "staff", "Delegate a party's powers to the personal keys of its staff");
  const auto granting = std::make_shared<OrderOptions>(), revoking = std::make_shared<OrderOptions>();
  granting->is_about_staff = revoking->is_about_staff = true;
  CLI::App* grant = add_command(
      *group, session, "delegate", "Delegate powers to a person's key, replacing an earlier delegation of that key",
      "  holdfast staff delegate ana.vkey --name 'Ana Ruiz' --powers read,suspend --until 90d --key treasury.key\n"
      "  holdfast staff delegate --order ana.order",
      [&session, granting] { return delegate(*granting, session.json); });
  CLI::Option* const key =
      grant->add_option("KEY", granting->name, "The person's public key, or a file that contains it");
  for (CLI::Option* const option :
       {grant->add_option("--name", granting->staff.name, "The person's name; it is not public"),
        grant->add_option("--powers", granting->powers, "Any of read,decide-tickets,review-emergencies,suspend"),
        grant->add_option("--until", granting->until, "End of the delegation, such as 90d or 2027-12-24")}) {
    key->needs(option);
    option->needs(key);
  }
  add_common(*grant, *granting);

  CLI::App* revoke = add_command(*group, session, "revoke", "End a delegation and its console sessions immediately",
                                 "  holdfast staff revoke ana.vkey --key treasury.key\n"
                                 "  holdfast staff revoke staff@treasury+1a2b3c4d --key treasury.key",
                                 [&session, revoking] { return order(*revoking, Order::Does::revoke, session.json); });
  revoke->add_option("KEY", revoking->name, "The person's public key, its file, or its id from 'staff list'");
  add_common(*revoke, *revoking);
  add_staff_list(*group, session);
}

void add_emergency(CLI::App& program, Session& session) {
  CLI::App* group =
      add_group(program, "emergency", "Manage emergency (break-glass) access to flows that are normally closed");
  const auto opening = std::make_shared<OrderOptions>(), closing = std::make_shared<OrderOptions>(),
             reviewing = std::make_shared<OrderOptions>();
  CLI::App* open = add_command(
      *group, session, "open", "Open an emergency flow for a limited time, with a signed order that states the purpose",
      "  holdfast emergency open rescue --for 4h --purpose 'a person is missing' --key oracle.key -o open.order\n"
      "  holdfast emergency open --order open.order --key treasury.key",
      [&session, opening] { return order(*opening, Order::Does::open, session.json); });
  open->add_option("FLOW", opening->flow, "Flow marked 'by: emergency' in the agreement");
  open->add_option("--for", opening->lasts, "Duration, such as 4h or 90m; the agreement sets the maximum");
  add_common(*open, *opening, "--purpose", "Purpose, on one line; publicly visible in the evidence log");

  CLI::App* close = add_command(*group, session, "close",
                                "Close an emergency flow early; one signature from a party that opened it is enough",
                                "  holdfast emergency close rescue --key oracle.key --reason 'she has been found'\n"
                                "  holdfast emergency close rescue --key treasury.key --server http://127.0.0.1:8480",
                                [&session, closing] { return order(*closing, Order::Does::close, session.json); });
  close->add_option("FLOW", closing->name, "Flow name, or hash of the order that opened the flow");
  add_common(*close, *closing);

  CLI::App* review = add_command(
      *group, session, "review", "Record whether an emergency that has ended was justified",
      "  holdfast emergency review rescue --key bytedance.key --statement '12 releases, all of her contacts'\n"
      "  holdfast emergency review rescue --key treasury.key --statement 'access was justified' -o review.order",
      [&session, reviewing] { return order(*reviewing, Order::Does::review, session.json); });
  review->add_option("FLOW", reviewing->name, "Flow name, or hash of the order that opened the flow");
  add_common(*review, *reviewing, "--statement",
             "Findings of the review, on one line; publicly visible in the evidence log");
}

}  // namespace

void add_gap_order(CLI::App& group, Session& session) {
  const auto options = std::make_shared<OrderOptions>();
  CLI::App* command = add_command(
      group, session, "declare-gap", "Sign an order that declares log entries lost, so that a restored server can start",
      "  holdfast store declare-gap 1200 1350 x3Jd… --agreement us-users --key oracle.key -o gap.order\n"
      "  holdfast store declare-gap --order gap.order --key treasury.key -o gap.order",
      [&session, options] { return order(*options, Order::Does::declare, session.json); });
  command->add_option("FROM", options->gap.from, "Number of entries that survive")->check(whole_number());
  command->add_option("TO", options->gap.to, "Most entries that a witness has seen")->check(whole_number());
  CLI::Option* const root = command->add_option("ROOT", options->name, "Root hash of the surviving entries");
  add_common(*command, *options);
  command->get_option("--output")->required();
  root->needs(command->get_option("--agreement"));
}

void add_rehearsal_order(CLI::App& group, Session& session) {
  const auto options = std::make_shared<OrderOptions>();
  CLI::App* command = add_command(
      group, session, "allow-rehearsal", "Sign an order that lets a party open a copy of all data to test a recovery",
      "  holdfast escrow allow-rehearsal agent --until 2d --key bytedance.key -o rehearsal.order\n"
      "  holdfast escrow allow-rehearsal --order rehearsal.order --key treasury.key",
      [&session, options] { return order(*options, Order::Does::rehearse, session.json); });
  CLI::Option* const party = command->add_option("PARTY", options->name, "Party that may open a copy; it needs a key");
  CLI::Option* const until =
      command->add_option("--until", options->until, "End of the permission, such as 2d or 2026-12-24");
  add_common(*command, *options);
  party->needs(until)->needs(command->get_option("--output"));
  until->needs(party);
}

Result<void> approve_as_asked(Counter& counter, std::uint64_t ticket, const SigningKey& key) {
  OrderOptions options;
  options.name = std::to_string(ticket);
  HF_TRY(const json::object standing, counter.standing());
  HF_TRY(Order approval, answer_to(options, Order::Does::approve, standing, SystemClock().now()));
  approval.agreement = json_string(standing, "agreement");
  HF_TRY(Note note, Note::create(approval.text()));
  note.sign(key);
  HF_CHECK(counter.give(note.encode(), ""));
  return {};
}

void add_ticket_answers(CLI::App& group, Session& session) {
  const auto approving = std::make_shared<OrderOptions>(), refusing = std::make_shared<OrderOptions>();
  CLI::App* approve = add_command(
      group, session, "approve", "Approve a ticket in full or in part, signed by an approver named in the agreement",
      "  holdfast ticket list && holdfast ticket approve 1041 --key oracle.key\n"
      "  holdfast ticket approve 1041 --subjects 2 --for 1h --key oracle.key --server http://127.0.0.1:8480",
      [&session, approving] { return order(*approving, Order::Does::approve, session.json); });
  approve->add_option("TICKET", approving->name, "Ticket number");
  approve->add_option("--for", approving->lasts, "Duration from now, such as 2h or 90m (default: as requested)");
  approve->add_option("--subjects", approving->subjects, "Maximum number of subjects (default: as requested)");
  approve->add_flag("--yes", approving->is_confirmed, "Approve a ticket for staff without asking on a terminal");
  add_common(*approve, *approving);

  CLI::App* refuse = add_command(group, session, "refuse", "Refuse a ticket, or revoke its approval",
                                 "  holdfast ticket refuse 1041 --key oracle.key --reason 'request only the caller'\n"
                                 "  holdfast ticket refuse 1041 --key oracle.key --reason 'the case is closed'",
                                 [&session, refusing] { return order(*refusing, Order::Does::refuse, session.json); });
  refuse->add_option("TICKET", refusing->name, "Ticket number");
  add_common(*refuse, *refusing);
}

void add_order(CLI::App& program, Session& session) {
  const auto suspending = std::make_shared<OrderOptions>(), resuming = std::make_shared<OrderOptions>(),
             revoking = std::make_shared<OrderOptions>();
  CLI::App* suspend =
      add_command(program, session, "suspend", "Immediately suspend all releases to a party with a signed order",
                  "  holdfast suspend bytedance --key treasury.key --reason 'the audit of 3 March'\n"
                  "  holdfast suspend --flow support --until 4h --key treasury.key --server http://127.0.0.1:8480",
                  [&session, suspending] { return order(*suspending, Order::Does::suspend, session.json); });
  auto* party = suspend->add_option("NAME", suspending->name, "Party to suspend");
  auto* flow = suspend->add_option("--flow", suspending->flow, "Suspend this flow instead of a party");
  auto* module = suspend->add_option("--module", suspending->module, "Suspend this sealed module instead of a party");
  flow->excludes(party)->excludes(module);
  module->excludes(party);
  suspend
      ->add_option("--certificate", suspending->certificate,
                   "Suspend this certificate instead of a party, given as a file or serial number")
      ->excludes(flow)
      ->excludes(module);
  suspend->add_option("--until", suspending->until,
                      "End the suspension after a duration or on a date, such as 4h or 2026-12-24 (default: never)");
  add_common(*suspend, *suspending);

  CLI::App* resume = add_command(program, session, "resume", "Lift a suspension",
                                 "  holdfast resume bytedance --key treasury.key\n"
                                 "  holdfast resume --flow support --key treasury.key --server http://127.0.0.1:8480",
                                 [&session, resuming] { return order(*resuming, Order::Does::resume, session.json); });
  auto* what = resume->add_option("NAME", resuming->name, "Party to resume, or hash of the suspension order");
  auto* of_flow = resume->add_option("--flow", resuming->flow, "Resume this flow instead of a party");
  auto* of_module = resume->add_option("--module", resuming->module, "Resume this sealed module instead of a party");
  of_flow->excludes(what)->excludes(of_module);
  of_module->excludes(what);
  resume
      ->add_option("--certificate", resuming->certificate,
                   "Resume this certificate instead of a party, given as a file or serial number")
      ->excludes(what)
      ->excludes(of_flow)
      ->excludes(of_module);
  add_common(*resume, *resuming);

  CLI::App* revoke =
      add_command(program, session, "revoke", "Revoke a party's certificates, for example after a theft",
                  "  holdfast revoke app-us --key oracle.key && holdfast key certificate --party app-us\n"
                  "  holdfast revoke --certificate clients/app-us.crt --key treasury.key",
                  [&session, revoking] { return order(*revoking, Order::Does::revoke, session.json); });
  revoke->add_option("NAME", revoking->name, "Party whose existing certificates are all revoked");
  auto* before =
      revoke->add_option("--before", revoking->before,
                         "Revoke only certificates issued before this date, such as 2026-12-24 (default: now)");
  revoke
      ->add_option("--certificate", revoking->certificate,
                   "Revoke only this certificate, given as a file or serial number")
      ->excludes(before);
  add_common(*revoke, *revoking);
  add_emergency(program, session);
  add_staff(program, session);
}

}  // namespace holdfast::cli
