"""The same rows imported from a PostgreSQL table and from a CSV file, into a fresh Holdfast each. PostgreSQL shares the
command's core, so its work counts against the import."""
import importlib
import pathlib
import shutil
import time
from typing import Any

from machine import LOAD_CORE, on_core, scaled
from ours import WRITER, write_views

# Of the tests, which have no types.
run: Any = importlib.import_module("holdfast").run
Postgres: Any = importlib.import_module("postgres").Postgres

NEEDS = ("postgresql-15",)
ROWS = scaled(200_000, "POSTGRES_ROWS")
PEOPLE = 1000
TABLES = {"views": "subject text, event bigint, video text, watched integer, at timestamptz",
          "profile": "subject text, name text, email text, zip text, birthdate date"}


def write_people(path: pathlib.Path, first: int, count: int, _: int) -> None:
    with open(path, "w") as out:
        out.write("subject,name,email,zip,birthdate\n")
        out.writelines(f"n{i},Name {i},n{i}@example.org,{10000 + i % 80000},{1950 + i % 50}-04-01\n" for i in range(first, first + count))


def import_seconds(ours: Any, collection: str, url: str) -> float:
    begun = time.perf_counter()
    with on_core(LOAD_CORE):
        run("import", collection, url, "--dir", ours.holdfast.dir, "--as", WRITER, timeout=1800)
    return time.perf_counter() - begun


def discard(ours: Any) -> None:
    ours.stop()
    shutil.rmtree(ours.folder)


def compare(bench: Any, postgres: Any, name: str, collection: str, rows: int, rounds: int) -> None:
    path, table_rates, file_rates, repeats = bench.folder / "rows.csv", [], [], []
    (write_views if collection == "views" else write_people)(path, 0, rows, PEOPLE)
    database = postgres.create(f"CREATE TABLE {collection} ({TABLES[collection]});\n\\copy {collection} FROM '{path}' CSV HEADER\nVACUUM ANALYZE;")
    for each in bench.rounds(f"import of {rows:,} rows of {collection} from PostgreSQL and from CSV", rounds):
        ours = bench.another(f"{name}-table-{each}", PEOPLE)
        table_rates.append(rows / import_seconds(ours, collection, postgres.url(database)))
        repeats.append(import_seconds(ours, collection, postgres.url(database)))
        discard(ours)
        ours = bench.another(f"{name}-file-{each}", PEOPLE)
        file_rates.append(rows / ours.take(collection, path))
        discard(ours)
    path.unlink()
    bench.table.row(name, f"import of {rows:,} rows of {collection} from PostgreSQL", "rows/s", table_rates, "the same rows from CSV",
                    file_rates, reach=0.8, stretch=1.0)
    bench.table.row(f"{name}_again", "the same import again, with no row changed", "s", repeats, "its first run",
                    [rows / rate for rate in table_rates], less=True)


def measure(bench: Any) -> None:
    with on_core(LOAD_CORE):
        postgres = Postgres("autovacuum = off")
    with postgres:
        compare(bench, postgres, "postgres_import", "views", ROWS, 100)
        compare(bench, postgres, "postgres_import_large", "views", 10 * ROWS, 3)
        compare(bench, postgres, "postgres_people", "profile", ROWS // 4, 3)
