"""`mirror: FILE` and `holdfast dev` beside a real MariaDB, or with HOLDFAST_MYSQL a MySQL."""
import json
import shlex
import subprocess

import pytest

import mariadb_image
from holdfast import run
from mariadb import CLIENT, MariaDB
from snapshot_rig import Machine, SnapshotTrustee, put, service
from test_confined_mirror import avatars, edit, execute
from test_dev_app import AGREEMENT, DevApp
from test_mysql_snapshots import ACCOUNT, sql
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = [needs_root, pytest.mark.full]
TABLES = """CREATE TABLE users (id serial PRIMARY KEY, email varchar(99) UNIQUE, password text, avatar text, is_admin bool DEFAULT false);
CREATE TABLE posts (id serial PRIMARY KEY, user_id bigint unsigned, body text, FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE);
""" + "".join(f"INSERT INTO users VALUES ({n}, 'u{n}@example.org', 'hash', '{n}.png', {n} = 4); INSERT INTO posts VALUES ({n}, {n}, 'Hello');"
              for n in range(1, 5))
SECRETS = {"secrets/root": "t7/Kq made$up\n", "secrets/app": "made-up-4711"}
CONTAINERS = {"web": service("httpd -p 8000 -h /www", user="app", volumes={"/www": "uploads"}),
              "db": {"image": "db", "environment": {**ACCOUNT, "MYSQL_ROOT_PASSWORD_FILE": "/run/secrets/root"},
                     "files": {"/run/secrets/root": {"secret": "root"}}, "volumes": {"/var/lib/mysql": "database"}}}
APP = {"network": "bridge", "ports": {"web": "web"}, "volumes": {"uploads": "files", "database": "mysql"}, "containers": CONTAINERS}


@pytest.fixture
def folder(tmp_path):
    Image().save(tmp_path / "web.tar")
    mariadb_image.write_image(tmp_path / "db")
    put(tmp_path, SECRETS)
    return tmp_path


def draft(trustee):
    agreement, mapping = trustee.folder / "agreement.yaml", trustee.folder / "mirror.yaml"
    agreement.write_text(trustee.agreement(2))
    put(trustee.folder, {"workload.yaml": json.dumps({"workload": "site", "version": 1, **APP})})
    with MariaDB() as server:
        server.sql("CREATE DATABASE shop; USE shop; " + TABLES)
        run("agreement", "new", server.url("shop"), "--into", agreement, "--timezone", "Europe/Berlin")
    trustee.adopt(2, edit=lambda _: agreement.read_text())
    edit(mapping, "# stores:\n#   uploads: {folder: /path/to/uploads}", "stores:\n  uploads: {folder: /www}")
    edit(mapping, "# files:\n    #", "files:\n    ")
    assert 'source: "mysql://db/shop"' in mapping.read_text()


def test_erasures_pass_both_ways_and_survive_a_restart_and_a_restore(folder):
    def is_erased(person):
        return b"example.org" not in trustee.client("oracle").call("GET", f"/v1/subjects/{person}/export").body

    with SnapshotTrustee(folder) as trustee:
        draft(trustee)
        trustee.release(mirror="mirror.yaml", **APP)
        images = [word for name in ("web.tar", "db") for word in ("--image", folder / name)]
        one = Machine(trustee, "one", (*images, "--secrets", folder / "secrets")).says("starting site").says("web: up")
        put(one.volumes / "uploads", {f"{number}.png": "" for number in range(1, 5)})
        sql(one, TABLES)
        one.says("following mysql://")
        execute(one, "mirror", "holdfast", "mirror", "status", "--wait")
        assert "8 rows compared: no difference" in execute(one, "mirror", "holdfast", "mirror", "compare") and not is_erased(4)
        sql(one, "DELETE FROM users WHERE id = 4")
        wait_until(lambda: is_erased(4) and avatars(one) == ["1", "2", "3"], one.logged)
        snapshot = trustee.snapshot()
        assert snapshot and "is proven" in trustee.test().stdout, one.printed() + one.logged()
        assert one.stop() == 0
        trustee.client("oracle").call("DELETE", "/v1/subjects/2")
        one = Machine(trustee, "one", ("--secrets", folder / "secrets")).says("starting site")
        wait_until(lambda: avatars(one) == ["1", "3"], one.logged)
        assert sql(one, "SELECT user_id FROM posts") == ["1", "3"] and not is_erased(3)
        sql(one, "ALTER TABLE users RENAME COLUMN avatar TO picture")
        assert trustee.snapshot() and "is proven" not in trustee.test().stdout, one.printed() + one.logged()
        assert one.says("the collection users does not fit the schema").stop() == 0
        two = Machine(trustee, "two", ("--restore", snapshot)).says("restored/").says("starting site").says("ready for connections")
        two.says("waiting until").says("port 'web' is open again")
        assert sql(two, "SELECT id FROM users ORDER BY 1") == avatars(two) == ["1", "3"]
        Site.assert_good(trustee)


def test_dev_prints_what_drafts_the_mirror_and_gives_rights_by_ticket(folder):
    def follow(line):
        return run(*shlex.split(line.partition("sudo ")[2] or line[line.index("holdfast "):])[1:], cwd=folder, input="").stdout

    def query(text):
        port, password = url.split(":")[2].split("/")[0], SECRETS["secrets/root"].strip()
        return subprocess.run([CLIENT, "--no-defaults", "-h127.0.0.1", f"-P{port}", "-uroot", f"-p{password}", "-Ne", text, "shop"],
                              check=True, capture_output=True, text=True).stdout.split()

    workload, agreement = folder / "workload.yaml", folder / "agreement.yaml"
    workload.write_text(json.dumps({"workload": "site", "version": 1, **APP}))
    agreement.write_text(AGREEMENT)
    with DevApp(folder, "workload.yaml", "--secrets", "secrets") as dev:
        url, command = dev.line("database db").split()[2], dev.line("to mirror it")
        dev.line("ready: site version 1")
        query(TABLES)
        follow(command.partition(" --observe")[0] + " --erase users.avatar=unrelated")
        dev.line("My data  ")
        agreement.write_text(agreement.read_text().replace("# staff: ", "staff: "))
        workload.write_text(json.dumps({"workload": "site", "version": 1, "mirror": {"mapping": "mirror.yaml", "user": "1000"}, **APP}))
        ask = dev.line("--account ID")
        query("CREATE TABLE mails SELECT 'To: u4@example.org' AS header")
        assert "shop.mails.header" in dev.line("an erasure of account 4 would leave")
        assert "coverage of db: 2 tables mapped, 1 possibly personal (mails)" in dev.log.read_text()
        wait_until(lambda: not query("SELECT id FROM users WHERE is_admin"), dev.log.read_text)
        assert "the account is an administrator until" in follow(ask.removesuffix("ID") + "3")
        assert query("SELECT id FROM users WHERE is_admin") == ["3"] and "made$up" not in dev.log.read_text()
