"""`workload submit --sign`, `agreement proposals --sign` and `workload pack`, as three enrolled parties use them."""
import itertools
import json
import os
import random
import shutil
import subprocess
import sys
import time

import pytest

import mariadb
import mariadb_image
from holdfast import BINARY, HANG_SECONDS, ROOT, free_port, run
from postgres import PASSWORD, Postgres
from snapshot_rig import Machine, put, service, sh
from workload_rig import Image, needs_root, tar_of, wait_until

sys.path.append(str(ROOT / "examples/workload"))
from compose_tools import compose_environment  # noqa: E402

AGREEMENT = """holdfast: 1
agreement: shop
version: 1
subjects: {country: US}
parties:
  company: {role: operator, country: US}
  custodian: {role: trustee, country: US}
  auditor: {role: overseer, country: US}
  site-us: {role: recipient, country: US, operated-by: custodian}
auditors: [auditor]
workloads:
  site:
    runs-as: site-us
    snapshots: {every: 1d, keep: 7d}
    staff: {to: [custodian], use: essential.service, approved-by: overseer, for-at-most: 1h, rights: none}
    ports: {web: {port: 8000, to: subjects, limit: 10MiB per address and hour}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  workload: {signed-by: [operator, overseer]}
  suspend: {signed-by: overseer}
"""
WEB = service("httpd -p 8000 -h /www")
PIECE = 4 << 20


