"""What the server enforces for confined workloads. A client in the test makes the gateway's calls; test_workloads.py runs containers."""
import concurrent.futures
import contextlib
import itertools
import json
import re
import shutil
import ssl
import time

import pytest

from holdfast import Client, Holdfast, disclose, run
from leaks.routes import documented_operations
from test_sign_in import OWN, Browser, link
from workload_api import JSON, PARTY, PROTOCOL, SECTION, Gateway, Release, approve, container, mirror_report, with_workload

LIMIT = 1 << 20
#: Each documented operation with a path that fits it. A response to HEAD has no error code, and the other methods of its path stand for it.
OPERATIONS = {name: (method, re.sub(r"\{[^}]+\}", "1", path)) for name, (method, path) in documented_operations().items() if method != "HEAD"}
#: Listed by hand, so that a new route under one of the server's prefixes does not reach workloads unnoticed.
FOR_WORKLOADS = {
    "disclose", "discloseRecord", "discloseRecords", "discloseBatch", "find", "aggregate", "query", "count", "putKeyedRecord", "writeRecords",
    "writeMany", "announcement",
    "putRecord", "mergeRecord", "appendRecord", "mergeAppendedRecord", "removeAppendedRecord", "importRecords", "mergeRecords",
    "listSubjects", "listUnfit", "followChanges", "syncBasis", "registerSubjects", "reportMirror", "reportRights",
    "exportSubject", "linkSubject", "restrict", "unrestrict", "showChoices", "choose", "withdrawChoice", "objectMany", "erase", "eraseMany",
    "notices", "acknowledgeNotices", "reportOutcome", "erasureProgress", "receipt", "entry", "privatePart", "showAgreement",
    "uploadFile", "uploadRecordFile", "createUpload", "createRecordUpload", "continueUpload", "endUpload", "overrideUpload",
    "describeUploads", "downloadFile", "downloadRecordFile", "exportArchive",
    # These reach their handlers, which give a workload no link.
    "linkFile", "linkRecordFile", "linkOwnFile", "linkArchive",
    # Public routes that only read.
    "tickets", "orders", "checkpoint", "datedCheckpoint",
    "lineage", "tile", "adoptedAgreement", "moduleStatement", "order", "verifierKey", "alive", "ready", "metrics",
    "openapi", "console", "logAddress", "logFolder", "consoleFile"}
LOG_READ = json.dumps({"digest": "ab" * 32, "size_bytes": 918273645})


class Site(Holdfast):
    def __init__(self, folder, edit=with_workload):
        super().__init__(folder)
        self.clients = []
        for party in (PARTY, "mailer"):
            run("key", "certificate", "--party", party, "--dir", self.dir)
        self.start(adopt=False)
        self.adopt(edit=edit)
        self.adopted = True

    def client(self, profile=None):
        self.clients.append(Client(self.url, self.context(profile)))
        return self.clients[-1]

    def stop(self):
        """A server that stops waits for its idle connections, so they are closed first."""
        while self.clients:
            self.clients.pop().close()
        return super().stop()

    def running(self, release, machine="machine-1"):
        gateway = Gateway(self, machine)
        assert gateway.start(release).status == 201
        return gateway

    def order(self, *words):
        run(*words, "--key", self.folder / "oracle.key", "--dir", self.dir)

    def activity(self):
        return self.client("treasury").call("GET", "/v1/workloads/site/activity").json()

    def left(self):
        return self.activity()["destinations"][0]["left_bytes"]

    def entries(self, *caller):
        return [json.loads(line) for line in run("log", "tail", "-n", "9999", "--dir", self.dir, *caller).stdout.splitlines()]

    def assert_verifies(self):
        done = self.verify("--dir", self.dir, "--as", "treasury")
        assert done.returncode == 0 and "GOOD" in done.stdout, done.stdout + done.stderr


@pytest.fixture
def site(tmp_path):
    one = Site(tmp_path)
    yield one
    one.stop()


def without_workload(text):
    return with_workload(text, section="")


@pytest.fixture
def unconfined(tmp_path):
    """The workload's party and its flow exist, but the workload does not."""
    one = Site(tmp_path, without_workload)
    yield one
    one.stop()


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    """A server with a release in force, for tests that leave the agreement and the release as they are."""
    one = Site(tmp_path_factory.mktemp("released"))
    one.release = approve(one)
    yield one
    one.stop()


def outcome(answer):
    return answer.code if answer.status >= 400 and answer.body else answer.status


