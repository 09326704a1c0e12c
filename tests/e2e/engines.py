"""Runs drafted mappings, and the tests of random schemas, on each database engine.

HOLDFAST_ENGINE=postgres or mysql selects one, and HOLDFAST_MYSQL then replaces MariaDB by MySQL. HOLDFAST_SEED sets the first seed, and
HOLDFAST_SEEDS their number, which is 200 with HOLDFAST_FULL=1."""
import contextlib
import json
import os
import re
import subprocess

import pytest
import yaml

import mariadb
import postgres
from holdfast import BINARY, Holdfast
from mirroring import Mirror


def seeds(usual_count):
    first = int(os.environ.get("HOLDFAST_SEED", "1"))
    return range(first, first + int(os.environ.get("HOLDFAST_SEEDS", 200 if os.environ.get("HOLDFAST_FULL") else usual_count)))


def needs(engine):
    missing = (mariadb if engine == "mysql" else postgres).MISSING
    return pytest.mark.skipif(missing is not None, reason=missing or "")


def on_each_engine(test):
    """The test gets `seed`. Its module's fixture `engine` gets the name for start()."""
    cases = [pytest.param(engine, seed, marks=needs(engine)) for engine, count in (("postgres", 6), ("mysql", 3))
             if os.environ.get("HOLDFAST_ENGINE", engine) == engine for seed in seeds(count)]
    return pytest.mark.parametrize("engine, seed", cases, indirect=["engine"], scope="module")(test)


def start(engine, postgres_settings="", mysql_options=()):
    return mariadb.MariaDB(*mysql_options) if engine == "mysql" else postgres.Postgres(postgres_settings)


def is_mysql(server):
    return isinstance(server, mariadb.MariaDB)


def drafted_statements(folder, uncomment=False):
    """The statements that erase a person of the first table in the folder's mapping."""
    text = (folder / "mirror.yaml").read_text()
    collections = yaml.safe_load(re.sub(r"(?m)^( {10})# - ", r"\1- ", text) if uncomment else text)["collections"]
    return next(iter(collections.values()))["people"]["erase"]["sql"]


def after_erasure(server, database, statements, person, query):
    """Runs a mapping's statements without the mirror, returns the rows of `query`, and rolls back."""
    if is_mysql(server):
        script = "SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,STRICT_ALL_TABLES';"
        script += "".join(sql.replace("$1", f"'{person}'") + ";" for sql in statements)
    else:
        script = "".join(f"PREPARE s{n} AS {sql}; EXECUTE s{n}({person!r});" for n, sql in enumerate(statements))
    return server.sql(f"BEGIN; {script} {query}; ROLLBACK", database)


class DevServer(Holdfast):
    """`holdfast dev` creates the keys, signs and adopts in one process."""

    def __init__(self, folder):
        self.folder, self.dir, self.log = folder, folder / "trial", open(folder / "server.log", "ab")
        self.process = subprocess.Popen([BINARY, "dev", folder / "agreement.yaml", "--keep", self.dir, "--json"], stdout=subprocess.PIPE,
                                        stderr=self.log)
        assert self.process.stdout.readline(), (folder / "server.log").read_text()
        self.ready = json.loads((self.dir / "ready.json").read_text())


@contextlib.contextmanager
def running_mirror(engine, database, folder):
    """Runs the folder's drafts, and drops the database afterwards."""
    def drop_database():
        if is_mysql(engine):
            return engine.sql(f"DROP DATABASE {database}")
        server.wait_for(lambda: not engine.sql("SELECT 1 FROM pg_replication_slots WHERE active"))
        engine.sql(f"DROP DATABASE {database} WITH (FORCE)")

    mapping = folder / "mirror.yaml"
    mapping.write_text(mapping.read_text().replace(engine.url(database, password=None), engine.url(database)))
    with contextlib.ExitStack() as stack:
        server = DevServer(folder)
        stack.callback(server.kill)
        stack.callback(drop_database)
        mirror = Mirror(server, mapping).start()
        stack.callback(mirror.kill)
        server.wait_for(lambda: (mirror.state / "status.json").exists() or mirror.process.poll() is not None)
        yield mirror
