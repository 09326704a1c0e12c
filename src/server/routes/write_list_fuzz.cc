#include <boost/json.hpp>

#include "server/routes/write_list.h"

/// A write's fields are cut from the text, so they must be what a JSON parser finds there.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const unsigned char* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(holdfast::server::parse_writes(text));
  const auto line = holdfast::server::parse_subject_write(text);
  if (!line || line->write.json.empty()) return 0;
  boost::json::parse_options options;
  options.max_depth = 128;
  const boost::json::value whole = boost::json::parse(text.substr(text.find('{')), {}, options);
  if (line->erases || whole.at("fields") != boost::json::parse(line->write.json, {}, options)) __builtin_trap();
  return 0;
}
