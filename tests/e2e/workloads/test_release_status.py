"""`release-status`: the operator's one word for each release under runc."""
from holdfast import run
from test_workload_api import Site
from workload_api import SECTION, Gateway, approve, container, with_workload


def granted(text):
    return with_workload(text, SECTION + "    release-status: operator\n")


def test_the_word_needs_the_term_covers_all_machines_and_never_changes(tmp_path, request):
    def word(party="bytedance"):
        response = site.client(party).call("GET", "/v1/workloads/site/rollout")
        return response.json()["status"] if response.status == 200 else response.status

    def report(gateway, outcome):
        return gateway.policy(outcome=outcome).status

    def answer(edit):
        (tmp_path / "asked.yaml").write_text(site.agreement(2, edit))
        return run("agreement", "ask", "can bytedance learn user.content.private?", tmp_path / "asked.yaml", check=False).stdout

    site = Site(tmp_path)
    request.addfinalizer(site.stop)
    release, one, two = approve(site), Gateway(site, "one"), Gateway(site, "two")
    assert word() == 404
    assert "status words" in " ".join(answer(granted).split()) and "status words" not in " ".join(answer(with_workload).split())
    site.adopt(2, edit=granted)
    assert one.start(release).status == two.start(release).status == 201
    assert (report(one, "ana"), report(one, "ready"), word(), word("mailer")) == (400, 200, "pending", 403)
    assert b"prepared" not in site.client("mailer").call("GET", "/v1/workloads").body
    assert report(two, "failed") == 200
    site.stop()
    site.start()
    one.reconnect()
    assert report(one, "ready") == 200
    assert "rollout      failed" in site.cli("workload", "list", profile="bytedance").stdout
    second = approve(site, 2, containers=[container("other")])
    assert word() == "pending"
    assert (one.start(second).status, report(one, "ready"), word()) == (201, 200, "ready")
    run("suspend", "bytedance", "--key", tmp_path / "oracle.key", "--dir", site.dir)
    assert word() == 403
