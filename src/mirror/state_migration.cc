#include "mirror/state_migration.h"

#include <fmt/format.h>

#include "agreement/plan.h"

namespace holdfast::mirror {
namespace {

/// The traces need no step: they change the basis of their collections, which are then read again.
constexpr const char* kOpenChecks = R"(
  INSERT OR IGNORE INTO checks (subject, collection, since, deadline)
  SELECT subject, collection, since, deadline FROM people WHERE stage = 'requested')";
/// The columns of the first copy stand for the fields that were filled.
constexpr const char* kNoteFilledFields =
    "INSERT OR IGNORE INTO settings SELECT 'fields ' || collection, columns FROM copies WHERE columns IS NOT NULL";
/// The rows of erased people are read again, so that leftovers.h notes them.
constexpr const char* kWakeLeftovers = R"(
  INSERT OR IGNORE INTO retries (collection, row, due, attempts)
  SELECT collection, row, 0, 0 FROM tombstones CROSS JOIN links ON target = tombstones.hash)";
/// A state without fingerprints trusted every id. It keeps that trust for ids that no sequence hands out.
constexpr const char* kTrustNamedIds = R"(
  DELETE FROM doubts WHERE subject IN (SELECT subject FROM people WHERE collection = ?)
    AND substr(subject, length(?) + 1) GLOB '*[^0-9]*')";

}  // namespace

Result<void> with_migrated_state(State& state, Connection& source, const Mapping& mapping,
                                 const std::function<Result<void>()>& check_continuity) {
  const std::int64_t format = state.setting("format").number;
  if (format == State::kFormat) return check_continuity();
  if (format == 1) state.run(kOpenChecks);
  state.run(kNoteFilledFields);
  if (mapping.engine() == Engine::mysql) state.require_all_copies();  // Its checksums were of MD5.
  if (state.setting("notes leftovers").is_null) state.run(kWakeLeftovers);
  if (state.setting("known tables").is_null) {
    HF_TRY(const std::string tables, engine_of(source).list_tables(source, mapping.name));
    state.set("known tables", tables);
  }
  std::map<std::int64_t, std::string> without_fingerprints;
  for (const CollectionMapping& people : mapping.people()) {
    const std::int64_t tag = agreement::tag_of(people.name);
    if (!state.setting(fmt::format("table {}", tag)).is_null) continue;
    state.require_copy(tag);
    without_fingerprints[tag] = people.id_prefix;
  }
  HF_CHECK(check_continuity());
  for (const auto& [tag, id_prefix] : without_fingerprints) state.run(kTrustNamedIds, {tag, id_prefix});
  state.people_changed();
  state.set("format", State::kFormat);
  return state.commit();
}

}  // namespace holdfast::mirror
