#include "disclosure/written/values.h"

#include <gtest/gtest.h>

namespace holdfast::written {
namespace {

using agreement::FieldType;

/// What a deposit gets, or the code of why it gets nothing.
std::string read(FieldType type, std::string_view cell, const Writing& writing = {}) {
  const auto value = read_value(type, cell, writing);
  return value ? *value : std::string(value.error().slug);
}

TEST(TimeFormat, reads_what_it_says_and_nothing_else) {
  const auto converted = [](const char* format, const char* cell) {
    return TimeFormat::parse(format)->convert(cell).value_or("nothing");
  };
  EXPECT_EQ(converted("M/D/YYYY", "3/29/1982"), "1982-03-29");
  EXPECT_EQ(converted("M/D/YYYY", "12/01/1982"), "1982-12-01");
  EXPECT_EQ(converted("DD.MM.YYYY", "01.02.1990"), "1990-02-01");
  EXPECT_EQ(converted("YYYY-MM-DD", "1990-02-01"), "1990-02-01");
  EXPECT_EQ(converted("unix", "1465413032"), "2016-06-08T19:10:32.000Z");
  EXPECT_EQ(converted("unix-ms", "1465413032123"), "2016-06-08T19:10:32.123Z");
  EXPECT_EQ(converted("D.M.YYYY h:mm", "1.12.2026 9:05"), "2026-12-01T09:05:00");
  EXPECT_EQ(converted("M/D/YYYY h:mm a", "12/1/2026 12:05 AM"), "2026-12-01T00:05:00");
  EXPECT_EQ(converted("M/D/YYYY h:mm:ss a", "12/1/2026 3:05:09 PM"), "2026-12-01T15:05:09");
  for (const char* bad : {"", "3/29", "29/3/1982", "2/30/1990", "3/29/82", "3/29/1982 ", "3-29-1982"}) {
    EXPECT_EQ(converted("M/D/YYYY", bad), "nothing") << bad;
  }
  EXPECT_EQ(converted("DD.MM.YYYY", "1.2.1990"), "nothing");
  EXPECT_EQ(converted("D.M.YYYY h:mm", "28.2.1990 24:00"), "1990-03-01T00:00:00") << "ISO 8601's end of a day";
  EXPECT_EQ(converted("D.M.YYYY h:mm", "1.2.1990 24:01"), "nothing");
  EXPECT_EQ(converted("dd.MM.yyyy HH:mm", "01.12.2026 09:05"), "2026-12-01T09:05:00")
      << "as spreadsheets call the parts";
  for (const char* format : {"M/D/YYYY h:mm:ss a", "M/D/YYYY, h:mm:ss a"}) {
    for (const char* cell : {"12/1/2026, 3:05:09 PM", "12/1/2026, 3:05:09\u202FPM", "12/1/2026 3:05:09 PM"})
      EXPECT_EQ(converted(format, cell), "2026-12-01T15:05:09") << format << cell;
  }
  EXPECT_EQ(converted("unix", "12.5"), "nothing");
  EXPECT_EQ(converted("unix", "-1"), "nothing");
  for (const char* bad : {"", "M/D", "D/M/YY", "MMM/D/YYYY", "M/D/YYYYY", "M/D/YYYY hh", "iso"}) {
    EXPECT_FALSE(TimeFormat::parse(bad)) << bad;
  }
}

TEST(Values, times_as_databases_write_them) {
  const auto time = [](std::string_view cell) { return read(FieldType::time, cell); };
  EXPECT_EQ(time("2026-12-01T10:00:00Z"), "2026-12-01T10:00:00Z");
  EXPECT_EQ(time("2026-12-01 10:00:00+00"), "2026-12-01T10:00:00+00:00");
  EXPECT_EQ(time("2026-12-01 10:00:00.123456 -0530"), "2026-12-01T10:00:00.123456-05:30");
  EXPECT_EQ(time("2026-12-01 10:00 UTC"), "2026-12-01T10:00:00Z");
  EXPECT_EQ(time("2026-12-01 10:00:00"), "cli.import.timezone");
  EXPECT_EQ(time("2026-12-01"), "cli.import.timezone");
  for (const char* bad : {"1.12.2026 10:00", "10:00", "2026-12-01 10:00:00 CET"}) {
    EXPECT_EQ(time(bad), "cli.import.time") << bad;
  }
}

TEST(Values, a_zone_says_what_a_time_leaves_out) {
  Writing writing;
  const auto time = [&](std::string_view cell) { return read(FieldType::time, cell, writing); };
  writing.zone = *Zone::parse("+02:00");
  EXPECT_EQ(time("2026-12-01 10:00:00"), "2026-12-01T10:00:00+02:00");
  EXPECT_EQ(time("2026-12-01"), "2026-12-01T00:00:00+02:00") << "all of a column may be midnights";
  EXPECT_EQ(time("2026-12-01 10:00:00Z"), "2026-12-01T10:00:00Z");
  writing.zone = *Zone::parse("Europe/Berlin");
  EXPECT_EQ(time("2026-12-01 10:00:00"), "2026-12-01T10:00:00+01:00");
  EXPECT_EQ(time("2026-07-01 10:00:00"), "2026-07-01T10:00:00+02:00");
  EXPECT_EQ(time("1969-12-31 23:59:59"), "1969-12-31T23:59:59+01:00");
  EXPECT_EQ(time("2026-03-29 02:30:00"), "cli.import.timezone") << "left out";
  EXPECT_EQ(time("2026-10-25 02:30:00"), "cli.import.timezone") << "gone through twice";
  EXPECT_EQ(time("2026-10-25 03:30:00"), "2026-10-25T03:30:00+01:00");
  for (const char* bad : {"", "Nowhere/Here", "../../etc/passwd", "/etc/passwd", "+2"})
    EXPECT_FALSE(Zone::parse(bad)) << bad;
}

TEST(Values, numbers_are_read_where_they_mean_one_thing) {
  const std::string unsure = "cli.import.number";
  Writing commas, others, german, english;
  others.commas_between = false;
  german.decimal = ",";
  english.decimal = ".";
  const auto number = [](const char* cell, const Writing& writing) { return read(FieldType::decimal, cell, writing); };
  for (const auto& [cell, by_commas, by_others, as_german, as_english] :
       std::initializer_list<std::array<std::string, 5>>{
           {"-12.50", "-12.50", "-12.50", unsure, "-12.50"},
           {"1.234", unsure, unsure, "1234", "1.234"},
           {"1,234", unsure, unsure, "1.234", "1234"},
           {"0,5", unsure, "0.5", "0.5", unsure},
           {"1234,56", unsure, "1234.56", "1234.56", unsure},
           {"1.234,56", unsure, "1234.56", "1234.56", unsure},
           {"1,234.56", "1234.56", "1234.56", unsure, "1234.56"},
           {"1.234.567", unsure, "1234567", "1234567", unsure},
           {"1 234 567", "1234567", "1234567", "1234567", "1234567"},
           {"1\u00A0234,5", unsure, "1234.5", "1234.5", unsure},
           {"1'234.50", "1234.50", "1234.50", unsure, "1234.50"},
           {"-", unsure, unsure, unsure, unsure},
           {"1.5e-05", "0.000015", "0.000015", "0.000015", "0.000015"},
           {"-2e-7", "-0.0000002", "-0.0000002", "-0.0000002", "-0.0000002"},
           {"5.5E+15", unsure, unsure, unsure, unsure},
           {"12 EUR", unsure, unsure, unsure, unsure}}) {
    EXPECT_EQ(number(cell.c_str(), commas), by_commas) << cell;
    EXPECT_EQ(number(cell.c_str(), others), by_others) << cell;
    EXPECT_EQ(number(cell.c_str(), german), as_german) << cell;
    EXPECT_EQ(number(cell.c_str(), english), as_english) << cell;
  }
  const auto whole = [](const char* cell) { return read(FieldType::integer, cell); };
  EXPECT_EQ(whole("1234.0"), "1234");
  EXPECT_EQ(whole("+7"), "7");
  EXPECT_EQ(whole("1.5"), "1.5") << "the deposit refuses it";
  for (const char* cell : {"1.234", "1,234", "1.000"}) EXPECT_EQ(whole(cell), unsure) << cell;
}

TEST(Values, words_for_yes_and_no_and_lists) {
  for (const char* yes : {"true", "True", "t", "YES", "y", "on", "1", "1.0"})
    EXPECT_EQ(read(FieldType::boolean, yes), "true") << yes;
  for (const char* no : {"false", "FALSE", "f", "No", "n", "off", "0", "0.0"})
    EXPECT_EQ(read(FieldType::boolean, no), "false") << no;
  EXPECT_EQ(read(FieldType::boolean, "ja"), "cli.import.boolean");
  Writing writing;
  writing.yes_no = "ja/nein";
  EXPECT_EQ(read(FieldType::boolean, "Ja", writing), "true");
  EXPECT_EQ(read(FieldType::boolean, "nein", writing), "false");
  EXPECT_EQ(read(FieldType::text_list, "[\"a\", \"b\"]"), "[\"a\",\"b\"]");
  EXPECT_EQ(read(FieldType::text_list, "a, b"), "cli.import.list");
  writing.list_separator = ",";
  EXPECT_EQ(read(FieldType::text_list, R"(a, "b" ,)", writing), R"(["a","b"])");
  EXPECT_EQ(read(FieldType::text_list, R"("vip", "new, ""old""")", writing), R"(["vip","new, \"old\""])");
  EXPECT_EQ(read(FieldType::text_list, R"("Best" singer, b)", writing), R"(["\"Best\" singer","b"])");
  EXPECT_EQ(read(FieldType::text_list, "vip", writing), "[\"vip\"]");
}

TEST(Values, lists_as_programs_write_them) {
  Writing with_separator;
  with_separator.list_separator = ",";
  for (const Writing& writing : {Writing(), with_separator}) {
    const auto list = [&](std::string_view cell) { return read(FieldType::text_list, cell, writing); };
    EXPECT_EQ(list("['vip', 'new']"), R"(["vip","new"])");
    EXPECT_EQ(list(R"(["it's", 'a \'b\''])"), R"(["it's","a 'b'"])");
    EXPECT_EQ(list(R"({vip,"new, old", x y })"), R"(["vip","new, old","x y"])");
    for (const char* empty : {"[]", "{}", "[ ]"}) EXPECT_EQ(list(empty), "[]") << empty;
    for (const char* other : {"['vip', 7]", "['vip'", "{vip", "{a,NULL}", "{a,{b}}", "{\"a\":1}", "[vip, new]"}) {
      EXPECT_EQ(list(other), "cli.import.list") << other;
    }
  }
}

TEST(Values, dates_with_a_midnight_are_dates) {
  EXPECT_EQ(read(FieldType::date, "1990-04-01"), "1990-04-01");
  EXPECT_EQ(read(FieldType::date, "1990-04-01 00:00:00"), "1990-04-01");
  EXPECT_EQ(read(FieldType::date, "1990-04-01 00:00:00"), "1990-04-01");
  EXPECT_EQ(read(FieldType::date, "1990/04/01"), "1990-04-01");
  for (const char* other : {"1990-4-1", "1990/4/1", "19900401"}) EXPECT_EQ(read(FieldType::date, other), "1990-04-01");
  for (const char* javascript : {"1990-04-01T00:00:00.000Z", "1990-04-01 00:00:00+02:00", "1990-04-01T00:00:00Z"}) {
    EXPECT_EQ(read(FieldType::date, javascript), "1990-04-01") << javascript;
  }
  for (const char* bad : {"1990-04-01 10:00:00", "1990-03-31T22:00:00.000Z", "1990-04-01T00:00:00 x", "01/02/1990",
                          "1990", "32874", "01041990", "1990-13-1", "April 1 1990"}) {
    EXPECT_EQ(read(FieldType::date, bad), "cli.import.date") << bad;
  }
}

TEST(Values, what_to_do_about_a_date_depends_on_how_it_is_written) {
  const auto advice = [](std::string_view cell) { return read_value(FieldType::date, cell, {}).error().what; };
  EXPECT_NE(advice("32874").find("a spreadsheet's serial number"), std::string::npos);
  EXPECT_NE(advice("4/5/1990").find("FIELD=M/D/YYYY"), std::string::npos);
  EXPECT_NE(advice("1.4.1990").find("FIELD=D.M.YYYY"), std::string::npos);
}

TEST(Values, other_cells_of_a_column_show_how_its_dates_are_written) {
  Writing writing;
  const auto advice = [&writing](std::string_view cell) {
    return read_value(FieldType::date, cell, writing).error().what;
  };
  EXPECT_NE(advice("28/02/1990").find("FIELD=D/M/YYYY reads"), std::string::npos) << advice("28/02/1990");
  EXPECT_NE(advice("2/28/1990").find("FIELD=M/D/YYYY reads"), std::string::npos);
  EXPECT_NE(advice("02/03/1990").find("does not show which"), std::string::npos);
  for (const char* bad : {"01.04.90", "4/1/90"}) EXPECT_NE(advice(bad).find("four digits"), std::string::npos) << bad;
  writing.column.look(FieldType::date, "28/02/1990", 2);
  EXPECT_NE(advice("02/03/1990").find("FIELD=D/M/YYYY reads"), std::string::npos) << advice("02/03/1990");
  writing.column.look(FieldType::date, "2/28/1990", 9);
  EXPECT_NE(advice("02/03/1990").find("in row 2 and the month first in row 9"), std::string::npos);
  const std::string time = read_value(FieldType::time, "28/02/1990 10:00", {}).error().what;
  EXPECT_NE(time.find("--date-format \"FIELD=D/M/YYYY h:mm\""), std::string::npos) << time;
}

TEST(Values, other_cells_of_a_column_show_how_its_numbers_are_written) {
  for (const char* point : {"12.5", "0.250", "1,234.50", "1,234,567", "1.5e-05", "-1234.567"})
    EXPECT_EQ(sign_before_decimals(point), '.') << point;
  for (const char* comma : {"12,5", "1.234,50", "1.234.567"}) EXPECT_EQ(sign_before_decimals(comma), ',') << comma;
  for (const char* none : {"12", "1.200", "1,200", "-", "1.2.3", "5.5E+15", "12.5 EUR", "1 234"})
    EXPECT_EQ(sign_before_decimals(none), '\0') << none;
  Writing writing;
  writing.column.look(FieldType::decimal, "1.234,50", 2);
  EXPECT_EQ(read(FieldType::decimal, "1.200", writing), "1200");
  writing.decimal = ".";
  EXPECT_EQ(read(FieldType::decimal, "1.200", writing), "cli.import.number") << "row 2 says otherwise";
  EXPECT_EQ(read(FieldType::decimal, "1.25", writing), "1.25");
}

TEST(Values, durations_with_colons) {
  for (const auto& [cell, seconds] :
       std::initializer_list<std::pair<const char*, const char*>>{{"00:01:30", "90s"},
                                                                  {"0 days 00:01:30", "90s"},
                                                                  {"1 day, 0:00:01", "86401s"},
                                                                  {"2 days", "172800s"},
                                                                  {"100:00:00.25", "360000.25s"},
                                                                  {"01:30", "01:30"},
                                                                  {"-00:01:30", "-00:01:30"},
                                                                  {"00:61:00", "00:61:00"},
                                                                  {"90", "90"},
                                                                  {"1.5", "1.5"}}) {
    EXPECT_EQ(read(FieldType::duration, cell), seconds) << cell;
  }
}

TEST(Values, durations_follow_the_decimal_sign) {
  Writing german, semicolons;
  german.decimal = ",";
  for (const auto& [cell, value] : {std::pair("1.500", "1500"),
                                    {"1,5", "1.5"},
                                    {"1,5h", "1.5h"},
                                    {"1.500ms", "1500ms"},
                                    {"1.5", "cli.import.number"},
                                    {"00:01:30,5", "90.5s"},
                                    {"00:01:30.500", "90.500s"},
                                    {"PT1,5S", "1.5s"},
                                    {"soon", "soon"}}) {
    EXPECT_EQ(read(FieldType::duration, cell, german), value) << cell;
  }
  semicolons.commas_between = false;
  EXPECT_EQ(read(FieldType::duration, "1.500", semicolons), "cli.import.number");
  semicolons.column.look(FieldType::duration, "2,5s", 2);
  EXPECT_EQ(read(FieldType::duration, "1.500", semicolons), "1500");
}

TEST(Values, sets_and_tuples_of_python) {
  Writing writing;
  writing.list_separator = ",";
  const auto list = [&](std::string_view cell) { return read(FieldType::text_list, cell, writing); };
  for (const char* cell : {"{'vip', 'new'}", "{\"vip\", 'new'}", "('vip', 'new')", "frozenset({'vip', 'new'})"})
    EXPECT_EQ(list(cell), R"(["vip","new"])") << cell;
  for (const char* cell : {"set()", "()", "frozenset()"}) EXPECT_EQ(list(cell), "[]") << cell;
  for (const char* cell : {"{'vip', 7}", "{'a': 'b'}", "{'a, b', None}", "('vip', 7)", "frozenset({)"})
    EXPECT_EQ(list(cell), "cli.import.list") << cell;
  EXPECT_EQ(list("('vip',)"), R"(["vip"])");
  EXPECT_EQ(list("{'s-Hertogenbosch,'s-Gravenhage}"), R"(["'s-Hertogenbosch","'s-Gravenhage"])");
  EXPECT_EQ(list("(old), (new)"), R"x(["(old)","(new)"])x");
}

TEST(Values, hex_is_never_taken_for_base64) {
  for (const char* cell : {"\\x48656c6c6f", "\\\\x48656C6C6F", "SGVsbG8="})
    EXPECT_EQ(read(FieldType::bytes, cell), "SGVsbG8=") << cell;
  for (const char* cell : {"0x48656C6C6F", "0x4865", "\\x486", "\\xzz"})
    EXPECT_EQ(read(FieldType::bytes, cell), "cli.import.bytes") << cell;
  EXPECT_EQ(read(FieldType::bytes, "0xYz"), "0xYz");
}

TEST(Values, advice_on_eight_digits_has_no_separators) {
  for (const char* cell : {"20111990", "19051988", "20112001"}) {
    const std::string advice = read_value(FieldType::date, cell, {}).error().what;
    EXPECT_NE(advice.find("FIELD=DDMMYYYY"), std::string::npos) << advice;
    EXPECT_TRUE(TimeFormat::parse("DDMMYYYY")->convert(cell)) << cell;
  }
}

TEST(Values, numbers_of_india) {
  EXPECT_EQ(read(FieldType::decimal, "1,23,456.50"), "123456.50");
  EXPECT_EQ(read(FieldType::integer, "12,34,567"), "1234567");
  for (const char* none : {"1,23,45", "1.23.456", "1,2,345"}) EXPECT_EQ(read(FieldType::integer, none), none) << none;
}

TEST(Values, lists_of_python_say_characters) {
  const auto list = [](std::string_view cell) { return read(FieldType::text_list, cell); };
  EXPECT_EQ(list(R"(['Cr\xe8me\xa0br\xfbl\xe9e', 'line\nbreak'])"), "[\"Crème\u00A0brûlée\",\"line\\nbreak\"]");
  EXPECT_EQ(list(R"(['a\u200bb', '\U0001f600', 'c:\\new', "it's \"x\""])"),
            "[\"a\u200Bb\",\"\U0001F600\",\"c:\\\\new\",\"it's \\\"x\\\"\"]");
  for (const char* bad : {R"(['\q'])", R"(['\x1'])", R"(['\ud800'])", R"(['\U00110000'])", R"(['\'])"})
    EXPECT_EQ(list(bad), "cli.import.list") << bad;
  EXPECT_EQ(list(R"({"a\xb"})"), R"(["axb"])") << "PostgreSQL says none";
}

TEST(Values, damage_is_known_by_its_form) {
  for (const char* error : {"#REF!", "#NAME?", "#DIV/0!", "#WERT!", "#¡VALOR!", "Err:502"}) {
    EXPECT_TRUE(is_formula_error(error)) << error;
  }
  for (const char* text : {"#1!", "#wow!", "#A", "Err: 12", "What?", "#", ""})
    EXPECT_FALSE(is_formula_error(text)) << text;
  for (const char* misread :
       {"£ukasz Wa³êsa", "¯aneta", "Jo¿ef", "Èâàíîâ", "MÃ¼ller", "GroÃŸ", "Ã–zil", "Ãœnal", "donâ€™t", "M\uFFFDller"})
    EXPECT_TRUE(is_misread_text(misread)) << misread;
  for (const char* text : {"Müller", "SÃO PAULO", "â", "Zoë", "", "10 m³", "£5", "¿qué?", "© me", "créée", "Þýða"})
    EXPECT_FALSE(is_misread_text(text)) << text;
}

TEST(Values, advice_on_a_date_reads_it) {
  const std::vector<std::pair<const char*, const char*>> times{
      {"12/21/2026 10:05 PM", "M/D/YYYY h:mm a"}, {"12/21/2026, 10:05:00 PM", "M/D/YYYY h:mm:ss a"},
      {"2026-12-21 9:05", "YYYY-M-D h:mm"},       {"21.12.2026 9:05", "D.M.YYYY h:mm"},
      {"1990-13-04 10:00", "YYYY-D-M h:mm"},      {"21.12.2026T09:05:10", "D.M.YYYYTh:mm:ss"}};
  Writing utc;
  utc.zone = *Zone::parse("UTC");
  for (const auto& [cell, format] : times) {
    const auto refused = read_value(FieldType::time, cell, utc);
    ASSERT_FALSE(refused) << cell;
    EXPECT_NE(refused.error().what.find(std::string("FIELD=") + format), std::string::npos) << refused.error().what;
    EXPECT_TRUE(TimeFormat::parse(format)->convert(cell)) << cell;
  }
  for (const auto& [cell, format] : {std::pair("4/13/1990 0:00", "M/D/YYYY"), {"13041990", "DDMMYYYY"}}) {
    const auto refused = read_value(FieldType::date, cell, {});
    ASSERT_FALSE(refused) << cell;
    EXPECT_NE(refused.error().what.find(std::string("FIELD=") + format + " reads"), std::string::npos)
        << refused.error().what;
    EXPECT_TRUE(TimeFormat::parse(format)->convert(cell)) << cell;
  }
}

TEST(Values, a_day_in_front_of_the_month_speaks_for_its_column) {
  Writing writing;
  EXPECT_EQ(read(FieldType::date, "1990-05-04", writing), "1990-05-04");
  EXPECT_EQ(read(FieldType::date, "1990-02-30", writing), "1990-02-30") << "the deposit refuses it";
  EXPECT_NE(read_value(FieldType::date, "1990-13-04", writing).error().what.find("FIELD=YYYY-D-M"), std::string::npos);
  writing.column.look(FieldType::date, "1990-13-04", 7);
  for (const char* cell : {"1990-05-04", "19900504", "1990/5/4", "1990-05-04 00:00:00"})
    EXPECT_EQ(read(FieldType::date, cell, writing), "cli.import.date") << cell;
  EXPECT_EQ(read(FieldType::time, "1990-05-04 10:00:00Z", writing), "cli.import.date");
  EXPECT_EQ(read(FieldType::date, "1990-05-05", writing), "1990-05-05") << "the same day either way";
  EXPECT_NE(read_value(FieldType::date, "1990-05-04", writing).error().what.find("FIELD=YYYY-D-M reads"),
            std::string::npos);
}

TEST(Values, a_time_of_javascript_is_a_day_where_it_was_a_midnight) {
  Writing writing;
  const auto day = [&](std::string_view cell) { return read(FieldType::date, cell, writing); };
  EXPECT_NE(read_value(FieldType::date, "1990-03-31T22:00:00.000Z", writing).error().what.find("--timezone"),
            std::string::npos);
  writing.zone = *Zone::parse("Europe/Berlin");
  EXPECT_EQ(day("1990-03-31T22:00:00.000Z"), "1990-04-01");
  EXPECT_EQ(day("1990-01-31T23:00:00.000Z"), "1990-02-01");
  EXPECT_EQ(day("1990-04-01T00:00:00.000Z"), "1990-04-01") << "a day without a zone";
  EXPECT_EQ(day("1990-03-31T21:00:00.000Z"), "cli.import.date");
  writing.zone = *Zone::parse("-05:00");
  EXPECT_EQ(day("1990-04-01T05:00:00Z"), "1990-04-01");
  writing.zone = *Zone::parse("America/Sao_Paulo");
  EXPECT_EQ(day("2017-10-15T03:00:00Z"), "2017-10-15") << "the day began at one";
}

TEST(Values, the_end_of_a_day_is_the_next_midnight) {
  Writing writing;
  writing.zone = *Zone::parse("Europe/Berlin");
  EXPECT_EQ(read(FieldType::time, "2026-12-31 24:00:00", writing), "2027-01-01T00:00:00+01:00");
  EXPECT_EQ(read(FieldType::time, "2026-12-21 24:00:00+01:00"), "2026-12-22T00:00:00+01:00");
  for (const char* bad : {"2026-12-21 24:01", "2026-12-21 25:00", "2026-02-30 10:00", "2026-12-21 10:60"})
    EXPECT_EQ(read(FieldType::time, bad, writing), "cli.import.time") << bad;
}

TEST(Values, days_that_are_counted) {
  const auto day = [](std::string_view cell, bool milliseconds, const char* zone = "UTC") {
    const auto read = read_counted_day(cell, milliseconds, *Zone::parse(zone));
    return read ? *read : read.error().what;
  };
  EXPECT_EQ(day("638928000000", true), "1990-04-01");
  EXPECT_EQ(day("-638928000000.0", true), "1949-10-03");
  EXPECT_EQ(day("638928000", false), "1990-04-01");
  EXPECT_EQ(day("638920800000", true, "+02:00"), "1990-04-01");
  EXPECT_NE(day("638928000", true).find("FIELD=unix to read"), std::string::npos);
  EXPECT_NE(day("638928000000", false).find("FIELD=unix-ms to read"), std::string::npos);
  for (const char* bad : {"", "-", "9223372036854775807", "-9223372036854775808", "1e5"})
    EXPECT_FALSE(read_counted_day(bad, true, {})) << bad;
}

TEST(Values, advice_on_a_list_names_the_sign_that_stands_in_it) {
  const auto advice = [](std::string_view cell, const Writing& writing = {}) {
    return read_value(FieldType::text_list, cell, writing).error().what;
  };
  for (const auto& [cell, sign] : {std::pair("a|b", "|"), {"a;b", ";"}, {"a, b", ","}, {"a\nb", "\\n"}, {"a", ","}})
    EXPECT_NE(advice(cell).find("--list-separator \"" + std::string(sign) + "\""), std::string::npos) << advice(cell);
  Writing writing;
  writing.column.look(FieldType::text_list, "a;b", 2);
  EXPECT_NE(advice("a,b", writing).find("\";\""), std::string::npos);
  writing.column.look(FieldType::text_list, "a,b", 3);
  EXPECT_NE(advice("a,b", writing).find("\",\""), std::string::npos) << "as many have the cell's own";
  EXPECT_NE(advice("a", writing).find("\";\""), std::string::npos) << "others of the column show it";
}

TEST(Values, advice_on_words_for_yes_and_no_has_them) {
  for (const auto& [cell, words] : {std::pair("WAHR", "wahr/falsch"), {"falsch", "wahr/falsch"}, {"Oui", "oui/non"}})
    EXPECT_NE(read_value(FieldType::boolean, cell, {}).error().what.find(words), std::string::npos) << cell;
}

TEST(Values, periods_of_iso_8601) {
  for (const auto& [cell, seconds] :
       {std::pair("PT1H30M", "5400s"), {"P1DT1S", "86401s"}, {"PT0.5S", "0.5s"}, {"P2D", "172800s"}})
    EXPECT_EQ(read(FieldType::duration, cell), seconds) << cell;
  for (const char* bad : {"P", "PT", "P1M", "P1Y", "P1H", "PT1D", "PT1M1H", "PT1.5M", "PT1", "1H", "PT1H "})
    EXPECT_EQ(read(FieldType::duration, bad), bad);
}

TEST(Values, what_is_no_name) {
  for (const char* total :
       {"Insgesamt", "Total: 2", "Total (2)", "Count 5", "Average", "Mittelwert", "\u03A3", "Summe:"})
    EXPECT_TRUE(is_total(total)) << total;
  for (const char* name : {"Sum41", "Total2", "2", "Max", "Ann", ""}) EXPECT_FALSE(is_total(name)) << name;
  for (const char* mark : {"-", "?", "---", "***", "\u2014"}) EXPECT_TRUE(is_mark(mark)) << mark;
  for (const char* name : {"a-", "7", "\u00E9", "", "\U0001F984"}) EXPECT_FALSE(is_mark(name)) << name;
  for (const char* note : {"End of report", "Generated 2026-12-21", "(2 rows)", "(1 row affected)", "1 row in set"})
    EXPECT_TRUE(is_note(note)) << note;
  for (const char* name : {"Endor", "Ann Lee", "2", "generated", "5 rowan street"}) EXPECT_FALSE(is_note(name)) << name;
  for (const char* day : {"1-Jan", "Jan-05", "05. Jan", "01-Okt"}) EXPECT_TRUE(is_day_of_spreadsheet(day)) << day;
  for (const char* id : {"Jan", "1-1", "Jan-Lee", "1-Janet", "Jan-005", "1-Jan-2", ""})
    EXPECT_FALSE(is_day_of_spreadsheet(id)) << id;
  for (const char* id : {"1,002", "12.345", "1,234,567"}) EXPECT_TRUE(has_thousands(id)) << id;
  for (const char* id : {"1002", "1,02", "0.123", "1,234.567", "", ",123", "1,"}) EXPECT_FALSE(has_thousands(id)) << id;
}

}  // namespace
}  // namespace holdfast::written
