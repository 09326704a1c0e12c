"""A server whose agreement has search, ranges, child records and file sets, and a client for it."""
import io
import json
import pathlib
import zipfile
from typing import Any, Iterator

import pytest

from holdfast import RECREATE, Holdfast, run
from media import Media
from test_files_lifecycle import Site, serve

#: `<T>` stands for a public field of type T.
TERMS = """
  members:
    from: [app-us]
    keep: 5y
    fields: {name: <text>, handle: <text>, avatar: <file>}
    indexes: {by-name: {prefixes: [name, handle]}}
  posts:
    from: [app-us]
    key: {name: id, category: user.device.cookie_id}
    keep: 30d
    fields:
      caption: <raw text>
      tags: <list of text>
      topic: <text>
      rank: <integer>
      score: {type: float, category: user.sensor}
      at: <time>
      day: <date>
      guest: {sees: all, type: subject, category: user.social, on-erasure: remove}
      video: <file>
      poster: <file>
      stream: {type: file, set: true, category: user.content.public}
    indexes:
      by-id: {by: [id], unique: true}
      by-words: {by: [topic], words: [caption, tags], sort: rank, order: both, ranges: true}
      by-prefixes: {by: [topic], prefixes: [tags], sort: rank, order: both, ranges: true}
      by-rank: {by: [topic], sort: rank, order: both, ranges: true}
      by-score: {by: [topic], sort: score, ranges: true}
      by-at: {by: [topic], sort: at, ranges: true}
      by-day: {by: [topic], sort: day, ranges: true}
  comments:
    from: [app-us]
    key: id
    keep: 5y
    parent: {collection: posts, field: post}
    fields: {post: <text>, text: <text>, picture: <file>}
    indexes: {by-id: {by: [id], unique: true}, by-post: {by: [post]}, by-words: {words: [text]}}
  replies:
    from: [app-us]
    key: id
    keep: 5y
    parent: {collection: comments, field: comment}
    fields: {comment: <raw text>}
    indexes: {by-id: {by: [id], unique: true}}
  likes:
    from: [app-us]
    key: id
    keep: 5y
    parent: {collection: replies, field: id}
    fields: {stars: <integer>, sticker: <file>}
    indexes: {by-id: {by: [id]}}
  drafts:
    from: [app-us]
    key: id
    keep: 5y
    parent: {collection: posts, field: number, same-subject: true}
    fields: {number: <integer>}
  flags:
    from: [app-us]
    key: id
    keep: 5y
    parent: {field: post, collection: posts}
    fields: {post: <text>, text: <text>, proof: <file>}
    indexes: {by-id: {by: [id], unique: true}}
    legal-hold: {basis: legal claims, for: 10d, reason: Flags are kept as evidence.}
flows:
  social:
    to: app-us
    use: functional.service.improve
    gives:
      members: {name: clear, avatar: clear}
      posts: {caption: clear, video: clear, poster: clear, stream: clear}
      comments: {post: clear, text: clear, picture: clear}
      replies: {comment: clear}
      likes: {stars: clear, sticker: clear}
      drafts: {number: clear}
      flags: {text: clear}
    queries: INDEXES
    counts: INDEXES
    links: 15m
  cached: {to: app-us, use: essential.service, gives: {posts: {video: clear, poster: redacted}}, queries: [posts.by-id], links: 15m, link-cache: 7m}
  review:
    to: app-us
    use: essential.service.security
    basis: legal obligation
    legal-hold: true
    gives: {flags: {text: clear, proof: clear}}
    queries: [flags.by-id]
""".replace("<", "{type: ").replace(">", ", category: user.content.public}").replace("INDEXES", """[
      members.by-name, posts.by-id, posts.by-words, posts.by-prefixes, posts.by-rank, posts.by-score, posts.by-at, posts.by-day,
      comments.by-id, comments.by-post, comments.by-words, replies.by-id, likes.by-id, flags.by-id]""")
#: Each is the parent of the next.
LEVELS = ("posts", "comments", "replies", "likes")
NDJSON = {"Content-Type": "application/x-ndjson"}
Edit = tuple[str, str]


def with_videos(text: str, *edits: Edit) -> str:
    text = text.replace("\nflows:\n", TERMS, 1) + "  suspend: {signed-by: overseer}\n"
    for old, new in edits:
        assert old in text, old
        text = text.replace(old, new, 1)
    return text


