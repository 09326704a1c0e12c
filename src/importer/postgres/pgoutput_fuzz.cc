#include "importer/postgres/pgoutput.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::importer::postgres;
  ReplicationMessage message;
  if (!parse_replication_message({reinterpret_cast<const char*>(data), size}, message)) return 0;
  std::string all;
  for (const auto* row : {&message.old_row, &message.new_row}) {
    for (const Cell& cell : *row) all.append(cell.text) += ',';
  }
  for (const auto& column : message.columns) all.append(column.name) += ',';
  HF_ASSERT(all.size() + 4 * message.tables.size() <= size);
  HF_ASSERT(message.kind != ReplicationMessage::Kind::change || message.tables.size() == 1);
  return 0;
}
