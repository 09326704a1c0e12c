"""A database without foreign keys: drafting it, and checking one erasure in it."""
import json
import subprocess
import time
from typing import Any

from machine import SERVER_CORE, on_core, scaled
from rows.mirror import catch_up_seconds, mirroring
from rows.mirror_erasure import await_status, mirror_kills, search_seconds
from rows.postgres_import import Postgres

NEEDS = ("postgresql-15",)
TABLES, ROWS, PEOPLE, ROUNDS_MAX = 200, scaled(1_000_000), 1000, 3
USERS = f"INSERT INTO users SELECT n, 'u' || n || '@example.org', 'Member ' || n FROM generate_series(1, {PEOPLE}) n;"
FEED = f"""CREATE TABLE feed AS SELECT n AS id, n % {PEOPLE} AS user_id, 'u' || n || '@example.com' AS sender,
  'Thanks for order ' || n || ', see you at the market on Saturday. ' || md5(n::text) AS body FROM generate_series(1, {ROWS}) n;
  GRANT SELECT ON feed TO mirror; VACUUM ANALYZE;"""


def tables_sql(rows: int) -> str:
    """Every second table has a prefixed link to the users."""
    out = f"CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE, username text UNIQUE); {USERS}"
    for number in range(1, TABLES):
        word = chr(97 + number // 26) + chr(97 + number % 26) + "x"
        out += f"""CREATE TABLE things_{word} ({word}_id int PRIMARY KEY, {word}_{'user' if number % 2 else 'size'} int, {word}_text text);
                   INSERT INTO things_{word} SELECT n, 1 + n % {PEOPLE}, 'Some words about ' || md5(n::text)
                   FROM generate_series(1, {rows // TABLES}) n;"""
    return out


def draft_seconds(bench: Any, postgres: Any, rows: int) -> list[float]:
    url, times = postgres.url(postgres.create(tables_sql(rows))), []
    for _ in bench.rounds(f"a draft of {rows:,} rows", ROUNDS_MAX):
        begun = time.perf_counter()
        shown = subprocess.check_output([mirroring.BINARY, "agreement", "new", url, "--country", "DE", "--force", "--json"], cwd=bench.folder)
        times.append(time.perf_counter() - begun)
        assert len(json.loads(shown)["collections"]) == 1 + TABLES // 2
    return times


def with_user_names(text: str) -> str:
    return str(mirroring.with_shop(text)).replace("about: {type: text, category: user.content.public}",
                                                  "about: {type: text, category: user.account.username}")


def check_seconds(bench: Any, postgres: Any) -> list[float]:
    times, log = [], postgres.folder / "log"
    with mirror_kills.shop_with_stores(postgres, bench.folder / "one-check") as (shop, _, _):
        shop.server.adopt(2, edit=with_user_names)
        shop.sql(f"{USERS} {FEED} ALTER DATABASE {shop.database} SET log_statement = 'all'")
        catch_up_seconds(shop)
        for done in bench.rounds("the check of one erasure", ROUNDS_MAX):
            offset = len(log.read_text())
            shop.sql(f"DELETE FROM users WHERE id = {done + 1}")
            await_status(shop, lambda status: sum(status["outcomes"].values()) == done + 1)
            times.append(search_seconds(log.read_text()[offset:]))
    return times


def measure(bench: Any) -> None:
    with on_core(SERVER_CORE):
        postgres = Postgres(mirroring.SETTINGS + "log_disconnections = on\nautovacuum = off")
    with postgres:
        bench.table.row("unlinked_check", f"the search for one erased person in {ROWS:,} rows", "s", check_seconds(bench, postgres), less=True)
        if not bench.has_postgres:  # This is an earlier commit's program, which finds none of these links.
            return
        many, few = (draft_seconds(bench, postgres, rows) for rows in (ROWS, ROWS // 10))
        bench.table.row("unlinked_draft", f"drafting {TABLES} tables without foreign keys, with {ROWS:,} rows", "s", many,
                        "a tenth of the rows", few, reach=60, of="value", less=True)
