"""Sources that can be read only once: an import holds all their rows, or it fails."""
import contextlib
import json

import pytest
from mocks import Scripted, Way

from conftest import Problem

SUMMARY = (200, {}, {"rows": 0})
#: Of one person, so that their ids do not show where a source stands.
ROWS = [{"subject": "u-1", "event": str(number), "video": "v" * 200} for number in range(3000)]


@pytest.fixture
def mock(server):
    one = Scripted(server.dir)
    yield one
    one.close()


@pytest.fixture
def client(start, server, mock):
    driver = start()
    driver.open(folder=str(server.dir), party="app-us", server=mock.url)
    return driver


@pytest.fixture
def source(tmp_path):
    path = tmp_path / "rows.ndjson"
    path.write_text("".join(json.dumps(row) + "\n" for row in ROWS))
    return lambda kind: {"once": kind, "path": str(path)}


@pytest.fixture(scope="module")
def stamped(tmp_path_factory):
    """Far more rows than a connection buffers, and the file that has them."""
    rows = [{**ROWS[0], "at": f"2026-01-01T00:00:00.{number:06}Z"} for number in range(100_000)]
    path = tmp_path_factory.mktemp("rows") / "stamped.ndjson"
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))
    return rows, path


def last_rows(mock):
    return [json.loads(line) for line in mock.seen[-1][-1].split()]


@pytest.mark.parametrize("read", [1, None], ids=["early", "at the end"])
def test_a_retry_never_reports_success_for_a_part(start, server, source, read):
    client = start()
    for kind in ("iterator", "iterable", "function", "file", *(["stream"] if client.language == "typescript" else []), "reopened"):
        # Each kind has its own mock: a retry that the client abandoned may arrive late, and would take the next kind's fault.
        with contextlib.closing(Scripted(server.dir)) as mock:
            client.open(folder=str(server.dir), party="app-us", server=mock.url)
            mock.answers, mock.breaks_after = [("drop",), SUMMARY] if read is None else [SUMMARY], read
            if kind == "reopened":
                client.import_rows("views", source(kind))
                assert last_rows(mock) == ROWS
                continue
            with pytest.raises(Problem) as caught:
                client.import_rows("views", source(kind))
            assert (caught.value.kind, caught.value.code) == ("Unavailable", "client.connection"), kind
            assert mock.answers == [SUMMARY], "no second request was completed"


@pytest.mark.parametrize("kind", ["function", "wrapped", "constant", "reopened"])
def test_rows_that_differ_only_in_their_timestamp(client, mock, stamped, kind):
    """More rows are left than the first try read, so their count does not show the loss. Those of `constant` are all identical."""
    rows, path = stamped
    mock.answers, mock.breaks_after = [SUMMARY], 1
    if kind == "reopened":
        client.import_rows("views", {"once": kind, "path": str(path)})
        assert last_rows(mock) == rows
        return
    with pytest.raises(Problem) as caught:
        client.import_rows("views", {"once": kind, "path": str(path)})
    assert (caught.value.kind, caught.value.code) == ("Unavailable", "client.connection")
    assert mock.answers == [SUMMARY], "no second request was completed"


def test_a_first_row_that_arrives_between_two_tries_is_sent(client, mock, source):
    if client.language == "typescript":  # Python waits for the row before it notices the break.
        mock.answers, mock.breaks_after = [SUMMARY], 0
        client.import_rows("views", source("late"))
        assert last_rows(mock) == ROWS and mock.connections == 2


def test_no_row_is_lost_while_there_is_no_connection(client, server, mock, source):
    """Node's readline drops the lines that arrive before it is iterated."""
    nowhere = Way()
    mock.answers = [SUMMARY] * 2
    client.import_rows("views", source("file"))
    assert last_rows(mock) == ROWS
    client.import_after_refusal("views", source("file"), {"folder": str(server.dir), "party": "app-us", "server": nowhere.url, "retry_for": 0})
    assert last_rows(mock) == ROWS


def test_an_error_of_the_source_is_not_retried(client, mock):
    """A source that reads from another Holdfast throws this client's own errors."""
    mock.answers = [SUMMARY]
    with pytest.raises(Problem, match="of the source"):
        client.import_from_failing_source("views")
    assert mock.seen == []


def test_a_batch_reads_its_ids_once(client, mock):
    def lines(numbers):
        return "".join(json.dumps({"receipt": 1, "salt": "00", "data": {"n": n}}, separators=(",", ":")) + "\n" for n in numbers).encode()

    mock.answers = [("drop",), ("cut", {}, lines([0])), (200, {}, lines([1, 2]))]
    given = client.batch("account", {"numbered": {"count": 3}})["lines"]
    assert [(line["subject"], line["data"]["n"]) for line in given] == [("n-0", 0), ("n-1", 1), ("n-2", 2)]
