"""The conformance suite: what the mirror does alike with PostgreSQL, a polled MySQL, and one with a binary log."""
import json
import os
import random
import re
import subprocess
import time

import pytest

import mariadb
import postgres
from engine_shops import open_engine
from holdfast import Holdfast, run
from mirroring import app_endpoint, with_shop
from test_mirror_outcomes import outcome_after
from test_mirror_restore import await_acknowledgements, await_ready, put_state, save
from test_mirror_rights import AdministeredShop

MISSING = postgres.MISSING or mariadb.MISSING
pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


# Other files cover PostgreSQL and the binary log in the shorter run.
@pytest.fixture(scope="module", params=[pytest.param("postgres", marks=pytest.mark.full), "mysql",
                                        pytest.param("mysql-log", marks=[] if mariadb.MYSQL else pytest.mark.full)])
def engine(request):
    with open_engine(request.param) as one:
        yield one


@pytest.fixture
def shop(engine, tmp_path):
    with engine[0](engine[1], Holdfast(tmp_path)) as one:
        yield one


def on_disk(shop):
    return b"".join(path.read_bytes() for path in [*shop.state.glob("state.db*"), shop.log])


def test_changes_arrive_through_joins_keys_and_cascades(shop):
    shop.sql("UPDATE users SET about = repeat('Zoë \"東\" 🌷,', 1000) WHERE id = 3")
    shop.start().settle()
    assert shop.read(1) == {"users": {"email": "u1@example.org", "friend": "10"}, "orders": [{"at": "2026-03-01T12:00:00.000Z"}],
                            "lines": [{"amount": 1}], "follows": [{"followed": "2"}]}
    pseudonym = shop.pseudonym(6)
    shop.sql("""UPDATE users SET email = 'U1@example.org' WHERE id = 1; UPDATE users SET id = 30 WHERE id = 3;
                UPDATE orders SET buyer = 5 WHERE id = 4; UPDATE "lines" SET name = 'it''s\t"é"' WHERE order_id = 5;
                INSERT INTO follows VALUES (1, 20), (20, 1);
                BEGIN; DELETE FROM users WHERE id = 6; INSERT INTO users (id, email) VALUES (6, 'again@example.org'); COMMIT""")
    assert shop.settle()["rows_without_person"] == 2
    assert shop.read(30)["users"]["about"] == 'Zoë "東" 🌷,' * 1000
    assert (shop.read(3), shop.read(20), shop.read(4)["lines"], len(shop.read(5)["lines"])) == (404, 404, [], 2)
    assert (shop.pseudonym(6), shop.read(6)["orders"]) == (pseudonym, [])
    shop.kill()
    shop.sql("INSERT INTO users (id) VALUES (20); UPDATE users SET gone = true WHERE id = 2; DELETE FROM users WHERE id = 7")
    shop.start().settle()
    assert shop.read(1)["follows"] == [{"followed": "20"}] and (shop.read(2), shop.read(7)) == (404, 404)
    assert not re.search(f"example.org|Zoë|{postgres.PASSWORD}".encode(), on_disk(shop))


def test_a_deleted_row_that_returns_unchanged_while_the_mirror_is_stopped_arrives(shop):
    shop.start().settle()
    shop.sql("DELETE FROM follows WHERE follower = 1")
    # A wait for the status would start a poll, but the binary log alone must report this deletion.
    shop.server.wait_for(lambda: shop.read(1)["follows"] == [])
    shop.kill()
    shop.sql("INSERT INTO follows VALUES (1, 2)")
    shop.start().settle()
    assert shop.read(1)["follows"] == [{"followed": "2"}]


def test_a_bad_row_is_listed_without_its_value_and_stops_nothing(shop):
    shop.start().wait()
    shop.sql("""UPDATE "lines" SET amount = CASE order_id WHEN 2 THEN '12 secrets' ELSE '7' END""")
    status = shop.wait(lambda status: status["rejected_rows"] == 1)
    assert status["rejected"][0]["key"] == "2,tea" and "secrets" not in json.dumps(status)
    assert [shop.read(n)["lines"] for n in (1, 2, 3)] == [[{"amount": 7}], [{"amount": 2}], [{"amount": 7}]]
    assert shop.differences() == [("lines", "2", "differs")]
    shop.sql("""UPDATE "lines" SET amount = '12' WHERE order_id = 2""")
    shop.settle()


