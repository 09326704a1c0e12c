"""A video app's screens: a page with links, a member of a file set, searches and ranges, and the removal of a post with its likes."""
import functools
import io
import json
import random
import statistics
import time
import zipfile
from collections.abc import Iterator
from typing import Any

from machine import scaled, wait_until_idle
from ours import WRITER
from rows.social import TEXT, social, take

NEEDS = ()
CAPTIONS = scaled(1_000_000, "CAPTIONS", least=600_000)
LIKES = CAPTIONS // 10
PAGE, PAGES, PAIRS, TOPICS = 20, 50, 200, 40
PUBLIC = "category: user.content.public"
COLLECTIONS = f"""collections:
  posts:
    from: [app-us]
    key: id
    keep: 5y
    fields: {{title: {{type: text, {PUBLIC}}}, stream: {{type: file, set: true, {PUBLIC}}}}}
    indexes: {{by-id: {{by: [id], unique: true}}}}
  likes:
    from: [app-us]
    key: post
    keep: 5y
    parent: {{collection: posts, field: post}}
    fields: {{stars: {{type: integer, {PUBLIC}}}}}
    indexes: {{by-post: {{by: [post]}}}}
  comments:
    from: [app-us]
    key: id
    keep: 5y
    fields: {{video: {{type: text, {PUBLIC}}}, text: {{type: text, {PUBLIC}}}, picture: {{type: file, {PUBLIC}}}}}
    indexes: {{by-video: {{by: [video]}}}}
  captions:
    from: [app-us]
    key: id
    keep: 5y
    fields: {{text: {{type: text, {PUBLIC}}}, at: {{type: integer, {PUBLIC}}}}}
    indexes: {{by-word: {{words: [text], sort: at, ranges: true}}}}
"""
FLOWS = """flows:
  social:
    to: app-us
    use: essential.service
    gives: {posts: {stream: clear}, likes: {stars: clear}, comments: {video: clear, text: clear, picture: clear}, captions: {text: clear}}
    queries: [likes.by-post, comments.by-video, captions.by-word]
    links: 15m
"""
# Each has a row, a description, a request, and the number of values for {i}.
SEARCHES: list[tuple[str, str, dict[str, Any], int]] = [
    ("search_rare", "a word of 100 captions and one of every fifth, with 20 hits", {"search": "rare{i} sunny"}, PAIRS),
    ("search_frequent", "two words of 2.5 % each, the first 20 hits", {"search": "topic{i} place{i}"}, TOPICS),
    ("search_apart", "two words of 0.5 % each, with 20 hits", {"search": "left{i} right{i}"}, PAIRS),
    ("search_range", "one word in the oldest 5,000, the first 20 hits", {"search": "topic{i}", "range": {"lt": 5000}}, TOPICS),
]


def start(bench: Any, name: str) -> Any:
    return bench.another(name, 1, lambda text: text.replace("collections:\n", COLLECTIONS, 1).replace("flows:\n", FLOWS, 1))


def query_time(ours: Any, request: dict[str, Any], values: int, seconds: float) -> float:
    return float(ours.load(ours.holdfast.url, "/v1/flows/social/query", 1, "--method", "POST", "--body", json.dumps(request),
                           "--range", "0", str(values - 1), "--seconds", str(seconds), profile=WRITER)["p50_us"])


def upload(app: Any, collection: str, subject: str, key: str, field: str, content: bytes) -> None:
    app.call("PUT", f"/v1/collections/{collection}/subjects/{subject}/records/{key}/files/{field}?name=IMG_0001.jpg", content)


def measure_links(bench: Any, ours: Any) -> None:
    take(ours, "comments", ({"subject": f"p{i}", "id": "c", "video": f"v{i % PAGES}", "text": f"{TEXT} {i}"} for i in range(PAGE * PAGES)))
    app = social.App(ours.holdfast)
    for i in range(PAGE * PAGES):
        upload(app, "comments", f"p{i}", "c", "picture", b"picture")
    assert sum(len(each["links"]) for each in app.query("comments.by-video", {"video": "v1"}, links=True)["records"]) == PAGE
    times: dict[bool, list[float]] = {True: [], False: []}
    for _ in bench.rounds("pages with links"):
        for links, out in times.items():
            out.append(query_time(ours, {"index": "comments.by-video", "where": {"video": "v{i}"}, "links": links}, PAGES, bench.seconds))
    bench.table.row("query_links", "page of 20 comments with a link each, one client, p50", "µs", times[True],
                    "without links", times[False], reach=1.3, less=True)


