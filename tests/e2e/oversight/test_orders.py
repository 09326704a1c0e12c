"""One signature stops a party, a flow or a certificate, from wherever it comes; others notice nothing, and the evidence shows it."""
import json
import socket
import struct
import threading
import time
import urllib.request

import pytest

from holdfast import Holdfast, bring_in, disclose, run
from raw import Wire

NOBODY_STOPS = "  module: {signed-by: [operator, overseer], seen-by: [overseer]}"
TEXT = {"Content-Type": "text/plain"}
PEOPLE = 200
CLOSED = 7  # TCP_CLOSE


def with_orders(text):
    return text.replace(NOBODY_STOPS, NOBODY_STOPS + "\n  suspend: {signed-by: overseer}")


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path, limit="100000 subjects per day")
    it.start(adopt=False)
    it.adopt(edit=with_orders)
    it.adopted = True
    it.deposit(it.client("app-us"), "ana")
    yield it
    it.stop()


def ordered(one, *words, key="treasury", **options):
    done = run(*words, "--key", one.folder / f"{key}.key", "--dir", one.dir, "--json", **options)
    return json.loads(done.stdout) if done.returncode == 0 else json.loads(done.stderr)["error"]["code"]


def post(url, note):
    """As anybody would who carries it: without a certificate, over plain HTTP."""
    request = urllib.request.Request(url, data=note, headers=TEXT, method="POST")
    try:
        with urllib.request.urlopen(request) as answer:
            return answer.status, json.loads(answer.read())
    except urllib.error.HTTPError as refused:
        return refused.code, json.loads(refused.read())["code"]


def test_a_party_is_suspended_until_it_is_resumed(one):
    app, abroad, overseer = one.client("app-us"), one.client("bytedance"), one.client("treasury")
    assert disclose(abroad, "support", "ana").status == 200
    given = ordered(one, "suspend", "bytedance", "--reason", "the audit of 3 March")
    assert given["says"] == "suspend party bytedance"
    refused = disclose(abroad, "support", "ana")
    assert (refused.status, refused.code) == (403, "party.suspended") and "treasury" in refused.json()["detail"]
    batch = abroad.call("POST", "/v1/flows/support/batch", '"ana"\n', {"Content-Type": "application/x-ndjson"})
    assert (batch.status, batch.code) == (403, "party.suspended")
    assert disclose(app, "account", "ana").status == 200 and one.deposit(app, "ben").status == 201

    status = overseer.call("GET", "/v1/status").json()["suspended"]
    assert [(each["name"], each["signed-by"], each["reason"]) for each in status] == [
        ("bytedance", ["treasury"], "the audit of 3 March")]
    assert 'name="suspensions"} 1' in app.call("GET", "/metrics").body.decode()
    entry = app.call("GET", f"/v1/entries/{given['receipt']}").json()
    assert (entry["kind"], entry["order"], entry["party"]) == ("order.given", given["says"], "treasury")
    shown = app.call("GET", f"/log/order/{given['order']}")
    note = shown.body.decode()
    assert "\norder: suspend party bytedance\n" in note and "\u2014 treasury " in note
    assert shown.headers["Access-Control-Allow-Origin"] == "*", "as all evidence has it"

    one.kill()  # it holds after any crash
    one.start()
    assert disclose(one.client("bytedance"), "support", "ana").code == "party.suspended"
    assert ordered(one, "resume", "bytedance", key="oracle", check=False) == "agreement.resume.quorum"
    assert ordered(one, "resume", "bytedance")["says"] == f"resume {given['order']}"
    assert disclose(one.client("bytedance"), "support", "ana").status == 200
    checked = json.loads(one.verify("--json").stdout)
    assert checked["entries"]["order.given"] == 2 and checked["findings"] == [], checked
    mirror = one.folder / "mirror"
    run("log", "export", mirror, "--log", one.evidence_url)
    assert one.verify(source=mirror).returncode == 0
    assert "suspend party bytedance, by order of treasury" in one.report("--json")


