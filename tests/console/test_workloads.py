"""The pages under an agreement with a workload. A client makes the gateway's calls, so no containers run."""
import json
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast, run  # noqa: E402
from workload_api import JSON, KUBERNETES, LOGS, SERVICE, SNAPSHOTS, Gateway, Release, approve, container, with_workload  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
SECTION = """workloads:
  site:
    runs-as: site-us
    collects: [user.content.private]
    destinations:
      mail: {host: mail.example.com, port: 587, protocol: smtp, party: mailer, use: essential.service.notifications, limit: 1MiB per day}
      pay: {host: pay.example.ie, port: 443, party: payments, use: essential.service.payment_processing, limit: 10MiB per day}
    ports:
      web: {port: 8000, to: subjects, limit: 100MiB per address and hour}
"""
HTTPS_PORT = """      shop:
        port: 8000
        to: subjects
        limit: 100MiB per address and hour
        https: {hosts: Shop.example, isolated: true, external-links: true, app-redirects: [App.Shop://],
                origins: {"https://CDN.example:443/": {to: cdn, use: essential.service}}}
"""


def with_destination_abroad(text):
    return with_workload(text, SECTION).replace("\nparties:\n", "\nparties:\n  payments: {role: recipient, country: IE}\n", 1)


def add_history(holdfast):
    """Version 1 runs and has traffic. Version 2 waits for the overseer's signature."""
    web = {"command": ["gunicorn", "site.wsgi"], "volumes": {"/srv/media": "media"}, "secrets": ["django-key"]}
    check = {"command": ["ping", "${key}"], "interval_s": 10, "timeout_s": 30, "start_period_s": 0, "start_interval_s": 5, "retries": 3}
    database = container("database", templates=["healthcheck.1"], healthcheck=check, depends_on={"web": "started"}, writable_root=True, millicpus=500,
                         files={"/etc/db.conf": {"text": f"limits {{\n  {MARKUP}\n}}\n"}, "/etc/key": {"secret": "key", "mode": 0o600}})
    script = "#!/bin/sh\nmigrate\n{}\nserve\n"
    release = approve(holdfast, containers=[container(environment={"MODE": "quiet"}, files={"/start": {"text": script.format("collect")}}, **web)])
    gateway = Gateway(holdfast)
    answers = [
        holdfast.deposit(holdfast.client("app-us"), "u-1"),
        gateway.start(release), gateway.connect(4000), gateway.connect(9000, "pay"), gateway.connect(0, "pay"),
        gateway.report({"dns telemetry.example": 3, f"server-name {MARKUP} at pay": 1},
                       pay={"connections": 2, "sent": 7000}, web={"connections": 41, "sent": 250_000}),
        Release(holdfast, 2, [container(environment={"MODE": MARKUP}, files={"/start": {"text": script.format("dump\nupload")}}, **web,
                                        memory_bytes=2 ** 31),
                              database]).submit(),
    ]
    assert [answer.body for answer in answers if answer.status >= 300] == []
    return gateway


def with_cluster(text):
    """The trustee signs the cluster's releases, although it signs no module."""
    text = with_destination_abroad(text).replace("    runs-as: site-us\n", "    runs-as: site-us\n" + KUBERNETES + LOGS)
    text = text.replace("[user.content.private]", "[user.device.ip_address]").replace("{port: 8000,", "{port: 8000, proxy-protocol: true,")
    text = text.replace("\nparties:\n", "\nparties:\n  cdn: {role: recipient, country: JP}\n").replace("    ports:\n", "    ports:\n" + HTTPS_PORT)
    return text + "  workload: {signed-by: [operator, trustee], seen-by: [overseer]}\n"


class FailingDeployer(Gateway):
    def policy(self, seen=""):
        return super().policy(seen, rollout="failed")


