"""A release is rehearsed on a copy of the data, while the one before it serves."""
import contextlib
import http.client
import json
import time

import pytest

from holdfast import run
from https_rig import HOST, Certificates, fetch, https_port
from snapshot_rig import put, service, sh
from workload_rig import Image, Mock, Site, needs_root, wait_until

pytestmark = needs_root
TERMS = "    snapshots: {keep: 7d}\n    release-status: operator\n"
WAIVER = "{of: rehearsal, for: site, reason: It needs the vault to start.}, "
#: It fails if the volume has a file with the name of the query, or `broken`.
PAGE = b"""#!/bin/sh
[ ! -e /data/broken ] && [ ! -e "/data/broken-$QUERY_STRING" ] || echo 'Status: 500 Internal Server Error'
echo; echo $CODE $(cat /data/migrations)"""
IMAGE = Image({"app/cgi-bin/index.cgi": PAGE})
WAIT = "echo begun; until [ -e /data/go ]; do usleep 20000; done"


class RehearsedSite(Site):
    waivers = ""

    def __init__(self, folder):
        self.certificates, self.relay = Certificates(folder), Mock()
        self.certificates.issue(HOST)
        super().__init__(folder, {"api": f"host: api.example, port: {self.relay.port}, protocol: tcp, limit: 1MiB per year"},
                         https_port(port=8000), TERMS)
        IMAGE.save(folder / "web.tar")

    def agreement(self, version=1, edit=lambda text: text):
        return super().agreement(version, edit).replace("waivers: [", f"waivers: [{self.waivers}")

    def put_in_force(self, code, migration="true", start="true"):
        shared = {"volumes": {"/data": "data"}, "environment": {"CODE": f"v{code}"}}
        containers = {"migrate": {"image": "web.tar", "once": True, "command": sh(f"{migration}; echo {code} >>/data/migrations"), **shared},
                      "web": service(f"{start}; httpd -p 8000 -h /app", **shared, **{"depends-on": {"migrate": "completed"}})}
        file = self.folder / "workload.yaml"
        file.write_text(json.dumps({"workload": "site", "version": code, "containers": containers, "volumes": {"data": "files"}}))
        self.cli("workload", "submit", file, "--sign-with", self.folder / "bytedance.key", "-o", self.folder / "site.statement", profile="bytedance")
        self.approve()

    def serve(self):
        self.one = self.launch(options=("--allow-address", self.relay.address, "--stop-timeout", 1, *self.certificates.flags))
        self.volumes = self.one.state / "workloads/site/volumes"
        self.says("is served")

    def says(self, text, times=1):
        wait_until(lambda: (self.one.printed() + self.one.logged()).count(text) >= times, lambda: self.one.printed() + self.one.logged())

    def get(self, path="/"):
        with contextlib.closing(self.certificates.connect(self.one.published()[1])) as connection:
            return fetch(connection, path)

    def page(self):
        response = self.get()
        assert response.status == 200, self.one.printed()
        return response.body.decode().strip()

    def await_page(self, text):
        def has_it():
            with contextlib.suppress(OSError, http.client.HTTPException):
                return self.get().body.decode().strip() == text
        wait_until(has_it, lambda: self.one.printed() + self.one.logged())

    def go_ahead(self, party="oracle"):
        return self.cli("workload", "release", "site", "--unrehearsed", profile=party, check=False)

    def story(self):
        kinds = {"workload.started": "version", "workload.saved": "result", "workload.rehearsed": "result"}
        return [entry[kinds[entry["kind"]]] for entry in self.entries() if entry["kind"] in kinds]

    def findings(self, party="treasury"):
        return self.cli("status", profile=party, check=False).stdout

    def copies(self):
        return list(self.volumes.glob(".copy-*"))


@pytest.fixture
def site(tmp_path):
    with contextlib.closing(RehearsedSite(tmp_path)) as one:
        one.put_in_force(1)
        one.serve()
        one.await_page("v1 1")
        yield one


