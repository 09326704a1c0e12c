"""Snapshots are of one instant without Btrfs, and a test proves one only if it has compared everything."""
import filecmp
import os
import re
import sys
import tarfile

import pytest

from disk_image import mounted
from holdfast import ROOT, run
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh, tree
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = needs_root
SERVE = "httpd -p 8000 -h /www"
BOTH = {"volumes": {"/www": "uploads", "/inbox": "inbox"}}


@pytest.fixture
def trustee(tmp_path):
    Image().save(tmp_path / "web.tar")
    with SnapshotTrustee(tmp_path) as one:
        yield one


def start(trustee, containers, volumes, *options):
    trustee.release(containers=containers, volumes=volumes)
    return Machine(trustee, "one", ("--image", trustee.folder / "web.tar", *options)).says("web: up")


def status_line(trustee):
    return next(line for line in trustee.cli("status", profile="treasury", check=False).stdout.splitlines() if "workload site: " in line)


def test_a_busy_apps_volumes_are_of_one_instant(trustee):
    """Each step appends its number to a large log, rewrites a large file, and moves a scan. The files agree only at one instant."""
    step = ("echo $n >>/www/log; printf %08d $n | dd of=/inbox/index bs=1M seek=20 conv=notrunc 2>/dev/null; "
            "[ $((n % 2)) = 0 ] && set /inbox /www || set /www /inbox; cp $1/scan $2/scan-$n; mv $2/scan-$n $2/scan; rm $1/scan")
    loop = f"until [ -e /www/go ]; do usleep 20000; done; rm /www/go; n=0; while :; do {step}; n=$((n + 1)); done"
    one = start(trustee, {"web": service(f"({loop}) & {SERVE}", **BOTH)}, {"uploads": "files", "inbox": "files"})
    head = os.urandom(40 << 20)
    (one.volumes / "uploads/log").write_bytes(head)
    (one.volumes / "inbox/index").write_bytes(head)
    put(one.volumes, {"inbox/scan": "lease", "uploads/go": ""})
    wait_until(lambda: (one.volumes / "uploads/log").stat().st_size > len(head) + 9, one.logged)
    assert trustee.snapshot() and trustee.snapshots()[0]["gaps"] == [] and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    one.stop()
    two = Machine(trustee, "two", ()).says("restored snapshot")
    log, index = (two.volumes / "uploads/log").read_bytes(), (two.volumes / "inbox/index").read_bytes()
    numbers = list(map(int, log.removeprefix(head).split()))
    assert numbers == list(range(len(numbers))) and numbers[-1] - int(index[20 << 20:][:8]) in (0, 1)
    assert "lease" in [each.read_text() for each in two.volumes.glob("*/scan")]
    assert all(int(each.name[5:]) == numbers[-1] for each in two.volumes.glob("*/scan-*"))


def test_a_file_that_is_renamed_during_every_dump_marks_the_snapshot(trustee):
    dump = {"container": "web", "save": sh("name=$(ls /www/a); mv /www/a/* /www/a/$$; echo $name"), "restore-to": "dump"}
    one = start(trustee, {"web": service(SERVE, **BOTH)}, {"inbox": dump, "uploads": "files"})
    put(one.volumes, {"uploads/a/scan": "lease"})
    assert "workload.snapshot.marked" in trustee.cli("workload", "snapshot", "site", profile="oracle", check=False).stderr
    assert one.says("saved rows may have its old name").says("has moved since the dump began") and "./a/" not in one.printed()


@pytest.mark.full
def test_a_slow_dump_starts_within_the_pause_if_files_keep_moving(trustee):
    rename = "n=0; touch /www/scan-0; while :; do mv /www/scan-$n /www/scan-$((n + 1)); n=$((n + 1)); usleep 500000; done"
    dump = {"container": "db", "save": sh("cd /www; ls scan-*; sleep 10"), "restore-to": "dump"}
    one = start(trustee, {"web": service(f"[ -e /www/scan-* ] || ({rename}) & {SERVE}", **BOTH),
                          "db": service("true", volumes={"/www": "uploads:ro", "/inbox": "inbox"})}, {"inbox": dump, "uploads": "files"})
    assert trustee.snapshot() and "instant" in trustee.snapshots()[0]["gaps"] and one.stop() == 0, one.printed()
    two = Machine(trustee, "two", ()).says("restored snapshot")
    assert (two.volumes / "uploads" / (two.volumes / "inbox/dump").read_text().strip()).exists()


