// What `workload show` and `release --sign` print about a release's images.
#pragma once

#include <boost/json/value.hpp>

#include "cli/frame/client.h"

namespace holdfast::cli {

/// A protocol::ReleaseComparison, with `reads` for those who see them.
Result<boost::json::value> fetch_comparison(Client& client, const std::string& workload, const std::string& hash);
void print_image_comparison(const boost::json::value& comparison);
void print_code_reads(const boost::json::value& comparison);

struct DifferenceRequest {
  std::string workload, hash, path;
  std::optional<std::uint64_t> ticket;
};
/// Prints each changed file at or below the path. Each page of files is a log entry.
Result<void> print_differences(Client& client, const DifferenceRequest& request, bool as_json);

}  // namespace holdfast::cli
