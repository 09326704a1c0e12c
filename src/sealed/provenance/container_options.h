// Encodes a container's optional settings. A statement omits each one that has its default, so a release without them
// has the same text and hash in every version of Holdfast.
#pragma once

#include <array>

#include "base/json_strict.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::sealed {

/// In the order of Restart and of StartCondition.
inline constexpr std::array<std::string_view, 3> kRestartNames{"always", "on-failure", "no"},
    kConditionNames{"started", "healthy", "completed"};

boost::json::object options_to_json(const ContainerSpec& container);
/// Takes the options from `members`, which reads `object`. False unless they are as options_to_json writes them.
bool options_from_json(const boost::json::value& object, StrictMembers& members, ContainerSpec& container);
/// What a release's hash covers. Empty without options.
Bytes encode_options(const ContainerSpec& container);
/// True if signers can read a file's content as text. A statement has any other content in base64.
bool is_text_file(std::string_view content);

}  // namespace holdfast::sealed
