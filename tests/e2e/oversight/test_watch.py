"""The overseer's watcher, with a real server, mail relay and program. src/audit/watch tests its decisions."""
import base64
import glob
import json
import os
import re
import subprocess

import pytest
import yaml

from custody.rig import Incumbent
from holdfast import ROOT, disclose, run
from mail_rig import Mailbox
from test_emergency import PURPOSE, declare, one  # noqa: F401
from watch_rig import Watcher, kinds_in


def program(path, script):
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return path


def test_an_emergency_and_its_refusals_become_one_mail(one, tmp_path):  # noqa: F811
    with Mailbox(tmp_path) as mailbox:
        watcher = Watcher(one, tmp_path / "watch", mailbox)
        with watcher.running("--interval", "1s", "--gather", "1h"):
            assert "watch.state.locked" in watcher.once(check=False).stderr
            declare(one)
            one.wait_for(lambda: watcher.metrics()["open_findings critical"] == 1)
            operator = one.client("bytedance")
            assert disclose(operator, "rescue", "ana").status == 200
            assert {disclose(operator, "account", "ana").status for _ in range(50)} == {403}
            one.wait_for(lambda: "findings_total refusals.burst" in watcher.metrics())
        # Neither that kill nor a relay's refusal loses the message.
        mailbox.reply = "451 Try again"
        with watcher.running("--gather", "0s") as process:
            one.wait_for(lambda: watcher.metrics()["failed_deliveries_total mail:duty@treasury.example"] > 0)
            process.terminate()
            assert process.wait() == 0
        mailbox.reply = None
        watcher.once()
        mail, = mailbox.mails
        assert mail["Subject"].startswith("Holdfast critical: ") and kinds_in(mail) == {"emergency.open", "refusals.burst"}
        assert "Freshness: current" in mail.text and PURPOSE not in mail.text
        assert "to bytedance (abroad: CN), with profile.language in the clear" in mail.text
        assert watcher.metrics()["findings_total emergency.open"] == 1

        later = {**os.environ, "LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME": "+8d", "DONT_FAKE_MONOTONIC": "1"}
        watcher.once(env=later)
        _, digest, news = mailbox.mails
        assert re.search(r"To bytedance \(CN\), by flow rescue: 1 time, 1 record, \d+ B\n  In the clear: profile.language\n", digest.text)
        assert kinds_in(news) == kinds_in(digest) == {"emergency.unreviewed", "watch.frozen"}


def test_a_program_is_told_of_an_outage_until_it_accepts(holdfast, tmp_path):
    watcher, hook = Watcher(holdfast, tmp_path / "watch"), tmp_path / "a hook; $x"
    options = ("--run", hook, "--patience", "0s", "--json")
    program(hook, 'cat >> "$0.json"; exit 7')
    assert watcher.once(*options).stdout == ""
    absent = ["watch", tmp_path / "absent", *watcher.words()[2:], "--once", *options]
    rounds = [run(*absent, check=False) for _ in range(3)]
    assert all(each.returncode for each in rounds) and [bool(each.stdout) for each in rounds] == [False, False, True]
    assert "exited with 7" in rounds[2].stderr
    program(hook, "sleep 600")
    assert "did not end in time" in run(*absent, "--run-timeout", "1s", check=False).stderr
    program(hook, 'cat >> "$0.json"')
    watcher.once(*options)
    refused, repeated, recovery = map(json.loads, hook.with_suffix(".json").read_text().splitlines())
    assert refused == repeated and repeated["findings"] == json.loads(rounds[2].stdout)["findings"]
    assert [each["findings"][0]["kind"] for each in (repeated, recovery)] == ["watch.unreachable", "watch.recovered"]

    names = {name.split()[0] for name in watcher.metrics()}
    rules = yaml.safe_load((ROOT / "packaging/prometheus/watch-alerts.yaml").read_text())["groups"][0]["rules"]
    assert {re.search(r"holdfast_watch_(\w+)", rule["expr"])[1] for rule in rules} <= names
    manual, _ = (ROOT / "docs/oversee/watch.md").read_text().split("\n## Findings\n")
    assert [name for name in names if f"`{name}" not in manual] == []


