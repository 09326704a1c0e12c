"""What stores hold since c2018bee: private parts, references, indexes, legal holds, files, a workload, and keys in a token."""
import hashlib
import random

import since_9bc4785
import workload_api
from media import Media, download_path
from since_9bc4785 import done, outcome, send

COLLECTIONS = """  posts:
    from: [app-us]
    key: {name: id, category: user.content.public}
    keep: 90y
    fields:
      tags: {type: list of text, category: user.content.public}
      text: {type: raw text, category: user.content.public}
      extra: {type: json, category: user.content.public}
      score: {type: float, category: user.content.public}
      likes: {type: integer, category: user.content.public}
      mentions: {type: subject, category: user.behavior, on-erasure: blank}
      video: {type: file, category: user.content.public}
    indexes: {by-tag: {by: [tags], order: both}, by-author: {by: [subject], sort: score}}
  follows:
    from: [app-us]
    key: id
    keep: 90y
    fields: {followed: {type: subject, category: user.behavior, on-erasure: remove}}
    indexes: {followers: {by: [followed]}, pair: {by: [subject, followed], unique: true}}
  reports:
    from: [app-us]
    key: id
    keep: 90y
    fields:
      accused: {type: subject, category: user.behavior, on-erasure: keep}
      text: {type: text, category: user.content.private}
      proof: {type: file, category: user.content.private}
    indexes: {queue: {order: oldest}}
    withhold: [{fields: [subject, id, text, proof], from: [accused], reason: This protects the person who made the report.}]
    legal-hold: {basis: legal claims, for: 80y, reason: Reports of abuse are kept as evidence.}
"""
FLOWS = """  social:
    to: app-us
    use: essential.service
    gives:
      posts: {id: clear, tags: clear, text: clear, extra: clear, score: clear, likes: clear, mentions: clear, video: clear}
      follows: {followed: clear}
    queries: [posts.by-tag, posts.by-author, follows.followers, follows.pair]
    counts: [posts.by-tag, follows.followers]
    links: 1h
  moderation:
    to: app-us
    use: essential.service.security
    basis: legal obligation
    legal-hold: true
    gives: {reports: {accused: clear, text: clear, proof: clear}}
    queries: [reports.queue]
"""
PEOPLE = [f"p{number:02}" for number in range(8)]
#: The first spans several encrypted segments.
VIDEOS = {subject: random.Random(subject).randbytes(70_000 if subject == "p00" else 300) for subject in PEOPLE}
UNFINISHED = random.Random("unfinished").randbytes(2000)
#: Reporter and accused. make.py restricts p04 and erases p05.
REPORTS = [("p01", "p05"), ("p05", "p02"), ("p04", "p03"), ("p02", "p07")]
FEED = {"index": "posts.by-author", "where": {"subject": PEOPLE}, "limit": 2}


def agreement(text):
    text = since_9bc4785.agreement(text).replace("collections:\n", "collections:\n" + COLLECTIONS, 1)
    return workload_api.with_workload(text.replace("flows:\n", "flows:\n" + FLOWS, 1))


def fill(one):
    """Before p05 is erased. Returns what callers keep: a cursor, a link, an unfinished upload, and the workload's release."""
    app = Media(one)
    for number, subject in enumerate(PEOPLE):
        app.put("posts", subject, "p", tags=["all", "ab"[number % 2]], text=f"line\r\n{number}", extra={"n": [number, None]}, score=number / 3,
                mentions=PEOPLE[(number + 1) % len(PEOPLE)])
        app.write(subject, {"op": "increment", "collection": "posts", "key": "p", "fields": {"likes": number + 1}})
        app.upload("posts.video", subject, VIDEOS[subject], "p", name=f"Zoë {number}.mp4")
        for followed in {"p00", "p05", "p07"} - {subject}:
            app.put("follows", subject, f"of-{followed}", followed=followed)
    for reporter, accused in REPORTS:
        app.put("reports", reporter, "r", accused=accused, text=f"by {reporter}")
        app.upload("reports.proof", reporter, VIDEOS[reporter][:100], "r")
    upload = app.create_upload("posts.video", "p01", len(UNFINISHED), "later")
    done(app.send(upload, 0, UNFINISHED[:1500]))

    release, gateway = workload_api.approve(one), workload_api.Gateway(one)
    done(gateway.start(release))
    done(gateway.connect(4096))
    done(gateway.report({"dns telemetry.example": 3}, mail={"connections": 1, "sent": 900}))
    done(gateway.stop())
    return {"cursor": done(send(app.client, "POST", "/v1/flows/social/query", FEED)).json()["next"], "upload": upload,
            "link": app.call("POST", download_path("posts.video", "p00", "p", "social") + "/link").json()["path"], "release": release.hash}


def query(one, flow, request):
    """The records without their receipts. It waits while the server builds an index, as it may after a start."""
    app, tries = one.client("app-us"), []

    def is_indexed():
        tries.append(outcome(send(app, "POST", f"/v1/flows/{flow}/query", request)))
        return tries[-1] != "vault.index.incomplete"

    one.wait_for(is_indexed)
    app.close()
    assert "records" in tries[-1], tries[-1]
    return [{name: value for name, value in record.items() if name not in ("receipt", "salt")} for record in tries[-1]["records"]]


def file_of(app, *place):
    answer = app.call("GET", download_path(*place))
    return [hashlib.sha256(answer.body).hexdigest(), answer.headers["ETag"]] if answer.status == 200 else answer.code


def answers(one, told):
    app = one.client("app-us")
    out = {"queue": query(one, "moderation", {"index": "reports.queue"}), "feed": query(one, "social", {**FEED, "cursor": told["cursor"]})}
    for report in out["queue"]:
        out[f"proof {report['subject']}"] = file_of(app, "reports.proof", report["subject"], "r", "moderation")
    for tag in ("all", "a", "b"):
        selection = {"index": "posts.by-tag", "where": {"tags": tag}}
        out[f"tag {tag}"] = [query(one, "social", {**selection, "order": order}) for order in ("newest", "oldest")]
        out[f"count {tag}"] = outcome(send(app, "POST", "/v1/flows/social/count", selection))
    for subject in PEOPLE:
        out[f"followers {subject}"] = query(one, "social", {"index": "follows.followers", "where": {"followed": subject}})
        out[f"video {subject}"] = file_of(app, "posts.video", subject, "p", "social")
        export = outcome(send(app, "GET", f"/v1/subjects/{subject}/export"))
        out[f"references {subject}"] = export if isinstance(export, str) else [export.get(name) for name in ("referenced-in", "withheld")]
    auditor = one.client("treasury")
    out["release"] = outcome(send(auditor, "GET", f"/v1/modules/{told['release']}"))
    parts = [auditor.call("GET", f"/v1/entries/{index}/private") for index in range(told["split"] - 40, told["split"])]
    out["private parts"] = [part.body.decode() for part in parts if part.status == 200]
    return out
