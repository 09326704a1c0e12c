"""Files as people have them: read for what they mean, or refused with what to do; nothing held is lost in silence."""
import json
import re
import subprocess
import threading
import unicodedata
import urllib.parse

import pytest

from holdfast import BINARY, HANG_SECONDS, Holdfast, disclose

FIELDS = """      orders: {type: integer, category: user.behavior.purchase_history}
      spent: {type: decimal, category: user.behavior.purchase_history}
      newsletter: {type: boolean, category: user.behavior}
      tags: {type: list of text, category: user.behavior}
      occupation:"""
GIVEN = "{profile: {name: clear, email: clear, zip: clear, birthdate: clear, language: clear"


def with_more_fields(text):
    more = ", orders: clear, spent: clear, newsletter: clear, tags: clear"
    return text.replace("      occupation:", FIELDS, 1).replace(GIVEN, GIVEN + more, 1)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("files"))
    one.start(adopt=False)
    one.adopt(edit=with_more_fields)
    yield one
    one.stop()


@pytest.fixture
def bring(server, tmp_path):
    """Imports a file of this content; `@` in it, but in an address, is an id of the test's own."""
    def call(content, *options, collection="profile", name="rows.csv", encoding="utf-8", check=True):
        (tmp_path / name).write_bytes(re.sub(r"(?<!\w)@", tmp_path.name, content).encode(encoding))
        done = server.cli("import", collection, tmp_path / name, "--json", *options, check=False)
        if check:
            assert done.returncode == 0, done.stderr + done.stdout
        done.told = json.loads(done.stdout) if done.stdout else None
        return done
    return call


@pytest.fixture
def held(server, tmp_path):
    def call(suffix="", flow="account", collection="profile"):
        answer = disclose(server.client("app-us"), flow, tmp_path.name + suffix)
        return answer.json()[collection] if answer.status == 200 else None
    return call


def test_a_second_file_changes_only_the_columns_that_it_has(bring, held):
    first = bring("subject,name,email,zip\n@,Zoë Muster,a@example.org,01067\n").told
    assert (first["accepted"], first["created"]) == (1, 1)
    second = bring("subject,email\n@,b@example.org\n").told
    assert (second["accepted"], second["created"], second["changed"]) == (1, 0, 1)
    assert held() == {"name": "Zoë Muster", "email": "b@example.org", "zip": "01067"}
    assert bring("subject,email\n@,b@example.org\n").told["unchanged"] == 1
    told = bring("subject,zip\n@,\n").told  # a column that the file has, without a value
    assert told["emptied"] == 1 and "1 stored value was removed" in told["warnings"][0]
    assert held() == {"name": "Zoë Muster", "email": "b@example.org"}
    told = bring("subject,zip\n@,01067\n", "--replace").told
    assert told["emptied"] == 2 and "2 stored values were removed, because --replace" in told["warnings"][0]
    assert held() == {"zip": "01067"}


def test_rows_of_json_change_only_the_members_that_they_have(bring, held):
    bring('[{"subject": "@", "name": "A", "zip": "1"},\n {"subject": "@", "email": "a@example.org"}]', "--last-wins", name="ROWS.JSON")
    assert held() == {"name": "A", "email": "a@example.org", "zip": "1"}
    told = bring('{"subject": "@", "zip": null}\n', name="rows.ndjson").told
    assert told["changed"] == 1 and held() == {"name": "A", "email": "a@example.org"}
    wrong = bring('{"subject": "@", "zip": 1067, "birthdate": "soon"}\n', name="rows.ndjson", check=False)
    assert wrong.returncode == 1 and wrong.told["rejected"] == 1
    assert [error["field"] for error in wrong.told["errors"]] == ["zip", "birthdate"]
    assert wrong.told["errors"][0]["detail"] == "expected a text in quotes, found a number"


def test_a_value_with_members_of_its_own_is_told_as_that(bring):
    wrong = bring('{"subject": "@", "name": {"first": "A", "last": "B"}, "address": {"city": "C"}}\n', name="rows.ndjson",
                  check=False)
    assert [(error["field"], error["code"]) for error in wrong.told["errors"]] == [
        ("name", "disclosure.value.text"), ("address", "record.field.unknown")]


def test_what_a_program_sends_replaces_the_record(server, held, tmp_path):
    app = server.client("app-us")
    for row in ("name,zip\n{},A,1\n", "zip\n{},2\n"):
        answer = app.call("POST", "/v1/collections/profile/import", "subject," + row.format(tmp_path.name), {"Content-Type": "text/csv"})
        assert answer.json()["accepted"] == 1
    assert held() == {"zip": "2"}


