"""Apps that give a deleted person's rows to a placeholder user, to a colleague or to nobody. User 10 is the placeholder."""
import json

import pytest

from holdfast import Holdfast, run
from mirroring import ERASE, SETTINGS, Shop, app_endpoint, with_shop
from postgres import MISSING, Postgres
from s3 import S3

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
HAND_OVER = "UPDATE orders SET buyer = {to}, at = now() WHERE buyer = {id}"
DELETE = "DELETE FROM users WHERE id = {id}"


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        one.sql("""UPDATE users SET friend = NULL; DELETE FROM follows; DELETE FROM lines WHERE order_id > 1; DELETE FROM orders WHERE id = 10;
                   ALTER TABLE orders ADD note text, ADD scan text; UPDATE orders SET note = 'Written by user ' || id""")
        one.edit("erasures-per-hour: 3", "erasures-per-hour: 20")
        one.server.adopt(2, edit=lambda text: with_shop(text).replace("{at: clear}", "{at: clear, note: clear}").replace(
            "fields: {at: {type: time, category: user.content.public}",
            "fields: {note: {type: text, category: user.content.public}, at: {type: time, category: user.content.public}"))
        yield one


def leave(person, to=10):
    return f"BEGIN; {HAND_OVER}; {DELETE}; COMMIT;".format(id=person, to=to)


def outcomes(shop, count):
    return shop.wait(lambda status: sum(status["outcomes"].values()) == count)["outcomes"]


def notes(shop, person):
    return sorted(order["note"] for order in shop.read(person).get("orders") or [])


def add_scans(shop, folder, *people):
    folder.mkdir()
    for person in people:
        (folder / f"{person}.pdf").touch()
        shop.sql(f"UPDATE orders SET scan = id || '.pdf' WHERE id = {person}")
    shop.edit("collections:", f"stores: {{disk: {{folder: {folder}}}}}\ncollections:")
    shop.edit("subject: t.buyer,", "subject: t.buyer, files: {scan: {store: disk, path: t.scan}},")


@pytest.mark.parametrize("table", ["replicated", "polled", pytest.param("owner in the primary key", marks=pytest.mark.full)])
def test_rows_that_keep_their_content_are_residue_and_stay_out_of_the_vault(shop, table):
    shop.sql("ALTER TABLE orders DROP CONSTRAINT orders_buyer_fkey; INSERT INTO orders VALUES (22, 2, now(), 'Given away')")
    if table == "polled":
        shop.edit("subject: t.buyer,", "subject: t.buyer, where: now() IS NOT NULL,")
    elif table != "replicated":
        shop.sql("ALTER TABLE orders DROP CONSTRAINT orders_pkey, ADD PRIMARY KEY (buyer, id)")
    shop.start().wait()
    shop.sql("UPDATE orders SET buyer = 9 WHERE id = 22;" + leave(1) + DELETE.format(id=3))
    shop.wait()
    shop.sql(HAND_OVER.format(id=2, to=10))
    shop.wait()
    shop.sql(DELETE.format(id=2) + ";" + HAND_OVER.format(id=3, to=10))
    outcomes(shop, 3), shop.kill()
    if table != "polled":
        shop.sql("INSERT INTO orders VALUES (44, 4, now(), 'Never seen by the mirror')")
    shop.sql("UPDATE orders SET note = 'Edited' WHERE id = 4; UPDATE orders SET note = '[deleted]' WHERE id = 6")
    shop.sql(leave(4) + leave(5, -1 if "key" in table else "NULL") + leave(6))
    shop.sql("BEGIN; UPDATE users SET id = 77 WHERE id = 7; UPDATE orders SET buyer = 77 WHERE buyer = 7; COMMIT")
    rows = shop.sql("TABLE orders")
    assert outcomes(shop.start(), 7) == {"residue-found": 6, "checked": 1}  # The search finds the address of 7 under the new id.
    assert (notes(shop, 10), notes(shop, 9), notes(shop, 77)) == (["[deleted]"], ["Given away", "Written by user 9"], ["Written by user 7"])
    assert not shop.read(10).get("lines") and shop.sql("TABLE orders") == rows and shop.differences() == []

    shop.kill()
    shop.sql("UPDATE orders SET at = now(); UPDATE orders SET note = '-' WHERE id = 2; VACUUM FULL orders")
    shop.start().settle()
    assert notes(shop, 10) == ["-", "[deleted]"]


def test_sql_runs_before_the_apps_deletion_which_gets_the_token_in_its_own_header(shop, tmp_path):
    def delete(request):
        if (request.headers["X-Api-Key"], request.headers["Authorization"]) != ("secret", None):
            return 401
        shop.sql(leave(request.body["id"], "NULL" if request.body["id"] == "4" else 10))
        return 204

    add_scans(shop, tmp_path / "scans", 2, 3, 4)
    (tmp_path / "token").write_text("secret\n")
    blank = "UPDATE orders SET note = 'Gone for good', scan = nullif(scan, '2.pdf') WHERE buyer = $1"
    with app_endpoint(delete) as url:
        shop.edit(ERASE, json.dumps({"url": url, "token-file": str(tmp_path / "token"), "token-header": "X-Api-Key", "before": blank}))
        shop.start().wait()
        shop.sql("UPDATE orders SET buyer = 9 WHERE id = 5")
        shop.wait()
        shop.erase(2, 3, 4, 5)
        assert outcomes(shop, 4) == {"checked": 2, "residue-found": 2}
    assert shop.settle()["residue"] == [{"table": "public.orders", "column": "files under another owner", "rows": 2}]
    assert sorted(path.name for path in (tmp_path / "scans").iterdir()) == ["3.pdf", "4.pdf"]
    assert (notes(shop, 10), len(notes(shop, 9))) == (["Gone for good"] * 2, 2)


