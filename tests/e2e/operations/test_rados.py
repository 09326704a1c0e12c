"""The server with its store in a Ceph cluster: a real one, which tests/rados/cluster.py starts."""
import json
import random
import select
import shutil
import signal
import ssl
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from enrolling import turn_on_enrolment
from event_model import Events
from holdfast import BINARY, HANG_SECONDS, RECREATE, ROOT, TRUST_DOMAIN, Holdfast, bring_in, disclose, free_port, run
from media import Media, content, stored_files, with_media
from mirroring import SETTINGS, Shop
from postgres import Postgres
from raw import Wire
from social import with_social
from social_model import Change, Circle, caller
from softhsm import SoftHsm
from test_orders import is_shut_out
from test_private_log import PRIVATE, commits_to
from test_renewal import DAY, age, served_until
from test_runs import built
from test_service import manager, notification, send_until  # noqa: F401
from transfers import LARGE_BYTES, StalledDownload
from videos import LEVELS, Videos, archive_of, wait_for_indexes, with_videos
from witnesses import Witness, have_shown, witnessed

sys.path.insert(0, str(ROOT / "tests/rados"))
from cluster import POOL, Cluster  # noqa: E402
from failover import OF_SERVERS, Failover  # noqa: E402
from servers import Servers, listed, read_after_kill, use  # noqa: E402

TAKEOVER = "6s"  # so that a busy machine deposes nobody
pytestmark = pytest.mark.skipif(not (BINARY.parent / "libholdfast-rados.so").exists(), reason="built without librados-dev")


@pytest.fixture(scope="module")
def ceph():
    cluster = Cluster()
    yield cluster
    cluster.stop()


def copied(holdfast, name):
    """The same working directory somewhere else, data and all."""
    other = holdfast.moved(holdfast.folder / name)
    shutil.copytree(holdfast.dir / "data", other.dir / "data")
    return other


def refused(holdfast):
    """A start that ends by itself; answers what it said."""
    done = run("serve", "--dir", holdfast.dir, check=False)
    assert done.returncode != 0
    return done.stderr


def test_a_killed_server_is_replaced_by_one_elsewhere_that_has_the_same_shelf_keys(tmp_path, ceph):
    first = use(Holdfast(tmp_path), ceph, "killed").start()
    app = first.client("app-us")
    for subject in ("una", "erin"):
        assert first.deposit(app, subject).status == 201
    assert disclose(app, "account", "una").status == 200
    first.cli("erase", "erin", "--yes")
    state = tmp_path / "overseer.state"
    assert first.verify("--state", state).returncode == 0

    acknowledged = []

    def load():
        client = first.client("app-us")
        try:
            while True:
                subject = f"load-{len(acknowledged)}"
                if first.deposit(client, subject).status == 201:
                    acknowledged.append(subject)
        except OSError:
            pass  # the server is gone

    loading = threading.Thread(target=load)
    loading.start()
    first.wait_for(lambda: len(acknowledged) >= 20)
    first.kill()
    loading.join()

    old = copied(first, "old")
    second = copied(first, "elsewhere").start(adopt=False)
    app = second.client("app-us")
    for subject in ["una", *acknowledged]:
        assert disclose(app, "account", subject).status == 200, subject
    assert disclose(app, "account", "erin").status == 404
    assert second.deposit(app, "new").status == 201
    second.cli("erase", "una", "--yes")
    assert second.verify("--state", state).returncode == 0
    second.stop()
    first.start(adopt=False)
    assert [disclose(first.client("app-us"), "account", subject).status for subject in ("una", "new")] == [404, 200]
    first.stop()
    assert "storage.shelf.key" in refused(old), "each start and erasure renews a server's key"


@pytest.fixture
def servers(tmp_path, ceph):
    all_of_them = Servers(use(Holdfast(tmp_path), ceph, tmp_path.name, TAKEOVER).start())
    yield all_of_them
    all_of_them.stop()


def test_any_server_answers_and_a_kill_costs_one_retry(servers):
    leader, follower, other = servers.settle()
    follower.process.send_signal(signal.SIGHUP)

    def deposit(server):
        return server.client("app-us").call("PUT", "/v1/collections/profile/subjects/una", '{"zip": "94105"}',
                                            {"Content-Type": "application/json", "Idempotency-Key": "once"})

    first = deposit(follower)
    assert first.status == other.deposit(other.client("app-us"), "erin").status == 201
    assert disclose(other.client("bytedance"), "account", "una").code == "flow.party", "the leader knows who calls"
    follower.cli("key", "rotate-root", profile="oracle")
    dead = listed(follower)[leader.dir]["id"]
    assert "this server is running" in run("store", "forget", dead, "--dir", other.dir, check=False).stderr

    assert read_after_kill(leader, follower, "/v1/flows/account/subjects/una")[1] == 1
    assert deposit(other).headers["Holdfast-Receipt"] == first.headers["Holdfast-Receipt"]
    other.cli("erase", "erin", "--yes")
    assert [folder for folder, each in listed(other).items() if each["keys-behind"]] == [leader.dir]
    metrics = other.client().call("GET", "/metrics").body
    assert b'holdfast_statistic{name="servers_away"} 1' in metrics and b'{name="servers_keys_behind"} 1' in metrics
    assert f'server="{dead}",state="away"'.encode() in metrics and b'state="leading"' in metrics
    assert "1 of 3 unreachable" in run("doctor", "--dir", other.dir, check=False).stdout
    assert len(json.loads(run("store", "forget", dead, "--dir", other.dir, "--json").stdout)["servers"]) == 2
    assert follower.verify().returncode == other.verify().returncode == 0
    assert follower.stop() == other.stop() == 0 and not (follower.dir / "ready.json").exists()


