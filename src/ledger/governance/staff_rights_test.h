// A log with a workload whose administrators need tickets.
#pragma once

#include "ledger/governance/staff_rights.h"
#include "ledger/log_test.h"

namespace holdfast::ledger::testing {

class StaffLogTest : public LogTest {
 protected:
  static constexpr UnixMillis kMinute = 60'000, kHour = 60 * kMinute, kDay = 24 * kHour;
  static constexpr std::string_view kTerm =
      "    staff: {to: acme, use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror";

  /// Empty `staff` leaves the term out.
  void adopt(std::string_view staff, const std::string& more = "") {
    now += 1;
    LogTest::adopt(version + 1,
                   more + "subjects: {country: US, served-by: [app], mirrored-by: {party: app, erase-within: 7d}}\n" +
                       parties("DE") +
                       "auditors: [treasury]\nworkloads:\n  site:\n    runs-as: app\n"
                       "    ports: {web: {port: 80, to: subjects, limit: 1MiB per address and hour}}\n" +
                       (staff.empty() ? "" : std::string(staff) + "}\n"),
                   "  module: {signed-by: operator}\n  suspend: {signed-by: overseer}\n");
  }
  /// "" if the entry was valid, and then it is in the log.
  std::string log(const std::string& party, Event event) {
    Entry entry{now, version, party, std::move(event)};
    if (entry.has_private_members()) entry.salt.emplace();
    const auto valid = ledger.admit(entry);
    if (valid) ledger.apply(index++, entry);
    return valid ? "" : std::string(valid.error().slug);
  }
  std::string rights(std::string_view result, std::optional<std::uint64_t> ticket = {},
                     std::optional<Pseudonym> account = {}) {
    return log("app", WorkloadRights{"site", std::string(result), ticket, account});
  }
  /// `signer` is a position in `keys`.
  std::string order(const std::string& says, std::size_t signer = 1) {
    now += 1;
    Note note = *Note::create("Holdfast order\nagreement: test\norder: " + says + "\nsigned: " + to_rfc3339(now) +
                              "\nreason: a test\n");
    note.sign(keys[signer]);
    const auto judged = ledger.judge_order(note, now);
    if (!judged) return std::string(judged.error().slug);
    documents[document_path(DocumentKind::order, judged->document)] = note.encode();
    return log(keys[signer].verifier().name(), *judged);
  }
  std::uint64_t ask(const Pseudonym& account) {
    EXPECT_EQ(log("acme", TicketAsked{"site", "spam", 60, 0, {}, "An Engineer", "rights", account}), "");
    return index - 1;
  }
  std::string approve(std::uint64_t ticket) {
    return order("approve ticket " + std::to_string(ticket) + " to administer site for 1h");
  }
  std::uint64_t open(const Pseudonym& account) {
    const std::uint64_t ticket = ask(account);
    EXPECT_EQ(approve(ticket), "");
    return ticket;
  }
  bool serves() const {
    const agreement::Workload& site = ledger.plan()->workloads.front();
    return ledger.may_serve(site, site.ports.front(), now).has_value();
  }

  const Pseudonym ana = *Pseudonym::from("0123456789abcdef"), ben = *Pseudonym::from("0123456789abcdeg");
};

}  // namespace holdfast::ledger::testing
