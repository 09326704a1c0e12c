"""Services renew and reload their own certificates."""
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import tempfile
import time

import pytest

from enrolling import invite, turn_on_enrolment
from holdfast import BINARY, SIGNERS, Holdfast, run
from short_certificates import expiry, shorten
from workload_rig import Image, Mock, Site, needs_root, wait_until

DAY = 86400


@pytest.fixture
def server(tmp_path):
    one = Holdfast(tmp_path)
    turn_on_enrolment(one)
    yield one.start()
    one.stop()


def age(one, name, seconds=30 * DAY, passed=29 * DAY):
    return shorten(one.dir / f"{name}.crt", one.dir / f"{name}.key", one.dir / "tls", seconds, passed)


def served_until(one, context=None):
    with socket.create_connection(("127.0.0.1", one.client().port)) as plain:
        with (context or one.context()).wrap_socket(plain, server_hostname="localhost") as link:
            return ssl.cert_time_to_seconds(link.getpeercert()["notAfter"])


def logged(one):
    return (one.folder / "server.log").read_text()


def watch_command(one, *who):
    parties = [word for name in SIGNERS for word in ("--party", one.folder / f"{name}.vkey")]
    return ["watch", one.url + "/log", *parties, "--state", one.folder / "watch", *(who or ("--dir", one.dir, "--as", "oracle"))]


def watch_once(one, *who):
    return run(*watch_command(one, *who), "--once", check=False).stderr


def advice(one, file):
    checks = json.loads(run("doctor", "--dir", one.dir, "--json", check=False).stdout)["checks"]
    return next(each["found"] + each.get("mend", "") for each in checks if file in each["found"])


def test_the_server_renews_while_it_runs_and_after_it_was_off(server):
    end = age(server, "tls/server")
    server.wait_for(lambda: expiry(server.dir / "tls/server.crt") == served_until(server) > end)
    server.stop()
    age(server, "tls/server", passed=40 * DAY)
    server.start()
    assert 29 * DAY < served_until(server) - time.time() <= 30 * DAY
    assert "the server renews it" in advice(server, "server.crt") and "tls.ends" not in logged(server)


def test_the_server_waits_for_a_whole_pair_and_leaves_a_foreign_one_alone(server, tmp_path):
    before, other = served_until(server), tmp_path / "other/tls"
    run("init", other.parent)
    end = shorten(other / "server.crt", other / "server.key", other, 30 * DAY, 29 * DAY)
    shutil.copy(other / "server.key", server.dir / "tls")
    server.wait_for(lambda: "tls.key" in logged(server))
    assert served_until(server) == before
    shutil.copy(other / "server.crt", server.dir / "tls")
    both = server.context()
    both.load_verify_locations(other / "ca.crt")
    server.wait_for(lambda: served_until(server, both) == end)
    assert expiry(server.dir / "tls/server.crt") == end and "where it was issued" in advice(server, "server.crt")


def test_without_enrolment_a_service_warns_and_doctor_names_the_command(holdfast):
    run("key", "certificate", "--gateway", "app-us", "--days", "5", "--dir", holdfast.dir)
    assert advice(holdfast, "gateway-app-us.crt").endswith("holdfast key certificate --gateway app-us")
    assert "does not renew itself" in advice(holdfast, "server.crt")
    for passed in (29 * DAY, 40 * DAY):
        end = age(holdfast, "clients/oracle", passed=passed)
        assert "enrolment.off" in watch_once(holdfast) and expiry(holdfast.dir / "clients/oracle.crt") == end


@pytest.mark.parametrize("passed", [29 * DAY, 40 * DAY])
def test_a_service_beside_the_server_renews_unless_it_is_revoked(server, passed):
    file = server.dir / "clients/oracle.crt"
    age(server, "clients/oracle", passed=passed)
    assert "renewed" in watch_once(server) and expiry(file) > time.time() + 29 * DAY
    end = age(server, "clients/oracle", passed=passed)
    run("revoke", "--certificate", file, "--key", server.folder / "oracle.key", "--dir", server.dir)
    assert "was not renewed" in watch_once(server) and expiry(file) == end


def test_a_service_that_starts_with_half_a_pair_renews_later(server, tmp_path):
    end, key = age(server, "clients/oracle"), server.dir / "clients/oracle.key"
    right = key.read_text()
    shutil.copy(server.dir / "clients/app-us.key", key)
    with open(tmp_path / "output", "w") as output, subprocess.Popen([BINARY, *watch_command(server)], stdout=output, stderr=output) as watcher:
        try:
            server.wait_for(lambda: "cannot be renewed" in (tmp_path / "output").read_text())
            key.write_text(right)
            server.wait_for(lambda: expiry(key.with_suffix(".crt")) > end)
        finally:
            watcher.terminate()


def test_the_escrow_timer_follows_a_new_authority_even_if_the_fetch_fails(server, tmp_path):
    profile = tmp_path / "profile"
    run("enrol", invite(server, "treasury", "--no-signing-key"), "--dir", profile)
    run("key", "authority", "--dir", server.dir)
    server.wait_for(lambda: server.cli("status", profile="oracle", check=False).returncode == 0)
    renewals = ["renewed" in run("escrow", "fetch", tmp_path / "copy", "--dir", profile, check=False).stderr for _ in range(2)]
    assert renewals == [True, False] and (profile / "tls/ca.crt").read_text() == (server.dir / "tls/ca.crt").read_text()


