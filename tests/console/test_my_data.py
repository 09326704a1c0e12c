"""Display names, and My data for an app with many collections and with statistics."""
import json
import pathlib
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast, bring_in, disclose, run  # noqa: E402
from test_data_model import MARKUP, node  # noqa: E402

TABLES = [f"table-{number}" for number in range(20)]
AGGREGATE = "aggregate: {from: views, by: [], measure: {views: count}, privacy: {epsilon: 1, delta: 1e-9, per: week, contributions: 1}}"
FLOWS = f"""
flows:
  campaigns: {{to: bytedance, use: analytics.reporting.campaign_insights, {AGGREGATE}}}
  study: {{to: bytedance, use: analytics.reporting.content_performance, basis: consent, {AGGREGATE}}}
"""
COLLECTIONS = """
collections:
  prefs:
    from: [app-us]
    keep: 1y
    fields:
      p_2_p_enabled: {type: boolean, category: user.account.settings}
      avatar_url: {type: text, category: user.account}
      geo: {type: text, category: user.location.precise}
      hue: {type: text, category: user.account}
      clip: {type: file, category: user.content}
""" + "".join(f"  {name}: {{from: [app-us], keep: 1y, fields: {{note: {{type: text, category: user.content}}}}}}\n" for name in TABLES)


def unnamed(text):
    return text.replace("\ncollections:\n", COLLECTIONS).replace("\nflows:\n", FLOWS)


def named(text):
    text = unnamed(text).replace("  prefs:\n", "  prefs:\n    display-name: {fr: Vos réglages, en: Your settings}\n")
    return text.replace("geo: {", f"geo: {{display-name: '{MARKUP}', ").replace("hue: {", "hue: {display-name: {de: Farbe}, ")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """The records are older than their display names."""
    holdfast = Holdfast(tmp_path_factory.mktemp("my-data")).start(adopt=False)
    try:
        holdfast.adopt(edit=unnamed)
        app = holdfast.client("app-us")
        for subject in ("u-1", "u-2"):
            assert holdfast.deposit(app, subject).status < 300
        bring_in(app, "prefs", [{"subject": "u-1", "p_2_p_enabled": True, "avatar_url": "x" * 300, "geo": "48.1,11.5", "hue": "teal"}])
        bring_in(app, "prefs", [{"subject": "u-2", "hue": "red", "clip:missing": f"queued {MARKUP}"}])
        for name in TABLES:
            bring_in(app, name, [{"subject": "u-1", "note": f"A note in {name}."}])
        assert disclose(holdfast.client("bytedance"), "support", "u-1").status == disclose(app, "account", "u-1").status == 200
        bring_in(app, "views", [{"subject": "large", "event": str(n), "video": "A long title. " * 1400 + "End"} for n in range(300)])
        holdfast.adopt(2, edit=named)
        yield holdfast
    finally:
        holdfast.stop()


def test_signers_see_each_display_name_beside_the_declared_name(server):
    before, after = (server.folder / f"agreement-{version}.signed" for version in (1, 2))
    changes = json.loads(run("agreement", "diff", before, after, "--json", check=False).stdout)["changes"]
    assert sorted((one["kind"], one["text"]) for one in changes) == [
        ("alters", 'the display name of \'prefs\' is "Vos réglages" (fr), "Your settings" (en); before: none'),
        ("alters", f'the display name of prefs.geo is "{MARKUP}"; before: none'),
        ("alters", 'the display name of prefs.hue is "Farbe" (de); before: none')]
    assert f'geo is shown to people as "{MARKUP}"' in run("agreement", "show", after).stdout
    page = run("agreement", "show", after, "--html").stdout
    assert "geo is shown to people as" in page and "<img" not in page


@needs_browser
def test_in_a_browser(server):
    given = {"chromium": CHROMIUM, "url": server.url, "console": server.ready["console_url"], "dir": str(server.dir),
             "dist": str(ROOT / "console/dist"), "markup": MARKUP}
    node("--test", "--test-reporter=spec", ROOT / "tests/console/my-data-summary.test.mjs", CONSOLE_TEST=json.dumps(given))
