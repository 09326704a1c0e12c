// Reads Helm's hook annotations (https://helm.sh/docs/topics/charts_hooks/).
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string_view>

#include "workload/manifests/confine.h"

namespace holdfast::workload {

bool is_job(const boost::json::value& object);
bool is_hook(const boost::json::value& object);
/// `event` is a word such as "pre-upgrade".
bool has_hook_event(const boost::json::value& object, std::string_view event);
/// True if the hook is only for events that Holdfast does not have, such as tests, deletions and rollbacks.
bool is_unsupported_hook(const boost::json::value& object);
/// `policy` is "hook-succeeded" or "hook-failed". Always false for a claim.
bool has_delete_policy(const boost::json::value& object, std::string_view policy);

/// The hooks among `objects`, by weight and then by name. Within a weight, Jobs come after what they may use.
boost::json::array sorted_hooks(const boost::json::array& objects);
/// The ConfigMaps, ServiceAccounts and claims that the objects' pods use, as KIND/NAME.
std::set<std::string> objects_used(const boost::json::array& objects);
/// Moves hook Jobs, and other hooks that last only for their phase, from `objects` to `transient`.
ConfinedRelease separate_hooks(ConfinedRelease release);

/// What upgrade hooks can expect to be running. It lacks Jobs, CronJobs, and Deployments that have a hook's image and
/// no claim, which are taken for the code that awaits the migration.
boost::json::array hook_environment(const boost::json::array& objects, const boost::json::array& hooks);

/// A hook reads a Secret under this name while the running pods need its earlier content.
std::string secret_copy_name(const std::string& secret);
/// Redirects the Job's references to those Secrets whose copies are in `copies`.
boost::json::value with_secret_copies(boost::json::value job, const std::set<std::string>& copies);

}  // namespace holdfast::workload
