"""Border, Report and Evidence show the figures of `holdfast report --json`, in any time zone, and describe tickets alike."""
import json
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import needs_browser  # noqa: E402
from findings_stage import run_in_browser  # noqa: E402
from holdfast import BINARY, Holdfast, disclose, run  # noqa: E402
from test_admin_pages import PUBLIC, STAFF, terms  # noqa: E402
from workload_api import JSON  # noqa: E402

DESK = """flows:
  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}},
         by: request, approved-by: trustee, for-at-most: 4h, subjects-at-most: 20}
"""


def ask_for_tickets(server):
    def ask(party, **wanted):
        return server.client(party).call("POST", "/v1/tickets", json.dumps(wanted), JSON).json()["ticket"]

    tickets = {"open": ask("bytedance", flow="desk", purpose="a lost login", subjects=5),
               "withdrawn": ask("bytedance", flow="desk", purpose="see https://desk.example/" + "case" * 30, subjects=1),
               "staff": ask("support-ie", flow="site", purpose="spam wave", engineer="employee 4711")}
    for name in ("open", "staff"):
        run("ticket", "approve", tickets[name], "--for", "90m", "--key", server.folder / "oracle.key", "--dir", server.dir)
    assert server.client("bytedance").call("DELETE", f"/v1/tickets/{tickets['withdrawn']}").status == 200
    return tickets


@needs_browser
def test_in_a_browser(tmp_path):
    server = Holdfast(tmp_path).start(adopt=False)
    try:
        server.adopt(edit=lambda text: terms(PUBLIC + STAFF)(text).replace("flows:\n", DESK, 1))
        run("key", "certificate", "--party", "support-ie", "--dir", server.dir)
        operator = server.client("bytedance")
        assert server.deposit(server.client("app-us"), "u-2").status < 300
        assert disclose(operator, "support", "u-2").status == 200
        assert server.client("app-us").call("GET", "/v1/subjects/u-2/export").status == 200
        assert disclose(operator, "account", "u-2").status == 403
        assert operator.call("GET", "/v1/subjects/u-2/export").status == 403
        assert operator.call("DELETE", "/v1/subjects/u-2").status == 403
        run_in_browser("counts.test.mjs", server, binary=str(BINARY), tickets=ask_for_tickets(server))
    finally:
        server.stop()
