// The outcomes of a batch's lines, as they are stored for a retry. Each begins with a varint:
//   0 to 3   a Deposit::Outcome, followed by the version and the receipt
//   4        an error, followed by its kind, code, location and message
//   5 + n    the same error as the n-th of those
#include <map>
#include <mutex>
#include <set>

#include "trustee/write/batch_state.h"

namespace holdfast::trustee {
namespace {

constexpr std::uint64_t kNewError = 4, kRepeatedError = 5;
/// Further errors are stored with their codes alone, so that the whole fits into a stored response.
constexpr std::size_t kErrorBytesMax = 16u << 10;

Bytes encode_error(const Error& error, bool with_text) {
  Bytes out(1, static_cast<char>(error.code));
  put_sized(out, error.slug);
  put_sized(out, with_text ? error.where : "");
  put_sized(out, with_text ? error.what : "");
  return out;
}

/// An error only borrows its code. Stored responses are authenticated, so the set holds only the program's own codes.
std::string_view intern_code(std::string_view code) {
  static std::mutex mutex;
  static std::set<std::string> codes;
  const std::lock_guard lock(mutex);
  return *codes.emplace(code).first;
}

Error decode_error(ByteReader& in) {
  Error out{static_cast<Code>(in.u8()), intern_code(in.sized()), std::string(in.sized()), std::string(in.sized())};
  if (out.what.empty()) out.what = "this line failed in an earlier attempt; send it in a new request to see the cause";
  return out;
}

}  // namespace

Bytes encode_outcomes(std::span<BatchLine* const> lines) {
  Bytes out;
  std::map<Bytes, std::size_t> errors;
  std::size_t error_bytes = 0;
  for (const BatchLine* const line : lines) {
    if (line->outcome) {
      put_varint(out, static_cast<std::uint64_t>(line->outcome->outcome));
      put_varint(out, line->outcome->version);
      put_varint(out, line->outcome->receipt);
      continue;
    }
    Bytes error = encode_error(line->outcome.error(), true);
    if (!errors.contains(error) && error_bytes + error.size() > kErrorBytesMax)
      error = encode_error(line->outcome.error(), false);
    const auto [known, is_new] = errors.emplace(error, errors.size());
    put_varint(out, is_new ? kNewError : kRepeatedError + known->second);
    if (!is_new) continue;
    out += error;
    error_bytes += error.size();
  }
  return out;
}

Result<std::size_t> decode_outcomes(ByteView stored, std::span<BatchLine* const> lines) {
  ByteReader in(stored);
  std::vector<Error> errors;
  std::size_t count = 0;
  for (; in.ok() && in.left() > 0 && count < lines.size(); ++count) {
    Result<Deposit>& outcome = lines[count]->outcome;
    const std::uint64_t kind = in.varint();
    if (kind < kNewError) {
      outcome = Deposit{static_cast<Deposit::Outcome>(kind), in.varint(), in.varint()};
    } else if (kind == kNewError) {
      outcome = std::unexpected<Error>(errors.emplace_back(decode_error(in)));
    } else if (kind - kRepeatedError < errors.size()) {
      outcome = std::unexpected<Error>(errors[kind - kRepeatedError]);
    } else {
      in.fail();
    }
  }
  if (in.done()) return count;
  return fail(Code::corrupt, "deposit.answer", "", "the response stored for this idempotency key is damaged");
}

}  // namespace holdfast::trustee