def test_an_erasure_reaches_the_app_and_its_files_and_is_checked(shop, tmp_path):
    (uploads := tmp_path / "uploads").mkdir()
    for name in ("1.png", "new.png", "shared.png"):
        (uploads / name).write_text(name)
    shop.sql("UPDATE users SET friend = NULL, avatar = CASE WHEN id = 1 THEN '1.png' ELSE 'shared.png' END")
    shop.edit("collections:", f"stores: {{disk: {{folder: {uploads}}}}}\ncollections:")
    shop.edit("    people:", "    files: {face: {store: disk, path: t.avatar}}\n    people:")
    shop.start().wait()
    shop.sql("UPDATE users SET avatar = 'new.png' WHERE id = 1")
    shop.erase(1, 2)
    shop.server.wait_for(lambda: shop.notices() == 0)
    assert shop.settle()["outcomes"] == {"checked": 2} and [each.name for each in uploads.iterdir()] == ["shared.png"]
    assert shop.sql('SELECT min(id), (SELECT min(order_id) FROM "lines"), (SELECT count(*) FROM follows) FROM users') == "3|3|0"
    shop.sql("INSERT INTO users (id, email) VALUES (1, 'stale@example.org')")
    assert shop.pauses() == {"returned": 1} and shop.read(1) == 404


def test_listed_files_are_removed_unless_somebody_else_names_them(shop, tmp_path):
    def php(value):
        if isinstance(value, str):
            return f's:{len(value.encode())}:"{value}";'
        return f"a:{len(value)}:{{{''.join(php(key) + php(each) for key, each in value.items())}}}"

    def set_list(person, *names, write=php, **more):
        text = write({"sizes": {str(n): {"file": name} for n, name in enumerate(names)}, **more})
        shop.sql(f"UPDATE users SET about = '{text}' WHERE id = {person}")

    staying = {"2.png", "listed.png", "damaged.png", "unmapped.png", "moved.png"}
    (folder := tmp_path / "uploads/a||b").mkdir(parents=True)
    for name in (*staying, "1.png", "old.png", "brief.png", "é.png"):
        (folder / name).write_text(name)
    shop.sql("""UPDATE users SET friend = NULL, avatar = CONCAT('a||b/', id, '.png'); DELETE FROM "lines";
                ALTER TABLE orders ADD scans text; UPDATE orders SET scans = '["a||b/moved.png"]' WHERE id = 5""")
    set_list(1, "old.png")
    set_list(2, "./listed.png", write=json.dumps)
    set_list(3, "damaged.png", write=lambda value: php(value)[:-1])
    set_list(4, "../a||b/unmapped.png")
    shop.edit("collections:", f"stores: {{disk: {{folder: {folder.parent}}}}}\ncollections:")
    shop.edit("    people:", "    files:\n      face: {store: disk, path: t.avatar}\n"
                             "      sizes: {store: disk, list: t.about, names: sizes.*.file, relative-to: t.avatar}\n    people:")
    shop.edit("subject: t.buyer,", "subject: t.buyer, files: {scans: {store: disk, list: t.scans}},")
    shop.start().wait()
    set_list(1, "brief.png")
    if shop.schema != "public":  # Only PostgreSQL's stream has every version of a row.
        shop.wait()
    set_list(1, "é.png", "2.png", "listed.png", "damaged.png", caption=php({"file": "unmapped.png"}))
    shown = json.loads(run("mirror", "preview", 1, shop.mapping, "--json").stdout)["files"]["disk"]
    assert (shown["removed"], len(shown["needed"])) == (["a||b/1.png", "a||b/é.png"], 3)
    shop.erase(1)
    shop.wait(lambda status: status["outcomes"] == {"checked": 1})
    assert outcome_after(shop, "BEGIN; UPDATE orders SET buyer = 10 WHERE id = 5; DELETE FROM users WHERE id = 5; COMMIT") == "residue-found"
    shop.erase(3)
    shop.wait(lambda status: "neither JSON nor" in str(status["erasures"]))
    shop.erase(4)
    shop.wait(lambda status: "'..' segment" in str(status["erasures"]))
    assert {each.name for each in folder.iterdir()} == staying


