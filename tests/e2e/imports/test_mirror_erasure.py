"""An erasure is acknowledged only when the app's rows and files are gone."""
import json
import os
import sqlite3

import pytest

from holdfast import Holdfast, run
from mirroring import ERASE, SETTINGS, Shop, with_shop
from postgres import MISSING, Postgres
from s3 import S3

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        one.sql("UPDATE users SET friend = NULL; DELETE FROM follows")
        one.edit("erasures-per-hour: 3", "erasures-per-hour: 5")
        yield one


class Uploads:
    """Each user has an avatar and a folder on disk, and each order a video in S3."""

    def __init__(self, shop, s3, folder):
        self.s3, self.root = s3, folder / "uploads"
        (folder / "s3.ini").write_text(s3.credentials)
        shop.sql("""ALTER TABLE users ADD avatar text, ADD home text; UPDATE users SET avatar = 'face ' || id || '.png', home = 'u/' || id;
                    ALTER TABLE orders ADD video text; UPDATE orders SET video = 'clip-é/' || id; DELETE FROM lines""")
        for n in range(1, 11):
            self.write(f"face {n}.png", f"u/{n}/deep/note")
            s3.put(f"clip-é/{n}", b"video %d" % n)
        shop.edit("collections:\n  users:\n", f"""stores:
  disk: {{folder: {self.root}}}
  bucket: {{s3: "{s3.url}", credentials-file: {folder}/s3.ini}}
collections:
  users:
    files: {{avatar: {{store: disk, path: t.avatar}}, home: {{store: disk, prefix: t.home}}}}
""")
        shop.edit("subject: t.buyer,", "subject: t.buyer, files: {video: {store: bucket, path: t.video}},")
        self.before = self.present()

    def write(self, *paths):
        for path in paths:
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(path)

    def present(self):
        return {str(path.relative_to(self.root)) for path in self.root.rglob("*") if path.is_file()} | set(self.s3.keys())

    def removed(self):
        return self.before - self.present()


@pytest.fixture
def uploads(shop, tmp_path):
    with S3() as s3:
        yield Uploads(shop, s3, tmp_path)


def files_of(n):
    return {f"face {n}.png", f"u/{n}/deep/note", f"clip-é/{n}"}


def ended(shop, count):
    return shop.wait(lambda status: sum(status["outcomes"].values()) == count)


def details(status):
    return " ".join(each["detail"] for each in status["erasures"])


def test_replaced_files_and_old_versions_go_but_reused_paths_stay(shop, uploads):
    shop.start().wait()
    shown = json.loads(run("mirror", "preview", 1, shop.mapping, "--json").stdout)["files"]
    assert set(shown["disk"]["removed"] + shown["bucket"]["removed"]) == files_of(1) and not uploads.removed()
    shop.kill()
    uploads.write("second.png", "third.png")
    uploads.s3.put("clip-é/2", b"newer")
    uploads.s3.delete("clip-é/2")
    shop.sql("""UPDATE users SET avatar = 'second.png' WHERE id = 2; UPDATE users SET avatar = 'third.png' WHERE id = 2;
                DELETE FROM users WHERE id = 2; UPDATE users SET avatar = 'face 1.png' WHERE id = 3""")
    shop.erase(1)
    assert ended(shop.start(), 2)["outcomes"] == {"checked": 2} and shop.notices() == 0
    assert uploads.present() == uploads.before - files_of(1) - files_of(2) | {"face 1.png"} and not (uploads.root / "u/1").exists()
    shop.kill()
    written = b"".join(path.read_bytes() for path in [*shop.state.iterdir(), shop.log])
    assert b".png" not in written and b"example.org" not in written
    assert not sqlite3.connect(shop.state / "state.db").execute("SELECT * FROM traces WHERE subject IN ('1', '2')").fetchall()


