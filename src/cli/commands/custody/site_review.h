// The part of `takeover` that names what the successor lacks, and how it brings the site up.
#pragma once

#include "cli/frame/command.h"
#include "succession/needs.h"
#include "succession/takeover.h"
#include "workload/client/workload_settings.h"

namespace holdfast::cli {

struct SiteFlags {
  std::string state;
  workload::GatewayFlags gateway;
};
void add_site_flags(CLI::App& command, SiteFlags& flags);
/// `site` has its plan. Errors: invalid "cli.usage".
Result<void> read_site_flags(const SiteFlags& flags, succession::Site& site);

class SiteReview {
 public:
  /// Errors: invalid "cli.usage".
  static Result<SiteReview> create(const SiteFlags& flags, const succession::TakeoverOptions& options,
                                   const succession::SuccessorDir& own, bool as_json);

  /// Looks again, and prints each new need on standard error.
  void examine();
  /// The same, with what only the copied store shows.
  void examine_copy(const succession::SuccessorDir& own, std::map<std::string, std::uint64_t> snapshot_bytes);
  /// Prints a need that was found elsewhere. It counts until the next `examine`.
  void add(succession::Need need);
  const succession::Site& site() const { return site_; }
  std::size_t missing() const;
  /// Gives a person at a terminal time to cancel. It needs no answer, because a script may have a terminal too.
  void pause_if_lacking() const;

  void add_to(boost::json::object& result, bool has_adopted) const;
  void print_callers() const;
  void print_remaining() const;
  void print_commands() const;

 private:
  succession::Site site_;
  std::vector<succession::Need> needs_, printed_;
  bool prints_only_missing_ = false;  ///< With --json, a script may read standard error as JSON too.
};

}  // namespace holdfast::cli