def test_an_order_is_signed_without_a_network_and_carried_by_anybody(one):
    file = one.folder / "stop.order"
    run("suspend", "--flow", "support", "--until", "2d", "--agreement", "us-users", "--key", one.folder / "treasury.key", "-o", file)
    url = one.evidence_url.removesuffix("/log") + "/v1/orders"
    note = file.read_bytes()
    assert post(url, note.replace(b"flow support", b"flow account")) == (403, "note.signature.wrong")
    assert post(url, b"x") == (400, "note.malformed")
    assert post(url, b"x" * 20000)[0] == 413
    status, given = post(url, note)
    assert status == 201 and given["says"].startswith("suspend flow support until ")
    assert disclose(one.client("bytedance"), "support", "ana").code == "flow.suspended"
    assert disclose(one.client("app-us"), "account", "ana").status == 200
    assert post(url, note) == (409, "order.known")
    assert ordered(one, "resume", "--flow", "support", "--server", one.evidence_url)["says"] == f"resume {given['order']}"
    assert post(url, note) == (409, "order.known"), "an old order brings nothing back"
    assert disclose(one.client("bytedance"), "support", "ana").status == 200
    with urllib.request.urlopen(url) as answer:
        assert json.loads(answer.read()) == {"agreement": "us-users", "version": 1, "suspended": []}


def is_shut_out(client):
    """By an answer, or by the end of its connection: whichever comes first."""
    try:
        answer = disclose(client, "account", "ana")
        return answer.status == 401 and answer.code.startswith("certificate.")
    except OSError:  # ssl.SSLError is one
        return True


def test_a_stolen_certificate_gets_in_no_more(one):
    stolen, path = one.client("app-us"), one.dir / "clients/app-us.crt"
    assert disclose(stolen, "account", "ana").status == 200
    assert ordered(one, "revoke", "app-us", key="bytedance", check=False) == "agreement.suspend.quorum"
    ordered(one, "revoke", "app-us", key="oracle")
    assert is_shut_out(stolen)
    with pytest.raises(OSError):  # the handshake is refused
        disclose(one.client("app-us"), "account", "ana")
    path.unlink()
    path.with_suffix(".key").unlink()
    run("key", "certificate", "--party", "app-us", "--dir", one.dir)
    assert disclose(one.client("app-us"), "account", "ana").status == 200

    ordered(one, "suspend", "--certificate", path)
    with pytest.raises(OSError):
        disclose(one.client("app-us"), "account", "ana")
    ordered(one, "resume", "--certificate", path)
    assert disclose(one.client("app-us"), "account", "ana").status == 200


def test_the_log_has_each_certificate_of_a_party_once_and_none_of_a_subject(one):
    def logged():
        changes = json.loads(one.report("--json"))["changes"]
        return [each["what"].split()[1].rstrip(",") for each in changes if each["kind"] == "certificate.used"]

    assert one.subject_client("ana").call("GET", "/v1/subjects/ana/export").status == 200
    one.stop()
    one.start()
    assert disclose(one.client("app-us"), "account", "ana").status == 200
    assert logged() == ["app-us"]
    ordered(one, "revoke", "app-us", key="oracle")
    for ending in ("crt", "key"):
        (one.dir / f"clients/app-us.{ending}").unlink()
    run("key", "certificate", "--party", "app-us", "--dir", one.dir)
    assert disclose(one.client("app-us"), "account", "ana").status == 200
    assert logged().count("app-us") == 2
    assert one.verify().returncode == 0


def test_a_revocation_parts_certificates_that_are_issued_a_moment_before_and_after(one):
    for _ in range(3):  # each round begins with a second, so its certificate and its order share one
        client = one.client("app-us")
        assert disclose(client, "account", "ana").status == 200
        ordered(one, "revoke", "app-us", key="oracle")
        assert is_shut_out(client)
        for ending in ("crt", "key"):
            (one.dir / f"clients/app-us.{ending}").unlink()
        run("key", "certificate", "--party", "app-us", "--dir", one.dir)


def received(connection):
    """What the kernel got from the other side until now, and whether the connection is open: tcp_info of linux/tcp.h."""
    info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 136)
    return struct.unpack_from("Q", info, 128)[0], info[0] != CLOSED


