// Updates the holdfast.yaml of a `dev` folder without losing what its user has edited.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::dev {

struct MergedConfig {
  std::string text;                   ///< the new holdfast.yaml
  std::string generated;              ///< the value of `previous` for the next call
  std::vector<std::string> replaced;  ///< the keys whose edits had to be overridden
};

/// Takes the addresses, witnesses and rules from `wanted`, and everything else from `current`. A setting that differs
/// from `previous` was edited by the user and stays, unless its key is in `required`. Without `previous`, only a
/// `console` with more than its address counts as edited.
MergedConfig merge_config(std::string_view current, const std::optional<std::string>& previous, std::string_view wanted,
                          const std::set<std::string>& required);

}  // namespace holdfast::dev
