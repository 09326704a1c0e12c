"""Erasures in a mirrored app: its files, the search for residue, a large copy, and kills. The bucket is the tests' mock."""
import importlib
import json
import os
import pathlib
import re
import subprocess
import time
from collections.abc import Callable
from typing import Any

from machine import LOAD_CORE, SERVER_CORE, on_core, scaled
from rows.mirror import catch_up_seconds, mirroring
from rows.postgres_import import Postgres

mirror_kills: Any = importlib.import_module("mirror_kills")  # Of the tests, which have no types.

NEEDS = ("postgresql-15",)
OBJECTS = scaled(100_000, "MIRROR_OBJECTS")
ROWS = scaled(2_000_000, "MIRROR_ROWS")
FILE_MIB = scaled(1024, "MIRROR_FILE_MIB")
KILLS = scaled(50, "MIRROR_KILLS", least=2)
OWN_OBJECTS, SEARCHED_PEOPLE, ROUNDS_MAX = OBJECTS // 100, 100, 3
USERS = "INSERT INTO users SELECT n, 'u' || n || '@example.org', '+1415' || 5550000 + n FROM generate_series(1, {}) n;"
# Every row has an address and a phone number that resemble those searched for. Each user is the sender of one row.
FEED = f"""CREATE TABLE feed AS SELECT n AS id, now() AS at, 'u' || n || '@example.org' AS sender,
  'Thanks for order ' || n || ', see you at the market on Saturday. ' || md5(n::text) AS body,
  jsonb_build_object('phone', '+1 212 ' || 2000000 + n, 'note', CASE WHEN n % 10 = 0 THEN E'Zoë\\nwrote' ELSE 'none' END) AS data
  FROM generate_series(1, {ROWS}) n; GRANT SELECT ON feed TO mirror; VACUUM ANALYZE;"""


def await_status(shop: Any, condition: Callable[[Any], object]) -> Any:
    """Reads the status file, because `mirror status --wait` would make the mirror hurry."""
    deadline = time.monotonic() + 600
    while not condition(status := json.loads((shop.state / "status.json").read_text())):
        assert shop.process.poll() is None and time.monotonic() < deadline, status
        time.sleep(0.02)
    return status


def map_videos(shop: Any, terms: str) -> None:
    shop.edit("subject: t.buyer,", f"subject: t.buyer, files: {{video: {{path: t.video, {terms}}}}},")


def erasure_seconds(bench: Any, postgres: Any, objects: int) -> list[float]:
    """From the request to the acknowledgement. Each object has a row, and the column with its key has no index."""
    people, times = objects // OWN_OBJECTS, []
    with mirror_kills.shop_with_stores(postgres, bench.folder / f"objects-{objects}") as (shop, s3, _):
        map_videos(shop, "store: bucket")
        shop.sql(f"""{USERS.format(people)} CREATE INDEX ON orders (buyer);
                     INSERT INTO orders SELECT n, 1 + n % {people}, now(), md5(n::text) FROM generate_series(1, {objects}) n; VACUUM ANALYZE""")
        for key in sorted(shop.sql("SELECT video FROM orders").split()):
            s3.put(key, b"video")
        catch_up_seconds(shop)
        for done in bench.rounds(f"an erasure among {objects:,} objects", ROUNDS_MAX):
            begun = time.perf_counter()
            shop.erase(done + 1)
            await_status(shop, lambda status: status["outcomes"] == {"checked": done + 1})
            times.append(time.perf_counter() - begun)
            assert shop.notices() == 0 and s3.keys() == sorted(shop.sql("SELECT video FROM orders").split())
    return times


def search_seconds(log: str) -> float:
    """The time of the sessions that have searched the feed, from PostgreSQL's log."""
    searchers = set(re.findall(r"\[(\d+)\] LOG: .*COPY \(SELECT .*public\.feed", log))
    times = [int(hours) * 3600 + int(minutes) * 60 + float(seconds)
             for pid, hours, minutes, seconds in re.findall(r"\[(\d+)\] LOG: .*session time: (\d+):(\d+):([\d.]+)", log) if pid in searchers]
    assert len(times) == len(searchers) > 0, "PostgreSQL's log shows no complete search"
    return sum(times)


