// What a successor lacks to bring the service up.
#pragma once

#include "succession/site.h"

namespace holdfast::succession {

struct Need {
  std::string topic;  ///< stable, for scripts
  std::string text, remedy;
  bool is_missing = true;  ///< False if Holdfast cannot tell, so that the successor must check it.
  bool operator==(const Need&) const = default;
};

/// Looks only at this machine, and changes nothing. The missing things come first.
std::vector<Need> find_needs(const Site& site);

}  // namespace holdfast::succession
