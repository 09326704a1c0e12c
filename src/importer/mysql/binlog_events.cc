#include "importer/mysql/binlog_events.h"

#include <mysql.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>

namespace holdfast::importer::mysql {
namespace {

using ColumnFormat = BinlogReader::ColumnFormat;

constexpr std::size_t kHeaderBytes = 19, kChecksumBytes = 4, kTableIdBytes = 6;
constexpr std::uint8_t kQueryEvent = 2, kCommitEvent = 16, kTableMapEvent = 19;
/// Each version has an event for inserts, one for updates, and one for deletions.
constexpr std::uint8_t kFirstRowsEventV1 = 23, kFirstRowsEventV2 = 30;
/// Stop, rotation, variables, the format, heartbeats, a statement's text beside its rows, GTIDs, checkpoints and keys.
constexpr std::array<std::uint8_t, 18> kEventsWithoutChanges{3,  4,  5,  13, 14,  15,  27,  29,  33,
                                                             34, 35, 41, 42, 160, 161, 162, 163, 164};

/// After a read past the end, it returns nothing and has failed.
class EventCursor {
 public:
  explicit EventCursor(std::string_view bytes) : rest_(bytes) {}

  bool has_failed() const { return has_failed_; }
  bool is_at_end() const { return rest_.empty(); }
  std::string_view rest() const { return rest_; }
  void fail() {
    has_failed_ = true;
    rest_ = {};
  }

  std::string_view bytes(std::uint64_t count) {
    if (count > rest_.size()) fail();
    const std::string_view out = rest_.substr(0, count);
    rest_.remove_prefix(out.size());
    return out;
  }

  std::uint64_t number(std::size_t size) {
    std::uint64_t out = 0;
    const std::string_view raw = bytes(size);
    for (auto byte = raw.rbegin(); byte != raw.rend(); ++byte) out = out << 8 | static_cast<unsigned char>(*byte);
    return out;
  }

  std::uint64_t packed_number() {
    const std::uint64_t first = number(1);
    return first < 252 ? first : number(first == 252 ? 2 : first == 253 ? 3 : 8);
  }

