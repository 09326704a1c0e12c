#include "mirror/erasure/checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <sstream>

#include "base/plain.h"
#include "mirror/sync/former_rows.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {
namespace {

constexpr UnixMillis kCheckDelayMin = 1000, kCheckDelayMax = 600'000, kStoreInterval = 60'000;
constexpr std::size_t kItemsPerInspection = 200'000, kPathsListed = 100;
/// The search rests this many times as long as its last pass took, unless that was too short to matter.
constexpr UnixMillis kSearchRestFactor = 20, kShortSearch = 150;
constexpr UnixMillis kExpiryInterval = 600'000;
/// The `due` of a check that lacks only the search.
constexpr UnixMillis kAtNextSearch = INT64_MAX;

/// A requested erasure is inspected once its hook has run, or is paused. Nothing is removed until the stream has
/// delivered the deletion, because the pauses must first see who else went with it.
constexpr const char* kDueChecks = R"(
  SELECT subject, c.collection, stage IS 'requested', is_waived, residue IS NOT NULL,
         stage IS NULL OR hold = 'approved' AND (deleted_at < ?1 OR NOT EXISTS (
           SELECT 1 FROM rows r WHERE r.subject = c.subject AND r.collection = c.collection)),
         stage IS NULL AND (c.since <= (SELECT value FROM settings WHERE name = 'rows known since')
                            OR EXISTS (SELECT 1 FROM copies WHERE last_basis IS NULL))
  FROM checks c LEFT JOIN people p USING (subject) LEFT JOIN doubts d USING (subject)
  WHERE outcome IS NULL AND (due <= ?2 OR due = ?3) AND coalesce(p.since, c.since) < ?1
    AND (p.subject IS NULL OR stage = 'requested' AND (hold = 'requests' OR retry_at IS NOT 0 OR d.subject IS NOT NULL))
    AND d.row IS NULL
  ORDER BY due LIMIT 10000)";

/// The stream must pass the inspection, because a change from before it can name another file. So must a poll of
/// the tables in which the person had rows, because it shows where those have gone.
constexpr const char* kFinishedChecks = R"(
  SELECT subject, outcome FROM checks c LEFT JOIN people p USING (subject)
  WHERE outcome IS NOT NULL AND ended < ?1 AND (p.subject IS NULL OR stage = 'requested' AND p.since < ?1)
    AND NOT EXISTS (SELECT 1 FROM copies k CROSS JOIN former_rows f USING (collection) WHERE f.subject = c.subject
                    AND identity = 'polled' AND k.collection <> c.collection AND (ended >= ?2 OR basis IS NULL)) LIMIT 10000)";

constexpr const char* kReportableNotices = R"(
  SELECT number, iif(c.subject IS NULL, coalesce(o.outcome, 'not-checked'), 'incomplete')
  FROM notices LEFT JOIN pseudonyms p USING (pseudonym) LEFT JOIN checks c ON c.subject = p.subject
       LEFT JOIN outcomes o ON o.pseudonym = p.pseudonym
  WHERE hold IS NOT 'strangers' AND (p.subject IS NULL OR is_incomplete AND hold IS NULL) ORDER BY number LIMIT 500)";

std::string store_setting(const StoreAddress& store, std::string_view name) {
  return fmt::format("store {}{}\n{}", store.folder, store.s3, name);
}

std::string remains_json(const State& state, const InspectedPerson& person) {
  boost::json::object files;
  boost::json::array paths;
  for (const auto& [store, swept] : person.files) {
    if (swept.remaining() > 0) files[store] = swept.remaining();
    for (const auto* const kind : {&swept.doubtful, &swept.reported, &swept.removable}) {
      for (auto path = kind->begin(); path != kind->end() && paths.size() < kPathsListed; ++path)
        paths.push_back(boost::json::object{{"store", store}, {"path", *path}});
    }
  }
  return boost::json::serialize(boost::json::object{{"rows", boost::json::value_from(person.rows.counts)},
                                                    {"files", files},
                                                    {"gaps", boost::json::value_from(person.gaps)},
                                                    {"paths", state.encrypt(boost::json::serialize(paths))}});
}

std::string residue_json(const std::vector<ResidueMatch>& matches) {
  boost::json::array out;
  for (const auto& [table, column, rows] : matches)
    out.push_back(boost::json::object{{"table", table}, {"column", column}, {"rows", rows}});
  return boost::json::serialize(out);
}

