#include "trustee/governance/consequences.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "agreement/span.h"
#include "analysis/compare.h"
#include "base/plain.h"
#include "disclosure/lookup.h"
#include "disclosure/search.h"
#include "disclosure/value.h"
#include "trustee/governance/orphan_tally.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/write/record_schema.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

using ConsequenceKind = Consequence::Kind;

/// A field whose tokens change, with how many values it holds.
struct TokenTally {
  analysis::TokenChange change;
  const agreement::Field* field = nullptr;
  std::uint64_t held = 0;
};

/// A field that people are found by in another way than before.
struct LookupTally {
  const agreement::Field* field = nullptr;
  std::uint64_t held = 0, unfindable = 0;
  std::vector<std::size_t> hashes = {};  ///< of the normalised values, if they are to be unique

  void add(ByteView value) {
    const auto text = disclosure::text_of(value);
    if (!text || text->empty()) return;
    ++held;
    const std::string normalised = disclosure::comparable_as(*field->find_by, *text);
    if (normalised.empty()) ++unfindable;
    if (!normalised.empty() && field->find_by->unique) hashes.push_back(std::hash<std::string>()(normalised));
  }

  std::uint64_t count_shared() {
    std::ranges::sort(hashes);
    std::uint64_t shared = 0;
    for (std::size_t i = 0; i < hashes.size(); ++i) {
      const bool as_before = i > 0 && hashes[i] == hashes[i - 1];
      if (as_before || (i + 1 < hashes.size() && hashes[i] == hashes[i + 1])) ++shared;
    }
    return shared;
  }
};

/// A field that a search index covers for the first time.
struct SearchTally {
  const agreement::Field* field = nullptr;
  agreement::Index::Search kind{};
  std::uint64_t held = 0, truncated = 0;

  void add(const vault::Record& stored) {
    const std::string text = searched_text(*field, stored);
    held += text.empty() ? 0 : 1;
    truncated += disclosure::check_word_count(kind, text) ? 0 : 1;
  }
};

bool is_searched(const agreement::Collection& collection, vault::FieldTag tag, agreement::Index::Search kind) {
  return std::ranges::any_of(collection.indexes, [&](const agreement::Index& index) {
    return index.search == kind && std::ranges::any_of(index.searched, [&](agreement::FieldIndex field) {
             return collection.fields[field].tag == tag;
           });
  });
}

/// Counts what a new version does to the records of one collection.
class CollectionTally {
 public:
  /// `old`: the collection as it was last declared.
  CollectionTally(const agreement::Collection& old, const agreement::Collection& next, UnixMillis now)
      : old_(old), next_(next), now_(now) {
    for (const agreement::Field& field : next.fields) {
      for (const auto kind : {agreement::Index::Search::words, agreement::Index::Search::prefixes}) {
        if (is_searched(next, field.tag, kind) && !is_searched(old, field.tag, kind)) searches_.push_back({&field, kind});
      }
      const auto was = std::ranges::find(old.fields, field.tag, &agreement::Field::tag);
      if (!field.find_by || was == old.fields.end()) continue;
      if (!was->find_by || was->find_by->text() != field.find_by->text()) lookups_.push_back({&field});
    }
  }

  vault::CollectionId tag() const { return next_.tag; }
  void watch_tokens(const analysis::TokenChange& change) { tokens_.push_back({change, &next_.fields[change.field]}); }
  bool has_work() const {
    return next_.keep < old_.keep || changes_shape() || !tokens_.empty() || !lookups_.empty() || !searches_.empty();
  }

  void add(UnixMillis deposited, const vault::Record& stored, bool is_row) {
    if (is_older(deposited, old_.keep)) return;
    ++held_;
    if (is_older(deposited, next_.keep)) return void(++expired_);
    if (is_row != next_.append_only()) return void(++hidden_);
    for (SearchTally& each : searches_) each.add(stored);
    if (tokens_.empty() && lookups_.empty()) return;
    const vault::Record& record = as_declared(next_.fields, stored, spare_);
    for (TokenTally& each : tokens_) each.held += record.find(each.field->tag) != nullptr ? 1 : 0;
    for (LookupTally& each : lookups_) {
      if (const Bytes* const value = record.find(each.field->tag)) each.add(*value);
    }
  }

