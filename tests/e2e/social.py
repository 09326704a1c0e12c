"""A server whose agreement has posts, comments, follows, messages and reports, and a client for it."""
import json
import urllib.parse

from holdfast import RECREATE, Holdfast

COLLECTIONS = """collections:
  members:
    from: [app-us]
    keep: 5y
    fields:
      name: {type: text, category: user.name}
  posts:
    from: [app-us]
    key: {name: slug, category: user.content.public}
    keep: 5y
    fields:
      title: {type: text, category: user.content.public}
      tags: {type: list of text, category: user.content.public}
      created: {type: time, category: user.content.public}
      likes: {type: integer, category: user.content.public}
      score: {type: float, category: user.content.public}
      price: {type: decimal, category: user.content.public}
      body: {type: raw text, category: user.content.public}
      extra: {type: json, category: user.content.public}
    indexes:
      by-slug: {by: [slug], unique: true}
      by-tag: {by: [tags], sort: created}
      by-author: {by: [subject], sort: created}
      newest: {}
  comments:
    from: [app-us]
    key: id
    keep: 5y
    fields:
      video: {type: text, category: user.content.public}
      text: {type: text, category: user.content.public}
      reply-to: {sees: all, type: subject, category: user.content.public, on-erasure: blank}
    indexes:
      by-video: {by: [video], order: both}
  follows:
    from: [app-us]
    key: id
    keep: 5y
    fields:
      followed: {sees: all, type: subject, category: user.content.public, on-erasure: remove}
    indexes:
      followers: {by: [followed]}
      pair: {by: [subject, followed], unique: true}
  messages:
    from: [app-us]
    key: id
    keep: 5y
    fields:
      sender: {sees: all, type: subject, category: user.content.private, on-erasure: remove}
      text: {type: text, category: user.content.private}
      read: {type: boolean, category: user.content.private}
    withhold: {fields: [read], from: [sender], reason: Only the recipient sees what they have read.}
  reports:
    from: [app-us]
    key: id
    keep: 2y
    fields:
      accused: {type: subject, category: user.content.private, on-erasure: keep}
      text: {type: text, category: user.content.private}
    indexes:
      queue: {order: oldest}
      against: {by: [accused]}
    withhold:
      - {fields: [subject, id, text], from: [accused], reason: This protects the person who made the report.}
    legal-hold: {basis: legal claims, for: 180d, reason: Reports of abuse are kept as evidence.}
  login:
    from: [app-us]
    keep: 5y
    fields:
      hash: {type: text, category: user.authorization.password}
      visits: {type: integer, category: user.account}
      invited-by: {sees: all, type: subject, category: user.account, on-erasure: blank}
    withhold: [{fields: [hash], reason: A copy of it would endanger your account.}]
"""
FLOWS = """flows:
  social:
    to: app-us
    use: essential.service
    gives:
      posts: {slug: clear, title: clear, tags: clear, created: clear, likes: clear, score: clear, price: clear, body: clear, extra: clear}
      comments: {video: clear, text: clear, reply-to: clear}
      follows: {followed: clear}
      login: {visits: clear, invited-by: clear}
    queries: [posts.by-slug, posts.by-tag, posts.by-author, posts.newest, comments.by-video, follows.followers]
    counts: [comments.by-video, follows.followers, posts.by-tag]
    erase-within: 14d
  inbox:
    to: subject via app-us
    use: essential.service.notifications
    gives: {messages: {sender: clear, text: clear}}
  moderation:
    to: app-us
    use: essential.service.security
    basis: legal obligation
    legal-hold: true
    gives: {reports: {accused: clear, text: clear}}
    queries: [reports.queue, reports.against]
  own-reports:
    to: subject via app-us
    use: essential.service
    gives: {reports: {accused: clear, text: clear}}
  research:
    to: bytedance
    use: functional.service.improve
    gives: {posts: {slug: token, likes: clear}, follows: {followed: token}}
    queries: [posts.by-tag]
    limit: [3 subjects per day, 2 misses per hour]
"""


def with_social(text):
    return text.replace("collections:\n", COLLECTIONS, 1).replace("flows:\n", FLOWS, 1)


def start_social(folder, edit=lambda text: text):
    server = Holdfast(folder).start(adopt=False)
    server.adopt(edit=lambda text: edit(with_social(text)))
    server.adopted = True
    return server


def quoted(text):
    return urllib.parse.quote(text, safe="")


class App:
    """Each method returns the response. Those that name no `status` assert success."""

    def __init__(self, server, profile="app-us"):
        self.client = server.client(profile)

    def call(self, method, path, body=None, headers=None, status=(200, 201)):
        data = body if body is None or isinstance(body, (str, bytes)) else json.dumps(body)
        response = self.client.call(method, path, data, {"Content-Type": "application/json", **(headers or {})})
        assert response.status in (status if isinstance(status, tuple) else (status,)), response.body
        return response

    def join(self, *subjects):
        for subject in subjects:
            self.call("PUT", f"/v1/collections/members/subjects/{quoted(subject)}", {"name": subject}, RECREATE)

    def row(self, method, collection, subject, key, fields=None, **options):
        return self.call(method, f"/v1/collections/{collection}/subjects/{quoted(subject)}/records/{quoted(key)}", fields, **options)

    def put(self, collection, subject, key, **fields):
        return self.row("PUT", collection, subject, key, {name.replace("_", "-"): value for name, value in fields.items()})

    def get(self, collection, subject, key, flow="social", **options):
        return self.call("GET", f"/v1/flows/{flow}/subjects/{quoted(subject)}/records/{collection}/{quoted(key)}", **options)

    def rows(self, collection, subject, flow="social"):
        page = self.call("GET", f"/v1/flows/{flow}/subjects/{quoted(subject)}/records/{collection}").json()
        return [each["fields"] for each in page["records"]]

    def write(self, subject, *writes, **options):
        return self.call("POST", f"/v1/subjects/{quoted(subject)}/writes", {"writes": writes}, **options)

    def stream(self, lines, key=None):
        """Sends writes for many people, and returns their outcomes."""
        headers = {"Content-Type": "application/x-ndjson", **({"Idempotency-Key": key} if key else {})}
        return self.call("POST", "/v1/writes", "".join(json.dumps(line) + "\n" for line in lines), headers).lines()

    def query(self, index, where=None, flow="social", status=200, **more):
        return self.call("POST", f"/v1/flows/{flow}/query", {"index": index, "where": where or {}, **more}, status=status).json()

    def found(self, index, where=None, **more):
        """The subject and key of every result, page by page."""
        out, cursor = [], None
        while True:
            page = self.query(index, where, cursor=cursor, **more)
            out += [(each["subject"], each["key"]) for each in page["records"]]
            cursor = page.get("next")
            if cursor is None:
                return out

    def count(self, index, where):
        result = self.call("POST", "/v1/flows/social/count", {"index": index, "where": where}).json()
        return result["counts"] if "counts" in result else result["count"]

    def export(self, subject):
        return self.call("GET", f"/v1/subjects/{quoted(subject)}/export").json()

    def erase(self, subject):
        return self.call("DELETE", f"/v1/subjects/{quoted(subject)}").json()

    def restrict(self, subject, on=True):
        self.call("PUT" if on else "DELETE", f"/v1/subjects/{quoted(subject)}/restriction")
