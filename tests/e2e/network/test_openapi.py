"""docs/openapi.yaml and the server say the same: every documented operation answers with each status it promises."""
import base64
import hashlib
import json
import re
import shutil

import jsonschema
import pytest
import yaml

from custody.rig import Incumbent
from custody.routes import exercise_custody
from custody.snapshot_routes import exercise_snapshots, with_snapshots
from enrolling import enrolment_body, invite, turn_on_enrolment
from holdfast import BINARY, ROOT, SMALLEST_MODULE, Holdfast, run
from media import start_media
from mirroring import with_mirror
from openapi_files import exercise_files, with_limited_watch
from social import start_social
from workload_api import KUBERNETES, PROTOCOL, SECTION, SERVICE, Gateway, Release, mirror_report, rights_report, with_workload

DOCUMENT = yaml.safe_load((ROOT / "docs/openapi.yaml").read_text())
METHODS = {"get", "put", "post", "patch", "delete", "head", "options"}
JSON, NDJSON = {"Content-Type": "application/json"}, {"Content-Type": "application/x-ndjson"}
# A body that is announced and not sent: the server must not wait for it.
LARGE = {"Content-Length": str(64 << 20)}
# What only a fault of the machine, a flood or a slow client brings about: tests/fault and the rooms' own tests do.
ELSEWHERE = {"408", "431", "500", "501", "503", "507", "default"}  # 501: only without the program of sealed modules' workers


def documented():
    for path, operations in DOCUMENT["paths"].items():
        for method, operation in operations.items():
            if method in METHODS:
                for status in operation["responses"]:
                    yield method.upper(), path, str(status)


def changing():
    """The operations that change something: method, a path that fits, and the documented parameters. Links and tus take no guards."""
    for path, operations in DOCUMENT["paths"].items():
        for method in METHODS.intersection(operations) - {"get", "head", "options"}:
            is_unguarded = operations[method]["tags"] == ["files"] and method != "put"
            if not path.startswith(("/v1/flows/", "/v1/drafts/")) and not path.endswith(("/output", "/reads", "/policy", "{ticket}/links")) and not is_unguarded:
                yield method.upper(), re.sub(r"\{[^}]+\}", "1", path), operations[method].get("parameters", [])


def template_of(path):
    # The path of a tile has as many segments as its number needs, and a file in a set can be in a folder.
    fitting = [each for each in DOCUMENT["paths"]
               if re.fullmatch(re.sub(r"\{[^}]+\}", "[^/]+", re.sub(r"\{(path|name)\}$", ".+", each)), path.split("?")[0])]
    return min(fitting, key=lambda each: each.count("{"))


@pytest.fixture(scope="module")
def social_exchanges(tmp_path_factory):
    """The calls of `exercise_social`, each as method, path template, request body and answer."""
    one, made = start_social(tmp_path_factory.mktemp("openapi-social"), with_limited_flow), []

    def call(client, method, path, body=None, headers=None):
        made.append((method, template_of(path), body, client.call(method, path, body, headers)))
        return made[-1][-1]

    try:
        exercise_social(call, one.client("app-us"), one.client("bytedance"), one.client())
    finally:
        one.stop()
    return made


@pytest.fixture(scope="module")
def file_exchanges(tmp_path_factory):
    """The calls of `exercise_files`, in the form of `social_exchanges`."""
    one, made = start_media(tmp_path_factory.mktemp("openapi-files"), with_limited_watch), []

    def call(client, method, path, body=None, headers=None):
        made.append((method, template_of(path), body, client.call(method, path, body, headers)))
        return made[-1][-1]

    try:
        exercise_files(call, one)
    finally:
        one.stop()
    return made


@pytest.fixture(scope="module")
def answers(tmp_path_factory, social_exchanges, file_exchanges):
    """Every call of the table below, made once; answers what came, by (method, path template)."""
    one = Holdfast(tmp_path_factory.mktemp("openapi"), limit="1 subjects per day")
    turn_on_enrolment(one)
    one.start(adopt=False)
    seen = {}
    for method, template, _, answer in social_exchanges + file_exchanges:
        seen.setdefault((method, template), {}).setdefault(str(answer.status), answer)

    def call(client, method, path, body=None, headers=None):
        answer = client.call(method, path, body, headers)
        seen.setdefault((method, template_of(path)), {}).setdefault(str(answer.status), answer)
        return answer

    everyone = {name: one.client(name) for name in ("app-us", "oracle", "treasury", "bytedance")}
    app, oracle, operator, nobody = everyone["app-us"], everyone["oracle"], everyone["bytedance"], one.client()
    try:
        exercise(call, one, app, oracle, operator, nobody)
        exercise_enrolment(call, one, one.client("treasury"), one.client())
        exercise_rates(call, one.subject_client("hasty"))
    finally:
        one.stop()
    with Incumbent(tmp_path_factory.mktemp("openapi-custody")) as old:
        exercise_custody(call, old.start())
    with Incumbent(tmp_path_factory.mktemp("openapi-snapshots"), edit=with_snapshots) as old:
        exercise_snapshots(call, old.start())
    return seen


def with_sums(text):
    """A flow that aggregates, one of many records with a limit, and one that finds people."""
    text = with_mirror(text) + "  suspend: {signed-by: overseer}\n"
    text = text.replace("  views:\n    from:", "    find-by: {email: email}\n  views:\n    from:")
    text = text.replace("flows:\n", """flows:
  login: {to: app-us, use: essential.service, gives: {profile: {zip: clear}}, finds: profile.email, limit: 2 misses per day}
""", 1)
    return text.replace("prohibitions:", """  watched:
    to: bytedance
    use: essential.service.operations.support
    gives: {views: {video: token}}
    limit: 2 records per day
  sums:
    to: bytedance
    use: functional.service.improve
    aggregate: {from: views, by: [video], measure: {views: count},
                privacy: {epsilon: 1, delta: 1e-9, per: week, contributions: 20}}
  desk:
    to: bytedance
    use: essential.service
    gives: {profile: {zip: first 3}}
    by: request
    approved-by: trustee
    for-at-most: 4h
    subjects-at-most: 20
  parcels: {to: app-us, use: essential.service, gives: {profile: {zip: clear}}, erase-within: 14d}
prohibitions:""")


