#pragma once

#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::vault {

inline constexpr std::size_t kSubjectIdBytesMax = 512;
inline constexpr std::size_t kRowKeyBytesMax = 512;

/// Whatever names a subject or a row has to fit into a path of the API, so that whoever is taken into custody can also
/// be asked for, restricted and erased: some bytes, at most as many as above, of UTF-8 without NUL. Errors: invalid
/// "vault.subject.id", at "subject".
Result<void> check_subject_id(std::string_view id);
/// invalid "vault.row.key"; the place is the caller's to name.
Result<void> check_row_key(std::string_view key);

/// The id of a legal hold is this prefix and 32 hex digits. No subject can have such an id.
inline constexpr std::string_view kHoldIdPrefix = "legal-hold~";
bool is_hold_id(std::string_view id);
/// The locker of a legal hold ends with these bytes, so that a pass over all lockers recognises it without a read.
inline constexpr std::string_view kHoldLockerSuffix = "leglhold";
inline bool is_hold_locker(const LockerId& locker) { return locker.view().ends_with(kHoldLockerSuffix); }

}  // namespace holdfast::vault
