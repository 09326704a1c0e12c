"""Requests that get every documented status from the routes of workloads' snapshots, for test_openapi.py."""
import json

from workload_api import BYTES, JSON, SECTION, SNAPSHOTS, Gateway, approve, with_workload


def with_snapshots(text):
    return with_workload(text, SECTION + SNAPSHOTS)


def exercise_releases(call, old, gateway):
    held, trustee = approve(old, 2), old.client("oracle")
    compared = f"/v1/workloads/site/comparisons/{held.hash}"
    gateway.serve_reads(lambda: "")
    for path in compared, "/v1/workloads/site/comparisons/00":
        for client in old.client(), gateway.client, trustee:
            call(client, "GET", path)
    for path, body in ((f"{compared}/reads", '{"path": "", "skip": 0}'), ("/v1/workloads/site/comparisons/00/reads", "{}"),
                       ("/v1/workloads/site/unrehearsed", '{"version": 7}'), ("/v1/workloads/site/unrehearsed", '{"version": 2}')):
        for headers in {"Content-Type": "image/png"}, {**JSON, "Content-Length": str(64 << 20)}:
            call(trustee, "POST", path, None, headers)
        for client, sent in (old.client(), body), (old.client("bytedance"), body), (trustee, "{"), (trustee, body):
            call(client, "POST", path, sent, JSON)


def exercise_snapshots(call, old):
    gateway, trustee, listed = Gateway(old), old.client("oracle"), "/v1/workloads/site/snapshots"
    gateway.start(approve(old))
    callers = (old.client(), old.client("bytedance"), trustee, gateway.client)

    def post(path, body, media):
        for headers in ({"If-Match": "stale"}, {"Content-Type": "image/png"}, {**media, "Content-Length": str(64 << 20)}):
            call(gateway.client, "POST", path, None, headers | gateway.proof)
        for client in callers:
            call(client, "POST", path, body, media | gateway.proof)

    for instance, batch in ((gateway.path, 0), (gateway.path, 7), (gateway.path + "99", 0)):
        post(f"{instance}/pieces?batch={batch}", b"", BYTES)
        post(f"{instance}/snapshots", json.dumps({"result": "saved", "batches": 1, "serving": gateway.serving}), JSON)
    snapshot = gateway.save(b"rows")
    post(f"{listed}/{snapshot}/deletion", '{"step": "look"}', JSON)
    for client in callers:
        for path in ("", "/x", f"/{snapshot}?part=volume/data&from=0", f"/{snapshot}?part=other&from=0"):
            call(client, "GET", listed + path, None, gateway.proof)
        gateway.policy()
        call(client, "POST", listed)
    exercise_releases(call, old, gateway)
    gateway.stop()
    for path, headers in ((listed, {}), (listed, {"If-Match": "stale"}), ("/v1/workloads/none/snapshots", {})):
        call(trustee, "POST", path, None, headers)
    new = old.successor()
    call(old.client("newco"), "POST", "/v1/handover", json.dumps({"agreement": new.sign().read_text(), "url": new.address}), JSON)
    call(old.client("newco"), "POST", "/v1/handover/stop")
