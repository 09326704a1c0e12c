#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::importer {

/// Takes a JSON array, or values over several lines, apart into one value a line, as an import takes them. Nothing is
/// decided about the values themselves.
class JsonRows {
 public:
  /// One value on one line, and the line of the file on which it begins. In an array whose first two elements stand on
  /// one line it is the element instead, from 1: there a line tells nobody where to look.
  using OnValue = std::function<void(std::string_view value, std::uint64_t place)>;
  /// Is this the begin of such a file, not of one with a value a line?
  static bool is_one(std::string_view begin);

  JsonRows(std::string_view begin, OnValue on_value);
  /// invalid "cli.import.json".
  Result<void> feed(std::string_view text);
  Result<void> finish() const;

 private:
  static bool shares_lines(std::string_view begin);
  JsonRows(bool array, OnValue on_value) : on_value_(std::move(on_value)), array_(array) {}
  void take(char c);
  void end_value();

  OnValue on_value_;
  bool array_, by_element_ = false, begun_ = false, ended_ = false;  ///< the array
  bool in_value_ = false, in_string_ = false, escaped_ = false;
  std::size_t depth_ = 0;
  std::uint64_t line_ = 1, value_line_ = 1, values_ = 0;
  std::string value_;
};

/// Splits a text with one value a line, and skips empty lines. A line that exceeds kFileRowBytesMax is reported without
/// its text.
class JsonLines {
 public:
  explicit JsonLines(JsonRows::OnValue on_line) : on_line_(std::move(on_line)) {}
  void feed(std::string_view text);
  /// Ends the current line.
  void finish();

 private:
  void hold(std::string_view part);

  JsonRows::OnValue on_line_;
  std::string held_;
  std::uint64_t number_ = 0;
  bool too_long_ = false;
};

}  // namespace holdfast::importer
