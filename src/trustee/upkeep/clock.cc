// The clock of the machine: held against the last time that the store was served at, watched, and confirmed.
#include <fmt/format.h>

#include <charconv>
#include <cstdlib>

#include "base/span.h"
#include "trustee/impl.h"
#include "trustee/upkeep/upkeep.h"

namespace holdfast::trustee {
namespace {

// The last time that a server lived through lies beside the log, so that a backup has it too: a blob of a name that
// counts up, since blobs are never changed. The newest entry's time would not do: who asks for nothing makes none, and
// one that was made under a clock that was ahead stays.
constexpr std::string_view kLivedPrefix = "lived/";
constexpr std::size_t kLivedNames = 100;

constexpr UnixMillis kAheadTold = 60'000;       ///< an entry may be so much ahead of the clock that is told by nobody
constexpr UnixMillis kAbsenceTold = 3'600'000;  ///< retention makes good a shorter one within two minutes
constexpr UnixMillis kSaidApart = 600'000;

Result<std::optional<UnixMillis>> last_lived(const storage::Store& store) {
  HF_TRY(const auto names, store.list_blobs(kLivedPrefix, "", kLivedNames));
  if (names.empty()) return std::nullopt;
  HF_TRY(const auto text, store.get_blob(names.back()));
  UnixMillis out = 0;
  if (!text || std::from_chars(text->data(), text->data() + text->size(), out).ec != std::errc()) return std::nullopt;
  return out;
}

Result<void> keep_lived(storage::Store& store, UnixMillis at) {
  HF_TRY(const auto before, store.list_blobs(kLivedPrefix, "", kLivedNames));
  std::uint64_t number = 0;
  if (!before.empty()) {
    const std::string_view last = std::string_view(before.back()).substr(kLivedPrefix.size());
    std::from_chars(last.data(), last.data() + last.size(), number);
  }
  const storage::Blob blob{fmt::format("{}{:020}", kLivedPrefix, number + 1), std::to_string(at)};
  HF_CHECK(store.put_blobs({&blob, 1}));
  return store.delete_blobs(before);
}

}  // namespace

Result<std::optional<UnixMillis>> Trustee::Impl::newest_entry_at() const {
  const std::uint64_t size = log().size();
  if (size == 0) return std::nullopt;
  HF_TRY(const Bytes newest, log().entry(size - 1));
  HF_TRY(const evidence::Entry entry, evidence::Entry::decode(newest));
  return entry.at;
}

UnixMillis Trustee::Impl::log_ahead(UnixMillis now) const {
  const auto newest = newest_entry_at();
  return newest && *newest ? std::max<UnixMillis>(**newest - now, 0) : 0;
}

Result<void> Trustee::Impl::start_clock() {
  using std::chrono::milliseconds;
  HF_TRY(const auto lived, last_lived(store));
  HF_TRY(const auto newest, newest_entry_at());
  if (lived) {
    // Entries are later than that while retention catches up with an absence.
    clock.start(*lived, milliseconds(std::max<UnixMillis>(newest.value_or(0) - *lived, 0)));
  } else if (newest) {
    // Earlier releases kept no such time, and may have run for long without an entry: an upgrade must not stop them.
    clock.start(*newest, TrustedClock::kSynchronised);
    // After a crash, retention would go by the entry of this start otherwise.
    if (milliseconds(clock.now() - *newest) > TrustedClock::kAbsence) keep_clock();
  }
  return {};
}

void Trustee::Impl::keep_clock() {
  if (!state->active() || !clock.known()) return;
  // What cannot be written now is told by the store's own health; the next start then finds a longer absence.
  static_cast<void>(keep_lived(store, clock.look().lived).has_value());
}

std::vector<ClockNotice> Trustee::Impl::clock_notices() const {
  std::vector<ClockNotice> out;
  const TrustedClock::View time = clock.look();
  if (const auto fine = TrustedClock::judge(time); !fine) out.push_back({fine.error().slug, fine.error().what, true});
  const UnixMillis ahead = log_ahead(time.now);
  if (ahead > kAheadTold) {
    out.push_back(
        {"clock.behind-log",
         fmt::format("the newest log entry is dated {}, {} ahead: the clock was ahead when it was written. New "
                     "entries keep that time until the clock reaches it, and limits count all releases until then in "
                     "the same window. To free up the limits sooner, adopt an agreement that renames them",
                     to_rfc3339(time.now + ahead), rough_span(ahead)),
         false});
  }
  if (time.doubt == TrustedClock::Doubt::none && time.now - time.lived > kAbsenceTold) {
    out.push_back({"clock.absence",
                   fmt::format("the length of the downtime could not be confirmed. Records that expired since {} are "
                               "withheld, and deleted gradually (a month's worth per day). They are deleted at once if "
                               "a time service sets the clock, or after holdfast clock confirm --as TRUSTEE",
                               to_rfc3339(time.lived).substr(0, 16) + "Z"),
                   false});
  }
  return out;
}

Task<std::uint64_t> Upkeep::confirm_clock(Caller caller, UnixMillis said) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "clock"));
    const UnixMillis shown = impl_->clock.look().shown;
    if (std::abs(said - shown) > kSaidApart) {
      return fail(Code::conflict, "clock.other", "time",
                  "the server's clock shows " + to_rfc3339(shown) +
                      " now, which differs from the time that was confirmed; try again");
    }
    const std::string software = impl_->options.software + ", clock confirmed: " + to_rfc3339(shown);
    HF_TRY(const auto appended, impl_->append_now(caller.name, evidence::ServerStarted{impl_->options.binary, software,
                                                                                       agreement::kRulesRevision}));
    impl_->clock.confirm();
    impl_->role.leader().sweeper.wake();
    impl_->keep_clock();
    return appended.index;
  });
}

}  // namespace holdfast::trustee
