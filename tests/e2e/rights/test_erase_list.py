"""An erasure that did not happen never looks like success: damaged ids, ids with a dash, and lists that end early."""
import http.server
import json
import os
import signal
import ssl
import subprocess
import threading

import pytest

from holdfast import BINARY, HANG_SECONDS, bring_in, disclose, run

UUID = "550e8400-e29b-41d4-a716-446655440000"


def hold(server, *ids):
    bring_in(server.client("app-us"), "profile", [{"subject": id, "zip": "1"} for id in ids])


def is_held(server, id):
    return disclose(server.client("app-us"), "account", id).status == 200


def erase_list(server, folder, text, *more, encoding="utf-8"):
    (folder / "ids.txt").write_bytes(text.encode(encoding))
    return server.cli("erase", "--from", folder / "ids.txt", "--yes", *more, check=False)


def erase_words(server, *words):
    return [str(word) for word in (BINARY, "erase", *words, "--yes", "--dir", server.dir, "--as", "app-us")]


def test_a_damaged_id_erases_nobody_else_and_fails_with_its_cause(shared, tmp_path):
    cases = [("'7100001", "7100001", "an apostrophe"), ("7100002", "'7100002", "an apostrophe"), ('="7100003"', "7100003", '="..."'),
             ("\u201c7100004\u201d", "7100004", "quotation marks"), ("7100005.0", "7100005", "format of a number"),
             ("7100006", "007100006", "leading zeros"), ("7100007", "\u202d7100007\u202c", "invisible"),
             ("{%s}" % UUID.upper(), UUID, "letter case")]
    held = [id for _, id, _ in cases]
    hold(shared, *held)
    done = erase_list(shared, tmp_path, "".join(f"{given}\n" for given, _, _ in cases))
    assert done.returncode == 1 and "8 may still be held" in done.stderr and "71000" not in done.stderr
    doubts = [json.loads(line)["doubt"] for line in done.stdout.splitlines()]
    assert [doubt["held_as"] for doubt in doubts] == held and all(is_held(shared, id) for id in held)
    for doubt, (_, _, cause) in zip(doubts, cases):
        assert cause in doubt["detail"] and doubt["detail"] in done.stderr
    one = shared.cli("erase", "7100002", "--yes", check=False)
    assert one.returncode == 5 and "an apostrophe" in one.stderr and "nothing was erased" in one.stderr

    exact = "".join(json.dumps(id) + "\n" for id in held)
    assert erase_list(shared, tmp_path, exact).returncode == 0 and not any(is_held(shared, id) for id in held)
    again = erase_list(shared, tmp_path, exact)
    assert again.returncode == 0 and "8 ids matched nobody (lines 1, 2," in again.stderr


def test_an_id_inside_pasted_text_fails_and_so_do_several(shared, tmp_path):
    hold(shared, "lee@x.org", "w23", "w26")
    done = erase_list(shared, tmp_path, 'Ann Lee <lee@x.org>\n"Ann Lee" <lee@x.org>\n<td>w23</td>\nw23 w26\n')
    doubts = [json.loads(line)["doubt"] for line in done.stdout.splitlines()]
    assert done.returncode == 1 and [doubt.get("held_as") for doubt in doubts] == ["lee@x.org", "lee@x.org", "w23", None]
    assert "line 4: not erased: it contains the ids of several subjects" in done.stderr


def test_a_list_of_addresses_that_are_no_ids_fails(shared, tmp_path):
    done = erase_list(shared, tmp_path, "in-a-field@x.org\n")
    assert done.returncode == 1 and "NOT erased; 'holdfast find'" in done.stderr


@pytest.mark.parametrize("id, cause", [("7.20001E+06", "exponent"), ("7200012345678910000", "15th digit"), ("#REF!", "error message")])
def test_an_id_that_lost_characters_fails(shared, tmp_path, id, cause):
    done = erase_list(shared, tmp_path, f"\n{id}\n")
    assert done.returncode == 1 and "line 2: not erased" in done.stderr and cause in done.stderr


def test_the_id_that_is_given_comes_first_and_its_neighbour_stays(shared, tmp_path):
    hold(shared, "'ida", "ida", "'bo", "bo")
    done = shared.cli("erase", "'ida", "--yes")
    assert "erased, but a subject exists" in done.stderr
    erase_list(shared, tmp_path, "'ida\n")
    assert is_held(shared, "ida") and not is_held(shared, "'ida")
    both = erase_list(shared, tmp_path, "bo\n'bo\n")
    assert both.returncode == 0 and "warning" not in both.stderr


