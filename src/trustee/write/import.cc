// A stream of rows comes into custody, batch by batch, some subjects at a time: evidence first, then their rows, one
// sync each.
#include <algorithm>
#include <atomic>
#include <deque>
#include <forward_list>
#include <span>
#include <unordered_map>
#include <utility>

#include "base/hash.h"
#include "disclosure/lookup.h"
#include "importer/ingest/rows.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "trustee/write/erasure_check.h"
#include "trustee/write/findable.h"
#include "trustee/write/import_answer.h"
#include "trustee/write/import_references.h"
#include "trustee/write/merge.h"
#include "trustee/write/record_write.h"
#include "trustee/write/references.h"
#include "trustee/write/spelling.h"
#include "trustee/write/sync.h"
#include "trustee/write/writes.h"
#include "vault/index/lookup_index.h"
#include "vault/keys/cipher.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/answers.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {
namespace {

/// Subjects whose rows go under one entry and one sync.
constexpr std::size_t kDepositSubjects = 2048;

/// Subjects whose held records are read together. They are in memory at once, so this is less than a part.
constexpr std::size_t kReadTogether = 256;

/// Of drafts that wait to be written.
constexpr std::size_t kPartBytes = 32u << 20;

/// A row of the batch. Its bytes, sized key and encoded record, lie among those of all others.
struct HeldRow {
  std::uint64_t line = 0;
  std::size_t begin = 0;
  std::uint32_t size = 0;
  std::uint32_t subject = 0;  ///< index among the batch's
  bool rejected = false;
};

/// A row gives its subject something that nobody else may have.
struct Claim {
  std::uint32_t row = 0;
  std::string value;  ///< as unique_claims has it
};

/// Does `later` speak of every field that `earlier` speaks of, so that nothing of it stays?
bool covers(const vault::Record& later, const vault::Record& earlier) {
  return std::ranges::all_of(earlier.values,
                             [&](const vault::FieldValue& field) { return later.find(field.tag) != nullptr; });
}

bool is_absent(const Error& error) {
  return vault::is_unknown(error) || vault::is_being_erased(error) || error.slug == "subject.erased";
}

/// The rows of one batch that belong to one subject, in their order.
struct Group {
  std::string_view subject;
  LockerId locker;
  std::span<const std::uint32_t> rows;
};

/// How much of its stream an import holds, counted among all imports. Memory that rows waited in is kept for the next
/// ones, and so it counts until it is given back.
class Share {
 public:
  explicit Share(std::atomic<std::size_t>& all) : all_(all) {}
  Share(const Share&) = delete;
  ~Share() { all_ -= held_; }
  /// Room for `bytes`; answers what all imports hold now.
  std::size_t hold(std::size_t bytes) {
    const std::size_t more = std::max(bytes, held_) - held_;
    held_ += more;
    return all_ += more;
  }
  void give_back() { all_ -= std::exchange(held_, 0); }

 private:
  std::atomic<std::size_t>& all_;
  std::size_t held_ = 0;
};

class ImportStream final : public Import {
 public:
  ImportStream(Trustee::Impl& self, std::shared_ptr<const Active> active, agreement::CollectionIndex collection,
               std::string party, ImportFormat format, std::string key, ImportTerms terms)
      : self_(self),
        active_(std::move(active)),
        collection_(active_->plan->collections[collection]),
        party_(std::move(party)),
        key_(std::move(key)),
        terms_(terms),
        begun_(terms.sync == Sync::skip_erased ? 0 : self.vault->lifecycle().erasures()),
        share_(self.import_bytes),
        report_(self, collection_, party_, terms.merge) {
    terms_.merge = terms_.merge && (!collection_.append_only() || terms_.sync != Sync::off);
    received_.add(party_).add("\n").add(collection_.name).add(format == ImportFormat::csv ? "\ncsv\n" : "\nndjson\n");
    if (terms_.merge) received_.add("merge\n");
    if (terms_.whom == Whom::held) received_.add("held\n");
    if (terms_.recreates) received_.add("recreate\n");
    if (terms_.as_written) received_.add("as written\n");
    const auto row = [this](ingest::IncomingRow&& incoming) { hold(incoming); };
    const auto problem = [this](std::uint64_t line, const Error& error) { reject(line, error); };
    const ingest::NoValue no_value = terms_.merge ? ingest::NoValue::told : ingest::NoValue::left_out;
    const ingest::QuotedEmpty quoted_empty =
        terms_.sync == Sync::off ? ingest::QuotedEmpty::no_value : ingest::QuotedEmpty::value;
    static const agreement::Collection subjects_alone{};
    const agreement::Collection& shape = terms_.references == ReferenceStep::declare ? subjects_alone : collection_;
    reader_ = format == ImportFormat::csv ? ingest::RowReader::csv(shape, row, problem, no_value, quoted_empty)
                                          : ingest::RowReader::ndjson(shape, row, problem, no_value);
  }

