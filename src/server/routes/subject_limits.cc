#include "server/routes/subject_limits.h"

#include <fmt/format.h>

#include <algorithm>

#include "trustee/rights/console_sessions.h"

namespace holdfast::server {
namespace {

/// Flows are not among them, because the agreement sets their limits.
constexpr std::string_view kSelfService[] = {"/v1/subjects/", "/v1/erasures", "/v1/objections/", "/v1/console/links",
                                             kArchiveLinkPath};

struct SubjectLimit {
  std::string_view setting, counted;
  std::uint32_t per_hour;
};

Result<void> count_against(Service& service, const SubjectLimit& limit, std::string_view party,
                           std::string_view subject) {
  Bytes key;
  for (const std::string_view part : {limit.setting, party, subject}) put_sized(key, part);
  const std::chrono::seconds wait = service.subject_rates.take(key, limit.per_hour, RateLimiter::Clock::now());
  if (wait.count() == 0) return {};
  return fail(Code::exhausted, "subject.rate", "",
              fmt::format("too many {}: the limit is {} an hour. Nothing was done; wait {} s and try again. "
                          "Only the trustee can raise the limit ({})",
                          limit.counted, limit.per_hour, wait.count(), limit.setting),
              static_cast<int>(wait.count()));
}

}  // namespace

bool is_serving_party(const Service& service, const Caller& caller) {
  if (caller.kind != Caller::Kind::party) return false;
  const auto standing = service.trustee.console_sessions().standing(caller.name);
  return standing && standing->serves_subjects;
}

Result<void> limit_own_request(Service& service, std::string_view path, const Caller& subject) {
  if (std::ranges::none_of(kSelfService, [path](std::string_view prefix) { return path.starts_with(prefix); }))
    return {};
  const Bounds& bounds = service.config.bounds;
  const SubjectLimit exports{"subject-exports-per-hour", "exports of your data", bounds.subject_exports_per_hour};
  const SubjectLimit others{"subject-requests-per-hour", "requests about your data", bounds.subject_requests_per_hour};
  // A long gallery must not use up the requests that an objection or an erasure needs.
  const std::string_view bucket = path == kOwnFileLinkPath ? "files" : "";
  const bool is_export = path == kExportPath || path == kArchivePath || path == kArchiveLinkPath;
  return count_against(service, is_export ? exports : others, bucket, subject.name);
}

Result<void> limit_party_export(Service& service, const Caller& party, std::string_view subject) {
  // The trustee refuses any other party, and those refusals must reach the log.
  if (!is_serving_party(service, party)) return {};
  const SubjectLimit limit{"party-exports-per-hour", "exports of this subject by your party",
                           service.config.bounds.party_exports_per_hour};
  return count_against(service, limit, party.name, subject);
}

}  // namespace holdfast::server
