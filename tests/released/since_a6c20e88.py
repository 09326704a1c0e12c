#!/usr/bin/env python3
"""What a6c20e88 added: batches, search, ranges, children, file sets, a new log key, an escrow copy and a mirror's state.

As a program, it writes an archive with all of that. A name that has -ceph- in it gets its store in a Ceph cluster of its own.

    HOLDFAST_BINARY=path/to/holdfast tests/released/since_a6c20e88.py custody-COMMIT.tar.xz
"""
import contextlib
import hashlib
import json
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import zipfile

import stored
from cluster import Cluster
from custody.rig import Trustee
from holdfast import BINARY, SIGNERS, Holdfast, disclose, run
from postgres import Postgres
from since_9bc4785 import done, send

NAMES = ["Zoë Müller", "Zora Quill", "王小明", "Bo Marsh", "Zoltan Reed", "Zofia Lind", "Артём Волков", "Cy Novak"]
CAPTIONS = ["Tokyo ramen", "Café in Tokyo", "東京のラーメン", "ramen at home"]
MEMBERS = {"index.m3u8": b"#EXTM3U\n720p/0.ts\n" * 20, "720p/0.ts": random.Random(0).randbytes(2000)}
RESTRICTED, ERASED = "u-4", "u-5"
MAPPING = """mirror: 1
source: {}
collections:
  customers: {{table: public.customers, subject: t.id, people: {{erase: {{sql: DELETE FROM customers WHERE id = $1}}}}}}
"""


def write(number, op, collection, key, **fields):
    return {"subject": f"u-{number % 8}", "op": op, "collection": collection, "key": key, "fields": fields}


#: The archives hold this batch's outcomes under its idempotency key, so it must not change. Its last write has no parent.
BATCH = [*(write(i, "create", "posts", f"p-{i}", caption=CAPTIONS[i % 4], at=f"2026-0{i + 1}-01T00:00:00Z") for i in range(8)),
         *(write(i + step, "create", "comments", f"c-{i}", post=f"p-{i}", text=f"nice {step}") for i in range(8) for step in (1, 2)),
         *(write(i, "create", "events", str(i), what=f"view {i}") for i in range(160)),
         *(write(i, "increment", "posts", f"p-{i}", views=i + 1) for i in range(8)),
         write(0, "create", "comments", "lost", post="none")]


class Custodian(Trustee, stored.Stored):
    """An unpacked archive, as the trustee that a successor replaces. `expected` has what its release returned."""

    template = stored.HERE / "custody-agreement.yaml.in"
    name, witnesses, version = "oracle", (), 2
    namespace, export = "kept", "pool"

    def __init__(self, archive, folder):
        super().__init__(archive, folder)
        self.others, self.in_force = [], folder / "v2.signed"
        self.expected = json.loads((folder / "expected.json").read_text())


def stable(value):
    """Removes what differs in each response, and reduces a problem to its code."""
    if isinstance(value, list):
        return [stable(item) for item in value]
    if not isinstance(value, dict):
        return value
    return value.get("code") or {name: stable(item) for name, item in value.items() if name not in ("receipt", "receipts", "salt", "next", "etag")}


def read(client, flow, subject):
    answer = disclose(client, flow, subject)
    return [answer.status, stable(answer.json())]


def ask(app, route, index, **terms):
    answer = send(app, "POST", f"/v1/flows/social/{route}", {"index": index, **terms})
    return [answer.status, stable(answer.json())]


def send_batch(one):
    """Returns the outcome and receipt of each write, except for the people who are later restricted or erased."""
    answer = done(one.client("app-us").call("POST", "/v1/writes", "".join(json.dumps(each) + "\n" for each in BATCH),
                                            {"Content-Type": "application/x-ndjson", "Idempotency-Key": "queue-1"}))
    return [[line.get("outcome") or line["error"]["code"], line.get("receipt")]
            for line, sent in zip(answer.lines(), BATCH, strict=True) if sent["subject"] not in (RESTRICTED, ERASED)]


def answers(one):
    app, operator = one.client("app-us"), one.client("bytedance")
    # The server may build its indexes after a start.
    one.wait_for(lambda: all(ask(app, "query", index, search="zo")[0] != 503 for index in ("posts.by-words", "profile.by-name")))
    link = done(send(app, "POST", "/v1/flows/social/subjects/u-0/records/posts/p-0/files/stream/link")).json()["path"]
    out = {f"member {name}": hashlib.sha256(app.call("GET", f"{link}/{name}").body).hexdigest() for name in MEMBERS}
    for text in ("zo", "MULL", "王", "артем"):
        out[f"prefix {text}"] = ask(app, "query", "profile.by-name", search=text)
    for route in ("query", "count"):
        for text in ("tokyo", "cafe tokyo", "ramen", "東京"):
            out[f"{route} {text}"] = ask(app, route, "posts.by-words", search=text)
        out[f"{route} range"] = ask(app, route, "posts.newest", range={"gte": "2026-02-01T00:00:00Z", "lt": "2026-08-01T00:00:00Z"})
        for i in range(8):
            out[f"{route} children {i}"] = ask(app, route, "comments.by-post", where={"post": f"p-{i}"})
    for i in range(8):
        out[f"history {i}"], out[f"social {i}"] = read(app, "history", f"u-{i}"), read(app, "social", f"u-{i}")
        out[f"token {i}"] = read(operator, "support", f"u-{i}")
    return out