def outcomes(client, headers=None):
    return {name: outcome(client.call(method, path, None, PROTOCOL | (headers or {}))) for name, (method, path) in OPERATIONS.items()}


def other_than(code, found):
    return {name for name, each in found.items() if each != code}


def is_open(gateway):
    return {name: not each["closed"] for name, each in gateway.endpoints().items()}


# ---- who may call
def test_an_adoption_confines_the_party_s_certificates_connections_and_sessions(unconfined):
    one = unconfined
    earlier, browser, gateway = one.client(PARTY), Browser(one), Gateway(one)
    assert one.deposit(earlier, "ida").status == 201 and browser.enter(link(earlier)).status == 200
    assert disclose(browser, "site-account", "ida").status == 200
    assert disclose(gateway.client, "site-account", "ida").code == "caller.gateway"
    unused_link = link(earlier)

    one.adopt(2, edit=with_workload)
    assert not other_than("caller.confined", outcomes(earlier))
    assert not other_than("caller.confined", outcomes(one.client(PARTY), gateway.proof))
    answers = (browser.call(method, path, None, PROTOCOL) for method, path in OPERATIONS.values() if path.startswith("/v1/"))
    assert set(map(outcome, answers)) == {"caller.confined"}
    late = Browser(one)
    late.enter(unused_link)
    assert outcome(disclose(late, "site-account", "ida")) in ("caller.confined", "session.none")
    assert disclose(gateway.client, "site-account", "ida").status == 200

    one.adopt(3, edit=without_workload)
    assert disclose(gateway.client, "site-account", "ida").code == "caller.gateway"
    assert disclose(earlier, "site-account", "ida").status == 200
    assert any(each["kind"] == "refused" and each["reason"] == "caller.confined" for each in one.entries())
    one.assert_verifies()
    for each in (browser, late):
        each.client.close()


@pytest.mark.parametrize("way", ["certificate", "session"])
def test_an_adoption_ends_the_party_s_change_feeds(unconfined, way):
    client, headers = unconfined.client(PARTY), {"Accept": "text/event-stream"}
    if way == "session":
        browser = Browser(unconfined)
        cookie = browser.enter(link(client)).headers["Set-Cookie"].split(";")[0]
        client, headers = browser.client, {**headers, **OWN, "Cookie": cookie}
    client.call("GET", "/healthz")
    client.connection.request("GET", "/v1/collections/profile/changes", headers=headers)
    changes = client.connection.getresponse()
    assert changes.status == 200
    unconfined.adopt(2, edit=with_workload)
    # Each deposit makes an open feed send a line, so the loop does not block. The server looks at its connections four times a second.
    app, deadline = unconfined.client("app-us"), time.monotonic() + 10
    with contextlib.suppress(ConnectionError, ssl.SSLError):
        for number in itertools.count():
            assert unconfined.deposit(app, f"person-{number}").status == 201
            if not any(line.startswith(b"event: changes") for line in changes):
                break
            assert time.monotonic() < deadline, "the feed is still open"


def test_without_the_proof_a_gateway_certificate_reaches_only_a_backend_s_routes(released):
    gateway = Gateway(released)
    assert other_than("caller.workload", outcomes(gateway.client)) == FOR_WORKLOADS
    of_gateways = {name for name, (_, path) in OPERATIONS.items() if path.startswith("/v1/workloads")} | {"renewCertificate"}
    assert other_than("caller.workload", outcomes(gateway.client, gateway.proof)) == FOR_WORKLOADS | of_gateways
    # The connection has carried a valid proof by now, and no later request may profit from that.
    other_key = Gateway(released, party="app-us").proof["Holdfast-Gateway-Proof"]
    for proof in (None, "", "x", other_key, gateway.proof["Holdfast-Gateway-Proof"][:-4]):
        headers = {} if proof is None else {"Holdfast-Gateway-Proof": proof, **PROTOCOL}
        assert gateway.client.call("GET", "/v1/workloads", None, headers).code == "caller.workload"


def test_only_the_workload_s_gateway_makes_a_gateway_s_calls(released):
    gateway = released.running(released.release, "guarded")
    for profile in ("oracle", "treasury", "mailer", "gateway-app-us"):
        other = Gateway(released, "guarded", party="app-us")
        other.client, other.instance, other.agreement = released.client(profile), gateway.instance, gateway.agreement
        answers = (other.start(released.release), other.policy(), other.connect(1), other.reserve(1), other.report({"udp": 1}))
        assert {outcome(each) for each in answers} == {"caller.gateway"}
        assert other.stop().status == (200 if profile == "oracle" else 403)
    assert outcome(gateway.policy()) == outcome(gateway.connect()) == "workload.instance.stopped"


