#include "mirror/erasure/checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/plain.h"

namespace holdfast::mirror {
namespace {

constexpr UnixMillis kCheckDelayMin = 1000, kCheckDelayMax = 600'000, kStoreInterval = 60'000;
constexpr std::size_t kItemsPerInspection = 200'000, kPathsListed = 100;

/// A requested erasure is inspected once its hook has run, or is paused. Nothing is removed until the stream has
/// delivered the deletion, because the pauses must first see who else went with it.
constexpr const char* kDueChecks = R"(
  SELECT subject, c.collection, stage IS 'requested', is_waived, residue IS NOT NULL,
         stage IS NULL OR hold = 'approved' AND (deleted_at < ?1 OR NOT EXISTS (
           SELECT 1 FROM rows r WHERE r.subject = c.subject AND r.collection = c.collection))
  FROM checks c LEFT JOIN people p USING (subject) LEFT JOIN doubts d USING (subject)
  WHERE outcome IS NULL AND due <= ?2 AND coalesce(p.since, c.since) < ?1
    AND (p.subject IS NULL OR stage = 'requested' AND (hold = 'requests' OR retry_at IS NOT 0 OR d.subject IS NOT NULL))
    AND d.row IS NULL
  ORDER BY due LIMIT 10000)";

/// The stream must pass the inspection, because a change from before it can name another file.
constexpr const char* kFinishedChecks = R"(
  SELECT subject, outcome FROM checks LEFT JOIN people p USING (subject)
  WHERE outcome IS NOT NULL AND ended < ?1 AND (p.subject IS NULL OR stage = 'requested' AND p.since < ?1) LIMIT 10000)";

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
                                                    {"paths", state.encrypt(boost::json::serialize(paths))}});
}

std::string residue_json(const std::vector<ResidueMatch>& matches) {
  boost::json::array out;
  for (const auto& [table, column, rows] : matches)
    out.push_back(boost::json::object{{"table", table}, {"column", column}, {"rows", rows}});
  return boost::json::serialize(out);
}

}  // namespace

void Checks::hurry() {
  state_.run("UPDATE checks SET due = 0");
  rests_until_ = stores_due_ = 0;
}

InspectedStore Checks::prepare_store(const StoreAddress& store, const std::vector<InspectedPerson>& people) {
  const State::Value identity = state_.setting(store_setting(store, "identity"));
  InspectedStore out{identity.is_null ? std::nullopt : std::optional(identity.text)};
  for (const CollectionMapping& mapped : mapping_.collections) {
    for (const FileMapping& file : mapped.files) {
      if (file.store != store.name) continue;
      InspectedStore::Sample& sample = out.samples[&file];
      sample.is_proven = !state_.setting(store_setting(store, file.definition)).is_null;
      // What the app has since written into a bare mount point must not vouch for it.
      sample.locations = Traces(state_).sample(
          file, sample.is_proven ? state_.setting(store_setting(store, "position")).number : position_);
    }
  }
  for (const InspectedPerson& person : people) {
    for (const KnownFile& file : person.known_files) {
      const auto sample = out.samples.find(file.mapped);
      if (sample != out.samples.end() && !sample->second.is_proven) sample->second.locations.push_back(file.location);
    }
  }
  return out;
}

void Checks::record_store(const StoreAddress& address, const InspectedStore& store) {
  bool has_locations = false;
  for (const auto& [file, sample] : store.samples) {
    has_locations = has_locations || !sample.locations.empty();
    has_unproven_files_ = has_unproven_files_ || !sample.is_proven || !store.is_recognised;
    if (sample.is_proven) {
      state_.set(store_setting(address, file->definition), 1);
    } else if (store.is_recognised && !sample.locations.empty()) {
      store_problems_.push_back(to_plain(fmt::format(
          "the store {}: no file was found yet at {}, so erasures are only partly checked; check that expression",
          address.name, file->sql)));
    }
  }
  if (store.is_recognised) {
    state_.set(store_setting(address, "identity"), store.identity.value_or(""));
    state_.set(store_setting(address, "position"), position_);
  } else if (!store.failure.empty() || has_locations) {
    store_problems_.push_back(store.failure.empty() ? fmt::format("the store {}: {}", address.name, kUnrecognisedStore)
                                                    : store.failure);
  }
}

