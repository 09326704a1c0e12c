"""`workload run --load`: existing files and dumps move into new volumes."""
import gzip
import os
import shutil
import subprocess
import sys

import pytest

from holdfast import ROOT
from postgres import Postgres
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh, tree
from workload_rig import Image, Site, needs_root

pytestmark = needs_root

CONTAINERS = {
    "web": service("httpd -p 8000 -h /www", user="app", volumes={"/www": "uploads", "/cache": "cache"}),
    "db": service("true", volumes={"/db": "database", "/repositories": "repositories"}, environment={"MARIADB_DATABASE": "shop"}),
    "migrate": {"image": "web.tar", "once": True, "command": sh("echo migrated | tee -a /db/rows"), "volumes": {"/db": "database"}}}
VOLUMES = {"uploads": "files", "repositories": "files", "cache": "none",
           "database": {"container": "db", "save": ["cat", "/db/rows"], "restore-when": ["true"],
                        "restore": sh("cat >>/db/rows; if grep -q wrong /db/rows; then exit 1; fi; if grep -q slow /db/rows; then sleep 600; fi")}}
DUMP = "-- MariaDB dump\nCREATE TABLE {0};\nINSERT INTO {0};\n-- Dump completed\n"


def test_the_app_serves_only_a_complete_load_and_no_later_one_overwrites_it(tmp_path):
    def start(*options, machine="one"):
        return Machine(trustee, machine, ("--image", tmp_path / "web.tar", *options))

    def load(dump):
        (tmp_path / "dump.gz").write_bytes(gzip.compress(dump.encode()))
        return start(*loads)

    Image().save(tmp_path / "web.tar")
    put(tmp_path, {"www/index.html": "Zoë", "git/a/HEAD": "main"})
    os.chown(tmp_path / "git/a/HEAD", 1000, 1000)
    (tmp_path / "git/link").symlink_to("a/HEAD")
    subprocess.run(["tar", "-czf", "10:30.tgz", "--force-local", "www"], cwd=tmp_path, check=True)
    loads = [f"--load={volume}={tmp_path / name}" for volume, name in (("database", "dump.gz"), ("uploads", "10:30.tgz"), ("repositories", "git"))]
    with SnapshotTrustee(tmp_path) as trustee:
        trustee.release(containers=CONTAINERS, volumes=VOLUMES)
        cut = load(DUMP.removesuffix("-- Dump completed\n"))
        assert "cut short" in cut.fails("workload.load.input") and not (cut.volumes / "uploads").exists()
        assert "output.log" in load(DUMP.format("wrong")).fails("workload.command.failed")
        slow = load(DUMP.format("slow")).says("loading volume 'database'")
        assert slow.page() is None and "web: up" not in slow.logged()
        slow.kill()
        start().fails("workload.load.unfinished")

        one = load(DUMP.format("users").replace("\n", "\r\n")).says("is open again").says("web: up").says("'migrate' has finished")
        rows = "USE `shop`;\n" + DUMP.format("users") + "migrated\n"
        assert (one.page(), (one.volumes / "database/rows").read_text()) == ("Zoë", rows)
        assert {facts[1:3] for facts in tree(one.volumes / "uploads").values()} == {(1234, 4321)}
        assert tree(one.volumes / "repositories") == tree(tmp_path / "git")
        assert trustee.snapshot() and one.stop() == 0

        assert "has changed since it was loaded" in load(DUMP.format("newer")).fails("workload.load.input")
        (tmp_path / "dump.gz").unlink()
        again = start(*loads).says("ignoring --load").says("the gateway is open")
        assert again.stop() == 0 and (again.volumes / "database/rows").read_text() == rows
        start(f"--load=uploads={tmp_path}/git").fails("workload.load.exists")
        start(loads[1], machine="two").fails("workload.load.snapshots")
        assert start(loads[1], "--restore", "none", machine="two").says("is open again").page() == "Zoë"
        assert sum("workload.accessed" in str(each) for each in Site.entries(trustee)) == 4


