"""Kills the mirror during erasures, at times with the vault or PostgreSQL. The seed fixes the choices, but not the timing.

The oracle never asks the mirror. It compares the vault's waiting notices with the database, the folder and the bucket.
"""
import contextlib
import random
import re
import time

from holdfast import Holdfast, run
from mirroring import Shop
from s3 import S3

# They stay. Their ids are prefixes of the others'.
BYSTANDERS = range(1, 11)
MOMENTS = ("bucket deletion", "folder deletion", "bucket listing", "delay", "acknowledgement")


@contextlib.contextmanager
def shop_with_stores(postgres, folder):
    """Yields a shop without rows, its bucket and its folder. The mapping has the stores `bucket` and `disk`, but no files."""
    root = folder / "uploads"
    root.mkdir(parents=True)
    (folder / "s3.ini").write_text(S3.credentials)
    with S3() as s3, Shop(postgres, Holdfast(folder)) as shop:
        shop.sql("TRUNCATE users, orders, lines, follows; ALTER TABLE orders ADD video text")
        shop.edit("erasures-per-hour: 3", f"erasures-per-hour: 10000\nignore-tables: [orders.video]\nstores:\n  disk: {{folder: {root}}}\n"
                                          f"  bucket: {{s3: '{s3.url}', credentials-file: {folder}/s3.ini}}")
        yield shop, s3, root


