#include "trustee/governance/orphan_tally.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "trustee/write/record_schema.h"

namespace holdfast::trustee {

OrphanTally::OrphanTally(const agreement::Plan& now, const agreement::Plan& next, UnixMillis at) : at_(at) {
  const vault::Schema before = schema_of(now), after = schema_of(next);
  for (const agreement::Collection& children : next.collections) {
    if (!children.parent) continue;
    const auto& rule = after.find(children.tag)->parent;
    const vault::CollectionSchema* const old = before.find(children.tag);
    if (old && old->parent && old->parent->definition == rule->definition) continue;
    relations_.push_back({&children, &next.collections[children.parent->collection], rule});
  }
}

void OrphanTally::add(const LockerId& owner, vault::CollectionId collection, const vault::StoredRow& row) {
  for (Relation& each : relations_) {
    const auto is_in = [&](const agreement::Collection& wanted) {
      return collection == wanted.tag && (at_ - row.deposited) / 1000 < wanted.keep.count();
    };
    const auto hash_of = [&](ByteView key) {
      return std::hash<Bytes>()(Bytes(each.rule->key_index.empty() ? owner.view() : ByteView()).append(key));
    };
    // A record that only a legal hold keeps cannot be a parent.
    if (is_in(*each.parents) && std::ranges::none_of(row.referenced, &vault::Referenced::is_held))
      each.existing.push_back(hash_of(row.key));
    if (!is_in(*each.children)) continue;
    ++each.held;
    if (const Bytes key = each.rule->key_of(row.key, row.record); !key.empty()) each.named.push_back(hash_of(key));
  }
}

void OrphanTally::report(std::vector<Consequence>& out) {
  for (Relation& each : relations_) {
    std::ranges::sort(each.existing);
    const auto missing = static_cast<std::uint64_t>(std::ranges::count_if(
        each.named, [&](std::size_t parent) { return !std::ranges::binary_search(each.existing, parent); }));
    if (missing == 0) continue;
    out.push_back({Consequence::Kind::orphaned, each.children->name, missing, each.held,
                   fmt::format("removes {} of {} in {}, with their own children, since {} lacks the parent that their "
                               "'{}' names",
                               with_commas(missing), counted(each.held, "record", "records"), each.children->name,
                               each.parents->name, each.rule->field_name)});
  }
}

}  // namespace holdfast::trustee