def test_an_endpoint_erases_and_the_clean_up_follows(shop):
    def erase(request):
        shop.sql(f"UPDATE users SET gone = true WHERE email = '{request.path[1:].replace('%40', '@')}'")
        return 204

    with app_endpoint(erase) as url:
        shop.edit("      erase:\n        sql:", f"      erase: {{url: '{url}/{{email}}'}}\n      clean-up:")
        shop.start().wait()
        shop.erase(4)
        await_acknowledgements(shop)
    assert 4 not in shop.users() and len(shop.users()) == 9


def test_residue_and_moved_rows_lower_the_outcome(shop):
    shop.sql("""UPDATE users SET friend = NULL; DELETE FROM follows; DELETE FROM "lines";
                CREATE TABLE mails (id int PRIMARY KEY, body text); CREATE TABLE visits (user_id int, author_id int);
                INSERT INTO mails VALUES (1, 'To: U1@Example.org'); INSERT INTO visits VALUES (2, 3)""")
    shop.edit("ignore-tables: [", "ignore-tables: [mails, ")
    shop.start().wait()
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in range(1, 4)] == [
        "residue-found", "residue-found", "partly-checked"]
    assert f"{shop.schema}.visits.author_id may have their name or id" in shop.wait()["gaps"]
    assert outcome_after(shop, "DROP TABLE visits; DELETE FROM users WHERE id = 4") == "checked"
    shop.sql("BEGIN; UPDATE orders SET buyer = 10 WHERE buyer = 5; DELETE FROM users WHERE id = 5; COMMIT; CREATE TABLE notes (user_id int)")
    status = shop.wait(lambda status: "orders" in str(status["erasures"]))
    assert len(shop.read(10)["orders"]) == 1 and f"the new table {shop.schema}.notes seems personal" in str(status["attention"])


def test_the_preview_names_rows_and_owners_and_the_guard_rolls_back(shop):
    shop.sql("""UPDATE users SET friend = CASE id WHEN 6 THEN 5 END;
                ALTER TABLE users ADD FOREIGN KEY (friend) REFERENCES users (id) ON DELETE SET NULL;
                ALTER TABLE users ADD boss int, ADD FOREIGN KEY (boss) REFERENCES users (id) ON DELETE CASCADE;
                UPDATE users SET boss = 1 WHERE id = 3""")
    shown = json.loads(run("mirror", "preview", 5, shop.mapping, "--json").stdout)
    assert sorted((row.pop("table").partition(".")[2], *row.values()) for row in shown["rows"]) == [
        ("lines", "deleted", 1, "5", "", "5:tea"), ("orders", "deleted", 1, "5", "", "5"),
        ("users", "changed", 1, "6", "friend", "6"), ("users", "deleted", 1, "5", "", "5")]
    refused = run("mirror", "preview", 1, shop.mapping, check=False)
    assert refused.returncode == 1 and "1 other person" in refused.stdout and "deleted  1 row of ANOTHER PERSON (3)" in refused.stdout
    assert all("no table of people has this id" in run("mirror", "preview", each, shop.mapping, check=False).stderr for each in (99, "2abc", "x'"))
    shop.start().wait()
    shop.erase(1, 5)
    shop.wait(lambda status: ["1 other person" in each["detail"] for each in status["erasures"]] == [True])
    assert shop.users() == [1, 2, 3, 4, 6, 7, 8, 9, 10] and shop.sql("SELECT count(*) FROM follows") == "2"


