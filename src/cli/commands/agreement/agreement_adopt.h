#pragma once

#include <string>
#include <utility>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "cli/frame/client.h"

namespace holdfast::cli {

/// The agreement in force on the server, by the rule packs in the folder `rules`. Errors: the server's, and those of a
/// document that cannot be read here.
Result<agreement::PlanPtr> read_in_force(Client& client, const std::string& rules);

struct AdoptOptions {
  std::string rules;
  bool yes = false;  ///< also where values that are held go by it
  ClientOptions client;
};

/// Brings a signed agreement into force, and prints what became of what is held. `path` names the file in errors.
/// Before values go by it whoever types is asked. Errors: invalid "cli.agreement.unsigned", "cli.agreement.removes".
Result<int> adopt_agreement(const std::string& path, std::string note, const AdoptOptions& options, bool as_json);

/// A line for each field in an answer to an adoption, or to its trial: how many of its values were converted, and went.
/// Then a line for each other consequence for the data that is held.
std::vector<std::string> conversions_told(const std::string& answer);

}  // namespace holdfast::cli
