#pragma once

#include <boost/json/object.hpp>
#include <boost/json/stream_parser.hpp>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::page {

/// Reads a subject's export in pieces. The records and the log's entries can be of any number, so it keeps only the
/// rest: the outline. Errors: corrupt "page.export".
class ExportReader {
 public:
  struct List {
    std::size_t number = 0;  ///< counts the export's collections, in the order of the document
    std::string collection;
    bool is_of_others = false;
  };
  /// It may throw if the record has the wrong shape.
  using OnRecord = std::function<void(const List&, const boost::json::object& record)>;

  explicit ExportReader(OnRecord on_record = nullptr);

  Result<void> read(std::string_view piece);
  /// In the outline, "entries" is empty, and the only item of each "records" is the number of its list.
  Result<boost::json::object> finish() const;

 private:
  /// Each returns how many bytes it has used.
  std::size_t read_outline(std::string_view piece);
  std::size_t read_item(std::string_view piece);
  void begin_array();

  enum class Place : std::uint8_t { outline, string, escape, between_items, item };
  OnRecord on_record_;
  Place place_ = Place::outline;
  std::string outline_;
  std::size_t string_start_ = 0;
  std::vector<std::string> path_;  ///< for each open object or array, the member at hand as it is written
  List list_;
  std::size_t list_count_ = 0;
  boost::json::stream_parser item_;
};

/// corrupt "page.export".
std::unexpected<Error> not_an_export();

}  // namespace holdfast::page
