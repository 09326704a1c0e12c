"""A shop's PostgreSQL, a vault, and the mirror between them. The mirror's role is neither a superuser nor the tables' owner."""
import contextlib
import http.server
import json
import shutil
import subprocess
import threading

from holdfast import BINARY, disclose, run
from postgres import PASSWORD

SETTINGS = "wal_level = logical\nmax_slot_wal_keep_size = 10GB\nDateStyle = 'German, DMY'\nTimeZone = 'Asia/Kolkata'\nwal_writer_delay = 10ms\n"
SCHEMA = """
CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE DEFERRABLE, about text, friend int, gone bool);
CREATE TABLE orders (id int PRIMARY KEY, buyer int REFERENCES users ON DELETE CASCADE ON UPDATE CASCADE, at timestamptz);
CREATE TABLE lines (order_id int, name text, amount text, region int DEFAULT 0, PRIMARY KEY (order_id, name, region)) PARTITION BY LIST (region);
CREATE TABLE lines_0 PARTITION OF lines FOR VALUES IN (0);
CREATE TABLE lines_1 PARTITION OF lines FOR VALUES IN (1);
CREATE TABLE follows (follower int, followed int, PRIMARY KEY (follower, followed));
ALTER TABLE follows REPLICA IDENTITY FULL;
ALTER TABLE users ALTER about SET STORAGE EXTERNAL;
"""
ROWS = """
INSERT INTO users SELECT n, 'u' || n || '@example.org', NULL, 11 - n FROM generate_series(1, 10) n;
INSERT INTO orders SELECT n, n, '2026-03-01 12:00Z' FROM generate_series(1, 10) n;
INSERT INTO lines SELECT n, 'tea', n FROM generate_series(1, 10) n;
INSERT INTO follows VALUES (1, 2), (2, 1);
"""
PUBLISH = """
GRANT SELECT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO mirror;
CREATE PUBLICATION {name} FOR TABLE users, orders, lines, follows WITH (publish_via_partition_root);
"""
ERASE = ("{sql: ['DELETE FROM follows WHERE $1 IN (follower, followed)', 'DELETE FROM lines USING orders WHERE id = order_id AND buyer = $1', "
         "'DELETE FROM users WHERE id = $1']}")
MAPPING = f"""
erasures-per-hour: 3
collections:
  users:
    table: users
    subject: t.id
    people:
      deleted-when: t.gone
      erase: {ERASE}
  orders: {{table: orders, subject: t.buyer, key: t.id}}
  lines:
    table: lines
    joins: {{o: {{table: orders, on: o.id = t.order_id}}}}
    subject: o.buyer
    key: t.order_id || ':' || t.name
    fields: {{amount: t.amount::int}}
  follows: {{table: follows, subject: t.follower, key: t.followed}}
"""
COLLECTIONS = """
  users:
    from: [app-us]
    keep: 5y
    fields:
      email: {type: text, category: user.contact.email}
      about: {type: text, category: user.content.public}
      friend: {sees: all, type: subject, category: user.social, on-erasure: blank}
    find-by: {email: {as: email, unique: true}}
  orders: {from: [app-us], key: id, keep: 5y, fields: {at: {type: time, category: user.content.public}}}
  lines: {from: [app-us], key: id, keep: 5y, fields: {amount: {type: integer, category: user.content.public}}}
  follows: {from: [app-us], key: id, keep: 5y, fields: {followed: {sees: all, type: subject, category: user.social, on-erasure: remove}}}
flows:
  shop:
    to: app-us
    use: essential.service
    gives: {users: {email: clear, about: clear, friend: clear}, orders: {at: clear}, lines: {amount: clear}, follows: {followed: clear}}
    erase-within: 30d
"""


def with_mirror(text):
    return text.replace("served-by:", "mirrored-by: {party: app-us, erase-within: 7d}, served-by:")


def with_shop(text):
    return with_mirror(text).replace("\nflows:\n", COLLECTIONS) + "  suspend: {signed-by: overseer}\n"


def draft_with_owners(url, folder, owners, *options):
    """Drafts again without each --owner that the command refuses."""
    owners = list(owners)
    while (drafted := run("agreement", "new", url, "--country", "DE", *options, *(word for owner in owners for word in ("--owner", owner)),
                          cwd=folder, check=False)).returncode != 0:
        refused = [owner for owner in owners if f"--owner {owner.partition('=')[0]}" in drafted.stderr]
        assert refused, drafted.stderr
        owners.remove(refused[0])


