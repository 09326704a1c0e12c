#include "ledger/findings/renewals.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/certificate_serial.h"
#include "base/json_access.h"
#include "ledger/findings/collector.h"

namespace holdfast::findings {
namespace {

constexpr const char* kExpiryKind = "certificate.expiring";
constexpr UnixMillis kExpiryCriticalMs = 3 * kDayMs, kAuthorityNoticeMs = 90 * kDayMs;
constexpr std::size_t kExpiriesReadMax = 256;

struct RenewalAdvice {
  std::string subject, remedy, command;
};

RenewalAdvice renewal_advice(const Expiry& expiry) {
  switch (expiry.what) {
    case Expiry::What::authority:
      return {"The certificate authority", "run '{command}', and distribute the files that it lists",
              "holdfast key authority"};
    case Expiry::What::server:
      return {"The server's certificate", "run '{command}', or if another authority issued it, renew it there",
              "holdfast key certificate --server"};
    case Expiry::What::console:
      return {"The console's HTTPS certificate",
              "replace the files that the server's configuration names, as with '{command}'", "certbot renew"};
    case Expiry::What::https:
      return {"An HTTPS certificate of workload {name}",
              "replace the files of --https-cert and --https-key, as with '{command}'", "certbot renew"};
    case Expiry::What::gateway:
      return {"A gateway certificate of {name}", "move its files away, and replace them with those from '{command}'",
              "holdfast key certificate --gateway " + expiry.name};
    case Expiry::What::client:
      break;
  }
  return {"A client certificate of {name}",
          "its holder runs 'holdfast key renew' before then if the server has enrolment, or else the trustee moves its "
          "files away and runs '{command}'",
          "holdfast key certificate --party " + expiry.name};
}

bool has_agreed_name(const agreement::Plan& plan, const Expiry& expiry) {
  if (expiry.what == Expiry::What::https) return plan.find_workload(expiry.name) != nullptr;
  const bool is_of_party = expiry.what == Expiry::What::gateway || expiry.what == Expiry::What::client;
  return is_of_party ? plan.find_party(expiry.name).has_value() : expiry.name.empty();
}

}  // namespace

UnixMillis notice_period(UnixMillis lifetime, bool is_manual) {
  // Nobody renews a certificate by hand each week, so another tool replaces such a file.
  const UnixMillis least = is_manual && lifetime >= 8 * kDayMs ? 28 * kDayMs : 0;
  return std::max(least, lifetime - renewal_overdue_at(lifetime, lifetime));
}

UnixMillis authority_notice_period(UnixMillis lifetime) {
  return std::clamp(lifetime / 4, notice_period(lifetime, true), kAuthorityNoticeMs);
}

std::string reminder_step(UnixMillis left) {
  for (const int days : {0, 1, 3, 7, 14, 30, 60}) {
    if (left <= days * kDayMs) return std::to_string(days);
  }
  return "90";
}

void add_expiries(std::vector<Finding>& findings, const agreement::Plan& plan, std::span<const Expiry> expiries,
                  UnixMillis now) {
  for (const Expiry& each : expiries) {
    if (now < each.announced_from || !has_agreed_name(plan, each)) continue;
    const RenewalAdvice advice = renewal_advice(each);
    const std::string what(Expiry::kWords[static_cast<std::size_t>(each.what)]);
    const UnixMillis left = each.until - now;
    Parties parties{plan.parties[plan.trustee()].name};
    if (each.what == Expiry::What::client && each.name != parties.front()) parties.push_back(each.name);
    Finding found = make(kExpiryKind, left <= kExpiryCriticalMs ? Severity::critical : Severity::warning,
                         single(what + "/" + each.name, {0, each.until}), std::move(parties),
                         advice.subject + (left > 0 ? " expires" : " expired") + " at {until}; " + advice.remedy + ".",
                         {{"what", what},
                          {"name", each.name},
                          {"until", to_rfc3339(each.until)},
                          {"command", advice.command},
                          {kReminderValue, reminder_step(left)}});
    found.since = each.announced_from;
    if (std::ranges::count(findings, found.id, &Finding::id) == 0) findings.push_back(std::move(found));
  }
  sort(findings);
}

std::vector<Expiry> expiries_in_status(std::string_view json) {
  boost::system::error_code ignored;
  const boost::json::value status = boost::json::parse(json, ignored);
  std::vector<Expiry> out;
  for (const boost::json::value& each : json_items(status, "attention")) {
    if (json_string(each, "kind") != kExpiryKind || out.size() == kExpiriesReadMax) continue;
    const boost::json::object& values = json_object(each, "values");
    const auto* const word = std::ranges::find(Expiry::kWords, json_string(values, "what"));
    const auto since = from_rfc3339(json_string(each, "since")), until = from_rfc3339(json_string(values, "until"));
    if (word == Expiry::kWords.end() || !since || !until) continue;
    if (*since < 0 || *until < *since || *until - *since > kAuthorityNoticeMs) continue;
    out.push_back(
        {static_cast<Expiry::What>(word - Expiry::kWords.begin()), json_string(values, "name"), *since, *until});
  }
  return out;
}

bool is_certificate_expiry(const Finding& finding) { return finding.kind == kExpiryKind; }

bool is_renewal(const Finding& finding) {
  return finding.values.contains(kReminderValue) || finding.kind == "agreement.ended";
}

}  // namespace holdfast::findings