class Parties:
    """A server without an agreement, and the operator's project."""

    def __init__(self, folder):
        self.folder, self.dir, self.project, self.others = folder, folder / "custodian", folder / "project", []
        self.uploads, self.port = self.dir / "uploads", free_port()
        run("init", self.dir, "--trustee", "custodian", "--invite", "company", "--invite", "auditor", "--listen", f"127.0.0.1:{self.port}",
            "--evidence-listen", "127.0.0.1:0")
        put(self.project, {"agreement.yaml": AGREEMENT})
        Image().save(self.project / "web.tar")
        self.describe(containers={"web": WEB})
        (folder / "bin").mkdir()
        (folder / "bin/docker").symlink_to(ROOT / "tests/e2e/docker_stand_in.sh")
        self.path = os.environ["PATH"]
        self.start()
        self.enrol("company")

    def start(self):
        (self.dir / "ready.json").unlink(missing_ok=True)
        with open(self.folder / "server.log", "ab") as log:
            self.server = subprocess.Popen([BINARY, "serve", "--dir", self.dir], stdout=log, stderr=log)
        wait_until((self.dir / "ready.json").exists, (self.folder / "server.log").read_text)

    def stop(self):
        self.server.terminate()
        self.server.wait(HANG_SECONDS)

    def enrol(self, party):
        run("enrol", self.dir / f"invitations/{party}.invitation", "--dir", self.folder / party)

    def describe(self, **members):
        (self.project / "workload.yaml").write_text(json.dumps({"workload": "site", **members}) + "\n")

    def spawn(self, party, *words):
        return subprocess.Popen([BINARY, *map(str, words), "--dir", self.folder / party], cwd=self.project, text=True, stdin=subprocess.DEVNULL,
                                env=os.environ | {"PATH": f"{self.folder}/bin:{self.path}"}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def __call__(self, party, *words, fails=None):
        """All that the command has printed."""
        process = self.spawn(party, *words)
        printed = process.communicate(timeout=HANG_SECONDS)[0]
        assert (process.returncode != 0 and f"[{fails}]" in printed) if fails else process.returncode == 0, printed
        return printed

    def submit(self, *words, **options):
        return self("company", "workload", "submit", "--yes", *words, **options)

    def sign(self, party, *words, **options):
        return self(party, "agreement", "proposals", *words, "--sign", "--yes", **options)

    def agree(self):
        self.enrol("auditor")
        printed = self.submit("--sign")
        self.sign("custodian")
        assert "released: site version 1" in self.sign("auditor")
        return printed

    def pack(self, *words):
        return self("company", "workload", "pack", "--yes", *words).split("packed: site, as ")[1][:32]

    def call(self, party, method, path, body=""):
        """The status and the body."""
        folder = self.folder / party
        key = next(each for each in (folder / f"clients/{party}.tls.key", folder / f"clients/{party}.key") if each.exists())
        printed = subprocess.check_output(
            ["curl", "-s", "--noproxy", "*", "--cacert", self.dir / "tls/ca.crt", "--cert", folder / f"clients/{party}.crt", "--key", key,
             "-X", method, *(["-H", "Content-Type: application/octet-stream", "--data-binary", body] if body else []),
             "-w", "%{http_code}", f"https://127.0.0.1:{self.port}{path}"], text=True)
        return int(printed[-3:]), printed[:-3]

    def stored(self, kind):
        return sorted(self.uploads.glob(f"site~{kind}*"))

    def log_size(self):
        return next(size for size in itertools.count() if self.call("custodian", "GET", f"/v1/entries/{size}")[0] == 404)

    def assert_good(self):
        assert self("auditor", "verify", "--as", "auditor").splitlines()[-1].startswith("GOOD")


@pytest.fixture
def parties(tmp_path):
    one = Parties(tmp_path)
    yield one
    for machine in one.others:
        machine.stop()
    one.stop()


@pytest.mark.parametrize("order", [("custodian", "auditor"), ("auditor", "custodian")])
def test_five_signatures_in_any_order_put_the_agreement_and_the_release_into_force(parties, order):
    assert "has no key of auditor" in parties.submit("--sign", fails="cli.draft.key")
    parties.enrol("auditor")
    assert "With --sign" in parties.submit(fails="agreement.none")
    put(parties.project, {"agreement.yaml": AGREEMENT.replace("auditor]", "dpo]").replace("auditor:", "dpo:")})
    assert "has keys of auditor" in parties.submit("--sign", fails="cli.draft.key")
    put(parties.project, {"agreement.yaml": AGREEMENT.replace("10MiB", "20MiB")})
    parties("company", "workload", "submit", "--sign", fails="cli.agreement.unconfirmed")
    assert not parties.uploads.exists() and "no agreement is waiting" in parties("auditor", "agreement", "proposals")
    assert "Compare each fingerprint" in parties.submit("--sign")
    put(parties.project, {"agreement.yaml": AGREEMENT})
    assert "withdrew your earlier proposal" in parties.submit("--sign")
    parties("auditor", "agreement", "proposals", "--sign", fails="workload.release.unconfirmed")
    first = parties.sign(order[0])
    assert "container web" in first and "Compare each fingerprint" in first and "adopted" not in first
    assert "sending" not in parties.submit("--sign")
    last = parties.sign(order[1])
    assert "adopted" in last and "released: site version 1" in last
    parties("company", "workload", "list")  # The first use of a certificate is logged.
    size = parties.log_size()
    assert "unchanged: site version 1 is in force" in parties.submit("--sign") and parties.log_size() == size
    assert (parties.project / "agreement.yaml").read_text() == AGREEMENT
    parties.assert_good()


def test_later_versions_get_their_numbers_from_the_server(parties):
    parties.agree()
    for tag in "ab":
        Image(Env=[f"TAG={tag}"]).save(parties.project / "web.tar")
        parties.submit()
    size = parties.log_size()
    assert "release of site version 3" in parties.submit() and parties.log_size() == size
    assert "released" not in parties.sign("custodian")
    assert "released: site version 3" in parties.sign("auditor")

    # The agreement alone, and then both, with a quorum in which two signatures must be collected.
    put(parties.project, {"agreement.yaml": AGREEMENT.replace("[operator, overseer]}", "[operator, trustee, overseer]}")})
    parties("company", "workload", "submit", "--sign", fails="cli.agreement.unconfirmed")
    assert "shop version 2, proposed by company" in parties.submit("--sign")
    assert len(parties.stored("image")) == 1
    parties.describe(containers={"web": {**WEB, "memory": "64MiB"}})
    parties.submit()
    listed = parties("auditor", "agreement", "proposals").splitlines()
    parties.sign("auditor", fails="cli.agreement.proposal")
    parties.sign("auditor", listed[0][:12])
    assert "adopted" in parties.sign("custodian", listed[0][:12])
    assert "released" not in parties.sign("auditor")
    assert "released: site version 4" in parties.sign("custodian")

    parties.describe(containers={"web": WEB})
    parties.submit()
    parties("auditor", "workload", "reject", "site", "--release", 5)
    parties.sign("auditor", fails="cli.agreement.proposal")
    assert "release of site version 6" in parties.submit()
    parties.assert_good()


def test_only_an_operator_that_is_not_suspended_uploads_and_it_reads_nothing_back(parties):
    path = "/v1/workloads/site/uploads"
    assert parties.call("company", "PUT", f"{path}/image.1?tag=a", "x")[0] == 403
    parties.agree()
    upload = json.loads(parties.call("company", "GET", path)[1])["uploads"][0]
    for party in ("company", "custodian", "auditor"):
        assert parties.call(party, "GET", f"{path}/{upload['name']}?tag={upload['tag']}")[0] == 403
    for party in ("custodian", "auditor"):
        assert parties.call(party, "PUT", f"{path}/pack.x?tag=a", "x")[0] == 403
    assert parties.call("auditor", "GET", path)[0] == parties.call("auditor", "DELETE", f"{path}/{upload['name']}")[0] == 403
    assert parties.call("company", "PUT", "/v1/workloads/other/uploads/pack.x?tag=a", "x")[0] == 403
    parties("auditor", "suspend", "company")
    Image(Env=["TAG=2"]).save(parties.project / "web.tar")
    parties.submit(fails="party.suspended")
    assert len(parties.stored("")) == 1 and "site version 2" not in parties("auditor", "agreement", "proposals")


def test_an_upload_stops_at_the_limit_and_continues_where_it_stopped(parties):
    def set_limit(limit):
        parties.stop()
        (parties.dir / "holdfast.yaml").write_text(f"{config}bounds: {{uploads: {limit}}}\n")
        parties.start()

    config = (parties.dir / "holdfast.yaml").read_text()
    parties.agree()
    image = Image(more_layers=[tar_of({"large": random.Random(1).randbytes(4 * PIECE)})]).save(parties.project / "web.tar")
    set_limit("20MiB")
    parties.submit(fails="workload.upload.full")
    assert "site version 2" not in parties("auditor", "agreement", "proposals")
    set_limit("40MiB")
    assert "continuing after 12" in parties.submit()
    assert image.read_bytes() in [each.read_bytes() for each in parties.stored("image")]


ROWS = "-- MariaDB dump\nCREATE TABLE {0};\nINSERT INTO {0};\n-- Dump completed\n"
APP = {"containers": {"web": service("httpd -p 8000 -h /www", volumes={"/www": "uploads", "/cache": "cache"}),
                      "db": service("true", volumes={"/db": "database"}, environment={"MARIADB_DATABASE": "shop"})},
       "volumes": {"uploads": "files", "cache": "none", "database": {
           "container": "db", "save": sh("cat ${ROWS:-/db/rows}"), "restore-when": ["true"],
           "restore": sh("cat >/db/rows; ! grep -q wrong /db/rows")}}}


def former_app(parties):
    put(parties.project / ".containers", {"web/root/www/2024/ana.html": "Ana's page", "db/env": "ROWS=rows.sql\n", "worker/env": "",
                                          "removed/orphan": ""})
    (parties.project / ".containers/web/root/cache").mkdir()
    parties.describe(**APP)


def stopped_services(parties):
    return sorted(each.parent.name for each in parties.project.glob(".containers/*/stopped"))


def test_a_pack_stops_nothing_before_it_can_be_sent_and_survives_interruptions(parties):
    former_app(parties)
    parties("company", "workload", "pack", "--yes", fails="agreement.none")
    parties.agree()
    assert "stop web, worker" in parties("company", "workload", "pack", fails="cli.setup.unconfirmed")
    parties("auditor", "workload", "pack", "--yes", fails="caller.role")
    (parties.project / ".containers/db/stopped").touch()
    parties("company", "workload", "pack", "--yes", fails="workload.pack.service")
    (parties.project / ".containers/db/stopped").unlink()
    assert not stopped_services(parties) and not parties.stored("pack")
    assert "docker compose start web worker" in parties("company", "workload", "pack", "--yes", fails="workload.tool.failed")
    assert stopped_services(parties) == ["web", "worker"] and not parties.stored("pack~")

    os.mkfifo(parties.project / "rows.sql")
    process = parties.spawn("company", "workload", "pack", "--yes")
    with open(parties.project / "rows.sql", "wb") as dump:
        dump.write(b"Ana's row\n" * (PIECE // 9))
        wait_until(lambda: parties.stored("pack.database*part"))
        parties.stop()
    assert any("Trying again" in line for line in process.stdout)
    parties.start()
    assert "packed: site" in process.stdout.read() and process.wait() == 0
    assert len(parties.stored("pack")) == 4 and not any(b"Ana's" in each.read_bytes() for each in parties.stored(""))

    parties.stop()
    os.utime(parties.stored("pack.cache")[0], (0, time.time() - 7 * 86400 - 60))
    parties.start()
    wait_until(lambda: not parties.stored("pack"))
    assert parties.stored("image")


@needs_root
def test_a_run_loads_the_named_pack_once_and_then_serves(parties):
    def start(pack, machine="one", launcher=()):
        return Machine(parties, machine, ("--load", f"packed:{pack}"), launcher)

    former_app(parties)
    parties.agree()
    put(parties.project, {"rows.sql": ROWS.format("wrong")})
    wrong = parties.pack()
    as_unit = ("env", f"NOTIFY_SOCKET={parties.folder}/notify")
    for _ in range(3):
        failed = start(wrong, launcher=as_unit)
        failed.fails("workload.command.failed")
    assert parties.stored("pack~") and not list(failed.state.glob("workloads/site/scratch/unpacked/*"))
    assert "once an hour" in start(wrong, launcher=as_unit).fails("workload.load.unfinished")
    put(parties.project, {"rows.sql": ROWS.format("users")})
    good = parties.pack()
    start(wrong).fails("workload.load.unfinished")
    start(wrong, "two").fails("workload.upload.unknown")
    part = parties.stored("pack.uploads")[0]
    whole = part.read_bytes()
    part.write_bytes(whole[:-1])
    start(good).fails("workload.upload.damaged")
    part.write_bytes(whole)

    one = start(good, launcher=as_unit).says("is open again").says("web: up")
    assert one.page("/2024/ana.html") == "Ana's page" and (one.volumes / "database/rows").read_text().endswith(ROWS.format("users"))
    assert not parties.stored("pack") and not list(one.state.glob("workloads/site/scratch/unpacked/*"))
    (one.volumes / "uploads/2024/ana.html").write_text("newer")
    parties("custodian", "workload", "snapshot", "site")
    assert one.stop() == 0
    again = start(good).says("the gateway is open")
    assert wait_until(lambda: again.page("/2024/ana.html")) == "newer" and again.stop() == 0
    shutil.rmtree(parties.uploads)
    assert start(good, "two").says("is open again").page("/2024/ana.html") == "newer"
    parties.assert_good()


COMPOSE = """services:
  web:
    image: app:1
    command: [sh, -c, 'echo "$$TAG $$TOKEN" >/www/index.html; trap exit TERM; httpd -p 8000 -h /www; sleep 3600 & wait']
    environment: {TOKEN: "${TOKEN}"}
    volumes: ["www:/www"]
volumes: {www: {}}
"""


@needs_root
@pytest.mark.full
def test_images_and_secrets_reach_the_gateway_and_a_secret_waits_for_its_release(parties):
    def change(tag, token):
        put(parties.project, {".env": f"TOKEN={token}\n", "compose.yaml": COMPOSE, "holdfast-images/.keep": ""})
        Image(Env=[f"TAG={tag}"]).save(parties.project / "holdfast-images/web.tar")

    def serves(machine, text):
        wait_until(lambda: machine.page() == text + "\n", machine.printed)

    parties.path = compose_environment()["PATH"]
    parties.describe(compose="compose.yaml", secrets=["TOKEN"], ports={"web": "web"}, volumes={"www": "files"})
    change(1, "made-up-first")
    assert "made-up" not in parties.agree()
    assert not any(b"made-up" in each.read_bytes() for each in parties.dir.rglob("*") if each.is_file())
    assert "unchanged" in parties.submit()
    key = parties.dir / "clients/gateway.uploads.key"
    key.rename(parties.folder / "moved")
    Machine(parties, "one", ()).fails("workload.upload.key")
    (parties.folder / "moved").rename(key)
    one = Machine(parties, "one", ())
    serves(one, "1 made-up-first")

    change(2, "made-up-second")
    parties.submit()
    shown = wait_until(lambda: "image of web" in (text := parties("auditor", "workload", "show", "site")) and "images present" in text and text)
    assert "secrets present" in shown and "secret_commitments.TOKEN" in shown and "made-up" not in shown
    assert one.stop() == 0
    one = Machine(parties, "one", ())
    serves(one, "1 made-up-first")
    parties.sign("auditor")
    serves(one, "2 made-up-second")
    assert "rehears" in one.printed()

    parties("custodian", "workload", "snapshot", "site")
    assert one.stop() == 0
    shutil.rmtree(parties.uploads)
    two = Machine(parties, "two", ())
    serves(two, "2 made-up-second")
    assert two.stop() == 0
    put(parties.folder, {"own/TOKEN": "the-trustees"})
    serves(Machine(parties, "two", ("--secrets", parties.folder / "own")).says("in place of the uploaded secrets TOKEN"), "2 the-trustees")
    parties.assert_good()


@needs_root
@pytest.mark.full
def test_a_postgresql_server_moves_with_its_roles(parties):
    import oci_image
    layer = oci_image.package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    oci_image.write_layout(parties.project / "image", [layer], {"User": "app", "StopSignal": "SIGINT"})
    path = "PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; "
    server = "[ -e $PGDATA ] || { initdb --no-sync -U postgres >/dev/null; echo CREATE DATABASE shop | postgres --single -F postgres; }"
    parties.describe(volumes={"database": "postgresql"}, containers={
        "db": {"image": "image", "volumes": {"/db": "database"}, "command": sh(f"{path}{server}; exec postgres -F -k /tmp -c jit=off"),
               "environment": {"PGDATA": "/db/data", "POSTGRES_DB": "shop"}},
        "app": {"image": "image", "once": True, "environment": {"PGHOST": "127.0.0.1"},
                "command": sh(f"{path}until pg_isready -q; do sleep 0.1; done; psql -U app -tAc 'TABLE users' shop")}})
    parties.agree()
    with Postgres() as former:
        former.sql("CREATE ROLE app LOGIN; CREATE DATABASE shop OWNER app")
        former.sql("SET ROLE app; CREATE TABLE users (name text); INSERT INTO users VALUES ('Ana')", "shop")
        put(parties.project, {".containers/db/env": f"PGPORT={former.port}\nPOSTGRES_PASSWORD={PASSWORD}\n"})
        pack = parties.pack()
    Machine(parties, "one", ("--load", f"packed:{pack}")).says("app: Ana")


@needs_root
@pytest.mark.full
@pytest.mark.skipif(bool(mariadb.MISSING), reason=str(mariadb.MISSING))
def test_a_mariadb_server_moves_with_its_routines(parties):
    mariadb_image.write_image(parties.project / "db")
    query = f"until {mariadb_image.CLIENT} -h 127.0.0.1 -u shop -Ne 'SELECT greet(name) FROM users' shop; do sleep 0.2; done"
    variables = {"MYSQL_ALLOW_EMPTY_PASSWORD": "1", "MYSQL_USER": "shop", "MYSQL_DATABASE": "shop"}
    parties.describe(volumes={"database": "mysql"}, containers={
        "db": {"image": "db", "volumes": {"/var/lib/mysql": "database"}, "environment": variables},
        "app": {"image": "db", "once": True, "command": sh(query)}})
    parties.agree()
    with mariadb.MariaDB() as former:
        former.sql("CREATE DATABASE shop; USE shop; CREATE TABLE users (name text); INSERT INTO users VALUES ('Ana');"
                   "CREATE FUNCTION greet(name text) RETURNS text DETERMINISTIC RETURN concat('Hello ', name)")
        put(parties.project, {".containers/db/env": f"MYSQL_UNIX_PORT={former.socket}\n"})
        pack = parties.pack()
    Machine(parties, "one", ("--load", f"packed:{pack}")).says("app: Hello Ana")