def test_a_load_opens_destinations_after_ready_and_ports_after_the_health_checks(tmp_path):
    """The check stands for one that needs a destination: it fails until the test has seen the destination open."""
    Image().save(tmp_path / "web.tar")
    put(tmp_path, {"www/index.html": "hello"})
    check = {"command": ["test", "-e", "/www/reached"], "interval": "1s", "retries": 1}
    containers = {"web": service("httpd -p 8000 -h /www", volumes={"/www": "uploads"}, healthcheck=check),
                  "mirror": service("true", volumes={"/state": "state"}, **{"depends-on": {"web": "healthy"}})}
    volumes = {"uploads": "files", "state": {"container": "mirror", "save": ["cat", "/state/db"], "restore-to": "db", "ready": ["true"]}}
    with SnapshotTrustee(tmp_path) as trustee:
        trustee.release(containers=containers, volumes=volumes)
        one = Machine(trustee, "one", ("--image", tmp_path / "web.tar", f"--load=uploads={tmp_path}/www", f"--load=state={tmp_path}/www/index.html"))
        assert one.says("destination 'mail' is open again").page() is None and "loaded the existing data" not in one.printed()
        (one.volumes / "uploads/reached").touch()
        assert one.says("port 'web' is open again").page() == "hello"


@pytest.mark.full
def test_a_restore_names_the_container_that_blocks_ready_and_continues_with_a_corrected_release(tmp_path):
    def release(command, awaited):
        trustee.release(volumes={"state": {"container": "mirror", "save": ["echo", "rows"], "restore-to": "db", "ready": ["true"]}}, containers={
            "web": service("httpd -p 8000 -h /www", healthcheck={"command": [command], "interval": "1s", "retries": 1}),
            "task": {"image": "web.tar", "once": True, "command": ["true"], "depends-on": {"web": "healthy"}},
            "mirror": service("true", volumes={"/state": "state"}, **{"depends-on": awaited})})

    Image().save(tmp_path / "web.tar")
    with SnapshotTrustee(tmp_path) as trustee:
        release("true", {"task": "completed"})
        one = Machine(trustee, "one", ("--image", tmp_path / "web.tar")).says("mirror: up")
        assert trustee.snapshot() and one.stop() == 0
        release("false", {"task": "completed"})
        trustee.cli("workload", "release", "site", "--unrehearsed", profile="oracle")
        two = Machine(trustee, "two", ()).says("waiting for container 'web'")
        assert two.page() is None and "is open again" not in two.printed()
        release("false", {"web": "healthy"})
        trustee.cli("workload", "release", "site", "--unrehearsed", profile="oracle")
        two.says("restored snapshot")


# As with many apps, an init script creates the app's role and a first schema.
SERVER = """[ -e $PGDATA ] || {
  initdb --no-sync -U admin -E UTF8 >/dev/null
  printf '%s\\n' 'CREATE ROLE shop LOGIN' 'CREATE DATABASE shop OWNER shop' | postgres --single -F postgres
  echo "CREATE SCHEMA audit; CREATE TYPE mood AS ENUM (); CREATE TABLE users (id serial, m mood)" | postgres --single -F shop
}; exec postgres -F -k /tmp -c jit=off"""
SCHEMA = r"""CREATE ROLE "Former Owner"; CREATE ROLE reader; CREATE ROLE shop NOLOGIN IN ROLE "Former Owner";
CREATE DATABASE "shop-prod" OWNER "Former Owner"; ALTER DATABASE "shop-prod" SET work_mem = '7MB';
\c shop-prod
CREATE EXTENSION citext; CREATE PUBLICATION everything FOR ALL TABLES; SET ROLE "Former Owner";
CREATE SCHEMA audit; CREATE TYPE mood AS ENUM ('fine'); CREATE TABLE users (id serial PRIMARY KEY, name citext, photo oid);
CREATE FUNCTION audit.tidy(t text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower(t)'; SET search_path = public, audit;
CREATE FUNCTION slug(t text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT tidy(t)';
CREATE VIEW names AS SELECT id, name FROM users GROUP BY id; GRANT SELECT ON users TO reader; CREATE POLICY own ON users TO reader USING (true);
INSERT INTO users (name, photo) VALUES (E'Zoë;\r\nDROP TABLE users;', lo_from_bytea(0, 'jpg'));"""
QUERY = """SELECT 'found', to_json(name), lo_get(photo), nextval('users_id_seq'), current_setting('is_superuser'), current_setting('work_mem')
FROM users"""


