"""The parties learn when a workload has no snapshot, or is about to lose all of them."""
import shutil

from custody.people import audit, export_log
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
        assert "destroys all snapshots" in server.adopt(2, "--yes", edit=lambda text: text.replace("\n  site:", "\n  shop:")).stdout
        assert warning in run("agreement", "diff", before, server.in_force, check=False).stdout


def test_a_snapshot_that_only_a_newer_log_has_is_shown_as_lost(tmp_path):
    with Incumbent(tmp_path, edit=with_snapshots) as server:
        gateway = Gateway(server.start())
        gateway.start(approve(server))

        def restore_with_log(name):
            copy = export_log(server, tmp_path / "copy")
            server.stop()
            shutil.rmtree(server.dir / "data")
            run("restore", tmp_path / name, "--keys", tmp_path / f"{name}-keys", "--to", server.dir / "data")
            run("store", "mark-restored", "--log", copy, "--dir", server.dir)
            return server.start().status()["snapshots"][0]

        for name in ("older", "newer"):
            last = gateway.save(name.encode())
            server.cli("backup", tmp_path / name, "--keys", tmp_path / f"{name}-keys", profile="oracle")
        gateway.client.close()
        assert not restore_with_log("newer").keys() & {"lost", "in-doubt"} and "snapshot.lost" not in str(server.status()["attention"])
        assert restore_with_log("older").items() >= {"snapshot": last, "lost": True}.items()
        [lost] = [each for each in server.status()["attention"] if each["kind"] == "snapshot.lost"]
        assert (lost["severity"], lost["values"]["snapshot"]) == ("critical", str(last))
        assert f"snapshot {last} was saved" in (said := audit(server, source=server.url + "/log").stdout) and "but may be lost" in said
        [line] = [each for each in run("doctor", "--dir", server.dir, check=False).stdout.splitlines() if "is LOST" in each]
        assert line.split()[0].lower() == "warn"
