#include "workload/databases/dumped_values.h"

#include <zlib.h>

#include <utility>

namespace holdfast::workload {

void TableValues::add_to_row(ByteView part) {
  row_crc = static_cast<std::uint32_t>(crc32_z(row_crc, reinterpret_cast<const Bytef*>(part.data()), part.size()));
}

/// A CRC is linear, so two rows that swap a value could keep their sum without the mixing.
void TableValues::end_row() {
  constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;
  const std::uint64_t mixed = (std::uint64_t{std::exchange(row_crc, 0)} + 1) * kOdd;
  checksum += (mixed ^ (mixed >> 32)) * kOdd;
}

ValueComparison compare_values(const DumpedValues& saved, const DumpedValues& restored) {
  ValueComparison out;
  for (const auto& [table, before] : saved) {
    const auto found = restored.find(table);
    const TableValues& after = found == restored.end() ? TableValues{.notation = before.notation} : found->second;
    if (before.is_rounded) {
      out = {"", table, "its dump has only six digits of each FLOAT"};
    } else if (before.checksum == after.checksum) {
      continue;
    } else if (before.notation != after.notation) {
      out = {"", table, "the restored server writes them in another notation or order"};
    } else if (before.is_computed) {
      out = {"", table, "a table with a generated column has other values now"};
    } else {
      return {table};
    }
  }
  return out;
}

}  // namespace holdfast::workload