def test_a_person_twice_in_a_file_is_told(server, bring, held, tmp_path):
    refused = bring("subject,name\n@-1,First\n@-1,Second\n", check=False)
    assert refused.returncode == 1 and refused.told["errors"][0]["code"] == "cli.import.repeated" and held("-1") == {"name": "First"}
    told = bring("subject,name\n@,First\n@,Second\n", "--last-wins").told
    assert (told["rows"], told["accepted"], told["created"], told["replaced"]) == (2, 2, 1, 1)
    assert held() == {"name": "Second"}
    text = server.cli("import", "profile", tmp_path / "rows.csv", "--last-wins").stdout
    assert "2 accepted (1 changed, 1 replaced by a later row), 0 already stored, 0 rejected" in text


def test_a_row_without_values_makes_nobody(server, bring, held, tmp_path):
    told = bring("subject,name\n@,\n").told
    assert (told["rows"], told["accepted"], told["without_values"]) == (1, 0, 1)
    assert held() is None
    assert server.client("app-us").call("GET", f"/v1/subjects/{tmp_path.name}/export").status == 404


def test_writers_at_once_lose_no_field(server, held, tmp_path):
    fields, failed = ("name", "email", "zip", "language"), []

    def write(field):
        client = server.client("app-us")
        for number in range(20):
            rows = f"subject,{field}\n" + "".join(f"{tmp_path.name}-{i},{number}\n" for i in range(10))
            answer = client.call("PATCH", "/v1/collections/profile/import", rows, {"Content-Type": "text/csv"})
            if answer.status != 200 or answer.json()["accepted"] != 10:
                failed.append(answer.body)

    threads = [threading.Thread(target=write, args=(field,)) for field in fields]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not failed
    for i in range(10):
        assert held(f"-{i}") == dict.fromkeys(fields, "19")


def test_a_retry_of_a_change_is_told_the_same(server, held, tmp_path):
    app, path = server.client("app-us"), "/v1/collections/profile/import"
    headers = {"Content-Type": "text/csv", "Idempotency-Key": tmp_path.name}
    row = f"subject,name\n{tmp_path.name},A\n"
    first = app.call("PATCH", path, row, headers)
    app.call("PATCH", path, f"subject,name\n{tmp_path.name},B\n", {"Content-Type": "text/csv"})
    assert app.call("PATCH", path, row, headers).body == first.body
    assert held() == {"name": "B"}
    assert app.call("POST", path, row, headers).code == "idempotency.reused"


def test_a_table_of_a_european_spreadsheet(bring, held):
    done = bring("\ufeffsubject;name;birthdate;spent;orders;newsletter;tags\r\n"
                 "@;Zoë Muster;1.4.1990;1.234,50;7;ja;vip, regular\r\n;;;;;;\r\nSumme;;;1.234,50;7;;\r\n",
                 "--date-format", "birthdate=D.M.YYYY", "--boolean", "ja/nein", "--list-separator", ",", check=False)
    assert done.returncode == 1 and (done.told["accepted"], done.told["rejected"]) == (1, 1), done.stderr
    assert done.told["errors"][0]["code"] == "cli.import.total" and done.told["errors"][0]["row"] == 4
    assert held() == {"name": "Zoë Muster", "birthdate": "1990-04-01", "spent": "1234.5", "orders": 7, "newsletter": True,
                      "tags": ["vip", "regular"]}


def test_a_column_settles_what_one_cell_leaves_open(bring, held):
    done = bring("subject,spent,birthdate\n@-1,1.200,02/03/1990\n@-2,\"1.234,50\",28/02/1990\n")
    assert done.told["notes"] == ["birthdate: 2 dates were read as day, month, year, as row 3 shows"]
    assert held("-1") == {"spent": "1200", "birthdate": "1990-03-02"}
    wrong = bring("subject,birthdate\n@-3,02/03/1990\n@-4,28/02/1990\n", "--date-format", "birthdate=M/D/YYYY", check=False)
    assert wrong.returncode == 1 and wrong.told["rejected"] == 2 and held("-3") is None
    ambiguous = bring("subject,spent\n@-3,1.500\n@-4,12.000\n", check=False)
    assert ambiguous.told["rejected"] == 2 and "--decimal ," in str(ambiguous.told["errors"])


