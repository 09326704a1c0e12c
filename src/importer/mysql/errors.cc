#include "importer/mysql/errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "base/plain.h"

namespace holdfast::importer::mysql {
namespace {

bool is_among(unsigned number, std::initializer_list<unsigned> numbers) {
  return std::ranges::count(numbers, number) > 0;
}

/// The client's own errors, an ended session, a timeout, a deadlock, a full disk, or a migration under a snapshot.
bool is_transient(unsigned number, std::string_view state) {
  return (number >= 2000 && number < 3000) || state.starts_with("08") || state.starts_with("40") ||
         is_among(number, {1020, 1021, 1114, 1205, 1317, 1412, 1927, 1969, 3024, 4031});
}

}  // namespace

std::unexpected<Error> statement_error(unsigned number, std::string_view state, std::string_view message,
                                       const std::string& where) {
  // A syntax error quotes the rest of the statement, which can have an id.
  if (const std::size_t near = message.find(" near '"); number == 1064 && near != std::string_view::npos) {
    const std::size_t end = std::min(message.find_first_of("'\n", near + 7), message.size());
    return fail(Code::invalid, "cli.mysql.query", where,
                "the database reports a syntax error near: " + to_plain(message.substr(near + 7, end - near - 7)));
  }
  const std::string text = to_plain(message);
  if (is_transient(number, state))
    return fail(Code::unavailable, "cli.mysql.lost", where, "the database stopped responding: " + text);
  if (is_among(number, {1044, 1142, 1143, 1227, 1345, 1370}))
    return fail(Code::refused, "cli.mysql.denied", where, text + "; grant SELECT to this user, or use another");
  if (number == 1146) return fail(Code::not_found, "cli.mysql.table", where, "the database reports: " + text);
  if (state.starts_with("42") ||
      is_among(number, {1052, 1093, 1210, 1236, 1241, 1288, 1290, 1356, 1381, 1449, 1785, 1792}))
    return fail(Code::invalid, "cli.mysql.query", where, "the database reports: " + text);
  if (is_among(number, {1048, 1217, 1451}))
    return fail(Code::invalid, "cli.mysql.value", where, text + "; delete or change that table's rows first");
  if (is_among(number, {1267, 1270, 1271}))
    return fail(Code::invalid, "cli.mysql.value", where, text + "; convert one side, as in CAST(x AS CHAR)");
  return fail(Code::invalid, "cli.mysql.value", where,
              fmt::format("the database gave the error or warning {}{}. Its message may quote a person's data, so it "
                          "is not shown; run the query and SHOW WARNINGS in the database's client",
                          number, number == 1292 ? ", as for a text that is used as a number or a date" : ""));
}

std::unexpected<Error> connect_error(unsigned number, std::string_view message, const std::string& where) {
  const std::string text = to_plain(message);
  // For an unknown user, MySQL names a plugin at random, and may then report that it is not loaded (1524).
  if (is_among(number, {1044, 1045, 1130, 1251, 1524, 1698, 1862, 2059, 3118, 4151})) {
    return fail(Code::unauthenticated, "cli.mysql.login", where,
                text +
                    "; check the user and its grants, and give its password in ?password-file=, ~/.my.cnf or "
                    "MYSQL_PWD");
  }
  return fail(Code::unavailable, "cli.mysql.connect", where, "cannot connect to the database: " + text);
}

bool is_harmless_warning(unsigned number) {
  return is_among(number, {1003, 1287, 1592, 1681, 1739, 3135, 3170, 3719, 3778, 4079, 4095, 4096, 4119, 4166, 6414});
}

}  // namespace holdfast::importer::mysql