def test_restriction_and_erasure_apply_to_a_workload_s_reads(released):
    workload, app = Gateway(released).client, released.client("app-us")
    assert released.deposit(workload, "bo").status == 201
    assert disclose(workload, "site-account", "bo").json() == {"profile": {"name": "Zoë 東", "email": "bo@example.org"}}
    assert disclose(workload, "account", "bo").status == workload.call("GET", "/v1/subjects/bo/export").status == 403
    assert app.call("PUT", "/v1/subjects/bo/restriction").status == 200
    assert disclose(workload, "site-account", "bo").code == "subject.restricted"
    assert app.call("DELETE", "/v1/subjects/bo").status == 200
    assert disclose(workload, "site-account", "bo").status == 404


def test_subject_requests_say_that_they_cover_only_the_vault(released, tmp_path):
    def command(*words):
        done = run(*words, "--as", "app-us", "--dir", released.dir, check=False)
        return done.stdout + done.stderr

    assert released.deposit(released.client("app-us"), "cy").status == 201
    assert "everything held in the vault" in command("export", "cy", "--html", "-o", tmp_path / "cy.html")
    unreached, hint = "own volumes and output (site)", "workload 'site' may keep its own data"
    assert unreached in command("erase", "cy", "--yes")
    for words in (["export", "cy"], ["erase", "cy", "--yes"]):
        text = command(*words)
        assert hint in text and "vault.subject.unknown" in text
    (tmp_path / "ids").write_text("cy\n")
    text = command("erase", "--from", tmp_path / "ids", "--yes")
    assert hint in text and unreached in text
    assert "workload" not in disclose(released.client("app-us"), "account", "cy").json()["detail"]


def test_errors_name_the_workload_s_party(released):
    def error(*words):
        return run(*words, "--dir", released.dir, check=False).stderr

    for target in (["site"], ["--module", "site"]):
        assert "its party 'site-us'" in error("suspend", *target, "--key", released.folder / "oracle.key")
    assert "key certificate --gateway x" in error("workload", "list", "--as", "gateway-x")
    refusal = released.client("treasury").call("DELETE", released.running(released.release, "hints").path)
    assert refusal.code == "party.wrong" and "holdfast suspend site-us" in refusal.json()["detail"]


def test_a_gateway_certificate_survives_a_new_authority_but_not_a_revocation(site):
    release = approve(site)
    site.stop()
    Gateway(site)
    run("key", "authority", "--overlap", "0", "--dir", site.dir)
    gateway = site.start().running(release)
    site.order("revoke", PARTY)
    gateway.reconnect()
    with pytest.raises(ssl.SSLError, match="CERTIFICATE_REVOKED|EOF"):
        gateway.policy()


# ---- approval
def test_a_replaced_release_keeps_only_its_ports_and_only_until_it_is_withdrawn(site):
    first = approve(site)
    gateway = site.running(first)
    assert not gateway.policy().json()["is_superseded"]
    approve(site, 2, containers=[container(command=["other"])])
    assert gateway.policy().json()["is_superseded"] and is_open(gateway) == {"mail": True, "web": True}
    assert outcome(gateway.connect()) == "workload.release"
    assert first.withdraw().status == 200 and gateway.policy().code == "workload.release"


def test_another_protocol_or_a_wrong_member_gets_no_policy(released):
    gateway, web = released.running(released.release, "other"), {"name": "web", "state": "running", "restarts": 0}
    assert gateway.policy(containers=[web]).status == 200
    for wrong in ([{**web, "state": "asleep"}], [{"name": "web"}], [{**web, "name": "-web"}], [{**web, "restart": 0}], [web] * 65):
        assert gateway.policy(containers=wrong).code == "request.json"
    for number, side in (("", "gateway"), ("2", "server")):
        gateway.proof["Holdfast-Protocol"] = number
        for refusal in (gateway.policy(), gateway.connect(), gateway.call("GET", gateway.path)):
            assert (refusal.status, refusal.code) == (503, "server.protocol") and f"upgrade Holdfast for the {side}" in refusal.json()["detail"]
    assert "for the mirror" in gateway.client.call("POST", "/v1/mirror/reports", mirror_report(), JSON).json()["detail"]


