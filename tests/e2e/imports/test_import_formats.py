"""Workbooks, gzip, JSON exports and the text formats of databases: read for what they mean, or refused with the cause."""
import datetime
import gzip
import io
import json
import subprocess
import zipfile

import openpyxl
import pytest

from holdfast import BINARY, HANG_SECONDS, Holdfast, disclose
from test_import_files import with_more_fields
from workbooks import archive, number, parts_of, row, workbook


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("formats"))
    one.start(adopt=False)
    one.adopt(edit=with_more_fields)
    yield one
    one.stop()


@pytest.fixture
def load(server, tmp_path):
    """Imports the content from a file of this name, or from a pipe for "-", and expects this exit code."""
    def call(name, content, *options, code=0, collection="profile"):
        content = content.encode() if isinstance(content, str) else content
        if name != "-":
            (tmp_path / name).write_bytes(content)
        words = [BINARY, "import", collection, name, "--json", *options, "--dir", server.dir, "--as", "app-us"]
        done = subprocess.run(words, input=content if name == "-" else b"", capture_output=True, cwd=tmp_path, timeout=HANG_SECONDS)
        assert done.returncode == code, (done.stdout + done.stderr)[:3000]
        report = json.loads(done.stdout) if done.stdout else {}
        return report | (json.loads(done.stderr.splitlines()[-1])["error"] if code > 1 else {})
    return call


@pytest.fixture
def held(server):
    def call(subject, flow="account", collection="profile"):
        answer = disclose(server.client("app-us"), flow, subject)
        return answer.json()[collection] if answer.status == 200 else None
    return call


def faults(report):
    return [(error["row"], error["field"], error["code"]) for error in report["errors"]]


def test_a_workbook_of_openpyxl(load, held):
    book = openpyxl.Workbook()
    book.active.append(["Members"])
    book.active.append([])
    book.active.append(["Subject", "name", "zip", "birthdate", "orders", "spent", "newsletter"])
    book.active.append([6400123, "Zoë <Muster>", 2134, datetime.date(1985, 11, 2), 7, 1.234, True])
    book.active.append(["x-2", None, None, None, "=1+1"])
    book.active["C4"].number_format = "00000"
    book.create_sheet("Empty")
    book.save(out := io.BytesIO())
    for name, options in (("people.xlsx", []), ("-", ["--format", "xlsx", "--decimal", ","])):
        assert faults(load(name, out.getvalue(), *options, code=1)) == [(5, "orders", "cli.import.formula")]
        assert held("6400123") == {"name": "Zoë <Muster>", "zip": "02134", "birthdate": "1985-11-02", "orders": 7, "spent": "1.234",
                                   "newsletter": True}


def test_cells_as_excel_writes_them(load, held):
    strings = ["<r><t>Ya</t></r><r><rPr><b/></rPr><t>mada</t></r><rPh><t>ヤマダ</t></rPh>", "<t>a_x000D_\nb_x005F_x0041_</t>"]
    report = load("people.xlsx", workbook(
        row("subject", "name", "zip", "spent", "orders"),
        row("c-1", '<c t="s"><v>0</v></c>', '<c t="str"><f>A1</f><v>01067</v></c>', number("19.989999999999998"), "<c><f>1+1</f><v>2</v></c>"),
        row("c-2", '<c r="B7" t="s"><v>1</v></c>', '<c r="D7"><v>0.30000000000000004</v></c>', '<c r="H7"><v>1</v></c>',
            attributes='r="7" hidden="1"'),
        row("c-3", '<c t="e"><v>#REF!</v></c>'),
        row("c-4", "Di", '<c s="1"/>', '<c t="e"><v>#N/A</v></c>'),
        row("<c/>", "<c/>"), strings=strings), code=1)
    assert faults(report) == [(8, "name", "cli.import.formula")] and report["rows"] == 4
    assert held("c-1") == {"name": "Yamada", "zip": "01067", "spent": "19.99", "orders": 2}
    assert held("c-2") == {"name": "a\nb_x0041_", "spent": "0.3"} and held("c-4") == {"name": "Di"}
    assert "hidden" in report["warnings"][0] and "first in row 7" in report["warnings"][1]


def merged(ranges, *rows):
    parts = parts_of({"Sheet1": [row(*(cell or "<c/>" for cell in line.split(","))) for line in rows]})
    listed = "".join(f'<mergeCell ref="{each}"/>' for each in ranges.split())
    parts["xl/worksheets/sheet0.xml"] = parts["xl/worksheets/sheet0.xml"].replace("</sheetData>", f"</sheetData><mergeCells>{listed}</mergeCells>")
    return archive(parts)


def test_cells_merged_over_rows_give_each_row_their_value(load, held):
    report = load("people.xlsx", merged("C3:C5 A1:C1 A7:A8 B7:B8", "Households", "subject,name,zip", "h-1,Ann,10115", "h-2,Bo", "h-3,Cy,not shown",
                                        "h-4,Di", "h-5,Ed,20095", ""))
    assert [held(f"h-{n}").get("zip") for n in range(1, 6)] == ["10115", "10115", "10115", None, "20095"]
    assert report["rows"] == 5 and any("cells filled: 2" in note for note in report["notes"])
    load("views.xlsx", merged("A2:A3", "subject,event,video", "h-1,1,a", ",2,b"), collection="views")
    assert len(held("h-1", "history", "views")) == 2


