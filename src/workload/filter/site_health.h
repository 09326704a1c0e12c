// Judges an HTTPS port by the statuses of its responses, without I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

namespace holdfast::workload {

/// Visitors choose what they request, so a majority of errors alone proves nothing.
class SiteHealth {
 public:
  using Moment = std::chrono::steady_clock::time_point;
  enum class Verdict : std::uint8_t {
    well,
    suspect,  ///< Most responses were errors. The site fails if the gateway's own request does too.
    failing,  ///< Most responses were errors, and so were those to most of the pages that had worked before.
  };

  /// `page` is the request's method and target. Only its hash is kept.
  void add(int status, std::string_view page, Moment now);
  /// Of the last period that had enough responses.
  Verdict verdict(Moment now);
  /// The gateway's own request has succeeded.
  void acquit() { verdict_ = verdict_ == Verdict::suspect ? Verdict::well : verdict_; }
  /// Other containers serve from now on.
  void restart();

  std::uint64_t responses() const { return total_.responses; }
  std::uint64_t errors() const { return total_.errors; }

 private:
  struct Counts {
    std::uint64_t responses = 0, errors = 0;
  };
  void clear_period();

  Counts total_, period_;
  Moment period_began_;
  std::unordered_set<std::size_t> worked_;       ///< pages that have had a status below 400
  std::unordered_map<std::size_t, bool> fails_;  ///< those among them of this period; true if they had only errors
  Verdict verdict_ = Verdict::well;
};

}  // namespace holdfast::workload
