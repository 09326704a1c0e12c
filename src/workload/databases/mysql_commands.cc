#include "workload/databases/mysql_commands.h"

#include "base/bytes.h"

namespace holdfast::workload {
namespace {

/// The variables are those of the official images' entry points. Without root's password, the app's account must do.
/// The socket leads to this container's server, while another one may have the port. There, root may have no password.
/// The entry points first run a temporary server without TCP.
constexpr const char* kMysqlConnect = R"sh(set -euf
export LC_ALL=C
IFS='
'
fail() { echo "$*" >&2; exit 1; }
setting() {
  for name in "MARIADB_$1" "MYSQL_$1"; do
    eval "value=\${$name-} file=\${${name}_FILE-}"
    [ -z "$file" ] || value=$(cat "$file")
    [ -z "$value" ] || break
  done
  printf %s "$value"
}
user=$(setting USER) MYSQL_PWD=$(setting ROOT_PASSWORD)
if [ -n "$user" ] && { [ -n "$(setting RANDOM_ROOT_PASSWORD)" ] ||
    [ -z "$MYSQL_PWD${MARIADB_ALLOW_EMPTY_ROOT_PASSWORD-}${MYSQL_ALLOW_EMPTY_PASSWORD-}" ]; }; then
  MYSQL_PWD=$(setting PASSWORD)
else
  user=root
fi
export MYSQL_PWD
client=$(command -v mariadb || command -v mysql) || fail 'this container has neither mariadb nor mysql'
socket=${MYSQL_UNIX_PORT-}
connect() {
  program=$1; shift
  "$program" -u "$user" -h localhost --protocol=socket ${socket:+"--socket=$socket"} \
    --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"
}
unlimited='sql_select_limit = 18446744073709551615, sql_big_selects = 1, wait_timeout = 86400, net_write_timeout = 86400'
unlimited="$unlimited /*M!, max_statement_time = 0 */ /*!80000 , max_execution_time = 0 */"
sql() {
  connect "$client" -BNnr --binary-mode --comments --init-command="SET sql_mode = '', autocommit = 1, $unlimited
    /*!80000 , information_schema_stats_expiry = 0 */" "$@"
}
[ -n "$socket" ] || sql -e 'DO 0' 2>/dev/null || socket=$("$client" -u "$user" -h 127.0.0.1 -BNe 'SELECT @@socket') || :
ask="SELECT concat(@@skip_networking + 0, ' ', @@version)"
server=$(sql -e "$ask") || { MYSQL_PWD=; server=$(sql -e "$ask" 2>/dev/null); } ||
  fail "cannot connect as $user; set MARIADB_ROOT_PASSWORD or MYSQL_ROOT_PASSWORD, and MYSQL_UNIX_PORT for another socket"
[ "${server%% *}" = 0 ] || fail 'the server does not listen on TCP yet'
owner=$1; shift
if [ -n "$owner" ]; then
  folder=$(sql -e 'SELECT @@datadir')
  case $owner in
    *" $(stat -Lc %d:%i "$folder/mysql") "*) ;;
    *) fail "the server in this container has its data in $folder, which is not in this volume" ;;
  esac
fi
)sh";

/// The server keeps the account that connects, its internal ones, and the one whose password MariaDB's image has
/// written into the new volume. A role of MariaDB has no host, and MySQL needs a default role before its user.
/// With skip-name-resolve, the server ignores accounts that have a host's name, and cannot show them.
constexpr const char* kMysqlDefinitions = R"sh(
header='-- Holdfast: MySQL' divider='-- Holdfast: databases'
system="('mysql', 'sys', 'information_schema', 'performance_schema')"
schemas="FROM information_schema.schemata WHERE CAST(schema_name AS BINARY) NOT IN $system
  AND schema_name NOT IN ('lost+found', '#mysql50#lost+found') AND schema_name NOT LIKE '#mysql50#.%'"
tables="FROM information_schema.tables WHERE CAST(table_schema AS BINARY) NOT IN $system"
case $server in
  *MariaDB*) source="host = '' AS is_role, host <> '' AS place FROM mysql.global_priv" ;;
  *) source='0 AS is_role, (user, host) IN (SELECT user, host FROM mysql.default_roles) AS place FROM mysql.user' ;;