def test_only_a_party_that_may_erase_hears_of_similar_ids(shared):
    hold(shared, "'7300001")
    written = {"Holdfast-Subject-Ids": "as-written"}
    for caller, status in ((shared.client("treasury"), 403), (shared.subject_client("7300001"), 404)):
        answer = caller.call("DELETE", "/v1/subjects/7300001", headers=written)
        assert answer.status == status and b"apostrophe" not in answer.body


def test_a_saved_column_is_read_without_its_header_and_empty_cells(shared, tmp_path):
    hold(shared, "Customer ID", "s\u00f8ren", "7400001", "7400002")
    text = 'Customer ID,\r\ns\u00f8ren,\r\n"7400001";;\r\n,\r\n\t7400002\r\n'
    refused = erase_list(shared, tmp_path, text, encoding="cp1252")
    assert refused.returncode == 2 and "--encoding" in refused.stderr and "nothing was erased" in refused.stderr
    done = erase_list(shared, tmp_path, text, "--encoding", "windows-1252", encoding="cp1252")
    assert done.returncode == 0 and "3 erased; 0 not found" in done.stderr and "line 1 was skipped as a header" in done.stderr
    assert is_held(shared, "Customer ID")


@pytest.mark.parametrize("command", [("erase", "--yes"), ("export",), ("restrict",), ("choices",), ("get", "account")])
def test_an_id_that_begins_with_a_dash_is_never_taken_for_options(shared, command):
    words = (*command, "--dir", shared.dir, "--as", "app-us")
    for id in ("-hT4kq9", "-oT4kq9", "--T4kq9"):
        done = run(*words, id, check=False)
        assert done.returncode == 2 and "then -- and the id" in done.stderr and not done.stdout, id
    id = "-hT4" + command[0]
    hold(shared, id)
    assert "Usage" not in run(*words, "--", id).stdout
    assert is_held(shared, id) == (command[0] not in ("erase", "restrict"))


@pytest.mark.parametrize("output", ["pipe", "full", "closed"])
def test_a_list_is_erased_to_its_end_when_the_receipts_are_lost(shared, tmp_path, output):
    last = f"{output}-last"
    hold(shared, last, f"{output}-first")
    (tmp_path / "ids.txt").write_text(f"{output}-first\n" * 4096 + last)
    reader, writer = os.pipe()
    os.close(reader)
    with open("/dev/full", "wb") as full, open(writer, "wb") as pipe:
        done = subprocess.run(erase_words(shared, "--from", tmp_path / "ids.txt"), stdout=full if output == "full" else pipe,
                              stderr=subprocess.PIPE, text=True, timeout=HANG_SECONDS,
                              preexec_fn=(lambda: os.close(1)) if output == "closed" else None)
    assert done.returncode == 1 and "0 of 4097 were not erased" in done.stderr and not is_held(shared, last)


@pytest.mark.parametrize("ending", ["interrupt", "connection"])
def test_a_list_that_ends_early_says_how_many_are_left(shared, tmp_path, ending):
    waiting, finished = threading.Event(), threading.Event()

    class AnswersOneFullRequest(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            ids = self.rfile.read(int(self.headers["Content-Length"])).splitlines()
            if len(ids) < 4096:
                waiting.set()
                finished.wait(HANG_SECONDS)
                return
            body = b"".join(b'{"subject":%s,"asked":1,"done":2}\n' % id for id in ids)
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(shared.dir / "tls/server.crt", shared.dir / "tls/server.key")
    (tmp_path / "ids.txt").write_text("".join(f"u-{i}\n" for i in range(5000)))
    with http.server.HTTPServer(("127.0.0.1", 0), AnswersOneFullRequest) as mock, open(tmp_path / "receipts", "wb") as receipts:
        mock.socket = context.wrap_socket(mock.socket, server_side=True)
        threading.Thread(target=mock.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()
        words = erase_words(shared, "--from", tmp_path / "ids.txt", "--server", f"https://127.0.0.1:{mock.server_port}")
        process = subprocess.Popen(words, stdout=receipts, stderr=subprocess.PIPE, text=True)
        try:
            assert waiting.wait(HANG_SECONDS)
            process.send_signal(signal.SIGTERM) if ending == "interrupt" else finished.set()
            told = process.communicate(timeout=HANG_SECONDS)[1]
        finally:
            finished.set()
            mock.shutdown()
    assert process.returncode == (-signal.SIGTERM if ending == "interrupt" else 3) and "904 of 5000 were not erased" in told
    assert len((tmp_path / "receipts").read_text().splitlines()) == 4096
