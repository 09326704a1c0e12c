"""One import is enough for people who reference each other, and an id is the same however it was pasted."""
import json
import os
import urllib.parse

import pytest

from holdfast import Holdfast, disclose, run
from workbooks import row, workbook

COLLECTIONS = """\
  members:
    from: [app-us]
    keep: 5y
    fields:
      name: {type: text, category: user.name}
      email: {type: text, category: user.contact.email}
      partner: {sees: all, type: subject, category: user.social, on-erasure: blank}
    indexes:
      by-email: {by: [email], unique: true}
  letters:
    from: [app-us]
    key: id
    keep: 5y
    fields:
      recipient: {sees: all, type: subject, category: user.social, on-erasure: remove}
flows:
  site:
    to: app-us
    use: essential.service
    gives: {members: {name: clear, partner: clear}, letters: {recipient: clear}}
"""
FIRST_CHUNK_ROWS = 8192


def with_members(text):
    return text.replace("flows:\n", COLLECTIONS)


class Site:
    def __init__(self, server, folder):
        self.server, self.folder, self.client = server, folder, server.client("app-us")

    def load(self, content, *options, code=0, name="people.csv", collection="members", **more):
        (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
        done = run("import", collection, self.folder / name, "--json", *options, "--dir", self.server.dir, "--as", "app-us", check=False, **more)
        assert done.returncode == code, done.stdout + done.stderr
        return {**json.loads(done.stdout or "{}"), "stderr": done.stderr}

    def read(self, subject, collection="members"):
        answer = disclose(self.client, "site", subject)
        return answer.json()[collection] if answer.status == 200 else None

    def put(self, subject, **fields):
        path = "/v1/collections/members/subjects/" + urllib.parse.quote(subject, safe="")
        return self.client.call("PUT", path, json.dumps(fields), {"Content-Type": "application/json"}).status

    def exists(self, subject):
        return self.client.call("GET", f"/v1/subjects/{urllib.parse.quote(subject, safe='')}/export").status == 200


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("references")).start(adopt=False)
    try:
        one.adopt(edit=with_members)
        yield one
    finally:
        one.stop()


@pytest.fixture
def site(server, tmp_path):
    return Site(server, tmp_path)


def rejected(report):
    return {error["row"]: error["code"] for error in report["errors"]}


@pytest.mark.parametrize("options", [(), ("--replace",)])
def test_pairs_cycles_and_forward_references_need_one_import(site, options):
    prefix = "r" if options else "m"
    partners = {prefix + one: prefix + other for one, other in ("ab", "ba", "cc", "de", "ef", "fd", "gh", "hi", "ii")}
    table = "subject,partner\n" + "".join(f"{one},{other}\n" for one, other in partners.items())
    report = site.load(table, *options)
    assert (report["rows"], report["created"], report["changed"]) == (9, 9, 0)
    assert {one: site.read(one)["partner"] for one in partners} == partners
    assert site.load(table, *options)["unchanged"] == 9
    site.server.cli("erase", prefix + "a", "--yes")
    assert not site.read(prefix + "b").get("partner") and site.server.verify().returncode == 0


def test_records_with_keys_reference_each_others_subjects(site):
    rows = [{"subject": one, "id": "1", "recipient": other} for one, other in (("k1", "k2"), ("k2", "k1"), ("k3", "k0"))]
    report = site.load(json.dumps(rows), name="letters.json", collection="letters", code=1)
    assert rejected(report) == {3: "vault.reference.unknown"} and not site.exists("k3")
    assert [site.read(one, "letters") for one in ("k1", "k2")] == [[{"recipient": "k2"}], [{"recipient": "k1"}]]


def test_a_reference_to_nobody_or_to_a_rejected_row_creates_nobody(site):
    assert site.put("owner", email="taken@example.org") == 201
    report = site.load("subject,email,partner\nn1,,n2\nn2,,n3\nn3,,nobody\nn4,,n5\nn5,taken@example.org,n4\n"
                       "n6,,n9\nn7,twice@example.org,n8\nn8,,n7\nn9,twice@example.org,\nn10,,n11\nn11,,\n", code=1)
    assert sorted(rejected(report)) == [2, 3, 4, 5, 6, 7, 10, 11] and report["created"] == 2 and report["without_values"] == 1
    assert [n for n in range(1, 12) if site.exists(f"n{n}")] == [7, 8] and not site.exists("nobody")
    assert site.load("subject,partner\ne1,e2\ne2,e1\n", "--if-exists", code=1)["rejected"] == 2 and not site.exists("e1")