def test_erasures_share_a_census_but_neither_a_failure_nor_each_others_rows(shop):
    """12 would take 3 along, and 13 would take 14 before their own statements. A payment blocks 15. The others change a living person's row."""
    shop.sql(f"""INSERT INTO users (id) VALUES {", ".join(f"({n})" for n in range(11, 31))};
                 ALTER TABLE users ADD boss int, ADD FOREIGN KEY (boss) REFERENCES users (id) ON DELETE CASCADE;
                 UPDATE users SET boss = CASE id WHEN 3 THEN 12 WHEN 14 THEN 13 END, friend = 0, about = 'present';
                 CREATE TABLE payments (payer int, FOREIGN KEY (payer) REFERENCES users (id)); INSERT INTO payments VALUES (15);
                 CREATE TABLE marks AS SELECT id AS mark FROM users WHERE id > 10""")
    shop.edit("erasures-per-hour: 5", "erasures-per-hour: 50")
    shop.edit("        sql:\n", """        sql:
          - UPDATE users SET friend = friend + 1 WHERE id = 1 AND CAST($1 AS CHAR(9)) <> ''
          - DELETE FROM marks WHERE mark IN (SELECT id FROM users WHERE id = $1)
""")
    shop.start().wait()
    shop.kill()
    shop.erase(*range(11, 31))
    status = shop.start().wait(lambda status: status["pending_erasures"] == 2)
    assert shop.users() == [*range(1, 11), 12, 15] and shop.sql("SELECT mark FROM marks ORDER BY 1").split() == ["12", "15"]
    assert shop.sql("SELECT friend FROM users WHERE id = 1") == "18"
    assert sorted("1 other person" in each["detail"] for each in status["erasures"]) == [False, True]


def test_a_list_past_the_limit_is_reported_and_its_row_outlasts_an_erasure(shop, tmp_path):
    (uploads := tmp_path / "uploads").mkdir()
    for name in ("7", "own", "other"):
        (uploads / name).touch()
    shop.sql(f"""UPDATE users SET friend = NULL; UPDATE users SET avatar = '["other"]' WHERE id = 5;
                 UPDATE users SET avatar = '{json.dumps(["7"] * 10_001)}' WHERE id = 3""")
    shop.sql("""UPDATE users SET avatar = '["7", "own"]' WHERE id = 4""")
    shop.edit("collections:", f"stores: {{disk: {{folder: {uploads}}}}}\ncollections:")
    shop.edit("    people:", "    files: {all: {store: disk, list: t.avatar}}\n    people:")
    assert "10,000 names" in shop.start().wait()["rejected"][0]["detail"] and shop.read(3)["users"]["email"]
    shop.erase(3, 4)
    shop.wait(lambda status: status["outcomes"] and "10,000 names" in str(status["erasures"]))
    assert 3 in shop.users() and sorted(os.listdir(uploads)) == ["7", "other"]
    shop.sql("""UPDATE users SET avatar = '["7"]' WHERE id = 3""")
    shop.wait(lambda status: "unchecked" in status["pauses"] and os.listdir(uploads) == ["other"])


def test_a_burst_and_a_truncation_wait_for_confirmation(shop):
    shop.start().wait()
    shop.sql("TRUNCATE follows")
    assert shop.pauses() == {"missing-rows": 2} and shop.read(1)["follows"]
    shop.sql("UPDATE users SET friend = NULL; DELETE FROM users WHERE id > 4")
    assert shop.pauses() == {"missing-rows": 2, "deletions": 6} and shop.read(5) != 404
    shop.confirm("missing-rows", 2), shop.confirm("deletions", 6)
    shop.settle()
    assert (shop.read(5), shop.read(1)["follows"]) == (404, [])


def test_a_reloaded_dump_erases_nobody_and_a_reused_id_joins_nobody(shop):
    shop.start().wait()
    dump, pseudonym = shop.dump(), shop.pseudonym(1)
    shop.sql("INSERT INTO users (email) VALUES ('lost@example.org'), ('former@example.org')")
    shop.wait()
    shop.reload(dump)
    shop.sql("INSERT INTO users (id, email) VALUES (12, 'newcomer@example.org')")
    assert shop.start().pauses() == {"missing-people": 1, "same-people": 1, "other-people": 1}
    assert (shop.pseudonym(1), shop.read(11), shop.read(12)) == (pseudonym, 403, 403)


def test_a_restore_repeats_the_erasures_since_its_snapshot(shop):
    shop.start().wait()
    dump, state = shop.dump(), save(shop)
    shop.erase(3)
    shop.sql("""DELETE FROM "lines" WHERE order_id = 4; DELETE FROM users WHERE id = 4; INSERT INTO users (email) VALUES ('joined@example.org')""")
    await_acknowledgements(shop)
    shop.reload(dump)
    put_state(shop, state)
    await_ready(shop.start())
    assert shop.users() == [1, 2, 5, 6, 7, 8, 9, 10] and (shop.read(3), shop.read(4), shop.read(11)) == (404, 404, 403)
    shop.sql("INSERT INTO users (email) VALUES ('new@example.org')")
    assert shop.users()[-1] == 12 and shop.pauses() == {"missing-people": 1}


