"""The planned handover of a running service."""
import contextlib
import http.client
import itertools
import json
import socket
import ssl
from concurrent.futures import ThreadPoolExecutor, wait
from urllib.parse import urlsplit

import pytest
from custody.people import VIDEO, audit, export_log, observe, order, outcome, use_rights_and_limits
from custody.rig import Incumbent, error_code
from enrolling import invite
from holdfast import SIGNERS, disclose, run
from media import Media
from social import App
from softhsm import MODULE, SoftHsm
from test_runs import built


def has_keys(server):
    return [(server.dir / "keys" / name).exists() for name in ("root.keys", "log.key")]


def custodians(server):
    """From a person's export: who holds all data, or has held it."""
    return {each["to"]: each["in-force"] for each in App(server).export("ana")["channels"] if each["channel"] == "custody"}


def assert_moved(old, new):
    for party, method, path in (("app-us", "GET", "/v1/flows/account/subjects/ana"), ("app-us", "DELETE", "/v1/subjects/ana"),
                                ("app-us", "GET", "/v1/subjects/ana/export"), ("oracle", "POST", "/v1/backup"),
                                ("treasury", "POST", "/v1/escrow/backups"), (None, "GET", "/readyz")):
        answer = old.client(party).call(method, path)
        assert (answer.status, answer.code, answer.json()["where"]) == (503, "handover.moved", new.address), path


def write_until_stopped(server, acknowledged):
    """Deposits people, and erases every third. `acknowledged` gets the status with which a read of each must respond."""
    app = server.client("app-us")
    for number in itertools.count():
        subject, is_erased = f"during-{number}", number % 3 == 0
        try:
            if server.deposit(app, subject).status != 201 or (is_erased and app.call("DELETE", f"/v1/subjects/{subject}").status != 200):
                return
        except (OSError, http.client.HTTPException):
            return
        acknowledged[subject] = 404 if is_erased else 200


def hand_over_under_load(old, new):
    """Starts the successor, and checks that it has every acknowledged write."""
    acknowledged = {}
    assert not json.loads(new.take_over("--copy-only", "--json").stdout)["adopted"]
    App(old).erase("late")
    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write_until_stopped, old, acknowledged)
        old.wait_for(lambda: len(acknowledged) > 1 or writer.done())
        try:
            new.take_over()
        except BaseException:
            old.kill()  # This ends the writer.
            raise
        writer.result()
    app = new.start().client("app-us")
    assert acknowledged and {subject: disclose(app, "account", subject).status for subject in acknowledged} == acknowledged
    assert outcome(new, "late") == "vault.subject.unknown"


def test_everything_carries_over(old, tmp_path):
    old.release_module(built(tmp_path))
    app = App(old)
    before, feed = observe(use_rights_and_limits(old)), app.call("GET", "/v1/flows/feed/subjects/ana").body
    write = ("PUT", "/v1/collections/members/subjects/ben", {"name": "Ben"})
    written = app.call(*write, {"Idempotency-Key": "once"})
    audit(old, "--state", tmp_path / "state", check=True)
    mirror, copy, new = export_log(old, tmp_path / "mirror"), old.fetch(), old.successor()
    new.sign(SIGNERS)
    hand_over_under_load(old, new)

    app = App(new)
    assert observe(new) == before and app.call("GET", "/v1/flows/feed/subjects/ana").body == feed
    assert app.call(*write, {"Idempotency-Key": "once"}).headers["Holdfast-Receipt"] == written.headers["Holdfast-Receipt"]
    app.call(*write, {"If-Match": written.headers["ETag"]})
    for words in ((), ("--state", tmp_path / "state")):
        said = audit(new, *words, check=True).stdout
        assert "newco replaced oracle as the trustee, by a handover" in said and "RESTORED" not in said
    new.verify(source=export_log(new, mirror), check=True)
    run("escrow", "check", new.fetch(into=copy), "--key", new.folder / "newco.key")
    new.cli("key", "rotate-root", profile="newco")
    assert (old.dir / "keys/root.keys").read_text().split()[-2] not in (new.dir / "keys/root.keys").read_text()
    new.adopt(3)
    new.stop()
    assert observe(new.start()) == before and new.status()["trustee"] == "newco"


