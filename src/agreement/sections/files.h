// Fields of type file, and the links that a flow can make to them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agreement/checks/channels.h"

namespace holdfast::agreement {

class Terms;
struct Draft;

/// Reads the flow's `links`, and checks that no module or aggregate reads a file.
void read_file_access(const Terms& terms, Flow& flow, Draft& draft);
/// Checks what depends on the whole plan: a confined workload makes no links.
void check_links(Draft& draft);

/// The file fields that `flow` gives in the clear.
std::vector<Datum> given_files(const Plan& plan, const Flow& flow);
/// The one of them that is called "posts.video".
std::optional<Datum> find_given_file(const Plan& plan, const Flow& flow, std::string_view name);
/// "links to posts.video that last up to 15 minutes", for a flow with `links`.
std::string describe_links(const Plan& plan, const Flow& flow);

}  // namespace holdfast::agreement