def answers_after_writes(one):
    """The stored links to parents and the stored index entries must follow new writes."""
    app = one.client("app-us")
    done(send(app, "DELETE", "/v1/collections/posts/subjects/u-1/records/p-1"))
    done(send(app, "PATCH", "/v1/collections/profile/subjects/u-0", {"name": "Ada Example"}))
    return {"children of a removed post": ask(app, "count", "comments.by-post", where={"post": "p-1"}),
            "words of a removed post": ask(app, "count", "posts.by-words", search="cafe"),
            "a former name": ask(app, "query", "profile.by-name", search="mull")}


def verify(one, first_log_key, *options):
    one.verify("--log-key", first_log_key, "--dir", one.dir, "--as", "treasury", *options, check=True)


def customers(shop):
    return {subject: read(shop, "customer", subject) for subject in ("c-1", "c-2", "c-3")}


def notices(shop):
    return len(send(shop, "GET", "/v1/notices").json()["notices"])


@contextlib.contextmanager
def mirror(one, first_name):
    """Mirrors a new database of three customers. Yields the database, and a function that waits while the mirror runs."""
    with Postgres("wal_level = logical\nmax_slot_wal_keep_size = 10GB") as postgres, open(one.folder / "mirror.log", "ab") as log:
        postgres.sql("CREATE TABLE customers (id text PRIMARY KEY, name text);"
                     f"INSERT INTO customers VALUES ('c-1', '{first_name}'), ('c-2', 'Jo Park'), ('c-3', 'Kim Vale')")
        (one.folder / "mirror.yaml").write_text(MAPPING.format(postgres.url("postgres")))
        process = subprocess.Popen([BINARY, "mirror", "run", "--dir", one.dir, "--as", "shop", "--state", "mirror-state"], cwd=one.folder, stderr=log)

        def wait_for(condition):
            one.wait_for(lambda: process.poll() is not None or condition())
            assert process.poll() is None, (one.folder / "mirror.log").read_text()

        try:
            yield postgres, wait_for
        finally:
            process.terminate()
            process.wait()


def replace_log_key(one):
    first, key = one.folder / "first-log.vkey", one.dir / "keys/log.key"
    key.unlink()
    (one.dir / "keys/log.vkey").write_text(run("key", "new", first.read_text().split("+")[0], "-o", key).stdout)
    run("agreement", "adopt", one.signed(2).rename(one.folder / "v2.signed"), "--offline", "--dir", one.dir)


def fill(one):
    """Returns the content of expected.json."""
    app = one.client("app-us")
    for i, name in enumerate(NAMES):
        done(send(app, "PUT", f"/v1/collections/profile/subjects/u-{i}", {"name": name, "email": f"p{i}@example.org"}))
    outcomes = send_batch(one)
    with zipfile.ZipFile(one.folder / "set.zip", "w") as out:
        for (name, content), method in zip(MEMBERS.items(), (zipfile.ZIP_DEFLATED, zipfile.ZIP_STORED)):
            out.writestr(name, content, method)
    one.cli("file", "put", "posts.stream", "u-0", one.folder / "set.zip", "--record", "p-0")
    one.cli("escrow", "fetch", one.folder / "escrow", profile="treasury")
    verify(one, shutil.copy(one.dir / "keys/log.vkey", one.folder / "first-log.vkey"), "--state", one.folder / "verify.state")
    one.stop()
    replace_log_key(one)
    app, shop = one.start().client("app-us"), one.client("shop")
    with mirror(one, "Ida Brook") as (_, wait_for):
        wait_for(lambda: all(status == 200 for status, _ in customers(shop).values()))
        done(send(app, "DELETE", "/v1/subjects/c-3"))
        wait_for(lambda: notices(shop) == 0)
    for path in ("subjects/c-2", f"subjects/{ERASED}", "collections/posts/subjects/u-6/records/p-6"):
        done(send(app, "DELETE", f"/v1/{path}"))
    one.cli("restrict", RESTRICTED)
    none, gone = [200, {"count": 0}], [404, "vault.subject.unknown"]
    store = {**answers(one), "children of a removed post": none, "words of a removed post": none, "a former name": [200, {"records": []}],
             "verify": 0}
    one.cli("escrow", "fetch", one.folder / "escrow", profile="treasury")
    vault = {"c-1": [200, {"customers": {"name": "Ida Stone"}}], "c-2": gone, "c-3": gone}
    return {"batch": {"sent again": outcomes}, "store": store, "escrow": store, "mirror": {"vault": vault, "c-2 in the app": "0", "notices": 1}}


def main():
    out = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        one = Holdfast(folder)
        one.template = Custodian.template
        run("key", "certificate", "--party", "shop", "--dir", one.dir)
        stack.callback(one.stop)
        (one.folder / "expected.json").write_text(json.dumps(fill(one.start())))
        one.stop()
        kept = ["hf", "escrow", "mirror-state", "verify.state", "first-log.vkey", "v2.signed", "expected.json",
                *(f"{name}.{kind}" for name in SIGNERS for kind in ("key", "vkey"))]
        if stored.is_of_ceph(out):
            ceph = Cluster()
            stack.callback(ceph.stop)
            run("store", "copy", "--from", one.dir, "--to", "rados", "--pool", "holdfast", "--namespace", Custodian.namespace,
                "--user", "admin", "--conf", ceph.conf)
            shutil.rmtree(one.dir / "data")
            (one.dir / "data-rados").rename(one.dir / "data")
            ceph.rados("--all", "export", one.folder / Custodian.export)
            kept.append(Custodian.export)
        subprocess.run(["tar", "--sparse", "--owner=0", "--group=0", "--exclude=LOG*", "-cJf", out, *kept], cwd=folder, check=True)


if __name__ == "__main__":
    main()