def exercise(call, one, app, oracle, operator, nobody):
    call(nobody, "GET", "/readyz")
    call(nobody, "GET", "/log/lineage")
    assert call(nobody, "GET", "/log/dated-checkpoint").status == 503
    first = one.signed(1, edit=with_sums).read_bytes()
    text = {"Content-Type": "text/plain; charset=utf-8"}
    call(oracle, "GET", "/v1/agreement")
    call(oracle, "POST", "/v1/agreement", b"no note", text)
    call(oracle, "POST", "/v1/agreement", one.signed(1, signers=("oracle",)).read_bytes(), text)
    call(oracle, "POST", "/v1/agreement", first, text)
    call(oracle, "POST", "/v1/agreement", first, text)
    call(oracle, "POST", "/v1/agreement", first, {"Content-Type": "image/png"})
    call(oracle, "POST", "/v1/agreement", None, {**text, **LARGE})
    call(nobody, "POST", "/v1/agreement", first, text)
    for path in ("/v1/agreement", "/v1/status", "/v1/entries/0", "/v1/receipts/0"):
        call(oracle, "GET", path)
        call(nobody, "GET", path)
        call(app, "GET", path)
    for path in ("/v1/entries/99999", "/v1/receipts/99999", "/v1/entries/x", "/v1/receipts/x"):
        call(oracle, "GET", path)
    profile = "/v1/collections/profile/subjects/p1"
    record = json.dumps({"zip": "94105", "email": "p1@example.org"})
    call(app, "PUT", profile, record, {**JSON, "If-None-Match": "*"})
    call(app, "PUT", profile, record, {**JSON, "If-None-Match": "*"})
    call(app, "PUT", profile, record, {**JSON, "Idempotency-Key": "one"})
    call(app, "PUT", profile, '{"zip":"1"}', {**JSON, "Idempotency-Key": "one"})
    call(app, "PUT", profile, "{", JSON)
    call(app, "PUT", profile, record, NDJSON)
    call(app, "PUT", profile, None, {**JSON, **LARGE})
    call(operator, "PUT", profile, record, JSON)
    call(nobody, "PUT", profile, record, JSON)
    for client, body, headers in ((app, '{"zip":"2"}', JSON), (app, "{", JSON), (app, "{}", NDJSON), (app, None, {**JSON, **LARGE}),
                                  (app, '{"zip":"2"}', {**JSON, "Idempotency-Key": "one"}), (operator, "{}", JSON),
                                  (nobody, "{}", JSON), (app, "{}", {**JSON, "If-None-Match": "*"})):
        call(client, "PATCH", profile, body, headers)
    call(app, "PATCH", "/v1/collections/profile/subjects/p5", '{"zip":"2"}', JSON)
    call(app, "PATCH", "/v1/collections/profile/subjects/p6", "{}", JSON)
    row = "/v1/collections/views/subjects/p1/records/e1"
    for body, headers in (('{"video":"a"}', JSON), ('{"video":"a"}', JSON), ('{"video":"b"}', JSON), ("{", JSON),
                          ("{}", NDJSON), (None, {**JSON, **LARGE})):
        call(app, "POST", row, body, headers)
    call(app, "POST", row.replace("/p1/", "/p98/"), "{}", {**JSON, "If-Match": "*"})
    call(operator, "POST", row, "{}", JSON)
    call(nobody, "POST", row, "{}", JSON)
    for method, body, headers in (("PATCH", '{"video":"b"}', JSON), ("DELETE", None, {})):
        one_row, key = "/v1/collections/views/subjects/p1/records/", {**headers, "Idempotency-Key": "row " + method}
        call(app, "POST", one_row + method, '{"video":"a"}', JSON)
        for client, path in ((operator, one_row + method), (nobody, one_row + method), (app, one_row + "none")):
            call(client, method, path, body, headers)
        call(app, method, one_row + method, body, {**headers, "If-Match": '"1"'})
        call(app, method, one_row + method, body, key)
        call(app, method, one_row + "e1", body, key)  # was another request's
        if body:
            call(app, method, one_row + method, body, NDJSON)
            call(app, method, one_row + method, None, {**JSON, **LARGE})
    for client, query in ((app, ""), (app, "?limit=0"), (operator, ""), (nobody, "")):
        call(client, "GET", "/v1/collections/views/subjects" + query)
        call(client, "GET", "/v1/collections/views/changes" + query.replace("limit", "cursor"), None, {"Accept": "application/json"})
    for client, subject, query in ((app, "p1", "?newest=1"), (app, "p1", "?x"), (app, "p99", ""), (nobody, "p1", ""), (operator, "p1", "")):
        call(client, "GET", f"/v1/flows/history/subjects/{subject}/records/views{query}")
    for _ in range(3):
        call(operator, "GET", "/v1/flows/watched/subjects/p1/records/views?newest=1")
    rows = '{"subject":"p1","event":"e2","video":"a"}\n'
    for method in ("POST", "PATCH"):
        key = {"Idempotency-Key": method}
        call(app, method, "/v1/collections/views/import", rows, {**NDJSON, **key})
        call(app, method, "/v1/collections/profile/import", "subject,zip\np2,1\n", {"Content-Type": "text/csv", **key})
        call(app, method, "/v1/collections/views/import", rows, JSON)
        call(app, method, "/v1/collections/views/import", "zip\n1\n", {"Content-Type": "text/csv"})
        call(operator, method, "/v1/collections/views/import", rows, NDJSON)
        call(nobody, method, "/v1/collections/views/import", rows, NDJSON)
        call(app, method, "/v1/collections/views/import", rows, {**NDJSON, "Holdfast-Sync": "skip-erased"})
    for client in (app, operator, nobody):
        call(client, "GET", "/v1/collections/views/sync")
        call(client, "POST", "/v1/collections/views/sync", '{"p1": null}', JSON)
    call(app, "POST", "/v1/collections/views/sync", "[", JSON)
    call(app, "GET", "/v1/collections/views/subjects?with=records")
    call(app, "GET", "/v1/notices?after=x")
    call(app, "GET", "/v1/flows/account/subjects/p1")
    call(app, "GET", "/v1/flows/account/subjects/p99")
    for client, flow in ((operator, "sums"), (app, "sums"), (nobody, "sums"), (operator, "none")):
        call(client, "GET", f"/v1/flows/{flow}/aggregate")
    call(app, "GET", "/v1/flows/account/subjects/" + "x" * 600)
    call(operator, "GET", "/v1/flows/account/subjects/p1")
    call(operator, "GET", "/v1/flows/support/subjects/p1")
    one.deposit(app, "p3")
    call(operator, "GET", "/v1/flows/support/subjects/p3")
    call(nobody, "GET", "/v1/flows/account/subjects/p1")
    for client, flow, headers in ((app, "account", NDJSON), (operator, "account", NDJSON), (nobody, "account", NDJSON),
                                  (app, "account", JSON), (operator, "sums", NDJSON)):
        call(client, "POST", f"/v1/flows/{flow}/batch", '"p1"\n', headers)
    call(app, "POST", "/v1/flows/account/batch?all", '"p1"\n', NDJSON)  # no path takes a query
    one.deposit(app, "p4", email="P3@example.org")
    found = json.dumps({"profile.email": "P1@example.org"})
    for client, body, headers in ((app, found, JSON), (nobody, found, JSON), (operator, found, JSON), (app, "{", JSON),
                                  (app, found, NDJSON), (app, None, {**JSON, **LARGE}),
                                  (app, found.replace("P1", "p3"), JSON), (app, found.replace("P1", "p9"), JSON),
                                  (app, found, JSON)):
        call(client, "POST", "/v1/flows/login/find", body, headers)
    choice = "/v1/subjects/{}/choices/marketing"
    for client, body, headers in ((app, '{"choice":"objected"}', JSON), (app, "{", JSON), (app, "{}", NDJSON),
                                  (app, None, {**JSON, **LARGE})):
        call(client, "PUT", choice.format("p1"), body, headers)
    for client, subject in ((operator, "p1"), (nobody, "p1"), (app, "p99")):
        call(client, "PUT", choice.format(subject), '{"choice":"objected"}', JSON)
    for method, path in (("GET", "/v1/subjects/{}/choices"), ("DELETE", choice), ("GET", "/v1/subjects/{}/export"), ("PUT", "/v1/subjects/{}/restriction"),
                         ("DELETE", "/v1/subjects/{}/restriction"), ("DELETE", "/v1/subjects/{}")):
        for client, subject in ((operator, "p1"), (nobody, "p1"), (app, "p99"), (app, "x" * 600), (app, "p1")):
            call(client, method, path.format(subject))
    for client, subject in ((operator, "p3"), (nobody, "p3"), (app, "p99"), (app, "x" * 600), (app, "p3")):
        call(client, "POST", f"/v1/subjects/{subject}/links")
    for client in (oracle, nobody):
        call(client, "POST", "/v1/console/links")
    call(oracle, "POST", "/v1/status", json.dumps({"revision": "00", "note": "seen"}), JSON)
    revision = next(each["revision"] for each in oracle.call("GET", "/v1/status").json()["attention"] if "revision" in each)
    seen = json.dumps({"revision": revision, "note": "seen"})
    for body, headers in ((seen, JSON), ("{", JSON), (None, JSON | LARGE), (seen, NDJSON)):
        call(oracle, "POST", "/v1/status", body, headers)
    for client in (nobody, one.subject_client("p3")):
        call(client, "POST", "/v1/status", seen, JSON)
    call(oracle, "GET", "/v1/status")
    time = json.dumps({"time": oracle.call("GET", "/v1/status").json()["clock"]["machine"]})
    call(oracle, "POST", "/v1/clock", json.dumps({"time": "2020-01-01T00:00:00Z"}), JSON)
    call(oracle, "POST", "/v1/backup", json.dumps({"rotate": "always"}), JSON)
    for path, body in (("/v1/root-key/rotation", None), ("/v1/recovery/settlement", None), ("/v1/clock", time), ("/v1/backup", json.dumps(
            {"directory": str(one.folder / "copy"), "keys_directory": str(one.folder / "copy-keys")}))):
        headers = JSON if body else {}
        for client in (oracle, operator, nobody):
            call(client, "POST", path, body, headers)
        if body:
            call(oracle, "POST", path, body, headers)
            call(oracle, "POST", path, "{", headers)
            call(oracle, "POST", path, None, {**JSON, **LARGE})
            call(oracle, "POST", path, body, NDJSON)
    for path in ("/healthz", "/readyz", "/metrics", "/openapi.yaml", "/log/checkpoint", "/log/dated-checkpoint", "/log/tile/0/000.p/1",
                 "/log/tile/entries/000.p/1", "/log/tile/0/999", "/log/tile/entries/999", "/log/tile/8/0", "/log/log.vkey"):
        call(nobody, "GET", path)
    page = call(nobody, "GET", "/", None, {"Accept": "text/html"})
    call(nobody, "GET", "/log", None, {"Accept": "text/html"})
    call(nobody, "GET", "/log/", None, {"Accept": "text/html"})
    for path in ("/", "/log", "/log/", re.search(r"/console/[^\"]+\.js", page.body.decode())[0], "/console/none"):
        call(nobody, "GET", path)
    exercise_proposals(call, one, app, operator, nobody)
    exercise_modules(call, one, app, operator, nobody)
    for client, name in ((oracle, "feed-ranker"), (operator, "feed-ranker"), (nobody, "feed-ranker"), (oracle, "none")):
        call(client, "GET", f"/v1/modules/{name}/log")
    entry = json.loads(oracle.call("GET", "/v1/entries/0").body)
    adopted = base64.urlsafe_b64decode(entry["document"] + "=").hex()
    call(nobody, "GET", f"/log/agreement/{adopted}")
    call(nobody, "GET", "/log/agreement/" + "0" * 64)
    exercise_orders(call, one, nobody)
    exercise_tickets(call, app, operator, nobody)
    exercise_notices(call, one, app, nobody)
    exercise_guards(call, one, app, operator, nobody)
    exercise_private_parts(call, one, one.client())
    exercise_workloads(call, one, one.client())