def test_a_failover_keeps_the_followers_ledger_instead_of_replaying_the_log(servers, ceph, tmp_path):
    del servers[2]
    leader, follower = servers.settle()
    app = leader.client("app-us")
    assert leader.deposit(app, "una").status == leader.deposit(app, "rita").status == 201
    assert app.call("PUT", "/v1/subjects/rita/restriction").status == 200

    def read_una(times):
        assert app.call("POST", "/v1/flows/account/batch", '"una"\n' * times, {"Content-Type": "application/x-ndjson"}).status == 200

    read_una(5000)  # enough entries to seal some bundles, and too few for a snapshot
    leader.wait_for(lambda: "blob/tile/entries/015" in ceph.rados("-N", tmp_path.name, "ls"))
    read_una(1000)  # an append trims the journal
    follower.wait_for(lambda: listed(leader).get(follower.dir, {}).get("entries-behind") == 0)
    ceph.rados("-N", tmp_path.name, "rm", "blob/tile/entries/001")  # a replay would fail here

    read_after_kill(leader, follower, "/v1/flows/account/subjects/una")
    assert disclose(follower.client("bytedance"), "support", "rita").code == "subject.restricted"
    assert follower.deposit(follower.client("app-us"), "new").status == 201


@pytest.mark.full
def test_each_server_renews_its_own_certificate(tmp_path, ceph):
    first = use(Holdfast(tmp_path), ceph, tmp_path.name, TAKEOVER)
    turn_on_enrolment(first)
    both = Servers(first.start(), count=2)
    try:
        for server in reversed(both.settle()):
            end = age(server, "tls/server")
            server.wait_for(lambda: end < served_until(server) < end + 30 * DAY)
    finally:
        both.stop()


def test_a_follower_tells_systemd_that_it_is_ready_and_takes_over_during_reloads(tmp_path, ceph, manager, monkeypatch):  # noqa: F811
    both = Servers(use(Holdfast(tmp_path), ceph, tmp_path.name, TAKEOVER).start(), count=2)
    try:
        monkeypatch.setenv("NOTIFY_SOCKET", manager.getsockname())
        leader, follower = both.settle()
        assert send_until(follower.process, [signal.SIGHUP], lambda: notification(manager)) == "READY=1"
        leader.process.send_signal(signal.SIGTERM)
        send_until(follower.process, [signal.SIGHUP], lambda: "cluster.leading" in (follower.folder / "server.log").read_text())
        assert leader.process.wait(HANG_SECONDS) == 0 and follower.deposit(follower.client("app-us"), "una").status == 201
        send_until(follower.process, [signal.SIGTERM, signal.SIGHUP], lambda: follower.process.poll() is not None)
        assert follower.process.returncode == 0
    finally:
        both.stop()


def test_a_follower_drops_what_waits_for_a_suspended_party_and_catches_up_on_root_key_rotations(servers):
    del servers[2]
    leader, follower = servers.settle()
    leader.adopt(2, edit=lambda text: text + "  suspend: {signed-by: overseer}\n")
    bring_in(follower.client("app-us"), "views", [{"subject": "u", "event": f"e{n}", "video": "v" * 9000} for n in range(200)])
    with Wire(follower.url, follower.context("app-us")) as wire:
        wire.send(b"GET /v1/flows/history/subjects/u HTTP/1.1\r\nHost: a\r\n\r\n" * 10)
        assert wire.more()
        run("suspend", "app-us", "--key", leader.folder / "treasury.key", "--server", follower.evidence_url)
        ends = select.poll()
        ends.register(wire.socket, select.POLLERR)
        assert ends.poll(HANG_SECONDS * 1000), "it is reset though it reads nothing"

    first = root_key_file(leader)
    leader.cli("key", "rotate-root", profile="oracle")
    follower.wait_for(lambda: root_key_file(follower) == root_key_file(leader) != first)
    follower.stop()
    for _ in range(2):
        leader.cli("key", "rotate-root", profile="oracle")
    follower.start()
    assert root_key_file(follower) == root_key_file(leader)
    leader.stop()
    assert follower.deposit(follower.client("app-us"), "u").status == 201
    follower.stop()

    run("init", leader.folder / "stranger")
    shutil.copy(leader.folder / "stranger/keys/root.keys", leader.dir / "keys")
    follower.start()
    assert "vault.root_key.missing" in refused(leader)


