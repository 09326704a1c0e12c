#include "importer/mysql/connection.h"

#include <fmt/format.h>
#include <mysql.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstdlib>
#include <random>
// It needs the declarations of mysql.h.
#include <mariadb_rpl.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/file.h"
#include "importer/mysql/errors.h"
#include "importer/mysql/plugins.h"
#include "importer/mysql/statement.h"

namespace holdfast::importer::mysql {
namespace {

using postgres::TypeKind;
using Response = std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)>;

constexpr std::size_t kHeldBytesMax = 32u << 20;

/// Each setting overrides one that an administrator may have changed for the whole server.
constexpr std::string_view kSettings = R"(
  SET SESSION sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,STRICT_ALL_TABLES,ERROR_FOR_DIVISION_BY_ZERO',
    character_set_client = 'utf8mb4', character_set_results = 'utf8mb4', time_zone = '+00:00', autocommit = 1,
    completion_type = 0, sql_notes = 0, foreign_key_checks = 1, sql_auto_is_null = 0,
    sql_safe_updates = 0, sql_big_selects = 1, sql_select_limit = 18446744073709551615, max_sort_length = 16384,
    group_concat_max_len = 16777216, lock_wait_timeout = 1, innodb_lock_wait_timeout = 1, net_write_timeout = 86400,
    wait_timeout = 2147483, collation_connection = '{}', {})";
constexpr std::string_view kMariadbSettings =
    "max_statement_time = 0, idle_transaction_timeout = 0, "
    "max_error_count = 64";  // MySQL lets only an administrator set it.
constexpr std::string_view kMysqlSettings = "max_execution_time = 0, information_schema_stats_expiry = 0";

TypeKind kind_of(const MYSQL_FIELD& field) {
  constexpr unsigned kBinaryCharacterSet = 63;
  switch (field.type) {
    case MYSQL_TYPE_TINY:
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG:
    case MYSQL_TYPE_LONGLONG:
    case MYSQL_TYPE_YEAR:
    case MYSQL_TYPE_BIT:
      return TypeKind::integer;
    case MYSQL_TYPE_DECIMAL:
    case MYSQL_TYPE_NEWDECIMAL:
      return TypeKind::numeric;
    case MYSQL_TYPE_FLOAT:
    case MYSQL_TYPE_DOUBLE:
      return TypeKind::floating;
    case MYSQL_TYPE_DATE:
    case MYSQL_TYPE_NEWDATE:
      return TypeKind::date;
    case MYSQL_TYPE_DATETIME:
      return TypeKind::timestamp;
    case MYSQL_TYPE_TIMESTAMP:
      return TypeKind::timestamptz;
    case MYSQL_TYPE_JSON:
      return TypeKind::json;
    case MYSQL_TYPE_TIME:
    case MYSQL_TYPE_NULL:
      return TypeKind::other;
    default:
      return field.charsetnr == kBinaryCharacterSet ? TypeKind::bytea : TypeKind::string;
  }
}

std::string_view type_name_of(TypeKind kind) {
  return kind == TypeKind::integer       ? "integer"
         : kind == TypeKind::numeric     ? "decimal"
         : kind == TypeKind::floating    ? "double"
         : kind == TypeKind::date        ? "date"
         : kind == TypeKind::timestamp   ? "datetime"
         : kind == TypeKind::timestamptz ? "timestamp"
         : kind == TypeKind::json        ? "json"
         : kind == TypeKind::bytea       ? "binary"
         : kind == TypeKind::string      ? "text"
                                         : "time or null";
}

/// Rows that wait for the end of their statement.
class HeldRows {
 public:
  explicit HeldRows(std::span<const MYSQL_FIELD> fields) : fields_(fields), cells_(fields.size()) {}

  bool is_full() const { return bytes_.size() + sizes_.size() * sizeof(std::size_t) > kHeldBytesMax; }