/// Counts the reasons for a lower outcome, and returns the final one. Rows can arrive after the inspection.
std::string settle_gaps(State& state, const std::string& subject, const std::string& outcome) {
  if (outcome != "checked" && outcome != "partly-checked") return outcome;
  auto gaps = state.texts("SELECT value FROM checks, json_each(remains, '$.gaps') WHERE subject = ?", {subject});
  if (has_unfollowed_rows(state, subject))
    gaps.emplace_back("the app gave another owner new rows at that time, which may have their content");
  for (const std::string& gap : gaps)
    state.run("INSERT INTO gaps VALUES (?, 1) ON CONFLICT DO UPDATE SET count = count + 1", {gap});
  return gaps.empty() ? outcome : "partly-checked";
}

}  // namespace

void Checks::hurry() {
  state_.run("UPDATE checks SET due = 0");
  rests_until_ = stores_due_ = search_rests_until_ = 0;
}

UnixMillis Checks::awaited_time() {
  constexpr const char* kLatestStep = R"(
    SELECT max(max(c.since, coalesce(p.since, 0), coalesce(deleted_at, 0), iif(outcome IS NULL, 0, coalesce(ended, 0))))
    FROM checks c LEFT JOIN people p USING (subject)
    WHERE (stage = 'requested' AND hold = 'approved' AND retry_at = 0) IS NOT TRUE)";
  return state_.value(kLatestStep).number;
}

bool Checks::note_poll(UnixMillis polled_at) {
  constexpr const char* kWaiting = R"(
    SELECT 1 FROM copies k CROSS JOIN checks c CROSS JOIN former_rows f ON f.subject = c.subject AND f.collection = k.collection
    WHERE identity = 'polled' AND k.collection <> c.collection AND outcome IS NOT NULL AND ended >= ? LIMIT 1)";
  polled_at_ = polled_at;
  return !state_.value(kWaiting, {polled_at}).is_null;
}

/// The rest ends early for a restored app, and while there is still time for three passes before a deadline.
bool Checks::may_search() {
  constexpr UnixMillis kMargin = 60'000;
  if (searching_.result.valid()) return false;
  return now() >= search_rests_until_ || Restoration(state_).is_running() ||
         !state_
              .value("SELECT 1 FROM checks WHERE due = ? AND deadline < ? LIMIT 1",
                     {kAtNextSearch, now() + 3 * search_ms_ + kMargin})
              .is_null;
}

InspectedStore Checks::prepare_store(const StoreAddress& store, const std::vector<InspectedPerson>& people) {
  const State::Value identity = state_.setting(store_setting(store, "identity"));
  InspectedStore out{identity.is_null ? std::nullopt : std::optional(identity.text)};
  for (const CollectionMapping& mapped : mapping_.collections) {
    for (const FileMapping& file : mapped.files) {
      if (file.store != store.name) continue;
      InspectedStore::Sample& sample = out.samples[&file];
      sample.is_proven = !state_.setting(store_setting(store, file.definition)).is_null;
      std::istringstream witnesses(state_.setting(store_setting(store, "witnesses " + file.definition)).text);
      sample.witnesses.assign(std::istream_iterator<std::int64_t>(witnesses), {});
      // What the app has since written into a bare mount point must not vouch for it.
      sample.files = Traces(state_).sample(
          file, sample.is_proven ? state_.setting(store_setting(store, "position")).number : Traces(state_).position(),
          sample.witnesses);
    }
  }
  // Once all people with earlier files are erased, only later files can show that a restored or moved store is right.
  if (std::ranges::all_of(out.samples, [](const auto& each) { return each.second.files.empty(); })) {
    for (auto& [file, sample] : out.samples) sample.files = Traces(state_).sample(*file, Traces(state_).position(), {});
  }
  for (const InspectedPerson& person : people) {
    for (const KnownFile& file : person.known_files) {
      const auto sample = out.samples.find(file.mapped);
      if (sample != out.samples.end() && !sample->second.is_proven)
        sample->second.files.push_back({file.location, 0, true});
    }
  }
  return out;
}

