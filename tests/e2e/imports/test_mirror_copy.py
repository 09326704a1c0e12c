"""Changes, erasures and snapshots continue while the mirror copies a table, and a copy does no more than it must."""
import json
import re

import pytest

from holdfast import Holdfast
from mirroring import SETTINGS, Shop
from postgres import MISSING, Postgres
from test_mirror_restore import await_ready, dump, restore, save

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")

# A sequence sets the pace, because a running statement sees its new value.
SLOW_LINES = """INSERT INTO lines SELECT 1 + n % 5, n, n FROM generate_series(1, 10000) n; CREATE SEQUENCE pace MINVALUE 0 START 5; ANALYZE;
CREATE FUNCTION slowly(n int) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT n FROM pace, pg_sleep(last_value / 1000.0)'"""


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        yield one


def deposits(shop):
    """The collection of each logged deposit that has records."""
    client, entries = shop.server.client("oracle"), []
    while (response := client.call("GET", f"/v1/entries/{len(entries)}")).status == 200:
        entries.append(response.json())
    return [entry["collection"] for entry in entries if entry["kind"] == "deposited" and entry["records"]]


def status(shop):
    return json.loads((shop.state / "status.json").read_text())


@pytest.mark.parametrize("amount", ["slowly(t.amount::int)", pytest.param("(SELECT slowly(t.amount::int))", marks=pytest.mark.full)])
def test_changes_and_erasures_overtake_a_copy_that_a_kill_does_not_restart(shop, amount):
    is_polled = "SELECT" in amount
    shop.sql(SLOW_LINES)
    shop.edit("t.amount::int", amount)
    shop.start()
    shop.server.wait_for(lambda: "copying lines" in shop.log.read_text())
    shop.sql("""UPDATE users SET about = 'new' WHERE id = 6; UPDATE lines SET amount = 77 WHERE name = 'tea';
                DELETE FROM lines WHERE order_id = 8; DELETE FROM users WHERE id = 8""")
    shop.erase(9)
    shop.server.wait_for(lambda: shop.read(8) == 404 and 9 not in shop.users())
    # The acknowledgements need a complete poll.
    shop.server.wait_for(lambda: is_polled or shop.notices() == 0)
    assert shop.read(6)["users"]["about"] == "new" and save(shop) and status(shop)["copying"]
    shop.kill()
    shop.sql("SELECT setval('pace', 0)")
    shop.start().settle()
    assert shop.read(7)["lines"] == [{"amount": 77}]
    if not is_polled:
        assert int(re.findall(r"lines: ([\d,]+) rows read", shop.log.read_text())[-1].replace(",", "")) < 9800


def test_a_newly_published_table_is_copied_alone_and_no_deletion_is_missed(shop):
    shop.sql(f"ALTER PUBLICATION {shop.database} DROP TABLE follows")
    shop.edit("  follows:", "  #follows:")
    shop.start().wait()
    shop.kill()
    shop.sql(f"DELETE FROM lines WHERE order_id = 3; ALTER PUBLICATION {shop.database} ADD TABLE follows")
    shop.edit("  #follows:", "  follows:")
    shop.start().settle()
    assert shop.read(1)["follows"] and shop.log.read_text().count("copying lines") == 1


@pytest.mark.full
def test_many_peoples_rows_travel_by_person_and_survive_a_kill(shop):
    shop.sql("""INSERT INTO users SELECT generate_series(11, 4200); INSERT INTO orders SELECT n, n FROM generate_series(11, 4200) n;
                INSERT INTO lines SELECT n, 'tea', CASE n WHEN 500 THEN 'bad' ELSE '1' END FROM generate_series(11, 4200) n;""" + SLOW_LINES)
    shop.edit("t.amount::int", "slowly(t.amount::int)")
    shop.start()
    shop.server.wait_for(lambda: shop.read(1) != 404 and shop.read(1)["lines"])
    shop.kill()
    shop.sql("SELECT setval('pace', 0); DELETE FROM lines WHERE order_id IN (1, 999)")
    assert [row["key"] for row in shop.start().wait()["rejected"]] == ["500,tea,0"]
    shop.sql("UPDATE lines SET amount = 2 WHERE order_id = 500")
    shop.settle()
    assert "resuming the copy of lines" in shop.log.read_text()


@pytest.mark.full
def test_an_update_during_a_copy_does_not_confirm_a_wrong_mapping(shop):
    shop.sql(SLOW_LINES + "; SELECT setval('pace', 0)")
    shop.edit("t.amount::int", "slowly(t.amount::int)")
    shop.start().wait()
    shop.kill()
    shop.edit("key: t.followed", "key: t.followed, where: t.follower = 2")
    shop.edit("slowly(t.amount::int)", "slowly(t.amount::int + 0)")
    shop.sql("SELECT setval('pace', 5); UPDATE follows SET followed = followed; UPDATE users SET about = 'new'")
    shop.start()
    shop.server.wait_for(lambda: shop.read(1)["users"].get("about"))
    shop.sql("SELECT setval('pace', 0)")
    assert shop.pauses() == {"missing-rows": 1} and shop.read(1)["follows"]


def test_a_restore_sends_only_the_collections_that_were_written_after_the_snapshot(shop):
    shop.start().wait()
    script, state = dump(shop), save(shop)
    shop.sql("UPDATE lines SET amount = 50; INSERT INTO lines VALUES (1, 'later', 1)")
    shop.settle()
    before = len(deposits(shop))
    restore(shop, script, state)
    await_ready(shop.start())
    assert set(deposits(shop)[before:]) == {"lines"}
    assert shop.read(2)["lines"] == [{"amount": 2}] and shop.pauses() == {"missing-rows": 1}
