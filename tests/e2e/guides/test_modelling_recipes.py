"""Each recipe of docs/develop/modelling.md, on that page's agreement, while either person is restricted, has objected or is erased."""
import shlex
import ssl
import uuid

import pytest

from holdfast import RECREATE, Client, run
from social import App
from test_dev import ANY_PORT, Dev
from test_modelling_guide import blocks

HIDDEN = {"restricted": "subject.restricted", "objected": "subject.objected"}


class Blog:
    """Has what App needs of a server."""

    def __init__(self, folder, told):
        self.folder, self.dir, self.url, self.told = folder, folder / "blog", told["url"], told

    def client(self, party):
        context = ssl.create_default_context(cafile=self.dir / "tls/ca.crt")
        context.load_cert_chain(self.dir / f"clients/{party}.crt", self.dir / f"clients/{party}.key")
        return Client(self.url, context)


@pytest.fixture(scope="module")
def blog(tmp_path_factory):
    folder = tmp_path_factory.mktemp("blog")
    # An objection does not cover a flow with the basis `contract`, and these tests need one that it covers.
    agreement = blocks("yaml")[0].replace("    basis: contract\n", "").replace("flows:\n", """flows:
  partner: {to: maker, use: essential.service, gives: {follows: {followed: token}}, queries: [follows.pair]}
""")
    (folder / "blog.yaml").write_text(agreement)
    dev = Dev(folder, "blog.yaml", "--keep", "blog", *ANY_PORT)
    try:
        yield Blog(folder, dev.told())
    finally:
        dev.end()


class Scene:
    """Ann and Bob, each with an article that the other has liked and commented on. They follow, block, write to and report each other."""

    def __init__(self, blog):
        self.app, self.safety = App(blog, "app"), App(blog, "safety")
        self.word = uuid.uuid4().hex
        self.ann, self.bob, self.cem = (f"{name}-{self.word}" for name in ("ann", "bob", "cem"))
        for person in (self.ann, self.bob, self.cem):
            self.join(person, person)
            self.app.put("articles", person, f"by-{person}", title=f"Hello {self.word}", tags=[self.ann], created="2026-01-31T12:00:00Z")
        for person, other in ((self.ann, self.bob), (self.bob, self.ann)):
            self.app.put("comments", person, "c-1", article=f"by-{other}", body="Nice", reply_to=other)
            self.app.put("favorites", person, f"by-{other}", created="2026-02-01T12:00:00Z")
            self.app.put("follows", person, "f-1", followed=other)
            self.app.put("blocks", person, "b-1", blocked=other)
            self.app.put("messages", person, "m-1", recipient=other, text="Hi")
            self.app.put("reports", person, "r-1", accused=other, text="Spam", state=self.ann)

    def join(self, person, name, **options):
        fields = {"username": name, "email": f"{person}@example.org", "password-hash": "x"}
        return self.app.call("PUT", f"/v1/collections/users/subjects/{person}", fields, **options)

    def change_ann(self, state, on=True):
        if state == "erased":
            self.app.erase(self.ann)
        elif state == "restricted":
            self.app.restrict(self.ann, on)
        else:
            self.app.call("PUT" if on else "DELETE", f"/v1/subjects/{self.ann}/choices/essential.service", {"choice": "objected"} if on else None)

    def records(self, index, where, **more):
        return self.app.query(index, where, flow="site", **more)["records"]

    def subjects(self, index, where, **more):
        return sorted(each["subject"] for each in self.records(index, where, **more))

    def count(self, index, where):
        return self.app.call("POST", "/v1/flows/site/count", {"index": index, "where": where}).json()["count"]

    def lists(self):
        ann, bob = self.ann, self.bob
        return {"tag": self.subjects("articles.by-tag", {"tags": ann}),
                "words": self.subjects("articles.by-words", {}, search=f"{self.word} hello"),
                "names": self.subjects("users.by-prefix", {}, search=f"an {self.word[:12]}"),
                "feed": self.subjects("articles.by-author", {"subject": [ann, bob]}),
                "comments": self.subjects("comments.by-article", {"article": f"by-{bob}"}),
                "inboxes": self.subjects("messages.inbox", {"recipient": [ann, bob]}),
                "followers": self.subjects("follows.followers", {"followed": [ann, bob]}),
                "counts": [self.count("follows.followers", {"followed": bob}), self.count("favorites.by-article", {"article": f"by-{bob}"})]}


