#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::workload {

/// The limit on a whole release as JSON.
inline constexpr std::size_t kManifestBytesMax = 4U << 20;

struct LocatedObject {
  boost::json::value object;
  int line = 0;
};

/// Reads YAML or JSON documents with the scalar types of YAML 1.1, as kubectl does. It expands a `List`, and drops
/// empty documents and null members. Errors: invalid "workload.manifest", with the line in `where`.
Result<std::vector<LocatedObject>> read_yaml_objects(const std::string& text);

}  // namespace holdfast::workload
