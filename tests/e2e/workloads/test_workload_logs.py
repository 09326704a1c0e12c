"""Reads of a workload's output under a ticket, from a real container."""
import base64
import contextlib
import hashlib
import http.client
import json
import select
import socket
import types

import pytest

from holdfast import run
from workload_api import JSON, LOGS, Gateway
from workload_rig import IDLE, Image, Site, needs_root, wait_until

pytestmark = needs_root
OUTPUT, ENGINEER, LINE = "/v1/workloads/site/output", "employee 4711", "login failed for ana@example.org"


class LoggingSite(Site):
    def ask(self, *options, party="mailer"):
        return self.cli("ticket", "ask", "site", "--purpose", "errors", "--json", *options, profile=party, check=False)

    def answer(self, *words, signer="oracle", **options):
        return run("ticket", *words, "--key", self.folder / f"{signer}.key", "--dir", self.dir, **options)

    def ticket(self, is_approved=True):
        number = json.loads(self.ask("--engineer", ENGINEER).stdout)["ticket"]
        if is_approved:
            self.answer("approve", number)
        return number

    def read(self, ticket, party="mailer", headers={}, **wanted):
        with contextlib.closing(self.client(party)) as client:
            named = {"Holdfast-Ticket": str(ticket)} if ticket else {}
            return client.call("POST", OUTPUT, json.dumps({"lines": 2, **wanted}), {**JSON, **named, **headers})

    def reads(self, ticket):
        return [each for each in self.entries() if each["kind"] == "workload.log-read" and each.get("ticket") == ticket]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    one = LoggingSite(tmp_path_factory.mktemp("logs"), {}, terms=LOGS)
    with contextlib.closing(one):
        run("key", "certificate", "--party", "mailer", "--dir", one.dir)
        script = f"yes {'x' * 1000} | head -n 1100; printf '{LINE}\\033[2J\\377\\n'; {IDLE[2]}"
        one.release(Image(Cmd=["sh", "-c", script]))
        instance = one.launch()
        wait_until(lambda: "web: up" in instance.logged())
        yield one


def test_only_a_listed_party_reads_and_only_while_its_ticket_is_open(site):
    for refused, code in ((site.ask(), "ticket.engineer"), (site.ask("--engineer", "a", "--for", "5h"), "ticket.large"),
                          (site.ask("--engineer", "a", party="bytedance"), "release.recipient")):
        assert code in refused.stdout + refused.stderr
    ticket = site.ticket(is_approved=False)
    assert site.answer("approve", ticket, signer="treasury", check=False).returncode != 0
    assert [site.read(each).code for each in (None, ticket, 99999)] == ["ticket.missing", "ticket.waits", "ticket.unknown"]
    site.answer("approve", ticket)
    assert {site.read(ticket, party).code for party in ("bytedance", "treasury")} == {"party.wrong"}
    assert site.read(ticket, pod="--all").status == 400
    assert site.read(ticket, canary={"address": "127.0.0.1", "port": site.instances[0].published()[1], "token": "a"}).status == 403
    printed = site.cli("workload", "logs", "site", "--ticket", ticket, "-n", 2, profile="mailer").stdout
    assert LINE in printed and [line.isprintable() for line in printed.splitlines()] == [True, True]
    site.answer("refuse", ticket, "--reason", "solved")
    assert site.read(ticket).code == "ticket.refused" and len(site.reads(ticket)) == 1


