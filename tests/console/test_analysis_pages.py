"""The pages show the program's analysis: they agree with `agreement ask` on generated agreements, and with what the server releases."""
import datetime
import json
import os
import pathlib
import random
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast, run  # noqa: E402

#: In ascending order of what they reveal.
FORMS = {"birthdate": ["year", "month", "clear"], "zip": ["token", "first 3", "first 4", "clear"], "occupation": ["token", "first 2", "clear"]}
CATEGORIES = {"birthdate": "user.demographic.date_of_birth", "zip": "user.contact.address.postal_code", "occupation": "user.job_title"}
USES = ["analytics", "essential.service", "functional", "personalize"]
SECURITY = "  guard: {to: app-us, use: essential.service.security, basis: legal obligation, gives: {profile: {language: clear}}}\n"
OWN = "  own: {to: subject via app-us, use: essential.service, gives: {profile: {language: clear}}}\n"


def generated_flows(seed):
    chance = random.Random(seed)
    flows = []
    for number in range(chance.randint(2, 5)):
        gives = ", ".join(f"{field}: {chance.choice(FORMS[field])}" for field in chance.sample(sorted(FORMS), chance.randint(1, 2)))
        until = chance.choice(["", "", ", until: 2020-01-31", ", until: 2099-01-31"])
        flows.append(f"  f{number}: {{to: bytedance, use: {chance.choice(USES)}, gives: {{profile: {{{gives}}}}}{until}}}\n")
    return "".join(flows)


def most_revealing(file):
    """By category, as `ask` has it for today."""
    today = datetime.datetime.now(datetime.UTC).date()
    answer = json.loads(run("agreement", "ask", f"what can bytedance learn on {today}", file, "--json").stdout)
    carried = [one for way in answer["ways"] for one in way["carries"]]
    forms = {field: [one["form"] for one in carried if one["name"] == f"profile.{field}"] for field in FORMS}
    return {CATEGORIES[field]: max(found, key=FORMS[field].index) for field, found in forms.items() if found}


@needs_browser
def test_the_analysis_in_a_browser(tmp_path):
    holdfast = Holdfast(tmp_path).start()
    try:
        month = "  m: {to: bytedance, use: personalize, gives: {profile: {birthdate: month}}}\n"
        year = "  y: {to: bytedance, use: analytics, gives: {profile: {birthdate: year}}}\n"
        expected = {}
        for version, flows in enumerate([month, month + year, *map(generated_flows, range(5))], start=2):
            holdfast.adopt(version, edit=lambda text, flows=flows: text.replace("flows:\n", "flows:\n" + flows + SECURITY + OWN, 1))
            expected[version] = most_revealing(tmp_path / f"agreement-{version}.yaml")
        assert holdfast.deposit(holdfast.client("app-us"), "u-1").status < 300
        run("log", "export", tmp_path / "copy", "--dir", holdfast.dir)
        saved = json.loads(run("console", "--save", tmp_path / "with.html", "--log", tmp_path / "copy", "--json").stdout)
        assert saved["versions_analysed"] == len(expected) + 1
        assert "--log" in run("console", "--save", tmp_path / "without.html").stdout
        given = {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir),
                 "dist": str(ROOT / "console/dist"), "folder": str(tmp_path), "expected": expected}
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/analysis.test.mjs"], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
    finally:
        holdfast.stop()
