#include "workload/manifests/immutable.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <cmath>

#include "base/json_access.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"
#include "workload/manifests/release.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::string_view kClaimSizeField = "spec.resources.requests.storage";
/// In the order in which they are tried for printing.
constexpr std::pair<std::string_view, double> kQuantityUnits[] = {
    {"Ei", 0x1p60}, {"E", 1e18},    {"Pi", 0x1p50}, {"P", 1e15},    {"Ti", 0x1p40}, {"T", 1e12}, {"Gi", 0x1p30},
    {"G", 1e9},     {"Mi", 0x1p20}, {"M", 1e6},     {"Ki", 0x1p10}, {"k", 1e3},     {"", 1},     {"m", 1e-3}};

/// 0 if `quantity` is malformed.
double quantity_bytes(const json::value& quantity) {
  const std::string text = quantity.is_string() ? json_string(quantity) : json::serialize(quantity);
  double number = 0;
  const std::string_view suffix = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  for (const auto& [name, factor] : kQuantityUnits) {
    if (name == suffix) return std::round(number * factor);
  }
  return 0;
}

json::value canonical_quantity(const json::value& quantity) {
  const double bytes = quantity_bytes(quantity);
  for (const auto& [name, factor] : kQuantityUnits) {
    if (bytes > 0 && std::fmod(bytes, factor) == 0) return json::string(fmt::format("{}{}", bytes / factor, name));
  }
  return quantity;
}

/// Kubernetes treats an empty list or mapping as an absent one.
json::value without_empty_parts(const json::value& value) {
  if (value.is_array()) {
    json::array items;
    for (const json::value& each : value.get_array()) items.push_back(without_empty_parts(each));
    return items.empty() ? json::value() : json::value(std::move(items));
  }
  if (!value.is_object()) return value;
  json::object members;
  for (const auto& each : value.get_object()) {
    if (json::value kept = without_empty_parts(each.value()); !kept.is_null()) members[each.key()] = std::move(kept);
  }
  return members.empty() ? json::value() : json::value(std::move(members));
}

json::value canonical_claim_spec(const json::value& claim) {
  json::value out = json_member(claim, "spec");
  object_at(out, "").emplace("volumeMode", "Filesystem");
  for (const char* path : {"resources.requests", "resources.limits"}) {
    for (auto& each : object_at(out, path)) each.value() = canonical_quantity(each.value());
  }
  return out;
}

/// The fields of `object` that must equal those of `existing`, with their defaults.
json::value immutable_fields(const json::value& object, const json::value& existing) {
  const std::string kind = json_string(object, "kind");
  const json::value& spec = json_member(object, "spec");
  json::object out, fixed;
  if (is_among(kind, "Deployment StatefulSet")) fixed["selector"] = json_member(spec, "selector");
  if (kind == "Service") fixed["clusterIP"] = json_string(spec, "clusterIP");
  if (kind == "StatefulSet") {
    fixed["serviceName"] = json_string(spec, "serviceName");
    fixed["podManagementPolicy"] = json_string(spec, "podManagementPolicy") == "Parallel" ? "Parallel" : "OrderedReady";
    json::array& claims = fixed["volumeClaimTemplates"].emplace_array();
    for (const json::value& each : json_items(spec, "volumeClaimTemplates")) {
      claims.push_back(json::object{
          {"name", name_of(each)}, {"metadata", json_member(each, "metadata")}, {"spec", canonical_claim_spec(each)}});
    }
  }
  out["spec"] = kind == "PersistentVolumeClaim" ? canonical_claim_spec(object) : json::value(std::move(fixed));
  // The deployer recreates a hook's ConfigMap.
  if (kind == "ConfigMap" && json_member(existing, "immutable") == true && !is_hook(object)) {
    for (const char* key : {"immutable", "data", "binaryData"}) out[key] = json_member(object, key);
  }
  out["kind"] = kind;
  return without_empty_parts(out);
}

json::array immutable_changes(const json::value& before, const json::value& after) {
  json::array out;
  // A Service that stops naming its address keeps it.
  if (json_string(after, "kind") == "Service" && json_string(field_at(after, "spec.clusterIP")).empty() &&
      field_at(before, "spec.clusterIP") != "None")
    return out;
  compare_fields(kind_and_name(after), "", immutable_fields(before, before), immutable_fields(after, before), out);
  return out;
}

std::string advice_for_change(const json::value& object, const json::value& change) {
  const std::string kind = json_string(object, "kind"), field = json_string(change, "field");
  if (field == kClaimSizeField &&
      quantity_bytes(json_member(change, "after")) > quantity_bytes(json_member(change, "before")))
    return "The cluster refuses this unless the claim's storage class can expand volumes, so ask the trustee first";
  if (kind == "Service" && json_member(change, "after") == "")
    return "The field is immutable, so the Service stays headless unless you give it another name";
  const std::string lead = "The field is immutable, so the cluster cannot apply this. Keep the earlier value, or ";
  if (kind == "PersistentVolumeClaim") return lead + "add a claim with another name and copy the data with a Job";
  if (kind != "StatefulSet") return lead + "give the object another name";
  // Pods that the new selector does not match would keep their names, and block their successors.
  return lead + fmt::format(
                    "have the trustee run 'kubectl delete statefulset {}{}' after the release. Its claims stay as "
                    "they are, and only the trustee can resize them",
                    name_of(object), field.starts_with("spec.selector") ? "" : " --cascade=orphan");
}

std::string describe_side(const json::value& change, std::string_view side) {
  const json::value& value = json_member(change, side);
  return value.is_null() || value == "" ? "(absent)" : fmt::format("{:.200}", json::serialize(value));
}

void warn_about_object(const json::value& object, const std::vector<EarlierRelease>& earlier,
                       std::vector<std::string>& out) {
  const std::string name = kind_and_name(object);
  const auto agrees = [&](const EarlierRelease& each) {
    const json::value& old = find_object(each.objects, name);
    return !old.is_null() && immutable_changes(old, object).empty();
  };
  const auto other = std::ranges::find_if_not(earlier, agrees);
  if (other == earlier.end()) return;
  const json::value& before = find_object(other->objects, name);
  const auto same = std::find_if(other, earlier.end(), agrees);
  const bool is_repeated = other != earlier.begin(), is_return = same != earlier.end();
  if (before.is_null() || (is_repeated && is_return)) return;
  for (const json::value& change : immutable_changes(before, object)) {
    std::string advice =
        is_return ? fmt::format("This returns to version {}, which works if the cluster did not apply the later value",
                                same->version)
                  : advice_for_change(object, change);
    if (is_repeated) {
      advice = fmt::format("Version {} has this value too, so ignore this if that release became ready. {}",
                           earlier.front().version, advice);
    }
    out.push_back(fmt::format("{}: {} changes from {} in version {} to {}. {}", name, json_string(change, "field"),
                              describe_side(change, "before"), other->version, describe_side(change, "after"), advice));
  }
}

}  // namespace

std::vector<std::string> immutable_field_warnings(const json::array& objects,
                                                  const std::vector<EarlierRelease>& earlier) {
  std::vector<std::string> out;
  for (const json::value& object : objects) warn_about_object(object, earlier, out);
  return out;
}

}  // namespace holdfast::workload
