#include "agreement/signing/powers.h"

#include <algorithm>

namespace holdfast::agreement {

std::vector<std::string> power_names(std::span<const Power> powers) {
  std::vector<std::string> out;
  out.reserve(powers.size());
  for (const Power power : powers) out.emplace_back(kPowerNames.at(static_cast<std::size_t>(power)));
  return out;
}

bool add_power(std::string_view name, std::vector<Power>& powers) {
  const auto* const found = std::ranges::find(kPowerNames, name);
  if (found == kPowerNames.end()) return false;
  const auto power = static_cast<Power>(found - kPowerNames.begin());
  const auto place = std::ranges::lower_bound(powers, power);
  if (place == powers.end() || *place != power) powers.insert(place, power);
  return true;
}

std::optional<std::vector<Power>> parse_powers(std::string_view list) {
  std::vector<Power> out;
  while (true) {
    const std::size_t comma = list.find(',');
    if (!add_power(list.substr(0, comma), out)) return std::nullopt;
    if (comma == std::string_view::npos) return out;
    list.remove_prefix(comma + 1);
  }
}

std::string key_material(const VerifierKey& key) {
  const std::string text = key.text();
  return text.substr(text.find('+', text.find('+') + 1));
}

}  // namespace holdfast::agreement