  void add(MYSQL_ROW values, const unsigned long* lengths) {
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const std::size_t before = bytes_.size();
      if (values[i] != nullptr) append(fields_[i], {values[i], lengths[i]});
      sizes_.push_back(values[i] == nullptr ? kNull : bytes_.size() - before);
    }
  }

  Result<void> release(const std::function<Result<void>(std::span<Cell>)>& take) {
    std::string_view rest = bytes_;
    for (auto size = sizes_.begin(); size != sizes_.end();) {
      for (Cell& cell : cells_) {
        cell = {rest.substr(0, *size == kNull ? 0 : *size), *size == kNull};
        rest.remove_prefix(cell.text.size());
        ++size;
      }
      HF_CHECK(take(cells_));
    }
    bytes_.clear();
    sizes_.clear();
    return {};
  }

 private:
  static constexpr std::size_t kNull = std::string_view::npos;

  void append(const MYSQL_FIELD& field, std::string_view value) {
    // A column of the type BIT arrives in bytes. The servers differ about an expression, so add 0 to one.
    if (field.type == MYSQL_TYPE_BIT && field.org_name_length > 0) {
      std::uint64_t number = 0;
      for (const char byte : value) number = number << 8 | static_cast<unsigned char>(byte);
      bytes_ += std::to_string(number);
    } else if (kind_of(field) == TypeKind::bytea) {
      bytes_.append("\\x").append(to_hex(value));
    } else {
      bytes_ += value;
    }
  }

  std::span<const MYSQL_FIELD> fields_;
  std::vector<Cell> cells_;
  std::string bytes_;
  std::vector<std::size_t> sizes_;
};

const char* or_default(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }

Result<std::optional<std::string>> password_of(const Url& url) {
  if (url.password || url.password_file.empty()) return url.password;
  HF_TRY(std::string text, read_file(url.password_file, 16'384));
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  return text.substr(0, text.find_first_of("\r\n"));
}

void set_options(MYSQL* handle, const Url& url) {
  const unsigned timeout_s = 15, protocol = url.socket.empty() ? MYSQL_PROTOCOL_TCP : MYSQL_PROTOCOL_SOCKET;
  mysql_optionsv(handle, MYSQL_OPT_CONNECT_TIMEOUT, &timeout_s);
  mysql_optionsv(handle, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  mysql_optionsv(handle, MYSQL_OPT_CONNECT_ATTR_ADD, "program_name", "holdfast");
  static const std::string plugins = find_plugin_folder();
  if (!plugins.empty()) mysql_optionsv(handle, MYSQL_PLUGIN_DIR, plugins.c_str());
  if (!url.password && url.password_file.empty()) mysql_optionsv(handle, MYSQL_READ_DEFAULT_GROUP, "client");
  // The library takes "localhost" for the default socket, even with a port.
  if (url.port != 0 || !url.socket.empty()) mysql_optionsv(handle, MYSQL_OPT_PROTOCOL, &protocol);
  // A server can ask for any file of the client. An option file can allow that, but cannot replace this handler.
  mysql_set_local_infile_handler(
      handle, [](void**, const char*, void*) { return 1; }, [](void*, char*, unsigned) { return -1; }, [](void*) {},
      [](void*, char* message, unsigned) { return *message = '\0', 1148; }, nullptr);
  // The defaults differ, because libmariadb 3.4 demands a trusted certificate.
  const my_bool uses_tls =
                    url.tls >= TlsMode::required || (url.tls == TlsMode::preferred && url.socket.empty()) ? 1 : 0,
                verifies = url.tls == TlsMode::verified ? 1 : 0;
  mysql_optionsv(handle, MYSQL_OPT_SSL_ENFORCE, &uses_tls);
  mysql_optionsv(handle, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
  if (uses_tls == 0) return;
  // Unless an authority is named, libmariadb 3.4 also accepts a self-signed certificate.
  if (verifies != 0)
    mysql_optionsv(handle, MYSQL_OPT_SSL_CA, url.ca_file.empty() ? kSystemAuthorities : url.ca_file.c_str());
  else
    guard_password(handle, url.tls == TlsMode::required);
  mysql_optionsv(handle, MYSQL_OPT_SSL_CERT, or_default(url.certificate_file));
  mysql_optionsv(handle, MYSQL_OPT_SSL_KEY, or_default(url.key_file));
}

/// A dead network is then detected within about a minute. The calls fail harmlessly on a local socket.
void keep_alive(int socket) {
  for (const auto& [option, value] : {std::pair{TCP_KEEPIDLE, 30}, {TCP_KEEPINTVL, 10}, {TCP_KEEPCNT, 3}})
    ::setsockopt(socket, IPPROTO_TCP, option, &value, sizeof value);
  const int yes = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof yes);
}

}  // namespace

Result<Connection> Connection::open(const std::string& text) {
  HF_TRY(const Url url, parse_url(text));
  HF_TRY(const std::optional<std::string> password, password_of(url));
  Connection out(Handle(mysql_init(nullptr), mysql_close), url);
  MYSQL* const handle = out.handle_.get();
  set_options(handle, url);
  const bool is_connected = mysql_real_connect(handle, url.socket.empty() ? or_default(url.host) : "localhost",
                                               or_default(url.user), password ? password->c_str() : nullptr,
                                               url.database.c_str(), url.port, or_default(url.socket), 0) != nullptr;
  const bool lacks_tls = is_connected
                             ? mysql_get_ssl_cipher(handle) == nullptr
                             : handle->server_capabilities != 0 && (handle->server_capabilities & CLIENT_SSL) == 0;
  if (url.tls >= TlsMode::required && lacks_tls)
    return connect_error(0,
                         "the server offers no TLS, which the URL or a database on another host requires. Turn it on, "
                         "or add ssl-mode=disabled to the URL if the network is private",
                         out.display_);
  if (!is_connected) return connect_error(mysql_errno(handle), mysql_error(handle), out.display_);
  keep_alive(mysql_get_socket(handle));
  HF_CHECK(out.set_up_session());
  return out;
}

Result<void> Connection::set_up_session() {
  const std::string_view server = mysql_get_server_info(handle_.get());
  is_mariadb_ = server.find("MariaDB") != std::string_view::npos;
  const bool is_imitation = server.find("TiDB") != std::string_view::npos || server.find("itess") != std::string::npos;
  if (is_imitation || mysql_get_server_version(handle_.get()) < (is_mariadb_ ? 100600 : 80017)) {
    return fail(Code::invalid, "cli.mysql.version", display_,
                "this needs MySQL 8.0.17 or MariaDB 10.6, or a later release; upgrade the server, and name it "
                "directly if this is a proxy");
  }
  HF_CHECK(query_leniently(fmt::format(kSettings, collation(), is_mariadb_ ? kMariadbSettings : kMysqlSettings)));
  HF_CHECK(query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
  return {};
}

bool Connection::is_in_transaction() const { return (handle_->server_status & SERVER_STATUS_IN_TRANS) != 0; }

Result<void> Connection::begin_snapshot() {
  HF_CHECK(query("START TRANSACTION READ ONLY, WITH CONSISTENT SNAPSHOT"));
  return {};
}

std::unexpected<Error> Connection::last_error() const {
  MYSQL* const handle = handle_.get();
  return statement_error(mysql_errno(handle), mysql_sqlstate(handle), mysql_error(handle), display_);
}

Result<void> Connection::check_warnings() {
  const unsigned count = mysql_warning_count(handle_.get());
  if (count == 0) return {};
  HF_TRY(const auto warnings, query_leniently("SHOW WARNINGS"));
  if (warnings.empty()) {
    return fail(Code::invalid, "cli.mysql.query", display_,
                "the database gave a warning, but does not show it; raise the server's max_error_count");
  }
  for (const Row& warning : warnings) {
    const auto number = static_cast<unsigned>(std::strtoul(warning.at(1).value_or("").c_str(), nullptr, 10));
    if (warning[0] != "Note" && !is_harmless_warning(number))
      return statement_error(number, "", warning.at(2).value_or(""), display_);
  }
  // The server lists at most max_error_count of them, which only an administrator of MySQL may raise.
  return warnings.size() < count ? Result<void>(statement_error(0, "", "", display_)) : Result<void>();
}

Result<void> Connection::run(const std::string& sql, const std::vector<std::string>& parameters, Warnings warnings,
                             const std::function<Result<void>(std::span<Cell>)>& take) {
  MYSQL* const handle = handle_.get();
  const std::string bound = bind_parameters(sql, parameters);
  if (mysql_real_query(handle, bound.data(), bound.size()) != 0) return last_error();
  const Response response(mysql_use_result(handle), mysql_free_result);
  if (!response && mysql_field_count(handle) > 0) return last_error();
  HeldRows rows(response ? std::span(mysql_fetch_fields(response.get()), mysql_num_fields(response.get()))
                         : std::span<MYSQL_FIELD>());
  while (MYSQL_ROW values = response ? mysql_fetch_row(response.get()) : nullptr) {
    rows.add(values, mysql_fetch_lengths(response.get()));
    if (!rows.is_full()) continue;
    if (Result<void> taken = rows.release(take); !taken) {
      ::shutdown(mysql_get_socket(handle), SHUT_RDWR);  // The library would read all the remaining rows.
      return taken;
    }
  }
  if (mysql_errno(handle) != 0) return last_error();
  if (warnings == Warnings::fail) HF_CHECK(check_warnings());
  return rows.release(take);
}

Result<std::vector<Row>> Connection::collect(const std::string& sql, const std::vector<std::string>& parameters,
                                             Warnings warnings) {
  std::vector<Row> out;
  HF_CHECK(run(sql, parameters, warnings, [&](std::span<Cell> cells) {
    Row& row = out.emplace_back();
    for (const Cell& cell : cells) row.push_back(cell.is_null ? std::nullopt : std::optional<std::string>(cell.text));
    return Result<void>();
  }));
  return out;
}

Result<std::vector<Row>> Connection::query(const std::string& sql, const std::vector<std::string>& parameters) {
  return collect(sql, parameters, Warnings::fail);
}

Result<std::vector<Row>> Connection::query_leniently(const std::string& sql,
                                                     const std::vector<std::string>& parameters) {
  return collect(sql, parameters, Warnings::ignore);
}

Result<void> Connection::stream(const std::string& sql, const std::vector<std::string>& parameters,
                                const std::function<Result<void>(std::span<Cell>)>& take) {
  return run(sql, parameters, Warnings::fail, take);
}

Result<std::vector<postgres::SourceColumn>> Connection::describe(const std::string& sql) {
  const std::unique_ptr<MYSQL_STMT, my_bool (*)(MYSQL_STMT*)> statement(mysql_stmt_init(handle_.get()),
                                                                        mysql_stmt_close);
  if (!statement) return last_error();
  if (MYSQL_STMT* const each = statement.get(); mysql_stmt_prepare(each, sql.data(), sql.size()) != 0)
    return statement_error(mysql_stmt_errno(each), mysql_stmt_sqlstate(each), mysql_stmt_error(each), display_);
  std::vector<postgres::SourceColumn> out;
  const Response response(mysql_stmt_result_metadata(statement.get()), mysql_free_result);
  if (!response) return out;
  for (const MYSQL_FIELD& field : std::span(mysql_fetch_fields(response.get()), mysql_num_fields(response.get()))) {
    const TypeKind kind = kind_of(field);
    out.push_back({.name = field.name, .sql = "", .type_name = std::string(type_name_of(kind)), .kind = kind});
    if (field.type == MYSQL_TYPE_BIT) out.back().type_name = "bit";
    out.back().has_casts = false;
  }
  return out;
}

Result<bool> Connection::follow_binary_log() {
  constexpr unsigned long kFirstWithNewStatement = 80200;
  const bool is_renamed = !is_mariadb_ && mysql_get_server_version(handle_.get()) >= kFirstWithNewStatement;
  HF_TRY(const auto end, query(is_renamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS"));
  if (end.empty()) return fail(Code::invalid, "cli.mysql.query", display_, "the binary log is off");
  HF_CHECK(
      query("SET @master_binlog_checksum = @@global.binlog_checksum, @source_binlog_checksum = "
            "@@global.binlog_checksum, @mariadb_slave_capability = 4, @master_heartbeat_period = 200000000, "
            "@source_heartbeat_period = 200000000"));
  HF_TRY(const auto checksum, query("SELECT @@global.binlog_checksum"));
  const std::unique_ptr<MARIADB_RPL, void (*)(MARIADB_RPL*)> replica(mariadb_rpl_init(handle_.get()),
                                                                     mariadb_rpl_close);
  if (!replica) return last_error();
  const std::string file = end[0].at(0).value_or("");
  // The server disconnects a replica whose id another one uses.
  const std::uint32_t server_id = std::random_device()() | 1u << 31;
  mariadb_rpl_optionsv(replica.get(), MARIADB_RPL_FILENAME, file.c_str(), file.size());
  mariadb_rpl_optionsv(replica.get(), MARIADB_RPL_START, std::strtoul(end[0].at(1).value_or("").c_str(), nullptr, 10));
  mariadb_rpl_optionsv(replica.get(), MARIADB_RPL_SERVER_ID, server_id);
  if (mariadb_rpl_open(replica.get()) != 0) return last_error();
  return checksum.at(0).at(0) != "NONE";
}

/// The library's own reader parses every event, and fails on several of MySQL's.
Result<std::string_view> Connection::receive_event() {
  const unsigned long size = mysql_net_read_packet(handle_.get());
  if (size == packet_error) return last_error();
  const std::string_view packet(reinterpret_cast<const char*>(handle_->net.read_pos), size);
  if (packet.starts_with('\0')) return packet.substr(1);
  return fail(Code::unavailable, "cli.mysql.lost", display_, "the server has ended the binary log");
}

}  // namespace holdfast::importer::mysql
