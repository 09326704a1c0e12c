"""The parties learn when a workload has no snapshot, or is about to lose all of them."""
from custody.rig import Incumbent, error_code
from custody.snapshot_routes import with_snapshots
from holdfast import run
from workload_api import Gateway, approve


def test_a_rehearsal_needs_a_snapshot_and_renaming_warns(tmp_path):
    with Incumbent(tmp_path, edit=with_snapshots) as server:
        gateway, order = Gateway(server.start()), server.allow_rehearsal()

        def rehearse():
            return run(*server.rehearsal_words(server.fetch(), order, tmp_path), check=False)

        assert rehearse().returncode == 0  # The workload has no data yet.
        gateway.start(approve(server))
        gateway.save(b"rows", result="failed")
        assert error_code(rehearse()) == "escrow.rehearsal.snapshot" and server.status()["rehearsal"]["result"] == "failed"
        gateway.save(b"rows")
        assert rehearse().returncode == 0
        gateway.client.close()

        before, warning = server.in_force, "renaming or removing workload 'site' destroys all its snapshots"
        assert warning in server.adopt(2, edit=lambda text: text.replace("\n  site:", "\n  shop:")).stderr
        assert warning in run("agreement", "diff", before, server.in_force, check=False).stdout
