"""The mirror and PostgreSQL's subscriber catch up on the same changes. The source shares the mirror's core, and the subscriber has the server's."""
import time
from typing import Any

from machine import LOAD_CORE, SERVER_CORE, on_core
from ours import write_views
from rows.mirror import ROWS, SETTINGS, catch_up_seconds, create_database, new_mirror
from rows.postgres_import import PEOPLE, Postgres

NEEDS = ("postgresql-15",)
TRANSACTIONS = ROWS // 40
CHANGES = 10 * TRANSACTIONS


def mixed_changes(turn: int) -> str:
    """Each transaction has six inserts, three updates of random rows and one deletion. Each turn changes other rows."""
    return f"""DO $$BEGIN FOR i IN {turn * TRANSACTIONS + 1}..{(turn + 1) * TRANSACTIONS} LOOP
  INSERT INTO views SELECT 'p' || (i * 6 + n) * 7919::bigint % {PEOPLE}, {ROWS} + i * 6 + n, 'v' || n, n, now() FROM generate_series(0, 5) n;
  UPDATE views SET video = 'changed' WHERE event = ANY (ARRAY(SELECT (i * 4 + n) * 7919::bigint % {ROWS} FROM generate_series(1, 3) n));
  DELETE FROM views WHERE event = i * 4 * 7919::bigint % {ROWS};
  COMMIT; END LOOP; END$$; UPDATE profile SET zip = 'done {turn}' WHERE subject = 'p0';"""


def subscriber_seconds(subscriber: Any, replica: str, turn: int) -> float:
    begun = time.perf_counter()
    subscriber.sql(f"ALTER SUBSCRIPTION peer ENABLE; DO $$BEGIN WHILE (SELECT zip FROM profile WHERE subject = 'p0') <> 'done {turn}' LOOP "
                   "PERFORM pg_sleep(0.02); COMMIT; END LOOP; END$$", replica)
    seconds = time.perf_counter() - begun
    subscriber.sql("DROP SUBSCRIPTION peer", replica)
    return seconds


def compare(bench: Any, postgres: Any, subscriber: Any) -> None:
    """The rounds share one first copy."""
    views, followed, replicated = bench.folder / "rows.csv", list[float](), list[float]()
    write_views(views, 0, ROWS, PEOPLE)
    database, replica = create_database(postgres, views), create_database(subscriber, views)
    with new_mirror(bench, postgres, database) as mirror:
        catch_up_seconds(mirror)
        for turn in bench.rounds("a subscriber and the mirror", 2):
            # The mirror confirms its position a moment later, and would otherwise repeat the end of the last round.
            confirmed = (f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{database}' "
                         f"AND confirmed_flush_lsn >= '{postgres.sql('SELECT pg_current_wal_flush_lsn()')}'")
            mirror.server.wait_for(lambda: postgres.sql(confirmed))
            mirror.kill()
            subscriber.sql(f"CREATE SUBSCRIPTION peer CONNECTION '{postgres.url(database)}' PUBLICATION {database} "
                           "WITH (copy_data = false, enabled = false)", replica)
            postgres.sql(mixed_changes(turn), database)
            replicated.append(CHANGES / subscriber_seconds(subscriber, replica, turn))
            followed.append(CHANGES / catch_up_seconds(mirror))
    bench.table.row("mirror_catch_up", f"catching up on {CHANGES:,} mixed changes", "changes/s", followed, "PostgreSQL's logical subscriber",
                    replicated)


def measure(bench: Any) -> None:
    with on_core(LOAD_CORE):
        postgres = Postgres(SETTINGS)
    with postgres:
        with on_core(SERVER_CORE):
            subscriber = Postgres(SETTINGS)
        with subscriber:
            compare(bench, postgres, subscriber)
