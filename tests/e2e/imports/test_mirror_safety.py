"""The mirror removes nobody by accident, and the app works as it does without the mirror."""
import contextlib
import json
import re
import signal
import subprocess
import sys

import pytest

from holdfast import Holdfast, run
from mirroring import ERASE, SETTINGS, Shop, app_endpoint
from postgres import MISSING, PASSWORD, Postgres

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")

TEAM = """
CREATE TABLE teams (id int PRIMARY KEY, owner int REFERENCES users ON DELETE CASCADE); INSERT INTO teams VALUES (1, 1);
ALTER TABLE users ADD team int REFERENCES teams ON DELETE CASCADE, ADD login text;
UPDATE users SET team = CASE WHEN id IN (2, 3) THEN 1 END, login = 'a b/' || id;
"""


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        yield one


@contextlib.contextmanager
def transaction(shop, statement):
    with subprocess.Popen(shop.postgres.psql(shop.database), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
        print(f"BEGIN; {statement}; SELECT 1;", file=session.stdin, flush=True)
        session.stdout.readline()
        yield
        session.communicate("COMMIT;")


def preview(shop, subject, *options):
    return run("mirror", "preview", subject, shop.mapping, *options, check=False)


def exit_code(shop):
    return run("mirror", "status", shop.mapping, check=False).returncode


def test_the_preview_names_rows_and_owners_and_the_guard_rolls_back(shop):
    shop.sql(TEAM + "ALTER TABLE users ADD FOREIGN KEY (friend) REFERENCES users ON DELETE SET NULL;"
             "ALTER TABLE lines ADD FOREIGN KEY (order_id) REFERENCES orders ON DELETE CASCADE")
    shown = json.loads(preview(shop, 5, "--json").stdout)
    assert [tuple(row.values()) for row in shown["rows"]] == [
        ("public.users", "deleted", 1, "5", "", "5"), ("public.users", "changed", 1, "6", "friend", "6"),
        ("public.orders", "deleted", 1, "5", "", "5"), ("public.lines", "deleted", 1, "5", "", "5:tea:0")]
    assert (shown["obstacle"], shown["remaining"]) == ("", {})
    refused = preview(shop, 1)
    assert refused.returncode == 1 and "2 other people" in refused.stdout and "deleted  1 row of ANOTHER PERSON (3)" in refused.stdout
    assert "public.teams\n  deleted  1 row of an unknown owner" in refused.stdout
    assert all("no table of people has this id" in preview(shop, unknown).stderr for unknown in (99, "x'"))
    assert len(shop.users()) == 10

    shop.start().wait()
    shop.erase(1, 5)
    shop.wait(lambda status: ["2 other people" in each["detail"] for each in status["erasures"]] == [True])
    assert shop.users() == [1, 2, 3, 4, 6, 7, 8, 9, 10] and shop.read(2) != 404 and exit_code(shop) == 1
    shop.sql("UPDATE users SET team = NULL")
    shop.settle()
    assert shop.users()[0] == 2


def test_the_guard_sees_a_deferred_soft_delete_behind_an_added_row(shop):
    shop.sql("""CREATE FUNCTION close_friend() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
                  'BEGIN UPDATE users SET gone = true WHERE id = OLD.friend; INSERT INTO users VALUES (0); RETURN NULL; END';
                CREATE CONSTRAINT TRIGGER close AFTER DELETE ON users INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION close_friend();
                CREATE TABLE invoices (payer int REFERENCES users ON DELETE RESTRICT); INSERT INTO invoices VALUES (4)""")
    assert "invoices_payer_fkey of public.invoices" in preview(shop, 4).stdout
    shop.start().wait()
    shop.erase(1)
    shop.wait(lambda status: "1 other person" in str(status["erasures"]))
    assert shop.sql("SELECT count(*), count(gone) FROM users") == "10|0"


def test_a_shared_transaction_defers_constraints_for_everybody_and_guards_their_triggers(shop):
    shop.sql("""CREATE TABLE keys (owner int REFERENCES users DEFERRABLE INITIALLY DEFERRED); INSERT INTO keys SELECT id FROM users;
                GRANT SELECT, DELETE ON keys TO mirror;
                CREATE FUNCTION hide() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE users SET gone = OLD.id = 5 WHERE id = 9; RETURN NULL; END';
                CREATE CONSTRAINT TRIGGER hide AFTER DELETE ON users INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION hide()""")
    shop.edit("'DELETE FROM users WHERE id = $1'", "'DELETE FROM users WHERE id = $1', 'DELETE FROM keys WHERE owner = $1'")
    shop.start().wait()
    shop.kill()
    shop.erase(3, 4, 5)
    shop.start().wait(lambda status: ["1 other person" in each["detail"] for each in status["erasures"]] == [True])
    assert shop.sql("SELECT id FROM users WHERE id IN (3, 4, 5, 9) AND gone IS NOT TRUE ORDER BY 1").split() == ["5", "9"]


def test_a_call_by_name_reads_its_token_each_time_and_bystanders_wait(shop, tmp_path):
    def delete(request):
        calls.append((request.path, request.headers["Authorization"]))
        shop.sql(f"DELETE FROM follows; DELETE FROM lines WHERE order_id = {request.path[-1]}; DELETE FROM users WHERE id = {request.path[-1]}")
        return 204

    calls, token = [], tmp_path / "token"
    shop.sql(TEAM)
    with app_endpoint(delete) as url:
        shop.edit(ERASE, f"{{url: '{url}/users/{{nick}}', method: DELETE, token-file: {token}}}")
        assert "t.nick does not exist" in shop.server.cli("mirror", "run", shop.mapping, check=False).stderr
        shop.edit("{nick}", "{login}")
        assert "cannot predict" in preview(shop, 1).stdout
        shop.start().wait()
        for subject, secret in ((5, "first"), (1, "\ufeffsecond\r\n")):
            token.write_text(secret)
            shop.erase(subject)
            shop.wait(lambda _: shop.notices() == 0)
    assert calls == [("/users/a%20b%2F5", "Bearer first"), ("/users/a%20b%2F1", "Bearer second")]
    shop.sql("DELETE FROM users WHERE id = 4")
    assert shop.pauses() == {"bystanders": 2} and shop.read(2)["lines"] == [{"amount": 2}] and shop.read(4) == 404
    shop.confirm("bystanders", 2)
    shop.settle()
    assert shop.read(2) == 404


def test_a_program_gets_its_arguments_without_a_shell(shop, tmp_path):
    script = "import sys; open(sys.argv[1], 'a').write(repr(sys.argv[2:])); print(sys.argv, file=sys.stderr)"
    shop.sql("UPDATE users SET about = CASE id WHEN 4 THEN '$(secret); \"x\"' WHEN 5 THEN '--all' ELSE 'same' END")
    shop.edit(ERASE, json.dumps({"program": [sys.executable, "-c", script, str(tmp_path / "called"), "{about}"]}))
    shop.start().wait()
    shop.erase(4, 5, 6)
    status = shop.wait(lambda status: status["failed_erasures"] == 2)
    assert "for an option" in str(status["erasures"]) and "do not tell this person from another" in str(status["erasures"])
    assert (tmp_path / "called").read_text() == repr(['$(secret); "x"']) and "secret" not in shop.log.read_text()


def test_people_who_leave_a_view_wait_but_soft_deletes_do_not(shop):
    shop.sql("CREATE VIEW members AS TABLE users; GRANT SELECT ON members TO mirror")
    shop.edit("table: users", "table: members")
    shop.start().wait()
    shop.sql("CREATE OR REPLACE VIEW members AS SELECT * FROM users WHERE id <> 9; UPDATE users SET gone = true WHERE id = 4")
    assert shop.pauses() == {"missing-people": 1} and shop.read(9)["users"] and shop.read(4) == 404
    shop.sql("CREATE OR REPLACE VIEW members AS TABLE users")
    shop.settle()


def test_a_copy_gives_way_to_a_migration_and_resumes(shop):
    shop.sql("""INSERT INTO lines SELECT 1 + n % 10, n, n FROM generate_series(1, 2000) n; CREATE TABLE pace AS SELECT 600 AS seconds;
                CREATE FUNCTION slowly(n int) RETURNS int LANGUAGE sql SECURITY DEFINER AS
                  'SELECT n FROM pace, pg_sleep(CASE n WHEN 1507 THEN seconds END)'""")
    shop.edit("t.amount::int", "slowly(t.amount::int)")
    shop.start()
    shop.server.wait_for(lambda: shop.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
    assert exit_code(shop) == 1
    shop.sql("SET lock_timeout = '20s'; UPDATE pace SET seconds = 0; DELETE FROM lines WHERE order_id = 1;"
             "BEGIN; ALTER TABLE users ADD nick text; ALTER TABLE lines ADD note text; COMMIT")
    shop.settle()
    assert 0 < int(re.findall(r"lines: (\d+) rows read", shop.log.read_text().split("resuming the copy of lines")[1])[0]) < 1000


def test_postgres_stops_and_commits_while_the_vault_hangs(shop, postgres):
    @contextlib.contextmanager
    def hanging_vault():
        shop.settle()
        shop.server.process.send_signal(signal.SIGSTOP)
        try:
            shop.sql("UPDATE users SET about = random()")
            yield
        finally:
            shop.server.process.send_signal(signal.SIGCONT)

    shop.start()
    with hanging_vault():
        postgres.process.send_signal(signal.SIGINT)
        postgres.process.wait(20)
        postgres.start()
    try:
        with hanging_vault():
            postgres.sql("ALTER SYSTEM SET synchronous_standby_names = 'FIRST 1 (a, \"HoldFast\")'; SELECT pg_reload_conf()")
            shop.server.wait_for(lambda: not postgres.sql("SELECT 1 FROM pg_stat_replication"))
        shop.wait(lambda status: "synchronous_standby_names" in str(status["problems"]))
    finally:
        postgres.sql("ALTER SYSTEM RESET synchronous_standby_names; SELECT pg_reload_conf()")
    shop.settle()


def test_a_second_start_waits_for_the_slot_of_the_first(shop):
    with transaction(shop, "UPDATE users SET about = 'batch'"):
        shop.start()
        shop.server.wait_for(lambda: shop.sql("SELECT 1 FROM pg_replication_slots"))
        shop.kill()
        shop.start()
        shop.server.wait_for(lambda: shop.log.read_text().count("creating the replication slot") == 2)
    shop.settle()


def test_the_printed_statements_fit_rds_and_leave_fragile_identities_unpublished(shop):
    shop.sql(f"""DROP PUBLICATION {shop.database}; CREATE ROLE managed LOGIN PASSWORD '{PASSWORD}'; CREATE ROLE rds_replication;
                 ALTER TABLE users ADD words text GENERATED ALWAYS AS (lower(about)) STORED, REPLICA IDENTITY FULL;
                 ALTER TABLE lines DROP CONSTRAINT lines_pkey, ADD UNIQUE (order_id, name, region), REPLICA IDENTITY FULL;
                 ALTER TABLE lines_0 REPLICA IDENTITY FULL; ALTER TABLE lines_1 REPLICA IDENTITY FULL""")
    shop.edit("//mirror:", "//managed:")
    printed = shop.server.cli("mirror", "run", shop.mapping, check=False).stderr
    assert "GRANT rds_replication TO managed;" in printed and "ALTER ROLE" not in printed
    shop.sql("".join(line + "\n" for line in printed.splitlines() if line.startswith(("ALTER", "CREATE", "GRANT"))))
    shop.sql("""DROP ROLE rds_replication; ALTER ROLE managed REPLICATION; CREATE TABLE lines_2 PARTITION OF lines FOR VALUES IN (2);
                UPDATE lines SET amount = 7; UPDATE users SET about = 'works'""")
    assert "a new partition would have no replica identity" in str(shop.start().settle()["warnings"])
    shop.sql("ALTER TABLE follows ADD total int GENERATED ALWAYS AS (follower + followed) STORED; UPDATE follows SET followed = followed")
    # A key that changed before the rewritten table was compared would rightly pause as a missing row.
    shop.settle()
    shop.sql("UPDATE follows SET followed = 3")
    shop.settle()


def test_status_names_a_renamed_column_and_a_new_personal_table(shop):
    shop.start().wait()
    shop.sql("CREATE TABLE colours (id int, name text); CREATE TABLE notes (who int REFERENCES users); CREATE TABLE leads (email text)")
    assert [text.split()[3] for text in shop.wait()["attention"]] == ["public.leads", "public.notes"] and exit_code(shop) == 1
    shop.sql("ALTER TABLE users RENAME email TO address; UPDATE users SET address = 'new@example.org' WHERE id = 1")
    shop.wait(lambda status: "email has lost its column" in str(status["problems"]))
    assert exit_code(shop) == 3 and ("users", "1", ["email"]) in shop.differences()
    shop.kill()
    shop.edit("collections:\n  users:\n", "ignore-tables: [leads, public.notes]\ncollections:\n  users:\n    fields: {email: t.address}\n")
    shop.start().settle()
    assert exit_code(shop) == 0 and shop.read(1)["users"]["email"] == "new@example.org"


def test_new_partitions_are_read_alone_and_bad_bytes_elsewhere_stop_nothing(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path), "ENCODING SQL_ASCII LOCALE 'C' TEMPLATE template0") as shop:
        shop.sql("ALTER TABLE users ADD legacy text")
        shop.start().wait()
        shop.sql(r"""UPDATE users SET legacy = E'\xe9', about = 'Zoë'; CREATE TABLE lines_2 PARTITION OF lines FOR VALUES IN (2);
                     CREATE TABLE lines_3 (LIKE lines); INSERT INTO lines_3 VALUES (1, 'thé', 30, 3);
                     ALTER TABLE lines ATTACH PARTITION lines_3 FOR VALUES IN (3); INSERT INTO lines VALUES (1, 'café', 20, 2)""")
        shop.settle()
        assert len(shop.read(1)["lines"]) == 3 and shop.log.read_text().count("copying lines") == 1
        shop.sql("ALTER TABLE lines DETACH PARTITION lines_3")
        assert shop.pauses() == {"missing-rows": 1}