  Task<void> write(std::string bytes) override {
    co_return co_await await_job(self_.jobs, [this, &bytes]() -> Result<void> {
      if (!looked_up_) HF_CHECK(look_up());
      if (!key_.empty()) received_.add(bytes);
      if (known_) return {};
      const disclosure::PhoneScope phones(phones_);
      HF_CHECK(reader_->feed(bytes));
      waiting_bytes_ += bytes.size();
      const bool crowded = share_.hold(waiting_bytes_) > self_.options.import_bytes_max;
      if (rows_.size() < kImportBatchRows && waiting_bytes_ < kImportBatchBytes && !crowded) return {};
      HF_CHECK(deposit_batch());
      if (crowded) give_memory_back();
      return {};
    });
  }

  Task<ImportSummary> finish() override {
    co_return co_await await_job(self_.jobs, [this]() -> Result<ImportSummary> {
      if (!looked_up_) HF_CHECK(look_up());
      const Hash request = received_.finish();
      if (known_ && known_->request == request) return decode_summary(known_->answer);
      if (known_) return key_reused();
      const disclosure::PhoneScope phones(phones_);
      HF_CHECK(reader_->finish());
      HF_CHECK(deposit_batch());
      if (terms_.references == ReferenceStep::check) summary_.deferred = report_.json();
      // The rows come again under the same key, which keeps out those who are erased meanwhile.
      const bool is_final = !summary_.deferred && terms_.references != ReferenceStep::declare;
      if (!key_.empty() && is_final)
        HF_CHECK(self_.vault->answers().remember_batch(key_, {request, encode_summary(summary_)}));
      return std::move(summary_);
    });
  }

 private:
  Result<void> look_up() {
    looked_up_ = true;
    if (key_.empty()) return {};
    HF_TRY(known_, self_.vault->answers().recall_batch(key_));
    if (!known_) {
      HF_TRY(begun_, self_.vault->answers().begin_batch(key_));
    }
    return {};
  }

  /// Once for each fault; those of one row come one after the other.
  void reject(std::uint64_t line, const Error& error) {
    if (std::exchange(rejected_line_, line) != line) {
      ++summary_.rows;
      ++summary_.rejected;
      if (terms_.sync != Sync::off && summary_.rejected <= kImportBatchRows) {
        (is_absent(error) ? summary_.absent_lines : summary_.rejected_lines).push_back(line);
      }
    }
    if (terms_.sync != Sync::off && is_absent(error)) return;  // they would crowd out the other errors
    if (summary_.problems.size() < (terms_.sync == Sync::mirror ? kMirrorProblemsMax : kImportProblemsMax)) {
      summary_.problems.push_back({line, error.where, std::string(error.slug), error.what});
    }
  }

  /// Whose row this is; `incoming` keeps what was written.
  Result<std::string> subject_of(const ingest::IncomingRow& incoming) const {
    if (!terms_.as_written) return incoming.subject;
    HF_TRY(std::string id, find_spelling(*self_.vault, incoming.subject));
    // Who was erased meanwhile does not come back under another spelling either.
    if (id != incoming.subject) HF_CHECK(require_not_erased(incoming.subject));
    return id;
  }

  void hold(ingest::IncomingRow& incoming) {
    const auto pseudonym = terms_.sync == Sync::mirror ? take_pseudonym(incoming.subject) : PseudonymText();
    if (!pseudonym) return reject(incoming.line, pseudonym.error());
    const auto subject = subject_of(incoming);
    if (!subject) return reject(incoming.line, subject.error());
    if (terms_.as_written) {
      const auto spelt = respell_references(*self_.vault, collection_, incoming.record);
      if (!spelt) return reject(incoming.line, spelt.error());
    }
    if (terms_.blanks_erased) blank_erased_references(self_, collection_, terms_.merge, incoming.record);
    const std::vector<Error> faults = unfindable(collection_, incoming.record);
    for (const Error& fault : faults) reject(incoming.line, fault);
    if (!faults.empty()) return;
    const std::size_t begin = bytes_.size();
    put_sized(bytes_, incoming.key);
    if (const auto encoded = vault::encode_record(incoming.record, bytes_); !encoded) {
      bytes_.resize(begin);
      return reject(incoming.line, encoded.error());
    }
    auto known = index_of_.find(*subject);
    if (known == index_of_.end()) {
      const std::string& kept = subjects_.emplace_back(*subject);
      known = index_of_.emplace(kept, static_cast<std::uint32_t>(subjects_.size() - 1)).first;
      pseudonyms_.push_back(*pseudonym);
    }
    if (pseudonyms_[known->second] != *pseudonym) return reject(incoming.line, vault::unknown_subject().error());
    for (std::string& value : unique_claims(collection_, incoming.record)) {
      claims_.push_back({static_cast<std::uint32_t>(rows_.size()), std::move(value)});
    }
    rows_.push_back({incoming.line, begin, static_cast<std::uint32_t>(bytes_.size() - begin), known->second});
  }

