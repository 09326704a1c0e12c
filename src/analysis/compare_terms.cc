#include "analysis/compare_terms.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "agreement/agreement.h"
#include "agreement/checks/decisions.h"
#include "agreement/form.h"
#include "agreement/span.h"
#include "analysis/compare_data_model.h"
#include "analysis/danger.h"
#include "analysis/preview.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;
using Kind = Change::Kind;

std::string text_of(const Plan& plan, const Prohibition& rule) {
  const std::string whom =
      rule.party ? "'" + plan.parties[*rule.party].name + "'" : fmt::format("{}", fmt::join(rule.countries, ", "));
  const std::string from =
      rule.control_at == kShareControl ? "" : fmt::format(" (owned from {})", share_text(rule.control_at));
  if (rule.kind == Prohibition::Kind::bulk)
    return fmt::format("at most {} of {} to {}{}", rule.limit->text, rule.category, whom, from);
  return fmt::format("never {} to {}{}{}", rule.category, whom, from,
                     rule.allowed == Level::nothing ? "" : fmt::format(", unless {}", to_string(rule.allowed)));
}

void compare_prohibitions(const Plan& before, const Plan& after, std::vector<Change>& out) {
  std::map<std::string, std::uint32_t> was, now;
  for (const Prohibition& rule : before.prohibitions) was.emplace(text_of(before, rule), rule.line);
  for (const Prohibition& rule : after.prohibitions) now.emplace(text_of(after, rule), rule.line);
  for (const auto& [text, line] : was) {
    if (!now.contains(text)) out.push_back(term(Kind::loosens, "this prohibition is removed: " + text, 0, line));
  }
  for (const auto& [text, line] : now) {
    if (!was.contains(text)) out.push_back(term(Kind::tightens, "a new prohibition: " + text, line, 0));
  }
}

/// "us-28cfr202@1 (SHA-256 c1b2a3d4…), for 'maker'".
std::string text_of(const Plan& plan, const AdoptedPack& pack) {
  std::set<std::string> named;
  for (const PartyIndex party : pack.named) named.insert("'" + plan.parties[party].name + "'");
  return fmt::format("{} (SHA-256 {}…){}", pack.reference(), to_hex(pack.hash.view()).substr(0, 8),
                     named.empty() ? "" : fmt::format(", for {}", fmt::join(named, ", ")));
}

/// A law that stands no more opens what it closed. Of another text of it nobody can say here which of the two is
/// stricter.
void compare_packs(const Plan& before, const Plan& after, std::vector<Change>& out) {
  for (const AdoptedPack& pack : after.packs) {
    const auto old = std::ranges::find(before.packs, pack.name, &AdoptedPack::name);
    if (old == before.packs.end()) {
      out.push_back(term(Kind::tightens, fmt::format("a new rule pack applies: {}, {}", text_of(after, pack), pack.title),
                         pack.line, 0));
    } else if (old->hash != pack.hash || text_of(before, *old) != text_of(after, pack)) {
      out.push_back(
          unbound(Kind::alters,
                  fmt::format("a different rule pack applies: {}; before: {}", text_of(after, pack), text_of(before, *old)),
                  pack.line, old->line));
    }
  }
  for (const AdoptedPack& pack : before.packs) {
    if (std::ranges::find(after.packs, pack.name, &AdoptedPack::name) != after.packs.end()) continue;
    out.push_back(unbound(
        Kind::loosens, fmt::format("this rule pack is removed: {}, {}", text_of(before, pack), pack.title), 0, pack.line));
  }
}

std::set<std::string> depositors_of(const Plan& plan, const Collection& collection) {
  std::set<std::string> out;
  for (const PartyIndex party : collection.depositors) out.insert(plan.parties[party].name);
  return out;
}

std::string conversion_of(const Field& field) {
  const std::string agreed = field.convert ? field.convert->text() : "";
  return "where it can be converted" + (agreed.empty() ? "" : " (" + agreed + ")");
}

bool can_lose_values(const Field& field) {
  const auto removes = [](const auto& pair) { return pair.second.empty(); };
  return field.convert && (field.convert->rest || std::ranges::any_of(field.convert->values, removes));
}