def test_a_legal_hold_outlasts_two_handovers(old):
    App(old).erase("ben")
    held, server = App(old).query("reports.queue", flow="moderation")["records"], old
    for name in ("newco", "third"):
        server = server.successor(name)
        server.sign()
        server.take_over()
        (found,) = App(server.start()).query("reports.queue", flow="moderation")["records"]
        assert [found[each] for each in ("subject", "data")] == [held[0][each] for each in ("subject", "data")]
    assert audit(server, check=True).stdout.count("by a handover;") == 2


def test_the_old_server_keeps_its_keys_until_the_successor_confirms(old):
    new = old.successor()
    new.sign()
    new.take_over("--copy-only")
    assert old.status()["handover"] == {"to": "newco", "url": new.address, "stopped": False} and "storage.copy" in new.refused_start()
    new.take_over()
    assert_moved(old, new)
    old.kill()
    assert_moved(old.start(), new)
    assert new.take_over("--confirm", check=False).returncode != 0, "the successor does not run yet"
    own = old.client().call("GET", "/log/checkpoint").body
    assert old.client("newco").call("POST", "/v1/handover/confirmation", own, {"Content-Type": "text/plain"}).code == "handover.unconfirmed"
    assert json.loads(new.take_over("--json").stdout)["adopted"] and all(has_keys(old))
    new.start()
    old.stop()
    assert "cannot resume" in run("agreement", "adopt", old.signed(2), "--offline", "--dir", old.dir, check=False).stderr
    old.start()
    assert "handover.backup" in run(*new.takeover_words(), "--confirm", check=False).stderr
    new.take_over("--confirm")
    assert not any(has_keys(old)) and "handover.done" in old.events()
    assert_moved(old, new)
    assert "has handed the service over" in run("doctor", "--dir", old.dir, check=False).stdout
    new.address = "https://corrected.example"
    assert "--address was ignored" in new.take_over("--confirm").stderr
    assert old.stop() == 0
    (old.dir / "keys/log.key.handed-over").write_text(new.address + "\n")
    assert_moved(old.start(), new)
    new.take_over("--confirm")
    assert outcome(new, "ana") == 200


def test_the_parties_enrol_at_the_successor_beforehand(old, tmp_path):
    new = old.successor(parties=(), init=["--enrolment"]).start()
    overseer, app = tmp_path / "overseer", tmp_path / "app"
    run("enrol", invite(new, "treasury"), "--dir", overseer, "--signing-key", tmp_path / "treasury.key")
    run("enrol", invite(new, "app-us", "--no-signing-key"), "--dir", app)
    new.stop()
    new.sign()
    new.take_over()
    new.start()
    assert "ana@example.org" in run("get", "account", "ana", "--dir", app).stdout
    run("escrow", "fetch", tmp_path / "copy", "--dir", overseer)
    run("suspend", "app-us", "--dir", overseer)
    assert error_code(run("get", "account", "ana", "--dir", app, check=False)) == "party.suspended"
    new.verify("--dir", overseer, "--as", "treasury", check=True)


def test_a_handover_needs_the_signed_version_and_its_successor(old):
    new = old.successor()
    new.sign(["bytedance", "oracle"])
    assert error_code(new.take_over(check=False)) == "agreement.quorum"
    new.sign(edit=lambda text: text + f'gap: {{from: 1, to: 9, root: "{"A" * 43}="}}\n')
    assert error_code(new.take_over(check=False)) == "handover.gap"
    assert error_code(old.cli("agreement", "adopt", new.sign(), profile="oracle", check=False)) == "agreement.log.other"
    new.take_over("--copy-only")
    for party, step in itertools.product(("bytedance", "oracle"), ("", "/copy", "/stop")):
        App(old, party).call("POST", "/v1/handover" + step, {"agreement": new.in_force.read_text(), "url": new.address}, status=403)
    assert custodians(old) == {"oracle": True, "newco": True}
    old.adopt(2)
    old.stop()
    assert custodians(old.start()) == {"oracle": True, "newco": False}, "it may have kept its copy"
    assert old.client("newco").call("POST", "/v1/handover/stop").status == 403, "another version has ended the handover"
    assert error_code(new.take_over(check=False)) == "agreement.version.stale" and outcome(old, "ana") == 200


