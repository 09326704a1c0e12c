"""Nothing crosses the border before strangers have seen it: witnesses, and servers that wait for them."""
import base64
import concurrent.futures
import hashlib
import json
import shutil
import threading

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from holdfast import Client, Holdfast, disclose, run
from witnesses import Limiter, Witness, have_shown, witnessed


@pytest.fixture
def watched(tmp_path):
    """A server that shows three witnesses what it does: two of the keepers' side, one of the operator's."""
    one = Holdfast(tmp_path)
    log_key = (one.dir / "keys/log.vkey").read_text().strip()
    one.witnesses = [Witness(tmp_path, name, log_key) for name in ("treasury", "university", "bytedance")]
    have_shown(one, one.witnesses)
    one.start(adopt=False)
    one.adopt(edit=witnessed(one.witnesses))
    one.adopted = True
    one.deposit(one.client("app-us"), "u-1")
    yield one
    one.stop()
    for witness in one.witnesses:
        witness.stop()


def watched_origin(holdfast):
    return (holdfast.dir / "keys/log.vkey").read_text().split("+")[0]


def cosigned_by(note, witnesses):
    """Who cosigned the checkpoint, by the specification and a library of others (C2SP tlog-cosignature)."""
    text, lines = note.rsplit("\n\n", 1)
    found = set()
    for line in lines.splitlines():
        _, name, signature = line.split(" ")
        raw = base64.b64decode(signature)
        for witness in witnesses:
            key_name, _, key = witness.key.split("+", 2)
            typed = base64.b64decode(key)
            key_id = hashlib.sha256(key_name.encode() + b"\n" + typed).digest()[:4]
            if name != key_name or raw[:4] != key_id:
                continue
            time = int.from_bytes(raw[4:12], "big")
            Ed25519PublicKey.from_public_bytes(typed[1:]).verify(raw[12:], f"cosignature/v1\ntime {time}\n{text}\n".encode())
            found.add(witness.name)
    return found


def test_what_leaves_was_seen_before_and_everybody_can_check_it(watched, tmp_path):
    released = disclose(watched.client("bytedance"), "support", "u-1")
    assert released.status == 200, released.body
    receipt = int(released.headers["Holdfast-Receipt"])
    note = Client(watched.evidence_url, None).call("GET", "/log/checkpoint").body.decode()
    assert "bytedance" in json.loads(watched.report("--json"))["witnesses"]
    assert int(note.splitlines()[1]) > receipt
    by = cosigned_by(note, watched.witnesses)
    assert "bytedance" in by and len(by) >= 2
    told = watched.verify()
    assert told.returncode == 0, told.stdout + told.stderr
    for witness in watched.witnesses:  # a stranger's view of the log, held against the server's
        assert watched.verify("--also", f"{witness.url}/{watched_origin(watched)}").returncode == 0
    monitored = f"{watched.witnesses[2].url}/{hashlib.sha256(watched_origin(watched).encode()).hexdigest()}"
    assert watched.verify("--also", monitored).returncode == 0

    proof = tmp_path / "receipt.tlog-proof"
    run("log", "proof", receipt, "--dir", watched.dir, "-o", proof)
    check = ("log", "check-receipt", proof, "--log-key", watched.dir / "keys/log.vkey", "--log", watched.evidence_url,
             "--agreement", watched.folder / "agreement-1.signed")
    assert "cosigned by all of keepers (1 of treasury, university), bytedance" in run(*check).stdout
    bare = "".join(line for line in proof.read_text().splitlines(True) if ".example/w " not in line)
    proof.write_text(bare)
    assert "[witness.quorum]" in run(*check, check=False).stderr
    run(*check[:-2])  # without the agreement's word it is as good as it was


def test_witnesses_away_stop_those_flows_alone(watched):
    operator, app = watched.client("bytedance"), watched.client("app-us")
    university, own = watched.witnesses[1], watched.witnesses[2]
    university.stop()
    assert disclose(operator, "support", "u-1").status == 200, "the quorum does without it"
    own.stop()
    watched.wait_for(lambda: disclose(operator, "support", "u-1").status == 503)
    size = json.loads(watched.cli("status", "--json", profile="oracle").stdout)["log"]["entries"]
    refused = disclose(operator, "support", "u-1")
    assert refused.code == "witness.away" and "'bytedance'" in refused.json()["detail"] and "Retry-After" in refused.headers
    batch = operator.call("POST", "/v1/flows/support/batch", '{"subject": "u-1"}\n', {"Content-Type": "application/x-ndjson"})
    assert "witness.away" in batch.body.decode() and "94" not in batch.body.decode()
    assert disclose(app, "account", "u-1").status == 200
    status = json.loads(watched.cli("status", "--json", profile="oracle").stdout)
    assert status["log"]["entries"] == size + 1, "who is told at once spends nothing: the one entry is the app's"
    behind = {each["witness"] for each in status["witnesses"] if "problem" in each}
    assert behind == {"university.example/w", "bytedance.example/w"}
    metrics = app.call("GET", "/metrics").body.decode()
    for each in watched.witnesses:  # as packaging/prometheus/alerts.yaml asks for it
        assert f'holdfast_witness_behind_seconds{{witness="{each.name}.example/w"}}' in metrics
    assert "[witness.quorum]" in watched.verify().stdout + watched.verify().stderr
    own.start()
    watched.wait_for(lambda: disclose(operator, "support", "u-1").status == 200)


