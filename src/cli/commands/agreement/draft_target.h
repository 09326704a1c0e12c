// The existing agreement that `agreement new --into` extends.
#pragma once

#include "agreement/plan.h"
#include "importer/draft/proposal.h"

namespace holdfast::cli {

struct DraftTarget {
  struct Options {
    std::string path, rules;
    std::string app, container, keep;  ///< empty: not given
    bool allows_abroad = false, is_mysql = false;
  };
  Options options;
  std::string document{};
  agreement::PlanPtr plan{};
  std::string app{};
  std::string container{};  ///< the database's; empty unless the app is a workload under runc

  /// Errors: the agreement's first finding; invalid "cli.draft.into".
  static Result<DraftTarget> read(Options options);
  /// Returns the valid, extended document, and adds what to check to `proposal`.
  Result<std::string> extend(const importer::draft::Source& source, importer::draft::Proposal& proposal,
                             const std::string& mail_sign_in) const;
  /// Adds the mapping to this workload file, unless it has a mirror. Returns false if its layout prevents that.
  Result<bool> turn_mirror_on(const std::string& workload) const;
  /// Writes a file with the agreement's owner, mode and line endings, because the command often runs under sudo.
  Result<void> write(const std::string& path, std::string_view text) const;
};

}  // namespace holdfast::cli