/// A field that is called otherwise leaves the rules about what it was called. What is stored of one of another type is
/// converted when it is read (disclosure/written/convert.h).
void compare_fields(const Collection& old, const Collection& collection, std::vector<Change>& out) {
  for (const Field& field : collection.fields) {
    const auto was = std::ranges::find(old.fields, field.name, &Field::name);
    const auto found = [](const std::optional<FindBy>& by) {
      if (!by) return std::string("not at all");
      return by->as == FindBy::As::exact ? std::string(by->unique ? "exactly, unique" : "exactly") : "as " + by->text();
    };
    const std::string now = found(field.find_by), before = was == old.fields.end() ? found({}) : found(was->find_by);
    if (now == before) continue;
    out.push_back(term(
        Kind::alters, fmt::format("people are found by {}.{} {}; before: {}", collection.name, field.name, now, before),
        field.find_by ? field.find_by->line : field.line, 0));
  }
  for (const Field& field : collection.fields) {
    const auto was = std::ranges::find(old.fields, field.name, &Field::name);
    const std::string name = collection.name + "." + field.name;
    if (was == old.fields.end()) {
      out.push_back(term(Kind::loosens,
                         fmt::format("the trustee newly stores {} ({}), for {}", name, field.category,
                                     agreement::span_text(collection.keep)),
                         field.line, 0));
      continue;
    }
    if (was->category != field.category) {
      out.push_back(unbound(Kind::alters, fmt::format("{} has the category {}; before: {}", name, field.category, was->category),
                            field.line, was->line));
    }
    const std::string agreed = conversion_of(field), earlier = conversion_of(*was);
    if (was->type != field.type) {
      const std::string_view else_refused =
          field.convert && field.convert->rest ? "" : "; adoption is refused while any value cannot be converted";
      out.push_back(
          term(Kind::alters,
               fmt::format("{} is {}; before: {}. Stored data is read as {} {}{}", name, to_string(field.type),
                           to_string(was->type), to_string(field.type), agreed, else_refused),
               field.line, was->line));
    } else if (agreed != earlier) {
      out.push_back(term(
          Kind::alters,
          fmt::format("data stored in {} under an earlier type is read {}; before: {}", name, agreed, earlier),
          field.line, was->line));
    }
    if ((was->type != field.type || agreed != earlier) && can_lose_values(field)) {
      out.push_back(term(Kind::destroys,
                         fmt::format("the conversion of {} can permanently remove or overwrite values", name), field.line,
                         was->line));
    }
  }
}

std::string shape_text(const Collection& collection) {
  return collection.key ? fmt::format("many records per subject, keyed by '{}'", *collection.key)
                        : "one record per subject";
}

void compare_collections(const Plan& before, const Plan& after, std::vector<Change>& out) {
  for (const Collection& collection : after.collections) {
    const auto index = before.find_collection(collection.name);
    compare_data_model(index ? before.collections[*index] : Collection(), collection, out);
    if (!index) {
      out.push_back(
          term(Kind::loosens, "the trustee newly stores " + describe_stored(after, collection), collection.line, 0));
      continue;
    }
    const Collection& old = before.collections[*index];
    compare_fields(old, collection, out);
    if (collection.key != old.key) {
      out.push_back(
          term(Kind::alters,
               fmt::format("'{}' holds {}; before: {}", collection.name, shape_text(collection), shape_text(old)),
               collection.line, old.line));
    }
    if (collection.keep != old.keep) {
      const bool longer = collection.keep > old.keep;
      out.push_back(
          term(longer ? Kind::loosens : Kind::destroys,
               fmt::format("'{}' is kept for {}; before: {}{}", collection.name, agreement::span_text(collection.keep),
                           agreement::span_text(old.keep), longer ? "" : ". Adoption permanently removes older records"),
               collection.line, old.line));
    }
    const auto was = depositors_of(before, old), now = depositors_of(after, collection);
    if (was != now) {
      out.push_back(term(std::ranges::includes(was, now) ? Kind::tightens : Kind::loosens,
                         fmt::format("'{}' takes deposits from {}; before: {}", collection.name, fmt::join(now, ", "),
                                     fmt::join(was, ", ")),
                         collection.line, old.line));
    }
  }
}

/// The rules of `plan`. If only `other` has a rule for workloads, the one for modules takes its place.
std::vector<ChangeRule> comparable_rules(const Plan& plan, const Plan& other) {
  std::vector<ChangeRule> out = change_rules(plan);
  const auto module = std::ranges::find(out, "module", &ChangeRule::name);
  if (other.change_workload && !plan.change_workload && module != out.end()) {
    out.push_back({"workload", "a workload", module->signed_by, module->besides});
  }
  return out;
}

