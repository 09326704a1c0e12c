"""Gitea changes trustee twice: by a recovery from escrow after a rehearsal, and by a planned handover."""
import contextlib
import http.server
import pathlib
import tempfile

import pytest

from deployment import stop_process
from gitea_people import Person
from gitea_rig import GiteaTrustee, Service, print_logs
from gitea_search import search
from holdfast import disclose, run
from workload_rig import AGREED, Mock


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.received += self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()


@pytest.fixture
def hooks():
    return Mock(serve=lambda mock, connection: Webhook(connection, (AGREED, 0), mock))


@pytest.fixture
def service(hooks):
    def with_hooks(text):
        terms = f"host: hooks.example, port: {hooks.port}, protocol: tcp, party: mailer, use: essential.service, limit: 1MiB per day"
        return text.replace("    runs-as: gitea-us\n", f"    runs-as: gitea-us\n    destinations: {{hooks: {{{terms}}}}}\n")
    with tempfile.TemporaryDirectory(prefix="holdfast-gitea-") as folder, contextlib.ExitStack() as cleanup:
        cleanup.callback(print_logs, pathlib.Path(folder))
        trustee = cleanup.enter_context(GiteaTrustee(pathlib.Path(folder), edit=with_hooks)).start()
        yield Service(trustee, cleanup, ("--resolve", f"hooks.example={AGREED}", "--allow-address", AGREED))


def call_webhook(service, hooks):
    """The example leaves ALLOWED_HOST_LIST at its default, with which Gitea calls only public addresses."""
    noah = service.people[1]
    path, config = f"/repos{noah.repository}/hooks", {"url": f"http://hooks.example:{hooks.port}/", "content_type": "json"}
    hook = noah.call("POST", path, {"type": "gitea", "active": True, "events": ["issues"], "config": config})
    noah.call("POST", f"/repos{noah.repository}/issues", {"title": "for-the-webhook"})
    service.site.wait(lambda: b"for-the-webhook" in hooks.received, "the webhook's delivery")
    noah.call("DELETE", f"{path}/{hook['id']}")


def support(service, person):
    with contextlib.closing(service.trustee.client("bytedance")) as client:
        response = disclose(client, "support", person.id)
    return response.status if response.status == 200 else response.code


def rehearse(service):
    old, order = service.trustee, service.trustee.folder / "test.order"
    run("escrow", "allow-rehearsal", "agent", "--until", "2d", "--key", old.folder / "bytedance.key", "-o", order, "--dir", old.dir)
    run("escrow", "allow-rehearsal", "--order", order, "--key", old.folder / "treasury.key", "--dir", old.dir)
    copy, shares = old.fetch(holder="agent"), {holder: old.folder / f"{holder}.share" for holder in ("agent", "treasury")}
    for holder, share in shares.items():
        run("escrow", "release", copy, "--order", order, "--key", old.folder / f"{holder}.key", "-o", share)
    done = old.cli("escrow", "rehearse", copy, "--order", order, *(f"--share={each}" for each in shares.values()),
                   "--signing-key", old.folder / "agent.key", profile="agent")
    assert "snapshot" in done.stdout
    assert "passed" in old.cli("status", profile="treasury").stdout
    service.people[0].check_pages_and_files()
    assert support(service, service.people[0]) == 200  # This flow waits for the witness, which still follows the running server.


def recover_from_escrow(service):
    old, (mira, noah, priya) = service.trustee, service.people
    old.fetch()
    late = Person(service.site.administrator, "late")
    old.cli("erase", mira.id, "--yes", profile="oracle")
    old.cli("restrict", noah.id, profile="oracle")
    service.site.wait(lambda: service.site.outcomes().get("checked"), "the acknowledgement of mira's erasure")
    service.site.wait_for_mirror()
    stop_process(service.site.process)  # The witness must see no entry that the copy lacks, or the parties would have to declare a gap.
    copy = old.fetch("--log-only")
    old.kill()
    new = old.successor()
    new.sign()
    print(new.recover(copy).stdout)
    service.move_to(new)
    assert [service.site.port.fetch(f"/{each.name}")[0] for each in (mira, late, noah)] == [404, 404, 200]
    assert search(service.site, mira) == [{}]
    assert [support(service, each) for each in service.people] == ["vault.subject.unknown", "subject.restricted", 200]
    for person in (noah, priya):
        service.sign_in_and_play(person)


def hand_over(service):
    former, (mira, noah, priya), new = service.site, service.people, service.trustee.successor("thirdco")
    new.sign()
    omar = Person(former.administrator, "omar")
    service.people.append(omar)
    omar.move_in()
    service.trustee.cli("erase", priya.id, "--yes", profile="newco")
    omar.comment(omar.issue, "last comment")
    print(new.take_over().stdout)
    assert not former.port.responds("/api/healthz")
    service.move_to(new)
    assert service.site.port.fetch(f"/{priya.name}")[0] == 404
    assert search(service.site, mira, priya) == [{}, {}]
    assert [support(service, each) for each in (noah, omar)] == ["subject.restricted", 200]
    for person in (noah, omar):
        service.sign_in_and_play(person)
    assert "database, gitea, mirror, storage, uploads" in new.take_over("--confirm").stdout
    assert (former.volumes / "database").exists()
    new.take_over("--confirm", "--delete-volumes")
    assert not list(former.volumes.glob("[a-z]*"))


def test_a_successor_gets_the_whole_service(service, hooks):
    call_webhook(service, hooks)
    state = service.trustee.folder / "verify.state"
    service.trustee.cli("workload", "snapshot", "gitea", profile="oracle")
    for step in (rehearse, recover_from_escrow, hand_over):
        step(service)
        assert "GOOD" in service.trustee.verify("--state", state, "--dir", service.trustee.dir, "--as", "treasury", check=True).stdout
