#include "audit/page/export_reader.h"

#include <boost/json.hpp>

namespace holdfast::page {
namespace {

boost::json::parse_options export_options() {
  boost::json::parse_options options;
  options.max_depth = 128;  // A json field can have 64 levels, below those of the export.
  return options;
}

}  // namespace

std::unexpected<Error> not_an_export() {
  return fail(Code::corrupt, "page.export", "",
              "the server's response is not an export; omit --html to see it unchanged");
}

ExportReader::ExportReader(OnRecord on_record) : on_record_(std::move(on_record)), item_({}, export_options()) {}

Result<void> ExportReader::read(std::string_view piece) {
  try {
    while (!piece.empty()) {
      const bool is_in_list = place_ == Place::between_items || place_ == Place::item;
      piece.remove_prefix(is_in_list ? read_item(piece) : read_outline(piece));
    }
    return {};
  } catch (const std::exception&) {
    return not_an_export();
  }
}

std::size_t ExportReader::read_outline(std::string_view piece) {
  const char next = piece.front();
  outline_ += next;
  if (place_ == Place::escape) {
    place_ = Place::string;
  } else if (place_ == Place::string) {
    if (next == '\\') place_ = Place::escape;
    if (next == '"') place_ = Place::outline;
  } else if (next == '"') {
    place_ = Place::string;
    string_start_ = outline_.size() - 1;
  } else if (next == ':' && !path_.empty()) {
    path_.back() = outline_.substr(string_start_, outline_.rfind('"') + 1 - string_start_);
  } else if (next == '{' || next == '[') {
    if (next == '[') begin_array();
    path_.emplace_back();
  } else if ((next == '}' || next == ']') && !path_.empty()) {
    path_.pop_back();
  }
  return 1;
}

void ExportReader::begin_array() {
  if (path_.size() == 1 && path_[0] == R"("entries")") place_ = Place::between_items;
  if (path_.size() != 3 || path_[2] != R"("records")") return;
  const bool is_of_others = path_[0] == R"("referenced-in")";
  if (!is_of_others && path_[0] != R"("collections")") return;
  list_ = {list_count_++, std::string(boost::json::parse(path_[1]).as_string()), is_of_others};
  outline_ += std::to_string(list_.number);
  place_ = Place::between_items;
}

std::size_t ExportReader::read_item(std::string_view piece) {
  if (place_ == Place::between_items) {
    if (std::string_view(", \t\r\n").contains(piece.front())) return 1;
    place_ = piece.front() == ']' ? Place::outline : Place::item;
    if (place_ == Place::outline) return 0;
    item_.reset();
  }
  const std::size_t used = item_.write_some(piece.data(), piece.size());
  if (!item_.done()) return used;
  place_ = Place::between_items;
  const boost::json::value item = item_.release();
  if (on_record_ && path_.size() > 2) on_record_(list_, item.as_object());
  return used;
}

Result<boost::json::object> ExportReader::finish() const {
  boost::system::error_code wrong;
  boost::json::value outline = boost::json::parse(outline_, wrong, {}, export_options());
  if (!outline.is_object()) return not_an_export();
  return std::move(outline.get_object());
}

}  // namespace holdfast::page
