#include "mirror/sync/unfollowed_rows.h"

#include <algorithm>

#include "mirror/state/traces.h"

namespace holdfast::mirror {
namespace {

constexpr std::size_t kRememberedMax = 1024;
/// If nobody has a distinctive value, every new row counts. One mark then stands for the rest of a series.
constexpr std::size_t kNotedMax = 200;

}  // namespace

bool has_unfollowed_rows(State& state, const std::string& subject) {
  constexpr UnixMillis kHour = 3'600'000;
  constexpr const char* kRecent = R"(
    SELECT 1 FROM unfollowed WHERE person IN (0, ?1) AND owner <> ?1
      AND at >= (SELECT since - ?3 FROM checks WHERE subject = ?2) LIMIT 1)";
  return !state.value(kRecent, {state.hash(subject), subject, kHour}).is_null;
}

void expire_unfollowed_rows(State& state, UnixMillis before) {
  // An open check still needs the rows of the hour before it.
  state.run("DELETE FROM unfollowed WHERE at < min(?1, coalesce((SELECT min(since) - 3600000 FROM checks), ?1))",
            {before});
}

void UnfollowedRows::begin() {
  is_one_step_ = false;
  noted_ = 0;
  new_owners_.clear();
  placeholders_.clear();
  has_rows_ = !state_.value("SELECT 1 FROM unfollowed WHERE person = 0 LIMIT 1").is_null;
}

bool UnfollowedRows::is_placeholder(const std::string& owner) {
  if (owner.empty() || owner == "0" || owner.starts_with('-')) return true;
  if (placeholders_.size() >= kRememberedMax) placeholders_.clear();
  const auto [place, is_new] = placeholders_.try_emplace(owner);
  if (is_new) place->second = state_.person(owner).has_records() && Traces(state_).is_placeholder(owner);
  return place->second;
}

bool UnfollowedRows::watches(const std::string& owner) {
  if (noted_ > kNotedMax) return false;
  return (is_one_step_ && new_owners_.size() < kRememberedMax) || is_placeholder(owner);
}

void UnfollowedRows::note_new(const std::string& row, const std::string& owner) {
  if (!is_placeholder(owner)) return void(new_owners_.emplace(row, owner));
  has_rows_ = true;
  if (++noted_ > kNotedMax)
    return void(state_.run("REPLACE INTO unfollowed VALUES (0, ?, 0, 0, ?)", {collection_, now()}));
  state_.run("REPLACE INTO unfollowed VALUES (0, ?, ?, ?, ?)",
             {collection_, state_.hash(row), state_.hash(owner), now()});
}

void UnfollowedRows::note_followed(const std::string& row) {
  new_owners_.erase(row);
  if (has_rows_)
    state_.run("DELETE FROM unfollowed WHERE person = 0 AND collection = ? AND row = ?",
               {collection_, state_.hash(row)});
}

void UnfollowedRows::note_dropped(const std::string& row) {
  if (new_owners_.empty()) return;
  const std::string loser =
      state_.value("SELECT subject FROM rows WHERE collection = ? AND row = ?", {collection_, row}).text;
  if (loser.empty() || std::ranges::all_of(new_owners_, [&](const auto& each) { return each.second == loser; })) return;
  state_.run("REPLACE INTO unfollowed VALUES (?, ?, 0, 0, ?)", {state_.hash(loser), collection_, now()});
}

}  // namespace holdfast::mirror
