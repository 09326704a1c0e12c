"""For test_openapi.py: requests that bring about each documented status of the routes for files."""
import json

from media import TUS, download_path, upload_path

JSON = {"Content-Type": "application/json"}
VIDEO = {"Content-Type": "video/mp4"}
TOO_LARGE = str(6 << 30)
FAILING = ({"If-Match": '"other"'}, {"If-None-Match": "*"})
PLACES = (("members.avatar", None), ("clips.video", "c1"))


def with_limited_watch(text):
    """Also lets `watch` search the clips, and gives them child records."""
    text = text.replace("  letters:\n", """      rank: {type: integer, category: user.content.public}
    indexes:
      by-caption: {words: [caption], sort: rank, ranges: true}
  covers:
    from: [app-us]
    key: clip
    keep: 30d
    parent: {collection: clips, field: clip, same-subject: true}
    fields:
      picture: {type: file, category: user.content.public}
  letters:
""", 1).replace("  review:\n", "    queries: [clips.by-caption]\n  review:\n", 1)
    return text.replace("flows:\n", """flows:
  glance:
    to: app-us
    use: essential.service
    gives: {members: {avatar: clear}, clips: {video: clear}}
    links: 1m
    limit: 1 subjects per day
""", 1)


def exercise_files(call, server):
    app, operator, nobody = server.client("app-us"), server.client("bytedance"), server.client()
    for place, key in PLACES:
        exercise_uploads(call, app, operator, nobody, place, key)
    call(app, "GET", download_path("members.avatar", "ana", flow="glance"))  # This spends the flow's limit.
    for place, key in PLACES:
        link = exercise_downloads(call, app, operator, nobody, place, key)
    nameless = "/v1/files/" + link["path"].split("/")[3]
    for path in (nameless, nameless + "/clip.mp4", "/v1/files/none", "/v1/files/none/stream.zip/720p/0.ts"):
        for headers in ({}, {"Range": "bytes=1-"}, {"Range": "bytes=9-"}, *FAILING):
            call(nobody, "GET", path, None, headers)
        call(nobody, "OPTIONS", path)
    exercise_bulk_links(call, app)
    call(app, "GET", f"/v1/entries/{link['receipt']}")
    exercise_tus(call, app, nobody)
    call(app, "POST", upload_path("covers.picture", "ana", "no-such-clip"), None, {**TUS, "Upload-Length": "3"})
    exercise_exports(call, server, app, operator, nobody, link["file"]["id"])


def exercise_uploads(call, app, operator, nobody, place, key):
    path, once = upload_path(place, "ana", key), {"Idempotency-Key": place}
    call(app, "PUT", upload_path(place, "bo", key), b"one", VIDEO)
    for client, body, headers in ((app, b"one", once), (app, b"other", {}), (app, b"third", {"If-None-Match": "*"}), (app, b"x", {"If-Match": "x"}),
                                  (app, None, {"Content-Length": TOO_LARGE}), (app, b"x", {"Content-Type": "multipart/form-data"}),
                                  (app, b"different", once), (operator, b"x", {}), (nobody, b"x", {})):
        call(client, "PUT", path, body, {**VIDEO, **headers})
    for client, headers in ((app, {}), (app, {"Upload-Length": "x"}), (app, {"Upload-Length": TOO_LARGE}), (app, {"Tus-Resumable": "0.2"}),
                            (operator, {}), (nobody, {})):
        call(client, "POST", path, None, {**TUS, "Upload-Length": "3", **headers})


def exercise_downloads(call, app, operator, nobody, place, key):
    """Returns a link."""
    path = download_path(place, "ana", key)
    for wanted in ("bytes=1-", "bytes=9-"):
        call(app, "GET", path, None, {"Range": wanted})
    for headers in FAILING:
        call(app, "GET", path, None, headers)
    for method, end in (("GET", ""), ("POST", "/link")):
        for client, target in ((operator, path), (nobody, path), (app, download_path(place, "none", key)),
                               (app, download_path(place, "x" * 600, key)), (app, download_path(place, "bo", key, "glance")), (app, path)):
            answer = call(client, method, target + end)
    return answer.json()


def exercise_bulk_links(call, app):
    call(app, "PATCH", "/v1/collections/clips/subjects/ana/records/c1", json.dumps({"caption": "Tokyo ramen", "rank": 1}), JSON)
    for links in (True, ["clips.video"]):
        query = {"index": "clips.by-caption", "search": "ramen", "range": {"gte": 1}, "links": links}
        assert call(app, "POST", "/v1/flows/watch/query", json.dumps(query), JSON).status == 200
    assert call(app, "POST", "/v1/flows/watch/batch?links=true", '"ana"\n', {"Content-Type": "application/x-ndjson"}).status == 200


def exercise_tus(call, app, nobody):
    def create():
        headers = {**TUS, "Upload-Length": "3", "Upload-Metadata": "filename YQ=="}
        return call(app, "POST", upload_path("members.avatar", "cy"), None, headers).json()["path"]

    for method, override in (("PATCH", {}), ("POST", {"X-HTTP-Method-Override": "PATCH"})):
        path, chunk = create(), {**TUS, **override, "Upload-Offset": "0", "Content-Type": "application/offset+octet-stream"}
        call(nobody, method, "/v1/uploads/none", b"abc", chunk)
        for body, headers in ((b"abcd", {}), (b"a", {"Upload-Offset": "x"}), (b"a", {"Upload-Offset": "1"}), (b"a", VIDEO),
                              (b"a", {"Tus-Resumable": "0.2"}), (b"abc", {})):
            call(nobody, method, path, body, {**chunk, **headers})
    call(app, "HEAD", path, None, TUS)  # The depositor also gets the receipt.
    call(nobody, "DELETE", path, None, TUS)
    path = create()
    for method in ("OPTIONS", "HEAD", "DELETE"):
        for target, headers in (("/v1/uploads/none", TUS), (path, {}), (path, {**TUS, "If-Match": "*"}), (path, TUS)):
            call(nobody, method, target, None, headers)


def exercise_exports(call, server, app, operator, nobody, file_id):
    ana, unknown = server.subject_client("ana"), server.subject_client("unknown")
    call(app, "GET", "/v1/subjects/ana/export")
    for client, subject in ((app, "ana"), (app, "none"), (app, "x" * 600), (operator, "ana"), (nobody, "ana")):
        call(client, "GET", f"/v1/subjects/{subject}/export.zip")
    for end in (f"files/{file_id}/link", "export/link"):
        call(ana, "POST", f"/v1/subjects/ana/{end}", None, FAILING[0])
        for client, subject in ((unknown, "unknown"), (app, "ana"), (nobody, "ana"), (ana, "ana")):
            answer = call(client, "POST", f"/v1/subjects/{subject}/{end}")
    call(nobody, "GET", "/v1/archives/none")
    for only in ("json", "collections/profile", "other"):
        call(nobody, "GET", f"{answer.json()['path']}?only={only}")
    for headers in FAILING:
        call(app, "GET", "/v1/subjects/ana/export.zip", None, headers)
        call(nobody, "GET", answer.json()["path"], None, headers)
    for client, method, path in ((nobody, "GET", answer.json()["path"]), (ana, "GET", "/v1/subjects/ana/export.zip"),
                                 (unknown, "POST", "/v1/subjects/unknown/export/link"),
                                 (unknown, "POST", f"/v1/subjects/unknown/files/{file_id}/link")):
        assert any(call(client, method, path).status == 429 for _ in range(400)), path
