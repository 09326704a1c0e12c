"""Every kind of response that discloses something, requested while the disk cannot sync. None may succeed."""
import errno
import json

from drill import campaign
from media import Media, download_path, with_media
from holdfast import Holdfast
from social import App, with_social
from workload_api import Gateway, approve, with_workload

JSON = {"Content-Type": "application/json"}
FLOWS = """flows:
  login: {to: app-us, use: essential.service, gives: {profile: {language: clear}}, finds: profile.email}
  sums:
    to: app-us
    use: functional.service.improve
    aggregate: {from: views, by: [video], measure: {n: count}, privacy: {epsilon: 1, delta: 1e-9, per: week, contributions: 2}}
"""


def index_request(operation, video):
    return "POST", f"/v1/flows/social/{operation}", json.dumps({"index": "comments.by-video", "where": {"video": video}}), JSON


#: The requests of app-us. The gateway has a certificate of its own, and the trustee reads a workload's output.
KINDS = {
    "read": ("GET", "/v1/flows/account/subjects/ana"),
    "read with references": ("GET", "/v1/flows/social/subjects/ana"),
    "page": ("GET", "/v1/flows/social/subjects/ana/records/comments"),
    "batch": ("POST", "/v1/flows/account/batch", '"ana"\n', {"Content-Type": "application/x-ndjson"}),
    "lookup": ("POST", "/v1/flows/login/find", '{"profile.email": "ana@example.org"}', JSON),
    "missed lookup": ("POST", "/v1/flows/login/find", '{"profile.email": "nobody@example.org"}', JSON),
    "query": index_request("query", "v-1"),
    "empty query": index_request("query", "v-2"),
    "count": index_request("count", "v-1"),
    "aggregate": ("GET", "/v1/flows/sums/aggregate"),
    "download": ("GET", download_path("clips.video", "ana", "1")),
    "link": ("POST", download_path("clips.video", "ana", "1") + "/link"),
    "batch with links": ("POST", "/v1/flows/watch/batch?links=true", '"ana"\n', {"Content-Type": "application/x-ndjson"}),
    "export": ("GET", "/v1/subjects/ana/export"),
    "listing": ("GET", "/v1/collections/profile/subjects"),
    "gateway": None,
    "output": ("POST", "/v1/workloads/site/output", "{}", JSON),
}
#: The request of a keyholder.
ESCROW = ("POST", "/v1/escrow/backups", b"", {"Content-Type": "application/octet-stream"})


def with_every_exit(text):
    text = text.replace("  views:\n    from:", "    find-by: {email: {as: email}}\n  views:\n    from:").replace("flows:\n", FLOWS, 1)
    text = text.replace("parties:\n", "escrow: {keyholders: [trustee, overseer], threshold: 2}\nparties:\n", 1)
    return with_workload(with_social(with_media(text).replace("  members:\n", "  avatars:\n", 1).replace("members: {name", "avatars: {name")))


def installation(folder):
    server = Holdfast(folder).start(adopt=False)
    try:
        server.adopt(edit=with_every_exit)
        app = Media(server)
        server.deposit(app.client, "ana")
        app.join("ben")
        app.put("comments", "ana", "1", video="v-1", reply_to="ben")
        app.upload("clips.video", "ana", b"a film", key="1")
        app.call(*KINDS["aggregate"])  # The first request stores the table, which needs the disk before any entry does.
        server.workload_release = approve(server)
        server.wait_for(lambda: app.client.call(*KINDS["query"]).status == app.client.call(*KINDS["lookup"]).status == 200)
    finally:
        server.stop()
    return server


def responds_without_disk(original, folder, binary, kind):
    folder.mkdir()
    server = campaign.Server(original, folder, binary).start()
    try:
        if kind in ("gateway", "output"):
            gateway = Gateway(server)
            assert gateway.start(original.workload_release).status == 201
            gateway.serve_reads(lambda: "a line")
            client = server.client("oracle")
            assert client.call(*KINDS["output"]).status == 200
        elif kind == "escrow":
            client = server.client("treasury")
            assert client.call(*ESCROW).status == 200
        else:
            client = App(server).client
            server.wait_for(lambda: client.call(*KINDS["query"]).status == client.call(*KINDS["lookup"]).status == 200)
        checkpoint = server.client("oracle").call("GET", "/log/checkpoint")  # It waits for the entries so far.
        assert checkpoint.status == 200
        server.control.arm(campaign.SYNC, 1, campaign.FAIL_FOREVER, errno.EIO)
        answer = gateway.connect(1000) if kind == "gateway" else client.call(*KINDS.get(kind, ESCROW))
        if kind.startswith("batch") and answer.status == 200:
            return "data" in answer.lines()[0]
        assert answer.status >= 500 or answer.status in (200, 201) or kind == "missed lookup", answer.body
        return answer.status < 500
    finally:
        server.kill()
