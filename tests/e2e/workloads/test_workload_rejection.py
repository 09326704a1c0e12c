"""Turning down a proposal leaves the release in force."""
import os
import subprocess

import pytest

from holdfast import BINARY, HANG_SECONDS
from test_workload_api import Site
from workload_api import Release, approve, with_workload


@pytest.fixture
def site(tmp_path):
    one = Site(tmp_path, with_workload)
    yield one
    one.stop()


def overseer(site, words):
    return site.cli("workload", *words.split(), profile="treasury", check=False)


def test_a_rejection_never_takes_the_release_in_force(site):
    first = approve(site)
    second = Release(site, 2, signers=("bytedance", "treasury"))
    assert second.submit().status == 201
    assert "holdfast workload reject site --release 2" in overseer(site, "show site").stdout
    asked = overseer(site, "withdraw site")
    assert asked.returncode == 2 and "workload reject site" in asked.stderr and "withdraw site --release 1" in asked.stderr
    assert "nothing stops" in overseer(site, "reject site").stdout and second.release().code == "module.unknown"
    assert "cli.reject.none" in overseer(site, "reject site").stderr, "a second party objects too"
    for query, code in (("keep=in-force", "module.in-force"), ("keep=", "request.query"), ("kep=in-force", "request.query")):
        assert site.client("treasury").call("DELETE", f"/v1/modules/{first.hash}?{query}").code == code

    assert Release(site, 3, first.containers).submit().status == 201
    for words in ("reject site", "withdraw site --release 3"):
        assert "the same content" in overseer(site, words).stderr
    site.running(first)
    assert "Version 1 of site was in force" in overseer(site, "withdraw site --release 1").stdout
    assert first.show().code == "module.unknown"


def test_a_person_is_asked_before_the_release_in_force_is_withdrawn(site):
    release = approve(site)
    keyboard, terminal = os.openpty()
    for answer, exit_code, status in ((b"\n", 2, 200), (b"y\n", 0, 404)):
        os.write(keyboard, answer)
        command = [BINARY, "workload", "withdraw", "site", "--dir", site.dir, "--as", "treasury"]
        assert subprocess.run(command, stdin=terminal, stderr=terminal, timeout=HANG_SECONDS).returncode == exit_code
        assert release.show().status == status
    os.close(keyboard)
    os.close(terminal)


def test_one_command_signs_and_releases_only_what_is_confirmed(site):
    release, file = Release(site), site.folder / "signed.statement"
    assert release.submit().status == 201

    def sign(party, answer):
        keyboard, terminal = os.openpty()
        with open(keyboard, "wb", 0) as keys, open(terminal) as stdin:
            keys.write(answer)
            words = ["site", "--sign", site.folder / f"{party}.key", "-o", file, "--dir", site.dir, "--as", party]
            return subprocess.run([BINARY, "workload", "release", *words], stdin=stdin, capture_output=True, text=True, timeout=HANG_SECONDS)
    declined = sign("treasury", b"\n")
    assert "RELEASE=1" in declined.stdout and "workload.release.unconfirmed" in declined.stderr and not file.exists()
    assert f"Yours is in {file}" in sign("oracle", b"y\n").stderr
    assert "released: site version 1" in sign("treasury", b"y\n").stdout
    assert "no release is waiting" in sign("treasury", b"y\n").stderr


def test_a_superseded_proposal_does_not_delay_a_withdrawal(site):
    approve(site)
    assert [Release(site, version).submit().status for version in (2, 3)] == [201, 201]
    assert "Version 3" in overseer(site, "reject site").stdout
    assert "Version 1 of site was in force" in overseer(site, "withdraw site").stdout