void Checks::record_store(const StoreAddress& address, const InspectedStore& store, std::int64_t position) {
  bool has_locations = false;
  for (const auto& [file, sample] : store.samples) {
    has_locations = has_locations || !sample.files.empty();
    has_unproven_files_ = has_unproven_files_ || !sample.is_proven || !store.is_recognised;
    if (!store.is_recognised || !store.failure.empty()) continue;
    state_.set(store_setting(address, "witnesses " + file->definition),
               fmt::to_string(fmt::join(sample.witnesses, " ")));
    state_.set(store_setting(address, file->definition), or_null(sample.is_proven ? "1" : ""));
    if (!sample.is_proven && !sample.files.empty()) {
      store_problems_.push_back(to_plain(fmt::format(
          "the store {}: no file was found at {}, so erasures are only partly checked; check that expression, and "
          "whether the app has moved its files",
          address.name, file->sql)));
    }
  }
  if (store.is_recognised) {
    state_.set(store_setting(address, "identity"), store.identity.value_or(""));
    state_.set(store_setting(address, "position"), position);
  } else if (!store.failure.empty() || has_locations) {
    store_problems_.push_back(store.failure.empty() ? fmt::format("the store {}: {}", address.name, kUnrecognisedStore)
                                                    : store.failure);
  }
}

InspectedPerson Checks::prepare_person(const State::Row& check, const agreement::Plan& plan) {
  InspectedPerson person;
  person.subject = check[0].text;
  for (const CollectionMapping& mapped : mapping_.collections) {
    const std::int64_t tag = agreement::tag_of(mapped.name);
    if (mapped.is_people && tag == check[1].number) person.people = &mapped;
    const bool is_polled = state_.value("SELECT identity FROM copies WHERE collection = ?", {tag}).text == "polled";
    const auto ids = [&](const char* sql) {
      return RowIds{&mapped, is_polled, state_.texts(sql, {person.subject, tag})};
    };
    if (!mapped.joins.empty())
      person.joined_rows.push_back(ids("SELECT row FROM joined_rows WHERE subject = ? AND collection = ?"));
    if (!mapped.is_people)
      person.former_rows.push_back(ids("SELECT row FROM former_rows WHERE subject = ? AND collection = ?"));
  }
  person.is_requested = check[2].number != 0;
  person.is_waived = check[3].number != 0;
  person.was_searched = check[4].number != 0;
  person.may_clean_up = check[5].number != 0;
  if (check[6].number != 0) person.gaps.insert("the app deleted them before the mirror knew all their rows and files");
  person.known_files = Traces(state_).files_of(person.subject, mapping_, plan);
  person.identifiers = Traces(state_).identifiers_of(person.subject);
  return person;
}

Result<void> Checks::start(const agreement::PlanPtr& plan, UnixMillis current_at) {
  Traces traces(state_);
  Inspection inspection;
  inspection.may_search = may_search();
  Running running{{}, {}, now(), traces.position()};
  const UnixMillis started = running.started;
  std::size_t items = 0;
  for (const auto& row : state_.rows(kDueChecks, {current_at, started, inspection.may_search ? kAtNextSearch : 0})) {
    if (items > kItemsPerInspection) break;
    if (searching_.subjects.contains(row[0].text)) continue;
    const InspectedPerson& person = inspection.people.emplace_back(prepare_person(row, *plan));
    items += person.known_files.size();
    for (const auto* const kind : {&person.joined_rows, &person.former_rows}) {
      for (const RowIds& rows : *kind) items += rows.ids.size();
    }
    running.subjects.insert(person.subject);
    state_.run("UPDATE checks SET started = ?1, due = ?1 WHERE subject = ?2", {started, person.subject});
  }
  if (inspection.people.empty() && (mapping_.stores.empty() || started < stores_due_)) return {};
  for (const StoreAddress& store : mapping_.stores)
    inspection.stores[store.name] = prepare_store(store, inspection.people);
  if (!inspection.people.empty()) inspection.protected_files = traces.protected_files();
  // A file must be seen before the app deletes it, so a new mirror looks more often.
  stores_due_ = started + (has_unproven_files_ ? std::min(kStoreInterval, (started - created_) / 20) : kStoreInterval);
  HF_CHECK(state_.commit());
  Running& place = inspection.may_search && !inspection.people.empty() ? searching_ : looking_;
  running.result = std::async(std::launch::async, [this, plan, inspection = std::move(inspection)]() mutable {
    Inspection out = inspect(mapping_, plan, std::move(inspection));
    out.ended = now();
    return out;
  });
  place = std::move(running);
  return {};
}