def test_only_a_release_with_the_quorum_starts_and_only_until_it_is_replaced_or_withdrawn(site):
    settings = container(command=["serve", "é"], environment={"B": "2", "A": "x" * 200}, user="app", workdir="/srv",
                         volumes={"/data": "uploads"}, tmpfs=["/cache"], secrets=["key"], processes=64)
    first, gateway = Release(site, containers=[settings, container("db")]), Gateway(site)
    assert Release(site, workload="other").submit().code == "workload.undeclared"
    assert first.submit("app-us").status == 403 and first.submit().status == 201
    listed, = site.client("treasury").call("GET", "/v1/modules").json()["modules"]
    assert (listed["kind"], listed["state"]) == ("workload", "submitted")
    assert gateway.start(first).code == "workload.release"
    assert first.release().code == "agreement.module.quorum"
    first.sign("treasury")
    assert first.release().status == 403, "the overseer has not viewed it"
    assert first.show().json()["said"]["predicate"]["containers"] == first.containers
    assert first.release().status == 201
    assert gateway.start(first, images=[container("db")["image"][7:], settings["image"][7:]]).code == "workload.images"
    assert gateway.start(first, version=2).code == "workload.release"
    assert gateway.start(first, machine="no name").code == "workload.machine"
    assert gateway.start(first).status == gateway.connect().status == 201

    second = approve(site, 2)
    assert outcome(gateway.connect()) == outcome(gateway.start(first)) == "workload.release"
    assert first.release().code == "module.version.stale"
    assert gateway.start(second).status == gateway.connect().status == 201
    assert second.withdraw("app-us").status == 403 and second.withdraw().status == 200
    assert outcome(gateway.policy()) == outcome(gateway.reserve(1)) == outcome(gateway.start(second)) == "workload.release"
    assert second.submit().code == "module.version.stale"
    site.assert_verifies()


# ---- limits
@pytest.mark.parametrize("group", ["workload", "module"])
def test_show_keeps_a_statement_s_signatures_and_overwrites_nothing_else(site, tmp_path, group):
    release, other = Release(site), Release(site, 2)
    assert release.submit().status == 201

    def show(file):
        return site.cli(group, "show", "site" if group == "workload" else release.hash, "-o", file, profile="treasury", check=False)

    def signatures(file):
        return len(json.loads(file.read_text())["signatures"])

    # The server has the operator's signature, and the file only the overseer's.
    release.file.write_text(json.dumps({**json.loads(release.file.read_text()), "signatures": []}))
    release.sign("treasury")
    for _ in range(2):
        assert show(release.file).returncode == 0 and signatures(release.file) == 2
    assert release.release().status < 300
    notes, empty = tmp_path / "notes", tmp_path / "empty"
    notes.write_text("my notes\n")
    for file in (other.file, notes):
        before, refused = file.read_bytes(), show(file)
        assert refused.returncode == 2 and "name another file" in refused.stderr and file.read_bytes() == before
    empty.touch()
    assert show(empty).returncode == 0 and signatures(empty) == 2


def test_refusals_name_the_workload_and_the_next_step(site, tmp_path):
    def refusal(*words, profile="bytedance"):
        return site.cli("workload", *words, profile=profile, check=False).stderr

    release = Release(site, signers=("bytedance", "treasury"))
    assert "'holdfast workload submit'" in refusal("release", release.file)
    assert "did you mean 'site'" in Release(site, workload="stie").submit().json()["detail"]
    assert release.submit().status == 201
    assert "this release of the workload is already submitted" in release.submit().json()["detail"]
    assert "holdfast workload show site --release 1" in refusal("release", release.file)
    assert release.show().status == 200 and release.release().status < 300
    assert "version 1 of this workload was released" in refusal("release", release.file)
    assert "did you mean 'site'" in refusal("logs", "stie", "--state", tmp_path, profile="oracle")
    assert "[workload.logs.none]" in refusal("logs", "site", "--state", tmp_path, profile="oracle")


def test_after_a_crash_sent_is_a_lower_bound_and_reserved_the_upper_bound(site):
    release = approve(site)
    assert site.running(release).connect(4096).status == 201
    assert site.running(release).report({"dns other.example": 2}).status == 201
    [mail] = site.activity()["destinations"]
    assert (mail["sent_bytes"], mail["reserved_bytes"]) == (0, 4096)
    listed = site.cli("workload", "list", profile="treasury").stdout
    assert "dns other.example: 2 lookups" in listed
    for text in (listed, site.verify("--dir", site.dir, "--as", "treasury").stdout):
        for words in ("4.0 KiB reserved", '"Sent" is a lower bound', '"reserved" is the upper bound', "never reports its last minute"):
            assert words in text
    site.report("-o", site.folder / "report.html", "--dir", site.dir, "--as", "treasury")
    assert "4.0 KiB reserved" in (site.folder / "report.html").read_text()