  void report(std::vector<Consequence>& out) {
    const auto add_if_any = [&out](Consequence consequence) {
      if (consequence.count > 0) out.push_back(std::move(consequence));
    };
    add_if_any({ConsequenceKind::expired, next_.name, expired_, held_,
                fmt::format("removes {} of {} in {}, since 'keep' is now {}", with_commas(expired_),
                            counted(held_, "record", "records"), next_.name, agreement::span_text(next_.keep))});
    add_if_any(
        {ConsequenceKind::hidden, next_.name, hidden_, held_,
         fmt::format("leaves {} in {} unreadable by flows, since the collection {} its 'key'; deposit them again",
                     counted(hidden_, "record", "records"), next_.name, next_.key ? "gains" : "loses")});
    for (const TokenTally& each : tokens_) {
      add_if_any(
          {ConsequenceKind::tokens, name_of(*each.field), each.held, each.held,
           fmt::format("changes the tokens of {} in {} that flow '{}' gives: '{}' cannot match them to the tokens "
                       "it has",
                       counted(each.held, "value", "values"), name_of(*each.field), each.change.flow,
                       each.change.recipient)});
    }
    for (const SearchTally& each : searches_) {
      add_if_any({ConsequenceKind::truncated, name_of(*each.field), each.truncated, each.held,
                  fmt::format("indexes only the first words of {} of {} in {}, since they are too long; a search "
                              "misses the other words",
                              with_commas(each.truncated), counted(each.held, "value", "values"), name_of(*each.field))});
    }
    for (LookupTally& each : lookups_) {
      const std::string name = name_of(*each.field), people = counted(each.held, "person", "people");
      const std::string advice = "'holdfast agreement unfit " + next_.name + "' lists them once it is in force";
      add_if_any({ConsequenceKind::unfindable, name, each.unfindable, each.held,
                  fmt::format("cannot find {} of {} by {}, since their value is not a valid {}; {}",
                              with_commas(each.unfindable), people, name, to_string(each.field->find_by->as), advice)});
      const std::uint64_t shared = each.count_shared();
      add_if_any({ConsequenceKind::shared, name, shared, each.held,
                  fmt::format("makes {} unique, but {} of {} share a value, so a lookup by it may fail; {}", name,
                              with_commas(shared), people, advice)});
    }
  }

 private:
  bool changes_shape() const { return old_.append_only() != next_.append_only(); }
  bool is_older(UnixMillis deposited, std::chrono::seconds keep) const {
    return (now_ - deposited) / 1000 >= keep.count();
  }
  std::string name_of(const agreement::Field& field) const { return next_.name + "." + field.name; }

  const agreement::Collection& old_;
  const agreement::Collection& next_;
  UnixMillis now_;
  std::uint64_t held_ = 0, expired_ = 0, hidden_ = 0;
  std::vector<TokenTally> tokens_;
  std::vector<LookupTally> lookups_;
  std::vector<SearchTally> searches_;
  vault::Record spare_;
};

std::vector<CollectionTally> tallies_for(const Declared& declared, const agreement::Plan& now,
                                         const agreement::Plan& next, UnixMillis at) {
  const auto tokens = analysis::token_changes(now, next);
  std::vector<CollectionTally> out;
  for (const agreement::Collection& collection : next.collections) {
    // A collection that an earlier version dropped still holds its records, under its last `keep`.
    const agreement::Collection* const old = declared.find(collection.tag);
    if (old == nullptr) continue;
    CollectionTally tally(*old, collection, at);
    for (const analysis::TokenChange& change : tokens) {
      if (next.collections[change.collection].tag == collection.tag) tally.watch_tokens(change);
    }
    if (tally.has_work()) out.push_back(std::move(tally));
  }
  return out;
}

void report_conversions(const std::vector<HeldField>& converted, std::vector<Consequence>& out) {
  for (const HeldField& each : converted) {
    const auto add_if_any = [&](ConsequenceKind kind, std::string_view verb, std::uint64_t count) {
      if (count == 0) return;
      out.push_back({kind, each.field, count, each.held,
                     fmt::format("{} {} of {} in {}", verb, with_commas(count), counted(each.held, "value", "values"),
                                 each.field)});
    };
    add_if_any(ConsequenceKind::removed, "removes", each.removed);
    add_if_any(ConsequenceKind::replaced, "substitutes the 'else' value for", each.replaced);
  }
}

}  // namespace

