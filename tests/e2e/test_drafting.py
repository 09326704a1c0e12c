"""`holdfast agreement new`: the draft is valid, the commands that it prints work, and no value appears in either."""
import json
import os
import pty
import subprocess

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT, run
from postgres import CHINOOK, MISSING, PASSWORD, Postgres
from test_dev import Dev

SCHEMAS = ROOT / "tests/e2e/schemas"
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "PG"))}
ENVIRONMENT["PATH"] = f"{BINARY.parent}:{os.environ['PATH']}"
PARTIES = ("--operator", "acme", "--trustee", "keeper", "--overseer", "dpo")
PEOPLE = "id,name,email\n1,Canary,canary@example.org\n"


def holdfast(folder, *words, **options):
    return run(*words, cwd=folder, env=ENVIRONMENT | {"XDG_CONFIG_HOME": str(folder)}, stdin=subprocess.DEVNULL, **options)


class Draft:
    """A draft, served by `holdfast dev` inside a `with` statement. All test values contain the word canary."""

    def __init__(self, folder, *words):
        self.folder, self.dev = folder, None
        done = holdfast(folder, "agreement", "new", *words, "--country", "DE", "--json")
        self.report, self.text = json.loads(done.stdout), (folder / "agreement.yaml").read_text()
        shown = (done.stdout + done.stderr + self.text).lower()
        assert "canary" not in shown and PASSWORD.lower() not in shown
        self.collections = {each["name"]: each for each in self.report["collections"]}
        self.unsure, self.left_out = ({each["where"]: each["reason"] for each in self.report[part]} for part in ("unsure", "left_out"))

    def field(self, name):
        collection, field = name.split(".")
        found = self.collections[collection]["fields"][field]
        return found["type"], found["category"]

    def __enter__(self):
        self.dev = Dev(self.folder, "agreement.yaml", "--keep", "trial")
        try:
            self.dev.told()
            self.imported = [self.shell(line + " --json") for line in self.report["imports"]]
        except BaseException:
            self.dev.end()
            raise
        return self

    def __exit__(self, *_):
        self.dev.end()

    def shell(self, line, code=0):
        done = subprocess.run(line, shell=True, cwd=self.folder, capture_output=True, text=True, timeout=HANG_SECONDS, stdin=subprocess.DEVNULL,
                              env=ENVIRONMENT | {"HOLDFAST_DIR": "trial", "PGPASSWORD": PASSWORD, "XDG_STATE_HOME": str(self.folder / "state")})
        assert done.returncode == code, f"{line}\n{done.stdout}{done.stderr}"
        return done.stdout

    def read(self, subject):
        return json.loads(self.shell(self.report["read"].replace("SUBJECT", subject)))

    def export(self, subject):
        return self.shell(f"holdfast export {subject} --as app")


@pytest.fixture(scope="module")
def postgres():
    if MISSING:
        pytest.skip(MISSING)
    with Postgres() as server:
        yield server


def of_schema(postgres, folder, name, *words):
    return Draft(folder, postgres.url(postgres.create((SCHEMAS / f"{name}.sql").read_text())), *words)