def add_cluster_history(holdfast):
    """Version 1 failed its rollout and its last check, and its logs were read. Version 2 waits for the trustee's signature."""
    def settings(name, mode):
        return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"MODE": mode}}

    services = [SERVICE, {**SERVICE, "metadata": {"name": "shop"}}]
    first = Release(holdfast, signers=("bytedance", "oracle"), objects=[*services, settings("web", "quiet"), settings("old", "")])
    second = Release(holdfast, 2, objects=[*services, settings("web", MARKUP), settings("new", "")])
    gateway = FailingDeployer(holdfast)
    answers = [holdfast.deposit(holdfast.client("app-us"), "u-1"), first.submit(), first.show(), first.release(), gateway.start(first),
               second.submit(), second.show()]
    gateway.serve_reads(lambda: "a line")
    run("key", "certificate", "--party", "mailer", "--dir", holdfast.dir)
    reader, wanted = holdfast.client("mailer"), {"flow": "site", "purpose": "bounces", "engineer": "employee 4711"}
    ticket = str(reader.call("POST", "/v1/tickets", json.dumps(wanted), JSON).json()["ticket"])
    run("ticket", "approve", ticket, "--key", holdfast.folder / "oracle.key", "--dir", holdfast.dir)
    answers.append(reader.call("POST", "/v1/workloads/site/output", "{}", {**JSON, "Holdfast-Ticket": ticket}))
    for findings in ([], ["a pod reached the listener"]):
        check = json.dumps({"listener": "192.0.2.1:9", "findings": findings})
        answers.append(holdfast.client("oracle").call("POST", "/v1/workloads/site/checks", check, JSON))
    assert [answer.body for answer in answers if answer.status >= 300] == []
    return gateway


class FailingSite(Gateway):
    def policy(self, seen=""):
        return super().policy(seen, failing_ports={"web": 1})


def add_rehearsal_history(holdfast):
    """Version 1 answers with errors, and version 2 has failed its rehearsal. The trustee has read a file of version 3."""
    gateway = FailingSite(holdfast)
    gateway.start(approve(holdfast))
    approve(holdfast, 2)
    gateway.save(b"rows")
    image = {"containers": ["web"], "claimed_names": [MARKUP], "claimed_labels": [], "settings": [], "files": 2535, "programs": ["/usr/bin/collect"],
             "claimed_packages": [{"name": "curl", "before": "8.1", "after": "8.2"}], "left_out": [],
             "folders": [{"path": "/app", "added": 1, "changed": 84, "removed": 0}]}
    gateway.serve_reads(lambda: "", [image], [{"file": f"web:/app/{MARKUP}", "text": "+send()"}])
    third = Release(holdfast, 3)
    answers = [gateway.call("POST", f"{gateway.path}/snapshots", {"version": 2, "result": "failed", "step": "tasks"}), third.submit(),
               holdfast.client("oracle").call("POST", f"/v1/workloads/site/comparisons/{third.hash}/reads", '{"path": "", "skip": 0}', JSON)]
    assert [answer.body for answer in answers if answer.status >= 300] == []


def browse(holdfast, script):
    given = {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir),
             "dist": str(ROOT / "console/dist"), "folder": str(holdfast.folder), "markup": MARKUP}
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console" / script], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]


@needs_browser
def test_workloads_in_a_browser(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=with_destination_abroad)
        gateway = add_history(holdfast)
        browse(holdfast, "workloads.test.mjs")
        gateway.reconnect()
        assert gateway.policy().code == "workload.instance.stopped"
        assert holdfast.client("oracle").call("GET", "/v1/workloads").json()["workloads"][0]["release"]["version"] == 2
    finally:
        holdfast.stop()


@needs_browser
def test_a_comparison_and_a_failed_rehearsal_in_a_browser(tmp_path):
    code = "    code: {to: [treasury], approved-by: trustee, for-at-most: 4h}\n"
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=lambda text: with_destination_abroad(text).replace("    snapshots: none\n", SNAPSHOTS + code))
        add_rehearsal_history(holdfast)
        browse(holdfast, "releases.test.mjs")
    finally:
        holdfast.stop()


@needs_browser
def test_a_cluster_in_a_browser(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=with_cluster)
        add_cluster_history(holdfast)
        browse(holdfast, "cluster.test.mjs")
        saved, expected = json.loads((tmp_path / "report.json").read_text()), json.loads(holdfast.report("--json"))
        for ours, theirs in zip(saved["tickets"], expected["tickets"], strict=True):
            assert ours == {**theirs, "releases": 0}  # The program read only the public log.
        assert [(ticket["state"], ticket["reads"]) for ticket in saved["tickets"]] == [("open", 1), ("open", 0)]
    finally:
        holdfast.stop()
