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
from holdfast import Holdfast  # noqa: E402
from workload_api import Gateway, Release, approve, container, with_workload  # noqa: E402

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


def with_destination_abroad(text):
    return with_workload(text, SECTION).replace("\nparties:\n", "\nparties:\n  payments: {role: recipient, country: IE}\n", 1)


def add_history(holdfast):
    """Version 1 runs and has traffic. Version 2 waits for the overseer's signature."""
    web = {"command": ["gunicorn", "site.wsgi"], "volumes": {"/srv/media": "media"}, "secrets": ["django-key"]}
    release = approve(holdfast, containers=[container(environment={"MODE": "quiet"}, **web)])
    gateway = Gateway(holdfast)
    answers = [
        holdfast.deposit(holdfast.client("app-us"), "u-1"),
        gateway.start(release), gateway.connect(4000), gateway.connect(9000, "pay"), gateway.connect(0, "pay"),
        gateway.report({"dns telemetry.example": 3, f"server-name {MARKUP} at pay": 1},
                       pay={"connections": 2, "sent_bytes": 7000}, web={"connections": 41, "sent_bytes": 250_000}),
        Release(holdfast, 2, [container(environment={"MODE": MARKUP}, **web), container("database")]).submit(),
    ]
    assert [answer.body for answer in answers if answer.status >= 300] == []
    return gateway


@packages.needs_node
@needs_browser
def test_workloads_in_a_browser(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=with_destination_abroad)
        gateway = add_history(holdfast)
        given = {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir),
                 "dist": str(ROOT / "console/dist"), "folder": str(tmp_path), "markup": MARKUP}
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/workloads.test.mjs"], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
        gateway.reconnect()
        assert gateway.policy().code == "workload.instance.stopped"
        assert holdfast.client("oracle").call("GET", "/v1/workloads").json()["workloads"][0]["release"]["version"] == 2
    finally:
        holdfast.stop()
