"""Indexes by words and by prefixes, and ranges on a sort field."""
import operator
import random
import subprocess
import unicodedata
from typing import Any

import pytest

from holdfast import run
from test_social_lifecycle import back_up, restore
from videos import Videos, VideoSite, separate_site, shared_site, wait_for_indexes, with_flow, with_videos  # noqa: F401

BOUNDS = {"gte": operator.ge, "gt": operator.gt, "lte": operator.le, "lt": operator.lt}
WORDS = ("sun", "sunny", "sunset", "sea", "seal", "ramen", "rain", "tokyo")
#: This ICU takes accents for letters, so counts show which one built an index.
OTHER_ICU = """#include <unicode/uchar.h>
#include <unicode/uversion.h>
int8_t u_charType(UChar32 c) { return U_OTHER_LETTER; }
"""
OTHER_VERSION = "void u_getVersion(UVersionInfo version) { for (int i = 0; i < U_MAX_VERSION_LENGTH; ++i) version[i] = 200; }"


def keys(app: Videos, index: str, topic: str, **more: Any) -> list[str]:
    """The count must agree with the query."""
    found = [key for _, key in app.found(f"posts.{index}", {"topic": topic}, **more)]
    assert app.total(f"posts.{index}", {"topic": topic}, **more) == len(found)
    return found


def words(count: int) -> str:
    return " ".join(f"w{number}" for number in range(count))


def matches(post: dict[str, Any], index: str, terms: dict[str, Any]) -> bool:
    own = post["tags"] + post["caption"].split()
    if index == "posts.by-prefixes":
        own = [tag[:end + 1] for tag in post["tags"] for end in range(len(tag))]
    return (all(word in own for word in terms.get("search", "").lower().split())
            and all(BOUNDS[name](post["rank"], bound) for name, bound in terms.get("range", {}).items()))


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(1, 10))])
def test_queries_and_counts_agree_with_a_model(site: VideoSite, seed: int) -> None:
    app, chance, topics, hits = site.app, random.Random(seed), [f"model-{seed}-{number}" for number in range(3)], 0
    posts: dict[tuple[str, str], dict[str, Any]] = {}
    for _ in range(4):
        writes = []
        for number in chance.choices(range(200), k=150):
            subject, key = place = f"author-{seed}-{number % 9}", f"model-{seed}-{number}"
            fields = {"caption": " ".join(chance.choices(WORDS, k=4)), "tags": chance.sample(WORDS, 3), "topic": chance.choice(topics),
                      "rank": chance.randint(-9, 9)}
            op = chance.choice(("put", "merge", "remove")) if place in posts else "create"
            fields = dict(chance.sample(list(fields.items()), 1)) if op == "merge" else fields
            writes.append({"subject": subject, "op": op, "collection": "posts", "key": key, **({} if op == "remove" else {"fields": fields})})
            posts[place] = {**posts.get(place, {}), **fields}
            if op == "remove":
                del posts[place]
        assert not [each for each in app.stream(writes) if "error" in each]
        erased, restricted = chance.sample(sorted({subject for subject, _ in posts}), 2)
        app.erase(erased)
        app.join(erased)  # The next round can write under this id again.
        app.restrict(restricted)
        posts = {place: post for place, post in posts.items() if place[0] != erased}
        for index in ("posts.by-words", "posts.by-prefixes", "posts.by-rank") * 12:
            wanted, order = chance.sample(topics, chance.randint(1, 3)), chance.choice(("newest", "oldest"))
            bounds = {chance.choice(names): chance.randint(-10, 10) for names in (("gt", "gte"), ("lt", "lte")) if chance.random() < 0.5}
            typed = chance.choices(WORDS, k=chance.randint(1, 3))
            if index == "posts.by-prefixes":
                typed = [word[:chance.randint(1 if position else 2, 6)] for position, word in enumerate(typed)]
            terms = {**({"range": bounds} if bounds else {}), **({} if index == "posts.by-rank" else {"search": " ".join(typed).title()})}
            expected = [place for place, post in posts.items() if place[0] != restricted and post["topic"] in wanted and matches(post, index, terms)]
            found = app.found(index, {"topic": wanted if wanted[1:] else wanted[0]}, order=order, limit=chance.choice((2, 7, 200)), **terms)
            assert sorted(found) == sorted(expected), (index, order, terms)
            assert found == sorted(found, key=lambda place: posts[place]["rank"], reverse=order == "newest")
            assert app.total(index, {"topic": wanted}, **terms) == [sum(posts[each]["topic"] == topic for each in found) for topic in wanted]
            hits += len(found)
        app.restrict(restricted, on=False)
    assert hits > 1000