esac
accounts="FROM (SELECT concat(quote(user), IF(host = '', '', concat('@', quote(host)))) AS name, $source
  WHERE user NOT IN ('mariadb.sys', 'mysql.sys', 'mysql.session', 'mysql.infoschema', 'healthcheck')
    AND CAST(concat(user, '@', host) AS BINARY) <> current_user() AND (host = '' OR
    CAST(concat('''', user, '''@''', host, '''') AS BINARY) IN (SELECT CAST(grantee AS BINARY) FROM information_schema.user_privileges))) accounts"
is_public="(is_role AND name = quote('PUBLIC'))"
quoted() { printf %s "concat('\`', replace($1, '\`', '\`\`'), '\`')"; }
offered() { case $("$1" --help) in *"$2"*) printf %s "$2${3-}" ;; esac; }
dumper=$(command -v mariadb-dump || command -v mysqldump) || fail 'this container has neither mariadb-dump nor mysqldump'
)sh";

/// The dump programs print six digits of a FLOAT, so `exact_rows` prints the statements that select such tables' rows
/// as SQL. Strings pass as bytes, which latin1 leaves unchanged. quote() returns NULL beyond max_allowed_packet, so a
/// long value has two parts, and exp() raises an error if one is still too long. The parts do not depend on that
/// setting, because a test compares the text. @size ends a statement after a megabyte.
constexpr const char* kMysqlExactRows = R"sh(
key="crc32(concat(table_schema, '.', table_name))"
stored="table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND engine NOT IN ('MRG_MyISAM', 'FEDERATED', 'CONNECT', 'OQGRAPH', 'SPIDER')"
floats="$stored AND $key IN ($(sql -e "SET group_concat_max_len = 16777216;
  SELECT ifnull(group_concat(DISTINCT $key), -1) FROM information_schema.columns
  WHERE CAST(table_schema AS BINARY) NOT IN $system AND data_type = 'float' AND numeric_scale IS NULL"))"
exact_rows() {
  name=$(quoted column_name) order='ORDER BY ordinal_position'
  is_number="(numeric_precision IS NOT NULL OR data_type IN ('year', 'enum', 'set'))"
  bytes="CAST(', $name, ' AS BINARY)"
  value="CASE WHEN data_type = 'float' THEN concat($name, ' + 0e0')
    WHEN data_type IN ('bit', 'enum', 'set') THEN concat('CAST(', $name, ' AS UNSIGNED)') WHEN $is_number THEN $name
    ELSE concat(IF(data_type = 'json', '', concat('IF(', $name, ' IS NULL, '''', ''_binary''), ')),
      'ifnull(quote(CONVERT(left($bytes, @half) USING latin1)), exp(length($bytes)))',
      IF(data_type RLIKE 'char|date|time', '',
      concat(', IF(length($bytes) > @half, ifnull(quote(CONVERT(substr($bytes, @half + 1) USING latin1)),
        exp(length($bytes))), '''')'))) END"
  echo "SET time_zone = '+00:00', character_set_results = binary, @half = 8388600;
    SELECT 'SET NAMES utf8mb4, time_zone = ''+00:00'', sql_mode = ''NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'', foreign_key_checks = 0${history:+, system_versioning_insert_history = 1};';"
  chosen=$(sql -e "SELECT concat(table_type = 'SYSTEM VERSIONED' AND '$history' <> '', ' table_schema = ', quote(table_schema), ' AND table_name = ', quote(table_name),
    ' AND hex(concat(table_schema, table_name)) = ', quote(hex(concat(table_schema, table_name)))) $tables AND $floats AND $1")
  for each in $chosen; do
    has_history=${each%% *} condition=${each#* }
    has_hidden_period="$has_history AND count(IF(generation_expression = 'ROW START', 1, NULL)) = 0"
    printf '%s\n' "SET group_concat_max_len = 16777216; SELECT concat('SET @size = 1000000; SELECT ',
      quote(concat('USE ', $(quoted 'min(table_schema)'), ';\n-- Holdfast: exact rows of ', $(quoted 'min(table_name)'), '\nDO 0')),
      '; SELECT IF((@size := IF(@size > 1000000, 0, @size) + 100', group_concat(IF($is_number, '', concat(' + ifnull(length(', $name, '), 0)')) SEPARATOR ''),
      ') > 1000000, ', quote(concat(';\nINSERT INTO ', $(quoted 'min(table_name)'), ' (',
      group_concat($name $order), IF($has_hidden_period, ',row_start,row_end', ''), ') VALUES (')), ', '',(''), ', group_concat($value $order SEPARATOR ', '','', '),
      IF($has_hidden_period, ', '','', quote(row_start), '','', quote(row_end)', ''),
      ', '')'' FROM ', $(quoted 'min(table_schema)'), '.', $(quoted 'min(table_name)'), IF($has_history, ' FOR SYSTEM_TIME ALL', ''), '; SELECT '';'';')
      FROM information_schema.columns WHERE $condition
      AND (coalesce(generation_expression, '') = '' OR $has_history AND generation_expression IN ('ROW START', 'ROW END'));"
  done | sql
}
)sh";