def exercise_social(call, app, operator, nobody):
    def send(method, path, value, client=app, **headers):
        return call(client, method, path, json.dumps(value), {**JSON, **headers})

    def send_wrongly(method, path, value):
        body = json.dumps(value)
        for client, sent, headers in ((nobody, body, JSON), (operator, body, JSON), (app, "{", JSON), (app, body, NDJSON),
                                      (app, None, {**JSON, **LARGE})):
            call(client, method, path, sent, headers)

    post = "/v1/collections/posts/subjects/{}/records/{}".format
    for subject in "abcd":
        send("PUT", post(subject, subject), {"tags": ["x"]})
    send("PUT", post("a", "a"), {"tags": ["x"], "likes": 1})
    send("PUT", post("b", "a"), {})  # The key is in a unique index.
    for method in ("PUT", "PATCH", "DELETE"):
        call(app, method, post("a", "a"), None if method == "DELETE" else "{}", {**JSON, "If-Match": '"1"'})
    send_wrongly("PUT", post("a", "a"), {})

    report = {"op": "create", "collection": "reports", "key": "r", "fields": {"accused": "b", "text": "spam"}}
    like = {"op": "increment", "collection": "posts", "key": "a", "fields": {"likes": 1}, "if_match": "*"}
    follow = {"op": "put", "collection": "follows", "key": "f", "fields": {"followed": "b"}, "if_none_match": "*"}
    for writes in ([report, like, follow], [follow], [{"op": "remove", "collection": "posts", "key": "none"}]):
        send("POST", "/v1/subjects/a/writes", {"writes": writes})
    send("POST", "/v1/subjects/c/writes", {"writes": [report]})
    send_wrongly("POST", "/v1/subjects/a/writes", {"writes": [like]})
    stream = "\n".join(json.dumps({"subject": "streamed", **write}) for write in (follow, follow, {"op": "erase"}))
    for client, body, headers in ((app, stream, NDJSON), (app, "{", NDJSON), (app, stream, JSON), (nobody, stream, NDJSON)):
        call(client, "POST", "/v1/writes", body, {**headers, "Idempotency-Key": "stream"})

    tagged = {"index": "posts.by-tag", "where": {"tags": "x"}}
    cursor = send("POST", "/v1/flows/social/query", {**tagged, "order": "newest", "limit": 1}).json()["next"]
    send("POST", "/v1/flows/social/query", {**tagged, "cursor": cursor})
    for tags in ("x", ["x", "y"]):
        send("POST", "/v1/flows/social/count", {**tagged, "where": {"tags": tags}})
    for route in ("query", "count"):
        send_wrongly("POST", f"/v1/flows/social/{route}", tagged)
    for client, subject, key in ((app, "a", "a"), (app, "a", "none"), (app, "x" * 600, "a"), (nobody, "a", "a"), (operator, "a", "a")):
        call(client, "GET", f"/v1/flows/social/subjects/{subject}/records/posts/{key}")

    call(app, "GET", "/v1/subjects/a/export")
    call(app, "GET", "/v1/subjects/b/export")
    call(app, "DELETE", "/v1/subjects/a")
    send("POST", "/v1/flows/moderation/query", {"index": "reports.queue"})
    for subject in "bc":  # The second round is over the flow's limit.
        call(operator, "GET", f"/v1/flows/limited/subjects/{subject}/records/posts/{subject}")
    for route in ("count", "count", "query"):
        send("POST", f"/v1/flows/limited/{route}", tagged, operator)


