"""`mirror: FILE` in a workload file, beside Debian's PostgreSQL under an entry point like the stock image's."""
import contextlib
import json
import re
import shlex
import shutil
import subprocess
import sys

import pytest

from disk_image import mounted
from holdfast import ROOT, run
from postgres import Postgres
from snapshot_rig import Machine, SnapshotTrustee, put, service
from workload_rig import Image, Site, needs_root, wait_until

sys.path.append(str(ROOT / "examples/workload"))
import oci_image  # noqa: E402

pytestmark = needs_root
PASSWORD = "t7/Kq@made:up"
TABLES = """CREATE TABLE users (id serial PRIMARY KEY, email text UNIQUE, password text, avatar text, joined timestamp DEFAULT '2026-01-01');
            INSERT INTO users SELECT n, 'u' || n || '@example.org', 'hash', n || '.png' FROM generate_series(1, 4) n"""
ENTRY_POINT = """#!/bin/sh -e
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
[ "$1" != postgres ] || [ -s "$PGDATA/PG_VERSION" ] || {
  echo "$POSTGRES_PASSWORD" >/tmp/password
  initdb --no-sync -U "$POSTGRES_USER" --pwfile /tmp/password -E UTF8
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  printf '%s\\n' "listen_addresses = '*'" "unix_socket_directories = '/tmp'" 'jit = off' >>"$PGDATA/postgresql.conf"
}
exec "$@"
"""
APP = {"network": "bridge", "ports": {"web": "web"}, "volumes": {"uploads": "files", "database": "postgresql"}, "containers": {
    "web": service("httpd -p 8000 -h /www", user="app", volumes={"/www": "uploads"}),
    "db": {"image": "db", "environment": {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": {"secret": "DB_PASSWORD"}},
           "volumes": {"/var/lib/postgresql": "database"}}}}


@pytest.fixture
def trustee(tmp_path):
    Image().save(tmp_path / "web.tar")
    with SnapshotTrustee(tmp_path) as one:
        yield one


def edit(path, old, new):
    assert old in path.read_text(), path.read_text()
    path.write_text(path.read_text().replace(old, new))


def draft(trustee, options=("--erase", "users.avatar=unrelated")):
    agreement = trustee.folder / "agreement.yaml"
    agreement.write_text(trustee.agreement(2))
    put(trustee.folder, {"workload.yaml": json.dumps({"workload": "site", "version": 1, "mirror": "mirror.yaml", **APP})})
    with Postgres() as postgres:
        postgres.sql(TABLES)
        run("agreement", "new", postgres.url("postgres"), "--into", agreement, "--timezone", "Europe/Berlin", *options)
    trustee.adopt(2, edit=lambda _: agreement.read_text())
    return trustee.folder / "mirror.yaml"


def start(trustee):
    folder = trustee.folder
    put(folder, {"entry": ENTRY_POINT, "secrets/DB_PASSWORD": PASSWORD, "secrets/mirror-password": "made-up"})
    (folder / "entry").chmod(0o755)
    layers = [oci_image.package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"]),
              oci_image.file_layer({folder / "entry": "/usr/bin/docker-entrypoint.sh"})]
    oci_image.write_layout(folder / "db", layers, {"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT",
                                                   "Env": ["PGDATA=/var/lib/postgresql/data", "PGHOST=/tmp"]})
    trustee.release(mirror="mirror.yaml", **APP)
    images = [word for name in ("web.tar", "db") for word in ("--image", folder / name)]
    return Machine(trustee, "one", (*images, "--secrets", folder / "secrets")).says("starting site")


def execute(machine, container, *words, **options):
    return run("workload", "exec", "site", container, "--state", machine.state, "--dir", machine.trustee.dir, "--as", "oracle", "--", *words,
               **{"input": "", **options}).stdout


def sql(machine, script):
    return execute(machine, "db", "docker-entrypoint.sh", "psql", "-qAt", "-U", "shop", "postgres", "-c", script).split()


def avatars(machine):
    return sorted(each.stem for each in machine.volumes.glob("uploads/*.png"))


def test_only_the_mapping_is_signed(trustee):
    mapping = draft(trustee)
    Image(Cmd=["postgres"]).save(trustee.folder / "db")
    shown = trustee.submit(mirror="mirror.yaml", **APP).stdout
    assert '| source: "postgres://db/postgres"' in shown and "postgres -c wal_level=logical" in shown and "holdfast mirror save" in shown
    assert shown.startswith("The signers will see the following")
    assert "sha256:" not in shown.split("container mirror")[1].split("volume")[0] and not (trustee.folder / "holdfast-images").exists()
    edit(mapping, "//db/", "//shop:canary@db/")
    refused = trustee.submit(False, mirror="mirror.yaml", **APP)
    assert refused.returncode == 2 and "remove the password" in refused.stderr and "canary" not in refused.stdout + refused.stderr


@pytest.mark.full
def test_a_drafted_mirror_needs_no_sql_and_survives_a_restore_and_its_removal(trustee):
    mapping = draft(trustee, ())
    edit(mapping, "# stores:\n#   uploads: {folder: /path/to/uploads}", "stores:\n  uploads: {folder: /www}")
    edit(mapping, "# files:\n    #", "files:\n    ")
    with mounted(trustee.folder / "state-one", "btrfs", "2G"), contextlib.ExitStack() as cleanup:
        one = start(trustee)
        cleanup.callback(one.stop)
        one.says("[mirror.mapping]")
        put(one.volumes / "uploads", {f"{number}.png": "" for number in range(1, 5)})
        sql(one, TABLES)
        one.says("following postgres://")
        execute(one, "mirror", "holdfast", "mirror", "status", "--wait")
        assert "4 rows compared: no difference" in execute(one, "mirror", "holdfast", "mirror", "compare")
        sql(one, "CREATE TEMP TABLE rest AS SELECT * FROM users WHERE id < 4; TRUNCATE users; INSERT INTO users TABLE rest")
        wait_until(lambda: "confirm missing-people 1" in trustee.cli("mirror", "status", profile="oracle", check=False).stdout, one.logged)
        trustee.cli("mirror", "confirm", "missing-people", 1, profile="oracle")
        wait_until(lambda: avatars(one) == ["1", "2", "3"], one.logged)
        snapshot = trustee.snapshot()
        assert snapshot and one.says("paused the containers"), one.printed() + one.logged()
        assert "is proven" in trustee.cli("workload", "snapshot", "site", "--test", profile="oracle").stdout
        trustee.client("oracle").call("DELETE", "/v1/subjects/2")
        wait_until(lambda: avatars(one) == ["1", "3"], one.logged)
        assert "mirror: [exited" not in one.logged()
    two = Machine(trustee, "two", ("--restore", snapshot)).says("restored/").says("starting site")
    two.says("waiting until").says("port 'web' is open again")
    assert sql(two, "SELECT id FROM users ORDER BY 1") == avatars(two) == ["1", "3"]
    starts = two.logged().count("ready to accept connections")
    trustee.release(**APP)
    wait_until(lambda: two.logged().count("ready to accept connections") > starts, two.logged)
    assert sql(two, "SHOW max_slot_wal_keep_size") == ["10GB"]
    Site.assert_good(trustee)


@pytest.mark.full
def test_clean_up_runs_in_a_container_of_the_app_and_an_unmapped_volume_lowers_the_outcome(trustee):
    step = json.dumps({"program": ["sh", "-c", 'id -un >"/www/gone-$1"', "sh", "{id}"], "container": "web"})
    edit(draft(trustee), "      erase:\n", f"      clean-up: [{step}]\n      erase:\n")
    with contextlib.ExitStack() as cleanup:
        one = start(trustee)
        cleanup.callback(one.stop)
        one.says("[mirror.mapping]")
        sql(one, TABLES)
        one.says("following postgres://")
        assert "ignore-volumes: [uploads]" in execute(one, "mirror", "holdfast", "mirror", "status", "--wait")
        trustee.client("oracle").call("DELETE", "/v1/subjects/2")
        wait_until(lambda: "partly-checked" in execute(one, "mirror", "holdfast", "mirror", "status", "--json", check=False), one.logged)
        assert (one.volumes / "uploads/gone-2").read_text() == "app\n"


@pytest.mark.full
@pytest.mark.parametrize("lost", ["erasure", "sign-up"])
def test_a_rolled_back_disk_keeps_the_ports_closed_until_the_mirror_has_checked_it(trustee, lost):
    def restarted():
        return Machine(trustee, "one", ("--secrets", trustee.folder / "secrets")).says("starting site")

    draft(trustee)
    one, earlier = start(trustee).says("[mirror.mapping]"), trustee.folder / "earlier"
    sql(one, TABLES)
    execute(one.says("following postgres://"), "mirror", "holdfast", "mirror", "status", "--wait")
    assert one.stop() == 0
    subprocess.run(["cp", "-a", one.volumes, earlier], check=True)
    sessions = one.logged().count("following postgres://")
    one = restarted()
    if lost == "erasure":
        trustee.client("oracle").call("DELETE", "/v1/subjects/2")
        wait_until(lambda: not trustee.client("oracle").call("GET", "/v1/status").json().get("notices"), one.logged)
    else:
        wait_until(lambda: one.logged().count("following postgres://") > sessions, one.logged)
        sql(one, "INSERT INTO users (id, email) VALUES (5, 'u5@example.org')")
        execute(one, "mirror", "holdfast", "mirror", "status", "--wait")
    assert "may be older" not in one.printed() and one.stop() == 0
    shutil.rmtree(one.volumes)
    earlier.rename(one.volumes)
    one = restarted().says("the volumes may be older than an erasure").says("port 'web' is open again")
    assert ("2" in sql(one, "SELECT id FROM users")) == (lost == "sign-up") and "port 'web' is closed" in one.printed()
    assert trustee.client("oracle").call("GET", "/v1/status").json()["mirror"]["withheld"] == (lost == "sign-up")
    Site.assert_good(trustee)


@pytest.mark.full
def test_a_snapshot_is_not_proven_if_the_mapping_cannot_erase_in_it(trustee):
    edit(draft(trustee), "        sql:\n", "        sql:\n          - DELETE FROM drafts WHERE writer = $1\n")
    with contextlib.ExitStack() as cleanup:
        one = start(trustee)
        cleanup.callback(one.stop)
        one.says("[mirror.mapping]")
        sql(one, TABLES + "; CREATE TABLE drafts (writer int)")
        one.says("following postgres://")
        sql(one, "DROP TABLE drafts")
        assert trustee.snapshot()
        assert "is proven" not in trustee.cli("workload", "snapshot", "site", "--test", profile="oracle").stdout
        one.says("the mirror's mapping does not fit the restored schema")
        assert "statement 1 of users does not fit the schema" in one.logged()


@pytest.mark.full
def test_a_role_of_its_own_needs_only_the_printed_commands(trustee):
    edit(draft(trustee), "//db/", "//reader@db/")
    one = start(trustee).says("ready to accept connections")
    sql(one, TABLES)
    for step in ("enter that password", "To apply it"):
        command = re.search(step + ": sudo holdfast workload exec site db --as TRUSTEE -- (.*)", one.says(step).logged())[1]
        execute(one, "db", "docker-entrypoint.sh", *shlex.split(command), input="made-up\nmade-up\n")
    assert one.says("systemctl restart").stop() == 0
    Machine(trustee, "one", ("--secrets", trustee.folder / "secrets")).says("following postgres://reader@db")


@pytest.mark.full
def test_a_rehearsal_checks_the_uploads_and_erases_only_in_the_copy(trustee):
    def rehearse(script):
        task = {"image": "web.tar", "once": True, "user": "app", "command": ["sh", "-ec", script], "volumes": {"/www": "uploads"}}
        trustee.release(mirror="mirror.yaml", **APP | {"containers": APP["containers"] | {"migrate": task}})
        return wait_until(lambda: re.search(f"version {trustee.releases} (passed|failed .* step '(\\w+)')", one.printed()), one.printed)[2]

    mapping = draft(trustee, ())
    edit(mapping, "# stores:\n#   uploads: {folder: /path/to/uploads}", "stores:\n  uploads: {folder: /www}")
    edit(mapping, "# files:\n    #", "files:\n    ")
    one = start(trustee).says("[mirror.mapping]")
    put(one.volumes / "uploads", {f"{number}.png": "" for number in range(1, 5)})
    sql(one, TABLES)
    execute(one.says("following postgres://"), "mirror", "holdfast", "mirror", "status", "--wait")
    assert "only a gateway" in run("workload", "exec", "site", "mirror", "--state", one.state, "--dir", trustee.dir, "--as", "oracle", "--",
                                   "holdfast", "mirror", "run", "--rehearse", "erasure", input="", check=False).stderr
    assert rehearse("mkdir /www/moved; mv /www/*.png /www/moved") == "uploads", one.logged()
    edit(mapping, "        sql:\n", "        sql:\n          - UPDATE users SET id = id / 0 WHERE id = $1\n")
    assert rehearse("true") == "erasure", one.logged()
    edit(mapping, "          - UPDATE users SET id = id / 0 WHERE id = $1\n", "")
    assert rehearse("true") is None, one.logged()
    one.says("starting site version 4")
    assert sql(one, "SELECT id FROM users ORDER BY 1") == avatars(one) == ["1", "2", "3", "4"]
    assert not [each for each in Site.entries(trustee) if "erase" in each["kind"]]
    Site.assert_good(trustee)