def test_migrations_new_versions_restrictions_and_suspensions(shop):
    shop.start().wait()
    shop.sql("ALTER TABLE users ADD city text; UPDATE users SET city = 'Ulm'")
    shop.wait(lambda status: "the new column" in str(status["warnings"]))
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("      about: {",
                                                                   "      city: {type: text, category: user.content.public}\n      about: {")
                      .replace("about: clear", "about: clear, city: clear"))
    shop.settle()
    assert shop.read(1)["users"]["city"] == "Ulm"
    shop.server.cli("restrict", 3)
    shop.server.cli("suspend", "app-us", "--key", shop.server.folder / "treasury.key", profile="treasury")
    shop.sql("UPDATE users SET city = 'Jena'; ALTER TABLE orders RENAME COLUMN at TO paid_at")
    shop.wait(lambda status: "has lost its column" in str(status["problems"]))
    shop.sql("ALTER TABLE orders RENAME COLUMN paid_at TO at")
    shop.erase(3)
    shop.wait(lambda status: not status["problems"] and 3 not in shop.users())


def test_rights_begin_and_end_with_a_ticket(engine, tmp_path):
    with type("Administered", (AdministeredShop, engine[0]), {})(engine[1], Holdfast(tmp_path)) as shop:
        shop.sql("ALTER TABLE users DROP is_admin")
        assert shop.set_up().enforce().administrators() == [7]
        ticket = shop.approve(2)
        shop.await_rights(ticket, "granted")
        shop.sql("UPDATE users SET is_admin = true WHERE id = 3")
        shop.await_administrators(2, 7)
        shop.server.cli("ticket", "end", ticket, profile="mailer")
        shop.await_rights(ticket, "ended")
        assert shop.administrators() == [7] and shop.findings()["staff.unticketed"] == "critical"


def random_statement(chance):
    """Few values, so that a row often returns to what an earlier read has seen."""
    n, other, name = chance.randint(1, 10), chance.randint(1, 10), chance.choice(["tea", "jam"])
    return chance.choice([
        f"UPDATE users SET about = '{name}' WHERE id = {n}", f"UPDATE orders SET buyer = {other} WHERE id = {n}",
        f"DELETE FROM orders WHERE id = {n}",
        f"INSERT INTO orders VALUES ({n}, {other}, NULL)", f"INSERT INTO follows VALUES ({n}, {other})", f"DELETE FROM follows WHERE follower = {n}",
        f"INSERT INTO \"lines\" VALUES ({n}, '{name}', '{other}')", f"DELETE FROM \"lines\" WHERE order_id = {n} AND name = '{name}'"])


def test_random_changes_survive_kills_of_the_mirror_and_the_vault(shop):
    chance = random.Random(int(os.environ.get("HOLDFAST_SEED", "1")))
    shop.edit("erasures-per-hour: 5", "erasures-per-hour: 100000")
    shop.start().wait()
    is_mysql = shop.schema != "public"
    go_on = ["--force", "--init-command=SET sql_mode = 'ANSI_QUOTES'"] if is_mysql else ["--set", "ON_ERROR_STOP=0"]
    for kill in range(1, 1 + (60 if os.environ.get("HOLDFAST_FULL") else 4)):
        shop.sql(f"INSERT INTO users (id, email) VALUES ({1000 + kill}, 'leaver{kill}@example.org')")
        shop.wait()
        pause = "DO SLEEP(0.01)" if is_mysql else "SELECT pg_sleep(0.01)"
        with subprocess.Popen([*shop.client(), *go_on], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              text=True) as app:
            app.stdin.write("".join(f"{random_statement(chance)}; {pause};\n" for _ in range(150)))
            app.stdin.close()
            shop.erase(1000 + kill)
            time.sleep(chance.random() * 1.5)  # This chooses the moment of the kill.
            victim = (shop, shop, shop.server)[kill % 3]
            victim.kill()
            victim.start()
        shop.settle()
    assert shop.users() == list(range(1, 11))
