"""Operations that visit every person, at one size and at ten times that size. Each should grow no faster than the data."""
import gzip
import json
import pathlib
import time
import zipfile
from typing import Any, Callable

from machine import scaled
from ours import TRUSTEE, WRITER, person

NEEDS = ()
SIZES = (scaled(10_000), scaled(100_000))
FIND_BY = "    find-by: {email: {as: email, unique: true}}\n  views:\n    from:"
SHEET = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
RELATION = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


def seconds_of(work: Callable[[], object]) -> float:
    begun = time.perf_counter()
    work()
    return time.perf_counter() - begun


def write_workbook(path: pathlib.Path, people: int) -> None:
    def relations(kind: str, target: str) -> str:
        return ('<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">'
                f'<Relationship Id="r1" Type="{RELATION}/{kind}" Target="{target}"/></Relationships>')

    rows = [list(person(0))] + [list(person(i).values()) for i in range(people)]
    cells = "".join("<row>" + "".join(f'<c t="inlineStr"><is><t>{cell}</t></is></c>' for cell in row) + "</row>" for row in rows)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as book:
        book.writestr("[Content_Types].xml", '<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>')
        book.writestr("_rels/.rels", relations("officeDocument", "xl/workbook.xml"))
        book.writestr("xl/_rels/workbook.xml.rels", relations("worksheet", "sheet.xml"))
        book.writestr("xl/workbook.xml",
                      f'<workbook xmlns="{SHEET}" xmlns:r="{RELATION}"><sheets><sheet name="people" sheetId="1" r:id="r1"/></sheets></workbook>')
        book.writestr("xl/sheet.xml", f'<worksheet xmlns="{SHEET}"><sheetData>{cells}</sheetData></worksheet>')


def measure_size(bench: Any, people: int) -> dict[str, float]:
    ours = bench.another(f"upkeep-{people}", 0)
    server, folder, took = ours.holdfast, ours.folder, {}
    write_workbook(folder / "people.xlsx", people)
    took["import of a workbook"] = ours.take("profile", folder / "people.xlsx")
    (folder / "more.json.gz").write_bytes(gzip.compress("".join(json.dumps({**person(i), "zip": "10001"}) + "\n" for i in range(people)).encode()))
    took["import of gzipped JSON"] = ours.take("profile", folder / "more.json.gz")

    signed = server.signed(2, edit=lambda text: ours.edit(text).replace("  views:\n    from:", FIND_BY))
    took["adoption that counts its consequences"] = seconds_of(lambda: server.cli("agreement", "adopt", signed, "--yes", profile=TRUSTEE))
    trustee = ours.client(TRUSTEE)
    took["building the lookup index"] = seconds_of(
        lambda: server.wait_for(lambda: trustee.call("GET", "/v1/status").json()["lookups"][0]["index"] == "ready"))

    (folder / "ids.txt").write_text("".join(f"p{i}\n" for i in range(people // 2, people // 2 + people)))
    took["suppression list, half without a record"] = seconds_of(
        lambda: server.cli("suppress", "marketing", "--from", folder / "ids.txt", profile=WRITER))

    server.cli("backup", folder / "backup", "--keys", folder / "keys", profile=TRUSTEE)
    ours.restore(folder / "backup", folder / "keys")
    took["first start after a restore"] = ours.start_seconds()
    ours.stop()
    return took


def measure(bench: Any) -> None:
    small, large = (measure_size(bench, people) for people in SIZES)
    for number, work in enumerate(small):
        bench.table.row(f"upkeep_{number}", f"{work}, {SIZES[1]:,} people", "s", [large[work]], f"{SIZES[0]:,} people", [small[work]],
                        reach=12, stretch=10, less=True)
