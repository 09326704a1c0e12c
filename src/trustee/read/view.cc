#include "trustee/read/view.h"

#include <algorithm>

#include "disclosure/value.h"

namespace holdfast::trustee {
namespace {

bool in_the_clear(const agreement::Given& given) { return given.form.kind == agreement::Form::Kind::clear; }

/// An empty text says no more than a field that is not there.
bool has_value(const vault::Record& held, const agreement::Field& field) {
  const Bytes* const stored = held.find(field.tag);
  return stored != nullptr && disclosure::text_of(*stored) != "";
}

}  // namespace

std::optional<PartialView> view_of(const agreement::Plan& plan, const agreement::Flow& flow,
                                   const agreement::GivenCollection& given) {
  const auto clear = static_cast<std::size_t>(std::ranges::count_if(given.fields, in_the_clear));
  if (clear == plan.collections[given.collection].fields.size()) return std::nullopt;
  return PartialView{plan.version, flow.name};
}

Result<void> check_seen(const agreement::Plan& plan, agreement::CollectionIndex collection, const PartialView& view,
                        const vault::Record& held) {
  const auto flow = plan.find_flow(view.flow);
  if (view.agreement != plan.version || !flow) {
    return fail(Code::conflict, "record.unseen", "If-Match",
                "the record was read under version " + std::to_string(view.agreement) +
                    " of the agreement, which is no longer in force, so the server cannot tell which fields were "
                    "shown; read it again, or send only the changed fields with PATCH");
  }
  const auto shown = [&](agreement::FieldIndex field) {
    return std::ranges::any_of(plan.flows[*flow].gives, [&](const agreement::GivenCollection& given) {
      return given.collection == collection && std::ranges::any_of(given.fields, [&](const agreement::Given& one) {
               return one.field == field && in_the_clear(one);
             });
    });
  };
  std::string unseen;
  bool any = false;
  const auto& fields = plan.collections[collection].fields;
  for (agreement::FieldIndex i = 0; i < fields.size(); ++i) {
    if (shown(i)) continue;
    // All of them are named, with a value or without: who may deposit may not for that learn who has what.
    unseen += (unseen.empty() ? "" : ", ") + fields[i].name;
    any = any || has_value(held, fields[i]);
  }
  if (!any) return {};
  return fail(Code::conflict, "record.unseen", unseen,
              "the record was read by the flow '" + view.flow +
                  "', which does not show the stored values of these fields (" + unseen +
                  "), so a PUT would lose them; send only the changed fields with PATCH");
}

}  // namespace holdfast::trustee
