"""My data shows the right person and the present state, also when links, sessions and the server fail."""
import json
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import needs_browser  # noqa: E402
from findings_stage import run_in_browser  # noqa: E402
from holdfast import Holdfast, disclose, run  # noqa: E402
from test_admin_pages import PUBLIC, STAFF, is_settled, report_rights, terms  # noqa: E402
from workload_api import JSON  # noqa: E402

NOTE = "First line\nsecond 👩‍👩‍👧 line"


def edit(text):
    last = "      id-number: {type: text, category: user.government_id}\n"
    text = text.replace(last, last + "".join(f"      {name}: {{type: text, category: user.content}}\n" for name in ("note", "caption")))
    text = terms(PUBLIC + STAFF)(text).replace("support-ie: {", "support-ie: {legal-name: Example Support Ltd, ", 1)
    return text.replace("  bytedance: {", "  bytedance: {legal-name: Example Video Ltd, contact: privacy@video.example, ", 1)


@needs_browser
def test_in_a_browser(tmp_path):
    server = Holdfast(tmp_path).start(adopt=False)
    try:
        server.adopt(edit=edit)
        for name in ("Ana", "Ben", "Cleo", "Dan", "Eve"):
            assert server.deposit(server.client("app-us"), name.lower(), name=name, note=NOTE, caption="2027-02-31").status < 300
            assert disclose(server.client("bytedance"), "support", name.lower()).status == 200
        run("key", "certificate", "--party", "support-ie", "--dir", server.dir)
        report_rights(server, ["7"], is_settled)
        wanted = json.dumps({"flow": "site", "purpose": "a wave of spam", "engineer": "employee 4711"})
        approved, _ = (server.client("support-ie").call("POST", "/v1/tickets", wanted, JSON).json()["ticket"] for _ in range(2))
        run("ticket", "approve", approved, "--key", server.folder / "oracle.key", "--dir", server.dir)
        run_in_browser("own-session.test.mjs", server, note=NOTE, pid=server.process.pid)
    finally:
        server.stop()