def test_thumbnails_that_no_row_names_go_with_their_file(shop, uploads):
    uploads.write("face 1_small.webp", "face 10_small.webp")
    for key in ("clip-é/1_720p", "clip-é/10_720p", "clip-é/1_parts/a"):
        uploads.s3.put(key, b"small")
    uploads.before = uploads.present()
    for path in ("t.avatar", "t.video"):
        shop.edit(f"path: {path}", f"path: {path}, variants: _")
    shop.start().wait()
    shop.sql("DELETE FROM users WHERE id = 1")
    shop.wait(lambda status: status["outcomes"])
    assert uploads.removed() == {"face 1.png", "face 1_small.webp", "u/1/deep/note", "clip-é/1", "clip-é/1_720p"}


def test_a_denied_bucket_and_an_unmounted_folder_are_unknown(shop, uploads, tmp_path):
    shop.start().wait()
    shop.erase(9)
    ended(shop, 1)
    uploads.s3.denied = True
    uploads.root.rename(tmp_path / "elsewhere")
    uploads.write("written into the mount point")
    shop.erase(1)
    shop.wait(lambda status: "403" in details(status))
    uploads.s3.denied = False
    shop.wait(lambda status: "mounted" in details(status) and "unchecked" in status["pauses"])
    assert shop.notices() == 1
    uploads.root.rename(tmp_path / "bare")
    (tmp_path / "elsewhere").rename(uploads.root)
    assert ended(shop, 2)["outcomes"] == {"checked": 2} and uploads.removed() == files_of(1) | files_of(9)


@pytest.mark.full
def test_new_files_vouch_for_a_new_folder_only_when_no_earlier_one_is_expected(shop, uploads, tmp_path):
    def join_and_leave(user):
        uploads.write(f"{user}.png")
        shop.sql(f"INSERT INTO users (id, email, avatar) VALUES ({user}, 'u{user}@example.org', '{user}.png')")
        shop.wait()
        shop.erase(user)

    def waive():
        shop.wait(lambda status: "unchecked" in status["pauses"])
        shop.confirm("unchecked", 1)

    shop.sql("UPDATE users SET avatar = NULL, home = NULL WHERE id > 2")
    shop.start().wait()
    shop.erase(1)
    ended(shop, 1)
    uploads.root.rename(tmp_path / "former")
    join_and_leave(11)
    waive()
    ended(shop, 2)
    shop.erase(2)
    waive()
    ended(shop, 3)
    join_and_leave(12)
    assert ended(shop, 4)["outcomes"] == {"checked": 2, "not-checked": 2} and os.listdir(uploads.root) == ["11.png"]


def test_unsafe_locations_holds_and_pauses_remove_nothing(shop, uploads, tmp_path):
    (tmp_path / "outside").mkdir()
    (tmp_path / "outside/file").touch()
    (uploads.root / "link").symlink_to(tmp_path / "outside")
    hold = "orders: {legal-hold: {basis: legal claims, for: 180d, reason: Orders are evidence.}, from:"
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("orders: {from:", hold))
    shop.sql("""UPDATE users SET home = (ARRAY['', 'u/', '../outside'])[id], avatar = NULL WHERE id <= 6;
                UPDATE users SET avatar = 'link/file' WHERE id = 4; UPDATE users SET avatar = 'face 5.png' WHERE id = 5""")
    shop.start().wait()
    shop.sql("DELETE FROM users WHERE id <= 6")
    assert "files at up to" in shop.wait()["pauses"]["deletions"]["text"] and not uploads.removed()
    shop.confirm("deletions", 6)
    ended(shop, 2)
    assert shop.pauses() == {"unchecked": 4} and shop.notices() == 4
    shop.confirm("unchecked", 4)
    assert ended(shop, 6)["outcomes"] == {"checked": 2, "not-checked": 4}
    assert uploads.removed() == {"face 5.png"} and (tmp_path / "outside/file").exists()


