"""Reads with both keys in a token that takes 5 ms for each call, beside reads with the keys in files."""
from __future__ import annotations

import contextlib
import importlib
import os
import threading
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from machine import scaled
from ours import READER, TRUSTEE

if TYPE_CHECKING:
    from bench import Bench

# Of the end-to-end tests, which have no types.
softhsm: Any = importlib.import_module("softhsm")

NEEDS = ()
CACHED_PEOPLE = 1000
PEOPLE = scaled(100_000, "HSM_PEOPLE")
DELAY_MS, CHECKPOINT_SECONDS = 5, 0.1


@contextlib.contextmanager
def asking_for_checkpoints(server: Any) -> Iterator[None]:
    """An auditor's polling keeps the token busy, which reads alone would not."""
    done, statuses = threading.Event(), set()

    def ask() -> None:
        with contextlib.closing(server.client(READER)) as client:
            statuses.add(client.call("GET", "/log/checkpoint").status)
            while not done.wait(CHECKPOINT_SECONDS):
                statuses.add(client.call("GET", "/log/checkpoint").status)

    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    if statuses != {200}:
        raise SystemExit(f"bench: checkpoints were answered with {statuses}")


def rates(bench: Bench, server: Any) -> tuple[float, float]:
    """A restart empties the key cache, and then each person is read once. Returns that rate, and the one for cached people."""
    server.restart()
    path, spread = server.reads_of()
    with asking_for_checkpoints(server):
        cold = server.load(server.holdfast.url, path, bench.connections, *spread, "--requests", str(PEOPLE), profile=READER)
        warm = server.reads(bench.connections, bench.seconds, subjects=min(PEOPLE, CACHED_PEOPLE))
    return cold["rps"], warm["rps"]


def measure(bench: Bench) -> None:
    hsm = softhsm.SoftHsm(bench.folder / "softhsm")
    hsm.add_token()
    os.environ.update(hsm.environment)
    in_token, in_files = bench.another("keys-in-token", PEOPLE), bench.another("keys-in-files", PEOPLE)
    in_token.holdfast.cli("key", "token", "move", "--token", hsm.uri(), profile=TRUSTEE)
    (hsm.shim / "delay").write_text(str(DELAY_MS))
    ours, theirs = [], []
    for _ in bench.rounds("reads with keys in a slow token and in files"):
        ours.append(rates(bench, in_token))
        theirs.append(rates(bench, in_files))
    for column, name, who in ((0, "hsm_uncached_rps", "people who are not in the key cache"), (1, "hsm_rps", "cached people")):
        bench.table.row(name, f"governed read of {who}, with {DELAY_MS} ms added to each token call", "requests/s",
                        [each[column] for each in ours], "keys in files", [each[column] for each in theirs], reach=0.9,
                        token_signatures=hsm.calls("C_Sign"))
    for server in (in_token, in_files):
        server.stop()
