"""A reference that a flow does not give still causes entries, so every view counts it as a token."""
import json

import pytest
from holdfast import run
from social import App, start_social, with_social

JSON = {"Content-Type": "application/json"}
FLOWS = """flows:
  mail: {to: bytedance, use: essential.service, gives: {messages: {text: clear}}, erase-within: 14d}
  tally: {to: bytedance, use: essential.service, gives: {comments: {video: clear}}, counts: [comments.by-video]}
  quality: {to: bytedance, use: essential.service, gives: {reports: {text: clear}}}
"""


def with_flows(text):
    return text.replace("flows:\n", FLOWS, 1)


@pytest.fixture
def server(tmp_path):
    one = start_social(tmp_path, with_flows)
    app = App(one)
    app.join("ana", "ben")
    app.put("messages", "ana", "m-1", sender="ben", text="Hello")
    yield one
    one.stop()


def read_mail(server, subject="ana"):
    return App(server, "bytedance").call("GET", f"/v1/flows/mail/subjects/{subject}")


def test_the_response_names_the_pseudonyms_that_notices_will_name(server):
    operator, pseudonym = App(server, "bytedance"), App(server).export("ben")["pseudonym"]
    headers = read_mail(server).headers
    assert (headers["Holdfast-Referenced"], headers["Holdfast-Referenced-Count"]) == (pseudonym, "1")
    batch = operator.call("POST", "/v1/flows/mail/batch", '"ana"\n', {"Content-Type": "application/x-ndjson"})
    assert batch.lines()[0]["referenced"] == [pseudonym]
    assert json.loads(server.cli("get", "mail", "ana", "--json", profile="bytedance").stdout)["referenced"] == [pseudonym]
    App(server).erase("ben")
    assert [each["pseudonym"] for each in operator.call("GET", "/v1/notices").json()["notices"]] == [pseudonym]


def test_more_people_than_a_header_holds_are_counted_there_and_listed_in_a_batch(server):
    app, senders = App(server), [f"sender-{number}" for number in range(128)]
    app.join(*senders)
    for sender in senders:
        app.put("messages", "ana", sender, sender=sender, text="Hi")
    headers = read_mail(server).headers
    assert (headers["Holdfast-Referenced"], headers["Holdfast-Referenced-Count"]) == (None, "129")
    batch = App(server, "bytedance").call("POST", "/v1/flows/mail/batch", '"ana"\n', {"Content-Type": "application/x-ndjson"})
    assert len(set(batch.lines()[0]["referenced"])) == 129


def test_ask_check_the_report_and_the_export_show_the_token(server):
    read_mail(server)
    path = server.folder / "agreement-1.yaml"
    ways = json.loads(run("agreement", "ask", "what can bytedance learn by mail", path, "--json").stdout)["ways"]
    assert ("messages.sender", "token") in {(item["name"], item["form"]) for way in ways for item in way["carries"]}
    learned = [item for each in json.loads(server.report("--json"))["disclosures"] for item in each["learned"]]
    assert ("messages.sender", "token") in {(item["name"], item["form"]) for item in learned}
    assert [each["gives"]["messages"]["sender"] for each in App(server).export("ben")["recipients"] if each["flow"] == "mail"] == ["token"]
    text = path.read_text().replace("user.content.private, on-erasure: remove", "user.social, on-erasure: remove")
    path.write_text(text.replace("prohibitions:\n", "prohibitions:\n  - {never: user.social, to: {country: CN}}\n"))
    refused = run("agreement", "check", path, check=False)
    assert "whom the records of 'messages' reference" in refused.stdout + refused.stderr


def test_a_version_that_renames_a_reference_leaves_its_stored_records_out(server):
    def renamed(text):
        text = with_flows(with_social(text)).replace("      sender: {", "      author: {")
        return text.replace("from: [sender]", "from: [author]").replace("{sender: clear", "{author: clear")

    after = server.signed(2, edit=renamed)
    assert "leave out the stored records" in run("agreement", "diff", server.folder / "agreement-1.yaml", after, check=False).stdout
    run("agreement", "adopt", after, "--dir", server.dir, "--as", "oracle")
    App(server).put("messages", "ana", "m-2", author="ben", text="Again")
    assert read_mail(server).json() == {"messages": [{"text": "Again"}]}


def test_no_write_takes_a_record_out_of_its_legal_hold(server):
    app = App(server)
    app.put("reports", "ana", "r-1", accused="ben", text="Threats")
    app.erase("ben")
    for method, fields in (("PATCH", {"accused": None}), ("PATCH", {"accused": "ana"}), ("PUT", {"text": "Threats"})):
        assert app.row(method, "reports", "ana", "r-1", fields, status=403).code == "vault.hold.reference"
    app.row("PATCH", "reports", "ana", "r-1", {"text": "More threats"})
    assert app.rows("reports", "ana", "moderation") == [{"accused": "ben", "text": "More threats"}]
    assert App(server, "bytedance").rows("reports", "ana", "quality") == []


def test_the_overview_shows_counts_which_name_nobody(server):
    App(server, "bytedance").call("POST", "/v1/flows/tally/count", {"index": "comments.by-video", "where": {"video": "v"}})
    assert [each["exact_counts"] for each in json.loads(server.report("--json"))["countries"] if each["country"] == "CN"] == [1]
    server.report("-o", server.folder / "report.html")
    assert "1 exact count, which can be about anybody" in (server.folder / "report.html").read_text()