def test_holes_and_links_come_back_on_a_small_disk(trustee):
    source = trustee.folder / "source"
    put(source, {"index.html": "up", "index": "head"})
    with open(source / "index", "r+b") as index:
        index.seek(150 << 20)
        index.write(b"tail")
    for name, target in ("up", "../source/index.html"), ("outside", "/etc/passwd"):
        (source / name).symlink_to(target)
    with tarfile.open(trustee.folder / "dense.tar.gz", "w:gz", compresslevel=1) as archive:  # It has the holes as zeros, as snapshots of 0.6.0 do.
        archive.add(source, ".")
    with mounted(trustee.folder / "state-one", "ext4", "100M"), mounted(trustee.folder / "state-two", "ext4", "100M"):
        one = start(trustee, {"web": service(SERVE, volumes={"/www": "uploads"})}, {"uploads": "files"},
                    "--load", f"uploads={trustee.folder}/dense.tar.gz").says("loaded the existing data")
        assert trustee.snapshot() and trustee.snapshots()[0]["size_bytes"] < 20 << 20 and "and is proven" in trustee.test().stdout, one.printed()
        one.stop()
        two = Machine(trustee, "two", ()).says("restored snapshot")
        assert tree(two.volumes / "uploads") == tree(one.volumes / "uploads") and filecmp.cmp(two.volumes / "uploads/index", source / "index", False)
        assert int((one.volumes / "uploads/index").stat().st_mtime) == int((source / "index").stat().st_mtime)
        two.stop()


def test_an_unlisted_volume_is_named_and_prevents_a_proof(trustee):
    trustee.adopt(2, "--yes", edit=lambda text: re.sub("snapshots: .*", "snapshots: none", text))
    start(trustee, {"web": service(SERVE, **BOTH)}, {"uploads": "files"})
    trustee.adopt(3)
    assert trustee.snapshot() and "never tested" in status_line(trustee)
    tested = trustee.test()
    assert tested.returncode == 0 and "NOT PROVEN" in tested.stdout and "volume 'inbox' is NOT SAVED" in tested.stdout
    [line] = [each for each in run("doctor", "--dir", trustee.dir, check=False).stdout.splitlines() if "'inbox'" in each]
    assert line.split()[0] == "warn"


def test_tests_run_by_themselves_and_restored_ports_wait_for_health(tmp_path):
    def proven():
        return trustee.status()["snapshots"][0].get("proven", {}).get("snapshot")

    Image().save(tmp_path / "web.tar")
    check = {"command": sh("test ! -e /inbox/warming"), "interval": "200ms", "retries": 1}
    with SnapshotTrustee(tmp_path, snapshots="keep: 7d, test-every: 1d") as trustee:
        one = start(trustee, {"web": service(SERVE, healthcheck=check, **BOTH)}, {"uploads": "files", "inbox": "none"})
        first = trustee.snapshot()
        wait_until(lambda: proven() == first, one.printed)
        assert f"the last proven one, snapshot {first}, is under 2 minutes old" in status_line(trustee)
        assert trustee.snapshot() and proven() == first
        trustee.release(containers={"web": service(f"echo second; {SERVE}", healthcheck=check, **BOTH)},
                        volumes={"uploads": "files", "inbox": "none"})
        one.says("web: second")
        second = trustee.snapshot()
        wait_until(lambda: proven() == second, one.printed)
        assert one.printed().count("test: passed") == 2 and one.stop() == 0
        put(tmp_path / "state-two/workloads/site/volumes", {"inbox/warming": ""})
        two = Machine(trustee, "two", ()).says("the ports open once the app is healthy").says("[unhealthy]").says("web: up")
        assert two.page() is None
        (two.volumes / "inbox/warming").unlink()
        assert two.says("port 'web' is open again").page() == "hello\n"
        Site.assert_good(trustee)


def test_tables_without_transactions_are_dumped_during_a_pause(trustee):
    """Scripts stand in for MariaDB, with its files. The app writes an order before the order's line."""
    shop = "mkdir -p /db/shop; touch /db/ibdata1; (while :; do echo >>/db/shop/orders.MYD; echo >>/db/shop/lines.MYD; done) &"
    dump = "for each in orders lines; do echo \"CREATE TABLE \\`$each\\` $(wc -l </db/shop/$each.MYD)\"; usleep 200000; done"
    volume = {"container": "db", "save": sh(f": mariadb-dump --single-transaction; {dump}"), "restore-when": ["true"], "restore": sh("cat >/db/dump")}
    one = start(trustee, {"web": service(f"{shop} {SERVE}", volumes={"/db": "database"}), "db": service("true", volumes={"/db": "database"})},
                {"database": volume})
    assert trustee.snapshot() and one.says("pausing the app during its dump")
    assert "[workload.snapshot.test]" in trustee.test().stderr and one.says("[workload.snapshot.differs]").says("the restored server lacks shop")
    one.stop()
    orders, lines = (Machine(trustee, "two", ()).says("restored snapshot").volumes / "database/dump").read_text().split()[3::4]
    assert int(orders) - int(lines) in (0, 1)


