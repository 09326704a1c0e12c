"""An export names each file that the mirror has not copied."""
import json
import zipfile

from imports.test_mirror_erasure import postgres, pytestmark, shop  # noqa: F401
from mirroring import with_shop

TIME = "fields: {at: {type: time, category: user.content.public}"


def test_exports_name_failed_large_and_outdated_files(shop, tmp_path):  # noqa: F811
    def order(n):
        return json.loads(shop.server.cli("export", n).stdout)["collections"]["orders"]["records"][0]

    def await_missing(n, *expected):
        shop.server.wait_for(lambda: tuple((one["name"], one["reason"]) for one in order(n).get("missing-files", [])) == expected)

    folder, odd = tmp_path / "uploads", 'a "é", <b>'
    folder.mkdir()
    (folder / "1").write_text("first")
    with open(folder / "3", "wb") as sparse:
        sparse.truncate(6 << 30)
    shop.sql("ALTER TABLE orders ADD video text; UPDATE orders SET video = id WHERE id < 4")
    shop.edit("collections:\n", f"stores: {{disk: {{folder: {folder}}}}}\ncollections:\n")
    shop.edit("subject: t.buyer,", "subject: t.buyer, files: {video: {store: disk, path: t.video, copy-to: film}},")
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace(TIME, TIME + ", film: {type: file, category: user.content.public}"))
    shop.start().wait(lambda status: status["pending_files"] == status["failed_files"] == 2)
    await_missing(1), await_missing(2, ("2", "failed")), await_missing(3, ("3", "too-large")), await_missing(4)
    assert "too-large" not in str(shop.read(3))
    done = shop.server.cli("export", 3, "--zip", "-o", tmp_path / "3.zip", check=False)
    assert done.returncode == 1 and b"3 (orders.film, record 3): too large" in zipfile.ZipFile(tmp_path / "3.zip").read("missing-files.txt")

    (folder / "1").rename(folder / "away")
    shop.sql(f"UPDATE orders SET video = CASE id WHEN 1 THEN video WHEN 2 THEN '{odd}' END")
    await_missing(1, ("1", "failed")), await_missing(2, (odd, "failed")), await_missing(3)
    assert "may be outdated" in order(1)["missing-files"][0]["detail"]
    page = shop.server.cli("export", 2, "--html")
    assert "&lt;b&gt;</bdi> (orders.film" in page.stdout and "not copied" in page.stderr
    (folder / "away").rename(folder / "1")
    (folder / odd).write_text("second")
    await_missing(1), await_missing(2)
    assert order(2)["fields"]["film"]["name"] == odd

    assert "restored" not in json.loads(shop.server.cli("export", 1).stdout)
    shop.server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    shop.kill()
    shop.restore(tmp_path / "records", tmp_path / "keys")
    shop.start().settle()
    await_missing(2)
    assert "Data may have gone abroad, to CN" in shop.server.cli("export", 1, "--html").stdout
    assert "entries of releases to CN" in str(json.loads(shop.server.report("--json"))["possible_transfers"])