def test_a_failing_migration_never_serves_and_a_good_one_runs_once_on_the_live_data(site):
    site.put_in_force(2, "rm /data/migrations; echo no such column; exit 1")
    wait_until(lambda: site.page() == "v1 1" and site.listed()["rollout"] == "failed", site.one.printed)
    assert "no such column" in site.cli("workload", "logs", "site", profile="oracle").stdout
    assert "failed its rehearsal at the step 'tasks'" in site.cli("workload", "list", profile="oracle").stdout
    assert "upgrade.failed" in site.findings()
    assert b"tasks" not in site.client("bytedance").call("GET", "/v1/workloads").body
    assert "tasks" not in json.dumps(site.entries()) + site.findings("bytedance")

    site.put_in_force(3, f"echo 3 | nc -w1 api.example {site.relay.port}; echo has sent")
    site.await_page("v3 1 3")
    wait_until(lambda: site.listed()["rollout"] == "ready", site.one.printed)
    assert site.one.logged().count("has sent") == 2 and site.relay.connections == 1
    story = site.story()
    assert story[story.index("failed"):][:5] == ["failed", "saved", "saved", "passed", 3] and 2 not in story
    assert not site.copies() and "upgrade.failed" not in site.findings()
    site.assert_good()


def test_a_front_page_that_fails_holds_the_release_until_the_trustee_goes_ahead(site):
    site.put_in_force(2, start="[ -e /data/has-vault ] || touch /data/broken")
    site.says("at the step 'ports'")
    assert site.one.stop() == 0
    site.serve()
    site.await_page("v1 1")
    assert {site.go_ahead(party).returncode != 0 for party in ("bytedance", "treasury")} == {True}
    put(site.volumes, {"data/has-vault": ""})
    assert "starts on the live data" in site.go_ahead().stdout
    site.await_page("v2 1 2")
    assert "[workload.rehearsal]" in site.go_ahead().stderr and "upgrade.unrehearsed" in site.findings()
    assert site.story().count("failed") == 1 and "skipped" in site.story()
    site.assert_good()


def test_a_killed_rehearsal_is_repeated_and_leaves_nothing(site):
    site.put_in_force(2, f"echo score $(cat /proc/self/oom_score_adj); {WAIT}")
    site.says("[rehearsal] score 1000")
    site.one.process.kill()
    site.one.process.wait()
    put(site.volumes, {"data/go": ""})
    site.serve()
    site.await_page("v2 1 2")
    assert not site.copies() and "failed" not in site.story() and "migrate: score 1000" not in site.one.logged()
    site.assert_good()


def test_neither_a_suspension_nor_a_withdrawal_waits_for_a_rehearsal(site):
    site.put_in_force(2, WAIT)
    site.says("begun")
    order = site.order("suspend", "app-us")
    site.says("port 'web' is closed")
    site.order("resume", order)
    site.await_page("v1 1")
    site.cli("workload", "withdraw", "site", "--release", 2, profile="treasury")
    wait_until(lambda: not site.copies(), site.one.printed)
    assert site.page() == "v1 1"

    begun = site.one.logged().count("begun")
    site.put_in_force(3, WAIT)
    site.says("begun", begun + 1)
    site.cli("workload", "withdraw", "site", "--release", 1, profile="treasury")
    wait_until(lambda: "stopped" in {each["state"] for each in site.listed()["instances"]}, site.one.printed)
    assert "the release before it is withdrawn" in site.cli("workload", "list", profile="oracle").stdout
    assert (site.volumes / "data/migrations").read_text() == "1\n" and 3 not in site.story()
    site.assert_good()


def test_a_waiver_leaves_out_the_rehearsal_but_not_the_snapshot(site):
    site.waivers = WAIVER
    site.adopt(2)
    site.put_in_force(2, "echo begun")
    site.await_page("v2 1 2")
    story = site.story()
    assert story[story.index(2) - 2:][:3] == ["saved", "saved", 2] and site.one.logged().count("begun") == 1
    assert "rehears" in run("agreement", "check", site.folder / "agreement-2.yaml").stdout
    site.assert_good()


def test_a_site_is_degraded_when_it_fails_but_not_when_one_page_does(site):
    def visit(path, status):
        assert site.get(path).status == status
        return True

    put(site.volumes, {"data/broken-old": ""})
    # The gateway judges the responses of each 10 seconds.
    end = time.monotonic() + 13
    wait_until(lambda: visit("/?old", 500) and time.monotonic() > end and site.one.metrics()["https_server_errors_total web"] > 10)
    assert site.listed()["instances"][0]["state"] == "running" and "workload.degraded" not in site.findings()
    put(site.volumes, {"data/broken": ""})
    wait_until(lambda: visit("/", 500) and "workload.degraded" in site.findings("oracle"), site.one.printed)
    assert "DEGRADED (port web answers mostly with errors)" in site.cli("workload", "list", profile="oracle").stdout
    assert "degraded" not in (site.findings("bytedance") + site.cli("workload", "list", profile="bytedance").stdout).lower()
    (site.volumes / "data/broken").unlink()
    wait_until(lambda: visit("/", 200) and "workload.degraded" not in site.findings("oracle"), site.one.printed)
