// Reads the record index: pages of records, counts, and the records that reference a subject.
#include <algorithm>

#include "vault/index/postings.h"
#include "vault/records/read_budget.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// One page examines at most this many entries, and reads the index in at most this many rounds.
constexpr std::size_t kExaminedMax = 20'000, kRoundsMax = 32;
/// One round reads at most about this many entries, over all values together.
constexpr std::size_t kEntriesPerRound = 4096;

}  // namespace

/// The entries of a selection's values, merged into the index's order, that pass its filter.
class Vault::Impl::Candidates {
 public:
  struct Candidate {
    Posting posting;
    record_entries::EntryPayload entry;
  };

  /// Borrows both.
  static Result<Candidates> create(const Vault::Impl& vault, const Selection& selection, ByteView after) {
    Candidates out(vault, selection);
    for (std::size_t i = 0; out.schema_ && i < out.schema_->collections.size(); ++i) {
      for (const RecordIndex& index : out.schema_->collections[i].indexes) {
        if (index.name != selection.index || index.oldest_first != selection.oldest_first) continue;
        out.index_ = &index;
        out.expired_ = vault.expired_until(out.schema_->collections[i].retention.keep);
      }
    }
    HF_CHECK(vault.require_complete(out.index_ ? out.index_->id : Bytes(), selection.index));
    // The checks for a stale draft fail only if the agreement changed just now.
    if (!out.index_ || selection.words.empty() != !out.index_->words) return stale_draft();
    const RecordIndex& index = *out.index_;
    std::vector<PostingList> lists(std::max<std::size_t>(selection.words.size(), 1), PostingList(vault.store));
    for (std::vector<Bytes>& parts : out.values_) {
      if (parts.size() != index.by.size()) return stale_draft();
      for (std::size_t i = 0; i < parts.size(); ++i) {
        if (index.by[i].kind == IndexTerm::Kind::subject || index.by[i].kind == IndexTerm::Kind::reference)
          parts[i] = vault.locker_of(parts[i]).view();
      }
      for (std::size_t word = 0; word < lists.size(); ++word) {
        if (index.words) parts.push_back(selection.words[word]);
        lists[word].add({vault.index_key, index, parts});
        parts.resize(index.by.size());
      }
    }
    Bytes first = record_entries::order_of(index, selection.range.low);
    Bytes last = record_entries::order_of(index, selection.range.high);
    if (!index.oldest_first) std::swap(first, last);
    out.postings_ = Postings(std::move(lists), std::max(first, Bytes(after)), std::move(last));
    return out;
  }

  bool is_exhausted() const { return postings_.is_exhausted(); }
  /// Of the last entry that was examined.
  const Bytes& position() const { return postings_.position(); }
  std::size_t examined() const { return examined_; }

  /// Examines up to `count` more entries.
  Result<std::vector<Candidate>> next(std::size_t count) {
    HF_TRY(auto postings, postings_.next(count));
    examined_ += postings.size();
    std::vector<Candidate> out;
    out.reserve(postings.size());
    for (Posting& posting : postings) {
      HF_CHECK(ReadBudget::spend());
      HF_TRY(auto entry, record_entries::EntryPayload::open(vault_->index_key, posting.item));
      HF_TRY(const bool passes, includes(entry));
      if (passes) out.push_back({std::move(posting), std::move(entry)});
    }
    return out;
  }

  /// The candidate's record, if it still has the entry's values.
  Result<std::optional<FoundRecord>> read(const Candidate& candidate) {
    const record_entries::Claim claim{values_[candidate.posting.value], selection_->words, candidate.posting.position};
    const auto has_values = [&](const Subject& subject, const OpenedRecord& opened) -> Result<bool> {
      HF_TRY(const Owner owner, vault_->owner_of(subject));
      return record_entries::matches(*index_, claim, owner, candidate.entry.name(), opened);
    };
    return vault_->read_named(candidate.entry, std::cref(has_values), {nullptr, &parents_});
  }

 private:
  Candidates(const Vault::Impl& vault, const Selection& selection)
      : vault_(&vault), selection_(&selection), schema_(vault.schema_state.current), values_(selection.values) {}

  Result<bool> includes(record_entries::EntryPayload& entry) {
    if (entry.deposited <= expired_ || (entry.not_after != 0 && entry.not_after <= vault_->clock.now())) return false;
    for (Referenced& each : entry.referenced) {
      if (each.on_erasure != OnErasure::keep) continue;
      HF_TRY(const auto link, vault_->follow(entry.collection, each));
      if (!link) return false;
      each = link->current;
    }
    if (std::optional<ParentLink> link = entry.parent) {
      HF_TRY(const bool is_kept,
             vault_->follow_parent(entry.collection, *link, entry.referenced, {nullptr, &parents_}));
      if (!is_kept) return false;
      if (link->held_until != 0) entry.referenced.push_back(Referenced::lost_parent(link->held_until));
    }
    return selection_->includes(entry.pseudonym, entry.referenced);
  }

  const Vault::Impl* vault_;
  const Selection* selection_;
  std::shared_ptr<const Schema> schema_;
  const RecordIndex* index_ = nullptr;
  UnixMillis expired_ = 0;
  std::vector<std::vector<Bytes>> values_;  ///< with lockers in place of subject ids
  Postings postings_{{}, {}, {}};
  ParentCache parents_;
  std::size_t examined_ = 0;
};