def test_each_party_is_reminded_of_what_it_must_renew(holdfast, tmp_path):
    def due(party="treasury"):
        return sorted(each["values"]["what"] for each in holdfast.client(party).call("GET", "/v1/status").json()["attention"])

    def restart():
        holdfast.stop()
        holdfast.start(adopt=False)

    authority = holdfast.dir / "tls/ca.crt"
    shorten = ["openssl", "x509", "-in", authority, "-signkey", authority.with_suffix(".key"), "-days", "25"]
    authority.write_bytes(subprocess.run(shorten, check=True, capture_output=True).stdout)
    run("key", "certificate", "--server", "--days", "20", "--dir", holdfast.dir)
    for party, days in (("app-us", "10"), ("bytedance", "1")):
        for file in holdfast.dir.glob(f"clients/{party}.*"):
            file.unlink()
        run("key", "certificate", "--party", party, "--days", days, "--dir", holdfast.dir)
    restart()
    assert due("app-us") == ["authority", "client", "server"] and due("bytedance") == ["authority", "server"]
    assert b'holdfast_certificates_due{what="client"} 1' in holdfast.client().call("GET", "/metrics").body
    with Mailbox(tmp_path, tls=None) as mailbox:
        watcher = Watcher(holdfast, tmp_path / "watch", mailbox)
        reminders = [f"--remind={party}=ops@{party}.example" for party in ("oracle", "app-us", "bytedance", "orcale")]
        assert "watch.remind.party" in watcher.once(*reminders).stderr and watcher.once(*reminders).stdout == ""
        told = sorted((*mail.recipients, mail.text.count("certificate.expiring")) for mail in mailbox.mails)
        assert told == [("duty@treasury.example", 3), ("ops@app-us.example", 1), ("ops@oracle.example", 3)]
        assert "holdfast key authority" in mailbox.mails[0].text

    # A caller that keeps its certificate from the previous authority stops when that one ends.
    kept = holdfast.dir / "clients/treasury.crt"
    before = kept.read_bytes()
    run("key", "authority", "--dir", holdfast.dir)
    run("key", "certificate", "--server", "--days", "365", "--dir", holdfast.dir)
    kept.write_bytes(before)
    restart()
    assert due("oracle") == [] and due() == ["client"]


def test_the_test_message_checks_the_login(shared, tmp_path):
    with Mailbox(tmp_path, tls="implicit", login=("watch", "right")) as mailbox:
        password = tmp_path / "password"
        password.touch(0o600)
        words = [*Watcher(shared, tmp_path / "watch", mailbox).words(), "--test", "--smtp-user", "watch", "--smtp-password-file", password]
        password.write_text("wrong\n")
        refused = run(*words, check=False)
        assert refused.returncode != 0 and "mail.login" in refused.stderr and refused.stdout == ""
        password.write_text("right\n")
        run(*words, "--mail-to", "m@müller.example")
        assert mailbox.mails[1].recipients == ["m@xn--mller-kva.example"]
        assert mailbox.next()["Subject"] == "Holdfast test message" and not (tmp_path / "watch").exists()


@pytest.mark.parametrize("words, told", [
    ("--interval 5", "such as 30s"), ("--interval 0s", "zero"), ("--run absent", "watch.program.missing"), ("--mail-to a@b.example", "requires"),
    ("--mail-to a@b.example --mail-from a@b.example --smtp smtp://u:secret@127.0.0.1", "cli.watch.smtp"),
    ("--mail-to a@b.example --mail-from a@b.example --smtp smtp://127.0.0.1 --remind a@b.example", "PARTY=ADDRESS"),
    ("--mail-to a@b.example,c@b.example --mail-from a@b.example --smtp smtp://127.0.0.1", "mail.address")])