Result<Consequences> count_consequences(const Trustee::Impl& self, Snapshots& snapshots,
                                        const agreement::Plan& now, const agreement::Plan& next) {
  const auto declared = self.declared();
  if (declared->unread) return std::unexpected<Error>(*declared->unread);
  std::vector<CollectionTally> tallies = tallies_for(*declared, now, next, self.clock.now());
  RetypedCounter retyped(*declared, next);
  OrphanTally orphans(now, next, self.clock.now());
  const auto count = [&](vault::CollectionId id, const auto& stored) {
    retyped.add(id, stored.record);
    for (CollectionTally& tally : tallies) {
      constexpr bool kIsRow = std::is_same_v<decltype(stored), const vault::StoredRow&>;
      if (tally.tag() == id) tally.add(stored.deposited, stored.record, kIsRow);
    }
    return true;
  };
  if (!tallies.empty() || retyped.has_work() || orphans.has_work()) {
    HF_CHECK(visit_subjects(*self.vault, self.stopping, [&](const vault::Subject& subject) {
      return self.vault->records().read_all(subject, count, [&](vault::CollectionId id, const vault::StoredRow& row) {
        if (!subject.is_hold()) orphans.add(subject.locker(), id, row);
        return count(id, row);
      });
    }));
  }
  Consequences out{retyped.fields(), {}};
  report_conversions(out.converted, out.all);
  for (CollectionTally& tally : tallies) tally.report(out.all);
  orphans.report(out.all);
  for (const agreement::Workload* const was : analysis::workloads_losing_snapshots(now, next)) {
    out.all.push_back({Consequence::Kind::snapshots, was->name, 0, 0,
                       fmt::format("destroys all snapshots of workload '{}'", was->name)});
  }
  HF_TRY(const auto losses, snapshots.count_losses(now, next));
  for (const auto& [name, loss] : losses) {
    const agreement::Workload* const workload = next.find_workload(name);
    if (loss.count == 0 || !workload || !workload->snapshots) continue;
    out.all.push_back({Consequence::Kind::outdated, name, loss.count, loss.held,
                       fmt::format("destroys {} of {} of workload '{}', which the new terms no longer keep",
                                   with_commas(loss.count), counted(loss.held, "snapshot", "snapshots"), name)});
  }
  std::vector<Consequence> warnings;
  std::ranges::remove_copy_if(out.all, std::back_inserter(warnings), &Consequence::destroys);
  std::erase_if(out.all, [](const Consequence& each) { return !each.destroys(); });
  std::ranges::move(warnings, std::back_inserter(out.all));
  return out;
}

Result<void> require_harmless(const Consequences& consequences) {
  std::vector<std::string_view> losses;
  for (const Consequence& each : consequences.all) {
    if (each.destroys()) losses.emplace_back(each.text);
  }
  if (losses.empty()) return {};
  return fail(
      Code::conflict, "agreement.unconfirmed", "Holdfast-Confirm",
      fmt::format("nothing was adopted: this agreement {}. That cannot be undone; to confirm it, send the header "
                  "'Holdfast-Confirm: data-loss', or use 'holdfast agreement adopt --yes'",
                  fmt::join(losses, " and ")));
}

std::string consequences_json(const Consequences& consequences) {
  static constexpr std::array<std::string_view, 11> kKindNames{"expired",    "orphaned", "removed",  "snapshots",
                                                               "outdated",   "replaced", "hidden",   "tokens",
                                                               "unfindable", "shared",   "truncated"};
  boost::json::array converted, all;
  for (const HeldField& each : consequences.converted) {
    converted.push_back(boost::json::object{{"field", each.field},
                                            {"held", each.held},
                                            {"removed", each.removed},
                                            {"replaced", each.replaced},
                                            {"unfit", each.unfit}});
  }
  for (const Consequence& each : consequences.all) {
    all.push_back(boost::json::object{{"kind", kKindNames.at(static_cast<std::size_t>(each.kind))},
                                      {"name", each.name},
                                      {"count", each.count},
                                      {"held", each.held},
                                      {"destroys", each.destroys()},
                                      {"text", each.text}});
  }
  return fmt::format(R"("converted":{},"consequences":{})", boost::json::serialize(converted),
                     boost::json::serialize(all));
}

}  // namespace holdfast::trustee
