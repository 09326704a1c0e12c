#include "mirror/mysql/binary_log.h"

#include "mirror/mysql/engine.h"
#include "mirror/source/row_source.h"

namespace holdfast::mirror::mysql {
namespace {

using importer::mysql::BinlogReader;
using importer::mysql::RowChange;

/// A poll finds more changes than these with less memory.
constexpr std::size_t kLoggedChangesMax = 65'536;
/// The server logs a commit just before queries can see it.
constexpr std::chrono::milliseconds kCommitDelay{100};

std::string row_id_of(const std::vector<std::string>& key) {
  std::string out;
  for (const std::string& value : key) append_to_row_id(out, &value == &key.front(), value);
  return out;
}

}  // namespace

Result<std::unique_ptr<BinaryLog>> BinaryLog::open(const Mapping& mapping, const Catalogue& catalogue) {
  HF_TRY(Connection connection, connect_to_source(mapping));
  HF_TRY(const bool has_checksums, connection.mysql().follow_binary_log());
  // The first event, or a refusal, comes at once.
  HF_CHECK(connection.mysql().receive_event());
  std::map<std::string, BinlogReader::Table> tables;
  for (const auto& [name, table] : catalogue) {
    if (!table.is_followed()) continue;
    BinlogReader::Table& logged = tables[bare_name(connection, table)] = {table.oid, table.columns.size(), {}};
    for (const Column& column : table.key) {
      logged.key.push_back({column.number - 1, column.type.find("unsigned") != std::string::npos,
                            is_integer_type(column) || column.type.find("char") != std::string::npos});
    }
  }
  const BinlogReader reader(connection.database(), std::move(tables), has_checksums);
  std::unique_ptr<BinaryLog> out(new BinaryLog(std::move(connection)));
  out->thread_ = std::jthread([self = out.get(), reader](const std::stop_token& stop) { self->receive(reader, stop); });
  return out;
}

void BinaryLog::receive(BinlogReader reader, const std::stop_token& stop) {
  std::vector<RowChange> open;
  bool is_complete = true;
  while (!stop.stop_requested()) {
    const Result<std::string_view> event = connection_.mysql().receive_event();
    if (!event) break;
    const BinlogReader::Outcome outcome = reader.read(*event, open);
    is_complete = is_complete && outcome.is_understood && open.size() < kLoggedChangesMax;
    if (!is_complete) open.clear();
    if (!outcome.ends_transaction) continue;
    commit(std::exchange(open, {}));
    if (!std::exchange(is_complete, true)) has_gap_ = true;
  }
  has_ended_ = true;
}

void BinaryLog::commit(std::span<const RowChange> changes) {
  const std::lock_guard lock(mutex_);
  if (committed_.events >= kLoggedChangesMax) has_gap_ = true;
  if (changes.empty() || committed_.events >= kLoggedChangesMax) return;
  for (const auto& [table, old_key, new_key] : changes) {
    const std::string before = row_id_of(old_key), after = row_id_of(new_key);
    if (!old_key.empty()) committed_.rows[table][before] = true;
    if (!new_key.empty()) committed_.rows[table][after] = false;
    if (!old_key.empty() && !new_key.empty() && before != after) committed_.renamed.push_back({table, before, after});
  }
  committed_.events += changes.size();
  committed_.transactions.push_back(0);
}

Changes BinaryLog::take() {
  if (std::chrono::steady_clock::now() < waits_until_) return {};
  const std::lock_guard lock(mutex_);
  if (committed_.events > 0) waits_until_ = std::chrono::steady_clock::now() + kCommitDelay;
  return std::exchange(waiting_, std::exchange(committed_, {}));
}

}  // namespace holdfast::mirror::mysql