def test_the_old_trustee_resumes_if_the_successor_is_lost_before_it_has_served(old):
    new = old.successor()
    new.sign()
    new.take_over()
    old.stop()
    run("agreement", "adopt", old.signed(2), "--offline", "--dir", old.dir)
    assert outcome(old.start(), "ana", "support", "bytedance") == 200 and audit(old).returncode == 0
    new.launch().wait_for(lambda: "witness.waiting" in new.events() or new.is_ready())
    assert not new.is_ready()


def test_both_trustees_have_their_keys_in_a_token(old, tmp_path, monkeypatch):
    def new_token(name):
        hsm = SoftHsm(tmp_path / name).use(monkeypatch)
        hsm.add_token()
        return hsm.uri(module=MODULE)

    old.stop()
    run("key", "token", "move", "--token", new_token("old-hsm"), "--dir", old.dir)
    old.start().cli("key", "rotate-root", profile="oracle")
    new = old.successor(init=["--token", new_token("new-hsm")])
    new.sign()
    hand_over_under_load(old, new)
    new.take_over("--confirm")
    assert "rotation-due" in new.status()["keys"] and not any(has_keys(old))
    new.cli("key", "rotate-root", profile="newco")
    assert [place.partition(":")[0] for place in new.status()["keys"].values()] == ["pkcs11", "pkcs11"]
    assert outcome(new, "ana", "support", "bytedance") == 200 and audit(new).returncode == 0


def test_no_other_socket_gets_a_port_that_the_old_server_chose(tmp_path):
    with Incumbent(tmp_path) as old, socket.socket() as other, ThreadPoolExecutor(1) as pool:
        new = old.start().successor()
        new.sign()
        new.take_over()
        confirmation = pool.submit(new.start().take_over, "--confirm")
        while not wait([confirmation], 0.005).done:
            with contextlib.suppress(OSError):
                other.bind(("127.0.0.1", urlsplit(old.evidence_url).port))
        confirmation.result()
        assert other.getsockname()[1] == 0
        assert_moved(old, new)


@pytest.mark.parametrize("remedy", ["new key", pytest.param("option", marks=pytest.mark.full)])
def test_the_old_server_is_stopped_only_if_the_new_one_could_start(tmp_path, remedy):
    with Incumbent(tmp_path, ["notary"]) as old:
        new, (witness,) = old.start().successor(), old.witnesses
        new.sign()
        (new.dir / "tls/server.key").chmod(0o644)
        assert error_code(new.take_over(check=False)) == "key.file.wide"
        (new.dir / "tls/server.key").chmod(0o600)
        witness.stop()
        assert error_code(new.take_over(check=False)) == "takeover.witnesses"
        for path in (witness.folder / "agreement.signed", *witness.folder.glob("*.lineage")):
            path.unlink()
        witness.start()
        assert error_code(new.take_over(check=False)) == "takeover.witnesses" and not old.status()["handover"]["stopped"]
        if remedy == "option":
            new.take_over("--skip-witness-check")
        witness.stop()
        (witness.folder / "logs").write_text(new.log_key)
        witness.start()
        new.take_over()
        assert new.start().status()["trustee"] == "newco"


@pytest.mark.parametrize("party, path", [("newco", "/v1/handover/copy"), pytest.param("agent", "/v1/escrow/backups", marks=pytest.mark.full)])
def test_a_suspension_cuts_a_running_transfer(old, party, path):
    new = old.successor()
    App(old, "newco").call("POST", "/v1/handover", {"agreement": new.sign().read_text(), "url": new.address})
    Media(old).upload("posts.video", "ana", VIDEO * 5, key="first")  # This is more than the sockets can buffer.
    tls = ssl.create_default_context(cafile=old.dir / "tls/ca.crt")
    tls.load_cert_chain(old.dir / f"clients/{party}.crt", old.dir / f"clients/{party}.key")
    with contextlib.closing(http.client.HTTPSConnection(urlsplit(old.url).netloc, context=tls)) as connection:
        connection.request("POST", path, b"", {"Content-Type": "application/octet-stream"})
        response = connection.getresponse()
        assert response.status == 200
        order(old, "suspend", party)
        with pytest.raises((http.client.IncompleteRead, OSError)):
            response.read()
    if party == "newco":
        assert error_code(new.take_over(check=False)) == "party.suspended"
