#include "workload/filter/site_health.h"

#include <algorithm>

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kHealthPeriodMin{10}, kHealthPeriodMax{900};
constexpr std::uint64_t kPeriodResponsesMin = 10;
constexpr std::ptrdiff_t kFailingPagesMin = 3;
constexpr std::size_t kWorkingPagesMax = 20'000;

}  // namespace

void SiteHealth::add(int status, std::string_view page, Moment now) {
  if (now > period_began_ + kHealthPeriodMax) clear_period();
  if (period_.responses == 0) period_began_ = now;
  const bool is_error = status >= 500;
  for (Counts* const each : {&total_, &period_}) {
    ++each->responses;
    each->errors += is_error ? 1 : 0;
  }
  const std::size_t hash = std::hash<std::string_view>()(page);
  if (status < 400) {
    // The pages that people really use return at once.
    if (worked_.size() == kWorkingPagesMax) worked_.clear();
    worked_.insert(hash);
  }
  if (worked_.contains(hash) && fails_.size() < kWorkingPagesMax)
    fails_.try_emplace(hash, true).first->second &= is_error;
}

SiteHealth::Verdict SiteHealth::verdict(Moment now) {
  if (period_.responses < kPeriodResponsesMin || now < period_began_ + kHealthPeriodMin) return verdict_;
  const std::ptrdiff_t failing = std::ranges::count_if(fails_, [](const auto& each) { return each.second; });
  const bool have_pages_failed = failing >= kFailingPagesMin && 2 * failing > std::ssize(fails_);
  verdict_ = 2 * period_.errors <= period_.responses ? Verdict::well
             : have_pages_failed                     ? Verdict::failing
                                                     : Verdict::suspect;
  clear_period();
  return verdict_;
}

void SiteHealth::restart() {
  clear_period();
  verdict_ = Verdict::well;
}

void SiteHealth::clear_period() {
  period_ = {};
  fails_.clear();
}

}  // namespace holdfast::workload
