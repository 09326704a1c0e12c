#include "analysis/compare_data_model.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/sections/display_names.h"
#include "agreement/sections/files.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/legal_holds.h"
#include "agreement/sections/parents.h"
#include "agreement/sections/references.h"
#include "agreement/sections/withholding.h"
#include "analysis/danger.h"

namespace holdfast::analysis {
namespace {

/// Sentences that are the same in every version that has the term, with their lines.
using Statements = std::map<std::string, std::uint32_t>;

void compare_statements(const Statements& was, const Statements& now, Change::Kind added, Change::Kind removed,
                        std::vector<Change>& out) {
  for (const auto& [text, line] : now) {
    if (!was.contains(text)) out.push_back(term(added, text, line, 0));
  }
  for (const auto& [text, line] : was) {
    if (!now.contains(text)) out.push_back(term(removed, "no longer applies: " + text, 0, line));
  }
}

Statements index_statements(const agreement::Collection& collection) {
  Statements out;
  for (const agreement::Index& index : collection.indexes) {
    out.emplace(fmt::format("'{}' has the index '{}', {}", collection.name, index.name, describe(collection, index)),
                index.line);
  }
  return out;
}

Statements parent_statements(const agreement::Collection& collection) {
  if (!collection.parent) return {};
  return {{fmt::format("in '{}', {}", collection.name, describe_parent(collection)), collection.parent->line}};
}

Statements file_set_statements(const agreement::Collection& collection) {
  Statements out;
  for (const agreement::Field& field : collection.fields) {
    if (field.is_set) out.emplace(fmt::format("{}.{} is a set of files", collection.name, field.name), field.line);
  }
  return out;
}

Statements withholding_statements(const agreement::Collection& collection) {
  Statements out;
  for (const agreement::Withholding& each : collection.withholdings) {
    out.emplace(fmt::format("'{}' has {}", collection.name, describe(each)), each.line);
  }
  return out;
}

void compare_holds(const agreement::Collection& old, const agreement::Collection& collection,
                   std::vector<Change>& out) {
  const auto &was = old.legal_hold, &now = collection.legal_hold;
  if (was && !now) {
    out.push_back(term(Change::Kind::tightens,
                       fmt::format("no longer applies: records of '{}' are {}", old.name, describe(*was)), 0,
                       was->line));
  }
  if (!now || (was && describe(*was) == describe(*now))) return;
  const bool is_only_shorter = was && was->basis == now->basis && now->duration < was->duration;
  out.push_back(term(is_only_shorter ? Change::Kind::tightens : Change::Kind::loosens,
                     fmt::format("records of '{}' are {}{}", collection.name, describe(*now),
                                 was ? fmt::format(" (before: {})", describe(*was)) : ""),
                     now->line, was ? was->line : 0));
}

/// A display name can mislead people about what is stored, so no change of it counts as one that only closes.
void compare_display_names(const agreement::Collection& old, const agreement::Collection& collection,
                           std::vector<Change>& out) {
  const auto compare = [&](const std::string& name, const auto& was, const auto& now) {
    if (was.display_name == now.display_name) return;
    out.push_back(term(Change::Kind::alters,
                       fmt::format("the display name of {} is {}; before: {}", name,
                                   agreement::describe_display_name(now.display_name),
                                   agreement::describe_display_name(was.display_name)),
                       now.line, was.line));
  };
  compare("'" + collection.name + "'", old, collection);
  for (const agreement::Field& field : collection.fields) {
    const auto was = std::ranges::find(old.fields, field.name, &agreement::Field::name);
    compare(collection.name + "." + field.name, was == old.fields.end() ? agreement::Field() : *was, field);
  }
}

Statements access_statements(const agreement::Plan& plan, const agreement::Flow& flow) {
  Statements out;
  for (const auto& [verb, grants] : {std::pair("queries", &flow.queries), {"receives exact counts of", &flow.counts}}) {
    for (const agreement::IndexGrant& grant : *grants) {
      const std::string index = describe(plan.collections[grant.collection], index_of(plan, grant));
      out.emplace(fmt::format("flow '{}' {} {} ({})", flow.name, verb, grant.name, index), grant.line);
    }
  }
  if (flow.legal_hold) {
    out.emplace(fmt::format("flow '{}' reads the records of restricted people, and of erased people under a legal hold",
                            flow.name),
                flow.line);
  }
  return out;
}

/// A link to another file opens it to anybody in any country.
void compare_links(const agreement::Plan& before, const agreement::Flow& old, const agreement::Plan& after,
                   const agreement::Flow& flow, std::vector<Change>& out) {
  const std::string was = old.links ? describe_links(before, old) : "no links";
  const std::string now = flow.links ? describe_links(after, flow) : "no links";
  if (was == now) return;
  const auto is_new = [&](const agreement::Datum& file) {
    return !old.links || !find_given_file(before, old, name_of(after, file));
  };
  std::string text = fmt::format("flow '{}' makes {}{}; before: {}", flow.name, now,
                                 flow.links ? ", for anybody who holds one" : "", was);
  if (flow.links && std::ranges::any_of(given_files(after, flow), is_new)) {
    constexpr auto kClear = static_cast<std::uint32_t>(agreement::Level::clear);
    out.push_back({Change::Kind::opens, kDangerOpens + kDangerOpensAbroad + kDangerLevel * kClear, std::move(text), "",
                   flow.line, old.line});
  } else {
    const bool is_longer = flow.links > old.links || flow.link_cache > old.link_cache;
    out.push_back(
        term(is_longer ? Change::Kind::loosens : Change::Kind::tightens, std::move(text), flow.line, old.line));
  }
}

}  // namespace

void compare_data_model(const agreement::Collection& old, const agreement::Collection& collection,
                        std::vector<Change>& out) {
  compare_statements(index_statements(old), index_statements(collection), Change::Kind::alters, Change::Kind::tightens,
                     out);
  // A new withholding limits a person's right of access, and ending one reveals the field, so neither only closes.
  compare_statements(withholding_statements(old), withholding_statements(collection), Change::Kind::alters,
                     Change::Kind::loosens, out);
  // Without a parent, records are kept for longer.
  compare_statements(parent_statements(old), parent_statements(collection), Change::Kind::alters, Change::Kind::loosens,
                     out);
  compare_statements(file_set_statements(old), file_set_statements(collection), Change::Kind::alters,
                     Change::Kind::alters, out);
  compare_holds(old, collection, out);
  compare_display_names(old, collection, out);
  for (const agreement::Field& was : old.fields) {
    const auto now = std::ranges::find(collection.fields, was.name, &agreement::Field::name);
    if (!was.is_reference() || was.on_erasure == agreement::OnErasure::blank ||
        (now != collection.fields.end() && now->is_reference())) {
      continue;
    }
    out.push_back(term(Change::Kind::alters,
                       fmt::format("flows leave out the stored records that have the reference {}.{}, because the log "
                                   "cannot name its person any more; deposit those records again",
                                   old.name, was.name),
                       0, was.line));
  }
  for (const agreement::Field& field : collection.fields) {
    if (!field.is_reference()) continue;
    const auto was = std::ranges::find(old.fields, field.name, &agreement::Field::name);
    const bool existed = was != old.fields.end() && was->is_reference();
    if (existed && was->on_erasure == field.on_erasure) continue;
    out.push_back(
        term(Change::Kind::alters,
             fmt::format("erasing the person in {}.{} {}{}", collection.name, field.name, describe(field.on_erasure),
                         existed ? fmt::format("; before: it {}", describe(was->on_erasure)) : ""),
             field.line, existed ? was->line : 0));
  }
}

void compare_index_access(const agreement::Plan& before, const agreement::Flow& old, const agreement::Plan& after,
                          const agreement::Flow& flow, std::vector<Change>& out) {
  compare_links(before, old, after, flow, out);
  compare_statements(access_statements(before, old), access_statements(after, flow), Change::Kind::loosens,
                     Change::Kind::tightens, out);
}

}  // namespace holdfast::analysis