@pytest.mark.parametrize("index, text, hits, misses", [
    ("by-words", "我喜欢北京的天气", ["北京", "天气 喜欢"], ["上海", "京"]),
    ("by-words", "東京でラーメンを食べた", ["ラーメン 東京", "ﾗｰﾒﾝ"], ["京都"]),
    ("by-words", "パン", ["ﾊﾟﾝ", unicodedata.normalize("NFD", "パン")], ["ハン", "バン"]),
    ("by-words", "ฉันชอบกินข้าว", ["ชอบ", "ข้าว"], ["ขาว"]),
    ("by-words", "İstanbul ırmak", ["istanbul", "ISTANBUL", "İSTANBUL", "IRMAK"], ["stanbul"]),
    ("by-words", unicodedata.normalize("NFD", "Zoë Việt 한국"), ["zoe", "ZOË", "Ｚｏｅ", "viet", "한국"], ["zo"]),
    ("by-words", "Straße Οδός мой Łódź Ёлка", ["елка", "ёлка", "lodz", "STRASSE", "ΟΔΟΣ", "МОЙ"], ["мои"]),
    ("by-words", "anna_b, example.com: don't🍜#cats", ["anna_b", "example.com", "don't", "don’t", "don", "cats! 🎉"], ["anna", "example", "cat"]),
    ("by-prefixes", "Zoë Miller", ["zo", "MIL zoe", "zoe m"], ["iller", "zoey", "zoe x"]),
    ("by-prefixes", "王小明 김민수 さくら", ["王", "王小明", "김", "김민", "さ"], ["李"]),
    ("by-prefixes", "ж" * 20 + "a", ["ж" * 19, "ж" * 20 + "b"], ["ж" * 19 + "b"]),
    ("by-words", "พรุ่งนี้ต้องไปทำงานแต่เช้า แมวสีดำนอนอยู่บนโต๊ะ", ["ทำงาน", "ไป", "ดำ", "ด\u0e4d\u0e32"], ["ดา"]),
    ("by-words", "ฉันดื่มน\u0e4d\u0e49\u0e32ทุกวัน", ["น้ำ", "น\u0e49\u0e4d\u0e32"], ["นำ", "น้า"]),
    ("by-words", "ແມວສີດຳນອນຢູ່ກັບໝາ", ["ແມວ", "ນອນ", "ສີດຳ", "ສີດ\u0ecd\u0eb2", "ໝາ", "\u0eab\u0ea1າ"], ["ມາ"]),
    ("by-words", "مُحَمَّد أحمد جمـــيل مدرسة كتاب علي", ["محمد", "احمد", "أَحْمَد", "جميل", "مدرسه", "کتاب", "علی"], ["حمد", "حميل"]),
    ("by-words", "שָׁלוֹם בֵּית־סֵפֶר צה״ל ג׳ירפה", ["שלום", "ספר", 'צה"ל', "ג'ירפה"], ["שלם"]),
    ("by-words", "Oʼbrien Hawaiʻi мʼясо", [*(f"o{mark}brien" for mark in "'’‘‛ʼʻʹ´`′＇Ꞌ"), "brien", "hawai'i", "м'ясо"], ["hawa"]),
    ("by-words", "कुल", ["कुल"], ["कल"]),
    ("by-prefixes", "مُحَمَّد שָׂרָה คำแก้ว D‘Arcy", ["مح", "שר", "คำ", "d'ar"], ["คา"]),
], ids=["chinese", "japanese", "voicing", "thai", "turkish", "nfd", "folding", "punctuation", "names", "cjk-names", "long-prefix",
        "thai-am", "thai-split-am", "lao", "arabic", "hebrew", "apostrophes", "hindi", "marked-names"])
def test_words_are_split_and_folded(site: VideoSite, index: str, text: str, hits: list[str], misses: list[str]) -> None:
    site.app.put("posts", "linguist", "language", topic="language", tags=[text])
    assert [search for search in hits + misses if keys(site.app, index, "language", search=search)] == hits