def with_limited_flow(text):
    return text.replace("flows:\n", """flows:
  limited:
    to: bytedance
    use: functional.service.improve
    gives: {posts: {slug: clear}}
    queries: [posts.by-tag]
    counts: [posts.by-tag]
    limit: [1 subjects per day, 1 misses per day]
""", 1)


STAFF_PORT = """      desk: {port: 8000, to: staff, limit: 1MiB per address and hour, https: {hosts: [desk.example]}}
    staff: {to: [mailer], use: essential.service.operations, approved-by: trustee, for-at-most: 4h, rights: none}
"""
DESK_SERVICE = SERVICE | {"metadata": {"name": "desk"}}


def exercise_staff_links(call, post, one, gateway, nobody):
    run("key", "certificate", "--party", "mailer", "--dir", one.dir)
    staff, wanted = one.client("mailer"), json.dumps({"flow": "site", "purpose": "spam", "engineer": "employee 1"})
    ticket = staff.call("POST", "/v1/tickets", wanted, JSON).json()["ticket"]
    run("ticket", "approve", ticket, "--key", one.folder / "oracle.key", "--dir", one.dir)
    for client, name in ((nobody, ticket), (one.client("oracle"), ticket), (staff, "x"), (staff, 99999), (staff, ticket)):
        call(client, "POST", f"/v1/tickets/{name}/links")  # No gateway has reported the port.
    gateway.policy(staff_ports={"desk": 443})
    url, _, link = call(staff, "POST", f"/v1/tickets/{ticket}/links").json()["links"][0]["url"].partition("?link=")
    assert url == "https://desk.example/.holdfast/sign-in"
    for _ in range(2):
        post(gateway.client, "/v1/workloads/site/sign-ins", json.dumps({"link": link, "session": "ab" * 32}), gateway.proof)


