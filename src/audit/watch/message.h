// The wording of messages, as plain text and as JSON.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "audit/watch/state.h"

namespace holdfast::watch {

/// `found` is not empty, and has the most severe first.
Message findings_message(const State& state, std::span<const Finding> found, UnixMillis now);
/// The same for another party, without what the watcher knows of the log.
Message reminder_message(const State& state, std::span<const Finding> found, UnixMillis now);
Message digest_message(const State& state, UnixMillis now);
Message test_message(UnixMillis now);

/// Text that a server or a forged entry may have chosen, as one bounded line without anything like a pseudonym.
std::string scrub(std::string_view text);
/// The same, in quotes that it cannot close.
std::string quote_untrusted(std::string_view text);

/// "2026-11-23 22:00 UTC".
std::string time_text(UnixMillis at);
std::string_view to_string(Freshness freshness);

}  // namespace holdfast::watch