def test_a_cell_merged_over_named_columns_is_rejected(load, held):
    report = load("people.xlsx", merged("A2:D2 B1:C1 B3:C3 B4:D4", "subject,name,,zip", "Berlin", "w-1,Ann,,10115", "w-2,Bo"), code=1)
    assert {(number, code) for number, _, code in faults(report)} == {(2, "cli.import.merged"), (4, "cli.import.merged")}
    assert held("w-1") == {"name": "Ann", "zip": "10115"} and held("Berlin") is held("w-2") is None and not report["warnings"]


def test_merged_cells_in_the_header(load, held):
    report = load("people.xlsx", merged("A1:A2 B1:C1 D1:D2", "subject,Address,,orders", ",name,zip", "top-1,Ann,10115,3"))
    assert report["rows"] == 1 and held("top-1") == {"name": "Ann", "zip": "10115", "orders": 3}
    report = load("people.xlsx", merged("B1:C1", "subject,name,,zip", "top-2,Bo,Berg,10115"))
    assert any("merged cells in the header" in warning for warning in report["warnings"])


def test_dates_of_a_workbook(load, held):
    header = row("subject", "birthdate")
    load("a.xlsx", workbook(header, row("d-1", number(31353, 1)), formats=[14]))
    load("b.xlsx", workbook(header, row("d-2", number(29891, 1)), formats=[r"dd\.mm\.yyyy"], properties='<workbookPr date1904="true"/>'))
    assert held("d-1") == held("d-2") == {"birthdate": "1985-11-02"}
    # What a spreadsheet in the US makes of a CSV file with 02/11/1985 and 14/03/1990.
    swapped = load("c.xlsx", workbook(header, row("d-3", number(31089, 1)), row("d-4", "14/03/1990"), formats=[14]), code=1)
    assert "swapped" in swapped["errors"][0]["detail"] and held("d-3") is None
    views = workbook(row("subject", "event", "at", "watched"), row("d-1", "e", number("46357.416666666664", 1), number("1.0416666666666667E-3", 2)),
                     formats=[22, 46])
    assert faults(load("d.xlsx", views, collection="views", code=1)) == [(2, "at", "cli.import.timezone")]
    load("d.xlsx", views, "--timezone", "Europe/Berlin", collection="views")
    assert held("d-1", "history", "views")[0]["at"] == "2026-12-01T09:00:00.000Z"


def test_long_numbers_keep_their_digits_or_are_rejected(load, held):
    def ids(*stored):
        return workbook(row("subject", "name"), *(row(number(each), "A") for each in stored))
    report = load("a.xlsx", ids("123456789012345", "4111111111111110", "1.2345678901234501E+18"), code=1)
    assert faults(report) == [(3, "subject", "cli.import.rounded"), (4, "subject", "cli.import.rounded")] and held("123456789012345")
    load("b.xlsx", ids("7234567890123456789", "4111111111111110"))
    assert held("7234567890123456789") and held("4111111111111110")


def test_the_sheet_is_the_one_that_fits_or_is_named(load, held):
    def sheets(*names, **options):
        return archive(parts_of({"Cover": [row("Our members")]} | {name: [row("subject", "name"), row("s-1", name)] for name in names}, **options))
    assert "'New'" in load("a.xlsx", sheets("Old", "New", hidden=["Old"]))["notes"][0] and held("s-1") == {"name": "New"}
    refused = load("a.xlsx", sheets("North", "South"), code=2)
    assert refused["code"] == "cli.import.sheet" and "Cover, North, South" in str(refused) and held("s-1") == {"name": "New"}
    for option, name in (("south", "South"), ("2", "North")):
        load("a.xlsx", sheets("North", "South"), "--sheet", option)
        assert held("s-1") == {"name": name}
    load("a.xlsx", sheets("North", "Profile"))
    assert held("s-1") == {"name": "Profile"}
    assert load("a.xlsx", sheets("North"), "--sheet", "East", code=2)["code"] == "cli.import.sheet"


def test_what_is_not_read_is_named(load, held):
    compound = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + bytes(600_000)
    parts = parts_of({"Sheet1": [row("subject", "name"), row("n-1", "Ann")]})
    sheet = "xl/worksheets/sheet0.xml"
    for content, cause in (
        (compound, "old Excel format"), (compound + "EncryptedPackage".encode("utf-16-le"), "encrypted"),
        (archive({"mimetype": "application/vnd.oasis.opendocument.spreadsheet"}, zipfile.ZIP_STORED), ".ods"),
        (archive({"people.csv": "subject\n1\n"}), "unpack"), (b"\x28\xb5\x2f\xfd", "zstdcat"), (b"<html><table>", "HTML"),
        (archive(parts)[:-40], "truncated"), (archive(parts, zipfile.ZIP_STORED).replace(b"Ann", b"Bob"), "damaged"),
        (archive(parts | {sheet: parts[sheet][:-12]}), "damaged"),
        (archive(parts | {sheet: '<!DOCTYPE a [<!ENTITY b "c">]>' + parts[sheet]}), "damaged"),
        (archive(parts | {sheet: parts[sheet] + " " * 100_000_000}), "200 times"),
    ):
        assert cause in str(load("people.xlsx", content, code=2))
    assert held("n-1") is None