/// By whom a change, a module, an emergency and a suspension are signed, and what else these take.
void compare_change_rules(const Plan& before, const Plan& after, std::vector<Change>& out) {
  const std::vector<ChangeRule> was = comparable_rules(before, after), now = comparable_rules(after, before);
  for (const ChangeRule& rule : now) {
    const auto old = std::ranges::find(was, rule.name, &ChangeRule::name);
    const std::string had = old == was.end() ? "it was not possible" : old->needs();
    if (had == rule.needs()) continue;
    out.push_back(
        term(Kind::signs, fmt::format("{} must be signed by {}; before: {}", rule.what, rule.needs(), had), 0, 0));
  }
  for (const ChangeRule& rule : was) {
    if (std::ranges::find(now, rule.name, &ChangeRule::name) != now.end()) continue;
    out.push_back(term(
        Kind::signs,
        fmt::format("{} is no longer possible; before: it had to be signed by {}", rule.what, rule.needs()), 0,
        0));
  }
}

void compare_signers(const Plan& before, const Plan& after, std::vector<Change>& out) {
  compare_change_rules(before, after, out);
  for (const Party& party : after.parties) {
    const auto index = before.find_party(party.name);
    if (!index) {
      if (party.key && party.role != Role::recipient) {
        out.push_back(term(Kind::signs,
                           fmt::format("'{}' is new, and may sign as {}", party.name, to_string(party.role)),
                           party.line, 0));
      }
      continue;
    }
    const Party& old = before.parties[*index];
    if (old.role != party.role) {
      out.push_back(term(Kind::signs,
                         fmt::format("'{}' is {}; before: {}", party.name, to_string(party.role), to_string(old.role)),
                         party.line, old.line));
    }
    if (old.key.has_value() != party.key.has_value() || (party.key && !(*old.key == *party.key))) {
      out.push_back(term(Kind::signs,
                         party.key ? fmt::format("'{}' signs with a different key: {}", party.name, party.key->text())
                                   : fmt::format("'{}' no longer has a key", party.name),
                         party.line, old.line));
    }
  }
  for (const Party& party : before.parties) {
    if (party.role != Role::recipient && party.key && !after.find_party(party.name)) {
      out.push_back(term(Kind::signs,
                         fmt::format("'{}', the {}, is no longer a party", party.name, to_string(party.role)), 0,
                         party.line));
    }
  }
  const bool log = before.log.has_value() != after.log.has_value() || (after.log && !(*after.log == *before.log));
  if (log) {
    out.push_back(term(Kind::signs,
                       after.log ? "the evidence log's key has changed to " + after.log->text()
                                 : "no key of the log is pinned any more",
                       0, 0));
  }
  if (!(before.witnesses == after.witnesses)) {
    const std::string now = after.witnesses.text(), was = before.witnesses.text();
    out.push_back(term(Kind::signs,
                       now == was ? "a witness of the evidence signs with a different key"
                                  : fmt::format("the evidence must be cosigned by {}; before: {}", now, was),
                       0, 0));
  }
}

}  // namespace

void compare_until(const std::string& whose, const std::optional<Until>& was, const std::optional<Until>& now,
                   std::uint32_t line, std::uint32_t old_line, std::vector<Change>& out) {
  if (was == now) return;
  const auto text = [](const std::optional<Until>& until) { return until ? until->text() : std::string("none"); };
  const bool later = was && (!now || *was < *now);
  out.push_back(term(later ? Kind::loosens : Kind::tightens,
                     fmt::format("the last day of {} is {}; before: {}", whose, text(now), text(was)), line, old_line));
}

void compare_terms(const Plan& before, const Plan& after, std::vector<Change>& out) {
  compare_until("the agreement", before.until, after.until, 0, 0, out);
  if (before.subjects_country != after.subjects_country) {
    out.push_back(unbound(
        Kind::alters,
        fmt::format("the subjects are in {}; before: {}", after.subjects_country, before.subjects_country), 0, 0));
  }
  if (before.remember_erased != after.remember_erased) {
    out.push_back(
        term(Kind::alters,
             fmt::format("the id of a person who is erased from now on is refused for {}; before: {}",
                         agreement::span_text(after.remember_erased), agreement::span_text(before.remember_erased)),
             0, 0));
  }
  for (const agreement::Waiver& waiver : after.waivers) {
    if (!find_waiver(before, waiver.of, waiver.target))
      out.push_back(unbound(Kind::loosens, describe(waiver), waiver.line, 0));
  }
  compare_prohibitions(before, after, out);
  compare_packs(before, after, out);
  compare_collections(before, after, out);
  for (const TokenChange& change : token_changes(before, after)) {
    const Collection& collection = after.collections[change.collection];
    out.push_back(term(
        Kind::alters,
        fmt::format("the tokens of {}.{} that flow '{}' gives change with {}: '{}' cannot match them to "
                    "the tokens it has",
                    collection.name, collection.fields[change.field].name, change.flow, change.cause, change.recipient),
        change.line, 0));
  }
  compare_signers(before, after, out);
}

}  // namespace holdfast::analysis
