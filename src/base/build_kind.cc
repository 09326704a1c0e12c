#include "base/build_kind.h"

namespace holdfast {

std::optional<std::string_view> quick_build_warning() {
#ifdef HOLDFAST_QUICK_BUILD
  return "this build is unoptimised and not for production or measurements";
#else
  return std::nullopt;
#endif
}

}  // namespace holdfast
