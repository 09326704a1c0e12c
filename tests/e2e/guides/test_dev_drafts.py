"""`holdfast dev` with the files from which `agreement new` drafted the agreement, and with an edited configuration."""
import gzip
import json
import pathlib
import re
import shlex
import subprocess
from collections.abc import Callable
from typing import Any

import pytest

from holdfast import HANG_SECONDS, run
from test_dev import ANY_PORT, TEMPLATE, WITNESSED, Dev, flow, start, typed  # noqa: F401
from workbooks import archive, parts_of, row, workbook

Start = Callable[..., Dev]
GERMAN = ("Kundenliste\r\n\r\nKunden-Nr.;Vorname;Straße;Geburtsdatum;Newsletter\r\n"
          "K-1;Zoë;Hauptstraße 1;01.04.1990;ja\r\nK-2;Jörg;Am Weg 2;02.03.1985;nein\r\n")
GERMAN_RECORD = {"vorname": "Zoë", "strasse": "Hauptstraße 1", "geburtsdatum": "1990-04-01", "newsletter": True}
CUSTOMERS = "id,first_name,email\n1,Ann,ann@example.org\n2,Bo,bo@example.org\n"
ORDERS = "order_id,customer_id,total,created_at\n70,1,9.50,2026-03-01 10:00:00\n71,1,NULL,2026-03-02 11:00:00\n72,2,3.25,2026-03-03 12:00:00\n"


def draft(folder: pathlib.Path, *words: str) -> None:
    run("agreement", "new", *words, "--country", "DE", cwd=folder)


def stored(told: dict[str, Any], subject: str) -> Any:
    """Everything that is stored of a person, including the fields that no flow gives."""
    exported = json.loads(run("export", subject, "--as", "app", "--dir", told["directory"]).stdout)
    return {name: [record["fields"] for record in each["records"]] for name, each in exported["collections"].items()}


@pytest.mark.parametrize("name, content, options, subject, record", [
    ("Kunden 2026.csv", GERMAN.encode("utf-8-sig"), (), "K-1", GERMAN_RECORD),
    ("Kunden.csv", GERMAN.encode("windows-1252"), ("--encoding", "windows-1252"), "K-1", GERMAN_RECORD),
    ("Kunden.txt", GERMAN.replace(";", "\t").encode("utf-16"), (), "K-1", GERMAN_RECORD),
    ("users.csv.gz", gzip.compress(CUSTOMERS.encode()), (), "1", {"first_name": "Ann", "email": "ann@example.org"}),
    ("contacts.csv", b'E-Mail,Last Name,"City, state"\nann@example.org,Lee,"Salem, OR"\n', (), "ann@example.org",
     {"e_mail": "ann@example.org", "last_name": "Lee", "city_state": "Salem, OR"}),
    ("staff.xlsx", workbook(row("Employee ID", "Last Name", "E-Mail"), row("e-1", "Lee", "ann@example.org")), (), "e-1",
     {"last_name": "Lee", "e_mail": "ann@example.org"}),
], ids=["excel-utf8", "excel-ansi", "excel-unicode", "gzip", "address-as-id", "workbook"])
def test_the_drafts_own_file_is_imported(tmp_path: pathlib.Path, start: Start, name: str, content: bytes,  # noqa: F811
                                         options: tuple[str, ...], subject: str, record: dict[str, Any]) -> None:
    (tmp_path / name).write_bytes(content)
    draft(tmp_path, name, *options)
    told = start("agreement.yaml", "--data", name, *options, *ANY_PORT).told()
    assert list(stored(told, subject).values()) == [[record]]
    (sample,) = typed(flow(told, "service")["get"]).values()
    assert sample and sample.items() <= record.items()


def test_related_files_in_any_order_and_after_edits(tmp_path: pathlib.Path, start: Start) -> None:  # noqa: F811
    (tmp_path / "customers.csv").write_text(CUSTOMERS)
    (tmp_path / "orders.csv").write_text(ORDERS)
    draft(tmp_path, "customers.csv", "orders.csv", "--exclude", "customers.first_name")
    dev = start("agreement.yaml", "--data", "orders.csv", "--data", "customers.csv", *ANY_PORT)
    told = dev.told()
    assert [(each["file"], each["left_out"]) for each in told["data"]] == [("customers.csv", ["first_name"]), ("orders.csv", [])]
    data = stored(told, "1")
    assert data["customers"] == [{"email": "ann@example.org"}]
    assert sorted((each["created_at"][:16], "total" in each) for each in data["orders"]) == [("2026-03-01T10:00", True), ("2026-03-02T11:00", False)]
    (tmp_path / "orders.csv").write_text(ORDERS + "73,1,1.75,2026-03-04 13:00:00\n")
    subprocess.run(["bash", "-c", f"until {flow(told, 'service')['get']} | grep -q 2026-03-04T13; do sleep 0.1; done"],
                   check=True, timeout=HANG_SECONDS)