@pytest.mark.parametrize("field, values", [
    ("rank", [1 - 2**63, -1, 0, 2**63 - 1]),
    ("score", [-1.7e308, -5e-324, 0.0, 0.1, 1.7e308]),
    ("at", ["1969-12-31T23:59:59.999Z", "2026-01-01T09:00:00+09:00", "2026-01-01T00:00:00.001Z"]),
    ("day", ["0001-01-01", "1970-01-01", "9999-12-31"]),
])
def test_a_range_is_exact_for_each_type_and_leaves_out_records_without_the_field(site: VideoSite, field: str, values: list[Any]) -> None:
    site.app.put("posts", "ranger", f"{field}-missing", topic=field)
    site.app.put("posts", "ranger", f"{field}-smallest", topic=field, rank=-2**63)
    for number, value in enumerate(values):
        site.app.put("posts", "ranger", f"{field}-{number}", topic=field, **{field: value})
    assert len(keys(site.app, f"by-{field}", field)) == len(values) + 2
    for name, holds in BOUNDS.items():
        for bound, value in enumerate(values):
            expected = [f"{field}-{number}" for number in reversed(range(len(values))) if holds(number, bound)]
            assert keys(site.app, f"by-{field}", field, range={name: value}) == expected, (name, value)


def test_a_rare_word_is_joined_with_frequent_ones_whichever_sorts_first(site: VideoSite) -> None:
    """The frequent word's entries are then looked up by key."""
    chance, shares = random.Random(1), {"a": 0.6, "m": 0.03, "z": 0.6}
    captions = [{word for word, share in shares.items() if chance.random() < share} for _ in range(2000)]
    site.app.stream([{"subject": f"joined-{rank % 9}", "op": "create", "collection": "posts", "key": f"joined-{rank}",
                      "fields": {"topic": "joined", "rank": rank, "caption": " ".join(own)}} for rank, own in enumerate(captions)])
    for search in ("a m", "m z", "a m z"):
        expected = [f"joined-{rank}" for rank, own in enumerate(captions) if own.issuperset(search.split())]
        assert keys(site.app, "by-words", "joined", search=search) == expected[::-1] != []
        assert [key for _, key in site.app.found("posts.by-words", {"topic": "joined"}, search=search, order="oldest", limit=3)] == expected


def test_texts_and_searches_are_bounded(site: VideoSite) -> None:
    app = site.app
    app.put("posts", "wordy", "long", topic="bounds", caption=f"{words(1000)} W0", tags=words(64).split())
    for fields in ({"caption": words(1001)}, {"tags": words(65).split()}):
        assert app.row("PATCH", "posts", "wordy", "long", fields, status=(400, 413)).code == "record.words.many"
    assert [keys(app, "by-words", "bounds", search=each) for each in (words(16), "w999".ljust(1000), "w1000")] == [["long"], ["long"], []]
    assert app.found("posts.by-words", {"topic": ["bounds", *words(124).split()]}, search=words(8)) == [("wordy", "long")]
    for code, index, terms in [
        *(("query.search.short", "by-prefixes", {"search": each}) for each in ("", "w", "a b", "é", "🍜🍜 ?!")),
        *(("query.large", "by-words", {"search": each}) for each in (words(17), "w" * 1001)),
        ("query.large", "by-words", {"search": words(8), "where": {"topic": words(126).split()}}),
        ("query.", "by-words", {}), ("query.", "by-rank", {"search": "w1"}), ("", "by-words", {"search": ["w1"]}),
        ("query.", "by-id", {"where": {"id": "long"}, "range": {"gt": 1}}),
        *(("", "by-rank", {"range": each}) for each in ({"gt": 1, "gte": 1}, {"from": 1}, {"lt": "x"}, {"lt": 2**63}, {"lt": [1]}, 1)),
    ]:
        for operation in ("query", "count"):
            body = {"index": f"posts.{index}", "where": {"topic": "bounds"}, **terms}
            answer = app.call("POST", f"/v1/flows/social/{operation}", body, status=(200, 400, 413))
            assert answer.status != 200 and answer.code.startswith(code), (body, answer.body)
    assert '"gte"' in app.total("posts.by-rank", {"topic": "t"}, 400, range={"rank": {"gte": 1}})["detail"]