def root_key_file(server):
    return (server.dir / "keys/root.keys").read_text()


@pytest.mark.full
def test_a_cluster_moves_its_keys_into_a_token_while_it_serves(tmp_path, monkeypatch, request):
    hsm = SoftHsm(tmp_path / "hsm").use(monkeypatch)
    hsm.add_token()
    leader, follower, other = request.getfixturevalue("servers").settle()
    plain = root_key_file(leader)
    assert leader.deposit(leader.client("app-us"), "una").status == 201

    def move(server, *words, **options):
        return server.cli("key", "token", "move", "--token", hsm.uri(), *words, "--json", profile="oracle", **options)

    assert str(other.dir) in json.loads(move(leader).stdout)["next"]
    assert "has no token yet" in leader.cli("key", "rotate-root", profile="oracle", check=False).stderr
    assert not json.loads(move(follower).stdout)["rotated"]
    assert "another wrapping key" in move(other, "--root-key", hsm.uri("token=hf;object=own"), check=False).stderr
    assert json.loads(move(other, "--root-key", root_key_file(leader).splitlines()[1]).stdout)["rotated"]
    for server in (follower, other):
        server.wait_for(lambda: root_key_file(server) == root_key_file(leader))
        assert disclose(server.client("app-us"), "account", "una").status == 200
    assert "was-file" not in root_key_file(leader)

    there, here = leader.client("app-us"), follower.client("app-us")
    with ThreadPoolExecutor(1) as pool:
        rotation, people = pool.submit(follower.cli, "key", "rotate-root", profile="oracle"), 0
        while not rotation.done():  # the follower has not cached these keys, and may not have the new root key yet
            people += 1
            assert leader.deposit(there, f"p{people}").status == 201 and disclose(here, "account", f"p{people}").status == 200
        assert rotation.result() and people

    for is_absent, count in ((True, 3), (False, 0)):
        (hsm.shim / "absent").touch() if is_absent else (hsm.shim / "absent").unlink()
        leader.wait_for(lambda: f'{{name="servers_keys_unavailable"}} {count}'.encode() in there.call("GET", "/metrics").body)

    other.stop()
    leader.cli("key", "rotate-root", profile="oracle")
    assert read_after_kill(leader, follower, "/v1/flows/account/subjects/una")[1] == 1
    assert root_key_file(other.start()) == root_key_file(follower) and follower.verify().returncode == 0
    (leader.dir / "keys/root.keys").write_text(plain)
    assert "vault.root_key.missing" in refused(leader), "the key that was a file leads to no later one"


def handed_in(follower):
    """How many entries the follower has made itself."""
    counts = []
    follower.wait_for(lambda: counts.append(listed(follower).get(follower.dir, {}).get("entries-handed-in")) or counts[-1] is not None)
    return counts[-1]


def test_a_follower_does_the_work_and_what_the_leader_acknowledged_holds_there_at_once(servers, tmp_path):
    del servers[2]
    leader, follower = servers.settle()
    there, here = leader.client("app-us"), follower.client("app-us")
    for language in ("en", "fr", "de"):  # the follower has the key of the one before in its memory
        assert leader.deposit(there, "una", RECREATE, language=language).status == 201
        own, same = disclose(here, "account", "una"), disclose(there, "account", "una")
        assert (own.body, own.headers["ETag"]) == (same.body, same.headers["ETag"]) and language in own.body.decode()
        before = handed_in(follower)
        follower.wait_for(lambda: disclose(here, "account", "una").body == same.body and handed_in(follower) > before)
        assert there.call("DELETE", "/v1/subjects/una").status == 200
        assert disclose(here, "account", "una").status == 404

    assert follower.deposit(here, "una").code == "subject.erased" and follower.deposit(here, "una", RECREATE).status == 201
    bring_in(here, "views", [{"subject": "una", "event": "e1", "video": "v1"}])
    for number, flags, status in ((1, '-DTELL="ranked"', 200), (2, "-DCODE=3", 500)):
        leader.release_module(built(tmp_path, flags), number)
        follower.wait_for(lambda: listed(leader).get(follower.dir, {}).get("entries-behind") == 0)
        assert disclose(here, "feed", "una").status == status
    follower.wait_for(follower.workers)
    assert "ranked" in leader.cli("module", "log", "feed-ranker", profile="oracle").stdout

    assert leader.deposit(there, "una").status == 200
    abroad = follower.client("bytedance")
    for method, status in (("PUT", 403), ("DELETE", 200)) * 3:
        assert there.call(method, "/v1/subjects/una/restriction").status == 200
        assert disclose(abroad, "support", "una").status == status
    leader.adopt(2, edit=lambda text: text + "  suspend: {signed-by: overseer}\n")
    run("revoke", "--certificate", leader.dir / "clients/app-us.crt", "--key", leader.folder / "treasury.key", "--dir", leader.dir)
    assert is_shut_out(here)
    checked = json.loads(follower.verify("--json").stdout)
    assert (checked["findings"], checked["entries"]["run.failed"]) == ([], 1)


