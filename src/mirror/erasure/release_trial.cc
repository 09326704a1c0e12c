#include "mirror/erasure/release_trial.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/json_access.h"
#include "base/plain.h"
#include "mirror/erasure/erase_hook.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/erasure/live_rows.h"

namespace holdfast::mirror {
namespace {

constexpr std::size_t kSampledPeopleMax = 10, kSampledFilesMax = 100;
/// An app may refuse to delete a certain person, such as its last administrator, in any release.
constexpr std::size_t kTrialErasuresMax = 3;
constexpr std::chrono::seconds kAppDeletesWithin{20};
constexpr std::chrono::milliseconds kDeletionCheckEvery{200};

template <class Work>
auto with_live_rows(const Mapping& mapping, const Work& work) -> std::invoke_result_t<Work, const LiveRows&> {
  HF_TRY(Connection database, connect_to_source(mapping));
  HF_TRY(const Catalogue catalogue, read_catalogue(database, mapping));
  return work(LiveRows{database, mapping, catalogue, nullptr});
}

/// The highest ids come first, because the lowest are often administrators.
Result<std::vector<std::string>> some_ids(const LiveRows& live, const CollectionMapping& mapped,
                                          const std::string& condition, std::size_t count) {
  HF_TRY(const std::string from, from_sql(live.catalogue, mapped));
  HF_TRY(const auto rows,
         live.database.query(fmt::format(
             "SELECT {} FROM {} WHERE {} AND {} AND {} IS NOT NULL AND {} GROUP BY {} ORDER "
             "BY {} DESC LIMIT {}",
             text_sql(mapped, mapped.subject), from, enclosed(mapped.where), is_kept_sql(mapped),
             enclosed(mapped.subject), condition, enclosed(mapped.subject), enclosed(mapped.subject), count)));
  std::vector<std::string> out;
  out.reserve(rows.size());
  for (const auto& row : rows) out.push_back(row[0].value_or(""));
  return out;
}

struct FoundUploads {
  std::uint64_t found = 0, missing = 0;
};

Result<FoundUploads> find_uploads(const LiveRows& live, const std::string& subject) {
  HF_TRY(std::vector<KnownFile> files, live.files_of(subject));
  FoundUploads out;
  for (const StoreAddress& address : live.mapping.stores) {
    const std::unique_ptr<FileStore> store = FileStore::open(address);
    for (const KnownFile& file : files) {
      if (file.store != address.name || out.found + out.missing == kSampledFilesMax) continue;
      bool exists = false;
      // A store outside the sandbox cannot be reached, before and after.
      static_cast<void>(store
                            ->list(file.location,
                                   [&exists](const StoredObject&) {
                                     exists = true;
                                     return false;
                                   })
                            .has_value());
      ++(exists ? out.found : out.missing);
    }
  }
  return out;
}

Result<void> erase_and_check(const LiveRows& live, const CollectionMapping& people, const std::string& id) {
  HF_CHECK(run_hook(live.mapping, people, {id}).front());
  for (const auto until = std::chrono::steady_clock::now() + kAppDeletesWithin;;) {
    HF_TRY(const auto rows, live.rows_of({people.id_prefix + id}, true));
    if (rows.front().is_deleted()) break;
    if (!people.erase.calls_app() || std::chrono::steady_clock::now() > until)
      return fail(Code::conflict, "mirror.erase", to_plain(people.table),
                  "'erase' succeeds, but the person's row stays");
    std::this_thread::sleep_for(kDeletionCheckEvery);
  }
  const SqlErasure clean_up{live.database, live.mapping, live.catalogue, people, people.clean_up, id};
  HF_CHECK(commit_erasures({&clean_up, 1}).front());
  for (const Program& program : people.clean_up_programs) HF_CHECK(run_program(program, id));
  return {};
}

}  // namespace

Result<std::string> sample_uploads(const Mapping& mapping) {
  return with_live_rows(mapping, [&mapping](const LiveRows& live) -> Result<std::string> {
    boost::json::object out;
    for (const CollectionMapping& mapped : mapping.collections) {
      for (const FileMapping& file : mapped.files) {
        HF_TRY(const auto ids, some_ids(live, mapped, location_sql(mapped, file) + " <> ''", kSampledPeopleMax));
        for (const std::string& id : ids) {
          const std::string subject = mapped.id_prefix + id;
          if (out.contains(subject)) continue;
          HF_TRY(const FoundUploads uploads, find_uploads(live, subject));
          out[subject] = {{"found", uploads.found}, {"missing", uploads.missing}};
        }
      }
    }
    return boost::json::serialize(out);
  });
}

Result<void> require_uploads(const Mapping& mapping, const std::string& sample) {
  boost::system::error_code empty;
  const boost::json::value parsed = boost::json::parse(sample, empty);
  if (!parsed.is_object()) return {};
  return with_live_rows(mapping, [&parsed](const LiveRows& live) -> Result<void> {
    std::uint64_t affected = 0;
    for (const auto& each : parsed.get_object()) {
      HF_TRY(const FoundUploads now, find_uploads(live, each.key()));
      // A migration may drop some rows together with their files.
      if (now.found < json_number(each.value(), "found") &&
          (now.found == 0 || now.missing > json_number(each.value(), "missing")))
        ++affected;
    }
    if (affected == 0) return {};
    return fail(
        Code::conflict, "mirror.file", "",
        fmt::format("the mapping no longer finds the uploads of {} of the {} checked, so an erasure would leave "
                    "them. Correct its stores and paths",
                    affected, counted(parsed.get_object().size(), "person", "people")));
  });
}

Result<void> require_fitting_mapping(const Mapping& mapping) {
  return with_live_rows(mapping, [&mapping](const LiveRows& live) -> Result<void> {
    for (const CollectionMapping& mapped : mapping.collections) HF_CHECK(some_ids(live, mapped, "false", 1));
    for (const CollectionMapping& people : mapping.people())
      HF_CHECK(check_hook(live.database, live.catalogue, people));
    return {};
  });
}

Result<void> erase_somebody(const Mapping& mapping) {
  return with_live_rows(mapping, [&mapping](const LiveRows& live) -> Result<void> {
    for (const CollectionMapping& people : mapping.people()) {
      if (people.erase.is_by_hand()) continue;
      HF_TRY(const auto ids, some_ids(live, people, "true", kTrialErasuresMax));
      Result<void> erased;
      for (const std::string& id : ids) {
        erased = erase_and_check(live, people, id);
        if (erased) break;
      }
      HF_CHECK(erased);
    }
    return {};
  });
}

}  // namespace holdfast::mirror