def with_flow(terms: str) -> Edit:
    """Adds the flow `partner`, whose recipient is no depositor."""
    return "\nflows:\n", f"\nflows:\n  partner: {{to: bytedance, use: essential.service, {terms}}}\n"


def wait_for_indexes(server: Holdfast) -> None:
    trustee = server.client("oracle")
    server.wait_for(lambda: {each["state"] for each in trustee.call("GET", "/v1/status").json().get("indexes", ())} == {"ready"})
    trustee.close()


def archive_of(files: dict[str, bytes], method: int = zipfile.ZIP_STORED) -> bytes:
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", method) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return out.getvalue()


class Videos(Media):
    def total(self, index: str, where: dict[str, Any] | None = None, status: int = 200, **more: Any) -> Any:
        result = self.call("POST", "/v1/flows/social/count", {"index": index, "where": where or {}, **more}, status=status).json()
        return result.get("count", result.get("counts", result))

    def link_of(self, place: str, key: str, flow: str = "social") -> str:
        [record] = self.query(f"{place.split('.')[0]}.by-id", {"id": key}, flow, links=[place])["records"]
        [link] = record["links"].values()
        return link["path"]

    def batch(self, *subjects: str, query: str = "", flow: str = "social", **options: Any) -> list[Any]:
        return self.call("POST", f"/v1/flows/{flow}/batch{query}", "".join(json.dumps(each) + "\n" for each in subjects), NDJSON, **options).lines()

    def write_thread(self, key: str) -> None:
        """One record on each level. All have this key, and belong to the subjects "KEY-COLLECTION"."""
        for collection, fields in zip(LEVELS, ({"caption": key}, {"post": key, "text": key}, {"comment": key}, {"stars": 1})):
            self.row("PUT", collection, f"{key}-{collection}", key, fields, headers=RECREATE)

    def is_visible(self, collection: str, subject: str, key: str) -> bool:
        """Every kind of read must agree. The subject must have no other record in the collection."""
        path, either = f"/v1/flows/social/subjects/{subject}", (200, 403, 404)
        seen = {"by key": self.get(collection, subject, key, status=either).status == 200,
                "read": self.call("GET", path, status=either).json().get(collection),
                "page": self.call("GET", f"{path}/records/{collection}", status=either).json().get("records"),
                "batch": self.batch(subject)[0].get("data", {}).get(collection),
                "query": self.found(f"{collection}.by-id", {"id": key}),
                "count": self.total(f"{collection}.by-id", {"id": key})}
        assert all(seen.values()) or not any(seen.values()), (collection, seen)
        return seen["by key"]

    def thread(self, key: str) -> tuple[str, ...]:
        """The levels of `write_thread` that are visible."""
        return tuple(collection for collection in LEVELS if self.is_visible(collection, f"{key}-{collection}", key))

    def exported(self, collection: str, subject: str) -> list[Any]:
        return self.export(subject)["collections"].get(collection, {}).get("records", [])


class VideoSite(Site):
    app_type = Videos

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder, with_videos)
        self.version = 1
        wait_for_indexes(self)

    def amend(self, *edits: Edit) -> None:
        """The edits apply to the first version."""
        self.version += 1
        self.cli("agreement", "adopt", self.signed(self.version, edit=lambda text: with_videos(text, *edits)), "--yes", profile="oracle")
        wait_for_indexes(self)

    def draft(self, *edits: Edit, version: int = 2) -> pathlib.Path:
        path = self.folder / f"draft-{version}.yaml"
        path.write_text(with_videos(self.agreement(version), *edits))
        return path

    def learned(self, *edits: Edit) -> set[tuple[str, str]]:
        """The channel and name of everything that bytedance would get in the clear."""
        ways = json.loads(run("agreement", "ask", "what can bytedance learn", self.draft(*edits), "--json").stdout)["ways"]
        return {(item["channel"], item["name"]) for way in ways for item in way["carries"] if item["form"] == "clear"}


@pytest.fixture(scope="module", name="site")
def shared_site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[VideoSite]:
    """Each test has subjects and keys of its own, and lifts what it has ordered."""
    yield from serve(VideoSite(tmp_path_factory.mktemp("videos")))


@pytest.fixture(name="own_site")
def separate_site(tmp_path: pathlib.Path) -> Iterator[VideoSite]:
    yield from serve(VideoSite(tmp_path))