def test_many_wait_together(watched):
    answers = []

    def ask():
        client = watched.client("bytedance")
        answers.extend(disclose(client, "support", "u-1").status for _ in range(10))

    threads = [threading.Thread(target=ask) for _ in range(20)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert answers == [200] * 200


def test_a_trustee_that_shows_two_histories_gets_nothing_out(watched, tmp_path):
    """Two servers under one key, from one store: each has entries that the other lacks."""
    watched.stop()
    twin = Holdfast.__new__(Holdfast)
    twin.__dict__.update(watched.__dict__)
    twin.folder, twin.dir = tmp_path / "twin", tmp_path / "twin" / "hf"
    shutil.copytree(watched.dir, twin.dir)
    # Both must pass the rollback check, so the twin has copies of the witnesses until it has started.
    config, copies, proxies = twin.dir / "holdfast.yaml", [], []
    for witness in watched.witnesses:
        shutil.copytree(witness.folder, twin.folder / witness.name)
        copies.append(Witness(twin.folder, witness.name, witness.log_key))
        proxies.append(Limiter(copies[-1]))
        config.write_text(config.read_text().replace(witness.url, proxies[-1].url))
    try:
        twin.start()
        watched.start()
        assert disclose(watched.client("bytedance"), "support", "u-1").status == 200
        for proxy, witness in zip(proxies, watched.witnesses):
            proxy.target = witness.url
        operator, app = twin.client("bytedance"), twin.client("app-us")
        for _ in range(5):  # with fewer entries than the other, as many, and more
            answer = disclose(operator, "support", "u-1")
            assert answer.status == 503 and answer.code == "witness.away", answer.body
            assert disclose(app, "account", "u-1").status == 200, "at home it goes on, and is found out by its witnesses"
        twin.wait_for(lambda: "witness.history" in (twin.folder / "server.log").read_text())
        assert disclose(watched.client("bytedance"), "support", "u-1").status == 200, "the history that they know goes on"
        also = watched.verify("--also", twin.evidence_url)
        assert also.returncode == 3
        twin.stop()
        assert "evidence.rollback" in run("serve", "--dir", twin.dir, check=False).stderr
    finally:
        for each in (twin, *proxies, *copies):
            each.stop()


def test_a_flow_that_wants_witnesses_gives_nothing_where_there_are_none(tmp_path):
    one = Holdfast(tmp_path)
    witness = Witness(tmp_path, "treasury", (one.dir / "keys/log.vkey").read_text().strip())
    witness.stop()
    one.start(adopt=False)
    try:
        one.adopt(edit=witnessed([witness], quorum="{need: all, of: [keepers]}"))
        one.deposit(one.client("app-us"), "u-1")
        refused = disclose(one.client("bytedance"), "support", "u-1")
        assert refused.code == "witness.away" and "holdfast.yaml names none" in refused.json()["detail"]
        assert disclose(one.client("app-us"), "account", "u-1").status == 200
    finally:
        one.stop()


def test_a_witness_takes_what_others_made_and_keeps_to_its_folder(tmp_path):
    """A log of Sigsum's making, by its verifier key; the rest of the protocol is in witness_test.cc."""
    origin = "sigsum.org/v1/tree/4d6d8825a6bb689d459628312889dfbb0bcd41b5211d9e1ce768b0ff0309e562"
    raw = bytes.fromhex("01ffdc2d4d98e4124d3feaf788c0c2f9abfd796083d1f0495437f302ec79cf100f")
    witness = Witness(tmp_path, "w", f"{origin}+5202289b+{base64.b64encode(raw).decode()}")
    note = (f"{origin}\n1\nKgAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n\n— {origin} UgIom7fPZTqpxWWhyjWduBvTvGVqsokMbqTArsQilegKo"
            "FBJQjUFAmQ0+YeSPM3wfUQMFSzVnnNuWRTYrajXpNUbIQY=\n")
    client = Client(witness.url, None)
    answer = client.call("POST", "/add-checkpoint", f"old 0\n\n{note}".encode())
    assert answer.status == 200 and cosigned_by(note + answer.body.decode(), [witness]) == {"w"}
    witness.stop()
    witness.start()
    again = Client(witness.url, None).call("POST", "/add-checkpoint", f"old 0\n\n{note}".encode())
    assert (again.status, again.body, again.headers["Content-Type"]) == (409, b"1\n", "text/x.tlog.size")
    assert Client(witness.url, None).call("GET", f"/{origin}/checkpoint").body.decode() == note
    assert Client(witness.url, None).call("GET", "/witness.vkey").body.decode().strip() == witness.key
    assert Client(witness.url, None).call("GET", "/add-checkpoint").status == 405
    second = run("witness", "--dir", witness.folder, "--listen", "127.0.0.1:0", "--log", witness.log_key, check=False)
    assert "[witness.running]" in second.stderr
    witness.stop()
    nameless = run("witness", "--dir", tmp_path / "new", "--log", witness.log_key, check=False)
    assert nameless.returncode == 2 and "[cli.witness.name]" in nameless.stderr


def test_a_log_whose_origin_is_not_the_name_of_its_key(tmp_path):
    key, origin = Ed25519PrivateKey.generate(), "example database tree"
    typed = b"\1" + key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
    key_id = hashlib.sha256(b"log.example\n" + typed).digest()[:4]
    vkey = f"log.example+{key_id.hex()}+{base64.b64encode(typed).decode()}"

    def note(origin, root):
        text = f"{origin}\n5\n{base64.b64encode(root * 32).decode()}\n"
        return f"{text}\n— log.example {base64.b64encode(key_id + key.sign(text.encode())).decode()}\n"

    def add(old, *checkpoint):
        return Client(witness.url, None).call("POST", "/add-checkpoint", f"old {old}\n\n{note(*checkpoint)}".encode())

    witness = Witness(tmp_path, "w", f"{vkey} {origin}")
    try:
        assert add(0, "log.example", b"a").status == 404
        cosigned = add(0, origin, b"a")
        witness.stop()
        witness.log_key = tmp_path / "logs"
        witness.log_key.write_bytes(f"# logs\r\n{vkey}\t{origin} \r\n".encode())
        witness.start()
        assert add(5, origin, b"b").status == 422
        served = Client(witness.url, None).call("GET", f"/{hashlib.sha256(origin.encode()).hexdigest()}/checkpoint").body.decode()
        assert served == note(origin, b"a") + cosigned.body.decode() and cosigned_by(served, [witness]) == {"w"}
    finally:
        witness.stop()
    assert "[cli.witness.logs]" in run("witness", "--dir", witness.folder, "--log", f"{vkey} # ours", check=False).stderr


@pytest.fixture
def limited(tmp_path):
    """A server whose one witness is behind a Limiter."""
    one = Holdfast(tmp_path)
    witness = Witness(tmp_path, "treasury", (one.dir / "keys/log.vkey").read_text().strip())
    one.limiter = Limiter(witness)
    have_shown(one, [one.limiter])
    one.start(adopt=False)
    one.adopt(edit=witnessed([witness], quorum="{need: all, of: [keepers]}"))
    one.deposit(one.client("app-us"), "u-1")
    yield one
    for each in (one, one.limiter, witness):
        each.stop()


def read(server, count=1):
    client = server.client("bytedance")
    return [disclose(client, "support", "u-1").status for _ in range(count)]


def problem(server):
    return json.loads(server.cli("status", "--json", profile="treasury").stdout)["witnesses"][0].get("problem", "")


def test_reads_wait_for_a_witness_with_a_rate_limit(limited):
    limited.limiter.rate = 10
    assert read(limited, 10) == [200] * 10
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        assert list(pool.map(lambda _: read(limited, 3), range(20))) == [[200] * 3] * 20
    statuses = [status for _, status in limited.limiter.seen]
    assert statuses.count(429) < statuses.count(200) < 50, "the server learns the pace, and readers share cosignatures"
    assert "does not cosign" not in (limited.folder / "server.log").read_text()


def test_a_configured_interval_provokes_no_429(limited):
    limited.stop()
    config = limited.dir / "holdfast.yaml"
    config.write_text(config.read_text().replace(f'"{limited.limiter.url}"', f'"{limited.limiter.url}", interval: 200ms'))
    limited.limiter.seen.clear()
    limited.start(adopt=False)
    assert read(limited, 4) == [200] * 4
    times = [at for at, _ in limited.limiter.seen]
    assert times[-1] - times[0] > 0.2 * (len(times) - 2)


def test_retry_after_is_obeyed_and_a_long_one_fails_reads_at_once(limited):
    limiter = limited.limiter
    assert read(limited) == [200]
    limiter.reply = 429, {"Retry-After": "1"}, b""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(read, limited)
        limited.wait_for(lambda: limiter.seen[-1][1] == 429)
        limiter.reply = None
        assert waiting.result() == [200]
    assert limiter.seen[-1][0] - limiter.seen[-2][0] >= 1
    limiter.reply = 429, {"Retry-After": "600"}, b""
    assert read(limited, 2) == [503] * 2 and "rate limit" in problem(limited)


@pytest.mark.parametrize("body", [b"", b"409 Conflict\n"])
def test_a_409_without_a_size_is_reported_as_a_possible_fork(limited, body):
    limited.limiter.reply = 409, {}, body
    refused = disclose(limited.client("bytedance"), "support", "u-1")
    assert refused.status == 503 and "witness.history" in refused.json()["detail"]
    assert "possible fork" in problem(limited), "the overseer sees it"
    assert any('"error"' in line and "witness.history" in line for line in (limited.folder / "server.log").read_text().splitlines())
    if not body:
        limited.limiter.reply = 500, {}, b""
        limited.wait_for(lambda: limited.limiter.seen[-1][1] == 500)
        assert "possible fork" in problem(limited), "an outage does not hide it"
