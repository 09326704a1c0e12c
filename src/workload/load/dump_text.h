#pragma once

#include "workload/load/input_file.h"

namespace holdfast::workload {

/// A line with its line feed, or a part of a very long one.
struct DumpLine {
  ByteView text;
  bool is_start = true;
};

/// Splits an SQL dump into lines, and undoes what a terminal or an editor has added: a byte order mark, carriage
/// returns, and the dump program's warnings before the first line.
Result<void> for_each_dump_line(InputFile& in, const std::function<Result<void>(DumpLine)>& take);

}  // namespace holdfast::workload
