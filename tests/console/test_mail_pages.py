"""The form for a mailed code, and what the other pages say about such codes."""
import concurrent.futures
import json
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import CHROMIUM, needs_browser  # noqa: E402
from mailed_codes import serving, set_address  # noqa: E402
from test_data_model import node  # noqa: E402


@needs_browser
def test_a_person_signs_in_on_a_phone_in_both_languages(tmp_path):
    with serving(tmp_path) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        for language in ("en", "fr"):
            set_address(server.client("app-us"), language, f"{language}@example.org")
        given = {"chromium": CHROMIUM, "url": server.url, "console": server.ready["console_url"], "dir": str(server.dir),
                 "dist": str(ROOT / "console/dist"), "inbox": str(tmp_path)}
        pages = pool.submit(node, "--test", "--test-reporter=spec", ROOT / "tests/console/mail.test.mjs", CONSOLE_TEST=json.dumps(given))
        while concurrent.futures.wait([pages], 0.1).not_done:
            if server.mailbox.taken < len(server.mailbox.mails):
                mail = server.mailbox.next()
                (tmp_path / "mail").write_text(mail.text)
                (tmp_path / "mail").replace(tmp_path / mail.recipients[0])
        pages.result()
        program = json.loads(server.report("--json"))
        console = json.loads(node(ROOT / "tests/console/report.mjs", f"{server.evidence_url}/", "0", "4102444800000"))
        assert program["disclosures"][0]["channel"] == "sign-in-mail" and console["forged"] == []
        for part in ("disclosures", "recipients", "countries"):
            assert console[part] == program[part], part
