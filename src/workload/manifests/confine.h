// Turns a checked release into the objects that the deployer applies.
#pragma once

#include <set>
#include <string>

#include "workload/manifests/release.h"

namespace holdfast::workload {

/// The nodes pull this name from the trustee's registry inside the border.
inline constexpr const char* kRegistryHost = "images.holdfast.internal";
/// On each applied object: the release that it belongs to.
inline constexpr const char* kReleaseLabel = "holdfast.internal/release";
/// On each pod: a digest of its template, ConfigMaps and signed keys. A release that changes none keeps the pod.
inline constexpr const char* kTemplateLabel = "holdfast.internal/template";

struct ConfinedRelease {
  boost::json::array objects;
  std::set<std::string> images, templates;  ///< what admission must accept
  boost::json::array transient{};           ///< hooks, which may exist but are not applied with `objects`
};

/// Pins images to their digests, adds the labels, and removes API tokens and raw sockets from pods.
ConfinedRelease confine_release(const ClusterRelease& release, const std::string& workload, const Hash& hash);

/// A hash as a label's value, which has at most 63 characters.
std::string label_value(const Hash& hash);
std::string label_of(const boost::json::value& object, std::string_view label);
/// Creates the mappings along `path` that are absent.
boost::json::object& object_at(boost::json::value& root, std::string_view path);

}  // namespace holdfast::workload
