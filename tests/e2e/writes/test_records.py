"""Many records of one subject, page by page; one of them corrected or removed; and whom a collection holds something on."""
import json
import time
import urllib.parse

import pytest

from holdfast import Holdfast, disclose

JSON = {"Content-Type": "application/json"}
OWN = """flows:
  own:
    to: subject via app-us
    use: essential.service
    gives: {views: {video: clear}, profile: {zip: clear}}
  watched:
    to: bytedance
    use: essential.service.operations.support
    gives: {views: {video: token}}
"""


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("records"))
    one.start(adopt=False)
    one.adopt(edit=lambda text: text.replace("flows:\n", OWN, 1))
    yield one
    one.stop()


def views(client, subject, numbers, **more):
    lines = "".join(json.dumps({"subject": subject, "event": str(i), "video": f"v{i}", **more}) + "\n" for i in numbers)
    answer = client.call("POST", "/v1/collections/views/import", lines, {"Content-Type": "application/x-ndjson"})
    assert answer.status == 200 and answer.json()["rejected"] == 0, answer.body


def page(client, subject, flow="history", collection="views", **query):
    query = urllib.parse.urlencode(query)
    return client.call("GET", f"/v1/flows/{flow}/subjects/{subject}/records/{collection}" + ("?" + query if query else ""))


def keys(answer):
    assert answer.status == 200, answer.body
    return [int(record["key"]) for record in answer.json()["records"]]


def test_the_newest_come_first_and_the_rest_page_by_page(server):
    app = server.client("app-us")
    views(app, "ann", range(250))
    first = page(app, "ann", newest=3)
    record = first.json()["records"][0]
    assert (record["key"], record["fields"]) == ("249", {"video": "v249"}) and record["deposited"].endswith("Z")
    entry = app.call("GET", "/v1/entries/" + first.headers["Holdfast-Receipt"]).json()
    assert (entry["kind"], entry["collection"], entry["records"]) == ("released", "views", 3)
    seen, cursor = [], {}
    while True:
        answer = page(app, "ann", newest=40, **cursor)
        seen += keys(answer)
        if "next" not in answer.json():
            break
        cursor = {"cursor": answer.json()["next"]}
    assert seen == list(range(249, -1, -1))
    assert len(keys(page(app, "ann"))) == 100
    assert page(app, "nobody").code == "vault.subject.unknown"


def test_a_range_of_keys_or_times(server):
    app = server.client("app-us")
    views(app, "ben", range(100))
    between = page(app, "ben", newest=1).json()["records"][0]["deposited"]
    time.sleep(0.002)  # the next are of a later millisecond
    views(app, "ben", range(100, 120))
    assert keys(page(app, "ben", after="9", before="13")) == [12, 11, 10]
    later = page(app, "ben", newest=1).json()["records"][0]["deposited"]
    assert keys(page(app, "ben", since=later)) == list(range(119, 99, -1))
    assert keys(page(app, "ben", until=later, newest=2)) == [99, 98]
    assert keys(page(app, "ben", until=between)) == []


def test_what_a_page_refuses(server):
    app, operator = server.client("app-us"), server.client("bytedance")
    views(app, "cat", range(30))
    server.deposit(app, "cat")
    narrowed = page(operator, "cat", flow="watched", newest=2)
    assert [set(record) for record in narrowed.json()["records"]] == [{"fields"}] * 2, "keys and times are the depositors'"
    assert page(operator, "cat", flow="watched", after="3").code == "flow.range"
    following = page(operator, "cat", flow="watched", newest=2, cursor=narrowed.json()["next"])
    assert following.status == 200 and following.json()["records"] != narrowed.json()["records"]
    assert page(app, "cat", cursor="x").code == "page.cursor"
    views(app, "cleo", range(3))
    assert page(app, "cleo", cursor=page(app, "cat", newest=1).json()["next"]).code == "page.cursor", "another's"
    assert page(app, "cat", newest=1001).code == "request.query"
    assert page(app, "cat", newst=1).code == "request.query"
    assert page(app, "cat", flow="own", collection="profile").code == "collection.single"
    assert page(app, "cat", flow="account").code == "flow.collection"
    assert page(app, "cat", flow="feed").code == "flow.kind"
    assert page(operator, "cat").code == "flow.party"


def test_newest_of_many_costs_what_newest_of_few_does(server):
    app = server.client("app-us")
    views(app, "few", range(100))
    views(app, "many", range(50_000))

    def once(subject):
        start = time.perf_counter()
        assert len(keys(page(app, subject, newest=20))) == 20
        return time.perf_counter() - start

    # In turn, so that whatever else the machine does meets both; the quickest is what the work itself takes.
    few, many = zip(*((once("few"), once("many")) for _ in range(200)))
    assert min(many) <= 1.5 * min(few), (min(many), min(few))