def test_a_follower_serves_lookups_and_forwards_misses(servers):
    leader, follower, _ = servers.settle()
    flow = "flows:\n  login: {to: app-us, use: essential.service, gives: {profile: {zip: clear}}, finds: profile.email}\n"
    index = "    find-by: {email: {as: email, unique: true}}\n  views:\n    from:"
    leader.adopt(2, edit=lambda text: text.replace("flows:\n", flow).replace("  views:\n    from:", index))
    app = follower.client("app-us")
    assert leader.deposit(app, "una", email="una@example.org", zip="94105").status == 201

    def find(email):
        return app.call("POST", "/v1/flows/login/find", json.dumps({"profile.email": email}), {"Content-Type": "application/json"}, retry=False)

    def log_size():
        return int(app.call("GET", "/log/checkpoint").body.splitlines()[1])

    leader.wait_for(lambda: find("una@example.org").status == 200 and handed_in(follower) > 0)
    served, size = handed_in(follower), log_size()
    hit = find("una@EXAMPLE.org")
    assert (hit.status, hit.json()["subject"]) == (200, "una")
    assert find("nobody@example.org").code == "vault.find.none"
    assert (handed_in(follower), log_size()) == (served + 1, size + 2), "one entry each, and the leader records the miss"
    assert leader.deposit(app, "una", email="new@example.org").status == 200
    assert [find(email).status for email in ("una@example.org", "new@example.org")] == [404, 200]
    leader.cli("erase", "una", "--yes")
    assert find("new@example.org").code == "vault.find.none"
    assert leader.verify().returncode == 0


def test_references_indexes_and_holds_agree_with_the_model_on_every_server_and_after_a_restart(servers):
    del servers[2]
    leader, follower = servers.settle()
    leader.adopt(2, edit=with_social)
    circle, there, here = Circle("c", random.Random(1)), caller(leader.client("app-us")), caller(follower.client("app-us"))
    for change in circle.populating_changes():
        circle.apply(here, change)
    leader.wait_for(lambda: all(each["state"] == "ready" for each in leader.client("oracle").call("GET", "/v1/status").json()["indexes"]))
    for change in (Change("restrict", circle.ids[2]), Change("erase", circle.ids[0])):
        circle.apply(there, change)
        circle.check(here)
    assert follower.client("app-us").call("GET", f"/v1/flows/social/subjects/{circle.ids[3]}").json()["follows"] == []
    follower.stop()
    leader.kill()
    there = caller(leader.start().client("app-us"))
    leader.wait_for(lambda: leader.client().call("GET", "/readyz").status == 200)
    circle.check(there)
    for _ in range(15):
        circle.apply(there, circle.choose_change(erasures=2))
    circle.check(there)
    assert leader.verify().returncode == 0


def test_events_agree_with_the_model_on_a_follower_and_after_a_failover(servers):
    del servers[2]
    leader, follower = servers.settle()
    events, there, here = Events("e", 1), leader.client("app-us").call, follower.client("app-us").call
    for _ in range(25):
        assert events.step(there)
        events.check(here)
    assert handed_in(follower) > 0
    read_after_kill(leader, follower, "/v1/flows/history/subjects/e-0")
    here = follower.client("app-us").call
    for _ in range(5):
        events.replay(here)
        events.check(here)
        assert events.step(here)


def test_search_children_and_file_sets_work_through_a_follower_and_after_a_failover(servers, ceph, tmp_path):
    del servers[2]
    leader, follower = servers.settle()
    leader.adopt(2, edit=with_videos)
    wait_for_indexes(leader)
    there, here, segment, keys = Videos(leader), Videos(follower), content(5 << 20), ("removed", "erased", "interrupted")
    for rank, key in enumerate(keys):
        here.write_thread(key)
        here.put("posts", f"{key}-posts", key, topic="food", tags=["東京のラーメン"], rank=rank)
        here.upload("likes.sticker", f"{key}-likes", b"sticker", key)
    for index, search in (("posts.by-words", "ラーメン 東京"), ("posts.by-prefixes", "東")):
        terms = {"where": {"topic": "food"}, "search": search, "range": {"lt": 2}}
        assert [key for _, key in here.found(index, limit=1, **terms)] == ["erased", "removed"] and here.total(index, **terms) == 2
    here.upload("posts.stream", "removed-posts", archive_of({"720p/0.ts": segment}), "removed")
    [sticker] = here.batch("removed-likes", query="?links=true")[0]["links"].values()
    links = [here.link_of("posts.stream", "removed") + "/720p/0.ts", sticker["path"]]
    assert [here.browser.call("GET", each).body for each in links] == [segment, b"sticker"]
    assert [here.thread(key) for key in keys] == [LEVELS] * 3

    for key, path in (("removed", "/v1/collections/posts/subjects/removed-posts/records/removed"), ("erased", "/v1/subjects/erased-posts")):
        there.call("DELETE", path)
        assert disclose(here.client, "social", f"{key}-likes").code == "vault.record.unknown" and here.thread(key) == ()
    assert [here.browser.call("GET", each).status for each in links] == [404, 404]
    there.join("una")
    there.row("DELETE", "posts", "interrupted-posts", "interrupted")
    read_after_kill(leader, follower, "/v1/flows/social/subjects/una")
    assert Videos(follower).thread("interrupted") == ()
    follower.wait_for(lambda: not any(name.startswith("file/") for name in ceph.rados("-N", tmp_path.name, "ls").split()))
    assert follower.verify().returncode == 0