def test_an_adoption_warns_of_texts_that_are_too_long_for_a_new_index(own_site: VideoSite) -> None:
    site = own_site
    site.amend(("words: [caption, tags]", "words: [tags]"))
    for key, caption in (("long", words(1001)), ("short", words(1000))):
        site.app.put("posts", "ana", key, caption=caption)
    adopted = site.cli("agreement", "adopt", site.signed(3, edit=with_videos), profile="oracle")
    assert "only the first words of 1 of 2 values in posts.caption" in adopted.stdout + adopted.stderr


def test_the_command_searches_the_fields_of_a_record_without_a_key(site: VideoSite) -> None:
    for name in ("Ada Byron", "Ada Lovelace"):
        site.app.call("PUT", "/v1/collections/members/subjects/ada", {"name": name, "handle": "countess"})
    assert "Ada Lovelace" in site.cli("query", "social", "members.by-name", "--search", "count love").stdout
    assert site.app.found("members.by-name", search="byr") == []


def test_a_count_discloses_the_searched_fields_and_with_ranges_the_sort_field(site: VideoSite) -> None:
    flow = with_flow("gives: {posts: {day: year}}, counts: [posts.by-words]")
    searched = {("count", f"posts.{field}") for field in ("topic", "caption", "tags")}
    assert "can test for any word in caption and tags" in run("agreement", "show", site.draft(flow)).stdout
    without_ranges = site.learned(flow, (", ranges: true", ""))
    assert searched <= without_ranges and site.learned(flow) - without_ranges == {("count", "posts.rank")}


def test_search_follows_a_suspension_and_a_restore_and_stores_no_word(own_site: VideoSite) -> None:
    site, terms = own_site, {"search": "quixotic", "range": {"gte": 0}}
    for rank, who in enumerate(("ana", "ben")):
        site.app.put("posts", who, who, topic="t", tags=["Quixotic"], rank=rank)
    site.order("suspend", "app-us")
    assert {ask("posts.by-words", {"topic": "t"}, status=403, **terms)["code"] for ask in (site.app.query, site.app.total)} == {"party.suspended"}
    site.order("resume", "app-us")
    assert keys(site.app, "by-words", "t", **terms) == ["ben", "ana"]
    monday = back_up(site, "monday")
    site.app.erase("ben")
    site.app.put("posts", "ana", "ana", topic="t", tags=["other"])
    tuesday = back_up(site, "tuesday")
    site.stop()
    stored = [site.folder / "server.log", *monday.rglob("*"), *(site.dir / "data").rglob("*")]
    assert [path for path in stored if path.is_file() and b"uixot" in path.read_bytes()] == []
    restore(site, monday, keys=tuesday)
    assert keys(site.app, "by-words", "t", **terms) == keys(site.app, "by-prefixes", "t", **terms) == ["ana"]
    assert keys(site.app, "by-words", "t", search="other") == []


def test_a_new_version_indexes_stored_texts_up_to_the_bound(own_site: VideoSite) -> None:
    site = own_site
    site.app.put("posts", "ana", "1", topic="t", caption=" ".join(f"w{number:03}" for number in range(70)), tags=["sunset"])
    site.amend(("prefixes: [tags]", "prefixes: [caption]"))
    assert sum(len(keys(site.app, "by-prefixes", "t", search=f"w{number:03}")) for number in range(70)) == 64
    assert keys(site.app, "by-prefixes", "t", search="sun") == []
    site.app.row("PATCH", "posts", "ana", "1", {"caption": "rain"})
    assert [keys(site.app, "by-prefixes", "t", search=each) for each in ("w0", "ra")] == [[], ["1"]]


def test_only_another_version_of_icu_rebuilds_the_search_indexes(own_site: VideoSite, monkeypatch: pytest.MonkeyPatch) -> None:
    site, shim = own_site, own_site.folder / "other_icu.so"
    site.app.put("posts", "ana", "1", topic="t", tags=["Zoë"])
    # The first restart checks the entries of recent writes, which would pass for a rebuild.
    for source, hits in (("", ["zoe", "zoë"]), (OTHER_ICU, ["zoe"]), (OTHER_ICU + OTHER_VERSION, ["zoë"]), ("", ["zoe", "zoë"])):
        site.stop()
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", shim], input=source, text=True, check=True)
        with monkeypatch.context() as patch:
            patch.setenv("LD_PRELOAD", str(shim), prepend=" ")
            wait_for_indexes(site.start())
        for index in ("by-words", "by-prefixes"):
            assert [search for search in ("zoe", "zoë") if site.app.total(f"posts.{index}", {"topic": "t"}, search=search)] == hits
