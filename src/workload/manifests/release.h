// The private part of a release for a Kubernetes cluster. The public statement has its hash.
#pragma once

#include <boost/json/value.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// The Secret and the ConfigMap of this name give a pod access to the vault.
inline constexpr const char* kVaultObjectName = "holdfast";

using KeysBySecret = std::map<std::string, std::set<std::string>>;

struct ClusterRelease {
  boost::json::array objects;          ///< A Secret among them has only its signed keys.
  std::map<std::string, Hash> images;  ///< manifest digests, by the name that the objects use
  /// The Service of each published port. A port that is absent leads to the Service of its own name.
  std::map<std::string, std::string> services;
  KeysBySecret trustee_keys{};  ///< the keys of the rendered Secrets that pods read and the release does not sign

  /// JSON with a fresh salt, so that its hash confirms no guess at the manifests.
  std::string encode() const;
  /// Errors: invalid "workload.manifest", also if `spec` does not commit to exactly this document and its images.
  static Result<ClusterRelease> parse(const std::string& document, const sealed::ClusterSpec& spec);
  /// What a statement says about `document`, which encodes this release.
  sealed::ClusterSpec spec(const std::string& document) const;
};

struct ObjectUse {
  bool is_required = false;
  std::set<std::string> required_keys;
  std::set<std::string> named_keys;  ///< including optional ones
  bool reads_all = false;
  bool requires_all = false;  ///< A reference that is not optional reads all keys.

  bool reads(const std::string& key) const { return reads_all || named_keys.contains(key); }
};
using ObjectUses = std::map<std::string, ObjectUse>;

/// The Secrets that the objects' pods use, by name, except the vault's.
ObjectUses secrets_used(const boost::json::array& objects);
ObjectUses config_maps_used(const boost::json::value& object);

/// One {object, change} for each added or removed object, and one {object, change, field, before, after} for each
/// changed field. Images, ports and the trustee's keys appear as "image/NAME", "port/NAME" and "trustee-keys/NAME".
boost::json::array compare_releases(const ClusterRelease& before, const ClusterRelease& after);
/// Appends such a change for each field below `path` that differs.
void compare_fields(const std::string& object, const std::string& path, const boost::json::value& before,
                    const boost::json::value& after, boost::json::array& out);

}  // namespace holdfast::workload