def test_no_request_for_stored_data_blocks_an_event_loop(tmp_path, ceph):
    holdfast = use(Holdfast(tmp_path), ceph, "loops")
    with open(holdfast.dir / "holdfast.yaml", "a") as config:
        config.write("threads: 1\n")
    holdfast.start()
    assert holdfast.deposit(holdfast.client("app-us"), "una").status == 201
    as_written = {"Holdfast-Subject-Ids": "as-written"}
    requests = [("/log/checkpoint", {}), ("/v1/agreement", {}), ("/v1/flows/account/subjects/una", as_written),
                ("/v1/subjects/una/export", as_written), ("/v1/jobs", {})]
    clients = [holdfast.client("app-us") for _ in requests]
    other = holdfast.client("app-us")
    with ThreadPoolExecutor(len(requests)) as pool:
        ceph.signal_osds(signal.SIGSTOP)
        try:
            waiting = [pool.submit(client.call, "GET", path, None, fields) for client, (path, fields) in zip(clients, requests)]
            assert [other.call("GET", "/healthz").status for _ in range(300)] == [200] * 300
            assert not waiting[1].done(), "the loop answered while this request waited for the OSD"
        finally:
            ceph.signal_osds(signal.SIGCONT)
        assert [each.result().status for each in waiting[:4]] == [200] * 4
    holdfast.stop()


def test_a_followers_entries_are_split_and_only_an_auditor_gets_all_private_parts(servers):
    del servers[2]
    leader, follower = servers.settle()
    leader.adopt(2, edit=lambda text: text.replace("parties:\n", "auditors: [treasury]\nparties:\n", 1))
    app, receipts = follower.client("app-us"), []
    assert follower.deposit(app, "una").status == 201

    def follower_made_an_entry():
        before = handed_in(follower)
        receipts.append(disclose(app, "account", "una").headers["Holdfast-Receipt"])
        return handed_in(follower) > before

    follower.wait_for(follower_made_an_entry)
    for server in (follower, leader):
        for receipt in receipts:
            leaf = server.client("bytedance").call("GET", f"/v1/entries/{receipt}").json()
            part = server.client("treasury").call("GET", f"/v1/entries/{receipt}/private")
            assert leaf["kind"] == "released" and not PRIVATE & leaf.keys() and commits_to(leaf, part.body) and "subject" in part.json()
        for party in ("bytedance", "oracle"):
            assert server.client(party).call("GET", f"/v1/entries/{receipts[-1]}/private").code == "caller.auditor"
        assert server.verify().stdout.splitlines()[-1].startswith("PARTLY CHECKED")
        assert server.verify("--dir", server.dir, "--as", "treasury").stdout.splitlines()[-1].startswith("GOOD")


def test_a_follower_of_another_version_says_so_and_passes_its_callers_on(servers, ceph, tmp_path):
    leader, follower, too_old = servers
    addresses = ceph.rados("-N", tmp_path.name, "getxattr", "holdfast", "addresses").splitlines()[-1]
    ceph.rados("-N", tmp_path.name, "setxattr", "holdfast", "addresses", addresses.rsplit(" ", 1)[0] + " 99.0.0")
    app = follower.start(adopt=False).client("app-us")
    assert follower.deposit(app, "una").status == 201 and disclose(app, "account", "una").status == 200
    follower.wait_for(lambda: "cluster.version" in (follower.folder / "server.log").read_text())
    ceph.rados("-N", tmp_path.name, "setxattr", "holdfast", "format", "99")
    assert "storage.format" in refused(too_old)
    (too_old.dir / "keys/log.key.used").touch()
    new = too_old.moved(tmp_path / "new")
    (new.dir / "data").mkdir(mode=0o700)
    (new.dir / "keys/cluster.key").unlink()
    assert "cluster.key: this file is missing" in refused(new)


def test_a_follower_joins_while_the_log_grows(servers):
    del servers[2]
    leader, follower = servers
    leader.deposit(leader.client("app-us"), "una")
    joined = threading.Event()

    def load():
        client = leader.client("app-us")
        while not joined.is_set():
            assert disclose(client, "account", "una").status == 200

    with ThreadPoolExecutor(4) as pool:
        loads = [pool.submit(load) for _ in range(4)]
        try:
            servers.settle()
        finally:
            joined.set()
    assert not any(each.exception() for each in loads) and "journal" not in (follower.folder / "server.log").read_text()
    assert disclose(follower.client("app-us"), "account", "una").status == 200


