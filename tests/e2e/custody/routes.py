"""Requests that get every documented status from the routes of escrow and handover, for test_openapi.py."""
import hashlib
import json

from enrolling import openssl

JSON, TEXT, BYTES = ({"Content-Type": media} for media in ("application/json", "text/plain", "application/octet-stream"))


def exercise_custody(call, old):
    def refusals(party, path, body=None, headers=None):
        for caller in (None, "app-us"):
            call(old.client(caller), "POST", path, body, headers)
        call(old.client(party), "POST", path, body, {"If-Match": "stale"})
        if headers:
            call(old.client(party), "POST", path, body, {"Content-Type": "image/png"})
            call(old.client(party), "POST", path, None, {**headers, "Content-Length": str(2 << 30)})

    agent, new = old.client("agent"), old.successor(init=["--enrolment"])
    old.fetch(holder="agent")
    stored = f"/v1/escrow/backups/{old.fetched['backup']}/stored"
    for path in (stored, "/v1/escrow/backups", stored):
        call(agent, "POST", path, b"", BYTES)
    refusals("agent", stored)
    refusals("agent", "/v1/escrow/backups", b"", BYTES)
    for party, path in (("agent", "000.p/1"), ("agent", "999"), ("app-us", "000.p/1"), (None, "000.p/1")):
        call(old.client(party), "GET", f"/v1/escrow/private/entries/{path}")

    order = hashlib.sha256(old.allow_rehearsal().read_bytes().rpartition(b"\n\n")[0] + b"\n").hexdigest()
    result = json.dumps({"order": order, "backup": old.fetched["backup"], "result": "passed"})
    refusals("agent", "/v1/escrow/rehearsals", result, JSON)
    call(agent, "POST", "/v1/escrow/rehearsals", result, JSON)

    successor = old.client("newco")
    for version in (new.signed(3, ["bytedance", "treasury"]), new.sign()):
        request = json.dumps({"agreement": version.read_text(), "url": new.address})
        call(successor, "POST", "/v1/handover", request, JSON)
    for step, body, headers in (("", request, JSON), ("/copy", b"", BYTES), ("/confirmation", "no checkpoint", TEXT)):
        refusals("newco", "/v1/handover" + step, body, headers)
        call(successor, "POST", "/v1/handover" + step, body, headers)
    refusals("newco", "/v1/handover/stop")
    call(old.client(), "GET", "/v1/succession")
    new.take_over("--admit", "agent")
    call(old.client("newco"), "POST", "/v1/handover/stop")
    call(new.start().client(), "GET", "/log/lineage")
    call(new.client(), "GET", "/v1/succession")
    for party, headers in (("agent", JSON), ("app-us", JSON), ("agent", TEXT), ("agent", {**JSON, "If-Match": "stale"})):
        own = old.dir / "clients" / party
        body = {"certificate": own.with_suffix(".crt").read_text(), "endorsement": "",
                "signing-request": openssl("req", "-new", "-subj", "/CN=a", "-key", f"{own}.key").decode()}
        call(new.client(), "POST", "/v1/succession/certificates", json.dumps(body), headers)
    call(old.client("newco"), "POST", "/v1/handover/confirmation", new.client().call("GET", "/log/checkpoint").body, TEXT)
