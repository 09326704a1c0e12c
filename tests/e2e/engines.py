"""Runs a test of random schemas on each database engine.

HOLDFAST_ENGINE=postgres or mysql selects one, and HOLDFAST_MYSQL then replaces MariaDB by MySQL. HOLDFAST_SEED sets the first seed, and
HOLDFAST_SEEDS their number, which is 200 with HOLDFAST_FULL=1."""
import os
import re

import pytest
import yaml

import mariadb
import postgres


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
    return pytest.mark.parametrize("engine, seed", cases, indirect=["engine"])(test)


def start(engine, postgres_settings=""):
    return mariadb.MariaDB() if engine == "mysql" else postgres.Postgres(postgres_settings)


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
        script = "SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,STRICT_ALL_TABLES';" + "".join(sql.replace("$1", f"'{person}'") + ";" for sql in statements)
    else:
        script = "".join(f"PREPARE s{n} AS {sql}; EXECUTE s{n}({person!r});" for n, sql in enumerate(statements))
    return server.sql(f"BEGIN; {script} {query}; ROLLBACK", database)
