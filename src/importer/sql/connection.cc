#include "importer/sql/connection.h"

#include <fmt/format.h>

#include <map>

namespace holdfast::importer::sql {

std::optional<Engine> engine_of_url(std::string_view text) {
  if (postgres::is_url(text)) return Engine::postgres;
  return mysql::is_url(text) ? std::optional(Engine::mysql) : std::nullopt;
}

Result<Address> parse_address(const std::string& url) {
  if (mysql::is_url(url)) {
    HF_TRY(const mysql::Url parsed, mysql::parse_url(url));
    return Address{Engine::mysql, parsed.user, parsed.host, parsed.port == 0 ? "" : std::to_string(parsed.port),
                   parsed.database};
  }
  HF_TRY(const postgres::Parameters parameters, postgres::parse_url(url));
  std::map<std::string, std::string> parts(parameters.begin(), parameters.end());
  return Address{Engine::postgres, parts["user"], parts["host"], parts["port"], parts["dbname"]};
}

Result<Connection> Connection::open(const std::string& url) {
  if (mysql::is_url(url)) {
    HF_TRY(mysql::Connection opened, mysql::Connection::open(url));
    return Connection(std::move(opened));
  }
  HF_TRY(postgres::Connection opened, postgres::Connection::open(url));
  return Connection(std::move(opened));
}

const std::string& Connection::display() const {
  return std::visit([](const auto& each) -> const std::string& { return each.display(); }, connection_);
}

std::string Connection::database() const {
  return std::visit([](const auto& each) { return each.database(); }, connection_);
}

bool Connection::is_in_transaction() const {
  return std::visit([](const auto& each) { return each.is_in_transaction(); }, connection_);
}

Result<void> Connection::begin_snapshot() {
  return std::visit([](auto& each) { return each.begin_snapshot(); }, connection_);
}

Result<void> Connection::set_read_only() {
  HF_CHECK(query(engine() == Engine::mysql ? "SET SESSION TRANSACTION READ ONLY"
                                           : "SET default_transaction_read_only = on"));
  return {};
}

Result<std::vector<Row>> Connection::query(const std::string& sql, const std::vector<std::string>& parameters) {
  return std::visit([&](auto& each) { return each.query(sql, parameters); }, connection_);
}

Result<void> Connection::stream(const std::string& sql, const std::vector<std::string>& parameters,
                                const std::function<Result<void>(std::span<Cell>)>& take) {
  return std::visit([&](auto& each) { return each.stream(sql, parameters, take); }, connection_);
}

Result<std::vector<postgres::SourceColumn>> Connection::describe(const std::string& select) {
  return engine() == Engine::mysql ? mysql().describe(select) : postgres::describe_columns(postgres(), select);
}

std::string as_text(Engine engine, std::string_view operand) {
  return engine == Engine::mysql ? fmt::format("CAST({} AS CHAR)", operand) : fmt::format("{}::text", operand);
}

}  // namespace holdfast::importer::sql
