"""A throwaway PostgreSQL on loopback, from Debian's package. As root, it runs as the user `postgres`."""
import contextlib
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.parse

from holdfast import HANG_SECONDS, SHARED, free_port

CHINOOK = SHARED / "chinook" / "Chinook_PostgreSql.sql"
PASSWORD = "s3cret-Tr0ub4dor"
INSTALLED = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]))
MISSING = None if INSTALLED else "needs Debian's package postgresql"


class Postgres:
    """Use it in a `with` statement. Connections over TCP need a password; the superuser is `postgres`."""

    def __init__(self, settings=""):
        self.programs = pathlib.Path(os.environ.get("HOLDFAST_POSTGRES", INSTALLED[-1].parent))
        # pytest's own folders are closed to other users.
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-postgres-"))
        self.data, self.process, self.databases, self.user = self.folder / "data", None, 0, {}
        if os.geteuid() == 0:
            account = pwd.getpwnam("postgres")
            self.user = {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
            os.chown(self.folder, account.pw_uid, account.pw_gid)
        self.environment = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "PGCLIENTENCODING": "UTF8"}
        try:
            subprocess.run([self.programs / "initdb", "--pgdata", self.data, "--username", "postgres", "--auth-local", "trust",
                            "--auth-host", "scram-sha-256", "--encoding", "UTF8", "--no-sync"],
                           check=True, capture_output=True, cwd=self.folder, env=self.environment, **self.user)
            self.port = free_port()
            with open(self.data / "postgresql.conf", "a") as config:
                config.write(f"port = {self.port}\nlisten_addresses = '127.0.0.1'\nunix_socket_directories = '{self.folder}'\n"
                             f"fsync = off\n{settings}\n")
            self.start()
            self.sql(f"ALTER ROLE postgres PASSWORD '{PASSWORD}'")
        except BaseException:
            self.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def start(self):
        self.process = self.serve([self.programs / "postgres", "-D", self.data], self.port)

    def serve(self, command, port):
        with open(self.folder / "log", "ab") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.folder, env=self.environment, **self.user)
        deadline = time.monotonic() + HANG_SECONDS
        while subprocess.run([self.programs / "pg_isready", "-q", "-h", self.folder, "-p", str(port), "-U", "postgres"]).returncode:
            assert process.poll() is None and time.monotonic() < deadline, (self.folder / "log").read_text()
            time.sleep(0.02)
        return process

    def make_standby(self):
        """Returns the data folder of a standby that receives no later change."""
        subprocess.run([self.programs / "pg_basebackup", "-h", self.folder, "-p", str(self.port), "-U", "postgres", "-D", "standby",
                        "--checkpoint", "fast", "--no-sync"], check=True, cwd=self.folder, env=self.environment, **self.user)
        (self.folder / "standby/standby.signal").touch()
        return self.folder / "standby"

    @contextlib.contextmanager
    def pooler(self, user, settings):
        """Yields the port of a PgBouncer whose clients all share one session of that user."""
        port, config = free_port(), self.folder / "pgbouncer.ini"
        config.write_text(f"[databases]\n* = host={self.folder} port={self.port} user={user}\n[pgbouncer]\nlisten_addr = 127.0.0.1\n"
                          f"listen_port = {port}\nunix_socket_dir = {self.folder}\nauth_type = any\npool_mode = transaction\n"
                          f"default_pool_size = 1\n{settings}\n")
        with self.serve(["/usr/sbin/pgbouncer", config], port) as process:
            try:
                yield port
            finally:
                process.kill()

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGINT)  # the fast shutdown, which disconnects clients
            self.process.wait(HANG_SECONDS)

    def kill(self):
        self.process.send_signal(signal.SIGQUIT)  # The next start recovers as after a crash.
        self.process.wait(HANG_SECONDS)

    def close(self):
        self.stop()
        shutil.rmtree(self.folder)

    def psql(self, database="postgres"):
        """The command line of a superuser's psql that prints bare rows."""
        return [self.programs / "psql", "--quiet", "--no-psqlrc", "--no-align", "--tuples-only", "--set", "ON_ERROR_STOP=1",
                "-h", self.folder, "-p", str(self.port), "-U", "postgres", "-d", database]

    def sql(self, script, database="postgres"):
        """Runs a psql script, and returns its rows: one a line, with | between the values."""
        done = subprocess.run(self.psql(database), input=script, capture_output=True, encoding="utf-8", env=self.environment,
                              timeout=HANG_SECONDS)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def create(self, script="", options=""):
        """Creates a database, runs `script` in it, and returns its name."""
        self.databases += 1
        name = f"test{self.databases}"
        self.sql(f"CREATE DATABASE {name} {options};\n\\c {name}\n{script}")
        return name

    def load_chinook(self):
        """Returns the name of the database. Check CHINOOK.exists() first."""
        self.sql(CHINOOK.read_text(encoding="utf-8-sig"))
        return "chinook"

    def url(self, database, user="postgres", password=PASSWORD):
        secret = "" if password is None else ":" + urllib.parse.quote(password, safe="")
        return f"postgres://{user}{secret}@127.0.0.1:{self.port}/{database}"