def test_the_answer_on_access_names_ports_to_subjects_the_trustee_and_auditors(site):
    def answer():
        keys = [word for name in ("bytedance", "oracle", "treasury") for word in ("--party", site.folder / f"{name}.vkey")]
        question = time.strftime("who could have had access on %Y-%m-%d?", time.gmtime())
        return run("agreement", "ask", question, site.evidence_url, *keys).stdout

    port = "port web of workload site was open to subjects"
    assert port not in answer()
    approve(site)
    text = answer()
    assert port in text and "the trustee, oracle, hosts workload site" in text and "auditors (treasury) can read" in text


def test_two_instances_share_a_limit_and_can_return_only_what_they_did_not_send(site):
    release = approve(site)
    gateways = [site.running(release, machine) for machine in ("a", "b")]

    def use_up(gateway):
        granted = 0
        while (answer := gateway.reserve(30_000)).status == 201:
            granted += answer.json()["bytes"]
        assert answer.code == "workload.limit" and 0 < int(answer.headers["Retry-After"]) <= 86400
        return granted

    first, second = gateways
    assert first.connect(5000).json()["bytes"] == 5000
    with concurrent.futures.ThreadPoolExecutor() as threads:
        granted = list(threads.map(use_up, gateways))
    assert 5000 + sum(granted) == LIMIT and site.left() == 0
    assert second.connect(1).code == "workload.limit"
    assert first.report(mail={"sent": granted[0] + 1000, "returned": LIMIT}).status == 201
    assert first.report(mail={"returned": LIMIT}).status == 201
    assert site.left() == 4000

    # A new start on a machine forfeits what the earlier instance there had reserved.
    again = site.running(release, "b")
    assert second.policy().code == "workload.instance.replaced"
    assert second.report(mail={"returned": 1}).code == second.connect().code == "workload.instance.unknown"
    assert again.reserve(LIMIT).json()["bytes"] == 4000
    assert again.connect(destination="web").code == again.connect(destination="other").code == "agreement.version.stale"
    site.assert_verifies()


def test_a_suspension_closes_the_endpoints_of_its_party(released):
    gateway = released.running(released.release, "suspended")
    for party, expected in (("mailer", {"mail": False, "web": True}), (PARTY, {"mail": False, "web": False})):
        tag = gateway.policy().json()["tag"]
        released.order("suspend", party)
        assert gateway.policy(tag).json()["tag"] != tag and is_open(gateway) == expected
        assert gateway.connect().code == gateway.reserve(1).code == "party.suspended"
        assert gateway.report({"closed mail": 1}).status == 201
        released.order("resume", party)
        assert is_open(gateway) == {"mail": True, "web": True} and gateway.connect().status == 201
    released.assert_verifies()


def test_a_new_agreement_takes_effect_at_once_and_refills_nothing(site):
    gateway = site.running(approve(site))
    assert gateway.connect(LIMIT - 100).status == 201
    site.adopt(2, edit=lambda text: with_workload(text, SECTION.replace("mail.example.com", "smtp.example.net")))
    assert gateway.connect().code == "agreement.version.stale"
    assert gateway.endpoints()["mail"]["rule"]["host"] == "smtp.example.net"
    assert gateway.connect(LIMIT).json()["bytes"] == 100
    site.adopt(3, edit=without_workload)
    assert gateway.policy().code == gateway.connect().code == "caller.gateway"
    assert site.client("oracle").call("DELETE", gateway.path).status == 200
    site.assert_verifies()


def test_instances_and_reservations_survive_a_restart_but_a_restore_forgets_the_later_ones(site):
    release = approve(site)
    early = site.running(release, "early")
    assert early.connect(1000).status == early.report({"dns telemetry.example": 2}).status == 201
    places = {"directory": str(site.folder / "backup"), "keys_directory": str(site.folder / "backup-keys")}
    assert site.client("oracle").call("POST", "/v1/backup", json.dumps(places), JSON).status == 204
    late = site.running(release, "late")
    assert late.connect(500).status == 201
    before = site.activity()
    for end in (site.kill, site.stop):  # The first start replays the log, and the second reads a snapshot.
        end()
        site.start()
        late.reconnect()
        assert site.activity() == before and site.left() == LIMIT - 1500 and late.policy().status == 200

    site.stop()
    shutil.rmtree(site.dir / "data")
    run("restore", places["directory"], "--keys", places["keys_directory"], "--to", site.dir / "data")
    site.start()
    for gateway in (early, late):
        gateway.reconnect()
    assert early.policy().status == 200 and site.left() == LIMIT - 1000
    assert late.policy().code == late.connect().code == "workload.instance.unknown"
    assert late.start(release).status == late.connect().status == 201
    site.assert_verifies()