@pytest.fixture
def scene(blog):
    return Scene(blog)


@pytest.mark.parametrize("state", [*HIDDEN, "erased"])
def test_lists_counts_and_replies_skip_the_person(scene, state):
    before = scene.lists()
    assert before["inboxes"] == before["followers"] == before["feed"] == [scene.ann, scene.bob] and before["counts"] == [1, 1]
    assert before["names"] == [scene.ann] and before["words"] == [scene.ann, scene.bob, scene.cem]
    scene.app.put("comments", scene.bob, "c-2", article=f"by-{scene.cem}", body="Nice", reply_to=scene.ann)
    scene.change_ann(state)
    assert scene.lists() == {"tag": [scene.bob, scene.cem], "words": [scene.bob, scene.cem], "names": [], "feed": [scene.bob], "comments": [],
                             "inboxes": [], "followers": [], "counts": [0, 0]}
    assert [each["data"] for each in scene.records("comments.by-article", {"article": f"by-{scene.cem}"})] == [{"body": "Nice"}]
    if state != "erased":
        scene.change_ann(state, on=False)
        assert scene.lists() == before


@pytest.mark.parametrize("state", [*HIDDEN, "erased"])
def test_only_the_authors_erasure_takes_an_articles_children(scene: Scene, state: str) -> None:
    article, is_erased = {"article": f"by-{scene.ann}"}, state == "erased"
    scene.change_ann(state)
    assert len(scene.records("comments.by-article", article)) == scene.count("favorites.by-article", article) == (0 if is_erased else 1)
    late = scene.app.row("PUT", "comments", scene.cem, "c-1", article, status=409 if is_erased else 201)
    assert not is_erased or late.code == "vault.parent.unknown"


@pytest.mark.parametrize("state", HIDDEN)
def test_deleting_an_article_takes_a_hidden_persons_comment_and_favourite(scene: Scene, state: str) -> None:
    scene.change_ann(state)
    scene.app.row("DELETE", "articles", scene.bob, f"by-{scene.bob}")
    scene.change_ann(state, on=False)
    assert scene.app.rows("comments", scene.ann, flow="site") == scene.app.rows("favorites", scene.ann, flow="site") == []


def test_the_articles_of_one_month(scene: Scene) -> None:
    for author, day in ((scene.ann, "04-30"), (scene.bob, "05-01"), (scene.cem, "06-01")):
        scene.app.put("articles", author, f"old-{author}", created=f"2020-{day}T00:00:00Z")
    assert scene.subjects("articles.newest", {}, range={"gte": "2020-05-01T00:00:00Z", "lt": "2020-06-01T00:00:00Z"}) == [scene.bob]


@pytest.mark.parametrize("state", HIDDEN)
@pytest.mark.parametrize(("collection", "field", "key"), [("follows", "followed", "f-1"), ("blocks", "blocked", "b-1")])
def test_a_record_about_a_hidden_person_is_found_without_fields_and_can_be_removed(scene, state, collection, field, key):
    pair = (f"{collection}.pair", {"subject": scene.bob, field: scene.ann})
    scene.change_ann(state)
    (found,) = scene.records(*pair)
    assert found.keys() == {"subject", "pseudonym", "key", "receipt", "salt", "data"}
    assert (found["subject"], found["key"], found["data"]) == (scene.bob, key, {})
    assert scene.records(pair[0], {"subject": scene.cem, field: scene.ann}) == []
    assert scene.records(pair[0], {"subject": scene.bob, field: [scene.ann, scene.cem]}) == [], "an array is no existence check"
    scene.app.row("DELETE", collection, scene.bob, key)
    scene.app.row("DELETE", "favorites", scene.bob, f"by-{scene.ann}")
    assert scene.records(*pair) == []
    scene.change_ann(state, on=False)
    assert scene.records(*pair) == [] and scene.count("favorites.by-article", {"article": f"by-{scene.ann}"}) == 0


@pytest.mark.parametrize("state", HIDDEN)
def test_a_hidden_persons_own_block_is_never_reported_as_absent(scene, state):
    scene.change_ann(state)
    assert scene.app.query("blocks.pair", {"subject": scene.ann, "blocked": scene.bob}, flow="site", status=403)["code"] == HIDDEN[state]
    assert scene.records("blocks.pair", {"subject": scene.ann, "blocked": scene.cem}) == []


