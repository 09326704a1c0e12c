#include "importer/table/cell_format.h"

#include <gtest/gtest.h>

#include "importer/table/workbook.h"

namespace holdfast::importer {
namespace {

std::string shown_by(std::string_view code, std::string_view stored) {
  return CellFormat::parse(code).read(stored, false).value().shown;
}

TEST(CellFormat, numbers_keep_their_digits) {
  for (const char* same : {"0", "-12.5", "123456789012345", "1234567890.123456", "0.1234567890123456789"}) {
    EXPECT_EQ(shown_by("General", same), same);
  }
  EXPECT_EQ(shown_by("General", "1.5E-7"), "0.00000015");
  EXPECT_EQ(shown_by("General", "1.2345E+11"), "123450000000");
  EXPECT_EQ(shown_by("General", "1001.0"), "1001");
  EXPECT_EQ(shown_by("General", "1234.5599999999999"), "1234.56");
  for (const char* code : {"#,##0.00\\ \"days\"", "[$USD-409]0.00", "0.00 USD", "[Red]0.0;0", "0.00E+00", "0%", "@"}) {
    EXPECT_EQ(shown_by(code, "31353"), "31353") << code;
  }
  for (const char* none : {"", "NaN", "inf", "1e999", "1,5"}) EXPECT_FALSE(CellFormat().read(none, false)) << none;
}

TEST(CellFormat, a_mask_restores_zeros) {
  EXPECT_EQ(shown_by("00000", "2134"), "02134");
  EXPECT_EQ(shown_by("000", "12345"), "12345");
  EXPECT_EQ(shown_by("000\\-00\\-0000", "12345678"), "012-34-5678");
  EXPECT_EQ(shown_by("\"C\"0000", "7"), "C0007");
  EXPECT_EQ(shown_by("[<=99999]00000;00000\\-0000", "21341234"), "02134-1234");
  EXPECT_EQ(CellFormat::parse("00000").read("2134", false)->typed.value, "2134");
}

TEST(CellFormat, dates_and_durations) {
  EXPECT_EQ(shown_by("[$-F800]dddd\\,\\ mmmm\\ dd\\,\\ yyyy", "31353.5"), "1985-11-02");
  EXPECT_EQ(shown_by("YYYY\\-MM\\-DD\\ HH:MM:SS.000", "46357.416666666664"), "2026-12-01 10:00:00");
  EXPECT_EQ(shown_by("[h]:mm", "1.5"), "36:00:00");
  EXPECT_EQ(shown_by("h:mm AM/PM", "0.75"), "18:00:00");
  EXPECT_EQ(CellFormat::built_in(14).read("61", false)->shown, "1900-03-01");
  EXPECT_EQ(CellFormat::built_in(14).read("60", false)->typed.kind, TypedCell::Kind::early_date);
  EXPECT_EQ(CellFormat::built_in(14).read("0", true)->shown, "1904-01-01");
}

TEST(Workbook, escapes_in_texts_are_decoded) {
  EXPECT_EQ(unescape_xstring("_x00E9__x6771__xD83D__xDE00_"), "é東😀");
  for (const char* same : {"a_x", "_x12G4_", "_xD83D_", "_xDE00_a"}) EXPECT_EQ(unescape_xstring(same), same);
}

}  // namespace
}  // namespace holdfast::importer