def exercise_workloads(call, one, nobody):
    oracle, operator, subject = one.client("oracle"), one.client("bytedance"), one.subject_client("p3")
    version = oracle.call("GET", "/v1/status").json()["version"]
    text = oracle.call("GET", "/v1/agreement").body.decode().split("\n\n\u2014")[0] + "\n"
    one.adopt(version + 1, edit=lambda _: with_workload(text.replace(f"version: {version}\n", f"version: {version + 1}\n"), SECTION + STAFF_PORT + KUBERNETES))
    release, gateway = Release(one, signers=("bytedance", "treasury"), objects=[SERVICE, DESK_SERVICE]), Gateway(one)

    def post(client, path, body, proof={}, method="POST"):
        """Sends each kind of bad request, and returns the answer to the good one."""
        for caller, sent, headers in ((nobody, body, JSON), (subject, body, JSON), (client, "{", JSON), (client, body, NDJSON),
                                      (client, None, {**JSON, **LARGE})):
            call(caller, method, path, sent, {**headers, **proof})
        return call(client, method, path, body, {**JSON, **proof})

    for _ in range(2):
        post(operator, "/v1/workloads", release.submission())
    unsigned, upload = Release(one, 9, objects=[SERVICE, DESK_SERVICE]), "/v1/workloads/site/uploads"
    offer = json.dumps({"envelope": json.loads(unsigned.file.read_text()), "manifests": unsigned.manifests})
    for client in (subject, operator):
        for method, path, body in (("PUT", "/v1/releases/site", offer), ("POST", "/v1/releases/site/signatures", "{}"), ("GET", "/v1/releases", None),
                                   ("GET", "/v1/releases/site", None), ("GET", "/v1/keys", None), ("GET", upload, None),
                                   ("DELETE", upload + "/image.1", None)):
            call(client, method, path, body, JSON)
        call(client, "PUT", upload + "/image.1?tag=1&last=true", "x", {"Content-Type": "application/octet-stream"})
        call(client, "GET", upload + "/image.1?tag=1")
    assert call(gateway.client, "GET", upload + "/image.1?tag=1", None, gateway.proof).body == b"x"
    assert release.show().status == 200 and release.release().status == 201
    post(oracle, "/v1/workloads/site/log-reads", json.dumps({"digest": "ab" * 32, "size_bytes": 10}))
    start = {"version": 1, "hash": release.hash, "images": [release.containers[0]["image"][7:]], "machine": "m", "mirror": None}
    instance = post(gateway.client, "/v1/workloads/site/instances", json.dumps(start), gateway.proof).json()["receipt"]
    wanted = json.dumps({"destination": "mail", "agreement": version + 1, "bytes": 1 << 19})
    report = json.dumps({"traffic": {}, "blocked": {"dns telemetry.example": 1}})
    for name in ("x", 99999, instance, instance):  # The first round for the instance uses up the limit.
        path = f"/v1/workloads/site/instances/{name}"
        for route, body in (("connections", wanted), ("reservations", wanted), ("reports", report)):
            post(gateway.client, f"{path}/{route}", body, gateway.proof)
    for name in ("x", 99999, instance, instance):  # The first round for the instance stops it.
        post(gateway.client, f"/v1/workloads/site/instances/{name}/policy", json.dumps(gateway.state(machine="m")), gateway.proof)
        for client in (nobody, operator, gateway.client):
            call(client, "DELETE", f"/v1/workloads/site/instances/{name}", None, gateway.proof)
    for route in ("connections", "reservations"):
        post(gateway.client, f"{path}/{route}", wanted, gateway.proof)
    for client in (nobody, subject, oracle, gateway.client):
        for path in ("", "/site/activity", "/none/activity", "/site/rollout", "/none/rollout", "/site/manifests/0",
                     f"/site/manifests/{release.hash}"):
            call(client, "GET", "/v1/workloads" + path, None, gateway.proof)
    post(oracle, "/v1/workloads/site/accesses", json.dumps({"operation": "exec", "machine": "m", "digest": "ab" * 32}))
    post(oracle, "/v1/workloads/site/checks", json.dumps({"listener": "192.0.2.7:4444", "findings": []}))
    post(gateway.client, "/v1/workloads/site/output/1", json.dumps({"output": "", "failed": False}), gateway.proof, "PUT")
    post(oracle, "/v1/workloads/site/output", "{}")  # No instance runs.
    gateway.start(release)
    exercise_staff_links(call, post, one, gateway, nobody)
    gateway.serve_reads(lambda: "a line")
    call(oracle, "POST", "/v1/workloads/site/output", "{}", JSON)
    gateway.stop()
    with_rights = SECTION + STAFF_PORT.replace("rights: none", "rights: mirror") + KUBERNETES
    one.adopt(version + 2, edit=lambda _: with_workload(text.replace(f"version: {version}\n", f"version: {version + 2}\n"), with_rights))
    unknown = {"flow": "site", "purpose": "spam", "engineer": "employee 1", "account": "nobody"}
    call(one.client("mailer"), "POST", "/v1/tickets", json.dumps(unknown), JSON)


def exercise_private_parts(call, one, nobody):
    oracle, auditor = one.client("oracle"), one.client("treasury")
    version = oracle.call("GET", "/v1/status").json()["version"]
    text = oracle.call("GET", "/v1/agreement").body.decode().split("\n\n\u2014")[0] + "\n"
    text = text.replace(f"version: {version}\n", f"version: {version + 1}\nauditors: [treasury]\n")
    one.adopt(version + 1, edit=lambda _: text)
    receipt = one.deposit(oracle, "audited").headers["Holdfast-Receipt"]
    for client in (auditor, one.client("bytedance"), nobody):
        for path in (f"/v1/entries/{receipt}/private", "/v1/entries/0/private", "/v1/entries/x/private", "/log/private/entries/000.p/1",
                     "/log/private/entries/999"):
            call(client, "GET", path)


def exercise_orders(call, one, nobody):
    text, signed = {"Content-Type": "text/plain"}, []
    for words in (["suspend", "--flow", "watched"], ["resume", "0" * 64]):
        file = one.folder / f"{words[0]}.order"
        run(*words, "--agreement", "us-users", "--key", one.folder / "treasury.key", "-o", file)
        signed.append(file.read_bytes())
    for body, headers in (("x", text), (signed[0].replace(b"watched", b"support"), text), (None, {**text, **LARGE}), (signed[0], JSON),
                          (signed[0], text), (signed[0], text), (signed[1], text)):
        call(nobody, "POST", "/v1/orders", body, headers)
    given = call(nobody, "GET", "/v1/orders").json()["suspended"][0]["order"]
    call(nobody, "GET", f"/log/order/{given}")
    call(nobody, "GET", "/log/order/" + "0" * 64)


def exercise_enrolment(call, one, party, nobody):
    cancelled, invitation = (invite(one, "lab", "--no-signing-key") for _ in range(2))
    body = enrolment_body(invitation)
    for sent, headers in ((body, JSON), (enrolment_body(invitation), JSON), (enrolment_body(cancelled), JSON), ("{", JSON), (body, NDJSON),
                          (None, {**JSON, **LARGE}), (json.dumps({"secret": "", "signing-request": ""}), JSON)):
        call(nobody, "POST", "/v1/enrolments", sent, headers)
    renewal = "/v1/certificate/renewal"
    for client, query in ((party, ""), (party, "?when=never"), (nobody, ""), (one.subject_client("p3"), ""), (party, "?when=due"),
                          *[(party, "")] * 70):
        call(client, "POST", renewal + query)