START = "[ -e $PGDATA ] || initdb --no-sync -U postgres >/dev/null; exec postgres -F -k /tmp -c jit=off -p"
SCHEMA = """CREATE SCHEMA text; SET search_path = public, text;
CREATE FUNCTION text.tidy(t text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower(t)';
CREATE FUNCTION slug(t text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT tidy(t)';
CREATE TABLE "Zoë's\nusers" (name text, handle text GENERATED ALWAYS AS (slug(name)) STORED); INSERT INTO "Zoë's\nusers" VALUES ('Ida');"""
# A test's server has these settings only after the comparison.
NOTATIONS = """ALTER SYSTEM SET timezone = 'XYZ-9'; ALTER SYSTEM SET bytea_output = 'escape'; SELECT pg_reload_conf();
CREATE TABLE visits AS SELECT now() AS at, 'a'::bytea AS token, 12345.67::real AS balance;"""
# Building this index deletes the invoices, as a restore does after it has loaded them.
LOSES_ROWS = """CREATE FUNCTION lose() RETURNS int LANGUAGE sql AS 'DELETE FROM public.invoices; SELECT 1';
CREATE FUNCTION key(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.lose(); END';
CREATE TABLE other AS SELECT 1 AS n; CREATE INDEX ON other (key(n)); INSERT INTO invoices VALUES (500);"""


@pytest.mark.full
def test_two_postgresql_servers_are_saved_compared_and_restored(trustee):
    def sql(machine, container, text):
        words = ["workload", "exec", "site", container, "--state", machine.state, "--dir", trustee.dir, "--as", "oracle", "--"]
        script = f"{path}export PGHOST=127.0.0.1 PGUSER=postgres PGPORT={ports[container]}; until pg_isready -q; do sleep 0.1; done; "
        return run(*words, *sh(script + "psql -qtA -v ON_ERROR_STOP=1"), input=text).stdout.strip()

    sys.path.append(str(ROOT / "examples/workload"))
    import oci_image
    layer = oci_image.package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    oci_image.write_layout(trustee.folder / "image", [layer], {"User": "app", "StopSignal": "SIGINT", "Env": ["PGDATA=/db/data"]})
    path, ports = "PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; ", {"db": 5432, "billing": 5433}
    servers = {name: {"image": "image", "volumes": {"/db": name}, "command": sh(f"{path}{START} {port}")} for name, port in ports.items()}
    one = start(trustee, {"web": service(SERVE, volumes={"/www": "uploads"}), **servers},
                {"db": "postgresql", "billing": "postgresql", "uploads": "files"},
                "--image", trustee.folder / "image")
    sql(one, "db", SCHEMA)
    sql(one, "billing", "CREATE TABLE invoices AS SELECT 500 AS cents")
    sql(one, "db", NOTATIONS)
    good = trustee.snapshot()
    assert "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    sql(one, "billing", LOSES_ROWS.replace("DELETE FROM public.invoices", "UPDATE public.invoices SET cents = cents + 1"))
    assert trustee.snapshot() and "[workload.snapshot.test]" in trustee.test().stderr and one.says("public.invoices has other values than its dump")
    sql(one, "billing", "DROP TABLE other; DROP FUNCTION key, lose")
    sql(one, "billing", LOSES_ROWS)
    assert trustee.snapshot() and "[workload.snapshot.test]" in trustee.test().stderr and one.says("public.invoices has 0 rows, but its dump has 1")
    sql(one, "db", "CREATE DATABASE customers IS_TEMPLATE true ALLOW_CONNECTIONS false")
    assert "workload.snapshot.marked" in trustee.cli("workload", "snapshot", "site", profile="oracle", check=False).stderr
    assert one.says("has a database that refuses connections") and "customers" in one.logged()
    assert sql(one, "db", "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'") == "0"
    assert not [word for word in ("invoices", "customers") if word in one.printed() + str(trustee.status())]
    one.stop()
    two = Machine(trustee, "two", ("--restore", good)).says("restored snapshot")
    assert (sql(two, "db", 'SELECT handle FROM "Zoë\'s\nusers"'), sql(two, "billing", "TABLE invoices")) == ("ida", "500")
    Site.assert_good(trustee)