def test_gzip_is_read_from_files_and_pipes(load, held):
    load("a.csv.gz", gzip.compress(b"subject,name\ng-1,A") + gzip.compress(b"nn\ng-2,Bo\n") + bytes(512))
    load("a.json.gz", gzip.compress(b'[{"subject": "g-3", "name": "Cy"}]'))
    load("-", gzip.compress("subject,name\ng-4,Zoë\n".encode("utf-16")), "--format", "csv")
    assert [held(f"g-{i}")["name"] for i in range(1, 5)] == ["Ann", "Bo", "Cy", "Zoë"]


def test_damaged_gzip_is_never_a_success(load, held):
    whole = gzip.compress(b"subject,name\nt-1,Ann\n")
    for content in (whole[:-1], whole[:-8], whole[:15], whole + whole[:5], whole[:-8] + bytes(4) + whole[-4:], whole + b"t-2,Bo\n"):
        for name in ("a.csv.gz", "-"):
            assert load(name, content, "--format", "csv", code=2)["code"] == "cli.import.gzip"
    assert held("t-1") is None
    long = gzip.compress(b"subject,name\n" + b"".join(b"t-%d,%s\n" % (i, b"x" * 50_000) for i in range(100)))
    report = load("-", long[:-4], "--format", "csv", "--dry-run", code=2)
    assert report["code"] == "cli.import.gzip" and 0 < report["accepted"] < 100
    assert load("a.xlsx.gz", gzip.compress(b"PK\x03\x04" + bytes(100_000_000)), code=2)["code"] == "cli.import.expansion"


def test_a_json_export_is_mapped(load, held):
    rows = ('{"_id": {"$oid": "j-1"}, "Emails": [{"value": "a@example.org"}], "home": {"zip": 94105}, "born": "02.11.1985", "logins": 3}\n'
            '{"_id": {"$oid": 98765432109876543210}, "born": "14.03.1990", "total": "12345678901234.5678"}\n'
            '{"born": null}\n{"_id": {"$oid": "j-3"}\n')
    options = ("--subject", "_id.$oid", "--map", "email=emails[0].value,zip=home.zip,birthdate=born,spent=total")
    report = load("a.ndjson", rows, *options, code=1)
    assert faults(report) == [(3, "subject", "cli.import.empty"), (4, "", "cli.import.json")] and report["columns_left_out"] == ["logins"]
    assert report["notes"] == ["birthdate: 2 dates were read as day, month, year, as row 2 shows"]
    assert held("j-1") == {"email": "a@example.org", "zip": "94105", "birthdate": "1985-11-02"}
    assert held("98765432109876543210") == {"birthdate": "1990-03-14", "spent": "12345678901234.5678"}
    load("a.json", '[{"id": "j-1", "home": null}, {"id": "j-2", "home": {"zip": "1"}, "mail": "b@example.org"}]',
         "--subject", "id", "--map", "zip=home.zip,email=mail")
    assert held("j-1") == {"email": "a@example.org", "birthdate": "1985-11-02"}
    assert load("a.ndjson", rows, *options[:3], "zip=home.plz", code=2)["where"] == "home.plz"


def test_copy_text_never_merges_rows(load, held):
    rows = 'subject\tname\tzip\nq-1\t"call after five\t{}\nq-2\tCy\t2\nq-3\tscreen of 27"\t3\n'
    assert load("a.tsv", rows.format("1"), code=2)["code"] == "cli.import.quotes" and held("q-1") is None
    assert load("a.tsv", rows.format("\\N"))["accepted"] == 3 and held("q-1") == {"name": '"call after five'}
    assert load("a.tsv", rows.format("1"), "--quotes", "literal")["rows"] == 3 and held("q-3")["name"] == 'screen of 27"'


def test_apostrophes_of_an_export_are_removed_with_a_note(load, held):
    rows = "subject,name,email,zip\n'7700123,'t Hooft,\"'ida@example.org\",'02134\n"
    assert len(load("a.csv", rows)["notes"]) == 3
    assert held("7700123") == {"name": "'t Hooft", "email": "ida@example.org", "zip": "02134"}
    load("a.csv", rows, "--keep-apostrophes")
    assert held("'7700123")["zip"] == "'02134"


def test_a_file_without_a_header_is_refused_without_its_values(load):
    for rows in ("1\tIda Voss\tida@example.org\t\\N\n", "ida,Ida Voss,member\n"):
        refused = load("a.txt", rows, code=2)
        assert "add a first row" in str(refused) and "ida" not in str(refused).lower()