def test_a_follower_forwards_every_kind_of_request(servers):
    del servers[2]
    _, follower = servers.settle()
    app, lines = follower.client("app-us"), {"Content-Type": "application/x-ndjson"}
    assert follower.deposit(app, "una").status == 201
    connection = app.connection.sock
    assert app.call("HEAD", "/log/checkpoint").status == 200 and app.call("GET", "/nowhere").status == 404
    assert app.call("POST", "/v1/flows/account/batch", '"una"\n' * 300, lines).body.count(b'"receipt"') == 300
    assert disclose(app, "account", "una").status == 200 and app.connection.sock is connection
    in_chunks = iter([b'"una"\n'] * 3)
    assert app.call("POST", "/v1/flows/account/batch", in_chunks, lines).body.count(b'"receipt"') == 3
    assert follower.client("bytedance").call("POST", "/v1/collections/profile/import", "{}\n" * 100_000, lines).code == "collection.party"
    assert disclose(follower.client(), "account", "una").code == "caller.certificate.missing"
    assert follower.subject_client("una").call("GET", "/v1/subjects/una/export").status == 200
    assert follower.subject_client("erin").call("GET", "/v1/subjects/una/export").code == "caller.subject"


def test_a_follower_releases_nothing_unwitnessed_and_no_caller_passes_for_one(tmp_path, ceph):
    first = use(Holdfast(tmp_path), ceph, "witnessed", TAKEOVER)
    log_key = (first.dir / "keys/log.vkey").read_text().strip()
    witnesses = [Witness(tmp_path, name, log_key) for name in ("treasury", "university", "bytedance")]
    have_shown(first, witnesses)
    config, door = first.dir / "holdfast.yaml", f"127.0.0.1:{free_port()}"
    for_all = config.read_text()
    config.write_text(for_all.replace("rados: {", f"rados: {{listen: '{door}', "))
    first.start(adopt=False).adopt(edit=witnessed(witnesses))
    config.write_text(for_all)
    servers = Servers(first, count=2)
    try:
        _, follower = servers.settle()
        first.deposit(first.client("app-us"), "una")
        follower.wait_for(lambda: disclose(follower.client("bytedance"), "support", "una").status == 200 and handed_in(follower))
        witnesses.pop().stop()
        assert disclose(follower.client("bytedance"), "support", "una").code == "witness.away"
        for profile in ("oracle", None):
            context = first.context(profile)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            with pytest.raises(ssl.SSLError, match="ALERT"), Wire(f"https://{door}", context) as wire:
                wire.socket.recv(1)
    finally:
        servers.stop()
        for witness in witnesses:
            witness.stop()


@pytest.mark.full
def test_nothing_is_lost_or_overspent_whichever_server_fails(tmp_path, ceph):
    one = Failover(tmp_path, ceph, 1, TAKEOVER)
    try:
        for kind in (*OF_SERVERS, "clocks_apart"):
            assert one.run(kind) == [], kind
    finally:
        one.servers.stop()


@pytest.mark.full
def test_the_backup_timer_needs_configured_folders(tmp_path, ceph):
    one = use(Holdfast(tmp_path), ceph, "timer").start()
    try:
        assert one.deposit(one.client("app-us"), "una").status == 201
        assert "backup.cluster" in one.cli("backup", "--rotate", profile="oracle", check=False).stderr
        one.stop()
        for name in "bk":
            (tmp_path / name).mkdir()
        with open(one.dir / "holdfast.yaml", "a") as file:
            file.write("backups: {records: ../b, keys: ../k}\n")
        assert "checked 1 record," in one.start().cli("backup", "--rotate", profile="oracle").stdout
    finally:
        one.stop()


def test_a_backup_is_taken_while_it_serves_and_restored_to_either_engine(tmp_path, ceph):
    one = use(Holdfast(tmp_path), ceph, "backed-up").start()
    assert one.deposit(one.client("app-us"), "una").status == 201
    one.cli("backup", tmp_path / "b", "--keys", tmp_path / "k", profile="oracle")
    assert sorted(str(path.relative_to(tmp_path)) for path in tmp_path.glob("[bk]/*")) == ["b/log", "b/records", "k/keys"]
    assert one.deposit(one.client("app-us"), "later").status == 201
    one.stop()
    run("restore", tmp_path / "b", "--keys", tmp_path / "k", "--to", one.dir / "restored")
    configure(one, ["data: restored"])
    assert "holdfast store copy" in refused(use(one, ceph, "backed-up")), "a store of one machine is not passed over"
    configure(one, ["data: restored"])
    there = copy_of(one, "--to", "rados", "--namespace", "restored", "--user", "admin", "--conf", ceph.conf)["configuration"]
    for lines in (["data: restored"], there):
        configure(one, lines)
        one.start().settle()
        assert [disclose(one.client("app-us"), "account", subject).status for subject in ("una", "later")] == [200, 404]
        assert one.verify().returncode == 0
        one.stop()


