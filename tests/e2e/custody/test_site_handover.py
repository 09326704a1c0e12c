"""A handover brings the site up: what the successor lacks, its commands, and the callers that must follow."""
import json
import os
import pty
import re
import shlex
import socket
import subprocess
import types

import pytest
import yaml
from custody.rig import Incumbent, error_code
from enrolling import invite, turn_on_enrolment
from holdfast import BINARY, HANG_SECONDS, SIGNERS, free_port, run
from https_rig import HOST, Certificates, fetch, https_port
from mailed_codes import with_codes
from mirroring import SETTINGS, Shop, with_shop
from postgres import Postgres
from snapshot_rig import Machine, SnapshotTrustee, put, service
from workload_rig import Image, Instance, needs_root, wait_until


def missing(new, *words):
    done = new.take_over("--check", "--json", *words, check=False)
    assert done.stdout, done.stderr
    topics = {each["topic"] for each in json.loads(done.stdout)["needs"] if each["missing"]}
    assert done.returncode == bool(topics)
    return topics


def set_console(server, settings):
    file = server.dir / "holdfast.yaml"
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | {"console": {"listen": "127.0.0.1:0", **settings}}))


def retire(new):
    new.sign()
    said = new.take_over().stdout
    new.start().take_over("--confirm")
    return said


def follow(advice, invitation):
    run(*shlex.split(re.search(r"holdfast (enrol FILE .*?) \(", advice)[1].replace("FILE", str(invitation))))


def test_all_that_is_missing_is_named_before_anything_stops(tmp_path):
    console = {"url": "https://data.example", "mail": {"from": "my-data@data.example"},
               "sign-in": {"issuer": "https://127.0.0.1:1", "client-id": "holdfast", "name": "The App"}}
    with Incumbent(tmp_path) as old:
        plain = old.agreement
        old.agreement = lambda *arguments, **options: with_codes(plain(*arguments, **options), 587)
        set_console(old, console)
        new = old.start().successor()
        new.sign(["bytedance"])
        address, new.address = new.address, "https://new.example"
        with socket.create_server(("127.0.0.1", int(address.rsplit(":", 1)[1]))):
            assert missing(new) == {"tls", "port", "console", "mail", "openid", "version"}
        assert "handover" not in old.status() and not list(new.dir.glob("data/*"))
        new.address = address
        new.sign()

        keyboard, terminal = pty.openpty()
        with subprocess.Popen(["setsid", "--ctty", "env", "--default-signal=INT", BINARY, *new.takeover_words()],
                              stdin=terminal, stdout=terminal, stderr=terminal) as process:
            os.close(terminal)
            shown = b""
            while b"Ctrl-C leaves it serving" not in shown:
                shown += os.read(keyboard, 4096)
            os.write(keyboard, b"\x03")
            assert process.wait(HANG_SECONDS) != 0
        os.close(keyboard)
        assert shown.startswith(b"MISSING") and shown.count(b"MISSING") == 3 and not old.status()["handover"]["stopped"]

        set_console(new, console)
        assert missing(new) == set()
        set_console(new, {})
        assert "Still to do: People sign in with The App" in new.take_over().stdout, "a script is warned, and goes on"