def test_leftovers_are_reported_until_the_clean_up_removes_them(shop, uploads):
    shop.sql("""INSERT INTO follows VALUES (4, 1); INSERT INTO lines VALUES (1, 'tea', 1); UPDATE orders SET video = NULL WHERE id = 2;
                CREATE TABLE mails (body jsonb); INSERT INTO mails VALUES ('{"to": "U2@example.org"}'); GRANT SELECT ON mails TO mirror""")
    shop.edit("path: t.video", "path: t.video, report-only: true")
    assert "public.mails, body: 1 row, NOT MAPPED" in shop.server.cli("mirror", "preview", 2, shop.mapping, "--residue").stdout
    shop.start().wait()
    shop.sql("DELETE FROM users WHERE id = 1; UPDATE users SET email = 'renamed@example.org' WHERE id = 2")
    [stuck] = shop.wait(lambda status: status["incomplete_erasures"])["erasures"]
    assert (stuck["rows"], stuck["files"]) == ({"follows": 1, "lines": 1}, {"bucket": 1})
    shown = shop.server.cli("mirror", "status", shop.mapping, "--paths", check=False)
    assert shown.returncode == 1 and "1 file still in the store bucket\n      bucket: clip-é/1" in shown.stdout and "clip-" not in str(stuck)
    shop.erase(2)
    status = ended(shop, 1)
    assert (status["outcomes"], status["residue"]) == ({"residue-found": 1}, [{"table": "public.mails", "column": "body", "rows": 1}])
    assert shop.notices() == 1 and shop.sql("SELECT count(*) FROM mails") == "1"

    shop.kill()
    shop.sql("DELETE FROM lines; REVOKE SELECT ON mails FROM mirror")
    shop.edit(", report-only: true", "")
    shop.edit("      erase:", "      clean-up: DELETE FROM follows WHERE followed = $1\n      erase:")
    assert ended(shop.start(), 2)["outcomes"]["partly-checked"] == 1 and shop.notices() == 0 and files_of(1) <= uploads.removed()


def test_a_history_row_that_the_deletion_writes_keeps_the_erasure_pending(shop):
    shop.sql(f"""ALTER PUBLICATION {shop.database} DROP TABLE follows; ALTER TABLE follows DROP CONSTRAINT follows_pkey;
                 CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO follows VALUES (OLD.id, 9); RETURN NULL; END';
                 CREATE TRIGGER remember AFTER DELETE ON users FOR EACH ROW EXECUTE FUNCTION remember(); DELETE FROM lines""")
    shop.edit(ERASE, "by hand")
    shop.start().wait()
    shop.erase(1)
    shop.wait(lambda status: "by hand" in details(status))
    shop.sql("DELETE FROM users WHERE id = 1")
    # Without --wait, the mirror does not poll.
    shop.server.wait_for(lambda: json.loads((shop.state / "status.json").read_text())["incomplete_erasures"])
    assert shop.notices() == 1


def test_a_person_whom_a_view_hides_keeps_their_files(shop, uploads):
    shop.sql("CREATE VIEW members AS TABLE users; GRANT SELECT ON members TO mirror")
    shop.edit("table: users", "table: members")
    shop.start().wait()
    shop.sql("CREATE OR REPLACE VIEW members AS SELECT * FROM users WHERE id <> 9")
    shop.wait()
    shop.confirm("missing-people", 1)
    shop.wait(lambda status: "a view may only hide" in details(status))
    shop.confirm("unchecked", 1)
    assert ended(shop, 1)["outcomes"] == {"not-checked": 1} and not uploads.removed()


