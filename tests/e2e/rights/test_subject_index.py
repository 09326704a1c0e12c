"""Exports from a log that is large enough for a stored run of the subject index."""
import re
import shutil
import sys

import pytest

from holdfast import BINARY, RECREATE, ROOT, Holdfast, bring_in, disclose, run

sys.path.insert(0, str(ROOT / "tests/rados"))
from cluster import Cluster  # noqa: E402
from servers import Servers, use  # noqa: E402

RUN_ENTRIES, ROUNDS = 65_536, 7
OTHERS = [f"p{number}" for number in range(1000)]


def statistic(server, name):
    return int(re.search(rf'"subject_index_{name}"}} (\d+)', server.client("oracle").call("GET", "/metrics").body.decode())[1])


def releases(server, subject):
    answer = server.client("app-us").call("GET", f"/v1/subjects/{subject}/export")
    return sum(each["times"] for each in answer.json()["recipients"] if each["flow"] == "support")


def fill(server):
    """Releases the subject "rare" once in each round, among many others."""
    bring_in(server.client("app-us"), "profile", [{"subject": subject, "language": "en"} for subject in ["rare", *OTHERS]])
    reader = server.client("bytedance")
    for _ in range(ROUNDS):
        assert disclose(reader, "support", "rare").status == 200
        lines = "".join(f'"{subject}"\n' for subject in OTHERS * 10)
        assert reader.call("POST", "/v1/flows/support/batch", lines, {"Content-Type": "application/x-ndjson"}).status == 200
    assert int(reader.call("GET", "/log/checkpoint").body.splitlines()[1]) > RUN_ENTRIES


def check(server, expected):
    """The export is complete before the index has caught up, and afterwards."""
    assert releases(server, "rare") == expected
    server.wait_for(lambda: statistic(server, "unindexed") <= 256)
    assert releases(server, "rare") == expected
    assert statistic(server, "repairs_waiting") == statistic(server, "repairs_done") == statistic(server, "failing") == 0


def test_an_export_is_complete_after_a_crash_a_restore_and_an_erasure(tmp_path):
    server = Holdfast(tmp_path, limit="1000000 subjects per day").start()
    try:
        fill(server)
        check(server, ROUNDS)
        assert releases(server, "p1") == 10 * ROUNDS

        server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
        assert disclose(server.client("bytedance"), "support", "rare").status == 200
        server.kill()
        check(server.start(), ROUNDS + 1)

        server.stop()
        shutil.rmtree(server.dir / "data")
        run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", server.dir / "data")
        check(server.start().settle(), ROUNDS)

        app = server.client("app-us")
        assert app.call("DELETE", "/v1/subjects/rare").status == 200
        assert server.deposit(app, "rare", RECREATE).status < 300
        check(server, 0)
    finally:
        server.stop()


@pytest.fixture
def ceph():
    cluster = Cluster()
    yield cluster
    cluster.stop()


@pytest.mark.full
@pytest.mark.skipif(not (BINARY.parent / "libholdfast-rados.so").exists(), reason="built without librados-dev")
def test_a_new_leader_on_ceph_uses_the_stored_index_and_rebuilds_lost_parts(tmp_path, ceph):
    servers = Servers(use(Holdfast(tmp_path, limit="1000000 subjects per day"), ceph, "indexed", takeover="6s").start(), 2)
    try:
        leader, follower = servers.settle()
        fill(leader)
        check(leader, ROUNDS)
        leader.kill()
        follower.wait_for(lambda: follower.client("oracle").call("GET", "/readyz").status == 200)
        check(follower, ROUNDS)

        ceph.rados("-N", "indexed", "rm", *(f"blob/subject-index/0/0/0-{part}" for part in range(16)))
        assert releases(follower, "rare") == ROUNDS
        follower.wait_for(lambda: statistic(follower, "repairs_done") == 1)
        assert releases(follower, "p1") == 10 * ROUNDS
        assert statistic(follower, "repairs_waiting") == 0 and statistic(follower, "repairs_done") == 1
    finally:
        servers.stop()
