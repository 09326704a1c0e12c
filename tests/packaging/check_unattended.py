"""`make test-systemd`: the last release is installed, upgraded by the manual, and then left alone.

The tests are the steps of one story, so they run in order. Two machines take each step at the same time.
"""
import base64
import concurrent.futures
import functools
import json
import os
import re
import shutil
import sys
import threading
import time

import pytest

from installations import AS_SERVICE, ESCROW, MIRROR, Confined, Unconfined, manual, site_environment
from systemd_machine import WORK, wait_for
from test_package import ROOT, sh

sys.path.append(str(ROOT / "tests/e2e"))
from short_certificates import expiry, shorten  # noqa: E402

LIFETIME_SECONDS = 45


@pytest.fixture(scope="module")
def confined(tmp_path_factory):
    with Confined(tmp_path_factory.mktemp("confined")) as machine:
        yield machine


@pytest.fixture(scope="module")
def unconfined(tmp_path_factory):
    with Unconfined(tmp_path_factory.mktemp("unconfined")) as machine:
        yield machine


def on_both(step):
    def test(confined, unconfined):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = {machine: pool.submit(step, machine) for machine in (confined, unconfined)}
        for machine, run in runs.items():
            print(f"{machine.folder}/journal.log: {run.exception() or 'passed'}")
        for run in runs.values():
            run.result()
    return test


def runs_of(machine):
    return {unit: machine.show(unit, "InvocationID") for unit in machine.units}


@on_both
def test_the_last_release_serves(machine):
    machine.install(os.environ["EARLIER_DEB"])
    machine.check_serving()
    machine.shell("systemctl start holdfast-escrow; holdfast verify --dir treasury --as treasury --state verified")


def test_the_last_release_saves_the_workload_with_its_mirror(confined):
    confined.holdfast("workload", "snapshot", "site")


def longest_outage(machine, done):
    """In seconds, between two responses of the site."""
    times = [time.monotonic()]
    while not done.is_set():
        if machine.users() is not None:
            times.append(time.monotonic())
    return max(later - earlier for earlier, later in zip(times, times[1:]))


@on_both
def test_the_upgrade_follows_the_manual(machine):
    version = sh("dpkg-deb", "--field", os.environ["DEB"], "Version").stdout.strip()
    shutil.copy(os.environ["DEB"], machine.path(f"/root/holdfast_{version}_amd64.deb"))
    done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        outage = pool.submit(longest_outage, machine, done)
        try:
            machine.shell(manual("operate/upgrade.md", "Upgrade Holdfast"))
            machine.check_serving()
        finally:
            done.set()
    print(f"{machine.app_unit}: the site did not respond for {outage.result():.1f} s")
    assert version in machine.holdfast("--version").stdout
    assert machine.path("/etc/ssl/certs/ca-certificates.crt").stat().st_size > 0
    for unit in machine.units:
        machine("cmp", f"/proc/{machine.show(unit, 'MainPID')}/exe", "/usr/bin/holdfast")
    machine("systemctl", "start", "holdfast-backup.timer")
    wait_for(lambda: machine.doctor()["backup"]["found"].startswith("the last checked one"), "the timer's first backup")


def test_the_earlier_snapshot_restores_with_the_installed_mirror(confined):
    def check_mirror():
        confined.shell('cmp "/proc/$(pgrep -f "^holdfast mirror run")/exe" /usr/bin/holdfast')
        started = [each for each in confined.holdfast("log", "tail", "-n", "999", "--json").stdout.splitlines() if '"workload.started"' in each]
        digest = bytes.fromhex(confined("sha256sum", "/usr/bin/holdfast").stdout[:64])
        assert base64.urlsafe_b64encode(digest).decode().rstrip("=") in started[-1]

    def last_snapshot():
        listed = json.loads(confined.holdfast("workload", "snapshot", "site", "--list", "--json").stdout)["snapshots"]
        return max(each["snapshot"] for each in listed)

    def restore(snapshot):
        settings = confined.path("/etc/holdfast/workloads/site.conf")
        ordinary = settings.read_text()
        settings.write_text(ordinary.replace("--dir", f"--restore {snapshot} --dir"))
        confined.shell(f"systemctl stop {confined.app_unit}; rm -r /var/lib/holdfast-workloads/*; systemctl start {confined.app_unit}")
        wait_for(lambda: confined.users() is not None, "the site")
        settings.write_text(ordinary)
        check_mirror()

    check_mirror()
    earlier = last_snapshot()
    confined.holdfast("workload", "snapshot", "site")
    current = last_snapshot()
    restore(earlier)
    assert confined.users() == dict(list(confined.people.items())[:1])
    # The story goes on with the people who joined after the upgrade.
    restore(current)
    confined.check_serving()


def test_the_manual_saves_and_restores_the_packaged_mirror(unconfined):
    environment = f"export {' '.join(site_environment())}\n"
    name = unconfined.sign_up()
    unconfined.shell(environment + manual("move-in/snapshots.md", "Back up and restore a mirrored app"))
    unconfined.erase(name)
    unconfined.shell(environment + f"""
        systemctl stop holdfast-mirror
        dropdb shop; createdb shop; psql -v ON_ERROR_STOP=1 shop <shop.sql
        rm -r {MIRROR}/mirror.state/*
        install -o holdfast -m 0600 state.db {MIRROR}/mirror.state""")
    assert name in unconfined.users()
    unconfined("systemctl", "start", "holdfast-mirror")
    wait_for(lambda: unconfined.succeeds("holdfast", "mirror", "ready", "--state", MIRROR), "the repeated erasure")
    assert unconfined.users() == unconfined.people


