// The powers that a party can delegate to its staff, as agreements and orders spell them.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

inline constexpr std::array<std::string_view, 4> kPowerNames{"read", "decide-tickets", "review-emergencies", "suspend"};

std::vector<std::string> power_names(std::span<const Power> powers);
/// Adds the power to a sorted list, unless it is there. False if no power has this name.
bool add_power(std::string_view name, std::vector<Power>& powers);
/// Parses "read,suspend" into a sorted list.
std::optional<std::vector<Power>> parse_powers(std::string_view list);

/// The part of a verifier key that does not depend on its name. Two keys that share it are one signer.
std::string key_material(const VerifierKey& key);

}  // namespace holdfast::agreement