def test_an_id_column_that_the_user_had_to_name(tmp_path: pathlib.Path, start: Start) -> None:  # noqa: F811
    (tmp_path / "list.csv").write_text("badge,shoe,hat\nb-7,wide,felt\nb-8,wide,felt\n")
    draft(tmp_path, "list.csv", "--people", "list=badge")
    told = start("agreement.yaml", "--data", "list.csv", *ANY_PORT).told()
    assert stored(told, "b-7") == {"list": [{"shoe": "wide", "hat": "felt"}]}


def test_the_command_that_the_draft_prints_imports_each_sheet(tmp_path: pathlib.Path, start: Start) -> None:  # noqa: F811
    sheets = {name: "".join(row(*line.split(",")) for line in text.splitlines()) for name, text in [("Orders", ORDERS), ("Customers", CUSTOMERS)]}
    (tmp_path / "my shop.xlsx").write_bytes(archive(parts_of(sheets | {"Notes": row("Ask Ann about it")})))
    printed = run("agreement", "new", "my shop.xlsx", "--country", "DE", cwd=tmp_path).stdout
    (words,) = re.findall(r"(?m)^To try it with test data: holdfast dev (.*)$", printed)
    told = start(*shlex.split(words), *ANY_PORT).told()
    assert {name: len(records) for name, records in stored(told, "1").items()} == {"customers": 1, "orders": 2}


def kept_config(folder: pathlib.Path, start: Start, agreement: str = TEMPLATE) -> pathlib.Path:  # noqa: F811
    (folder / "agreement.yaml").write_text(agreement)
    dev = start("agreement.yaml", "--keep", "kept", *ANY_PORT)
    assert dev.told()["ok"] and dev.end() == 0
    return folder / "kept/holdfast.yaml"


@pytest.mark.parametrize("has_record", [True, False], ids=["this-version", "earlier-version"])
def test_edits_to_the_configuration_are_kept_and_used(tmp_path: pathlib.Path, start: Start, has_record: bool) -> None:  # noqa: F811
    config = kept_config(tmp_path, start, WITNESSED)
    console = 'console:\n  listen: "127.0.0.1:0"\n\n  # Behind my proxy.\n  url: https://console.example\n'
    config.write_text(re.sub(r"(?m)^console:.*\n", console, config.read_text()) + "# Mine.\nthreads: 1")
    if not has_record:
        (tmp_path / "kept/.dev-settings").unlink()
    for _ in range(2):
        dev = start("agreement.yaml", "--keep", "kept", *ANY_PORT)
        told = dev.told()
        assert told["console_url"] == "https://console.example/" and dev.end() == 0
        text = config.read_text()
        assert console in text and "# Mine.\nthreads: 1\n" in text
        assert re.findall(r'url: "(.*)"', text) == [each["url"] for each in told["witnesses"]]
        assert "holdfast.yaml" not in (tmp_path / "errors").read_text()


def test_an_edited_address_stays_until_an_option_overrides_it(tmp_path: pathlib.Path, start: Start) -> None:  # noqa: F811
    config = kept_config(tmp_path, start)
    config.write_text(re.sub(r"(?m)^listen:.*", 'listen: "localhost:0"', config.read_text()))
    for options, host, warns in [((), "localhost", False), ((), "localhost", False), (ANY_PORT, "127.0.0.1", True)]:
        dev = start("agreement.yaml", "--keep", "kept", *options)
        assert dev.told()["url"].startswith(f"https://{host}:") and dev.end() == 0
        assert ("holdfast.yaml: your change to 'listen' is replaced" in (tmp_path / "errors").read_text()) == warns


@pytest.mark.parametrize("key, edit, code", [
    ("listen", 'listen: "0.0.0.0:0"', "cli.dev.loopback"),
    ("evidence-listen", 'evidence-listen: "0.0.0.0:0"', "cli.dev.loopback"),
    ("console", 'console: {lisen: "127.0.0.1:0"}', "config.key.unknown"),
])
def test_a_wrong_edit_is_refused_and_left_in_place(tmp_path: pathlib.Path, start: Start, key: str, edit: str, code: str) -> None:  # noqa: F811
    config = kept_config(tmp_path, start)
    text = re.sub(rf"(?m)^{key}:.*", edit, config.read_text())
    config.write_text(text)
    done = run("dev", "agreement.yaml", "--keep", "kept", cwd=tmp_path, check=False)
    assert done.returncode == 2 and f"[{code}]" in done.stderr and "holdfast.yaml" in done.stderr and config.read_text() == text