def exercise_mirror(call, trustee, app, nobody):
    report, headers = mirror_report(pauses={"returned": 2}), JSON | PROTOCOL
    for client, body in ((nobody, report), (trustee, report), (app, "[]"), (app, mirror_report(withheld={"ids": [], "offset": 1})), (app, report)):
        call(client, "POST", "/v1/mirror/reports", body, headers)
    for client, holders in ((nobody, []), (trustee, []), (app, [7]), (app, ["7"])):
        call(client, "POST", "/v1/mirror/rights", rights_report(holders), headers)
    for holders in ([], ["7"]):
        call(app, "POST", "/v1/mirror/rights", rights_report(holders), {**headers, "Idempotency-Key": "rights"})
    for client, count in ((nobody, 2), (app, 2), (trustee, "all"), (trustee, 1), (trustee, 2)):
        call(client, "POST", "/v1/mirror/confirmations", json.dumps({"pause": "returned", "count": count}), JSON)


def exercise_notices(call, one, app, nobody):
    exercise_mirror(call, one.client("oracle"), app, nobody)
    one.deposit(app, "told")
    call(app, "GET", "/v1/flows/parcels/subjects/told")
    token = call(app, "DELETE", "/v1/subjects/told").json()["token"]
    notice = call(app, "GET", "/v1/notices").json()["notices"][0]["notice"]
    for client, word, headers in ((nobody, "checked", JSON), (one.subject_client("told"), "checked", JSON), (app, "gone", JSON),
                                  (app, "checked", NDJSON), (app, "incomplete", JSON)):
        call(client, "POST", "/v1/notices/outcomes", json.dumps({"outcome": word, "notices": [notice]}), headers)
    for path in (f"/v1/erasures/{token}", "/v1/erasures/e", "/v1/orders"):
        call(nobody, "GET", path)
    for client, name in ((nobody, notice), (one.subject_client("told"), notice), (app, "x"), (app, notice + 1), (app, notice)):
        call(client, "GET", "/v1/notices")
        call(client, "POST", f"/v1/notices/{name}/acknowledgement")


def exercise_guards(call, one, app, operator, nobody):
    for client, use, headers in ((app, "marketing", NDJSON), (app, "none", NDJSON), (app, "marketing", JSON), (operator, "marketing", NDJSON),
                                 (nobody, "marketing", NDJSON)):
        call(client, "POST", f"/v1/objections/{use}", '"p97"\n', headers)
    for method, path, _ in changing():
        call(app, method, path, None, {"If-Unmodified-Since": "Fri, 20 Nov 2026 10:00:00 GMT"})
    key, restriction = {**JSON, "Idempotency-Key": "guard"}, "/v1/subjects/g1/restriction"
    choice = "/v1/subjects/g1/choices/marketing"
    call(app, "DELETE", "/v1/subjects/g1", None, key)
    for _ in range(2):  # The second time each key is from before an erasure.
        one.deposit(app, "g1")
        for method, path, body in (("PUT", restriction, None), ("DELETE", restriction, None), ("PUT", choice, '{"choice":"objected"}'),
                                   ("DELETE", choice, None), ("POST", "/v1/subjects/g1/links", None), ("DELETE", "/v1/subjects/g1", None)):
            call(app, method, path, body, key)
        call(app, "DELETE", "/v1/subjects/g1")
    proposal = call(operator, "POST", "/v1/proposals", one.agreement(3, with_sums), {"Content-Type": "text/plain"}).json()["id"]
    for signer in ("treasury", "oracle"):
        call(operator, "POST", "/v1/tickets", json.dumps({"flow": "desk", "purpose": signer}), key)
        call(operator, "POST", f"/v1/proposals/{proposal}/signatures", one.signed(3, signers=(signer,), edit=with_sums).read_bytes(),
             {**key, "Content-Type": "text/plain"})
    one.deposit(app, "lost")
    one.stop()
    shutil.copytree(one.dir / "data", one.folder / "before-erasure")
    lost = one.start(adopt=False).client("app-us").call("DELETE", "/v1/subjects/lost").json()["token"]
    one.stop()
    shutil.rmtree(one.dir / "data")
    shutil.move(one.folder / "before-erasure", one.dir / "data")
    run("store", "mark-restored", "--dir", one.dir)
    call(one.start(adopt=False).client("app-us"), "POST", "/v1/notices/1/acknowledgement")
    call(one.client("app-us"), "POST", "/v1/notices/outcomes", '{"outcome": "checked", "notices": [1]}', JSON)
    call(one.client(), "GET", f"/v1/erasures/{lost}")
    one.settle()


def exercise_rates(call, subject):
    """Repeats each self-service request until the default rate limit refuses it."""
    own = "/v1/subjects/hasty"
    for method, path in (("GET", f"{own}/export"), ("GET", f"{own}/choices"), ("PUT", f"{own}/choices/marketing"),
                         ("DELETE", f"{own}/choices/marketing"), ("PUT", f"{own}/restriction"), ("DELETE", f"{own}/restriction"),
                         ("POST", f"{own}/links"), ("DELETE", own), ("POST", "/v1/console/links"), ("POST", "/v1/erasures"),
                         ("POST", "/v1/objections/marketing")):
        assert any(call(subject, method, path).status == 429 for _ in range(400)), path


def exercise_tickets(call, app, operator, nobody):
    wanted = json.dumps({"flow": "desk", "purpose": "a lost login"})
    for client, body, headers in ((operator, wanted, JSON), (operator, "{", JSON), (operator, wanted, NDJSON), (operator, None, {**JSON, **LARGE}),
                                  (app, wanted, JSON), (nobody, wanted, JSON)):
        call(client, "POST", "/v1/tickets", body, headers)
    ticket = call(nobody, "GET", "/v1/tickets").json()["tickets"][0]["ticket"]
    for client, name in ((app, ticket), (nobody, ticket), (operator, ticket), (operator, ticket), (operator, "x")):
        call(client, "DELETE", f"/v1/tickets/{name}")