def residue_seconds(bench: Any, postgres: Any) -> tuple[list[float], list[float]]:
    searches, dumps, log = [], [], postgres.folder / "log"
    with mirror_kills.shop_with_stores(postgres, bench.folder / "residue") as (shop, _, _):
        shop.edit("    subject: t.id\n", "    subject: t.id\n    distinctive: [t.email, t.about]\n")
        shop.sql(f"{USERS.format(1000)} {FEED} ALTER DATABASE {shop.database} SET log_statement = 'all'")
        catch_up_seconds(shop)
        for done in bench.rounds("a search for residue, and pg_dump", ROUNDS_MAX):
            erased, offset = (done + 1) * SEARCHED_PEOPLE, len(log.read_text())
            shop.sql(f"DELETE FROM users WHERE id <= {erased}")
            status = await_status(shop, lambda status: sum(status["outcomes"].values()) == erased)
            assert status["residue"] == [{"table": "public.feed", "column": "sender", "rows": erased}], status
            searches.append(search_seconds(log.read_text()[offset:]))
            begun = time.perf_counter()
            with on_core(LOAD_CORE):
                subprocess.run([postgres.programs / "pg_dump", postgres.url(shop.database)], stdout=subprocess.DEVNULL, check=True)
            dumps.append(time.perf_counter() - begun)
    return searches, dumps


def with_film(text: str) -> str:
    time_field = "fields: {at: {type: time, category: user.content.public}"
    return str(mirroring.with_shop(text)).replace("{at: clear}", "{at: clear, film: clear}").replace(
        time_field, time_field + ", film: {type: file, category: user.content.public}")


def megabytes(shop: Any, name: str) -> float:
    return int(re.findall(rf"{name}:\s*(\d+)", pathlib.Path(f"/proc/{shop.process.pid}/status").read_text())[0]) * 1024 / 1e6


def copy_megabytes(bench: Any, postgres: Any, store: str) -> float:
    """The mirror's peak during the copy, less its idle size."""
    bench.say(f"copying {FILE_MIB:,} MiB from the {store}")
    piece = os.urandom(1 << 20)
    with mirror_kills.shop_with_stores(postgres, bench.folder / f"copy-{store}") as (shop, s3, root):
        if store == "bucket":
            s3.put("film", piece * FILE_MIB)
        else:
            with open(root / "film", "wb") as file:
                file.writelines([piece] * FILE_MIB)
        shop.server.adopt(2, edit=with_film)
        map_videos(shop, f"store: {store}, copy-to: film")
        shop.sql(USERS.format(1))
        catch_up_seconds(shop)
        idle = megabytes(shop, "VmRSS")
        shop.sql("INSERT INTO orders VALUES (1, 1, now(), 'film')")
        status = shop.wait(lambda status: status["pending_files"] == status["failed_files"])
        last = shop.server.client("app-us").call("GET", "/v1/flows/shop/subjects/1/records/orders/1/files/film",
                                                 headers={"Range": f"bytes={(FILE_MIB - 1) << 20}-"})
        assert last.body == piece, status
        return megabytes(shop, "VmHWM") - idle


def measure(bench: Any) -> None:
    row = bench.table.row
    with on_core(SERVER_CORE):
        postgres = Postgres(mirroring.SETTINGS + "log_disconnections = on\nautovacuum = off")
    with postgres:
        many, few = (erasure_seconds(bench, postgres, objects) for objects in (OBJECTS, OBJECTS // 10))
        row("mirror_erase_files", f"erasing a person with {OWN_OBJECTS:,} objects, among {OBJECTS:,}", "s", many,
            f"among {OBJECTS // 10:,}", few, reach=1.5, less=True)
        searches, dumps = residue_seconds(bench, postgres)
        row("mirror_residue", f"a search for {SEARCHED_PEOPLE} people's residue in {ROWS:,} rows", "s", searches, "pg_dump", dumps,
            reach=3, less=True)
        row("mirror_file_memory", f"the mirror's extra memory while it copies a file of {FILE_MIB:,} MiB", "MB",
            [max(copy_megabytes(bench, postgres, store) for store in ("disk", "bucket"))], reach=64, less=True)
        bench.say(f"{KILLS} kills during erasures")
        early, lost = mirror_kills.kill_during_erasures(postgres, bench.folder / "kills", KILLS, int(os.environ.get("HOLDFAST_SEED", "1")))
        row("mirror_kills", f"false acknowledgements and lost files after {KILLS} kills during erasures", "faults", [len(early) + len(lost)],
            reach=0, less=True)
        assert not early and not lost, f"acknowledged too early: {early}; lost: {lost}"
