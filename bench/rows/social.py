"""A social app's work: a page of comments across people, one record by key, and the erasure of a person with many followers."""
import functools
import importlib
import json
import time
from collections.abc import Iterable
from typing import Any

from machine import scaled, wait_until_idle
from ours import WRITER
from peers import postgres_comments

# Of the tests, which have no types.
social: Any = importlib.import_module("social")

NEEDS = ("postgresql-15", "postgresql-15-pgaudit")
COMMENTS = scaled(1_000_000, "COMMENTS")
PEOPLE = FOLLOWERS = COMMENTS // 10
MANY_KEYS, FEW_KEYS = COMMENTS // 5, 100
COMMENTS_PER_VIDEO = 100
# Both stores serve the pages of the same number of videos, so that only the amount of stored data differs.
ASKED_VIDEOS = COMMENTS // 10 // COMMENTS_PER_VIDEO
# Each store needs this long to have served nearly all of those pages once.
WARM_UP_SECONDS = 10
TEXT = "A comment of an ordinary length, number"
PAGE = '{"index":"comments.by-video","where":{"video":"v{i}"},"limit":20}'


def take(ours: Any, collection: str, rows: Iterable[dict[str, Any]]) -> float:
    """Imports the rows, and returns the seconds that this took."""
    path = ours.folder / "rows.ndjson"
    with open(path, "w") as out:
        out.writelines(json.dumps(row) + "\n" for row in rows)
    return float(ours.take(collection, path))


@functools.cache
def with_comments(bench: Any, count: int) -> tuple[Any, float]:
    """A server where each video's comments are by different people, and the rate of their import."""
    videos, people = count // COMMENTS_PER_VIDEO, count // 10
    ours = bench.another(f"social-{count}", people, social.with_social)
    bench.say(f"importing {count:,} comments")
    took = take(ours, "comments", ({"subject": f"p{(i * 7919 + i // videos) % people}", "id": str(i), "video": f"v{i % videos}",
                                    "text": f"{TEXT} {i}"} for i in range(count)))
    page = social.App(ours.holdfast).query("comments.by-video", {"video": "v1"})["records"]
    assert len({each["subject"] for each in page}) == 20
    return ours, count / took


def pages(ours: Any, connections: int, seconds: float) -> Any:
    return ours.load(ours.holdfast.url, "/v1/flows/social/query", connections, "--method", "POST", "--body", PAGE, "--range", "0",
                     str(ASKED_VIDEOS - 1), "--seconds", str(seconds), profile=WRITER)


def measure_pages(bench: Any, large: Any, small: Any) -> None:
    postgres = bench.postgres()
    postgres_comments.fill(postgres, COMMENTS, COMMENTS // COMMENTS_PER_VIDEO, PEOPLE, TEXT)
    of_large, of_small, rates, peer_rates = [], [], [], []
    for ours in (large, small):
        wait_until_idle(ours.pid)
        pages(ours, bench.connections, WARM_UP_SECONDS)
    postgres_comments.pages_per_second(postgres, ASKED_VIDEOS, bench.connections, WARM_UP_SECONDS)
    for _ in bench.rounds("pages of 20 comments"):
        of_large.append(pages(large, 1, bench.seconds)["p50_us"])
        of_small.append(pages(small, 1, bench.seconds)["p50_us"])
        rates.append(pages(large, bench.connections, bench.seconds)["rps"])
        peer_rates.append(postgres_comments.pages_per_second(postgres, ASKED_VIDEOS, bench.connections, bench.seconds))
    bench.table.row("query_growth", f"page of 20 comments by 20 people, of {COMMENTS:,}, one client, p50", "µs", of_large,
                    f"the same of {COMMENTS // 10:,} comments", of_small, reach=1.3, less=True)
    bench.table.row("query_postgres", f"the same page, {bench.connections} connections", "requests/s", rates,
                    "PostgreSQL 15 with pgcrypto, row-level security, pgaudit and an index on a keyed hash", peer_rates, reach=1.0, stretch=1.5)


def measure_keys(bench: Any, ours: Any) -> None:
    for subject, count in (("many", MANY_KEYS), ("few", FEW_KEYS)):
        # The keys arrive in no order, as random ids do.
        take(ours, "comments", ({"subject": subject, "id": f"k{i * 7919 % count}", "text": f"{TEXT} {i}"} for i in range(count)))

    def by_key(subject: str, count: int) -> Any:
        return ours.load(ours.holdfast.url, f"/v1/flows/social/subjects/{subject}/records/comments/k{{i}}", 1, "--range", "0", str(count - 1),
                         "--seconds", str(bench.seconds), profile=WRITER)["p50_us"]

    rounds = [(by_key("many", MANY_KEYS), by_key("few", FEW_KEYS)) for _ in bench.rounds("one record by key")]
    bench.table.row("by_key", f"one record by key, of a person's {MANY_KEYS:,}, one client, p50", "µs", [many for many, _ in rounds],
                    f"one of {FEW_KEYS}", [few for _, few in rounds], reach=1.5, less=True)


def measure_erasure(bench: Any, ours: Any) -> None:
    app = social.App(ours.holdfast)
    alone, during, seconds = [], [], []
    for each in bench.rounds(f"erasing a person with {FOLLOWERS:,} followers under reads", most=3):
        star = f"star-{each}"
        app.join(star)
        take(ours, "follows", ({"subject": f"p{i}", "id": star, "followed": star} for i in range(FOLLOWERS)))
        alone.append(ours.reads(bench.connections, bench.seconds)["p99_us"] / 1e3)
        reports: list[dict[str, float]] = []
        with ours.under_reads(bench.connections, reports):
            begun = time.perf_counter()
            app.erase(star)
            seconds.append(time.perf_counter() - begun)
            assert app.query("follows.followers", {"followed": star})["records"] == [] and app.rows("follows", "p0") == []
            # The followers' records are removed in the background, so the measurement goes on past the response.
            bench.sleep(2 * bench.seconds)
        during.append(reports[0]["p99_us"] / 1e3)
    bench.table.row("followed_erasure", f"erasing a person with {FOLLOWERS:,} followers, until hidden everywhere, under full read load", "s", seconds)
    bench.table.row("p99_followed_erasure", "p99 of reads meanwhile", "ms", during, "the reads alone", alone, reach=2, less=True)


def measure(bench: Any) -> None:
    (large, _), (small, _) = with_comments(bench, COMMENTS), with_comments(bench, COMMENTS // 10)
    measure_pages(bench, large, small)
    measure_keys(bench, small)
    small.stop()
    measure_erasure(bench, large)
    large.stop()
