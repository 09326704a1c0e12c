"""Recipients are told of erasures, and acknowledge them on record."""
import json

import pytest

from holdfast import Holdfast, disclose, run


def with_notices(text):
    return text.replace("  support:\n", "  support:\n    erase-within: 14d\n", 1) + "  suspend: {signed-by: overseer}\n"


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path).start(adopt=False)
    it.adopt(edit=with_notices)
    it.adopted = True
    for subject in ("ana", "ben", "eve"):
        it.deposit(it.client("app-us"), subject)
    yield it
    it.stop()


def waiting(one, party="bytedance"):
    return json.loads(one.cli("notices", "list", "--json", profile=party).stdout)["notices"]


def test_a_recipient_is_told_of_those_whom_it_received(one):
    ana = disclose(one.client("bytedance"), "support", "ana").headers["Holdfast-Pseudonym"]
    ben = json.loads(one.cli("get", "support", "ben", "--json", profile="bytedance").stdout)["pseudonym"]
    batch = one.client("bytedance").call("POST", "/v1/flows/support/batch", '{"subject":"ben"}\n', {"Content-Type": "application/x-ndjson"})
    assert batch.lines()[0]["pseudonym"] == ben
    assert "Holdfast-Pseudonym" not in disclose(one.client("app-us"), "account", "eve").headers
    for subject in ("ana", "eve", "ben"):
        one.cli("erase", subject, "--yes")
    one.kill()
    one.start()
    run("suspend", "bytedance", "--key", one.folder / "treasury.key", "--server", one.evidence_url)  # it still has its copies

    first, second = waiting(one)
    assert [first["pseudonym"], second["pseudonym"]] == [ana, ben] and waiting(one, "app-us") == []
    (one.folder / "proof").write_text(first["proof"])
    (one.folder / "entry").write_text(first["entry"])
    proven = run("log", "check-receipt", one.folder / "proof", "--entry", one.folder / "entry", "--log-key", one.dir / "keys/log.vkey", "--json")
    assert json.loads(proven.stdout)["entry"]["subject"] == ana
    backlog = [{"party": "bytedance", "waiting": 2, "overdue": 0, "due": first["due"]}]
    assert one.client("treasury").call("GET", "/v1/status").json()["notices"] == backlog
    assert json.loads(one.verify("--json").stdout)["notices"] == json.loads(one.report("--json"))["notices"] == backlog
    assert "have not acknowledged" in one.report()
    assert f"holdfast notices acknowledge {second['notice']} --as bytedance" in one.cli("notices", "list", profile="bytedance").stdout

    def acknowledge(notice, party="bytedance"):
        return one.client(party).call("POST", f"/v1/notices/{notice}/acknowledgement")

    assert acknowledge(second["notice"] + 1000).code == "notice.unknown", "nothing is acknowledged unseen"
    assert acknowledge(first["notice"], "oracle").json() == {"acknowledged": 0}
    assert [acknowledge(first["notice"]).json()["acknowledged"] for _ in range(2)] == [1, 0]
    assert "1 notice acknowledged" in one.cli("notices", "acknowledge", f"0{second['notice']}", profile="bytedance").stdout
    checked = json.loads(one.verify("--json").stdout)
    assert (checked["findings"], checked["notices"], checked["entries"]["notices.acknowledged"]) == ([], [], 2)


def test_dropping_the_term_loosens(one):
    (one.folder / "next.yaml").write_text(one.agreement(2, lambda text: with_notices(text).replace("    erase-within: 14d\n", "")))
    compared = run("agreement", "diff", one.folder / "agreement-1.signed", one.folder / "next.yaml", check=False)
    assert compared.returncode == 1 and "is not notified of erasures; before: erases its copies within 14 days" in compared.stdout