@pytest.mark.parametrize("state", HIDDEN)
def test_a_party_that_does_not_deposit_learns_nothing_of_a_hidden_person(blog, scene, state):
    def follows():
        pairs = ({"subject": scene.ann, "followed": scene.bob}, {"subject": scene.bob, "followed": scene.ann})
        return [len(App(blog, "maker").query("follows.pair", pair, flow="partner")["records"]) for pair in pairs]

    assert follows() == [1, 1]
    scene.change_ann(state)
    assert follows() == [0, 0]


def test_an_erasure_ends_follows_and_blocks_also_for_somebody_who_returns(scene):
    scene.change_ann("erased")
    for _ in range(2):
        for person, other in ((scene.ann, scene.bob), (scene.bob, scene.ann)):
            assert scene.records("follows.pair", {"subject": person, "followed": other}) == []
            assert scene.records("blocks.pair", {"subject": person, "blocked": other}) == []
        scene.join(scene.ann, scene.ann, headers=RECREATE)
        scene.app.restrict(scene.ann)


@pytest.mark.parametrize("state", [*HIDDEN, "erased"])
def test_login_user_names_counters_and_new_references(scene, state):
    scene.change_ann(state)
    app, is_erased = scene.app, state == "erased"
    login = app.call("POST", "/v1/flows/login/find", {"users.email": f"{scene.ann}@example.org"}, status=404 if is_erased else 200)
    assert is_erased or login.json()["subject"] == scene.ann
    views = {"op": "increment", "collection": "articles", "key": f"by-{scene.ann}", "fields": {"views": 1}, "if_match": "*"}
    app.write(scene.ann, views, status=409 if is_erased else 200)
    message = app.row("PUT", "messages", scene.cem, "m-1", {"recipient": scene.ann, "text": "Hi"}, status=409 if is_erased else 201)
    assert not is_erased or message.code == "vault.reference.unknown"
    assert scene.records("messages.inbox", {"recipient": scene.ann}) == []
    taken = scene.join(scene.cem, scene.ann, status=200 if is_erased else 409)
    assert is_erased or taken.code == "vault.find.taken"


@pytest.mark.parametrize("state", [*HIDDEN, "erased"])
def test_moderators_read_and_close_reports_by_and_about_the_person(scene, state):
    def queue():
        return scene.safety.query("reports.queue", {"state": scene.ann}, flow="moderation")["records"]

    scene.change_ann(state)
    assert [each["data"]["accused"] for each in queue()] == [scene.bob, scene.ann]
    for report in queue():
        scene.safety.row("PATCH", "reports", report["subject"], report["key"], {"state": "closed"})
    assert queue() == []


def test_a_block_stays_out_of_the_blocked_persons_export(scene):
    scene.app.put("blocks", scene.bob, "b-2", blocked=scene.cem)
    assert scene.bob not in str(scene.app.export(scene.cem))


def test_the_feeds_cursor_outlasts_a_change_of_the_authors(scene):
    for day, author in enumerate([scene.ann, scene.bob, scene.cem] * 2, 1):
        scene.app.put("articles", author, f"{author}-{day}", title=str(day), created=f"2026-03-0{day}T12:00:00Z")

    def page(authors, **more):
        return scene.app.query("articles.by-author", {"subject": authors}, flow="site", limit=2, **more)

    def titles(authors):
        return [each["data"]["title"] for each in page(authors, cursor=cursor)["records"]]

    cursor = page([scene.ann, scene.bob])["next"]
    assert titles([scene.bob, scene.ann]) == ["2", "1"]
    assert titles([scene.ann, scene.bob, scene.cem]) == ["3", "2"]
    assert titles([scene.ann]) == ["1", f"Hello {scene.word}"] and titles([]) == []
    assert page(scene.ann, cursor=cursor, status=400)["code"] == "page.cursor"
    assert scene.app.query("articles.by-tag", {"tags": [scene.ann]}, flow="site", cursor=cursor, status=400)["code"] == "page.cursor"
    scene.change_ann("erased")
    assert titles([scene.ann, scene.bob]) == ["2", f"Hello {scene.word}"]


def test_the_log_of_all_this_verifies(blog):
    assert "GOOD" in run(*shlex.split(blog.told["verify"])[1:], cwd=blog.folder).stdout