/// One transaction of the dump program reads most of InnoDB's tables. A second one reads those with a FLOAT, and other
/// engines have no versions. A lock on both kinds lasts until the transactions have begun and the latter kind is
/// dumped. Without the lock, two transactions could see different data, so the second one reads all of InnoDB's tables.
///
/// On MySQL, FLUSH TABLES would block a table's readers until its longest query ends, even after a timeout. On MariaDB,
/// LOCK TABLES would let a waiting write to MyISAM block the dump itself. lock_wait_timeout applies to each table, so
/// another session limits the whole wait. The lock ends by itself, so a successful KILL proves that it has lasted.
/// The dump says `unlocked` if tables without versions could change.
///
/// The dump program stops at a table or view that cannot be opened, so those are left out.
constexpr const char* kMysqlSave = R"sh(
may_lock=$1 history=$(offered "$dumper" --dump-history) positions=$(offered "$dumper" --set-gtid-purged =OFF)
settings=$(offered "$dumper" --init-command "=SET $unlimited")
dump() { connect "$dumper" --single-transaction --no-tablespaces $history $positions $settings "$@"; }
unversioned="engine NOT IN ('InnoDB', 'MEMORY')" table="$(quoted table_schema), '.', $(quoted table_name)"
ignore="concat('--ignore-table=', table_schema, '.', table_name)"
broken=$(sql -e "SELECT concat(IF(table_type = 'VIEW', concat('SHOW FIELDS FROM ', $table), concat('SELECT 1 FROM ', $table, ' LIMIT 0')),
    ';\nSELECT ', quote($ignore), ' FROM dual WHERE @@error_count > 0;') $tables" | sql --force 2>/dev/null |
  while read -r line; do case $line in --ignore-table=*) printf '%s\n' "$line" ;; esac; done)
