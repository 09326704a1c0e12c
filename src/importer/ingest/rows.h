#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "vault/records/record.h"

namespace holdfast::ingest {

/// One row that came in: whose, its key in an append-only collection, and what it says.
struct IncomingRow {
  std::uint64_t line = 0;  ///< where it starts, from 1
  std::string subject, key;
  vault::Record record;
};

inline constexpr std::size_t kRowBytesMax = 1u << 20;
/// How a fault begins that names another row of the same import.
inline constexpr std::string_view kLineOfRival = "line ";

/// What a row's empty cell or null becomes.
enum class NoValue : std::uint8_t {
  left_out,  ///< as if the row had no such field
  told,      ///< a value of no bytes, which no stored one is, for whoever changes what is held by it
};

/// What "" means in CSV. PostgreSQL uses it to tell an empty text from NULL.
enum class QuotedEmpty : std::uint8_t { no_value, value };

/// A record from a JSON object of the collection's fields. Errors: invalid "record.json" (at a byte, from 1),
/// "record.field.unknown" (with near names), and those of disclosure's values; `where` is the field. None repeats a
/// value. The first fault, which tells of the others too.
/// A file's value is only the id that the text names, which the caller must replace.
Result<vault::Record> record_from_json(const agreement::Collection& collection, std::string_view json,
                                       NoValue no_value = NoValue::left_out);
/// A collection with a key needs one, and no other takes one. invalid "collection.append_only", "collection.single"; as
/// check_key.
Result<void> check_addressing(const agreement::Collection& collection, const std::optional<std::string>& key);
/// invalid "record.field.unknown", "file.field".
Result<const agreement::Field*> find_file_field(const agreement::Collection& collection, std::string_view name);

/// Can this be a row's key in an append-only collection? invalid "vault.row.key", at the key's name.
Result<void> check_key(const agreement::Collection& collection, std::string_view key);

/// Lets a mirror compare a field's value with the stored one.
std::string value_digest(ByteView value);

/// Turns a stream, cut anywhere, into rows of one collection. One a format; asio-free, so that it is fuzzed alone.
class RowReader {
 public:
  using OnRow = std::function<void(IncomingRow&&)>;
  /// A row that is not taken: why, and at which line. Once for each fault of the row, one after the other.
  using OnProblem = std::function<void(std::uint64_t line, const Error&)>;
  virtual ~RowReader() = default;
  /// An error ends the stream (a CSV header without a column that must be there, a CSV row over kRowBytesMax).
  virtual Result<void> feed(std::string_view bytes) = 0;
  virtual Result<void> finish() = 0;

  /// One JSON object a line: "subject", the key's name where there is one, and fields. Empty lines are passed over; a
  /// byte-order mark is taken.
  static std::unique_ptr<RowReader> ndjson(const agreement::Collection& collection, OnRow row, OnProblem problem,
                                           NoValue no_value = NoValue::left_out);
  /// RFC 4180 with a header line of those names; a byte-order mark is taken.
  static std::unique_ptr<RowReader> csv(const agreement::Collection& collection, OnRow row, OnProblem problem,
                                        NoValue no_value = NoValue::left_out,
                                        QuotedEmpty quoted_empty = QuotedEmpty::no_value);
};

}  // namespace holdfast::ingest