def exercise_proposals(call, one, app, operator, nobody):
    subject, text = one.subject_client("p3"), {"Content-Type": "text/plain"}
    draft = one.agreement(2, with_sums)
    made = call(operator, "POST", "/v1/proposals", draft, text).json()["id"]
    signed = one.signed(2, signers=("treasury",), edit=with_sums).read_bytes()
    for path, body, kind in (("/v1/proposals", draft, text), ("/v1/drafts/check", draft, text),
                             (f"/v1/proposals/{made}/signatures", signed, text), (f"/v1/proposals/{'0' * 64}/signatures", signed, text),
                             ("/v1/drafts/ask", json.dumps({"question": "who can learn user"}), JSON), ("/v1/erasures", '"p98"', NDJSON)):
        for client, sent, headers in ((app, body, kind), (nobody, body, kind), (subject, body, kind), (operator, body, kind), (app, "{", kind),
                                      (app, None, {**kind, **LARGE}), (app, body, {"Content-Type": "image/png"})):
            if path != "/v1/erasures" or "Content-Length" not in headers:  # which is a stream
                call(client, "POST", path, sent, headers)
    reason, overseer = '{"reason": "not now"}', one.client("treasury")  # The overseer has signed.
    for client, name, body, headers in ((operator, made, reason, JSON), (overseer, made, reason, JSON), (app, made, reason, JSON),
                                        (nobody, made, reason, JSON), (operator, "0" * 64, reason, JSON), (operator, made, "{", JSON),
                                        (operator, made, None, {**JSON, **LARGE}), (operator, made, reason, text)):
        call(client, "POST", f"/v1/proposals/{name}/declines", body, headers)
    unfit = "/v1/collections/profile/unfit"
    call(app, "GET", unfit)
    other = one.signed(2, edit=lambda text: with_sums(text).replace("language: {type: text", "language: {type: integer"))
    refused = one.client("oracle").call("POST", "/v1/agreement", other.read_bytes(), text)
    assert refused.code == "agreement.type.held"
    for client, query in ((app, ""), (app, "?limit=0"), (operator, ""), (nobody, "")):
        call(client, "GET", unfit + query)
    call(subject, "POST", "/v1/writes", "", NDJSON)
    call(app, "POST", "/v1/erasures", '"p98"', {**NDJSON, "Holdfast-Subject-Ids": "any"})
    call(app, "POST", "/v1/proposals", one.agreement(7, with_sums), text)
    for number in range(32):
        call(app, "POST", "/v1/proposals", f"{draft}# {number}\n", text)
    for client, name in ((nobody, made), (subject, made), (app, made), (operator, made), (operator, made)):
        call(client, "GET", "/v1/proposals")
        call(client, "GET", f"/v1/proposals/{name}")
        call(client, "DELETE", f"/v1/proposals/{name}")
    call(operator, "GET", f"/v1/proposals/{made}")


def exercise_modules(call, one, app, operator, nobody):
    overseer, subject = one.client("treasury"), one.subject_client("p3")
    statement = one.statement(SMALLEST_MODULE)
    module, released = "/v1/modules/" + hashlib.sha256(SMALLEST_MODULE).hexdigest(), statement.read_bytes()
    body = json.dumps({"envelope": json.loads(released), "module": base64.b64encode(SMALLEST_MODULE).decode()})
    for client, text, headers in ((operator, "{", JSON), (nobody, body, JSON), (app, body, JSON), (operator, body, JSON),
                                  (operator, body, JSON), (operator, None, {**JSON, **LARGE}), (operator, body, NDJSON)):
        call(client, "POST", "/v1/modules", text, headers)
    for client in (operator, nobody, subject):
        call(client, "GET", "/v1/modules")
        call(client, "GET", module)
    call(subject, "GET", "/v1/status")
    call(operator, "GET", "/v1/modules/" + "0" * 64)
    call(operator, "POST", module + "/release", released, JSON)  # not signed by the overseer, and not shown to it
    call(overseer, "GET", module)
    released = one.sign_statement(statement, "treasury").read_bytes()
    for client, path, text, headers in ((nobody, module, released, JSON), (operator, module, "{", JSON),
                                        (operator, "/v1/modules/" + "0" * 64, released, JSON),
                                        (operator, module, None, {**JSON, **LARGE}), (operator, module, released, NDJSON),
                                        (operator, module, released, JSON), (operator, module, released, JSON)):
        call(client, "POST", path + "/release", text, headers)
    shown = json.loads(overseer.call("GET", module).body)
    call(nobody, "GET", "/log/statement/" + shown["statement"])
    call(nobody, "GET", "/log/statement/" + "0" * 64)
    call(operator, "DELETE", module + "?keep=in-force")
    for client in (nobody, app, operator, operator):
        call(client, "DELETE", module)
    exercise_jobs(call, one, app, nobody)


def exercise_jobs(call, one, app, nobody):
    oracle, body = one.client("oracle"), json.dumps({"flow": "tally"})
    flow = ("flows:\n  tally: {use: personalize.content, run: feed-ranker, reads: {views: [video]}, makes: tally, "
            "output: 1KiB}\n")
    one.adopt(2, edit=lambda text: with_sums(text).replace("flows:\n", flow, 1).replace("epsilon: 1,", "epsilon: 2,"))
    call(one.client("bytedance"), "GET", "/v1/flows/sums/aggregate")  # the budget is spent, on other terms
    one.release_module((BINARY.parent / "modules/hostile-spin.wasm").read_bytes(), number=2)
    for client, text, headers in ((nobody, body, JSON), (app, body, JSON), (oracle, "{", JSON), (oracle, body, NDJSON),
                                  (oracle, None, {**JSON, **LARGE}), (oracle, body, JSON), (oracle, body, JSON)):
        call(client, "POST", "/v1/jobs", text, headers)
    number = oracle.call("GET", "/v1/jobs").json()["jobs"][0]["job"]
    for client, name in ((nobody, number), (app, number), (oracle, number), (oracle, "x"), (oracle, 99999),
                         (oracle, number)):
        call(client, "GET", "/v1/jobs")
        call(client, "GET", f"/v1/jobs/{name}")
        call(client, "DELETE", f"/v1/jobs/{name}")

    def cancels_a_new_job():
        oracle.call("POST", "/v1/jobs", body, JSON)
        newest = max(each["job"] for each in oracle.call("GET", "/v1/jobs").json()["jobs"])
        return call(oracle, "DELETE", f"/v1/jobs/{newest}").status == 200

    one.wait_for(cancels_a_new_job)  # On a busy machine, a job can reach its time limit before it is cancelled.