  ByteView bytes_of(std::uint32_t row) const { return ByteView(bytes_).substr(rows_[row].begin, rows_[row].size); }

  vault::EncodedRow parts_of(std::uint32_t row) const {
    ByteReader reader(bytes_of(row));
    const ByteView key = reader.sized();
    return {key, reader.take(reader.left())};
  }

  /// In the order of their lockers: the engine keeps those in order, so neighbours are found and put far faster.
  /// `order` gets the rows, subject by subject, and is what the groups look at.
  std::vector<Group> grouped(std::vector<std::uint32_t>& order) const {
    std::vector<std::uint32_t> ends(subjects_.size());
    for (const HeldRow& row : rows_) ++ends[row.subject];
    std::vector<Group> out;
    out.reserve(subjects_.size());
    order.resize(rows_.size());
    for (std::size_t i = 0, begin = 0; i < subjects_.size(); ++i) {
      const std::size_t count = ends[i];
      ends[i] = static_cast<std::uint32_t>(begin);
      out.push_back({subjects_[i], self_.vault->locker_of(subjects_[i]), std::span(order).subspan(begin, count)});
      begin += count;
    }
    for (std::uint32_t i = 0; i < rows_.size(); ++i) order[ends[rows_[i].subject]++] = i;
    std::sort(out.begin(), out.end(), [](const Group& a, const Group& b) { return a.locker < b.locker; });
    return out;
  }

  Result<void> deposit_batch() {
    const vault::CipherScope ciphers;
    std::vector<std::uint32_t> order;
    std::vector<Group> groups = grouped(order);
    HF_CHECK(leave_out_erased(groups));
    if (terms_.whom == Whom::held || terms_.sync == Sync::mirror) HF_CHECK(leave_out_unknown(groups));
    if (terms_.recreates) HF_CHECK(recreate(groups));
    HF_TRY(const bool is_deferred, defer(groups));
    if (is_deferred) groups.clear();
    const bool declares = terms_.references == ReferenceStep::declare;
    if (terms_.merge && !collection_.append_only() && !declares) HF_CHECK(leave_out_unheard_of(groups));
    if (!is_deferred) set_rivals_aside(groups);
    const auto expected = expect_claims(groups);
    for (std::span<const Group> rest(groups); !rest.empty();) {
      // What is deposited already stays, and is found unchanged when it comes again.
      if (self_.changes.ended()) {
        return fail(Code::unavailable, "server.stopping", "",
                    "the server is stopping and accepted only part of this import; send all of it again", 5);
      }
      const std::size_t count = std::min(rest.size(), kDepositSubjects);
      HF_CHECK(declares ? declare(rest.first(count)) : deposit_in_slices(rest.first(count)));
      rest = rest.subspan(count);
    }
    HF_CHECK(deposit_rivals());
    rows_.clear();
    claims_.clear();
    phones_.clear();
    bytes_.clear();
    index_of_.clear();
    subjects_.clear();
    pseudonyms_.clear();
    waiting_bytes_ = 0;
    return {};
  }

  /// True if the groups' rows went into the report, and must not be deposited.
  Result<bool> defer(std::span<const Group> groups) {
    if (terms_.references != ReferenceStep::defer && terms_.references != ReferenceStep::check) return false;
    std::vector<std::uint32_t> kept;
    for (const Group& group : groups) kept.insert(kept.end(), group.rows.begin(), group.rows.end());
    std::ranges::sort(kept);
    std::vector<ReferenceReport::Row> rows;
    rows.reserve(kept.size());
    for (const std::uint32_t row : kept) rows.push_back({subjects_[rows_[row].subject], parts_of(row).record});
    if (terms_.references == ReferenceStep::defer) {
      HF_TRY(const bool lacks_people, report_.lacks_people(rows));
      if (!lacks_people) return false;
      terms_.references = ReferenceStep::check;
    }
    // The report confirms which ids exist, so it is logged like a deposit that changes nothing.
    if (!rows.empty()) HF_CHECK(record(groups, 0, 0));
    HF_CHECK(report_.add(rows));
    return true;
  }