def test_joined_tables_keep_their_columns(bring, held):
    bring("subject,name,zip\n@-1,Ann,89073\n\ufeffsubject,zip,name\n@-2,53111,Ben\n")
    assert held("-1") == {"name": "Ann", "zip": "89073"} and held("-2") == {"name": "Ben", "zip": "53111"}
    refused = bring("subject,name,zip\n@-3,Ann,89073\nsubject,name,email\n@-4,Ben,b@example.org\n", check=False)
    assert refused.returncode == 2 and "row 3" in refused.stderr and "cli.import.header" in refused.stderr
    assert held("-3") is None


def test_cells_mean_what_programs_put_into_them(bring, held):
    bring('subject,zip,tags\n="@",="01067","[\'Cr\\xe8me\', \'a\\nb\']"\n')
    assert held() == {"zip": "01067", "tags": ["Crème", "a\nb"]}
    bring("subject\tname\tzip\n@\ta\\nb\\\\c\t\\N\n", name="rows.tsv")
    assert held()["name"] == "a\nb\\c" and "zip" not in held()
    done = bring("subject\tname\n@\tc:\\new\n", name="rows.tsv")
    assert held()["name"] == "c:\\new" and "backslash" in done.stderr
    assert "1001.0" in bring("subject,zip\n@,10001.0\n").told["warnings"][0]


def test_a_polish_file_needs_its_encoding(bring, held):
    rows = "subject,name\r\n@,Łukasz Wałęsa\r\n"
    refused = bring(rows, encoding="cp1250", check=False)
    assert refused.returncode == 2 and "line 2" in refused.stderr and "--encoding" in refused.stderr
    done = bring(rows, "--encoding", "windows-1252", encoding="cp1250")
    assert "wrong encoding" in done.told["warnings"][0]
    bring(rows, "--encoding", "windows-1250", encoding="cp1250")
    assert held() == {"name": "Łukasz Wałęsa"}


def test_a_code_page_is_never_half_imported(bring, held):
    rows = "subject,name\r\n@,Ann\r\n@-2,Zoë\r\n"
    refused = bring(rows, encoding="cp1252", check=False)
    assert refused.returncode == 2 and "line 3" in refused.stderr and "--encoding windows-1252" in refused.stderr
    assert held() is None
    bring(rows, "--encoding", "windows-1252", encoding="cp1252")
    assert held("-2") == {"name": "Zoë"}
    bring(rows.replace("Zoë", "Zoé"), encoding="utf-16")
    assert held("-2") == {"name": "Zoé"}


def test_times_of_a_database(bring, held):
    rows = "subject,event,video,at\n@,1,v,2026-12-01 10:00:00\n@,2,v,2026-12-01 10:00:00+00\n"
    refused = bring(rows, collection="views", check=False)
    assert refused.told["errors"][0]["code"] == "cli.import.timezone" and "--timezone" in refused.told["errors"][0]["detail"]
    bring(rows, "--timezone", "Europe/Berlin", collection="views")
    at = sorted(view["at"] for view in held(flow="history", collection="views"))
    assert at == ["2026-12-01T09:00:00.000Z", "2026-12-01T10:00:00.000Z"]


def test_one_person_under_two_spellings_is_one(server, bring, held, tmp_path):
    apart = unicodedata.normalize("NFD", "é")
    bring(f"subject,name\n@-é ,A\n\u00a0@-{apart},B\n", "--last-wins")
    assert held("-é") == {"name": "B"} and held("-" + apart) is None
    for id in (f" {tmp_path.name}-é", f"{tmp_path.name}-{apart}"):
        assert json.loads(server.cli("get", "account", id).stdout)["profile"] == {"name": "B"}
    server.cli("erase", f"{tmp_path.name}-{apart} ", "--yes")
    assert held("-é") is None
    done = bring("subject,name\n@-x,A\n@-X,B\n")
    assert "letter case" in done.told["warnings"][0] and "rows 2 and 3" in done.told["warnings"][0]
    assert held("-x") == {"name": "A"}


