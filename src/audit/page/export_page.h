#pragma once

#include <boost/json/object.hpp>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "audit/page/export_reader.h"
#include "base/result.h"
#include "base/spool.h"

namespace holdfast::page {

/// A subject's export of any size, as one page for whom it is about. A table's heading and columns depend on all of its
/// records, so they wait in a spool until the export has been read.
class ExportPage {
 public:
  using Sink = std::function<Result<void>(std::string_view)>;
  /// The records of one collection.
  struct Records {
    SpooledText rows;
    std::uint64_t count = 0;
    bool has_keys = false;
    std::string last_deposited{};
    std::vector<std::string> fields{};  ///< in the order of their first use; a row refers to them by number
    std::map<std::string, std::size_t, std::less<>> number_of_field{};
  };

  /// Borrows the spool.
  explicit ExportPage(Spool& spool) : spool_(spool), missing_files_(spool) {}

  /// An ExportReader::OnRecord.
  void add(const ExportReader::List& list, const boost::json::object& record);
  /// Errors: corrupt "page.export"; those of the spool and the sink.
  Result<void> write(const boost::json::object& outline, const Sink& sink);

 private:
  Spool& spool_;
  std::deque<Records> lists_;
  SpooledText missing_files_;  ///< items of an HTML list
};

}  // namespace holdfast::page
