#pragma once

#include <map>
#include <string>

#include "workload/cluster/kubectl.h"

namespace holdfast::workload {

using NamedTexts = std::map<std::string, std::string>;

/// The Secrets that `objects` use, each from the files in `folder`/NAME. Errors: not_found "workload.secret.missing".
Result<boost::json::array> load_secrets(const boost::json::array& objects, const std::string& folder,
                                        const std::string& workload);
/// Its error omits what kubectl printed, which could quote a value.
Result<void> apply_secrets(const Kubectl& kubectl, const boost::json::array& secrets);

/// Pods outlive a gateway, and may call either of two. The credentials between them are therefore kept in the cluster.
/// Returns the kept ones. If there are none, it keeps `fresh`; without those it fails with "workload.cluster".
Result<NamedTexts> share_credentials(const Kubectl& kubectl, const NamedTexts& fresh);
/// Writes the Secret and the ConfigMap with which pods reach the vault.
Result<void> publish_vault_access(const Kubectl& kubectl, const NamedTexts& files, const NamedTexts& environment);

}  // namespace holdfast::workload