def test_a_renewal_that_cannot_replace_its_file_is_found_at_the_next_start(server, tmp_path):
    age(server, "clients/oracle")
    both, text = tmp_path / "both.pem", "".join((server.dir / f"clients/oracle.{each}").read_text() for each in ("crt", "key"))
    both.write_text(text)
    who = ("--cert", both, "--key", both, "--ca", server.dir / "tls/ca.crt")
    assert "is saved as" in watch_once(server, *who)
    assert "renewed" not in watch_once(server, *who) and both.read_text() == text


@needs_root
def test_root_replaces_only_what_the_folders_owner_could(server):
    end = age(server, "clients/oracle")
    with tempfile.TemporaryDirectory() as folder:
        os.chown(folder, 61001, 61001)
        shutil.copy(server.dir / "clients/oracle.crt", f"{folder}/own.crt")
        os.symlink(server.dir / "clients/oracle.crt", f"{folder}/link.crt")
        for name in ("own", "link"):
            assert "renewed" in watch_once(server, "--cert", f"{folder}/{name}.crt", "--key", server.dir / "clients/oracle.key", "--dir", server.dir)
        assert expiry(f"{folder}/own.crt") > expiry(f"{folder}/link.crt") == end


@needs_root
@pytest.mark.full
def test_renewals_on_a_full_disk_are_used_and_saved_later(server, tmp_path):
    disk, files = tmp_path / "watch", [server.dir / "tls/server.crt", server.dir / "clients/oracle.crt"]
    disk.mkdir()
    with contextlib.ExitStack() as cleanup:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "none", disk], check=True)
        cleanup.callback(subprocess.run, ["umount", "-l", disk])
        for file in files:
            file.symlink_to(shutil.move(file, disk))
        output = cleanup.enter_context(open(tmp_path / "output", "w"))
        watcher = cleanup.enter_context(subprocess.Popen([BINARY, *watch_command(server)], stdout=output, stderr=output))
        cleanup.callback(watcher.terminate)
        server.wait_for((disk / "metrics.prom").exists)
        ends = [age(server, name, 9, 0) for name in ("tls/server", "clients/oracle")]
        with pytest.raises(OSError):
            (disk / "filler").write_bytes(bytes(2 << 20))
        server.wait_for(lambda: served_until(server) and logged(server).count("certificate.renewed") >= 2)
        assert list(map(expiry, files)) == ends and "not saved yet" in logged(server)
        (disk / "filler").unlink()
        server.wait_for(lambda: min(map(expiry, files)) > time.time())


@pytest.fixture
def mock():
    return Mock()


@pytest.fixture
def site(tmp_path, mock):
    one = Site(tmp_path, {"api": f"host: api.example, port: {mock.port}, protocol: tcp, limit: 1GiB per year"})
    one.release(Image())
    yield one
    one.close()


def connection_to_vault(instance):
    """A workload's connection, which is opened again only if a response says so."""
    files = pathlib.Path(f"/proc/{instance.container()}/root/run/holdfast")
    context = ssl.create_default_context(cafile=files / "ca.crt")
    context.load_cert_chain(files / "client.crt", files / "client.key")

    class Inside(http.client.HTTPConnection):
        def connect(self):
            self.sock = context.wrap_socket(instance.connect(self.host, 443), server_hostname=self.host)
    return Inside("holdfast.internal")


@needs_root
def test_a_gateway_changes_to_a_new_key_and_authority(site, mock):
    instance, own = site.launch(), site.dir / "clients/gateway-app-us"
    run("key", "certificate", "--gateway", "app-us", "--dir", site.dir, "-o", site.folder / "new")
    shutil.copy(site.folder / "new.key", f"{own}.key")
    wait_until(lambda: "the former certificate stays in use" in instance.printed(), instance.printed)
    for ending in (".crt", ".key"):
        shutil.copy(site.dir / f"clients/oracle{ending}", f"{own}{ending}")
    wait_until(lambda: "another caller's certificate" in instance.printed(), instance.printed)
    assert instance.echoes("api.example", mock.port)
    for ending in (".crt", ".key"):
        shutil.copy(site.folder / f"new{ending}", f"{own}{ending}")
    site.stop()
    run("key", "authority", "--overlap", "0", "--dir", site.dir)
    site.start()
    wait_until(lambda: instance.echoes("api.example", mock.port), instance.printed)


@needs_root
@pytest.mark.full
def test_a_workload_notices_no_renewal_and_returns_after_a_long_suspension(site, mock):
    site.stop()
    turn_on_enrolment(site)
    instance, file = site.start().launch(), site.dir / "clients/gateway-app-us.crt"
    container = instance.container()
    for name in ("tls/server", "clients/gateway-app-us"):
        age(site, name, 9, 0)
    wait_until(lambda: "reloaded" in instance.printed(), instance.printed)
    vault = connection_to_vault(instance)

    def has_renewed_thrice():
        vault.request("GET", "/v1/agreement")
        response = vault.getresponse()
        assert response.read() and response.status == 200 and instance.echoes("api.example", mock.port), instance.printed()
        return logged(site).count("certificate.renewed") >= 3
    site.wait_for(has_renewed_thrice)
    site.order("suspend", "app-us")
    wait_until(lambda: " expired on " in instance.printed(), instance.printed)
    assert expiry(file) < time.time()
    site.order("resume", "app-us")
    wait_until(lambda: expiry(file) > time.time() and instance.echoes("api.example", mock.port), instance.printed)
    assert instance.container() == container
    site.assert_good()