Result<std::optional<FoundRecord>> Vault::Impl::read_named(
    const record_entries::EntryPayload& entry,
    const std::function<Result<bool>(const Subject&, const OpenedRecord&)>& matches, const ParentLookup& lookup) const {
  HF_TRY(auto subject, open_owner(entry.locker, entry.pseudonym));
  if (!subject) return std::optional<FoundRecord>();
  std::uint64_t version = 0;
  auto opened = open_named(*subject, lookup, entry.name(), &version);
  if (!opened && !is_erased_since(opened.error())) return std::unexpected<Error>(opened.error());
  std::optional<OpenedRecord> record = opened ? *std::move(opened) : std::nullopt;
  if (!record || record->is_removed) return std::optional<FoundRecord>();
  HF_TRY(const bool is_match, matches(*subject, *record));
  if (!is_match) return std::optional<FoundRecord>();
  // A locker's name derives from the id, so a cached id never changes. An erasure wipes it with the key.
  Result<std::string> id;
  keys.find(entry.locker, [&id](const KeyCache::Key& key) { id->assign(key.id.data(), key.id_size); });
  if (id->empty()) {
    id = id_in(*subject, entry.collection);
    if (!id && !is_erased_since(id.error())) return std::unexpected<Error>(id.error());
    if (!id) return std::optional<FoundRecord>();
    keys.keep_id(entry.locker, *id);
  }
  auto referenced = record->referenced();
  return std::optional(FoundRecord{*std::move(subject),
                                   *std::move(id),
                                   entry.collection,
                                   entry.key,
                                   {version, entry.deposited, std::move(record->record), std::move(referenced)}});
}

Result<std::optional<FoundRecord>> Vault::Impl::check_entry(const Draft& draft, const RecordIndex& index,
                                                            const storage::Item& item,
                                                            const record_entries::EntryPayload& entry) const {
  const CollectionSchema* const declared = draft.schema_->find(entry.collection);
  if (!declared || entry.deposited <= expired_until(declared->retention.keep)) return std::optional<FoundRecord>();
  const auto has_entry = [&](const Subject& subject, const OpenedRecord& opened) -> Result<bool> {
    HF_TRY(const Owner owner, owner_of(subject));
    return std::ranges::count(record_entries::index_keys(index_key, index, owner, entry.name(), opened), item.key) > 0;
  };
  return read_named(entry, has_entry, {&draft});
}

Result<QueryPage> Queries::query(const Selection& selection, ByteView after, std::size_t limit) const {
  HF_TRY(Vault::Impl::Candidates candidates, Vault::Impl::Candidates::create(*impl_, selection, after));
  QueryPage out;
  out.records.reserve(limit);
  const std::size_t most = std::max(limit + 1, kEntriesPerRound / std::max<std::size_t>(selection.values.size(), 1));
  std::size_t count = limit + 1;  // One more shows whether another page follows.
  for (std::size_t round = 0; !candidates.is_exhausted(); ++round, count = std::min(2 * count, most)) {
    if (round == kRoundsMax || candidates.examined() >= kExaminedMax) {
      out.next = candidates.position();
      break;
    }
    HF_TRY(const auto next, candidates.next(count));
    for (const auto& candidate : next) {
      if (out.records.size() == limit) {
        out.next = out.records.back().position;
        return out;
      }
      HF_TRY(auto found, candidates.read(candidate));
      if (!found || !selection.includes(found->subject.pseudonym(), found->stored.referenced)) continue;
      found->position = candidate.posting.position;
      out.records.push_back(*std::move(found));
    }
  }
  return out;
}

Result<std::uint64_t> Queries::count(const Selection& selection, std::uint64_t most) {
  HF_CHECK(impl_->settle());
  HF_TRY(Vault::Impl::Candidates candidates, Vault::Impl::Candidates::create(*impl_, selection, {}));
  std::uint64_t out = 0;
  while (!candidates.is_exhausted() && out < most) {
    HF_TRY(const auto next, candidates.next(std::min<std::uint64_t>(most, 1024)));
    out += next.size();
  }
  return std::min(out, most);
}

Result<void> Queries::visit_referencing(const Subject& subject,
                                        const std::function<void(const FoundRecord&)>& visit) const {
  if (!impl_->entry_state.has_entries) return {};
  const auto references_subject = [&](const Subject&, const OpenedRecord& opened) -> Result<bool> {
    return std::ranges::any_of(opened.links,
                               [&](const Link& link) { return link.current.pseudonym == subject.pseudonym(); });
  };
  const Bytes prefix = record_entries::pointer_prefix(impl_->index_key, subject.locker());
  return impl_->visit_entries(prefix,
                              [&](const storage::Item&, const record_entries::EntryPayload& entry) -> Result<bool> {
                                const bool has_ended = entry.not_after != 0 && entry.not_after <= impl_->clock.now();
                                if (has_ended || entry.locker == subject.locker()) return true;
                                HF_TRY(const auto found, impl_->read_named(entry, references_subject));
                                if (found) visit(*found);
                                return true;
                              });
}

}  // namespace holdfast::vault