def test_what_is_under_way_ends_within_a_second_and_others_notice_nothing(one):
    """Under full load on every core: whole batches, answers that nobody takes, and single reads of two parties."""
    app = one.client("app-us")
    people = [f"p{i}" for i in range(PEOPLE)]
    bring_in(app, "profile", [{"subject": each, "language": "en", "zip": "94105"} for each in people])
    lines = "".join(f'"{each}"\n' for each in people * 50).encode()
    batch = (f"POST /v1/flows/support/batch HTTP/1.1\r\nHost: a\r\nContent-Type: application/x-ndjson\r\n"
             f"Content-Length: {len(lines)}\r\n\r\n").encode()
    stop, good, refused, wrong = threading.Event(), {"bytedance": 0, "app-us": 0}, [], []

    def read(party, flow):
        client, stopped = one.client(party), False
        while not stop.is_set():
            answer = disclose(client, flow, people[good[party] % PEOPLE])
            if answer.status == 200 and not stopped:
                good[party] += 1
            elif party == "bytedance" and answer.status == 403 and answer.code == "party.suspended":
                stopped = True
                refused.append(party)
            else:
                wrong.append((party, answer.body))

    given = threading.Event()

    def take(wire):
        """Batch after batch, taken slowly, so that much is always on its way."""
        last = b"0\r\n\r\n"
        while not given.is_set() and wire.send(batch + lines):  # a later batch would get a refusal, which is bytes too
            wire.left = b""
            while not wire.left.endswith(last):
                wire.left = wire.left[-len(last):]
                if not wire.more() or b"party.suspended" in wire.left:
                    return
                time.sleep(0.005)

    wires = [Wire(one.url, one.context("bytedance")) for _ in range(4)]
    threads = [threading.Thread(target=take, args=[wire]) for wire in wires]
    threads += [threading.Thread(target=read, args=case) for case in [("bytedance", "support"), ("app-us", "account")] * 2]
    for thread in threads:
        thread.start()
    one.wait_for(lambda: all(received(wire.socket)[0] > 200_000 for wire in wires) and good["app-us"] > 100)
    begun = [received(wire.socket) for wire in wires]
    one.wait_for(lambda: all(received(wire.socket)[0] > before for wire, (before, _) in zip(wires, begun)))
    ordered(one, "suspend", "bytedance")
    given.set()
    at = time.time()  # the bench measures from the signature, with a sync that a busy disk may stretch
    one.wait_for(lambda: time.time() > at + 1)
    at_one_second = [received(wire.socket) for wire in wires]
    since = good["app-us"]
    one.wait_for(lambda: good["app-us"] > since + 100 and len(refused) > 50)
    later = [received(wire.socket) for wire in wires]
    stop.set()
    for thread in threads:
        thread.join()
    assert [count for count, _ in at_one_second] == [count for count, _ in later], "bytes came later than a second after the order"
    assert wrong == []
    assert json.loads(one.verify("--json").stdout)["findings"] == []


def test_a_caller_that_has_gone_is_not_taken_for_a_slow_one(one):
    """As Python's urllib calls: it closes after the body, and so resets the connection before the server's last bytes are acknowledged."""
    one.stop()
    with open(one.dir / "holdfast.yaml", "a") as configuration:
        configuration.write("bounds: {idle-seconds: 3600}\n")
    one.start()
    app = one.client("app-us")
    for _ in range(20):
        assert app.call("GET", "/v1/flows/account/subjects/ana", None, {"Connection": "close"}).status == 200
    one.wait_for(lambda: b"\nholdfast_connections 1\n" in app.call("GET", "/metrics").body)


def test_followed_changes_end_and_the_commands_explain_themselves(one):
    wire = Wire(one.url, one.context("app-us"))
    wire.send(b"GET /v1/collections/profile/changes HTTP/1.1\r\nHost: a\r\n\r\n")
    while b"event: begin" not in wire.left:
        assert wire.more()
    wire.left = b""
    ordered(one, "suspend", "app-us")
    assert not wire.more(), "the stream ends, though nothing changed"
    app = one.client("app-us")
    assert one.deposit(app, "eve").status == 201, "deposits go on"
    assert app.call("GET", "/v1/subjects/ana/export").code == "party.suspended"
    assert app.call("GET", "/v1/collections/profile/subjects").code == "party.suspended"
    assert one.subject_client("ana").call("GET", "/v1/subjects/ana/export").status == 200, "people see what is held of them"

    assert ordered(one, "suspend", "bytedanse", check=False) == "order.party"
    assert ordered(one, "resume", "bytedance", check=False) == "cli.order.none"
    for words, code in [(["suspend"], "cli.order.what"), (["suspend", "bytedance"], "cli.order.key"),
                        (["suspend", "--order", one.folder / "treasury.vkey"], "note.malformed")]:
        done = run(*words, "--dir", one.dir, "--json", check=False)
        assert done.returncode == 2 and json.loads(done.stderr)["error"]["code"] == code, done.stderr
