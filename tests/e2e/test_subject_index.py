"""Exports from a log that is large enough for a stored run of the subject index."""
import re
import shutil

from holdfast import Holdfast, bring_in, disclose, run

RUN_ENTRIES = 65_536
OTHERS = [f"p{number}" for number in range(1000)]


def statistic(server, name):
    return int(re.search(rf'"subject_index_{name}"}} (\d+)', server.client("oracle").call("GET", "/metrics").body.decode())[1])


def releases(server, subject):
    answer = server.client("app-us").call("GET", f"/v1/subjects/{subject}/export")
    return sum(each["times"] for each in answer.json()["recipients"] if each["flow"] == "support")


def check(server, expected):
    """The export is complete before the index has caught up, and afterwards."""
    assert releases(server, "rare") == expected
    server.wait_for(lambda: statistic(server, "unindexed") <= 256)
    assert releases(server, "rare") == expected
    assert statistic(server, "repairs_waiting") == statistic(server, "repairs_done") == statistic(server, "failing") == 0


def test_an_export_is_complete_after_a_crash_a_restore_and_an_erasure(tmp_path):
    server = Holdfast(tmp_path, limit="1000000 subjects per day").start()
    try:
        bring_in(server.client("app-us"), "profile", [{"subject": subject, "language": "en"} for subject in ["rare", *OTHERS]])
        reader, rounds = server.client("bytedance"), 7
        for _ in range(rounds):
            assert disclose(reader, "support", "rare").status == 200
            lines = "".join(f'"{subject}"\n' for subject in OTHERS * 10)
            assert reader.call("POST", "/v1/flows/support/batch", lines, {"Content-Type": "application/x-ndjson"}).status == 200
        assert int(reader.call("GET", "/log/checkpoint").body.splitlines()[1]) > RUN_ENTRIES
        check(server, rounds)
        assert releases(server, "p1") == 10 * rounds

        server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
        assert disclose(reader, "support", "rare").status == 200
        server.kill()
        check(server.start(), rounds + 1)

        server.stop()
        shutil.rmtree(server.dir / "data")
        run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", server.dir / "data")
        check(server.start(), rounds)

        app = server.client("app-us")
        assert app.call("DELETE", "/v1/subjects/rare").status == 200
        assert server.deposit(app, "rare").status < 300
        check(server, 0)
    finally:
        server.stop()
