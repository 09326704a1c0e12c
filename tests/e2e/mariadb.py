"""A throwaway MariaDB on loopback, from Debian's package. HOLDFAST_MYSQL names the folder of MySQL's programs instead."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import urllib.parse

from holdfast import HANG_SECONDS, free_port
from postgres import PASSWORD

MYSQL = os.environ.get("HOLDFAST_MYSQL")
SERVER = f"{MYSQL}/mysqld" if MYSQL else shutil.which("mariadbd", path="/usr/sbin:/usr/bin")
CLIENT = f"{MYSQL}/mysql" if MYSQL else shutil.which("mariadb")
MISSING = None if SERVER and CLIENT else "needs Debian's packages mariadb-server-core and mariadb-client"
BINARY_LOG = ("--log-bin=binlog", "--binlog-format=ROW", "--server-id=1", "--sync-binlog=0")


class MariaDB:
    """Use it in a `with` statement. Connections over TCP need a password; the superuser is `root`. `options` are the server's."""

    def __init__(self, *options):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-mariadb-"))
        self.data, self.socket, self.process, self.databases = self.folder / "data", self.folder / "socket", None, 0
        self.port, self.options = free_port(), list(options)
        small = ["--innodb-redo-log-capacity=32M", "--mysqlx=OFF", "--skip-log-bin"] if MYSQL else ["--innodb-log-file-size=16M"]
        self.common = ["--no-defaults", f"--datadir={self.data}", "--innodb-flush-log-at-trx-commit=0", "--innodb-use-native-aio=0",
                       *small, *(["--user=root"] if os.geteuid() == 0 else [])]
        install = ([SERVER, *self.common, "--initialize-insecure"] if MYSQL
                   else ["mariadb-install-db", *self.common, "--skip-test-db", "--auth-root-authentication-method=normal", "--skip-name-resolve"])
        try:
            done = subprocess.run(install, capture_output=True, text=True)
            assert done.returncode == 0, done.stdout + done.stderr
            self.start()
            self.sql("DROP USER IF EXISTS root@'127.0.0.1', root@'::1';"
                     f"CREATE USER root@'%' IDENTIFIED BY '{PASSWORD}'; GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION")
        except BaseException:
            self.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def start(self):
        common = [each for each in self.common if each != "--skip-log-bin" or BINARY_LOG[0] not in self.options]
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([SERVER, *common, f"--socket={self.socket}", f"--port={self.port}", "--bind-address=127.0.0.1",
                                             "--skip-name-resolve", "--character-set-server=utf8mb4", *self.options], stdout=log, stderr=log)
        deadline = time.monotonic() + HANG_SECONDS
        while subprocess.run([*self.client(), "-e", "SELECT 1"], capture_output=True).returncode:
            assert self.process.poll() is None and time.monotonic() < deadline, (self.folder / "log").read_text()
            time.sleep(0.05)

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait(HANG_SECONDS)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait(HANG_SECONDS)

    def close(self):
        self.kill()
        shutil.rmtree(self.folder)

    def client(self, database="mysql"):
        """The command line of a superuser's client that prints bare rows."""
        plain = [] if MYSQL else ["--skip-ssl"]  # MariaDB 11.8's client refuses a server without TLS.
        return [CLIENT, "--no-defaults", *plain, "--batch", "--raw", "--unbuffered", "--skip-column-names", "--default-character-set=utf8mb4",
                f"--socket={self.socket}", "--user=root", database]

    def sql(self, script, database="mysql"):
        """Runs a script, and returns its rows: one a line, with | between the values."""
        done = subprocess.run(self.client(database), input=script, capture_output=True, encoding="utf-8", timeout=HANG_SECONDS)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip().replace("\t", "|")

    def create(self, script="", options=""):
        """Creates a database, runs `script` in it, and returns its name."""
        self.databases += 1
        name = f"test{self.databases}"
        self.sql(f"CREATE DATABASE {name} {options}; USE {name};\n{script}")
        return name

    def url(self, database, user="root", password=PASSWORD):
        secret = "" if password is None else ":" + urllib.parse.quote(password, safe="")
        return f"mysql://{user}{secret}@127.0.0.1:{self.port}/{database}"
