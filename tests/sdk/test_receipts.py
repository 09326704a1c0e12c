"""Receipts that the clients fetch hold offline, and those that were changed are found."""
import base64
import hashlib

import pytest

from conftest import Problem, harness

ADA = {"name": "Ada Example", "email": "ada@example.org", "language": "en"}


@pytest.fixture
def log_key(server):
    return (server.dir / "keys/log.vkey").read_text()


@pytest.fixture
def received(hf):
    subject = f"receipts-{hf.language}"
    hf.put("profile", subject, ADA)
    return hf.get("account", subject)


def test_a_receipt_holds(hf, received, log_key, server, tmp_path):
    receipt = hf.receipt(received)
    entry = hf.check_receipt(receipt, log_key)
    assert (entry["kind"], entry["party"], entry["flow"]) == ("released", "app-us", "account")
    # The command line says so too.
    for name in ("proof", "entry", "body"):
        (tmp_path / name).write_text(receipt[name])
    harness.run("log", "check-receipt", tmp_path / "proof", "--entry", tmp_path / "entry", "--log-key", server.dir / "keys/log.vkey",
                "--payload", tmp_path / "body", "--salt", receipt["salt"])


def test_receipts_of_a_deposit_a_batch_and_an_index(hf, log_key, received):
    deposit = hf.put("profile", f"deposit-{hf.language}", ADA)
    assert hf.check_receipt(hf.receipt(deposit), log_key)["kind"] == "deposited"
    (line,) = hf.batch("account", [f"deposit-{hf.language}"])["lines"]
    assert hf.check_receipt(hf.receipt({name: line[name] for name in ("data", "receipt", "salt", "body")}), log_key)["kind"] == "released"
    assert hf.check_receipt(hf.receipt(0), log_key)["kind"] == "agreement.adopted"


def changed(text, old, new):
    assert old in text
    return text.replace(old, new, 1)


def other_signature(proof):
    """One bit of it is another."""
    head, _, encoded = proof.rstrip("\n").rpartition(" ")
    raw = bytearray(base64.b64decode(encoded))
    raw[40] ^= 1
    return f"{head} {base64.b64encode(raw).decode()}\n"


def other_hash(proof):
    """Of the way to the root; the longest log that is alone has none."""
    lines = proof.split("\n")
    lines[2] = base64.b64encode(hashlib.sha256(b"another").digest()).decode()
    return "\n".join(lines)


@pytest.mark.parametrize("code, forge", [
    ("digest", lambda one: {**one, "body": changed(one["body"], "Ada", "Bob")}),
    ("digest", lambda one: {**one, "salt": "00" * 16}),
    ("salt", lambda one: {**one, "salt": one["salt"] + one["body"][:20].encode().hex(), "body": one["body"][20:]}),
    ("salt", lambda one: {**one, "salt": one["salt"] + "x"}),
    ("salt", lambda one: {**one, "salt": one["salt"] + "\n"}),
    ("salt", lambda one: {**one, "salt": one["salt"][:30]}),
    ("salt", lambda one: {**one, "salt": None}),
    ("private", lambda one: {**one, "private": "{}"}),
    ("entry", lambda one: {**one, "entry": changed(one["entry"], "account", "support")}),
    ("entry", lambda one: {**one, "index": one["index"] + 1}),
    ("entry", lambda one: {**one, "proof": other_hash(one["proof"])}),
    ("signature", lambda one: {**one, "proof": other_signature(one["proof"])}),
    ("signature", lambda one: {**one, "proof": one["proof"].rsplit("\n", 2)[0] + "\n"}),
    ("proof", lambda one: {**one, "proof": changed(one["proof"], "v1", "v2")}),
    ("proof", lambda one: {**one, "proof": ""}),
])
def test_a_forged_receipt_is_found(hf, received, log_key, code, forge):
    with pytest.raises(Problem) as caught:
        hf.check_receipt(forge(hf.receipt(received)), log_key)
    assert (caught.value.kind, caught.value.code) == ("Forged", f"client.receipt.{code}")


def test_another_logs_key(hf, received, log_key, tmp_path):
    receipt = hf.receipt(received)
    harness.run("key", "new", log_key.split("+")[0], "-o", tmp_path / "other.key")
    other = harness.run("key", "show", tmp_path / "other.key").stdout.strip().splitlines()[-1]
    with pytest.raises(Problem, match="client.receipt.signature"):
        hf.check_receipt(receipt, other)
    for wrong in ("keys/log.vkey", log_key.replace("+", "+0", 1), ""):
        with pytest.raises(Problem, match="client.log-key"):
            hf.check_receipt(receipt, wrong)