class Campaign:
    def __init__(self, shop, s3, root, seed):
        self.shop, self.s3, self.root, self.random = shop, s3, root, random.Random(seed)
        self.files, self.objects, self.pseudonyms = {}, {}, {}  # by person
        self.erased, self.acknowledged = set(), set()
        self.noticed, self.log_read_at = set(), time.monotonic()
        self.false_acknowledgements, self.lost_files = set(), set()

    def put(self, person, key):
        self.objects.setdefault(person, set()).add(key)
        for content in b"old", b"new":
            self.s3.put(key, content)

    def populate(self, last):
        self.shop.edit("    subject: t.id\n", "    subject: t.id\n    files: {home: {store: disk, prefix: \"'u/' || t.id\"}}\n")
        self.shop.edit("subject: t.buyer,", "subject: t.buyer, files: {video: {store: bucket, path: t.video}},")
        self.shop.edit("      erase:", "      clean-up: DELETE FROM follows WHERE $1 IN (follower, followed)\n      erase:")
        self.shop.sql(f"""INSERT INTO users SELECT n, 'u' || n || '@example.org' FROM generate_series(1, {last}) n;
                          INSERT INTO orders SELECT id * 10 + n, id, now(), 'é +%/' || n || '/' || id FROM users, generate_series(0, 3) n;
                          INSERT INTO follows SELECT 1, id FROM users""")
        for person in range(1, last + 1):
            self.files[person] = [self.root / f"u/{person}/{n % 4}/{n}" for n in range(20)]
            for path in self.files[person]:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(path.name)
            for n in range(4):
                self.put(person, f"é +%/{n}/{person}")
        self.shop.start().wait()
        self.pseudonyms = {person: self.shop.pseudonym(person) for person in self.files}
        self.shop.kill()

    def begin_erasure(self, person):
        """Just before, the person replaces one video and deletes another, and a bystander reposts a third."""
        heir, reposted = self.random.choice(BYSTANDERS), f"é +%/2/{person}"
        self.put(person, f"replacement/{person}")
        self.s3.delete(f"é +%/1/{person}")
        self.objects[person].remove(reposted)
        self.objects[heir].add(reposted)
        self.shop.sql(f"""UPDATE orders SET video = 'replacement/{person}' WHERE id = {person}0; DELETE FROM orders WHERE id = {person}1;
                          INSERT INTO orders VALUES ({person}9, {heir}, now(), '{reposted}')""")
        self.erased.add(person)
        if person % 2:
            self.shop.erase(person)
        else:
            self.shop.sql(f"DELETE FROM users WHERE id = {person}")

    def has_remains(self, person):
        return (any(map(self.s3.versions, self.objects[person])) or (self.root / f"u/{person}").exists() or self.shop.sql(
            f"SELECT 1 FROM users WHERE id = {person} UNION SELECT 1 FROM orders WHERE buyer = {person} "
            f"UNION SELECT 1 FROM follows WHERE followed = {person}"))

    def read_log(self):
        """Finds the notices that came and went between two looks. A 404 would not do, because it can precede the notice."""
        lines = run("log", "tail", "-n", "100000", "--log", self.shop.server.evidence_url).stdout
        self.noticed.update(re.findall(r'"kind":"erasure.done".*"subject":"([^"]+)"', lines))
        self.log_read_at = time.monotonic()

    def check_acknowledgements(self):
        """Returns how many there are. A notice is acknowledged if it has existed and no longer waits."""
        if time.monotonic() > self.log_read_at + 10:
            self.read_log()
        page = self.shop.server.client("app-us").call("GET", "/v1/notices").json()
        if len(page["notices"]) < page["waiting"]:
            return len(self.acknowledged)  # The newest notice is not under a checkpoint yet.
        waiting = {notice["pseudonym"] for notice in page["notices"]}
        self.noticed |= waiting
        new = {person for person in self.erased - self.acknowledged if self.pseudonyms[person] in self.noticed - waiting}
        self.false_acknowledgements.update(filter(self.has_remains, new))
        self.acknowledged |= new
        return len(self.acknowledged)

    def check_living(self):
        for person in self.files.keys() - self.erased:
            self.lost_files.update(path for path in self.files[person] if not path.exists())
            self.lost_files.update(key for key in self.objects[person] if self.s3.versions(key) != [b"old", b"new"])

    def run_until(self, moment, person):
        """Starts the mirror, and kills it at that moment, or at the latest when this person's erasure is acknowledged."""
        method, left = {"bucket deletion": ("POST", 1), "bucket listing": ("GET", self.random.randint(1, 12))}.get(moment, (None, 1))
        deadline, before = time.monotonic() + self.random.uniform(0, 3), len(self.acknowledged)
        process = self.shop.start().process

        def on_request(requested):
            nonlocal left
            left -= requested == method
            if left == 0:
                process.kill()
                raise ConnectionAbortedError  # The request is lost with its sender.

        def is_due():
            assert process.poll() in (None, -9), self.shop.log.read_text()[-3000:]
            return (left <= 0 or moment == "delay" and time.monotonic() > deadline
                    or moment == "folder deletion" and not all(path.exists() for path in self.files[person])
                    or self.check_acknowledgements() > before and (moment == "acknowledgement" or person in self.acknowledged))

        self.s3.on_request = on_request
        self.shop.server.wait_for(is_due)
        other = self.random.choice([None, None, None, self.shop.server, self.shop.postgres])
        if other:
            other.kill()
        self.shop.kill()
        self.s3.on_request = lambda method: None
        if other:
            other.start()

    def run(self, kills):
        self.populate(BYSTANDERS.stop + kills - 1)
        for kill in range(kills):
            person = BYSTANDERS.stop + kill
            self.begin_erasure(person)
            self.run_until(MOMENTS[kill % len(MOMENTS)], person)
            self.check_acknowledgements()
            self.check_living()
        self.shop.start().wait(lambda _: self.check_acknowledgements() == kills)
        self.check_living()
        self.noticed.clear()
        self.read_log()
        assert self.noticed == {self.pseudonyms[person] for person in self.erased}
        assert self.shop.users() == list(BYSTANDERS)


def kill_during_erasures(postgres, folder, kills, seed):
    """Returns the people who were acknowledged too early, and the living people's lost files. Every erasure must end."""
    with shop_with_stores(postgres, folder) as parts:
        campaign = Campaign(*parts, seed)
        campaign.run(kills)
    return campaign.false_acknowledgements, campaign.lost_files
