#include "agreement/data_model_text.h"

#include <fmt/format.h>

#include "agreement/sections/display_names.h"
#include "agreement/sections/files.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/legal_holds.h"
#include "agreement/sections/parents.h"
#include "agreement/sections/references.h"
#include "agreement/sections/withholding.h"

namespace holdfast::agreement {

std::vector<std::string> describe_data_model(const Collection& collection) {
  std::vector<std::string> out;
  if (!collection.display_name.empty())
    out.push_back("shown to people as " + describe_display_name(collection.display_name));
  for (const Field& field : collection.fields) {
    if (!field.display_name.empty())
      out.push_back(field.name + " is shown to people as " + describe_display_name(field.display_name));
    if (field.is_reference())
      out.push_back(fmt::format("erasing the person in {} {}", field.name, describe(field.on_erasure)));
    if (field.is_set) out.push_back(field.name + " is a set of files, which one link covers");
  }
  if (collection.parent) out.push_back(describe_parent(collection));
  for (const Index& index : collection.indexes)
    out.push_back(fmt::format("index {}: {}", index.name, describe(collection, index)));
  for (const Withholding& each : collection.withholdings) out.push_back(describe(each));
  if (collection.legal_hold) out.push_back(describe(*collection.legal_hold));
  return out;
}

std::vector<std::string> describe_data_access(const Plan& plan, const Flow& flow) {
  std::vector<std::string> out;
  if (!flow.queries.empty()) out.push_back(fmt::format("queries {}", fmt::join(names_of(flow.queries), ", ")));
  if (!flow.counts.empty()) out.push_back(fmt::format("exact counts of {}", fmt::join(names_of(flow.counts), ", ")));
  if (flow.legal_hold) out.emplace_back("includes restricted people, and erased people under a legal hold");
  if (flow.links) out.push_back(describe_links(plan, flow) + ", for anybody who holds one");
  return out;
}

}  // namespace holdfast::agreement
