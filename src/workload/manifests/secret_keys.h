// Each key of a Secret is either signed with its value, or only named and then provided by the trustee.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "workload/manifests/release.h"

namespace holdfast::workload {

inline constexpr std::size_t kSecretBytesMax = 1U << 20;

/// Adds the `rendered` Secrets that the release's pods use. It copies the values of the `listed` keys and the names
/// of the others, and nothing else. Returns notices. Errors: invalid "workload.manifest", without any value.
Result<std::vector<std::string>> add_secrets(ClusterRelease& release, const boost::json::array& rendered,
                                             const KeysBySecret& listed);

/// The decoded values of a checked Secret, by key.
std::map<std::string, std::string> secret_values(const boost::json::value& secret);
/// What the trustee must provide of each Secret that the pods use.
ObjectUses trustee_secrets(const ClusterRelease& release);
/// Changes with the signed keys that the object's pods read. It is empty if they read none.
std::string signed_keys_digest(const ClusterRelease& release, const boost::json::value& object);

/// True for a key that Kubernetes accepts. It is also safe as a file name.
bool is_secret_key(std::string_view key);

}  // namespace holdfast::workload