Result<void> Checks::start(const agreement::PlanPtr& plan, UnixMillis current_at) {
  Traces traces(state_);
  Inspection inspection;
  started_ = now();
  std::size_t items = 0;
  for (const auto& row : state_.rows(kDueChecks, {current_at, started_})) {
    if (items > kItemsPerInspection) break;
    InspectedPerson& person = inspection.people.emplace_back();
    person.subject = row[0].text;
    for (const CollectionMapping& mapped : mapping_.collections) {
      const std::int64_t tag = agreement::tag_of(mapped.name);
      if (mapped.is_people && tag == row[1].number) person.people = &mapped;
      if (mapped.joins.empty()) continue;
      person.joined_rows.push_back(
          {&mapped, state_.value("SELECT identity FROM copies WHERE collection = ?", {tag}).text == "polled",
           state_.texts("SELECT row FROM joined_rows WHERE subject = ? AND collection = ?", {person.subject, tag})});
      items += person.joined_rows.back().ids.size();
    }
    person.is_requested = row[2].number != 0;
    person.is_waived = row[3].number != 0;
    person.was_searched = row[4].number != 0;
    person.may_clean_up = row[5].number != 0;
    person.known_files = traces.files_of(person.subject, mapping_, *plan);
    person.values = traces.values_of(person.subject);
    items += person.known_files.size();
    state_.run("UPDATE checks SET started = ?1, due = ?1 WHERE subject = ?2", {started_, person.subject});
  }
  if (inspection.people.empty() && (mapping_.stores.empty() || started_ < stores_due_)) return {};
  position_ = traces.position();
  for (const StoreAddress& store : mapping_.stores)
    inspection.stores[store.name] = prepare_store(store, inspection.people);
  if (!inspection.people.empty()) inspection.protected_files = traces.protected_files();
  // A file must be seen before the app deletes it, so a new mirror looks more often.
  stores_due_ =
      started_ + (has_unproven_files_ ? std::min(kStoreInterval, (started_ - created_) / 20) : kStoreInterval);
  HF_CHECK(state_.commit());
  running_ = std::async(std::launch::async, [this, plan, inspection = std::move(inspection)]() mutable {
    Inspection out = inspect(mapping_, plan, std::move(inspection));
    ended_ = now();
    return out;
  });
  return {};
}

void Checks::record_person(const InspectedPerson& person) {
  // An erasure counts as incomplete at the second look, because the app or the clean-up may have been at work.
  constexpr const char* kUpdate = R"(
    UPDATE checks SET outcome = ?3, failure = ?4, doubt = ?5, remains = ?6, residue = coalesce(?7, residue), ended = ?8,
      is_incomplete = ?9 AND deleted_at IS NOT NULL, deleted_at = iif(?10, coalesce(deleted_at, ?8), NULL),
      due = iif(due = 0, 0, ?8 + max(?11, min(?12, (?8 - since) / 10)))
    WHERE subject = ?1 AND started = ?2)";
  const std::string_view outcome = person.outcome();
  const bool is_deleted = person.was_read && person.rows.is_deleted();
  const bool has_residue = person.search != InspectedPerson::Search::none || !outcome.empty();
  state_.run(kUpdate, {person.subject, started_, or_null(outcome), or_null(person.failure),
                       or_null(is_deleted ? person.doubt : ""), remains_json(state_, person),
                       or_null(has_residue ? residue_json(person.residue) : ""), ended_.load(),
                       std::int64_t{is_deleted && outcome.empty() && person.has_remains()}, std::int64_t{is_deleted},
                       kCheckDelayMin, kCheckDelayMax});
}

void Checks::record(const Inspection& inspection) {
  store_problems_.clear();
  has_unproven_files_ = false;
  has_inspected_ = true;
  for (const StoreAddress& store : mapping_.stores) record_store(store, inspection.stores.at(store.name));
  for (const InspectedPerson& person : inspection.people) {
    for (const KnownFile& file : person.new_files)
      Traces(state_).add_file(person.subject, *file.mapped, file.location.path);
    record_person(person);
  }
  if (std::ranges::any_of(inspection.people,
                          [](const auto& each) { return each.search != InspectedPerson::Search::none; }))
    state_.set("unsearched", boost::json::serialize(boost::json::value_from(inspection.unsearched)));
  // Inspections take at most half of the time, however often people are erased.
  rests_until_ = ended_ + (ended_ - started_);
}

Result<void> Checks::finish(const agreement::Plan& plan, UnixMillis current_at) {
  const auto finished = state_.rows(kFinishedChecks, {current_at});
  for (const auto& row : finished) {
    const std::string &subject = row[0].text, &outcome = row[1].text;
    state_.run(
        R"(INSERT INTO tallies SELECT value ->> 'table', value ->> 'column', value ->> 'rows' FROM checks, json_each(residue)
                  WHERE subject = ? ON CONFLICT DO UPDATE SET count = count + excluded.count)",
        {subject});
    state_.end_check(subject, outcome);
    Traces(state_).forget(subject, mapping_, plan);
    state_.forget(subject);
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
  if (running_.valid() && running_.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
    record(running_.get());
  HF_CHECK(finish(*plan, current_at));
  HF_CHECK(report_outcomes());
  return running_.valid() || now() < rests_until_ ? Result<void>() : start(plan, current_at);
}

}  // namespace holdfast::mirror