 private:
  std::string_view rest_;
  bool has_failed_ = false;
};

bool has_bit(std::string_view bitmap, std::size_t at) {
  return at / 8 < bitmap.size() && (static_cast<unsigned char>(bitmap[at / 8]) >> (at % 8) & 1) != 0;
}

std::size_t metadata_bytes(std::uint8_t type) {
  constexpr std::array<std::uint8_t, 8> kOne{MYSQL_TYPE_FLOAT,     MYSQL_TYPE_DOUBLE, MYSQL_TYPE_BLOB,
                                             MYSQL_TYPE_GEOMETRY,  MYSQL_TYPE_JSON,   MYSQL_TYPE_TIMESTAMP2,
                                             MYSQL_TYPE_DATETIME2, MYSQL_TYPE_TIME2};
  constexpr std::array<std::uint8_t, 4> kTwo{MYSQL_TYPE_VARCHAR, MYSQL_TYPE_BIT, MYSQL_TYPE_NEWDECIMAL,
                                             MYSQL_TYPE_STRING};
  return std::ranges::count(kOne, type) > 0 ? 1 : std::ranges::count(kTwo, type) > 0 ? 2 : 0;
}

/// 0 for another type.
std::size_t integer_bytes(std::uint8_t type) {
  constexpr std::array<std::pair<std::uint8_t, std::size_t>, 5> kSizes{{{MYSQL_TYPE_TINY, 1},
                                                                        {MYSQL_TYPE_SHORT, 2},
                                                                        {MYSQL_TYPE_INT24, 3},
                                                                        {MYSQL_TYPE_LONG, 4},
                                                                        {MYSQL_TYPE_LONGLONG, 8}}};
  const auto* const found = std::ranges::find(kSizes, type, &std::pair<std::uint8_t, std::size_t>::first);
  return found == kSizes.end() ? 0 : found->second;
}

/// Nine digits take four bytes.
std::size_t decimal_bytes(std::size_t digits) { return digits / 9 * 4 + (digits % 9 + 1) / 2; }

/// The first byte of the metadata is the real type, and holds two inverted bits of a CHAR's length.
std::string_view read_string(ColumnFormat column, EventCursor& in) {
  const std::size_t real_type = column.metadata & 0xFF, length = column.metadata >> 8;
  if (real_type == MYSQL_TYPE_ENUM || real_type == MYSQL_TYPE_SET) return in.bytes(length);
  return in.bytes(in.number((real_type & 0x30) == 0x30 ? 1 : 2));
}

std::string_view read_value(ColumnFormat column, EventCursor& in) {
  const std::size_t low = column.metadata & 0xFF, high = column.metadata >> 8, fraction = (low + 1) / 2;
  if (const std::size_t size = integer_bytes(column.type)) return in.bytes(size);
  switch (column.type) {
    case MYSQL_TYPE_YEAR:
      return in.bytes(1);
    case MYSQL_TYPE_DATE:
      return in.bytes(3);
    case MYSQL_TYPE_FLOAT:
    case MYSQL_TYPE_DOUBLE:
      return in.bytes(low);
    case MYSQL_TYPE_TIME2:
      return in.bytes(3 + fraction);
    case MYSQL_TYPE_TIMESTAMP2:
      return in.bytes(4 + fraction);
    case MYSQL_TYPE_DATETIME2:
      return in.bytes(5 + fraction);
    case MYSQL_TYPE_BIT:
      return in.bytes(high + (low > 0 ? 1 : 0));
    case MYSQL_TYPE_NEWDECIMAL:
      return in.bytes(decimal_bytes(low - std::min(low, high)) + decimal_bytes(high));
    case MYSQL_TYPE_VARCHAR:
      return in.bytes(in.number(high > 0 ? 2 : 1));
    case MYSQL_TYPE_STRING:
      return read_string(column, in);
    case MYSQL_TYPE_BLOB:
    case MYSQL_TYPE_GEOMETRY:
    case MYSQL_TYPE_JSON:
      return in.bytes(in.number(low));
    default:
      in.fail();
      return {};
  }
}

/// The event does not say which character set a text has, so only ASCII is certain.
std::optional<std::string> key_text(const BinlogReader::KeyColumn& key, ColumnFormat column, std::string_view raw) {
  if (!key.is_readable || raw.empty()) return std::nullopt;
  if (integer_bytes(column.type) == 0) {
    const bool is_ascii = std::ranges::all_of(raw, [](char c) { return c >= ' ' && c <= '~'; });
    return is_ascii ? std::optional<std::string>(raw) : std::nullopt;
  }
  const std::uint64_t number = EventCursor(raw).number(raw.size());
  const std::size_t unused_bits = 64 - 8 * raw.size();
  return key.is_unsigned ? std::to_string(number)
                         : std::to_string(static_cast<std::int64_t>(number << unused_bits) >> unused_bits);
}

/// Reads one row. A minimal image of an update omits a key column that stays, so `key` has the old values.
std::vector<std::string> read_key(const BinlogReader::Table& table, std::span<const ColumnFormat> columns,
                                  std::string_view present, EventCursor& in, std::vector<std::string> key) {
  std::size_t count = 0, found = key.size();
  for (std::size_t i = 0; i < columns.size(); ++i) count += has_bit(present, i) ? 1 : 0;
  const std::string_view nulls = in.bytes((count + 7) / 8);
  key.resize(table.key.size());
  for (std::size_t i = 0, sent = 0; i < columns.size(); ++i) {
    if (!has_bit(present, i) || has_bit(nulls, sent++)) continue;
    const std::string_view raw = read_value(columns[i], in);
    const auto part = std::ranges::find(table.key, i, &BinlogReader::KeyColumn::position);
    if (part == table.key.end()) continue;
    const std::optional<std::string> text = key_text(*part, columns[i], raw);
    if (!text) in.fail();
    key[static_cast<std::size_t>(part - table.key.begin())] = text.value_or("");
    ++found;
  }
  if (count == 0 || found < key.size()) in.fail();
  return key;
}

BinlogReader::Outcome read_statement(std::string_view body) {
  EventCursor in(body);
  in.bytes(8);
  const std::uint64_t database_bytes = in.number(1);
  in.bytes(2);
  in.bytes(in.number(2) + database_bytes + 1);
  const std::string_view sql = in.rest();
  if (sql == "BEGIN" || sql.starts_with("SAVEPOINT")) return {};
  return {sql == "COMMIT", true};
}

}  // namespace

bool BinlogReader::read_table_map(std::string_view body) {
  EventCursor in(body);
  const std::uint64_t id = in.number(kTableIdBytes);
  in.bytes(2);
  const std::string_view database = in.bytes(in.number(1));
  in.bytes(1);
  MappedTable table{std::string(in.bytes(in.number(1))), {}};
  in.bytes(1);
  mapped_.erase(id);
  if (database != database_ || !tables_.contains(table.name)) return !in.has_failed();
  const std::string_view types = in.bytes(in.packed_number());
  EventCursor metadata(in.bytes(in.packed_number()));
  for (const char each : types) {
    const auto type = static_cast<std::uint8_t>(each);
    table.columns.push_back({type, static_cast<std::uint16_t>(metadata.number(metadata_bytes(type)))});
  }
  const bool is_known = !in.has_failed() && !metadata.has_failed() && metadata.is_at_end() &&
                        table.columns.size() == tables_.at(table.name).columns;
  if (is_known) mapped_[id] = std::move(table);
  return is_known;
}

bool BinlogReader::read_rows(std::uint8_t type, std::string_view body, std::vector<RowChange>& out) const {
  EventCursor in(body);
  const auto mapped = mapped_.find(in.number(kTableIdBytes));
  if (mapped == mapped_.end()) return !in.has_failed();
  const Table& table = tables_.at(mapped->second.name);
  const std::vector<ColumnFormat>& columns = mapped->second.columns;
  in.bytes(2);
  if (type >= kFirstRowsEventV2) in.bytes(in.number(2) - 2);
  if (in.packed_number() != columns.size()) return false;
  const int kind = type - (type >= kFirstRowsEventV2 ? kFirstRowsEventV2 : kFirstRowsEventV1);
  const bool has_before = kind > 0, has_after = kind < 2;
  const std::string_view present_before = has_before ? in.bytes((columns.size() + 7) / 8) : "";
  const std::string_view present_after = has_after ? in.bytes((columns.size() + 7) / 8) : "";
  while (!in.is_at_end()) {
    RowChange change{table.number, {}, {}};
    if (has_before) change.before = read_key(table, columns, present_before, in, {});
    if (has_after) change.after = read_key(table, columns, present_after, in, change.before);
    if (!in.has_failed()) out.push_back(std::move(change));
  }
  return !in.has_failed();
}

BinlogReader::Outcome BinlogReader::read(std::string_view event, std::vector<RowChange>& out) {
  const std::size_t trailer = has_checksums_ ? kChecksumBytes : 0;
  if (event.size() < kHeaderBytes + trailer) return {false, true};
  const auto type = static_cast<std::uint8_t>(event[4]);
  const std::string_view body = event.substr(kHeaderBytes, event.size() - kHeaderBytes - trailer);
  const auto is_rows_event = [type](std::uint8_t first) { return type >= first && type < first + 3; };
  if (type == kTableMapEvent) return {read_table_map(body)};
  if (is_rows_event(kFirstRowsEventV1) || is_rows_event(kFirstRowsEventV2)) return {read_rows(type, body, out)};
  if (std::ranges::count(kEventsWithoutChanges, type) > 0) return {};
  // Among the others are compressed events and transactions, partial updates of JSON, and XA.
  const Outcome outcome = type == kQueryEvent ? read_statement(body) : Outcome{type == kCommitEvent, true};
  if (outcome.ends_transaction && outcome.is_understood) mapped_.clear();
  return outcome;
}

}  // namespace holdfast::importer::mysql
