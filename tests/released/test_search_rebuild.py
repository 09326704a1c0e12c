"""A store whose search indexes have the terms of a6c20e88, which 2e771b5d still used.

With the program of 2e771b5d as HOLDFAST_BINARY, `python3 test_search_rebuild.py` writes the archive.
"""
import json
import pathlib
import subprocess
import tempfile
import time

import stored
from holdfast import Holdfast
from since_9bc4785 import done, send
from since_a6c20e88 import Custodian, ask
from test_released import needs_clock, unpack

ARCHIVE = stored.HERE / "search-2e771b5d.tar.xz"
#: Each search missed its text under the earlier terms.
TEXTS = {"ทำงาน": "พรุ่งนี้ต้องไปทำงานแต่เช้า", "محمد": "مُحَمَّد", "שלום": "שָׁלוֹם", "o'brien": "Oʼbrien"}
PEOPLE = 24


def hits(app, index, search):
    status, body = ask(app, "query", index, search=search, limit=PEOPLE)
    return len(body["records"]) if status == 200 else body


def page(app, **terms):
    return send(app, "POST", "/v1/flows/social/query", {"index": "posts.by-words", "search": "common", **terms})


def make():
    with tempfile.TemporaryDirectory() as folder:
        one = Holdfast(pathlib.Path(folder))
        one.template = Custodian.template
        try:
            app = one.start().client("app-us")
            for number, text in enumerate(list(TEXTS.values()) * (PEOPLE // len(TEXTS))):
                done(send(app, "PUT", f"/v1/collections/profile/subjects/u-{number}", {"name": text}))
                done(send(app, "PUT", f"/v1/collections/posts/subjects/u-{number}/records/p-{number}", {"caption": f"{text} common"}))
            assert {hits(app, "posts.by-words", search) for search in TEXTS} == {0}
            (one.folder / "told.json").write_text(json.dumps({"at": time.time(), "cursor": page(app, limit=2).json()["next"]}))
            # A restart checks the entries of recent writes, which would otherwise pass for a rebuild.
            one.stop()
            assert hits(one.start().client("app-us"), "posts.by-words", "common") == PEOPLE
        finally:
            one.stop()
        kept = ["hf", "told.json", *(f"{name}.vkey" for name in one.vkeys)]
        subprocess.run(["tar", "--sparse", "--owner=0", "--group=0", "--exclude=LOG*", "-cJf", ARCHIVE, *kept], cwd=folder, check=True)


@needs_clock
def test_a_search_is_refused_until_it_finds_every_record(request, monkeypatch):
    one = unpack(ARCHIVE, request)
    stored.set_clock(monkeypatch, one.folder, one.told["at"] + 3600)
    app = one.start().client("app-us")

    def is_rebuilt():
        found = {hits(app, index, search) for index in ("posts.by-words", "profile.by-name") for search in TEXTS}
        assert found <= {PEOPLE // len(TEXTS), "vault.index.incomplete"}
        return "vault.index.incomplete" not in found

    one.wait_for(is_rebuilt)
    # The rebuilt index orders ties differently, so the earlier cursor would skip records.
    assert page(app, cursor=one.told["cursor"]).code == "page.cursor"


if __name__ == "__main__":
    make()