def test_the_server_serves_its_own_description(shared):
    assert yaml.safe_load(shared.client().call("GET", "/openapi.yaml").body) == DOCUMENT


def test_every_documented_status_is_answered(answers):
    missing = [(method, path, status) for method, path, status in documented()
               if status not in ELSEWHERE and status not in answers.get((method, path), {})]
    assert not missing, "\n".join(map(str, missing))


def test_every_answer_is_documented(answers):
    known = set(documented())
    unknown = [(method, path, status, answer.body[:200]) for (method, path), statuses in answers.items()
               for status, answer in statuses.items()
               if (method, path, status) not in known and (method, path, "default") not in known]
    assert not unknown, unknown


def resolved(node):
    """A part of the document without references. An object that lists its members allows no others, unless it says so."""
    if isinstance(node, list):
        return [resolved(each) for each in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, _, kind, name = node["$ref"].split("/")
        return resolved(DOCUMENT["components"][kind][name])
    closed = {"additionalProperties": False} if "properties" in node else {}
    return {**closed, **{name: resolved(each) for name, each in node.items()}}


def test_the_bodies_of_the_data_model_match_their_schemas(social_exchanges):
    members = set()
    for method, template, body, answer in social_exchanges:
        if answer.status >= 400:
            continue
        operation = resolved(DOCUMENT["paths"][template][method.lower()])
        response = operation["responses"][str(answer.status)]
        if stream := response["content"].get("application/x-ndjson"):
            jsonschema.validate(answer.lines(), {"items": stream["schema"]})
            continue
        jsonschema.validate(answer.json(), response["content"]["application/json"]["schema"])
        assert {name for name in ("ETag", "Holdfast-Receipt", "Holdfast-Salt", "Holdfast-Pseudonym") if name in answer.headers} <= set(
            response["headers"]), (method, template)
        if body:
            jsonschema.validate(json.loads(body), operation["requestBody"]["content"]["application/json"]["schema"])
        members.update(re.findall(r'"([a-z_-]+)":', answer.body.decode()))
    assert members >= {"results", "etag", "next", "count", "counts", "kept", "erased_subject", "held_until", "referenced-in", "withheld"}


@pytest.mark.parametrize("method, route", [("GET", "activity"), ("GET", "rollout"), ("GET", "manifests/{hash}"), ("POST", "output"),
                                           ("GET", "comparisons/{hash}"), ("POST", "comparisons/{hash}/reads")])
def test_the_responses_about_workloads_match_their_schemas(answers, method, route):
    template = "/v1/workloads/{workload}/" + route
    response = resolved(DOCUMENT["paths"][template][method.lower()])["responses"]["200"]
    jsonschema.validate(answers[method, template]["200"].json(), response["content"]["application/json"]["schema"])


def test_the_responses_about_files_match_their_description(file_exchanges):
    own_headers = re.compile("Holdfast-.*|Upload-.*|ETag|Location|Repr-Digest|Content-Range|Content-Disposition")
    members = set()
    for method, template, body, answer in file_exchanges:
        if answer.status >= 400:
            continue
        response = resolved(DOCUMENT["paths"][template][method.lower()]["responses"][str(answer.status)])
        assert set(filter(own_headers.fullmatch, answer.headers)) <= set(response.get("headers", {})), (method, template)
        assert bool(answer.body) == ("content" in response), (method, template)
        if answer.headers.get("Content-Type") == "application/json" and "application/json" in response["content"]:
            jsonschema.validate(answer.json(), response["content"]["application/json"]["schema"])
            members.update(answer.json(), answer.headers)
        if template.endswith("/batch"):
            jsonschema.validate(answer.json(), {**response["content"]["application/x-ndjson"]["schema"], "required": ["links"]})
        if template.endswith("/query"):
            request = resolved(DOCUMENT["paths"][template]["post"]["requestBody"])
            jsonschema.validate(json.loads(body), request["content"]["application/json"]["schema"])
            assert answer.json()["records"][0]["links"]
        if template.endswith("/export"):
            assert ("fields", ["clips.video"]) in [(each.get("channel"), each.get("linked")) for each in answer.json()["recipients"]]
            avatar = answer.json()["collections"]["members"]["records"][0]["fields"]["avatar"]
            jsonschema.validate(avatar, {**resolved(DOCUMENT["components"]["schemas"]["FileDescription"]), "required": ["path"]})
            assert ("file-link", "clips.video") in [(each.get("channel"), each.get("file")) for each in answer.json()["recipients"]]
    assert members >= {"sha256", "url", "file", "link", "Holdfast-Files"}


def test_every_error_is_a_problem_with_a_code(answers):
    for (method, _), statuses in answers.items():
        for status, answer in statuses.items():
            if int(status) >= 400 and method != "HEAD":
                assert answer.headers["Content-Type"] == "application/problem+json"
                assert {"type", "title", "status", "detail", "code"} <= set(answer.json())
                if status == "429":
                    assert int(answer.headers["Retry-After"]) > 0


@pytest.mark.parametrize("condition", [{"If-Match": "stale"}, {"If-None-Match": '"1"'}, {"If-Unmodified-Since": "Fri, 20 Nov 2026 10:00:00 GMT"}])
def test_no_route_that_changes_something_ignores_a_precondition(shared, condition):
    app = shared.client("app-us")
    for method, path, _ in changing():
        answer = app.call(method, path, None, {**(NDJSON if path.endswith("/import") else JSON), **PROTOCOL, **condition})
        assert (answer.status, answer.code) == (400, "request.precondition"), (method, path)


def test_every_route_that_changes_something_reads_the_idempotency_key(shared):
    app = shared.client("app-us")
    for method, path, parameters in changing():
        assert {"$ref": "#/components/parameters/IdempotencyKey"} in parameters, (method, path)
        lines = path.endswith(("/import", "/erasures", "/v1/writes")) or "/objections/" in path
        answer = app.call(method, path, None, {**(NDJSON if lines else JSON), **PROTOCOL, "Idempotency-Key": "k" * 256})
        assert answer.code == "request.idempotency_key", (method, path)


def test_what_is_not_there(shared):
    app = shared.client("app-us")
    assert app.call("GET", "/v1/nothing").status == 404
    wrong = app.call("DELETE", "/v1/status")
    assert wrong.status == 405 and "GET" in wrong.headers["Allow"]