def test_a_cycle_spans_chunks_and_the_later_row_still_wins(site):
    count = FIRST_CHUNK_ROWS + 50
    ring = "".join(f"ring{n},First,ring{(n + 1) % count}\n" for n in range(count))
    report = site.load(f"subject,name,partner\n{ring}ring0,Last,ring7\nlate,,nobody\n", "--last-wins", code=1)
    assert (report["created"], report["changed"], rejected(report)) == (count, 1, {count + 3: "vault.reference.unknown"})
    assert site.read("ring0") == {"name": "Last", "partner": "ring7"} and site.read(f"ring{count - 1}")["partner"] == "ring0"


def test_many_waiting_rows_are_kept_in_a_temporary_file(site):
    table = "subject,name,partner\n" + "".join(f"big{n},{'x' * 60000},big{(n + 1) % 300}\n" for n in range(300))
    report = site.load(table, code=3, env={**os.environ, "TMPDIR": str(site.folder / "missing")})
    assert "cli.import.spool" in report["stderr"] and not site.exists("big0")
    assert site.load(table)["created"] == 300 and site.read("big299") == {"name": "x" * 60000, "partner": "big0"}


def test_a_reference_is_read_like_an_id(site):
    site.put("NULL", name="A real name")
    report = site.load("subject,name,partner\ns1,A,s2 \ns2 ,B,zoe\u0308\nzo\u00eb,C,\u202as1\u202c\ns3,D,NULL\ns4,E,-\ns5,F, \n")
    assert [site.read(one).get("partner") for one in ("s1", "s2", "zo\u00eb", "s3", "s4", "s5")] == ["s2", "zo\u00eb", "s1", None, None, None]
    assert any("partner: 2 values" in note for note in report["notes"])
    site.load("subject,partner\ns3,NULL\n", "--null", "none")
    assert site.read("s3")["partner"] == "NULL"
    assert any("pandas" in each for each in site.load("subject,partner\n1001,\n1002,1001.0\n", code=1)["warnings"])


PASTED = {"\u202a+49\u00a0170\u2011555\u202c": "+49 170-555", "\u200e\u2066anna\u2069 ": "anna", "be\u200bn\ufeff": "ben",
          "mu\u00adller": "muller", "Auf\u200clage\u200d": "Auflage", "\u200f\u05d3\u05df\u200f": "\u05d3\u05df"}


@pytest.mark.parametrize("name", ["ids.csv", "ids.ndjson", "ids.xlsx"])
def test_an_id_with_invisible_characters_is_erased_by_what_people_see(site, name):
    content = {"ids.csv": "subject,name\n" + "".join(f"{id},N\n" for id in PASTED),
               "ids.ndjson": "".join(json.dumps({"subject": id, "name": "N"}) + "\n" for id in PASTED),
               "ids.xlsx": workbook(row("subject", "name"), *(row(id, "N") for id in PASTED))}[name]
    assert any("6 ids have invisible" in note for note in site.load(content, "--recreate", name=name)["notes"])
    assert all(site.read(seen) == {"name": "N"} for seen in PASTED.values())
    site.server.cli("erase", "+49 170-555", "--yes")
    site.server.cli("erase", "\u202danna\u202c", "--yes")
    (site.folder / "list").write_text("\u200e\n".join(PASTED) + "\n\u200e\n")
    assert "4 erased; 2 not found" in site.server.cli("erase", "--from", site.folder / "list", "--yes").stderr
    assert not any(map(site.exists, PASTED.values()))


def test_joiners_that_shape_a_word_or_an_emoji_stay(site):
    ids = ["\u0646\u0627\u0645\u0647\u200c\u0627\u06cc", "\u0dc1\u0dca\u200d\u0dbb\u0dd3", "\u0d05\u0d35\u0d28\u0d4d\u200d",
           "a\U0001f469\U0001f3fd\u200d\U0001f4bb", "\U0001f3f3\ufe0f\u200d\U0001f308", "1\ufe0f\u20e3", "\u845b\U000e0100",
           "\U0001f3f4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"]
    assert site.load("subject,name\n" + "".join(f"{id},N\n" for id in ids))["notes"] == []
    assert all(site.read(id) == {"name": "N"} for id in ids)
    assert rejected(site.load("subject,name\n\u200e,N\n\u202aNULL\u202c,N\n", code=1)) == {2: "cli.import.empty", 3: "cli.import.empty"}


def test_an_id_that_is_stored_with_invisible_characters_stays_reachable(site):
    stored = "\u202a+1 555\u202c"
    site.put(stored, name="Old")
    assert site.load(f"subject,name,partner\n{stored} ,New,\nfriend,F,{stored}\n")["changed"] == 1
    assert site.read(stored)["name"] == "New" and site.read("friend")["partner"] == stored and not site.exists("+1 555")
    assert "invisible characters" in site.server.cli("erase", "+1 555", "--yes", check=False).stderr
    site.server.cli("erase", stored, "--yes")
    assert not site.exists(stored)
