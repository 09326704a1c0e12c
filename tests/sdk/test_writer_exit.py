"""A script that ends without `flush` still reports the writes that failed."""
import contextlib
import subprocess
import sys

import pytest
from drivers import HANG_SECONDS, client_environment
from mocks import Scripted

PYTHON = """import atexit, contextlib, gc, multiprocessing, os, sys
from holdfast import Holdfast, HoldfastError, Write
hf = Holdfast()
writer = hf.writer()
def good(): writer.write("unflushed", Write("put", "profile", fields={"name": "Ada"}))
def bad(): writer.write("unflushed", Write("remove", "views", "none"))
def handle():
    with contextlib.suppress(HoldfastError): writer.flush()
"""
TYPESCRIPT = """import { Holdfast } from "holdfast";
const hf = new Holdfast();
let writer = hf.writer();
const good = () => writer.write("unflushed", { op: "put", collection: "profile", fields: { name: "Ada" } });
const bad = () => writer.write("unflushed", { op: "remove", collection: "views", key: "none" });
const handle = () => writer.flush().catch(() => {});
"""
COMMANDS = {"python": ([sys.executable, "-W", "ignore::DeprecationWarning", "-c"], PYTHON),
            "typescript": (["node", "--input-type=module", "-e"], TYPESCRIPT)}
REJECTED = "1 rejected (vault.record.unknown)"


def check(installed, server, language, script, report, status, **settings):
    command, prelude = COMMANDS[language]
    environment = client_environment(installed, HOLDFAST_DIR=str(server.dir), HOLDFAST_PARTY="app-us", **settings)
    done = subprocess.run([*command, prelude + script], cwd=installed, env=environment, capture_output=True, text=True, timeout=HANG_SECONDS)
    assert [line.partition(". ")[0] for line in done.stderr.splitlines()] == ([f"holdfast: writes were not flushed: {report}"] if report else [])
    assert done.returncode == status


@pytest.mark.parametrize("language, script, report, status", [
    ("python", "good()", None, 0),
    ("python", "good(); bad(); bad()", "2 rejected (vault.record.unknown)", 1),
    ("python", "good(); bad(); handle(); bad(); sys.exit(0)", REJECTED, 1),
    ("python", "atexit.register(handle); bad()", None, 0),
    ("python", "writer = hf.writer(print); bad()", None, 0),
    ("python", "writer = hf.writer(lambda _: 1 / 0); good()", "1 unconfirmed (ZeroDivisionError)", 1),
    ("python", "good(); bad()\nwhile writer.unconfirmed: os.sched_yield()\ndel writer; gc.collect()", REJECTED, 1),
    ("python", "good(); bad()\nwhile writer.unconfirmed: os.sched_yield()\nif os.fork(): os.wait()", REJECTED, 1),
    ("python", "multiprocessing.get_context('fork').Process(target=lambda: (good(), bad())).start()", REJECTED, 0),
    ("typescript", "good()", None, 0),
    ("typescript", "good(); bad(); bad()", "2 rejected (vault.record.unknown)", 1),
    ("typescript", "good(); bad(); await handle(); bad(); process.exitCode = 3", REJECTED, 3),
    ("typescript", "writer = hf.writer({ onOutcome() {} }); bad()", None, 0),
    ("typescript", "await good(); process.exit(0)", "1 unconfirmed (the process exited first)", 1),
])
def test_only_errors_that_the_script_has_not_seen_are_reported(installed, server, language, script, report, status):
    check(installed, server, language, script, report, status)


@pytest.mark.parametrize("language", ["python", "typescript"])
def test_a_failed_batch_is_reported_unless_a_call_raised_its_error(installed, server, language):
    with contextlib.closing(Scripted(server.dir)) as mock:
        mock.answers = [(500, {"Content-Type": "application/problem+json"}, {"status": 500, "code": "internal", "detail": "broken"})] * 2
        check(installed, server, language, "good()", "1 unconfirmed (internal)", 1, HOLDFAST_SERVER=mock.url)
        check(installed, server, language, "good(); handle()", None, 0, HOLDFAST_SERVER=mock.url)