def test_who_is_held_under_another_spelling_stays_reachable(server, bring, held, tmp_path):
    app, old = server.client("app-us"), tmp_path.name + "-old "
    answer = app.call("PUT", "/v1/collections/profile/subjects/" + urllib.parse.quote(old), '{"name": "A"}', {"Content-Type": "application/json"})
    assert answer.status == 201
    assert held("-old") is None and held("-old ") == {"name": "A"}, "a program's id is taken to the byte"
    bring("subject,zip\n@-old ,1\n")
    assert held("-old ") == {"name": "A", "zip": "1"} and held("-old") is None
    assert json.loads(server.cli("get", "account", old).stdout)["profile"] == {"name": "A", "zip": "1"}
    (tmp_path / "ids.txt").write_text(f"{old}\n {tmp_path.name}-none\n")
    lines = server.cli("batch", "account", tmp_path / "ids.txt", check=False).stdout.splitlines()
    assert json.loads(lines[0])["data"]["profile"]["name"] == "A" and "error" in json.loads(lines[1])


def test_what_a_person_asks_for_holds_for_every_spelling_that_programs_used(server, held, tmp_path):
    app, (whole, apart) = server.client("app-us"), (unicodedata.normalize(form, tmp_path.name + "-é") for form in ("NFC", "NFD"))
    for id in (whole, apart):
        assert server.deposit(app, urllib.parse.quote(id)).status == 201
    assert "another Unicode form" in server.cli("export", whole).stderr
    server.cli("restrict", whole)
    for id in (whole, apart):
        assert app.call("GET", f"/v1/flows/account/subjects/{urllib.parse.quote(id)}").code == "subject.restricted"
    server.cli("erase", f"{whole} ", "--yes")
    assert held("-é") is None and held(unicodedata.normalize("NFD", "-é")) is None


def test_nobody_reaches_another_by_a_spelling(server, tmp_path):
    app, person = server.client("app-us"), server.subject_client(tmp_path.name)
    for id in (tmp_path.name, tmp_path.name + " "):
        assert server.deposit(app, urllib.parse.quote(id)).status == 201
    written = {"Holdfast-Subject-Ids": "as-written"}
    assert person.call("GET", f"/v1/subjects/%20{tmp_path.name}/export", headers=written).status == 200
    assert person.call("GET", f"/v1/subjects/{tmp_path.name}%20/export", headers=written).code == "caller.subject"
    wrong = app.call("GET", f"/v1/subjects/{tmp_path.name}/export", headers={"Holdfast-Subject-Ids": "any"})
    assert wrong.status == 400 and wrong.code == "request.ids"


def test_options_of_a_table_are_not_for_rows_of_json(bring):
    refused = bring("{}", "--separator", ";", name="rows.ndjson", check=False)
    assert refused.returncode == 2 and "cli.import.mapping" in refused.stderr


def test_rows_of_json_are_not_held_under_another_id_than_the_one_named(bring, held, tmp_path):
    address = tmp_path.name + "@example.org"
    done = bring(json.dumps({"subject": "@", "email": address}), "--subject", "email", name="rows.ndjson")
    assert done.told["columns_left_out"] == ["subject"] and held() is None and held("@example.org") == {"email": address}


def test_the_column_of_ids_fills_the_field_of_its_name(bring, held, tmp_path):
    rows = f"Email,name\n{tmp_path.name}@example.org,Ann\n"
    bring(rows, "--subject", "email", "--only", "name")
    assert held("@example.org") == {"name": "Ann"}
    bring(rows, "--subject", "email")
    assert held("@example.org") == {"name": "Ann", "email": f"{tmp_path.name}@example.org"}


def test_a_format_names_its_field_in_the_letters_of_the_header(bring, held):
    bring("subject,Birthdate\n@,1.2.1990\n", "--date-format", "Birthdate=D.M.YYYY")
    assert held() == {"birthdate": "1990-02-01"}


def test_what_a_pipe_showed_too_late_is_told_with_how_to_mend_it(server, held, tmp_path):
    filler, name = "x" * 12_000, tmp_path.name
    rows = "subject,name,birthdate\n" + "".join(f"{name}-{i},{filler},03/04/1990\n" for i in range(399)) + f"{name}-last,y,25/04/1990\n"
    words = ("import", "profile", "-", "--format", "csv", "--json")
    done = server.cli(*words, "--date-format", "birthdate=M/D/YYYY", input=rows, check=False)
    told = json.loads(done.stdout)
    assert done.returncode == 1 and (told["accepted"], told["rejected"]) == (399, 1) and held("-7")["birthdate"] == "1990-03-04"
    assert "birthdate: 399 values above row 401 are most likely wrong" in told["warnings"][0]
    option = re.search(r"--date-format (\S+)$", told["warnings"][0])[1]
    assert server.cli(*words, "--date-format", option, input=rows).returncode == 0
    assert held("-7")["birthdate"] == "1990-04-03" and held("-last")["birthdate"] == "1990-04-25"