@contextlib.contextmanager
def app_endpoint(respond):
    """Yields the URL of an app on loopback. `respond` gets each request, and returns its status."""
    class App(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(respond(self))
            self.end_headers()

        do_DELETE = do_POST

    with http.server.HTTPServer(("127.0.0.1", 0), App) as app:
        threading.Thread(target=app.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{app.server_port}"
        finally:
            app.shutdown()


class Mirror:
    """The process and its commands."""

    def __init__(self, server, mapping):
        self.server, self.mapping, self.process = server, mapping, None
        self.state, self.log = mapping.with_suffix(".state"), mapping.with_suffix(".log")

    def start(self, *options):
        (self.state / "status.json").unlink(missing_ok=True)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([BINARY, "mirror", "run", self.mapping, "--dir", self.server.dir, "--as", "app-us", *options],
                                            stderr=log)
        return self

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def wait(self, condition=lambda status: not status["problems"]):
        """Returns the first status that is current, or has a problem, and meets the condition."""
        status = {}

        def is_met():
            assert self.process.poll() is None
            status.update(json.loads(run("mirror", "status", self.mapping, "--wait", "--json", check=False).stdout or "{}"))
            return status and condition(status)

        try:
            self.server.wait_for(is_met)
        except (AssertionError, subprocess.TimeoutExpired):
            raise AssertionError(f"{status}\n{self.log.read_text()[-3000:]}") from None
        return status

    def pauses(self):
        return {name: pause["count"] for name, pause in self.wait()["pauses"].items()}

    def confirm(self, pause, count, **options):
        return run("mirror", "confirm", pause, count, "--state", self.state, **options)

    def differences(self, *options):
        done = self.server.cli("mirror", "compare", self.mapping, "--json", *options, check=False)
        assert done.stdout, done.stderr
        return [(each["collection"], each["subject"], each["fields"] or each["kind"]) for each in json.loads(done.stdout)["differences"]]

    def settle(self):
        status = self.wait(lambda status: not (status["problems"] or status["rejected_rows"] or status["requested_erasures"]))
        assert not status["pauses"] and self.differences() == [], (status, self.differences())
        return status


class Shop(Mirror):
    def __init__(self, postgres, server, options=""):
        super().__init__(server.keep_port().start(adopt=False), server.folder / "mirror.yaml")
        self.server.adopt(edit=with_shop)
        self.server.adopted = True
        self.create(postgres, options)

    def create(self, postgres, options):
        self.postgres, self.database = postgres, postgres.create(SCHEMA + ROWS, options)
        if not postgres.sql("SELECT 1 FROM pg_roles WHERE rolname = 'mirror'"):
            postgres.sql(f"CREATE ROLE mirror LOGIN REPLICATION PASSWORD '{PASSWORD}'")
        self.sql(PUBLISH.format(name=self.database))
        self.mapping.write_text(f"mirror: 1\nsource: {postgres.url(self.database, 'mirror')}\nname: {self.database}{MAPPING}")

    def sql(self, script):
        return self.postgres.sql(script, self.database)

    def edit(self, old, new):
        assert old in self.mapping.read_text()
        self.mapping.write_text(self.mapping.read_text().replace(old, new))

    def read(self, subject):
        answer = disclose(self.server.client("app-us"), "shop", str(subject))
        return answer.json() if answer.status == 200 else answer.status

    def pseudonym(self, subject):
        return disclose(self.server.client("app-us"), "shop", str(subject)).headers["Holdfast-Pseudonym"]

    def erase(self, *subjects):
        for subject in subjects:
            assert self.server.client("oracle").call("DELETE", f"/v1/subjects/{subject}").headers["Holdfast-Mirror"] == "app-us"

    def users(self):
        return [int(each) for each in self.sql("SELECT id FROM users ORDER BY id").split()]

    def notices(self):
        return self.server.client("app-us").call("GET", "/v1/notices").json()["waiting"]

    def restore(self, records, keys, log=None):
        self.server.stop()
        shutil.rmtree(self.server.dir / "data")
        run("restore", records, "--keys", keys, "--to", self.server.dir / "data")
        if log:
            run("store", "mark-restored", "--dir", self.server.dir, "--log", log)
        self.server.start()
        if not log:
            self.server.settle()

    def remove(self):
        self.kill()
        self.server.wait_for(lambda: not self.sql(f"SELECT 1 FROM pg_replication_slots WHERE active AND slot_name = '{self.database}'"))
        return run("mirror", "remove", self.mapping, check=False)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        try:
            self.remove()
            verdict = self.server.verify()
        finally:
            self.server.stop()
        assert verdict.returncode == 0, verdict.stdout