def measure_sets(bench: Any, ours: Any) -> None:
    app, paths = social.App(ours.holdfast), {}
    times: dict[int, list[float]] = {3000: [], 300: []}
    for count in times:
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w") as archive:
            for i in range(count):
                archive.writestr(f"{i}.ts", bytes(500_000 if i < 10 else 1000))
        upload(app, "posts", "p0", f"set-{count}", "stream", packed.getvalue())
        paths[count] = app.call("POST", f"/v1/flows/social/subjects/p0/records/posts/set-{count}/files/stream/link").json()["path"]
    for _ in bench.rounds("members of a file set"):
        for count, out in times.items():
            out.append(ours.load(ours.holdfast.url, paths[count] + "/{i}.ts", 1, "--range", "0", "9", "--seconds", str(bench.seconds))["p50_us"])
    bench.table.row("set_member", "segment of 500 kB from a set of 3,000 files, p50", "µs", times[3000], "from a set of 300", times[300])


def captions(count: int) -> Iterator[dict[str, Any]]:
    """Whatever the count, each rare word has 20 hits with "sunny", and so has each left word with its right one."""
    chance = random.Random(57)
    planted = {place: divmod(number, 100) for number, place in enumerate(chance.sample(range(count), 100 * PAIRS))}
    for i in range(count):
        left, nth = planted.get(i, (chance.randrange(PAIRS), PAGE))
        right = left if nth < PAGE else (left + chance.randrange(1, PAIRS)) % PAIRS
        words = [f"topic{chance.randrange(TOPICS)}", f"place{chance.randrange(TOPICS)}", f"left{left}", f"right{right}"]
        words += [f"rare{left}"] if i in planted else []
        words += ["sunny"] if (nth < PAGE if i in planted else i % 5 == 0) else []
        yield {"subject": f"p{i % (count // 10)}", "id": str(i), "text": " ".join(words), "at": i}


def measure_searches(bench: Any) -> None:
    servers, rates = [], []
    for count in (CAPTIONS, CAPTIONS // 10):
        servers.append(start(bench, f"captions-{count}"))
        bench.say(f"importing {count:,} captions")
        rates.append(count / take(servers[-1], "captions", captions(count)))
        wait_until_idle(servers[-1].pid)
    fewer = f"among {CAPTIONS // 10:,}"
    bench.table.row("search_import", f"import of {CAPTIONS:,} captions of four to six words", "rows/s", rates[:1], "a tenth as many", rates[1:])
    for name, work, request, values in SEARCHES:
        run = functools.partial(query_time, request={"index": "captions.by-word", **request}, values=values, seconds=bench.seconds)
        for ours in servers:
            page = social.App(ours.holdfast).query("captions.by-word", **{**request, "search": request["search"].format(i=1)})
            assert len(page["records"]) == PAGE
            run(ours)
        large, small = zip(*([run(ours) for ours in servers] for _ in bench.rounds(name)))
        bench.table.row(name, f"search among {CAPTIONS:,} captions for {work}, p50", "µs", large, fewer, small, reach=1.5, less=True)
    for ours in servers:
        ours.stop()


def removal_time(app: Any, post: str) -> float:
    """Milliseconds until the post is removed and a read of a like has failed."""
    begun = time.perf_counter()
    app.row("DELETE", "posts", "p0", post)
    app.get("likes", "p1", post, status=404)
    return (time.perf_counter() - begun) * 1e3


def measure_removal(bench: Any, ours: Any) -> None:
    liked, plain, deleted = [], [], []
    for each in bench.rounds(f"removing a post with {LIKES:,} likes", most=3):
        post, *others = (f"post-{each}-{n}" for n in range(10))
        take(ours, "posts", ({"subject": "p0", "id": name, "title": "A post"} for name in (post, *others)))
        take(ours, "likes", ({"subject": f"p{i}", "post": post, "stars": 1} for i in range(LIKES)))
        wait_until_idle(ours.pid)
        app = social.App(ours.holdfast)
        app.get("likes", "p1", post)
        plain.append(statistics.median(removal_time(app, name) for name in others))
        begun = time.perf_counter()
        liked.append(removal_time(app, post))
        assert app.query("likes.by-post", {"post": post})["records"] == []
        while app.call("GET", "/v1/collections/likes/subjects").json()["subjects"]:
            assert time.perf_counter() - begun < 600, "the likes were not deleted"
            bench.sleep(1)
        deleted.append(time.perf_counter() - begun)
    bench.table.row("parent_removal", f"removing a post with {LIKES:,} likes, until they are hidden", "ms", liked, "a post with none", plain,
                    reach=2, less=True)
    bench.table.row("orphan_deletion", "until they are deleted", "s", deleted)


def measure(bench: Any) -> None:
    ours = start(bench, "screens")
    measure_links(bench, ours)
    measure_sets(bench, ours)
    measure_removal(bench, ours)
    ours.stop()
    measure_searches(bench)
