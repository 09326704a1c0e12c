// Checksums of a dump's rows. They are of the dump's own view, and cost nothing until a snapshot is tested.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/bytes.h"

namespace holdfast::workload {

struct TableValues {
  /// A row can come in parts. The order of the rows does not matter.
  void add_to_row(ByteView part);
  void end_row();

  std::uint64_t checksum = 0;
  std::uint32_t row_crc = 0;
  std::string notation{};    ///< what else decides the text of a row, such as the server's version
  bool is_computed = false;  ///< A column is generated, perhaps from the time.
  bool is_rounded = false;   ///< The dump has only six digits of a FLOAT.
};
/// By "DATABASE: TABLE".
using DumpedValues = std::map<std::string, TableValues>;

struct ValueComparison {
  std::string different{};   ///< a table whose values have changed
  std::string uncompared{};  ///< a table for which that is unknown
  std::string reason{};      ///< why it is unknown, without a name from the data
};
/// `restored` is of a second dump, from the server that has loaded the first.
ValueComparison compare_values(const DumpedValues& saved, const DumpedValues& restored);

}  // namespace holdfast::workload