def test_a_pool_and_its_shelf_keys_are_copied_together(tmp_path, ceph):
    one = use(Holdfast(tmp_path), ceph, "copied").start()
    app = one.client("app-us")
    assert one.deposit(app, "una").status == 201
    one.stop()
    ceph.rados("export", tmp_path / "pool")
    ceph.ceph("osd", "pool", "create", "restored", "8", "8")
    ceph.run("rados", "-c", ceph.conf, "-p", "restored", "import", tmp_path / "pool")
    other = use(copied(one, "restored"), ceph, "copied", pool="restored").start(adopt=False)
    assert disclose(other.client("app-us"), "account", "una").status == 200
    assert other.verify().returncode == 0
    other.stop()


def configure(holdfast, lines):
    """Has holdfast.yaml name the store that a copy said these lines of."""
    config = holdfast.dir / "holdfast.yaml"
    kept = [line for line in config.read_text().splitlines() if not line.startswith(("data:", "store:", "rados:"))]
    config.write_text("\n".join([*kept, *lines]) + "\n")


def copy_of(holdfast, *arguments):
    return json.loads(run("store", "copy", "--from", holdfast.dir, *arguments, "--json").stdout)


def test_a_store_moves_into_the_cluster_and_back_as_it_was(tmp_path, ceph):
    holdfast = Holdfast(tmp_path, limit="2 subjects per day").start()
    state = tmp_path / "overseer.state"
    app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
    for subject in ("una", "erin", "noor", "gone"):
        assert holdfast.deposit(app, subject).status == 201
    assert holdfast.deposit(app, "una", language="fr").status == 200
    for subject in ("una", "erin"):
        assert disclose(operator, "support", subject).status == 200
    spent = disclose(operator, "support", "noor")
    assert spent.status == 429
    holdfast.cli("erase", "gone", "--yes")
    seen = disclose(app, "account", "una")
    events = Events("e", 1)
    assert all(events.step(app.call) for _ in range(9))
    events.check(app.call)

    def is_as_before():
        """Starts it on what is configured now; answers what is held on una after one more deposit."""
        holdfast.start(adopt=False)
        app = holdfast.client("app-us")
        answer = disclose(app, "account", "una")
        assert (answer.body, answer.headers["ETag"]) == (seen.body, seen.headers["ETag"])
        assert disclose(app, "account", "gone").status == 404
        events.replay(app.call)  # The other engine has stored these outcomes.
        events.check(app.call)
        assert all(events.step(app.call) for _ in range(3))
        assert disclose(holdfast.client("bytedance"), "support", "noor").code == spent.code
        assert holdfast.verify("--state", state).returncode == 0
        changed = app.call("PUT", "/v1/collections/profile/subjects/una", json.dumps({"language": "es"}),
                           {"Content-Type": "application/json", "If-Match": answer.headers["ETag"]})
        assert changed.status == 200
        return disclose(app, "account", "una")

    assert holdfast.verify("--state", state).returncode == 0
    cluster = ("--to", "rados", "--namespace", "moved", "--user", "admin", "--conf", ceph.conf)
    served = run("store", "copy", "--from", holdfast.dir, *cluster, check=False)
    assert served.returncode == 3 and "storage.busy" in served.stderr
    holdfast.stop()

    there = copy_of(holdfast, *cluster)
    again = run("store", "copy", "--from", holdfast.dir, *cluster, check=False)
    assert again.returncode == 1 and "storage.copy.target" in again.stderr
    configure(holdfast, there.pop("configuration"))
    back = copy_of(holdfast, "--to", tmp_path / "back")
    del back["configuration"]
    assert back == there

    seen = is_as_before()
    holdfast.stop()
    configure(holdfast, copy_of(holdfast, "--to", holdfast.dir / "data-back")["configuration"])
    is_as_before()
    holdfast.stop()