  /// A reference needs a subject for whom something was written. A remembered request is the least that can be: it is
  /// no record, and it expires.
  Result<void> declare(std::span<const Group> groups) {
    std::vector<std::string_view> ids;
    for (const Group& group : groups) ids.push_back(group.subject);
    auto subjects = self_.vault->open_or_create(ids);
    std::vector<Result<vault::Draft>> begun;
    std::vector<vault::Draft> drafts;
    std::vector<const Group*> drafted;
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (i % kReadTogether == 0) {
        const std::size_t count = std::min(kReadTogether, groups.size() - i);
        begun = begin_drafts(groups.subspan(i, count), std::span(subjects).subspan(i, count));
      }
      Result<vault::Draft>& draft = begun[i % kReadTogether];
      if (!draft) HF_CHECK(reject(groups[i], draft.error()));
      if (!draft) continue;
      HF_CHECK(self_.vault->answers().remember(*draft, "\ndeclared", {}));
      drafts.push_back(*std::move(draft));
      drafted.push_back(&groups[i]);
    }
    HF_CHECK(record(groups, 0, 0));
    const auto results = self_.vault->drafts().commit(std::move(drafts));
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (!results[i]) HF_CHECK(reject(*drafted[i], results[i].error()));
      if (results[i]) count({.without_values = drafted[i]->rows.size(), .refused = {}});
    }
    return {};
  }

  Result<void> recreate(std::span<const Group> groups) {
    std::vector<LockerId> lockers;
    lockers.reserve(groups.size());
    for (const Group& group : groups) lockers.push_back(group.locker);
    return allow_recreation(self_, party_, collection_.name, lockers);
  }

  ErasureCheck erasure_check(std::span<const Group> groups) const {
    ErasureCheck out(self_, "import", terms_.sync == Sync::mirror);
    for (const Group& group : groups) out.add(group.locker, begun_);
    return out;
  }

  Result<void> require_not_erased(std::string_view id) const {
    const Group alone{id, self_.vault->locker_of(id), {}};
    return erasure_check({&alone, 1}).before_opening().front();
  }

  /// Before they are opened, which would make them.
  Result<void> leave_out_erased(std::vector<Group>& groups) {
    std::vector<Group> kept;
    for (std::size_t at = 0; at < groups.size(); at += kDepositSubjects) {
      const auto some = std::span(groups).subspan(at, std::min(kDepositSubjects, groups.size() - at));
      const auto stays = erasure_check(some).before_opening();
      for (std::size_t i = 0; i < some.size(); ++i) {
        if (stays[i]) kept.push_back(some[i]);
        if (!stays[i]) HF_CHECK(reject(some[i], stays[i].error()));
      }
    }
    groups = std::move(kept);
    return {};
  }

  /// Before they are opened, too. Who is erased from then on is left out as erased since the import began.
  Result<void> leave_out_unknown(std::vector<Group>& groups) {
    Result<void> outcome;
    std::erase_if(groups, [&](const Group& group) {
      auto known =
          terms_.whom == Whom::held ? self_.open_with_records(group.subject) : self_.vault->open(group.subject);
      if (known && terms_.sync == Sync::mirror &&
          to_base64url(known->pseudonym().view()) != pseudonyms_[rows_[group.rows.front()].subject].view()) {
        known = vault::unknown_subject();
      }
      if (!known && outcome) outcome = reject(group, known.error());
      return !known;
    });
    return outcome;
  }

  /// Of whom nothing is held and nothing is said, nobody is made. Before they are opened, too.
  Result<void> leave_out_unheard_of(std::vector<Group>& groups) {
    Result<void> outcome;
    std::erase_if(groups, [&](const Group& group) {
      const auto says = [this](std::uint32_t row) { return says_anything(parts_of(row).record); };
      if (std::ranges::any_of(group.rows, says)) return false;
      const auto known = self_.vault->open(group.subject);
      if (known) return false;
      if (known.error().code != Code::not_found) {
        if (outcome) outcome = reject(group, known.error());
        return true;
      }
      summary_.rows += group.rows.size();
      summary_.without_values += group.rows.size();
      return true;
    });
    return outcome;
  }

  /// Subjects with a row that wants what an earlier row gives to somebody else. The others go first, and all at once.
  void set_rivals_aside(std::vector<Group>& groups) {
    if (claims_.empty()) return;
    std::unordered_map<std::string_view, std::uint32_t> first;  // value to subject
    std::vector<bool> rivals(subjects_.size());
    for (const Claim& claim : claims_) {
      const std::uint32_t subject = rows_[claim.row].subject;
      if (first.try_emplace(claim.value, subject).first->second != subject) rivals[subject] = true;
    }
    std::erase_if(groups, [&](const Group& group) {
      if (!rivals[rows_[group.rows.front()].subject]) return false;
      rivals_.push_back(group);
      return true;
    });
  }

  /// Known subjects mostly keep their values, which needs no search. The first groups are a random sample.
  std::shared_ptr<const void> expect_claims(std::span<const Group> groups) const {
    constexpr std::size_t kSampled = 4;
    const auto is_known = [&](const Group& group) { return self_.vault->has_records(group.locker).value_or(true); };
    if (claims_.empty() || groups.size() < kReadTogether || std::ranges::all_of(groups.first(kSampled), is_known)) {
      return nullptr;
    }
    std::vector<ByteView> records;
    for (const Group& group : groups) records.push_back(parts_of(group.rows.front()).record);
    return self_.vault->lookups().expect(collection_.tag, records);
  }

  /// Row by row, as they came, so that the first gets what only one may have, and who gives it up makes room for the
  /// next.
  Result<void> deposit_rivals() {
    struct Turn {
      std::uint32_t row = 0;
      const Group* group = nullptr;
    };
    if (rivals_.empty()) return {};
    const std::vector<Group> rivals = std::exchange(rivals_, {});
    std::vector<Turn> turns;
    std::vector<std::string_view> ids;
    for (const Group& group : rivals) {
      ids.push_back(group.subject);
      for (const std::uint32_t row : group.rows) turns.push_back({row, &group});
    }
    std::ranges::sort(turns, {}, &Turn::row);
    static_cast<void>(self_.vault->open_or_create(ids));  // at one sync; what fails for one fails again in its turn
    in_turn_ = true;
    for (const Turn& turn : turns) {
      const Group alone{turn.group->subject, turn.group->locker, std::span(&turn.row, 1)};
      HF_CHECK(deposit(std::span(&alone, 1)));
    }
    in_turn_ = false;
    return {};
  }

  void give_memory_back() {
    rows_ = {};
    claims_ = {};
    phones_ = {};
    bytes_ = {};
    index_of_ = {};
    share_.give_back();
  }

  /// What became of a group's rows, told once they are on disk.
  struct Filled {
    std::uint64_t created = 0, changed = 0, replaced = 0, unchanged = 0;  ///< as in ImportSummary
    std::uint64_t emptied = 0, without_values = 0;
    std::vector<std::pair<std::uint32_t, Error>> refused;  ///< rows, each with the reason
    std::uint64_t accepted() const { return created + changed + replaced; }
  };

  struct Drafted {
    const Group* group = nullptr;
    Filled filled;
  };

  /// What goes under one entry and one commit.
  struct Part {
    std::vector<vault::Draft> drafts;
    std::vector<Drafted> drafted;  ///< one for each
    std::uint64_t records = 0;
    std::size_t bytes = 0;
    bool compared = false;  ///< a row with what is held: whoever sends guesses learns from the answer
  };

  /// Under a search index, a row's entries can be 200 times as large as the row. Many rows of one subject then take
  /// several commits.
  Result<void> deposit_in_slices(std::span<const Group> groups) {
    constexpr std::size_t kSliceBytes = 128u << 10;
    const auto is_search = [](const agreement::Index& index) { return !index.searched.empty(); };
    if (!collection_.key || std::ranges::none_of(collection_.indexes, is_search)) return deposit(groups);
    std::vector<Group> rests(groups.begin(), groups.end());
    for (Group& rest : rests) {
      for (std::size_t count = 1, bytes = 0; count < rest.rows.size(); ++count) {
        bytes += parts_of(rest.rows[count - 1]).record.size();
        if (bytes < kSliceBytes) continue;
        const Group slice{rest.subject, rest.locker, rest.rows.first(count)};
        HF_CHECK(deposit({&slice, 1}));
        rest.rows = rest.rows.subspan(count);
        count = bytes = 0;
      }
    }
    return deposit(rests);
  }

  /// So many subjects that the syncs do not take much time. In parts, since a few rows may have much written anew.
  Result<void> deposit(std::span<const Group> groups) {
    std::vector<std::string_view> ids;
    ids.reserve(groups.size());
    for (const Group& group : groups) ids.push_back(group.subject);
    auto subjects = self_.vault->open_or_create(ids);
    Part part;
    std::size_t begin = 0;
    std::vector<Result<vault::Draft>> drafts;
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (i % kReadTogether == 0) {
        const std::size_t count = std::min(kReadTogether, groups.size() - i);
        drafts = begin_drafts(groups.subspan(i, count), std::span(subjects).subspan(i, count));
      }
      if (const auto done = draw_up(groups[i], std::move(drafts[i % kReadTogether]), part); !done) {
        HF_CHECK(reject(groups[i], done.error()));
      }
      if (part.bytes < kPartBytes) continue;
      HF_CHECK(commit(groups.subspan(begin, i + 1 - begin), std::move(part)));
      part = {};
      begin = i + 1;
    }
    return commit(groups.subspan(begin), std::move(part));
  }

  std::vector<Result<vault::Draft>> begin_drafts(std::span<const Group> groups,
                                                 std::span<Result<vault::Subject>> opened) const {
    std::vector<Result<vault::Subject>> subjects;
    std::vector<ByteView> records;
    subjects.reserve(groups.size());
    for (std::size_t i = 0; i < groups.size(); ++i) {
      subjects.push_back(std::move(opened[i]));
      if (!claims_.empty()) records.push_back(parts_of(groups[i].rows.front()).record);
    }
    auto out = self_.vault->drafts().begin(std::move(subjects), {collection_.tag, collection_.append_only()}, records);
    erasure_check(groups).after_opening(out);
    return out;
  }

  Result<void> draw_up(const Group& group, Result<vault::Draft> begun, Part& part) {
    HF_TRY(vault::Draft draft, std::move(begun));
    HF_TRY(Filled filled, fill(draft, group));
    part.compared = true;
    if (draft.empty()) {
      count(filled);
      return {};
    }
    // A record that is the same as before may still be written, to be kept anew.
    part.records += std::max<std::uint64_t>(filled.accepted(), 1);
    part.bytes += draft.size_bytes();
    part.drafts.push_back(std::move(draft));
    part.drafted.push_back({&group, std::move(filled)});
    return {};
  }

  Result<void> commit(std::span<const Group> groups, Part part) {
    if (!part.compared) return {};
    HF_CHECK(record(groups, part.records, part.drafts.size()));
    auto results = self_.vault->drafts().commit(std::move(part.drafts));
    for (std::size_t i = 0; i < results.size(); ++i) {
      Result<Filled> filled = std::move(part.drafted[i].filled);
      if (!results[i]) filled = std::unexpected<Error>(std::move(results[i]).error());
      const Group& group = *part.drafted[i].group;
      // A draft that another writer overtook is drawn up anew, alone.
      for (int tries = 0; !filled && vault::is_overtaken(filled.error()) && tries < 8; ++tries) {
        filled = deposit_alone(group);
      }
      if (!filled) HF_CHECK(reject(group, filled.error()));
      if (!filled) continue;
      count(*filled);
      if (filled->accepted() > 0) self_.note_deposit(collection_, group.subject);
    }
    return {};
  }

  Result<Filled> deposit_alone(const Group& group) {
    HF_CHECK(require_not_erased(group.subject));
    auto subject = self_.vault->open_or_create(group.subject);
    auto begun = begin_drafts({&group, 1}, {&subject, 1});
    HF_TRY(vault::Draft draft, std::move(begun.front()));
    HF_TRY(Filled filled, fill(draft, group));
    HF_CHECK(self_.vault->drafts().commit(std::move(draft)));
    return filled;
  }

  void count(const Filled& filled) {
    summary_.rows += filled.accepted() + filled.unchanged + filled.without_values;
    summary_.accepted += filled.accepted();
    summary_.created += filled.created;
    summary_.changed += filled.changed;
    summary_.replaced += filled.replaced;
    summary_.unchanged += filled.unchanged;
    summary_.emptied += filled.emptied;
    summary_.without_values += filled.without_values;
    for (const auto& [row, error] : filled.refused) {
      self_.note_failed_write(party_, error);
      reject(rows_[row].line, error);
    }
  }

  /// Of one subject alone, as that it is being erased: then the others' rows go on. What else is wrong ends the stream.
  Result<void> reject(const Group& group, const Error& error) {
    if (is_transient(error)) return std::unexpected<Error>(error);
    if (depends_on_others(error) && !in_turn_) {
      rivals_.push_back(group);
      return {};
    }
    self_.note_failed_write(party_, error);
    for (const std::uint32_t row : group.rows) {
      const std::optional<std::uint64_t> other = vault::is_taken(error) ? line_of_rival(row, error) : std::nullopt;
      rows_[row].rejected = true;
      reject(rows_[row].line, other ? taken_by(*other, error) : error);
    }
    return {};
  }

  static Error taken_by(std::uint64_t line, const Error& error) {
    return {error.code, error.slug, error.where,
            std::string(ingest::kLineOfRival) + std::to_string(line) +
                " already has this value, and the agreement makes it unique; the first row takes precedence"};
  }

  /// Which row has what this one wants? Nothing when it is none of this batch, or enough is told.
  std::optional<std::uint64_t> line_of_rival(std::uint32_t row, const Error& error) const {
    if (summary_.problems.size() >= kImportProblemsMax) return std::nullopt;
    const auto field = std::ranges::find_if(
        collection_.fields, [&](const auto& each) { return error.where == collection_.name + "." + each.name; });
    if (field == collection_.fields.end()) return std::nullopt;
    const std::string of_field = std::to_string(field->tag) + "=";
    const auto wanted = std::ranges::find_if(
        claims_, [&](const Claim& claim) { return claim.row == row && claim.value.starts_with(of_field); });
    for (auto claim = wanted; claim != claims_.end() && claim != claims_.begin();) {
      --claim;
      const HeldRow& other = rows_[claim->row];
      if (claim->value == wanted->value && other.subject != rows_[row].subject && !other.rejected) return other.line;
    }
    return std::nullopt;
  }

  /// A group's rows, each in turn changing what the one before it left.
  Result<Filled> fill_merged(vault::Draft& draft, const Group& group) {
    Filled filled;
    HF_TRY(auto found, held_record(*self_.vault, draft, collection_));
    vault::Record held = std::move(found).value_or(vault::Record());
    vault::Record row, before;
    Bytes merged;
    for (const std::uint32_t i : group.rows) {
      HF_CHECK(vault::decode_record(parts_of(i).record, row));
      const bool nothing_held = held.values.empty();
      filled.emptied += merge(row, held);
      if (nothing_held && held.values.empty()) {
        ++filled.without_values;
        continue;
      }
      merged.clear();
      HF_CHECK(vault::encode_record(held, merged));
      HF_TRY(const auto put, self_.vault->drafts().put_encoded(draft, retention_of(collection_), merged));
      count_put(put.kind, filled.accepted() > 0 && covers(row, before), filled);
      std::swap(before, row);
    }
    return filled;
  }

  /// `again`: it took the place of what another row of this import had put there.
  static void count_put(vault::PutOutcome::Kind kind, bool again, Filled& filled) {
    switch (kind) {
      case vault::PutOutcome::Kind::created:
        ++filled.created;
        return;
      case vault::PutOutcome::Kind::replaced:
        ++(again ? filled.replaced : filled.changed);
        return;
      case vault::PutOutcome::Kind::unchanged:
        ++filled.unchanged;
        return;
    }
  }

  /// Puts a group's rows into its draft.
  Result<Filled> fill(vault::Draft& draft, const Group& group) {
    if (collection_.append_only()) return fill_keyed(draft, group);
    if (terms_.merge) return fill_merged(draft, group);
    Filled filled;
    for (const std::uint32_t i : group.rows) {
      HF_TRY(const auto put, self_.vault->drafts().put_encoded(draft, retention_of(collection_), parts_of(i).record));
      count_put(put.kind, filled.accepted() > 0, filled);
      filled.emptied += put.dropped;
    }
    return filled;
  }

  /// Changes the record that has this row's key.
  Result<void> update_keyed(vault::Draft& draft, const vault::EncodedRow& row, Filled& filled) {
    vault::Record given;
    HF_CHECK(vault::decode_record(row.record, given));
    std::uint64_t emptied = 0;
    const auto change = [&](const vault::Record& held) -> Result<std::optional<vault::Record>> {
      vault::Record out = terms_.merge ? held : vault::Record();
      merge(given, out);
      for (const vault::FieldValue& field : held.values) emptied += out.find(field.tag) == nullptr ? 1 : 0;
      return std::optional(std::move(out));
    };
    HF_TRY(const auto outcome, self_.vault->drafts().change_row(draft, retention_of(collection_), row.key, change));
    ++(outcome == vault::RowOutcome::unchanged ? filled.unchanged : filled.changed);
    filled.emptied += emptied;
    return {};
  }

  Result<Filled> fill_keyed(vault::Draft& draft, const Group& group) {
    Filled filled;
    std::vector<vault::EncodedRow> rows;
    std::forward_list<Bytes> stripped;  // a new record has no place for a merge's removals
    rows.reserve(group.rows.size());
    for (const std::uint32_t row : group.rows) {
      rows.push_back(parts_of(row));
      if (!terms_.merge || !removes_anything(rows.back().record)) continue;
      HF_TRY(Bytes values, without_removals(rows.back().record));
      rows.back().record = stripped.emplace_front(std::move(values));
    }
    vault::RowErrors refusals;
    HF_TRY(const auto outcomes,
           self_.vault->drafts().append_encoded(draft, retention_of(collection_), rows, &refusals));
    auto refusal = refusals.begin();
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      if (outcomes[i] == vault::AppendOutcome::appended) ++filled.created;
      if (outcomes[i] == vault::AppendOutcome::unchanged) ++filled.unchanged;
      if (outcomes[i] == vault::AppendOutcome::refused)
        filled.refused.emplace_back(group.rows[i], std::move(*refusal++));
      if (outcomes[i] != vault::AppendOutcome::exists) continue;
      if (terms_.sync != Sync::off) {
        auto updated = update_keyed(draft, parts_of(group.rows[i]), filled);
        if (updated) continue;
        // As for a new row, these refusals leave the draft untouched, so the subject's other rows are stored.
        if (!depends_on_others(updated.error()) && !updated.error().slug.starts_with("vault.hold.")) {
          return std::unexpected(std::move(updated).error());
        }
        filled.refused.emplace_back(group.rows[i], std::move(updated).error());
        continue;
      }
      filled.refused.emplace_back(group.rows[i],
                                  Error{Code::conflict, "vault.record.exists", *collection_.key,
                                        "a different record already has this key, and an import never replaces one"});
    }
    return filled;
  }

  Result<void> record(std::span<const Group> groups, std::uint64_t records, std::uint64_t subjects) {
    // Salted, as salted(); what was received is each row with its subject, key and encoded record.
    Sha256 digest;
    digest.add(random_bytes(16));
    Bytes subject;
    for (const Group& group : groups) {
      subject.clear();
      put_sized(subject, group.subject);
      for (const std::uint32_t row : group.rows) digest.add(subject).add(bytes_of(row));
    }
    // By the agreement that the rows were read by, and no other: when one came into force meanwhile, the stream ends.
    evidence::Deposited event{collection_.name, std::nullopt, records, subjects, digest.finish()};
    auto recorded = self_.log().append_and_wait(self_.entry(*active_, party_, std::move(event)));
    if (!recorded) self_.watch(recorded.error());
    HF_TRY(const auto appended, std::move(recorded));
    if (summary_.last_receipt == 0) summary_.first_receipt = appended.index;
    summary_.last_receipt = appended.index;
    return {};
  }

  Trustee::Impl& self_;
  std::shared_ptr<const Active> active_;
  const agreement::Collection& collection_;
  std::string party_, key_;
  ImportTerms terms_;
  std::uint64_t begun_;  ///< what Lifecycle::erasures was when this stream began, or the one that it repeats
  std::unique_ptr<ingest::RowReader> reader_;
  std::vector<HeldRow> rows_;
  std::vector<Claim> claims_;  ///< of rows_, in their order
  disclosure::PhoneScope::Forms phones_;  ///< of rows_
  std::vector<Group> rivals_;  ///< who may want what somebody else has; they come last, and in_turn_
  bool in_turn_ = false;
  Bytes bytes_;                       ///< of all rows, side by side: what is far apart in memory is slow to go through
  std::deque<std::string> subjects_;  ///< of the rows; stay in place
  std::deque<PseudonymText> pseudonyms_;  ///< one for each subject, with Sync::mirror
  std::unordered_map<std::string_view, std::uint32_t> index_of_;
  std::size_t waiting_bytes_ = 0;  ///< that rows_ came in
  Share share_;
  ReferenceReport report_;
  ImportSummary summary_;
  std::uint64_t rejected_line_ = 0;  ///< the last
  bool looked_up_ = false;
  std::optional<vault::Remembered> known_;  ///< of the request that came with this key before
  Sha256 received_;                         ///< when there is a key: what a retry must repeat
};

}  // namespace

Result<std::unique_ptr<Import>> Writes::import(const Caller& caller, const std::string& collection, ImportFormat format,
                                               std::optional<std::string> idempotency_key, ImportTerms terms) {
  HF_TRY(auto active, impl_->active());
  HF_TRY(const auto index, depositable(*impl_, *active, caller, collection));
  if (terms.sync == Sync::mirror) HF_CHECK(require_mirror(*impl_, *active, caller));
  if (idempotency_key && terms.sync != Sync::off) {
    return fail(Code::invalid, "request.sync", "Idempotency-Key",
                "an import with Holdfast-Sync can be repeated as it is; send it without this header");
  }
  const std::string key = idempotency_key ? caller.name + "\nimport\n" + *idempotency_key : std::string();
  return std::unique_ptr<Import>(
      std::make_unique<ImportStream>(*impl_, std::move(active), index, caller.name, format, key, terms));
}

}  // namespace holdfast::trustee