def test_a_read_is_bounded_and_logged_and_the_engineer_stays_private(site):
    ticket = site.ticket()
    answer = site.read(ticket, lines=0)
    notice, output = answer.json()["output"].split("\n", 1)
    assert "last 1 MiB" in notice and len(output) == 1 << 20 and LINE in output
    [entry] = site.reads(ticket)
    assert base64.urlsafe_b64decode(entry["digest"] + "=") == hashlib.sha256(bytes.fromhex(answer.headers["Holdfast-Salt"]) + answer.body).digest()
    assert ENGINEER not in json.dumps([site.entries(), site.client().call("GET", "/v1/tickets").json()]) + site.report()
    for party, sees in (("treasury", True), ("bytedance", False)):
        assert (ENGINEER in site.cli("workload", "list", profile=party).stdout) == sees
        assert (ENGINEER.encode() in site.client(party).call("GET", f"/v1/entries/{ticket}/private").body) == sees
    assert "PARTLY CHECKED" in site.verify(check=True).stdout
    site.assert_good()


def test_an_idempotency_key_replays_no_output(site):
    ticket, key = site.ticket(), {"Idempotency-Key": "once"}
    assert site.read(ticket, headers=key).status == 200
    site.cli("ticket", "end", ticket, profile="mailer")
    assert site.read(ticket, headers=key).status == 403


@pytest.mark.parametrize("party", ("mailer", "app-us"))
def test_a_suspension_cuts_a_response_off_and_refuses_the_next(site, party):
    ticket, client, slow = site.ticket(), site.client("mailer"), socket.socket()
    slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    slow.connect((client.host, client.port))
    connection = http.client.HTTPConnection(client.host)
    connection.sock = client.context.wrap_socket(slow, server_hostname=client.host)
    connection.request("POST", OUTPUT, "{}", {**JSON, "Holdfast-Ticket": str(ticket)})
    response, reset = connection.getresponse(), select.poll()
    reset.register(response, select.POLLHUP)
    assert response.status == 200 and len(site.reads(ticket)) == 1
    order = site.order("suspend", party)
    try:
        assert reset.poll(10_000)
        with pytest.raises((OSError, http.client.IncompleteRead)):
            response.read()
        assert site.read(ticket).status == 403
    finally:
        site.order("resume", order)
    assert site.read(ticket).status == 200


def test_a_suspension_ends_a_read_that_waits_for_its_gateway(site):
    ticket, gateway = site.ticket(), Gateway(site, "slow", party="app-us")
    shown = json.loads(site.cli("workload", "show", "site", "--json", profile="treasury").stdout)
    gateway.start(types.SimpleNamespace(hash=shown["hash"], **shown["said"]["predicate"]))
    gateway.serve_reads(lambda: site.order("suspend", "app-us"))
    try:
        assert site.read(ticket, machine="slow").status == 403 and not site.reads(ticket)
    finally:
        gateway.stop()
        site.order("resume", "app-us")


def test_restriction_and_erasure_do_not_reach_the_output_and_the_person_is_told(site):
    ticket, trustee = site.ticket(), site.client("oracle")
    assert site.deposit(trustee, "ana").status == 201
    assert "mailer" in json.dumps(trustee.call("GET", "/v1/subjects/ana/export").json()["workloads"])
    for method, path in (("PUT", "/v1/subjects/ana/restriction"), ("DELETE", "/v1/subjects/ana")):
        answer = trustee.call(method, path)
        assert answer.status < 300 and LINE in site.read(ticket).json()["output"]
    assert answer.headers["Holdfast-Workloads"] == "site"
    assert not any(LINE.encode() in file.read_bytes() for file in [*site.dir.rglob("*"), site.folder / "server.log"] if file.is_file())


def test_a_ticket_outlasts_a_restart_but_no_new_agreement_or_restore(site):
    def restore():
        site.stop()
        run("store", "mark-restored", "--dir", site.dir)
        site.start().settle()
    ticket = site.ticket()
    site.stop()
    assert ENGINEER in site.start().cli("workload", "list", profile="treasury").stdout
    for end in (lambda: site.adopt(2), restore):
        wait_until(lambda: site.read(ticket).status == 200)
        end()
        assert site.read(ticket).code == "ticket.ended"
        ticket = site.ticket()
    wait_until(lambda: site.read(ticket).status == 200)
    site.assert_good()