def test_a_wrong_option_fails_at_the_start(shared, tmp_path, words, told):
    done = Watcher(shared, tmp_path / "watch").once(*words.split(), check=False)
    assert done.returncode == 2 and told in done.stderr and "secret" not in done.stderr


def test_the_dated_checkpoint_is_a_standard_cosignature_and_is_reused(shared, tmp_path):
    anyone, app, stated = shared.client(), shared.client("app-us"), set()
    for number in range(10):
        shared.deposit(app, f"p{number}")
        stated.add(anyone.call("GET", "/log/dated-checkpoint").body.decode())
    times = []
    for note in stated:
        signature = base64.b64decode(note.split()[-1])
        times.append(int.from_bytes(signature[4:12], "big"))
        key = base64.b64decode((shared.dir / "keys/log.vkey").read_text().split("+", 2)[2])[1:]
        (tmp_path / "key").write_bytes(bytes.fromhex("302a300506032b6570032100") + key)  # RFC 8410
        (tmp_path / "signature").write_bytes(signature[12:])
        (tmp_path / "message").write_text(f"cosignature/v1\ntime {times[-1]}\n" + note.split("\n\n")[0] + "\n")
        subprocess.run("openssl pkeyutl -verify -pubin -inkey key -rawin -in message -sigfile signature".split(), cwd=tmp_path, check=True)
    assert max(times) - min(times) >= 5 * (len(times) - 1)
    assert anyone.call("GET", "/log/checkpoint").body.decode().count("—") == 1


def test_without_a_certificate_it_says_what_it_cannot_check(holdfast, tmp_path):
    holdfast.adopt(2, edit=lambda text: text + "auditors: [treasury]\n")
    holdfast.deposit(holdfast.client("app-us"), "ana")
    watcher = Watcher(holdfast, tmp_path / "watch")
    told = run("watch", holdfast.evidence_url, "--once", "--state", watcher.state, *(f"--party={key}" for key in watcher.keys)).stdout
    assert "Partly checked" in told and "Proposals are not watched" in told and watcher.metrics()["partly_checked"] == 1
    assert watcher.once().stdout == "" and watcher.metrics()["partly_checked"] == 0


def test_an_overseer_that_is_no_auditor_still_watches_the_public_log(holdfast, tmp_path):
    holdfast.adopt(2, edit=lambda text: text + "auditors: [oracle]\n")
    holdfast.deposit(holdfast.client("app-us"), "ana")
    watcher = Watcher(holdfast, tmp_path / "watch")
    done = watcher.once()
    assert "403" in done.stderr and "unknown.private" in done.stdout and "agreement.adopted" in done.stdout
    holdfast.adopt(3, edit=lambda text: text + "auditors: [treasury]\n")
    assert watcher.once().stderr == "" and watcher.metrics()["partly_checked"] == 0


def test_it_follows_a_successor_that_has_lost_verified_entries(tmp_path):
    with Incumbent(tmp_path) as old:
        copy, new = old.start().fetch(), old.successor()
        for subject in "abc":
            old.deposit(old.client("app-us"), subject)
        watcher = Watcher(old, tmp_path / "watch")
        watcher.once()
        old.stop()
        size, root = (copy / "log/checkpoint").read_text().splitlines()[1:3]
        new.sign(edit=lambda text: text + f'gap: {{from: {size}, to: {int(size) + 9}, root: "{root}"}}\n')
        new.recover(copy)
        watcher.server = new.start()
        assert {"log.gap", "trustee.changed"} <= {each["kind"] for each in json.loads(watcher.once("--json").stdout)["findings"]}
        lost, = watcher.state.glob("proof/gap-*/verified-checkpoint")
        assert int(lost.read_text().split()[1]) > int(size) and watcher.once().stdout == ""
