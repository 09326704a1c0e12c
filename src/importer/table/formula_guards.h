#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::importer {

/// Replaces ="00123" with 00123, and returns whether it did. A formula that computes anything stays as it is.
bool unwrap_text_formula(std::string& cell);
std::string note_on_text_formulas(std::uint64_t cells);

/// The guards of one column. Exports put an apostrophe, and some a backtick or a tab, before a value so that a
/// spreadsheet takes it neither for a formula nor for a number. Names such as 't Hooft and 'Ofa begin with one too.
class FormulaGuards {
 public:
  void look(std::string_view cell);
  /// Every value of the column begins with an apostrophe that may be a guard.
  bool are_everywhere() const { return guarded_ > 0 && plain_ == 0; }
  /// Some value has a guard beyond doubt.
  bool are_certain() const { return certain_; }
  /// Some value that needs no guard has a possible one, or an e-mail address has one.
  bool precede_words() const { return words_; }
  bool precede_addresses() const { return addresses_; }

  /// From now on, the doubtful guards are removed as well.
  void remove_everywhere() { everywhere_ = true; }
  std::string_view without(std::string_view cell) const;
  /// True if a value still begins with an apostrophe that may be a guard.
  static bool is_doubtful(std::string_view value);

 private:
  std::uint64_t guarded_ = 0, plain_ = 0;
  bool certain_ = false, words_ = false, addresses_ = false, everywhere_ = false;
};

}  // namespace holdfast::importer