@on_both
def test_a_waiting_unit_says_for_what(machine):
    clients = machine.units[1:]
    machine.shell(f"systemctl stop {' '.join(machine.units)}; systemctl start {' '.join(clients)}")
    for unit in clients:
        wait_for(lambda: "waiting for" in (status := machine.show(unit, "StatusText")) and "8443" in status, f"the status of {unit}")
    machine("systemctl", "start", "holdfast")
    for unit in clients:
        wait_for(lambda: "waiting" not in machine.show(unit, "StatusText"), f"the end of the wait of {unit}")


@on_both
def test_everything_returns_after_a_reboot(machine):
    machine.reboot()
    machine.check_serving()


@on_both
def test_a_full_disk_needs_only_room(machine):
    def is_waiting():
        machine.shell("cat /dev/zero >>filler", check=False)
        machine.read(min(machine.people.values()))
        return "waiting for disk space" in machine.show("holdfast", "StatusText")
    machine.leave_room(1 << 20)
    is_waiting()
    machine("systemctl", "kill", "--signal=KILL", "--kill-who=main", *machine.units)
    # The server and the watcher start on the full disk. systemd holds the other unit back until the server is ready.
    wait_for(lambda: is_waiting() and machine.show("holdfast-watch", "NRestarts") != "0" and machine.show("holdfast-watch", "StatusText"),
             "the units' starts")
    machine.leave_room(16 << 30)
    machine.check_serving()


@on_both
def test_it_outlives_three_certificate_lifetimes_and_another_reboot(machine):
    # A timer's certificate is renewed only by a run, so the periods shrink with the lifetime.
    for name in ("backup", "escrow"):
        machine.write(f"/etc/systemd/system/holdfast-{name}.timer.d/often.conf",
                      "[Timer]\nOnCalendar=*:*:0/5\nAccuracySec=1s\nRandomizedDelaySec=0\n")
    machine.shell("systemctl daemon-reload; systemctl restart holdfast-backup.timer holdfast-escrow.timer")
    first_end = max(shorten(*pair, machine.path(f"{WORK}/tls"), LIFETIME_SECONDS) for pair in machine.certificates().items())

    def seconds_left():
        left = {path: expiry(path) - time.time() for path in machine.certificates()}
        assert all(0 < each <= LIFETIME_SECONDS + 1 for each in left.values()), left
        return min(left.values())

    def serve_until(end, margin):
        def is_over():
            assert machine.users() == machine.people
            return time.time() > end and seconds_left() > margin
        runs = runs_of(machine)
        wait_for(is_over, "the renewals")
        assert runs_of(machine) == runs, "a renewal restarts nothing"

    # A profile's certificate must not expire while the machine is down, so the reboot follows a renewal.
    serve_until(first_end, LIFETIME_SECONDS * 0.6)
    machine.reboot()
    machine.check_serving()
    serve_until(first_end + 2 * LIFETIME_SECONDS, 0)
    machine.check_serving()


@on_both
def test_the_timers_still_work(machine):
    size = machine.log_size()
    wait_for(lambda: json.loads(machine.holdfast("escrow", "check", f"{ESCROW}/copy", "--json", check=False).stdout).get("entries", 0) >= size,
             "the keyholder's copy")
    machine("systemctl", "start", "holdfast-backup", "holdfast-escrow")
    assert machine.doctor()["backup"]["found"].startswith("the last checked one")
    assert machine.shell("systemctl list-units --failed --no-legend 'holdfast*'") == ""


def test_the_workload_is_still_saved(confined):
    confined.holdfast("workload", "snapshot", "site")


@on_both
def test_the_log_still_verifies(machine):
    overseer = functools.partial(machine, "HOLDFAST_DIR=treasury", "holdfast")
    assert "GOOD" in overseer("verify", "--as", "treasury").stdout
    assert "GOOD" in overseer("verify", "--as", "treasury", "--state", "verified").stdout, "the log extends the one before the upgrade"
    size = machine.log_size()
    overseer("watch", "--as", "treasury", "--state", "watched", "--once")
    assert machine.watched_size("/root/watched") >= size


@on_both
def test_the_manual_restores_a_rotated_backup(machine):
    # Without the mirror, the people can only come from the backup.
    machine("systemctl", "stop", "holdfast-backup.timer", machine.app_unit)
    wait_for(lambda: machine.show("holdfast-backup", "ActiveState") == "inactive", "the timer's last run")
    backup = json.loads(machine.shell(f"{AS_SERVICE} backup --rotate --json --dir {WORK}"))
    folders = f"{backup['directory']} --keys {backup['keys_directory']}"
    machine.shell(re.sub(r"/backup/\S+ --keys \S+", folders, manual("operate/backup.md", "Restore")))
    machine.check_vault()
    assert "data.old" in str(machine.doctor())