@pytest.mark.full
def test_each_form_of_a_postgresql_dump_reaches_the_apps_database(tmp_path):
    sys.path.append(str(ROOT / "examples/workload"))
    import oci_image
    layer = oci_image.package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    oci_image.write_layout(tmp_path / "image", [layer], {"User": "app", "StopSignal": "SIGINT"})
    path = "PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; "
    containers = {"db": {"image": "image", "volumes": {"/db": "database"}, "command": sh(path + SERVER),
                         "environment": {"PGDATA": "/db/data", "POSTGRES_USER": "admin", "POSTGRES_DB": "shop"}},
                  "app": {"image": "image", "once": True,
                          "environment": {"PGHOST": "127.0.0.1", "PGUSER": "shop", "PGOPTIONS": "-c search_path=public,audit"},
                          "command": sh(f'{path}until pg_isready -q; do sleep 0.1; done; psql -tAc "{QUERY}"')}}

    def dump(*options, program="pg_dump"):
        variables = {"PGHOST": str(source.folder), "PGPORT": str(source.port), "PGUSER": "postgres", "PGDATABASE": "shop-prod"}
        return subprocess.check_output([source.programs / program, *options], env=variables)

    def load(content):
        shutil.rmtree(tmp_path / "state-one/workloads", ignore_errors=True)
        (tmp_path / "dump").write_bytes(content)
        return Machine(trustee, "one", ("--image", tmp_path / "image", "--load", f"database={tmp_path}/dump", "--restore", "none"))

    def check(content, memory):
        one = load(content).says("container 'app' ")
        assert rf'app: found|"Zoë;\r\nDROP TABLE users;"|\x6a7067|2|off|{memory}' in one.logged(), one.logged()
        assert one.stop() == 0

    with Postgres() as source, SnapshotTrustee(tmp_path) as trustee:
        source.sql(SCHEMA)
        inserts = dump("--create", "--clean", "--inserts", "--quote-all-identifiers")  # It would fail with the following index.
        source.sql("SET search_path = public, audit; CREATE INDEX ON users (slug(name))", "shop-prod")
        trustee.release(containers=containers, volumes={"database": "postgresql"})
        plain, custom, tar = dump(), dump("-Fc"), dump("-Ft")
        for damaged in (plain[:plain.index(b"\\.\n") + 3], custom[:-1], custom[:2000], custom.replace(b"\n", b"\r\n"), tar[:-1024]):
            assert "cut short or damaged" in load(damaged).fails("workload.load.input")
        check(gzip.compress(dump("--clean")), "4MB")
        check(custom + custom[100:2000], "7MB")  # With >>, pg_dump repeats its table of contents.
        check(inserts.replace(b"\n", b"\r\n"), "7MB")
        check(dump("--no-owner", "--no-privileges"), "4MB")
        assert "not the one" in load(dump(program="pg_dumpall")).fails("workload.load.input")
        source.sql('ALTER DATABASE "shop-prod" RENAME TO shop')
        check(dump("--clean", program="pg_dumpall"), "7MB")
        trustee.release(containers=containers, volumes={"database": "files"})
        check(tar, "7MB")
