"""What 0.5.0 (304db488) added: heads and spills, delegations, erasure receipts, a workload's snapshots, and the states of the mirror and watcher.

Functions that return a dict use the names in an archive's expected.json.
"""
import contextlib
import hashlib
import json
import os
import random
import subprocess
import urllib.parse
import uuid

import stored
from custody.rig import Trustee
from holdfast import BINARY, HANG_SECONDS, SIGNERS, run
from postgres import Postgres
from since_9bc4785 import done, send
from since_a6c20e88 import notices, read, stable

CHANCE = random.Random(0)
#: The row keys of each person, who is named after the layout of their rows.
KEYS = {who: [str(n) for n in range(count)] for who, count in (("head", 3), ("spilled", 30), ("chunks", 250), ("changed", 5))}
KEYS["random"] = [str(uuid.UUID(int=CHANCE.getrandbits(128))) for _ in range(150)]
#: Ana may decide tickets, Bo's delegation is revoked, and Cy may only read.
STAFF = ("cy", "bo", "ana")
#: The mirror's state depends on this path, so the mirror sees the test's folder there, in a mount namespace of its own.
UPLOADS = "/var/opt"
MAPPING = """mirror: 1
source: %s
stores: {disk: {folder: %s}}
collections:
  customers:
    table: public.customers
    subject: t.id
    files: {avatar: {store: disk, path: t.avatar}}
    people: {erase: {sql: DELETE FROM customers WHERE id = $1}}
"""


class Operated(Trustee, stored.Stored):
    """An unpacked archive. `expected` has what its release returned, and `given` the cursors, tokens and ticket that it issued."""

    name, witnesses, version = "oracle", (), 1
    namespace, export = "kept", "pool"

    def __init__(self, archive, folder):
        super().__init__(archive, folder)
        self.others, self.in_force = [], folder / "a.signed"
        self.expected = json.loads((folder / "expected.json").read_text())
        self.given = self.expected.pop("given")

    def agreement(self, version=1, edit=str):
        text = self.in_force.read_text().rpartition("\n\n")[0] + "\n"
        return edit(text.replace("\nversion: 1\n", f"\nversion: {version}\n"))


def event(key):
    return {"what": f"watched clip {key} to its very end"}