# ---- evidence
def test_names_and_byte_counts_are_only_in_private_parts(released):
    gateway = released.running(released.release, "private")
    secrets = {"bytes": 736251, "sent": 645342198, "received": 534231987, "connections": 423129876}
    receipt = gateway.connect(secrets["bytes"]).json()["receipt"]
    totals = {"sent": secrets["sent"], "received": secrets["received"], "connections": secrets["connections"]}
    assert gateway.reserve(1).status == gateway.report({"dns ida-at-example-org.example": 312987654}, web=totals).status == 201
    assert released.client("oracle").call("POST", "/v1/workloads/site/log-reads", LOG_READ, JSON).status == 201
    assert gateway.stop().status == 200

    common = {"agreement", "at", "kind", "party", "workload"}
    reservation = {"destination", "instance", "private", "to"}
    public = {each["kind"]: each.keys() - common for each in released.entries() if each["kind"].startswith("workload.")}
    assert public == {"workload.started": {"hash", "images", "machine", "version"}, "workload.stopped": {"instance"},
                      "workload.connected": reservation, "workload.reserved": reservation,
                      "workload.traffic": {"endpoint", "instance", "private"}, "workload.blocked": {"instance", "private"},
                      "workload.log-read": {"digest", "private"}}
    size = int(released.client().call("GET", "/log/checkpoint").body.split()[1])
    bundle = Client(released.evidence_url, None).call("GET", f"/log/tile/entries/000.p/{size}").body.decode("latin-1")
    listed, audited = released.client("mailer").call("GET", "/v1/workloads").body.decode(), json.dumps(released.entries("--as", "treasury"))
    assert "workload.blocked" in bundle
    for secret in map(str, (*secrets.values(), "ida-at-example-org", 312987654, 918273645)):
        assert secret in audited and secret not in bundle + listed
    readers = {party: released.client(party).call("GET", f"/v1/entries/{receipt}/private").status for party in ("treasury", "mailer", "bytedance")}
    assert readers == {"treasury": 200, "mailer": 403, "bytedance": 403}


@pytest.mark.parametrize("blocked, traffic", [
    ({"two\nlines": 1}, {}), ({"x" * 301: 1}, {}), ({f"dns {number}": 1 for number in range(65)}, {}), ({"udp": -1}, {}), ({"udp": 1 << 60}, {}),
    ({}, {"undeclared": {}}), ({}, {"mail": {"sent": 1 << 60}})], ids=range(7))
def test_a_bad_report_is_refused_and_counts_nothing(released, blocked, traffic):
    gateway, before = released.running(released.release, "careless"), released.activity()
    assert gateway.report(blocked, **traffic).status in (400, 403)
    assert released.activity() == before


def test_auditors_and_the_trustee_see_the_activity_and_only_the_trustee_reads_output(released):
    callers = {name: released.client(name) for name in ("oracle", "treasury", "bytedance", "app-us", "mailer")}
    gateway = Gateway(released)
    callers.update(gateway=gateway.client, subject=released.subject_client("ida"))

    def allowed(method, path, body=None):
        statuses = {name: client.call(method, path, body, {**JSON, **gateway.proof}).status for name, client in callers.items()}
        assert set(statuses.values()) <= {200, 201, 403}
        return {name for name, status in statuses.items() if status < 300}

    assert allowed("GET", "/v1/workloads") == callers.keys() - {"subject"}
    assert allowed("GET", "/v1/workloads/site/activity") == {"oracle", "treasury"}
    assert allowed("POST", "/v1/workloads/site/log-reads", LOG_READ) == {"oracle"}
    released.order("suspend", "treasury")
    try:
        assert allowed("GET", "/v1/workloads/site/activity") == {"oracle"}
        for name in ("oracle", "treasury", "mailer"):
            assert callers[name].call("GET", "/v1/workloads").json()["sees_activity"] == (name == "oracle")
    finally:
        released.order("resume", "treasury")
