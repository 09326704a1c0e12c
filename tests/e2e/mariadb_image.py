"""An image of Debian's MariaDB, under an entry point like the official image's. With HOLDFAST_MYSQL, it has that MySQL instead."""
import pathlib
import re
import subprocess
import sys

from holdfast import ROOT
from mariadb import MYSQL

sys.path.append(str(ROOT / "examples/workload"))
import oci_image  # noqa: E402

CLIENT = "mysql" if MYSQL else "mariadb"
SETTINGS = """[client]
socket = /tmp/mysql.sock
[mysqld]
socket = /tmp/mysql.sock
pid-file = /tmp/mysql.pid
datadir = /var/lib/mysql
user = root
bind-address = 0.0.0.0
skip-name-resolve
character-set-server = utf8mb4
innodb-use-native-aio = 0
innodb-flush-log-at-trx-commit = 2
performance-schema = 0
""" + ("innodb-redo-log-capacity = 32M\nmysqlx = 0\nsecure-file-priv = NULL\n" if MYSQL else "innodb-log-file-size = 16M\n")
INSTALL = "mysqld --initialize-insecure" if MYSQL else "mariadb-install-db --auth-root-authentication-method=normal --skip-test-db >/dev/null"
ENTRY_POINT = f"""#!/bin/sh -e
if [ "$1" = mysqld ] && [ ! -d /var/lib/mysql/mysql ]; then
  password=${{MYSQL_RANDOM_ROOT_PASSWORD:+random}}${{MYSQL_ROOT_PASSWORD-}}
  [ -z "${{MYSQL_ROOT_PASSWORD_FILE-}}" ] || password=$(cat "$MYSQL_ROOT_PASSWORD_FILE")
  {INSTALL}
  "$@" --skip-networking &
  until {CLIENT} -u root -e 'DO 0' 2>/dev/null; do sleep 0.2; done
  {CLIENT} -u root -e "DROP USER IF EXISTS root@'127.0.0.1', root@'::1'; ALTER USER root@localhost IDENTIFIED BY '$password';
    CREATE USER root IDENTIFIED BY '$password'; GRANT ALL ON *.* TO root WITH GRANT OPTION;
    CREATE USER $MYSQL_USER IDENTIFIED BY '$MYSQL_PASSWORD'; CREATE DATABASE $MYSQL_DATABASE; GRANT ALL ON $MYSQL_DATABASE.* TO $MYSQL_USER;
    USE $MYSQL_DATABASE; $INIT_SQL; SHUTDOWN"
  wait
fi
exec "$@"
"""


def write_image(layout):
    """The server's command is `mysqld`. A new volume also gets the statements in the variable INIT_SQL."""
    own = layout.with_name(layout.name + "-files")
    own.mkdir(parents=True, exist_ok=True)
    (own / "my.cnf").write_text(SETTINGS)
    (own / "entry").write_text(ENTRY_POINT)
    (own / "entry").chmod(0o755)
    files, path = {own / "my.cnf": "/etc/my.cnf", own / "entry": "/usr/bin/docker-entrypoint.sh"}, "/usr/sbin:/usr/bin"
    if MYSQL:
        programs = [pathlib.Path(MYSQL, name) for name in ("mysqld", "mysql", "mysqldump")]
        libraries = re.findall(r"=> (/\S+)", subprocess.run(["ldd", *programs], capture_output=True, text=True, check=True).stdout)
        paths = [*programs, *(pathlib.Path(each).parent.resolve() / pathlib.Path(each).name for each in libraries)]
        files |= {each: str(each) for each in paths if each.is_relative_to(pathlib.Path(MYSQL).parent)}
        packages, path = [], f"{MYSQL}:{path}"
    else:
        (own / "mysqld").write_text('#!/bin/sh\nexec mariadbd "$@"\n')
        (own / "mysqld").chmod(0o755)
        files[own / "mysqld"] = "/usr/sbin/mysqld"
        packages = ["mariadb-server-core", "mariadb-client", "sed", "grep"]
    layers = [oci_image.package_layer([*packages, "dash", "coreutils", "libc-bin"]), oci_image.file_layer(files)]
    return oci_image.write_layout(layout, layers, {"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["mysqld"], "User": "0:0",
                                                   "Env": [f"PATH={path}", "INIT_SQL=DO 0"]})
