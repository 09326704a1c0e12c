#include "importer/postgres/connection.h"

#include <fmt/format.h>
#include <libpq-fe.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <sstream>

#include "base/address.h"
#include "base/plain.h"
#include "importer/postgres/local_host.h"

namespace holdfast::importer::postgres {
namespace {

/// libpq's messages span several indented lines.
std::string one_line(std::string_view message) {
  std::string out;
  for (const char c : message) {
    const bool is_space = c == '\n' || c == '\t' || c == ' ';
    if (!is_space || (!out.empty() && out.back() != ' ')) out.push_back(is_space ? ' ' : c);
  }
  while (out.ends_with(' ') || out.ends_with('.')) out.pop_back();
  return to_plain(out);
}

std::string_view error_field(const PGresult* result, int field) {
  const char* const text = PQresultErrorField(result, field);
  return text == nullptr ? "" : text;
}

/// The codes are those of the PostgreSQL manual's appendix "PostgreSQL Error Codes".
std::unexpected<Error> statement_error(const PGconn* connection, const PGresult* result, const std::string& where) {
  const std::string_view state = error_field(result, PG_DIAG_SQLSTATE), kind = state.substr(0, 2);
  const std::string message =
      one_line(state.empty() ? PQerrorMessage(connection) : error_field(result, PG_DIAG_MESSAGE_PRIMARY));
  if (state.empty() || kind == "08" || kind == "40" || kind == "53" || kind == "57" || state == "55P03") {
    return fail(Code::unavailable, "cli.postgres.lost", where,
                "the database stopped responding" + (message.empty() ? "" : ": " + message));
  }
  // The message depends on the server's language, but the name of the function that raised it does not.
  if (error_field(result, PG_DIAG_SOURCE_FUNCTION) == "check_enable_rls") {
    return fail(Code::refused, "cli.postgres.row_security", where,
                message +
                    "; rows could be missing. Connect as a role with BYPASSRLS, or pass --row-security to import only "
                    "the rows that this role sees");
  }
  if (state == "42501") {
    return fail(Code::refused, "cli.postgres.denied", where, message + "; grant SELECT to this role, or use another");
  }
  // An error with a position comes from the statement's text. Of the others, only these classes never quote data.
  const bool is_about_statement = !error_field(result, PG_DIAG_STATEMENT_POSITION).empty() || kind == "42" ||
                                  kind == "0A" || kind == "25" || kind == "3F" || kind == "55";
  if (is_about_statement) return fail(Code::invalid, "cli.postgres.query", where, "PostgreSQL reports: " + message);
  if (const std::string_view table = error_field(result, PG_DIAG_TABLE_NAME); kind == "23" && !table.empty()) {
    const bool is_foreign_key = state == "23503" || state == "23001";
    const std::string_view name = error_field(result, state == "23502" ? PG_DIAG_COLUMN_NAME : PG_DIAG_CONSTRAINT_NAME);
    return fail(Code::invalid, "cli.postgres.value", where,
                fmt::format("{} {} of {}.{} forbids the change; delete or change that table's rows first",
                            is_foreign_key     ? "the foreign key"
                            : state == "23502" ? "the required column"
                                               : "the constraint",
                            to_plain(name), to_plain(error_field(result, PG_DIAG_SCHEMA_NAME)), to_plain(table)));
  }
  const bool is_encoding = state == "22021" || state == "22P05";
  return fail(Code::invalid, "cli.postgres.value", where,
              fmt::format("PostgreSQL failed with SQLSTATE {}. Its message may quote a person's data, so it is not "
                          "shown; {}",
                          to_plain(state),
                          is_encoding ? "a text is not valid in the database's encoding. Convert it in a query, as in "
                                        "convert_from(convert(convert_to(name, 'SQL_ASCII'), 'LATIN1', 'UTF8'), 'UTF8')"
                                      : "run the query in psql to see it"));
}

std::vector<const char*> c_strings(const std::vector<std::string>& parameters) {
  std::vector<const char*> values;
  values.reserve(parameters.size());
  for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
  return values;
}

std::vector<Row> rows_of(const PGresult* result) {
  std::vector<Row> rows;
  for (int row = 0; row < PQntuples(result); ++row) {
    Row& values = rows.emplace_back();
    for (int column = 0; column < PQnfields(result); ++column) {
      values.emplace_back();
      if (PQgetisnull(result, row, column) == 0) values.back() = PQgetvalue(result, row, column);
    }
  }
  return rows;
}

/// The parameters that make libpq verify a database on another host, unless the caller has chosen a mode. libpq's own
/// default, "prefer", falls back to plain text and checks no certificate (PostgreSQL manual, "SSL Support").
Parameters default_tls(const Parameters& given) {
  std::map<std::string, std::string, std::less<>> known;
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> defaults(PQconndefaults(), PQconninfoFree);
  for (const PQconninfoOption* each = defaults.get(); each != nullptr && each->keyword != nullptr; ++each) {
    if (each->val != nullptr) known[each->keyword] = each->val;
  }
  if (known["sslmode"] == "prefer" && std::getenv("PGSSLMODE") == nullptr) known.erase("sslmode");
  for (const auto& [keyword, value] : given) known[keyword] = value;
  if (known.contains("sslmode")) return {};
  // libpq reads the service file only when it connects, so the host of a service in the URL is not known here.
  bool is_local = std::ranges::count(given, "service", &Parameters::value_type::first) == 0;
  std::istringstream hosts(known["hostaddr"].empty() ? known["host"] : known["hostaddr"]);
  for (std::string host; std::getline(hosts, host, ',');) is_local = is_local && is_local_database(host);
  if (is_local) return {};
  Parameters out{{"sslmode", "verify-full"}};
  const char* const home = std::getenv("HOME");
  const bool has_own_authority =
      home != nullptr && ::access((std::string(home) + "/.postgresql/root.crt").c_str(), F_OK) == 0;
  if (known["sslrootcert"].empty() && !has_own_authority) out.emplace_back("sslrootcert", kSystemAuthorities);
  return out;
}

}  // namespace

std::string quote_identifier(std::string_view name) {
  std::string out = "\"";
  for (const char c : name) out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

Result<Connection> Connection::open(const std::string& url, const Parameters& further) {
  HF_TRY(const Parameters given, parse_url(url));
  // Of a repeated keyword, libpq uses the last value. Keepalives detect a dead network within about a minute.
  Parameters all{{"fallback_application_name", "holdfast"},
                 {"keepalives_idle", "30"},
                 {"keepalives_interval", "10"},
                 {"keepalives_count", "3"}};
  if (std::getenv("PGCONNECT_TIMEOUT") == nullptr) all.emplace_back("connect_timeout", "15");
  const Parameters tls = default_tls(given);
  all.insert(all.end(), tls.begin(), tls.end());
  all.insert(all.end(), given.begin(), given.end());
  all.insert(all.end(), further.begin(), further.end());
  all.emplace_back("client_encoding", "UTF8");
  std::vector<const char*> keywords, values;
  for (const auto& [keyword, value] : all) {
    keywords.push_back(keyword.c_str());
    values.push_back(value.c_str());
  }
  keywords.push_back(nullptr);
  values.push_back(nullptr);
  Handle handle(PQconnectdbParams(keywords.data(), values.data(), 0), PQfinish);
  std::string display = display_url(url);
  if (PQstatus(handle.get()) != CONNECTION_OK) {
    const std::string message = one_line(PQerrorMessage(handle.get()));
    if (PQconnectionNeedsPassword(handle.get()) != 0 || message.find("authentication failed") != std::string::npos) {
      return fail(Code::unauthenticated, "cli.postgres.login", display,
                  message + "; check the user, and give its password in PGPASSWORD or ~/.pgpass");
    }
    const bool is_about_tls =
        message.find("SSL") != std::string::npos || message.find("certificate") != std::string::npos;
    return fail(
        Code::unavailable, "cli.postgres.connect", display,
        "cannot connect to the database: " + message +
            (tls.empty() || !is_about_tls
                 ? ""
                 : ". A database on another host needs verified TLS: add sslrootcert=FILE with its authority to "
                   "the URL, or sslmode=disable if the network is private"));
  }
  // A notice that a function raises could quote a row.
  PQsetNoticeProcessor(
      handle.get(), [](void*, const char*) {}, nullptr);
  return Connection(std::move(handle), std::move(display));
}

std::string Connection::database() const { return PQdb(handle_.get()); }

bool Connection::is_in_transaction() const { return PQtransactionStatus(handle_.get()) != PQTRANS_IDLE; }

Result<bool> Connection::is_proxied() {
  HF_TRY(const auto rows, run_script("SELECT pg_catalog.pg_backend_pid()"));
  return rows.at(0).at(0) != std::to_string(PQbackendPID(handle_.get()));
}

Result<Connection::Response> Connection::checked(PGresult* result) const {
  Response response(result, PQclear);
  const ExecStatusType status = PQresultStatus(result);
  if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH)
    return response;
  if (status == PGRES_EMPTY_QUERY) return fail(Code::invalid, "cli.postgres.query", display_, "the query is empty");
  return statement_error(handle_.get(), result, display_);
}

Result<void> Connection::begin_snapshot(RowSecurity row_security, Styles styles) {
  // SET LOCAL leaves nothing behind on a pooled connection. lc_monetary stays, because it defines the scale of money.
  std::string sql =
      "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL client_encoding = 'UTF8';"
      "SET LOCAL extra_float_digits = 3; SET LOCAL statement_timeout = 0;"
      "SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL row_security = ";
  sql += row_security == RowSecurity::apply ? "on" : "off";
  if (styles == Styles::fixed) {
    sql +=
        "; SET LOCAL DateStyle = 'ISO'; SET LOCAL IntervalStyle = 'iso_8601'; SET LOCAL TimeZone = 'UTC';"
        "SET LOCAL bytea_output = 'hex'";
  }
  if (PQserverVersion(handle_.get()) >= 170000) sql += "; SET LOCAL transaction_timeout = 0";
  HF_CHECK(checked(PQexec(handle_.get(), sql.c_str())));
  return {};
}

/// The extended protocol takes exactly one statement, so a user's query cannot end the transaction.
Result<Connection::Response> Connection::execute(const std::string& sql, const std::vector<std::string>& parameters) {
  const std::vector<const char*> values = c_strings(parameters);
  return checked(PQexecParams(handle_.get(), sql.c_str(), static_cast<int>(values.size()), nullptr, values.data(),
                              nullptr, nullptr, 0));
}

Result<std::vector<Row>> Connection::query(const std::string& sql, const std::vector<std::string>& parameters) {
  HF_TRY(const Response response, execute(sql, parameters));
  return rows_of(response.get());
}

Result<std::vector<Row>> Connection::run_script(const std::string& sql) {
  HF_TRY(const Response response, checked(PQexec(handle_.get(), sql.c_str())));
  return rows_of(response.get());
}

Result<void> Connection::stream(const std::string& sql, const std::vector<std::string>& parameters,
                                const std::function<Result<void>(std::span<Cell>)>& take) {
  const std::vector<const char*> values = c_strings(parameters);
  if (PQsendQueryParams(handle_.get(), sql.c_str(), static_cast<int>(values.size()), nullptr, values.data(), nullptr,
                        nullptr, 0) == 0 ||
      PQsetSingleRowMode(handle_.get()) == 0) {
    return statement_error(handle_.get(), nullptr, display_);
  }
  std::vector<Cell> cells;
  Response row(PQgetResult(handle_.get()), PQclear);
  for (; PQresultStatus(row.get()) == PGRES_SINGLE_TUPLE; row.reset(PQgetResult(handle_.get()))) {
    cells.clear();
    for (int i = 0, count = PQnfields(row.get()); i < count; ++i) {
      const std::string_view text = PQgetvalue(row.get(), 0, i);
      cells.push_back({text, text.empty() && PQgetisnull(row.get(), 0, i) != 0});
    }
    HF_CHECK(take(cells));
  }
  const Result<Response> last = checked(row.release());
  PQclear(PQgetResult(handle_.get()));
  if (!last) return std::unexpected<Error>(last.error());
  return {};
}

Result<void> Connection::receive(std::string& out, int timeout_ms) {
  char* payload = nullptr;
  int size = PQgetCopyData(handle_.get(), &payload, 1);
  if (size == 0) {
    pollfd socket{PQsocket(handle_.get()), POLLIN, 0};
    ::poll(&socket, 1, timeout_ms);
    size = PQconsumeInput(handle_.get()) == 0 ? -2 : PQgetCopyData(handle_.get(), &payload, 1);
  }
  const std::unique_ptr<char, void (*)(void*)> owned(payload, PQfreemem);
  if (size == -1) HF_CHECK(checked(PQgetResult(handle_.get())));
  if (size < 0) return statement_error(handle_.get(), nullptr, display_);
  out.assign(payload, payload + size);
  return {};
}

Result<void> Connection::send(std::string_view payload) {
  if (PQputCopyData(handle_.get(), payload.data(), static_cast<int>(payload.size())) == 1 &&
      PQflush(handle_.get()) == 0)
    return {};
  return statement_error(handle_.get(), nullptr, display_);
}

Result<std::vector<ResultColumn>> Connection::describe(const std::string& sql) {
  HF_CHECK(checked(PQprepare(handle_.get(), "", sql.c_str(), 0, nullptr)));
  HF_TRY(const Response response, checked(PQdescribePrepared(handle_.get(), "")));
  if (PQnparams(response.get()) > 0) {
    return fail(Code::invalid, "cli.postgres.query", display_,
                "the query has a parameter such as $1; replace it with its value");
  }
  std::vector<ResultColumn> columns;
  columns.reserve(static_cast<std::size_t>(PQnfields(response.get())));
  for (int i = 0; i < PQnfields(response.get()); ++i) {
    columns.push_back({PQfname(response.get(), i), PQftype(response.get(), i)});
  }
  return columns;
}

Result<void> Connection::copy(const std::string& select, const std::function<bool(char*, std::size_t)>& take) {
  HF_CHECK(execute("COPY (" + select + ") TO STDOUT", {}));
  while (true) {
    char* line = nullptr;
    const int size = PQgetCopyData(handle_.get(), &line, 0);
    if (size == -1) break;
    if (size <= 0) return statement_error(handle_.get(), nullptr, display_);
    const std::unique_ptr<char, void (*)(void*)> owned(line, PQfreemem);
    if (!take(line, static_cast<std::size_t>(size) - 1)) return {};
  }
  // Only the final result tells a complete stream from one that an error ended.
  HF_CHECK(checked(PQgetResult(handle_.get())));
  PQclear(PQgetResult(handle_.get()));
  return {};
}

}  // namespace holdfast::importer::postgres