@pytest.mark.full
def test_a_hand_over_can_reach_the_mirror_before_the_request_that_caused_it(shop):
    shop.edit(ERASE, "by hand")
    shop.start().wait()
    shop.erase(2)
    shop.sql(HAND_OVER.format(id=2, to=10))
    shop.wait(lambda status: status["requested_erasures"])
    shop.sql(DELETE.format(id=2))
    assert outcomes(shop, 1) == {"residue-found": 1} and notes(shop, 10) == []


def test_the_preview_and_the_receipt_say_what_stays_by_design(shop, tmp_path):
    def preview():
        shown = json.loads(run("mirror", "preview", 1, shop.mapping, "--json").stdout)
        return shown["moved"], shown["kept"], shown["files"]["disk"]["needed"]

    add_scans(shop, tmp_path / "scans", 1)
    shop.sql("DELETE FROM lines; INSERT INTO follows VALUES (1, 2)")
    shop.edit(ERASE, json.dumps({"sql": [HAND_OVER.format(id="$1", to=9), DELETE.format(id="$1")]}))
    assert preview() == ({"public.orders": 1}, {}, ["1.pdf"])
    shop.edit("subject: t.buyer,", "subject: t.buyer, after-erasure: handed-over,")
    shop.edit("subject: t.follower,", "subject: t.follower, after-erasure: kept,")
    assert preview() == ({}, {"public.orders": 1, "public.follows": 1}, ["1.pdf"])
    shop.start().wait()
    token = shop.server.client("oracle").call("DELETE", "/v1/subjects/1").json()["token"]
    assert outcomes(shop, 1) == {"kept": 1} and len(notes(shop, 9)) == 2 and (tmp_path / "scans/1.pdf").exists()
    shop.settle()
    shop.server.stop(), shop.server.start()
    assert "by design" in shop.server.cli("notices", "progress", token).stdout and "1 kept" in shop.server.verify().stdout


@pytest.mark.full
def test_withheld_rows_survive_a_restore_of_the_vault_and_return_when_a_deletion_is_undone(shop, tmp_path):
    shop.edit("erasures-per-hour: 20", "erasures-per-hour: 1")
    shop.start().wait()
    shop.sql(HAND_OVER.format(id=2, to=10))
    shop.wait()
    shop.server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    shop.sql(DELETE.format(id=2))
    outcomes(shop, 1), shop.kill()
    shop.restore(tmp_path / "records", tmp_path / "keys")
    shop.start().settle()
    shop.sql(leave(3))
    assert shop.pauses() == {"deletions": 1} and notes(shop, 10) == []
    shop.sql("INSERT INTO users VALUES (3, 'u3@example.org')")
    shop.settle()
    assert notes(shop, 10) == ["Written by user 3"]


@pytest.mark.full
def test_the_clean_up_does_not_wait_while_the_search_rests(shop):
    def details():
        return [each["detail"] for each in json.loads((shop.state / "status.json").read_text())["erasures"]]

    shop.sql("""CREATE TABLE articles AS SELECT repeat('Some words on day 12. ', 5000) AS body FROM generate_series(1, 2000);
                GRANT SELECT ON articles TO mirror; INSERT INTO follows VALUES (3, 4)""")
    shop.edit("      erase:", "      clean-up: DELETE FROM follows WHERE follower = $1\n      erase:")
    shop.edit("collections:", "ignore-tables: [articles]\ncollections:")
    shop.start().wait()
    shop.erase(2)
    shop.server.wait_for(lambda: shop.notices() == 0)
    shop.sql(DELETE.format(id=3))
    shop.server.wait_for(lambda: "next search" in str(details()))
    assert not shop.sql("TABLE follows") and outcomes(shop, 2) == {"checked": 2}


@pytest.mark.full
def test_an_object_lock_is_named(shop, tmp_path):
    with S3() as s3:
        answer, locked = s3.answer, b"<Error><Code>InvalidRequest</Code><Message>Object is WORM protected</Message></Error>"
        s3.answer = lambda method, *rest: answer(method, *rest) if method == "GET" else (400, {}, locked)
        s3.put("2", b"scan")
        (tmp_path / "s3.ini").write_text(s3.credentials)
        shop.edit("collections:", f'stores: {{bucket: {{s3: "{s3.url}", credentials-file: {tmp_path}/s3.ini}}}}\ncollections:')
        shop.edit("subject: t.buyer,", "subject: t.buyer, files: {scan: {store: bucket, path: t.id}},")
        shop.start().wait()
        shop.erase(2)
        assert "an object lock" in shop.wait(lambda status: status["failed_erasures"])["erasures"][0]["detail"]


@pytest.mark.full
def test_a_rewritten_table_hides_no_hand_over_and_a_reused_id_is_not_withheld(shop):
    shop.start().wait()
    shop.kill()
    shop.sql(leave(2) + "VACUUM FULL orders")
    assert outcomes(shop.start(), 1) == {"residue-found": 1} and notes(shop, 10) == [] and not shop.pauses()
    shop.sql("TRUNCATE orders")
    shop.wait()
    shop.sql("INSERT INTO orders VALUES (2, 5, now(), 'A new order of user 5')")
    shop.wait()
    assert "A new order of user 5" in notes(shop, 5)
