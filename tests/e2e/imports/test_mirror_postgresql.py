"""The commands for which `postgresql` stands in a workload's `volumes`, on real servers with the stock image's conventions."""
import base64
import json
import re
import shutil
import subprocess

import pytest

from holdfast import HANG_SECONDS, ROOT, Holdfast
from mirroring import Shop
from postgres import MISSING, PASSWORD, Postgres
from snapshot_rig import SnapshotTrustee
from test_mirror_restore import await_acknowledgements, await_ready, dump, put_state, save
from workload_rig import Image

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")

DATABASE = {"image": "image.tar", "volumes": {"/db": "database"}}
INIT_SCRIPT = f"""
CREATE ROLE "Shop's owner" SUPERUSER LOGIN PASSWORD '{PASSWORD}'; CREATE ROLE app LOGIN PASSWORD 'first'; CREATE ROLE dropped;
CREATE TABLE notes (line text); INSERT INTO notes VALUES ('seed'); ALTER TABLE notes OWNER TO app; GRANT ALL ON notes TO dropped;
CREATE DATABASE "a=b 'c'" OWNER app TEMPLATE template0 ENCODING LATIN1 LOCALE 'C';
"""
LATER = r"""
DROP OWNED BY dropped; DROP ROLE dropped; ALTER ROLE app PASSWORD 'second'; GRANT pg_monitor TO app;
INSERT INTO notes VALUES ('CREATE ROLE postgres;'), ('-- Holdfast: databases'), ('\.'), (E'é\r\n'), ('SET holdfast.dump = ''complete'';');
SELECT lo_from_bytea(7, '\x00ff');
ALTER SYSTEM SET search_path = public, "odd, name"; ALTER SYSTEM SET max_connections = 37;
ALTER ROLE app IN DATABASE postgres SET work_mem = '7MB'; ALTER DATABASE postgres SET default_transaction_read_only = on;
\c -reuse-previous=on "dbname='a=b \'c\''"
CREATE TABLE names AS SELECT 'Zoë';
"""


@pytest.fixture(scope="module")
def trustee(tmp_path_factory):
    with SnapshotTrustee(tmp_path_factory.mktemp("postgresql")) as one:
        Image().save(one.folder / "image.tar")
        yield one


def signed_volume(trustee, how, **containers):
    assert "commands for PostgreSQL" in trustee.submit(containers=containers, volumes={"database": how}).stdout
    envelope = json.loads((trustee.folder / "site.statement").read_text())
    return json.loads(base64.b64decode(envelope["payload"]))["predicate"]["volumes"][0]


def test_the_word_finds_its_container_or_says_what_to_write(trustee):
    assert signed_volume(trustee, "postgresql", chown=DATABASE | {"restart": "on-failure"}, db=DATABASE)["container"] == "db"
    volume = signed_volume(trustee, {"save": "postgresql", "container": "b", "needs": ["a"], "timeout": 9}, a=DATABASE, b=DATABASE)
    assert (volume["container"], volume["needs"], volume["timeout_s"]) == ("b", ["a"], 9)
    for volumes, advice in (({"database": "postgresql"}, "container: NAME"), ({"other": "postgresql"}, "no container"),
                            ({"database": "postgres"}, "'postgresql'"),
                            ({"database": {"save": "postgresql", "container": "a", "restore": ["psql"]}}, "remove 'restore'")):
        done = trustee.submit(check=False, containers={"a": DATABASE, "b": DATABASE}, volumes=volumes)
        assert done.returncode == 2 and advice in done.stderr


def contents(server):
    text = subprocess.check_output([server.programs / "pg_dumpall", "--clean", "-h", server.folder, "-p", str(server.port), "-U", "postgres"])
    return re.sub(rb"(?m)^\\(un)?restrict .*", b"", text), server.sql(
        "SHOW wal_level; SHOW max_slot_wal_keep_size; SHOW search_path; SHOW max_connections")


def test_databases_roles_and_settings_come_back_and_the_mirror_becomes_ready(tmp_path):
    scripts = dict(re.findall(r'kPostgres(\w+) = R"sh\((.*?)\)sh"', (ROOT / "src/workload/databases/postgres.cc").read_text(), re.S))
    (tmp_path / "user").write_text("Shop's owner\n")
    (tmp_path / "password").write_text(PASSWORD)
    (tmp_path / "cat").symlink_to(shutil.which("cat"))

    def execute(step, server, data=b"", shell="/bin/busybox", error=None):
        variables = {"PATH": f"{server.programs}:{tmp_path}", "PGPORT": str(server.port), "POSTGRES_USER_FILE": tmp_path / "user",
                     "POSTGRES_PASSWORD_FILE": tmp_path / "password"}
        command = ["sh", "-c", scripts["Connect"] + scripts.get(step.title(), ""), "sh", "", ""]
        done = subprocess.run(command, executable=shell, input=data, env=variables, capture_output=True, timeout=HANG_SECONDS)
        assert (done.returncode != 0 and error in done.stderr.decode()) if error else done.returncode == 0, done.stderr
        return done.stdout

    with (Postgres("wal_level = logical\nmax_slot_wal_keep_size = 10GB") as old, Postgres("listen_addresses = ''") as new,
          Shop(old, Holdfast(tmp_path)) as shop):
        old.sql(INIT_SCRIPT + LATER)
        old.stop()
        old.start()
        shop.start().wait()
        expected, saved, state = contents(old), execute("save", old), save(shop)
        shop.erase(3)
        await_acknowledgements(shop)
        shop.kill()
        shop.sql("""ALTER DATABASE "a=b 'c'" ALLOW_CONNECTIONS false""")
        execute("save", old, shell="/bin/sh", error="not currently accepting")

        execute("wait", new, error="no response")
        new.sql(INIT_SCRIPT + "ALTER SYSTEM SET listen_addresses = '127.0.0.1'")
        new.stop()
        new.start()
        execute("wait", new)
        execute("restore", new, dump(shop).encode(), error="not saved by 'postgresql'")
        execute("restore", new, saved)
        new.sql("ALTER SYSTEM SET listen_addresses = '127.0.0.1'", shop.database)
        new.stop()
        new.start()
        assert contents(new) == expected
        shop.edit(f":{old.port}/", f":{new.port}/")
        shop.postgres = new
        put_state(shop, state)
        await_ready(shop.start())
        assert len(shop.users()) == 9

        execute("restore", old, saved[:saved.index(b"\nseed\n") + 6], "/bin/sh", "the dump is incomplete")
        old.sql("SET default_transaction_read_only = off; DROP DATABASE holdfast_restore")
        execute("restore", old, saved.replace(b"CREATE TABLE", b"CREATE FABLE", 1), "/bin/sh", "syntax error")