void Checks::record_person(const InspectedPerson& person, UnixMillis started, UnixMillis ended) {
  // An erasure counts as incomplete at the second look, because the app or the clean-up may have been at work.
  constexpr const char* kUpdate = R"(
    UPDATE checks SET outcome = ?3, failure = ?4, doubt = ?5, remains = ?6, residue = coalesce(?7, residue), ended = ?8,
      is_incomplete = ?9 AND deleted_at IS NOT NULL, deleted_at = iif(?10, coalesce(deleted_at, ?8), NULL),
      due = iif(due = 0, 0, max(?13, ?8 + max(?11, min(?12, (?8 - since) / 10))))
    WHERE subject = ?1 AND started = ?2)";
  const std::string_view outcome = person.awaits_search() ? "" : person.outcome();
  const bool is_deleted = person.was_read && person.rows.is_deleted();
  const bool has_residue = person.search != InspectedPerson::Search::none || !outcome.empty();
  state_.run(kUpdate, {person.subject, started, or_null(outcome), or_null(person.failure),
                       or_null(is_deleted ? person.doubt : ""), remains_json(state_, person),
                       or_null(has_residue ? residue_json(person.residue) : ""), ended,
                       std::int64_t{is_deleted && outcome.empty() && person.has_remains()}, std::int64_t{is_deleted},
                       kCheckDelayMin, kCheckDelayMax, person.awaits_search() ? kAtNextSearch : 0});
}

void Checks::record(Running running) {
  const Inspection inspection = running.result.get();
  store_problems_.clear();
  has_unproven_files_ = false;
  has_inspected_ = true;
  for (const StoreAddress& store : mapping_.stores)
    record_store(store, inspection.stores.at(store.name), running.position);
  for (const InspectedPerson& person : inspection.people) {
    for (const KnownFile& file : person.new_files)
      Traces(state_).add_file(person.subject, *file.mapped, file.location.path);
    record_person(person, running.started, inspection.ended);
  }
  if (std::ranges::any_of(inspection.people,
                          [](const auto& each) { return each.search != InspectedPerson::Search::none; }))
    state_.set("unsearched", boost::json::serialize(boost::json::value_from(inspection.unsearched)));
  // Inspections take at most half of the time, however often people are erased.
  rests_until_ = inspection.ended + (inspection.ended - running.started - inspection.search_ms);
  if (inspection.search_ms <= kShortSearch) return;
  search_ms_ = inspection.search_ms;
  search_rests_until_ = inspection.ended + kSearchRestFactor * search_ms_;
}

Result<void> Checks::finish(const agreement::Plan& plan, UnixMillis current_at) {
  const auto finished = state_.rows(kFinishedChecks, {current_at, polled_at_});
  for (const auto& row : finished) {
    const std::string& subject = row[0].text;
    const std::string outcome = settle_gaps(state_, subject, row[1].text);
    state_.run(
        R"(INSERT INTO tallies SELECT value ->> 'table', value ->> 'column', value ->> 'rows' FROM checks, json_each(residue)
                  WHERE subject = ? ON CONFLICT DO UPDATE SET count = count + excluded.count)",
        {subject});
    state_.end_check(subject, outcome);
    Traces(state_).forget(subject, mapping_, plan);
    Identities(state_).forget_erased(subject);
  }
  return finished.empty() ? state_.commit() : state_.purge();
}

Result<void> Checks::report_outcomes() {
  for (auto rows = state_.rows(kReportableNotices); !rows.empty(); rows = state_.rows(kReportableNotices)) {
    std::map<std::string, std::vector<std::int64_t>> by_outcome;
    for (const auto& row : rows) by_outcome[row[1].text].push_back(row[0].number);
    for (const auto& [outcome, notices] : by_outcome) {
      HF_CHECK(vault_.report_outcome(outcome, notices));
      for (const std::int64_t notice : notices)
        state_.run(outcome == "incomplete" ? "UPDATE notices SET hold = 'reported' WHERE number = ?"
                                           : "DELETE FROM notices WHERE number = ?",
                   {notice});
    }
  }
  return {};
}

Result<void> Checks::advance(const agreement::PlanPtr& plan, UnixMillis current_at) {
  for (Running* const each : {&searching_, &looking_}) {
    if (each->result.valid() && each->result.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
      record(std::exchange(*each, {}));
  }
  if (now() >= expiry_due_) {
    expire_former_rows(state_, current_at);
    expiry_due_ = now() + kExpiryInterval;
  }
  HF_CHECK(finish(*plan, current_at));
  HF_CHECK(report_outcomes());
  return looking_.result.valid() || now() < rests_until_ ? Result<void>() : start(plan, current_at);
}

}  // namespace holdfast::mirror
