"""The rollback check and the handover with two servers on a real Ceph cluster."""
import pytest
from custody.people import LIMIT, add_people, audit, observe, outcome, use_rights_and_limits, with_everything
from custody.rig import Incumbent
from custody.snapshot_routes import with_snapshots
from holdfast import HANG_SECONDS, Client, run
from social import App
from test_handover import assert_moved, hand_over_under_load, has_keys
from test_rados import TAKEOVER, Servers, ceph, configure, copy_of, read_after_kill, use  # noqa: F401
from test_rados import pytestmark as needs_rados
from workload_api import SNAPSHOTS, Gateway, approve

pytestmark = [needs_rados, pytest.mark.full]


@pytest.fixture
def on_ceph(ceph, tmp_path):  # noqa: F811
    """Moves a server's store into the test's own namespace."""
    return lambda server: use(server, ceph, tmp_path.name, TAKEOVER)


@pytest.fixture
def pair(on_ceph, tmp_path):
    """The leader and a follower."""
    with Incumbent(tmp_path, ["notary"], with_everything, limit=LIMIT) as first:
        servers = Servers(add_people(on_ceph(first).start()), 2)
        first.others.append(servers)
        yield servers.settle()


def test_a_failover_does_not_wait_for_witnesses(pair):
    leader, follower = pair
    leader.witnesses[0].stop()
    read_after_kill(leader, follower, "/v1/flows/account/subjects/ana")
    assert outcome(follower, "ana", "support", "bytedance") == "witness.away" and "witness.waiting" not in follower.events()


def test_a_cluster_that_is_behind_its_witness_does_not_serve_after_a_failover(pair, tmp_path):
    first, second = pair
    (witness,) = first.witnesses
    second.stop()
    first.stop()
    newer = first.moved(tmp_path / "newer")
    first.others.append(newer)
    configure(newer, copy_of(first, "--to", newer.dir / "data")["configuration"])
    App(newer.start()).erase("erased")
    newer.stop()
    witness.stop()
    (second.folder / "server.log").write_text("")
    first.launch().wait_for(lambda: "witness.waiting" in first.events())
    second.launch().wait_for(lambda: "cluster.following" in second.events())
    first.kill()
    second.wait_for(lambda: "witness.waiting" in second.events())
    witness.start()
    assert second.process.wait(HANG_SECONDS) != 0 and "evidence.rollback" in second.events()


def test_a_handover_to_ceph(old, on_ceph):
    before, new = observe(use_rights_and_limits(old)), on_ceph(old.successor())
    new.sign()
    hand_over_under_load(old, new)
    config = new.dir / "holdfast.yaml"
    config.write_text(config.read_text().replace(new.address.removeprefix("https://"), "127.0.0.1:0"))
    servers = Servers(new, 2)
    old.others.append(servers)
    leader, follower = servers.settle()
    read_after_kill(leader, follower, "/v1/flows/account/subjects/ana")
    assert observe(follower) == before and audit(follower).returncode == 0


def test_a_handover_from_ceph(pair):
    leader, follower = pair
    before, new = observe(use_rights_and_limits(leader)), leader.successor()
    run("escrow", "check", follower.fetch())
    new.sign()
    hand_over_under_load(follower, new)
    assert observe(new) == before and audit(new).returncode == 0
    for server in pair:
        assert_moved(server, new)
    new.take_over("--confirm")
    for server in pair:
        server.wait_for(lambda: not any(has_keys(server)))
        server.stop()
        assert_moved(server.start(), new)


def test_a_workloads_snapshot_outlasts_a_failover_and_ends_with_its_term(on_ceph, tmp_path):
    with Incumbent(tmp_path, edit=with_snapshots) as first:
        servers = Servers(on_ceph(first).start(), 2)
        first.others.append(servers)
        gateway = Gateway(first)
        gateway.start(approve(first))
        leader, follower = servers.settle()
        leader.deposit(leader.client("app-us"), "ana")
        snapshot, signed = gateway.save(b"rows"), first.signed(2, edit=lambda text: text.replace(SNAPSHOTS, "    snapshots: none\n"))
        gateway.client = Client(follower.url, first.context(gateway.profile))
        assert gateway.read_snapshot(gateway.save(b"rows", b" and more")).body == b"rows and more"
        read_after_kill(leader, follower, "/v1/flows/account/subjects/ana")
        assert gateway.read_snapshot(snapshot).body == b"rows"
        follower.cli("agreement", "adopt", signed, "--yes", profile="oracle")
        follower.wait_for(lambda: gateway.read_snapshot(snapshot).status == 404)