def test_records_that_never_change_are_put_right_as_the_warning_says(server, held, tmp_path):
    rows = "subject,event,video,at\n" + "".join(f"{tmp_path.name},{i},{'x' * 12_000},03/04/2020\n" for i in range(399))
    rows += f"{tmp_path.name},last,y,25/04/2020\n"
    words = ("import", "views", "-", "--format", "csv", "--json", "--timezone", "UTC")
    done = server.cli(*words, "--date-format", "at=M/D/YYYY", input=rows, check=False)
    warning = json.loads(done.stdout)["warnings"][0]
    assert "remove each with DELETE" in warning, warning
    path = f"/v1/collections/views/subjects/{tmp_path.name}/records/7"
    assert server.client("app-us").call("DELETE", path).status == 200
    again = server.cli(*words, "--date-format", re.search(r"--date-format (\S+)$", warning)[1], input=rows, check=False)
    assert json.loads(again.stdout)["accepted"] == 2, again.stdout[-2000:]
    assert "2020-04-03T00:00:00.000Z" in [view["at"] for view in held(flow="history", collection="views")]


def test_a_dry_run_says_what_an_import_would_and_deposits_nothing(server, bring, held, tmp_path):
    content = ("subject,name,birthdate,orders\n@-1,A,1990-04-01,7\n@-2,B,soon,7\n@-3,C,,1.5\n@-4,D,,99999999999999999999\n"
               + "x" * 2000 + ",E,,\n")
    tried = bring(content, "--dry-run", "--rejects", tmp_path / "tried", check=False)
    assert tried.returncode == 1 and tried.told["dry_run"] and (tried.told["accepted"], tried.told["rejected"]) == (1, 4)
    assert held("-1") is None
    text = server.cli("import", "profile", tmp_path / "rows.csv", "--dry-run", check=False).stdout
    assert "5 rows: 1 would be accepted, 4 rejected; nothing was deposited" in text
    refused = server.cli("import", "profile", tmp_path / "rows.csv", "--dry-run", profile="bytedance", check=False)
    assert refused.returncode == 4 and "collection.party" in refused.stderr
    done = bring(content, "--rejects", tmp_path / "done", check=False)
    assert not done.told["dry_run"] and done.told["errors"] == tried.told["errors"] and held("-1")
    assert (tmp_path / "tried").read_text() == (tmp_path / "done").read_text()


def test_a_dry_run_tries_rows_of_json(bring, held):
    rows = '[{"subject": "@-1", "name": "A"}, {"subject": "@-2", "zip": 7}, {"subject": "@-3", "zap": "7"}]'
    tried, done = (bring(rows, *options, name="rows.json", check=False) for options in (["--dry-run"], []))
    assert [error["row"] for error in tried.told["errors"]] == [2, 3] and tried.told["errors"] == done.told["errors"]


def test_dates_that_pandas_counts_are_read_from_json(bring, held):
    rows = '[{"subject":"@","birthdate":638928000000}]'
    assert bring(rows, name="rows.json", check=False).returncode == 1
    bring(rows, "--date-format", "birthdate=unix-ms", name="rows.json")
    assert held() == {"birthdate": "1990-04-01"}


def test_advice_on_a_list_holds_it_in_parts(bring, held):
    refused = bring("subject,tags\n@,vip|new\n", check=False)
    separator = re.search(r'--list-separator "(.+?)"', refused.told["errors"][0]["detail"])[1]
    assert "--list-separator" in bring("subject,tags\n@,vip|new\n", "--list-separator", ",").told["warnings"][0]
    bring("subject,tags\n@,vip|new\n", "--list-separator", separator)
    assert held() == {"tags": ["vip", "new"]}


def test_an_import_whose_server_stays_away_says_how_far_it_came(holdfast, tmp_path):
    words = [BINARY, "import", "profile", "-", "--format", "csv", "--dir", holdfast.dir, "--as", "app-us"]
    with subprocess.Popen([str(word) for word in words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as done:
        done.stdin.write("subject,name\n" + "".join(f"{i},{'x' * 500}\n" for i in range(12_000)))
        done.stdin.flush()
        holdfast.wait_for(lambda: disclose(holdfast.client("app-us"), "account", "8000").status == 200)
        holdfast.stop()
        out, err = done.communicate("last,x\n", timeout=HANG_SECONDS)
    assert done.returncode == 3 and "profile: " in out and " accepted" in out and "Run the same command again" in err, err
