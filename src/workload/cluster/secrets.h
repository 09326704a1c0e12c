#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "workload/cluster/kubectl.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {

/// The release label of a hook's copy of a Secret. Any successful rollout therefore prunes it.
inline constexpr const char* kSecretCopyLabel = "hook";

using NamedTexts = std::map<std::string, std::string>;

/// Gets messages for the trustee, which name keys and contain no value.
using SecretNotice = std::function<void(const std::string&)>;

/// The files in `folder`/NAME, for each Secret that the release uses. Errors: not_found "workload.secret.missing".
Result<std::map<std::string, NamedTexts>> read_trustee_secrets(const ClusterRelease& release,
                                                               const std::string& folder);
/// The Secrets to apply: the trustee's files, and the signed keys for which there is no file. If the cluster
/// already has the release with this `label`, no key is removed or emptied. Errors: as above.
Result<boost::json::array> load_secrets(const ClusterRelease& release, const std::string& label,
                                        const std::string& folder, const Kubectl& kubectl, const SecretNotice& notify);
/// Its error omits what kubectl printed, which could quote a value.
Result<void> apply_secrets(const Kubectl& kubectl, const boost::json::array& secrets, bool is_dry_run = false);

/// Copies the trustee's changed files into the cluster's Secrets. It never removes or empties a key. It starts from
/// what the cluster has, so it also works while the release in force cannot be applied.
class SecretRenewal {
 public:
  /// Acts once the folder has been unchanged for two seconds, so that a certificate and its key arrive together.
  /// `applied` may be null. Its optional Secrets are created when their folders appear.
  Result<void> step(const Kubectl& kubectl, const std::string& folder, const ConfinedRelease* applied,
                    const SecretNotice& notify, std::chrono::steady_clock::time_point now);

 private:
  std::set<std::string> seen_, renewed_;  ///< the files' paths and versions
  std::chrono::steady_clock::time_point seen_since_;
};

/// Pods outlive a gateway, and may call either of two. The credentials between them are therefore kept in the cluster.
/// Returns the kept ones. If there are none, it keeps `fresh`; without those it fails with "workload.cluster".
Result<NamedTexts> share_credentials(const Kubectl& kubectl, const NamedTexts& fresh);
/// Writes the Secret and the ConfigMap with which pods reach the vault.
Result<void> publish_vault_access(const Kubectl& kubectl, const NamedTexts& files, const NamedTexts& environment);

}  // namespace holdfast::workload
