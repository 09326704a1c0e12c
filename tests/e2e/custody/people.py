"""A store with one of everything that must survive a change of the trustee."""
import functools

from holdfast import disclose
from media import Media, content
from scenario import with_scenario
from social import with_social

MARKER = "custody-marker"
VIDEO = MARKER.encode() + content(5 << 20)  # A transfer cuts files into pieces of 4 MiB.
LIMIT = "2 subjects per year"


def with_everything(text):
    text = with_social(with_scenario(text)).replace("{slug: clear,", "{video: clear, slug: clear,")
    text = text.replace("      title:", "      video: {type: file, category: user.content.public}\n      title:")
    return text + "  suspend: {signed-by: overseer}\nauditors: [treasury]\n"


def outcome(server, subject, flow="account", party="app-us"):
    """200, or the code of the refusal."""
    answer = disclose(server.client(party), flow, subject)
    return 200 if answer.status == 200 else answer.code


def order(server, *words):
    server.cli(*words, "--key", server.folder / "treasury.key", profile="treasury")


def audit(server, *words, **options):
    """`verify` with the private parts."""
    return server.verify("--dir", server.dir, "--as", "treasury", *words, **options)


def export_log(server, mirror):
    server.cli("log", "export", mirror, profile="treasury")
    return mirror


def add_people(server):
    app = Media(server)
    for subject in ("ana", "ben", "erased", "restricted", "objector", "late"):
        assert server.deposit(app.client, subject, name=MARKER).status == 201
    app.put("views", "ana", "1", video="v1")
    for key in "123":  # The last two stay in a head.
        app.put("comments", "ana", key, text=key)
    app.put("posts", "ana", "first", tags=["cats"], created="2026-01-01T00:00:00Z")
    app.upload("posts.video", "ana", VIDEO, key="first")
    app.put("follows", "ana", "1", followed="erased")
    app.put("reports", "ben", "1", accused="erased", text="spam")
    return server


def use_rights_and_limits(server):
    """All of this can be rebuilt from the log."""
    app = Media(server)
    for subject, flow in (("erased", "parcels"), ("ana", "support"), ("ben", "support")):
        assert outcome(server, subject, flow, "bytedance") == 200
    app.erase("erased")
    app.restrict("restricted")
    app.call("PUT", "/v1/subjects/objector/choices/marketing.advertising", {"choice": "objected"})
    app.call("PUT", "/v1/subjects/ana/choices/marketing.communications.email", {"choice": "consented"})
    order(server, "suspend", "--flow", "history")
    return server


def observe(server):
    """Checks the effects of both functions above. Returns the values that differ between stores."""
    app, operator, read = Media(server), server.client("bytedance"), functools.partial(outcome, server)
    assert read("erased") == "vault.subject.unknown" and app.rows("follows", "ana") == []
    assert read("restricted") == "subject.restricted" and read("objector", "offers") == "subject.objected"
    assert read("ana", "letters") == 200 and read("ben", "letters") != 200
    assert read("ana", "history") == "flow.suspended"
    assert disclose(operator, "support", "objector").status == 429
    assert app.download("posts.video", "ana", "first", flow="social").body == VIDEO
    assert app.rows("comments", "ana") == [{"text": key} for key in "321"]
    assert app.found("posts.by-tag", {"tags": "cats"}) == [("ana", "first")]
    assert app.found("reports.queue", flow="moderation") == [("ben", "1")]
    assert app.call("POST", "/v1/flows/login/find", {"profile.email": "ana@example.org"}).json()["subject"] == "ana"
    (notice,) = operator.call("GET", "/v1/notices").json()["notices"]
    tokens = disclose(operator, "support", "ana")
    return {"token": tokens.json()["profile"]["email"], "notice": notice["pseudonym"]}
