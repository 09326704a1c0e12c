#pragma once

#include <string>
#include <utility>

#include "base/result.h"

namespace holdfast {

/// Adds `path` to the location of an error about that file's content.
template <class T>
Result<T> of_file(Result<T> read, const std::string& path) {
  if (read) return read;
  Error error = std::move(read).error();
  error.where = error.where.empty() ? path : path + ": " + error.where;
  return std::unexpected<Error>(std::move(error));
}

}  // namespace holdfast