save_accounts() {
  shows=$(sql -e "SELECT IF(is_role, concat('SELECT ', quote(concat('CREATE ROLE ', name)), ';'),
      concat('SHOW CREATE USER ', name, ';')) $accounts WHERE NOT $is_public ORDER BY place, name;
    SELECT concat('SHOW GRANTS FOR ', IF($is_public, 'PUBLIC', name), ';') $accounts ORDER BY place, name")
  statements=$(printf '%s\n' 'SET autocommit = 1 /*!80017 , print_identified_with_as_hex = ON */;' "$shows" | sql)
  for each in $statements; do printf '%s;\n' "$each"; done
}
dump_tables() {
  chosen="$tables AND $1"; shift
  places=$(sql -e "SELECT DISTINCT hex(table_schema) $chosen")
  for place in $places; do
    names=$(sql -e "SET @name = CONVERT(x'$place' USING utf8mb4); SELECT $(quoted @name); SELECT @name;
      SELECT table_name $chosen AND hex(table_schema) = '$place'")
    quoted_name=${names%%"$IFS"*} names=${names#*"$IFS"}
    creation=$(sql -e "SHOW CREATE DATABASE IF NOT EXISTS $quoted_name")
    printf '%s;\n' 'SET NAMES utf8mb4' "${creation#"${names%%"$IFS"*}"?}" "USE $quoted_name"
    dump "$@" -- $names
  done
}
save_apart() {
  [ "$mode" = versioned ] || dump_tables "$unversioned AND NOT ($floats)"
  [ "$exact" = 0 ] || dump_tables "$floats" --no-data --skip-triggers
  [ "$exact" = 0 ] || [ "$mode" = versioned ] || { rows=$(exact_rows "$unversioned"); printf '%s\n' "$rows" | sql --quick; }
  [ -z "$holder" ] || sql -e "KILL $holder" 2>/dev/null || [ "$mode" = versioned ] || echo '-- Holdfast: unlocked'
}
save() {
  { [ -z "$databases" ] || dump --routines --events $broken $apart --databases -- $databases || echo failed >&4; } | {
    start=
    while read -r line; do
      start=$start$line$IFS
      case $line in 'CREATE TABLE '*) break ;; esac
    done
    [ "$exact" = 0 ] || [ -z "$holder" ] || [ "$(sql -e "SELECT is_used_lock('holdfast_locked_$holder')")" = "$holder" ] ||
      fail 'the dump did not begin within ten seconds'
    echo "$header 2 $mode"
    printf %s "$users"
    echo "$divider"
    for each in $broken; do printf '%s\n' "-- Holdfast: broken ${each#*=}"; done
    [ "$exact" != all ] || echo '-- Holdfast: one transaction'
    [ -z "$apart" ] || save_apart
    printf %s "$start"
    cat
  }
}
save_exact() {
  rows=$(exact_rows "NOT $unversioned")
  { printf '%s\n' 'SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT 1;' \
      "$rows" | sql --quick || echo failed >&4; } | {
    read -r begun
    save
    cat
  }
  dump_tables "$floats" --no-data --no-create-info
}
save_unlocked() {
  holder= apart= exact=0
  [ "$mode" = versioned ] || mode=unlocked
  is_needed=$(sql -e "SELECT sum($floats) > 0 $tables")
  [ "$is_needed" = 1 ] || { save; return; }
  broken_keys=$([ -z "$broken" ] || sql -e "SELECT concat('SELECT 1 FROM ', $table, ' LIMIT 0;\nSELECT '',', $key,
    ''' FROM dual WHERE @@error_count > 0;') $tables AND $stored" | sql --force 2>/dev/null || :)
  exact=all floats="$stored AND (engine = 'InnoDB' OR $floats) AND $key NOT IN (-1$broken_keys)"
  apart=$(sql -e "SELECT $ignore $tables AND ($unversioned OR $floats)")
  save_exact
}
choose() {
  users= locked="($unversioned OR $floats)"
  databases=$(sql -e "SELECT schema_name $schemas ORDER BY 1")
  [ "$user" != root ] || users=$(save_accounts)$IFS
  mode=$(sql -e "SELECT CASE WHEN count(*) = 0 THEN 'versioned' WHEN sum(data_length) > 134217728 THEN 'unlocked'
    ELSE 'locked' END $tables AND $unversioned")
  lock=$(sql -e "SET group_concat_max_len = 16777216; SELECT concat('LOCK TABLES ', group_concat($table, ' READ')) $tables AND $locked")
  [ "$lock" != NULL ] && [ "$mode" != unlocked ] && $may_lock || { save_unlocked; return; }
  apart=$(sql -e "SELECT $ignore $tables AND $locked")
  exact=$(sql -e "SELECT count(*) $tables AND $floats")
  case "$server $user $mode" in *MariaDB*' root '* | *MariaDB*' locked') lock='FLUSH NO_WRITE_TO_BINLOG TABLES WITH READ LOCK' ;; esac
  waiting="concat('holdfast_waiting_', connection_id())"
  printf '%s\n' "SET lock_wait_timeout = 3; DO get_lock($waiting, 0); SELECT connection_id(); $lock;
    DO get_lock(concat('holdfast_locked_', connection_id()), 0), release_lock($waiting); SELECT 1; DO sleep(10);" |
    sql --skip-reconnect 2>/dev/null | {
    trap '[ -z "$holder" ] || sql -e "KILL $holder" 2>/dev/null || :' EXIT
    trap 'exit 1' PIPE TERM
    if ! { read -r holder && [ "$(sql -e "SELECT get_lock('holdfast_waiting_$holder', 2)")" = 1 ] && read -r granted; }; then
      sql -e "KILL $holder" 2>/dev/null || :
      save_unlocked
    elif [ "$exact" = 0 ]; then save; else save_exact; fi
  }
}
exec 3>&1
failed=$(choose 4>&1 >&3)
[ -z "$failed" ] || fail 'the dump failed'
echo "SET @holdfast_dump = 'complete';"
)sh";

/// It first drops what the image's init scripts have created. Grants come before the data, because a view needs its
/// definer's rights, and again after it, because some need their tables. A server keeps the grants on a table, column
/// or routine that was dropped, and those three errors are ignored.
constexpr const char* kMysqlRestore = R"sh(
read -r line && case ${line% *} in "$header "[12]) ;; *) false ;; esac ||
  fail "this snapshot was not saved by 'mysql'. Release the 'volumes' of its version again, or choose another one"
users= grants=
while read -r line && [ "$line" != "$divider" ]; do
  case $line in 'CREATE '*) users=$users$line$IFS ;; *) grants=$grants$line$IFS ;; esac
done
quiet=$(offered "$client" --print-query-on-error =0)
drops=$(sql -e "SELECT concat('DROP DATABASE ', $(quoted schema_name), ';') $schemas")
[ -z "$users" ] || drops=$drops$IFS$(sql -e "SELECT concat(IF(is_role, 'DROP ROLE ', 'DROP USER '), name, ';') $accounts
  WHERE NOT $is_public")
printf '%s\n' 'SET foreign_key_checks = 0;' "$drops" "$users" | sql $quiet
printf '%s\n' "$grants" | sql --force >/dev/null 2>&1 || :
loaded=$({ cat; printf '\n%s\n' 'SELECT @holdfast_dump;'; } | sql $quiet)
[ "${loaded##*"$IFS"}" = complete ] || fail 'the dump is incomplete'
granted=$(printf '%s\n' "$grants" "SELECT 'granted';" | sql $quiet --force 2>&1) || :
for line in $granted; do
  case $line in 'ERROR 1146 '* | 'ERROR 1054 '* | 'ERROR 1305 '*) ;; ERROR*) fail "a grant failed: ${line%%:*}" ;; esac
done
[ "${granted##*"$IFS"}" = granted ] || fail 'the grants were not restored'
)sh";

/// $1 is true if rows are counted. A dump has no rows of the engines that only refer to other tables. Only root can
/// create an object for another definer, and MySQL has no file for a view.
constexpr const char* kMysqlInventory = R"sh(
history=$(offered "$dumper" --dump-history)
[ "$user" = root ] || sql -e "SELECT concat('V ', count(*), ' ') $tables AND (table_type <> 'VIEW' OR @@version LIKE '%MariaDB%');
  $(for kind in views:table triggers:trigger routines:routine events:event; do
    echo "SELECT concat('C 0 ', ${kind#*:}_name) FROM information_schema.${kind%:*}
      WHERE ${kind#*:}_schema NOT IN $system AND CAST(definer AS BINARY) <> current_user();"
  done)"
sql -e "SELECT concat('SELECT ', quote(concat('D 0 ', schema_name)), ';') $schemas;
  SELECT concat('SELECT ', quote(concat('D 0 ', table_schema)), '; SELECT concat(''T '', ',
    CASE WHEN NOT $1 THEN coalesce(floor(unix_timestamp(create_time)), 0)
      WHEN engine IN ('MRG_MyISAM', 'FEDERATED', 'CONNECT', 'OQGRAPH', 'SPIDER') THEN 0
      ELSE concat('(SELECT count(*) FROM ', $(quoted table_schema), '.', $(quoted table_name),
        IF(table_type = 'SYSTEM VERSIONED' AND '$history' <> '', ' FOR SYSTEM_TIME ALL)', ')')) END,
    ', '' '', ', quote(table_name), ');') $tables AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED');
  SELECT 'SELECT ''E 0 '';'" | sql
)sh";

}  // namespace

std::vector<std::string> mysql_command(const MysqlOwner& owner, const std::string& script,
                                       const std::vector<std::string>& arguments) {
  std::vector<std::string> out{"sh", "-c", kMysqlConnect + (kMysqlDefinitions + script), "sh", owner.folders};
  out.insert(out.end(), arguments.begin(), arguments.end());
  return out;
}

std::vector<std::string> mysql_save_command(const MysqlOwner& owner, bool may_lock) {
  return mysql_command(owner, std::string(kMysqlExactRows) + kMysqlSave, {may_lock ? "true" : "false"});
}

std::vector<std::string> mysql_restore_command(const MysqlOwner& owner) { return mysql_command(owner, kMysqlRestore); }

std::vector<std::string> mysql_load_command(const MysqlOwner& owner, const std::string& database) {
  return mysql_command(owner, R"sh([ -z "$1" ] || sql -e "CREATE DATABASE IF NOT EXISTS \`$1\`"
sql $(offered "$client" --print-query-on-error =0) >/dev/null)sh",
                       {database});
}

std::vector<std::string> mysql_definer_command(const MysqlOwner& owner, const std::string& definer,
                                               const std::string& database) {
  return mysql_command(owner, R"sh([ "$user" = root ] || { echo CURRENT_USER; exit; }
sql -e "SELECT coalesce((SELECT min(name) FROM (SELECT concat($(quoted user), IF(host = '', '', concat('@', $(quoted host)))) AS name
    FROM mysql.user) accounts WHERE hex(name) = upper('$1')),
  (SELECT min(concat($(quoted user), '@', $(quoted host))) FROM mysql.db
    WHERE user = '$(setting USER)' AND x'$2' LIKE CAST(db AS BINARY)), 'CURRENT_USER')")sh",
                       {to_hex(definer), to_hex(database)});
}

/// A row's statement can be twice as long as the row. With a binary log, MySQL refuses some functions.
std::vector<std::string> mysql_begin_load_command(const MysqlOwner& owner) {
  return mysql_command(owner, R"sh([ "$user" = root ] || exit 0
sql -e "SELECT concat('SET GLOBAL max_allowed_packet = ', @@global.max_allowed_packet,
    ', GLOBAL log_bin_trust_function_creators = ', @@global.log_bin_trust_function_creators + 0,
    IF(@@global.event_scheduler = 'ON', ', GLOBAL event_scheduler = ON', ''));
  SET GLOBAL max_allowed_packet = 1073741824, GLOBAL log_bin_trust_function_creators = 1"
[ "$(sql -e 'SELECT @@global.event_scheduler')" != ON ] || sql -e 'SET GLOBAL event_scheduler = OFF')sh");
}

std::vector<std::string> mysql_end_load_command(const MysqlOwner& owner, const std::string& printed) {
  return mysql_command(owner, R"sh([ -z "$1" ] || sql -e "$1")sh", {printed});
}

std::vector<std::string> mysql_inventory_command(const MysqlOwner& owner, bool counts_rows) {
  return mysql_command(owner, kMysqlInventory, {counts_rows ? "true" : "false"});
}

std::vector<std::string> mysql_schema_command(const MysqlOwner& owner, const SchemaCheck& check) {
  constexpr const char* kPrepareEach = R"sh(
database=$1
shift
while [ $# -gt 0 ]; do
  sql --database="$database" -e "SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT', @checked = CONVERT(x'$2' USING utf8mb4);
    PREPARE checked FROM @checked" || fail "$1 does not fit the schema"
  shift 2
done
)sh";
  std::vector<std::string> arguments{check.database};
  for (const auto& [name, sql] : check.statements) arguments.insert(arguments.end(), {name, to_hex(sql)});
  return mysql_command(owner, kPrepareEach, arguments);
}

std::string port_in_mysql_command(const std::vector<std::string>& words) {
  std::string out;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] == "-P" || words[i - 1] == "--port" || words[i].starts_with("--port="))
      out = words[i].substr(words[i].find('=') + 1);
  }
  return out;
}

}  // namespace holdfast::workload
