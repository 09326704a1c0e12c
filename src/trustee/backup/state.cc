#include "trustee/backup/state.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>

#include "base/hash.h"
#include "base/json_access.h"

namespace holdfast::backups {
namespace {

/// Blobs never change, so each state has a new name, which counts up.
constexpr std::string_view kStatePrefix = "backup-state/";
constexpr std::size_t kStateNamesMax = 1000;

constexpr std::pair<const char*, UnixMillis State::*> kStateTimes[] = {
    {"manual_at", &State::manual_at},           {"first_run_at", &State::first_run_at},
    {"expected_since", &State::expected_since}, {"checked_at", &State::checked_at},
    {"oldest_at", &State::oldest_at},           {"keep_ms", &State::keep_ms},
    {"place_since", &State::place_since},       {"place_at", &State::place_at}};
constexpr std::pair<const char*, std::string State::*> kStateTexts[] = {
    {"series", &State::series},
    {"records", &State::records},
    {"keys", &State::keys},
    {"oldest", &State::oldest},
    {"failure", &State::failure},
    {"place", &State::place},
    {"place_failure", &State::place_failure},
    {"place_log_failure", &State::place_log_failure}};

}  // namespace

Health State::health(UnixMillis now) const {
  const auto age_of = [now](UnixMillis at) {
    return at == 0 ? std::nullopt : std::optional(std::max<UnixMillis>(now - at, 0));
  };
  const UnixMillis interval = interval_for(keep_ms), allowed = interval + std::max(interval / 2, 2 * kTickMs);
  // A date in the future must not silence the alert until the clock reaches it.
  const UnixMillis without_timer = expected_since == 0 ? 0 : std::max({expected_since, manual_at, place_at});
  const UnixMillis since = first_run_at == 0 ? without_timer : checked_at != 0 ? checked_at : first_run_at;
  const bool is_place_overdue = !place.empty() && (!place_failure.empty() || !place_log_failure.empty() ||
                                                   std::abs(now - std::max(place_since, place_at)) > 3 * kTickMs);
  return {.age_ms = age_of(std::max({manual_at, checked_at, place_at})),
          .checked_age_ms = age_of(checked_at),
          .is_overdue = is_place_overdue || (since != 0 && std::abs(now - since) > allowed),
          .is_unpruned = oldest_at != 0 && now - oldest_at > std::max(keep_ms, 2 * kTickMs),
          .has_failed = !failure.empty(),
          .shares_disk = place_at != 0 ? place_shares_disk && (shares_disk || checked_at == 0) : shares_disk,
          .is_expected = expected_since != 0,
          .has_place = !place.empty(),
          .is_place_overdue = is_place_overdue,
          .place_age_ms = age_of(place_at)};
}

Result<State> load_state(const storage::Store& store) {
  State out;
  HF_TRY(const auto names, store.list_blobs(kStatePrefix, "", kStateNamesMax));
  if (names.empty()) return out;
  HF_TRY(const auto text, store.get_blob(names.back()));
  boost::system::error_code ignored;
  const auto saved = boost::json::parse(text.value_or(""), ignored);
  for (const auto& [name, member] : kStateTimes) out.*member = static_cast<UnixMillis>(json_count(saved, name));
  for (const auto& [name, member] : kStateTexts) out.*member = json_string(saved, name);
  for (const auto& parent : json_items(saved, "parents")) out.parents.insert(json_string(parent));
  out.shares_disk = json_member(saved, "shares_disk") == true;
  out.place_shares_disk = json_member(saved, "place_shares_disk") == true;
  return out;
}

Result<void> save_state(storage::Store& store, const State& state) {
  boost::json::object saved;
  for (const auto& [name, member] : kStateTimes) saved[name] = state.*member;
  for (const auto& [name, member] : kStateTexts) saved[name] = state.*member;
  saved["parents"] = boost::json::array(state.parents.begin(), state.parents.end());
  saved["shares_disk"] = state.shares_disk;
  saved["place_shares_disk"] = state.place_shares_disk;
  const std::string text = boost::json::serialize(saved);
  HF_TRY(const auto before, store.list_blobs(kStatePrefix, "", kStateNamesMax));
  const auto last = before.empty() ? 0 : std::strtoull(before.back().c_str() + kStatePrefix.size(), nullptr, 10);
  // A restored store uses its numbers again, and the hash keeps one name from standing for two contents.
  const storage::Blob blob{fmt::format("{}{:020}-{}", kStatePrefix, last + 1, to_hex(sha256(text).view().substr(0, 8))),
                           text};
  HF_CHECK(store.put_blobs({&blob, 1}));
  return store.delete_blobs(before);
}

}  // namespace holdfast::backups