def test_files_are_striped_and_outlast_a_failover_a_backup_and_copies(servers, ceph, tmp_path):
    del servers[2]
    leader, follower = servers.settle()
    leader.adopt(2, edit=with_media)
    stripe, film, resumed = 4 << 20, content(LARGE_BYTES), content(5 << 20, 1)
    there, here = Media(leader), Media(follower)

    def objects(namespace):
        return sorted(name for name in ceph.rados("-N", namespace, "ls").split() if name.startswith("file/"))

    here.upload("members.avatar", "una", film)
    link = here.link("members.avatar", "una")
    stripes = [f"file/{link['file']['id']}.{number}" for number in range(3)]
    assert objects(tmp_path.name) == stripes
    # Each segment grows by its nonce and tag, so an object ends a little before a multiple of 4 MiB of the file.
    for app, begin, end in ((there, stripe - 9000, stripe + 9000), (here, stripe - 9000, 2 * stripe + 9000), (here, LARGE_BYTES - 1, LARGE_BYTES)):
        part = app.browser.call("GET", link["path"], headers={"Range": f"bytes={begin}-{end - 1}"})
        assert (part.status, part.body == film[begin:end]) == (206, True)

    upload, offset = here.create_upload("clips.video", "erin", len(resumed), "1"), stripe - 5000
    assert here.send(upload, 0, resumed[:offset]).status == 204
    read_after_kill(leader, follower, "/v1/flows/watch/subjects/una")
    here = Media(follower)
    assert here.offset(upload) == offset and here.send(upload, offset, resumed[offset:]).status == 204
    assert here.browser.call("GET", link["path"]).body == film and here.download("clips.video", "erin", "1").body == resumed

    follower.cli("backup", tmp_path / "b", "--keys", tmp_path / "k", profile="oracle")
    servers.settle()
    with StalledDownload(leader, link["path"]) as download:  # through the new follower
        here.erase("una")
        assert download.read_to_end() < LARGE_BYTES
    follower.wait_for(lambda: not set(stripes) & set(objects(tmp_path.name)))
    assert len(objects(tmp_path.name)) == 2 and follower.verify().returncode == 0
    servers.stop()

    def serves(lines, *, has_una, is_restored=False):
        configure(follower, lines)
        app = Media(follower.start(adopt=False).settle() if is_restored else follower.start(adopt=False))
        assert app.download("clips.video", "erin", "1").body == resumed
        assert (app.download("members.avatar", "una", status=200 if has_una else 404).body == film) == has_una
        app.client.close()
        follower.stop()

    serves(copy_of(follower, "--to", follower.dir / "copied")["configuration"], has_una=False)
    for former in "data", "copied":  # A restore would repeat their erasure.
        shutil.rmtree(follower.dir / former)
    run("restore", tmp_path / "b", "--keys", tmp_path / "k", "--to", follower.dir / "data")
    serves(["data: data"], has_una=True, is_restored=True)
    assert len(stored_files(follower)) == 2
    serves(copy_of(follower, "--to", "rados", "--namespace", "files", "--user", "admin", "--conf", ceph.conf)["configuration"], has_una=True)
    assert len(objects("files")) == 5

    ceph.rados("-N", "files", "rm", stripes[1])
    assert run("repair", "--dir", follower.dir, check=False).stdout == f"missing or truncated: {link['file']['id']}\n"
    run("repair", "--dir", follower.dir, "--yes")
    assert "nothing was dropped" in run("repair", "--dir", follower.dir).stdout


@pytest.mark.full
def test_a_copy_that_was_killed_does_not_open_and_goes_on(tmp_path, ceph):
    holdfast = Holdfast(tmp_path).start()
    bring_in(holdfast.client("app-us"), "profile", [{"subject": f"s{n}", "language": "en"} for n in range(3000)])
    holdfast.stop()
    words = ("store", "copy", "--from", holdfast.dir, "--to", "rados", "--namespace", "killed-copy", "--user", "admin",
             "--conf", ceph.conf)
    with subprocess.Popen([BINARY, *words], stdout=subprocess.PIPE, text=True) as copying:
        assert "to be copied" in copying.stdout.readline()
        copying.kill()
    lines = ["data: data-rados", "store: rados",
             f"rados: {{pool: {POOL}, user: admin, conf: {ceph.conf}, namespace: killed-copy}}"]
    config = (holdfast.dir / "holdfast.yaml").read_text()
    configure(holdfast, lines)
    assert "storage.copy.unfinished" in refused(holdfast)
    (holdfast.dir / "holdfast.yaml").write_text(config)
    assert copy_of(holdfast, *words[4:])["configuration"] == lines
    configure(holdfast, lines)
    holdfast.start(adopt=False)
    assert disclose(holdfast.client("app-us"), "account", "s2999").status == 200
    assert holdfast.verify().returncode == 0
    holdfast.stop()


def test_without_the_library_the_message_names_the_package(tmp_path, ceph):
    alone = tmp_path / "bin/holdfast"
    alone.parent.mkdir()
    shutil.copy(BINARY, alone)
    free_ports = [word for option in ("--listen", "--evidence-listen") for word in (option, "127.0.0.1:0")]
    subprocess.run([alone, "init", tmp_path / "hf", "--party", "app", "--trust-domain", TRUST_DOMAIN, *free_ports], check=True, capture_output=True)
    with open(tmp_path / "hf/holdfast.yaml", "a") as config:
        config.write(f"store: rados\nrados: {{pool: {POOL}, conf: {ceph.conf}}}\n")
    done = subprocess.run([alone, "serve", "--dir", tmp_path / "hf"], capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "apt install holdfast-rados" in done.stderr


def test_a_mirror_continues_across_a_failover(tmp_path, ceph):
    with Postgres(SETTINGS) as postgres, Shop(postgres, use(Holdfast(tmp_path), ceph, "mirror", TAKEOVER)) as shop:
        servers = Servers(shop.server, 2)
        config = servers[1].dir / "holdfast.yaml"
        config.write_text(config.read_text().replace(shop.server.url.removeprefix("https://"), "127.0.0.1:0"))
        try:
            shop.server = servers.settle()[1]
            shop.start().settle()
            shop.erase(1)
            shop.sql("DELETE FROM users WHERE id = 2; UPDATE users SET about = 'during the failover'")
        finally:
            servers[0].kill()
        shop.settle()
        assert shop.users() == list(range(3, 11)) and (shop.read(2), shop.read(3)["users"]["about"]) == (404, "during the failover")
