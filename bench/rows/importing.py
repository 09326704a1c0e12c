"""Views of a CSV file, by the command that anyone would use, encrypted under each subject's key and durable. Beside
psql's COPY of the same file in plaintext into a table without an index."""
import json
from typing import Any

from machine import scaled
from ours import person, write_views

NEEDS = ("postgresql-15", "postgresql-15-pgaudit")
ROWS, PEOPLE = scaled(200_000), scaled(50_000)


def measure(bench):
    ours, postgres, ours_rate, copy_rate = bench.small(), bench.postgres(), [], []
    path = bench.folder / "views.csv"
    for each in bench.rounds(f"import of {ROWS:,} views, COPY"):
        write_views(path, each * ROWS, ROWS, ours.subjects)
        ours_rate.append(ROWS / ours.take("views", path))
        copy_rate.append(postgres.copy(path, ROWS))
    path.unlink()
    bench.table.row("import", f"import of views, {ROWS:,} rows of {ours.subjects:,} people", "rows/s", ours_rate,
                    "PostgreSQL COPY of the same file in plaintext", copy_rate, reach=0.5, stretch=1.0)
    measure_new_people(bench)


def measure_new_people(bench: Any) -> None:
    """Each row makes a key, after a look for the mark of an erased id. Some ids have one."""
    ours, rates, path = bench.another("import-people", PEOPLE), [], bench.folder / "people.ndjson"
    ours.erase([f"p{i}" for i in range(PEOPLE // 5)])
    for each in bench.rounds(f"import of {PEOPLE:,} new people"):
        path.write_text("".join(json.dumps(person((each + 1) * PEOPLE + i)) + "\n" for i in range(PEOPLE)))
        rates.append(PEOPLE / ours.take("profile", path))
    ours.stop()
    bench.table.row("import_people", f"import of {PEOPLE:,} new people", "people/s", rates)
