#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "dev/dev_folder.h"
#include "workdir/client.h"

namespace holdfast::dev {

/// What the server has under the name of a module or workload.
struct KnownReleases {
  std::string in_force;       ///< the hash of what flows run; empty: they run nothing
  std::uint32_t version = 0;  ///< the highest
};
Result<KnownReleases> known_releases(Client& client, const std::string& name);
/// Has the required parties view a submitted statement, and releases it.
Result<void> show_and_release(const std::string& name, const Hash& hash, const sealed::Envelope& envelope,
                              const agreement::Plan& plan, const ClientOptions& as_trustee);

/// The sealed modules of a trial: those that the agreement's flows name are submitted, tried, shown, signed with the
/// keys of all parties, and released. A module's file is NAME.wasm beside the agreement, unless another was given.
class DevModules {
 public:
  /// `given`: "feed-ranker=build/ranker.wasm". Errors: invalid "cli.usage".
  static Result<DevModules> create(const std::vector<std::string>& given, const std::string& agreement);

  /// Releases what is there and not in force yet. What fails is kept as the reason why the module is not there, or why
  /// the one before it goes on.
  void release(const agreement::Plan& plan, const DevFolder& folder, const ClientOptions& as_trustee);
  /// SHA-256 of the file that is in force, in hex; empty when none is.
  std::string hash_of(const std::string& module) const;
  /// Why flows that run this module refuse; nothing: they run it.
  std::optional<std::string> why_not(const std::string& module) const;
  /// For people: what the last release() brought into force, and what it could not.
  const std::vector<std::string>& news() const { return news_; }
  /// Where its file is looked for.
  std::string file_of(const std::string& module) const;

 private:
  /// Of a module that could not be released: flows go on with the one that is in force, if any.
  void keep_older(const std::string& name, const ClientOptions& as_trustee);

  std::map<std::string, std::string> given_;
  std::string folder_;                                     ///< of the agreement
  std::map<std::string, std::string> why_not_, in_force_;  ///< by module
  std::vector<std::string> news_;
};

}  // namespace holdfast::dev