@needs_root
def test_the_printed_commands_bring_an_https_site_up(tmp_path):
    certificates, port = Certificates(tmp_path), free_port()
    certificates.issue(HOST)
    with SnapshotTrustee(tmp_path) as old:
        plain = old.edit
        old.edit = lambda text: re.sub(r"web: \{port.*", "web: " + https_port(port=8000), plain(text))
        old.adopt(2)
        image = Image().save(tmp_path / "web.tar")
        old.release(containers={"web": service("httpd -p 8000 -h /www", volumes={"/www": "uploads"})}, volumes={"uploads": "files"})
        put(Machine(old, "one", ("--image", image, *certificates.flags)).says("web: up").volumes / "uploads", {"post": "moved"})
        new, options = old.successor(), ("--state", tmp_path / "state-two", "--publish", f"web=127.0.0.1:{port}")
        new.sign()
        assert missing(new, *options) == {"https"}
        assert error_code(new.take_over("--publish", "wbe=127.0.0.1:1", check=False)) == "cli.usage"
        certificates.issue("other.example")
        assert missing(new, *options, *certificates.flags) == {"https"}
        certificates.issue(HOST)
        done = new.take_over(*options, *certificates.flags)
        print(done.stderr, done.stdout)
        assert "MISSING" not in done.stderr
        certify, serve, gateway = (shlex.split(line, comments=True) for line in done.stdout.split("Bring the site up:\n")[1].splitlines())
        run(*certify[1:])
        assert serve == ["holdfast", "serve", "--dir", str(new.dir)]
        new.start()
        two = Instance(types.SimpleNamespace(folder=tmp_path, run_command=lambda *_: [BINARY, *gateway[2:]]), "two", ())
        old.others.append(two)

        def serves():
            assert two.process.poll() is None, two.printed()
            try:
                return fetch(certificates.connect(port), "/post").body == b"moved"
            except OSError:
                return False
        wait_until(serves, two.printed)


def test_the_agreement_in_force_comes_from_the_server_or_a_copy(tmp_path):
    with Incumbent(tmp_path) as old:
        copy, file = old.start().fetch(), tmp_path / "current.signed"
        old.adopt(2)
        old.fetch("--log-only")
        run("key", "certificate", "--party", "newco", "--dir", old.dir)
        old.cli("agreement", "fetch", "-o", file, profile="newco")
        assert file.read_text() == old.in_force.read_text()
        assert json.loads(old.cli("agreement", "fetch", "--json").stdout)["version"] == 2
    assert run("agreement", "fetch", "--escrow", copy).stdout == file.read_text()


@pytest.mark.full
def test_a_watcher_and_an_escrow_timer_say_how_they_follow(tmp_path):
    with Incumbent(tmp_path) as old:
        turn_on_enrolment(old)
        profile = tmp_path / "the overseer"
        run("enrol", invite(old.start(), "treasury", "--no-signing-key"), "--dir", profile)
        watch = ["watch", "--once", "--dir", profile, "--state", tmp_path / "watch", *(f"--party={old.vkeys[each]}" for each in SIGNERS)]
        timer = ["escrow", "fetch", tmp_path / "copy", "--dir", profile]
        run(*watch)
        run(*timer)
        new = old.successor(init=["--enrolment"])
        said = retire(new)
        assert "watcher  treasury:" in said and "escrow   agent, treasury:" in said
        said = run(*watch, check=False).stdout
        assert "watch.moved" in said and new.address in said and "--successor" in said
        for words in ((), ("--log-only",)):
            said = run(*timer, *words, check=False).stderr
            assert new.address in said and "--successor" in said
        follow(said, invite(new, "treasury", "--no-signing-key"))
        run(*timer, "--log-only")
        assert "trustee.changed" in run(*watch).stdout


@pytest.mark.full
def test_a_mirror_outside_a_workload_says_how_it_follows(tmp_path):
    old = Incumbent(tmp_path, edit=with_shop)
    old.adopt = lambda edit: Incumbent.adopt(old)  # Every version has the shop already.
    with Postgres(SETTINGS) as postgres, old, Shop(postgres, old) as shop:
        shop.start().settle()
        new = old.successor()
        assert "mirror   app-us:" in retire(new)
        wait_until(lambda: re.search(f"{new.address}.*restart the mirror", shop.log.read_text()), shop.log.read_text)
        shop.kill()
        shop.server, erased = new, shop.users()[0]
        new.cli("erase", erased, "--yes", profile="newco")
        shop.start()
        wait_until(lambda: erased not in shop.users(), shop.log.read_text)
        shop.settle()