def test_a_paused_persons_file_stays_and_gaps_are_never_called_checked(shop, uploads):
    uploads.write("u/1/of 5")
    shop.sql("UPDATE users SET avatar = 'u/1/of 5' WHERE id = 5; INSERT INTO follows VALUES (2, 99)")
    shop.sql("UPDATE users SET avatar = 'u//1/deep/note' WHERE id = 4")
    shop.edit("files: {avatar:", "files: {typo: {store: disk, prefix: \"'hsl/' || t.id\"}, avatar:")
    shop.edit("key: t.followed", "key: t.followed, where: t.followed < 99")
    shop.edit(ERASE, "{sql: DELETE FROM users WHERE id = $1}")
    shop.start().wait(lambda status: "'hsl/'" in str(status["attention"]))
    shop.sql("DELETE FROM users WHERE id >= 5; UPDATE orders SET video = NULL WHERE id = 3")
    shop.wait(), shop.kill()
    shop.edit("  bucket:", "  media:"), shop.edit("store: bucket", "store: media")
    shop.start().erase(1, 2, 3)
    assert ended(shop, 1)["outcomes"] == {"partly-checked": 1} and (uploads.root / "u/1/of 5").exists()
    assert "u/1/deep/note" in uploads.present() and "face 1.png" in uploads.removed()
    shop.wait(lambda status: "outside 'where'" in details(status) and "has left the mapping" in details(status))


def test_an_account_that_is_restored_during_the_clean_up_keeps_its_rows(shop):
    shop.sql("""CREATE FUNCTION restored(who int) RETURNS void LANGUAGE plpgsql AS
                  'BEGIN WHILE gone FROM users WHERE id = who LOOP PERFORM pg_sleep(0.01); END LOOP; END'""")
    shop.edit("      erase:", "      clean-up: [DELETE FROM orders WHERE buyer = $1, SELECT restored($1)]\n      erase:")
    shop.start().wait()
    shop.sql("UPDATE users SET gone = true WHERE id = 1")
    shop.server.wait_for(lambda: shop.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
    assert shop.sql("UPDATE users SET gone = false; SELECT id FROM orders WHERE id = 1 FOR UPDATE") == "1"
    assert ended(shop, 1)["outcomes"] == {"not-checked": 1}


def test_files_are_copied_through_a_new_version_a_restriction_and_a_restore(shop, uploads, tmp_path):
    def video(n):
        answer = shop.server.client("app-us").call("GET", f"/v1/flows/shop/subjects/{n}/records/orders/{n}/files/film")
        return answer.body if answer.status == 200 else answer.status

    def copied(failed=0):
        return shop.wait(lambda status: not status["problems"] and status["pending_files"] == status["failed_files"] == failed)

    large = os.urandom(5 << 20)
    uploads.s3.put("clip-é/1", large)
    uploads.s3.delete("clip-é/2")
    shop.edit("path: t.video", "path: t.video, copy-to: film, name: t.id || '.mp4'")
    assert "no file field film" in str(shop.start().wait()["warnings"])
    shop.server.cli("restrict", 6)
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("{at: clear}", "{at: clear, film: clear}").replace(
        "fields: {at: {type: time, category: user.content.public}", "fields: {at: {type: time, category: user.content.public}, "
        "film: {type: file, category: user.content.public}"))
    assert [(each["key"], "no such file" in each["detail"]) for each in copied(1)["files"]] == [("2", True)]
    assert video(1) == large and (video(2), video(6)) == (404, 403) and shop.read(2)["orders"]
    assert {"name": "3.mp4", "type": "video/mp4"}.items() <= shop.read(3)["orders"][0]["film"].items()
    shop.server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    uploads.s3.put("clip-é/4", b"overwritten")
    shop.sql("UPDATE orders SET at = now(), video = CASE id WHEN 2 THEN 'clip-é/9' WHEN 3 THEN NULL ELSE video END")
    shop.erase(5)
    ended(shop, 1), copied()
    assert [video(n) for n in (2, 3, 4, 5)] == [b"video 9", 404, b"overwritten", 404]
    shop.kill()
    shop.restore(tmp_path / "records", tmp_path / "keys")
    shop.start().settle(), copied()
    assert [video(n) for n in (2, 3, 4, 5)] == [b"video 9", 404, b"overwritten", 404] and "clip-é/5" in uploads.removed()