def sample_keys(who):
    return [KEYS[who][place] for place in (0, len(KEYS[who]) // 2, -3, -1)]


def read_events(app, who, suffix):
    return app.call("GET", f"/v1/flows/history/subjects/{who}/records/events{suffix}")


def send_batch(server):
    """The archives hold this batch's outcomes under its idempotency key, so it must not change. Its last write has a key that is taken."""
    batch = [{"subject": who, "op": "create", "collection": "events", "key": key, "fields": event(key)}
             for who in ("chunks", "random") for key in KEYS[who][:-2]]
    batch += [{"subject": "head", "op": "increment", "collection": "profile", "fields": {"orders": 1}}, {**batch[0], "fields": event("other")}]
    answer = done(server.client("app-us").call("POST", "/v1/writes", "".join(json.dumps(each) + "\n" for each in batch),
                                               {"Content-Type": "application/x-ndjson", "Idempotency-Key": "queue-1"}))
    return {"batch sent again": [[line.get("outcome") or line["error"]["code"], line.get("receipt")] for line in answer.lines()]}


def erasure_progress(server, token, member):
    """Returns the day of the erasure, and that member of each recipient."""
    receipt = done(server.client("app-us").call("GET", f"/v1/erasures/{token}")).json()
    return [receipt["erased"], *(each.get(member) for each in receipt["recipients"])]


def answers(server, given):
    app = server.client("app-us")
    out = {f"receipt {who}": erasure_progress(server, token, "party") for who, token in given["tokens"].items()}
    for who in KEYS:
        out[f"history {who}"], out[f"profile {who}"] = read(app, "history", who), read(app, "account", who)
        for name, query in (("rows", {"newest": 1000}), ("old cursor", {"newest": 1, "cursor": given["cursors"][who]})):
            page = read_events(app, who, "?" + urllib.parse.urlencode(query))
            out[f"{name} {who}"] = [page.status, page.json()]
        rows = [read_events(app, who, f"/{key}") for key in sample_keys(who)]
        out[f"by key {who}"] = [[row.status, row.json() if row.status == 200 else stable(row.json()), row.headers["ETag"]] for row in rows]
    return out


def answers_after_writes(server):
    """A stored key is still taken, wherever its row lies, and new rows spill a stored head."""
    app, out, new_keys = server.client("app-us"), {}, [str(n) for n in range(1000, 1014)]

    def keys_of(who):
        return [each["key"] for each in reversed(read_events(app, who, "?newest=1000").json()["records"])]

    for who in KEYS:
        before, records = keys_of(who), f"/v1/collections/events/subjects/{who}/records"
        out[f"taken keys {who}"] = [send(app, "POST", f"{records}/{key}", event("other")).status for key in sample_keys(who)]
        for key in new_keys:
            done(send(app, "POST", f"{records}/{key}", event(key)))
        out[f"appended {who}"] = keys_of(who) == before + new_keys
    return out


def approve_as_staff(server, folder):
    ticket = json.loads(server.cli("ticket", "ask", "desk", "--purpose", "account recovery", "--json", profile="bytedance").stdout)["ticket"]
    approve = ("ticket", "approve", ticket, "--server", server.evidence_url)
    return {"approvers": [who for who in STAFF if run(*approve, "--key", folder / f"{who}.key", check=False).returncode == 0]}


def resume_watcher(server, folder):
    """Runs one round, and returns the kinds of finding in each message, by the message's id."""
    deliver = folder / "bin/deliver"  # The state has this relative path. Another program would get all open findings again.
    deliver.parent.mkdir()
    deliver.write_text('#!/bin/sh\ncat >> "$0.json"\n')
    deliver.chmod(0o755)
    server.cli("watch", server.evidence_url, *(f"--party={folder}/{name}.vkey" for name in SIGNERS), "--log-key", folder / "first-log.vkey",
               "--state", folder / "overseer/watch", "--run", "bin/deliver", "--once", profile="treasury", cwd=folder)
    messages = map(json.loads, deliver.with_suffix(".json").read_text().splitlines())
    return {message["id"]: sorted(each["kind"] for each in message["findings"]) for message in messages}


@contextlib.contextmanager
def running(server, command):
    """Yields a function that waits for a condition while the command runs."""
    log = server.folder / "background.log"
    with open(log, "wb") as output:
        process = subprocess.Popen(command, cwd=server.folder, stdout=output, stderr=output)

    def wait_for(condition):
        server.wait_for(lambda: process.poll() is not None or condition())
        assert process.poll() is None, log.read_text()

    try:
        yield wait_for
    finally:
        process.terminate()
        process.wait(HANG_SECONDS)


def resume_mirror(server, state):
    """The database comes back from a dump. c-1 has a new name, c-2 was erased while the mirror was down, and somebody else has the id c-4.

    Only the state knows c-2's former avatar, and who c-4 was."""
    shop, uploads = server.client("shop"), server.folder / "uploads"
    uploads.mkdir()
    for name in ("1.png", "2-old.png", "2.png", "4.png"):
        (uploads / name).write_text(name)

    def has_caught_up():
        run("mirror", "confirm", "requests", 1, "--state", state, check=False)  # Erasures wait after a database is replaced.
        return "Stone" in str(read(shop, "customer", "c-1")) and notices(shop) == 0

    with Postgres("wal_level = logical\nmax_slot_wal_keep_size = 10GB") as postgres:
        postgres.sql("CREATE TABLE customers (id text PRIMARY KEY, name text, email text, avatar text);"
                     "INSERT INTO customers VALUES ('c-1', 'Ida Stone', 'ida@example.org', '1.png'), ('c-2', 'Jo Park', 'jo@example.org', '2.png'),"
                     "('c-4', 'Max Other', 'max@example.org', '4.png')")
        (server.folder / "mirror.yaml").write_text(MAPPING % (postgres.url("postgres"), UPLOADS))
        with_uploads = ["unshare", "--mount", "sh", "-c", f'mount --bind "$0" {UPLOADS} && exec "$@"', uploads]
        with running(server, [*with_uploads, BINARY, "mirror", "run", "--dir", server.dir, "--as", "shop", "--state", state]) as wait_for:
            wait_for(has_caught_up)
        return {"mirrored": {f"c-{n}": read(shop, "customer", f"c-{n}") for n in range(1, 5)},
                "app's rows": postgres.sql("SELECT id FROM customers ORDER BY 1").split(), "app's files": sorted(os.listdir(uploads))}


def describe_file(path):
    return os.readlink(path) if path.is_symlink() else [hashlib.sha256(path.read_bytes()).hexdigest(), path.stat().st_uid, path.stat().st_mode]


def restore_workload(server):
    """Runs the workload on a machine without its image, volumes or secret."""
    if not (server.dir / "clients/gateway-site-us.key").exists():
        run("key", "certificate", "--gateway", "site-us", "--dir", server.dir)

    def is_running():
        (workload,) = json.loads(server.cli("workload", "list", "--json", profile="treasury").stdout)["workloads"]
        return any(each["machine"] == "second" and "running" in str(each.get("containers")) for each in workload["instances"])

    with running(server, [BINARY, "workload", "run", "kept", "--dir", server.dir, "--as", "gateway-site-us", "--machine", "second",
                          "--state", server.folder / "gateway", "--publish", "web=127.0.0.1:0", "--stop-timeout", "1"]) as wait_for:
        wait_for(is_running)
    home = server.folder / "gateway/workloads/kept"
    return {"uploads": {str(path.relative_to(home)): describe_file(path) for path in home.glob("volumes/uploads/**/*") if not path.is_dir()},
            "dump and secret": [(home / name).read_text() for name in ("volumes/database/dump", "secrets/motto")]}