def change(client, method, subject, key, body=None, **headers):
    headers = {k.replace("_", "-"): v for k, v in headers.items()}
    return client.call(method, f"/v1/collections/views/subjects/{subject}/records/{key}", body and json.dumps(body),
                       {**(JSON if body else {}), **headers})


def test_one_record_is_corrected_or_removed_and_that_is_on_record(server):
    app, operator = server.client("app-us"), server.client("bytedance")
    views(app, "dan", range(300), watched=5)
    corrected = change(app, "PATCH", "dan", 7, {"video": "other"}, Idempotency_Key="c")
    assert (corrected.status, corrected.json()["outcome"]) == (200, "replaced")
    assert change(app, "PATCH", "dan", 7, {"video": "other"}, Idempotency_Key="c").json() == corrected.json()
    removed = change(app, "DELETE", "dan", 8, Idempotency_Key="r")
    assert (removed.status, removed.json()["outcome"]) == (200, "removed")
    assert change(app, "DELETE", "dan", 8, Idempotency_Key="r").json() == removed.json()
    assert change(app, "DELETE", "dan", 8).code == "vault.record.unknown"
    assert change(app, "PATCH", "dan", 8, {"video": "x"}).code == "vault.record.unknown"
    assert change(app, "DELETE", "nobody", 8).status == 404
    assert change(operator, "DELETE", "dan", 9).code == "collection.party"
    assert change(app, "DELETE", "dan", 9, If_Match='"1"').code == "vault.record.version"
    held = app.call("GET", "/v1/subjects/dan/export").json()["collections"]["views"]["records"]
    assert [record["key"] for record in held] == [str(i) for i in range(300) if i != 8]
    assert held[7]["fields"]["video"] == "other" and held[7]["fields"]["watched"] == held[6]["fields"]["watched"]
    kinds = [app.call("GET", f"/v1/entries/{answer.json()['receipt']}").json()["kind"] for answer in (corrected, removed)]
    assert kinds == ["record.corrected", "record.removed"]


def test_who_deposits_lists_the_subjects(server):
    app, operator = server.client("app-us"), server.client("bytedance")
    ids = {f"list-{i}" for i in range(25)}
    for subject in ids:
        server.deposit(app, subject)

    def listed(**query):
        found, cursor = [], {}
        while True:
            answer = app.call("GET", "/v1/collections/profile/subjects?" + urllib.parse.urlencode({**query, **cursor}))
            assert answer.status == 200, answer.body
            found += answer.json()["subjects"]
            if "next" not in answer.json():
                return found, answer
            cursor = {"cursor": answer.json()["next"]}

    for limit in (1, 7, 1000):
        found, last = listed(limit=limit)
        assert len(found) == len(set(found)) and ids <= set(found)
        entry = app.call("GET", "/v1/entries/" + last.headers["Holdfast-Receipt"]).json()
        assert (entry["kind"], entry["collection"]) == ("subjects.listed", "profile")
    app.call("PUT", "/v1/subjects/list-1/restriction")
    app.call("DELETE", "/v1/subjects/list-2")
    assert ids - set(listed(limit=10)[0]) == {"list-1", "list-2"}
    assert operator.call("GET", "/v1/collections/profile/subjects").code == "collection.party"
    assert app.call("GET", "/v1/collections/profile/subjects?cursor=x").code == "page.cursor"


def test_who_is_restricted_still_sees_their_own(server):
    app = server.client("app-us")
    views(app, "eve", range(3))
    server.deposit(app, "eve")
    assert server.subject_client("eve").call("PUT", "/v1/subjects/eve/restriction").status == 200
    assert disclose(app, "own", "eve").json()["views"] == [{"video": "v0"}, {"video": "v1"}, {"video": "v2"}]
    assert keys(page(app, "eve", flow="own", newest=1)) == [2]
    for flow in ("account", "history"):
        assert disclose(app, flow, "eve").code == "subject.restricted"
    assert page(app, "eve").code == "subject.restricted"
    views(app, "eve", range(3, 4))
    assert app.call("DELETE", "/v1/subjects/eve").status == 200
    assert disclose(app, "own", "eve").status == 404


def test_outsiders_verify_and_report_all_of_it(server):
    verified = server.verify()
    assert verified.returncode == 0, verified.stdout + verified.stderr
    handled = {(row["what"], row["collection"]): row for row in json.loads(server.report("--json"))["handled"]}
    assert handled["corrected", "views"]["records"] == handled["removed", "views"]["records"] == 1
    assert handled["listed", "profile"]["subjects"] >= 25 and handled["removed", "views"]["party"]["name"] == "app-us"
