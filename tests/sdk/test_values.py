"""Values come out as they went in, or the client says which one cannot: nothing is rounded, cut or removed in silence."""
import pytest
from mocks import Scripted

from conftest import Problem, harness

ADA = {"name": "Ada Example", "email": "ada@example.org"}
HALF = "cut \ud83d"


@pytest.fixture(scope="module")
def numbers(tmp_path_factory):
    """A server whose profiles have whole numbers."""
    one = harness.Holdfast(tmp_path_factory.mktemp("numbers"))
    one.start(adopt=False)
    one.adopt(edit=lambda text: text.replace("zip: {type: text", "zip: {type: integer").replace("zip: first 3", "zip: redacted"))
    yield one
    one.stop()


@pytest.fixture
def client(start, numbers):
    driver = start()
    driver.open(folder=str(numbers.dir), party="app-us")
    return driver


def refused(call, *args, **options):
    with pytest.raises(Problem) as caught:
        call(*args, **options)
    return caught.value


def test_what_json_cannot_write_removes_nothing(client):
    me = f"odd-{client.language}"
    client.put("profile", me, {**ADA, "zip": 7})
    for odd in ("nan", "infinite", "2^60", *(["date", "function", "symbol"] if client.language == "typescript" else ["2^53", "decimal nan"])):
        for call in (client.put, client.patch):
            error = refused(call, "profile", me, {"name": "Ada", "zip": {"odd": odd}})
            assert (error.kind, error.status, error.where) == ("Invalid", 0, "zip"), odd
        error = refused(client.import_rows, "profile", [{"subject": me}, {"subject": me, "zip": {"odd": odd}}], merge=True)
        assert (error.kind, error.where) == ("Invalid", "zip") and "row 2" in error.detail
    error = refused(client.put, "profile", me, {"zip": {"odd": "1e21"}})  # A float field would take it, so the server decides.
    assert (error.kind, error.status, error.where) == ("Invalid", 400, "zip")
    assert client.get("account", me)["data"]["profile"]["zip"] == 7


def test_a_value_of_another_kind_removes_nothing(client):
    me = f"kinds-{client.language}"
    client.put("profile", me, ADA)
    for odd in ("set", "map", "promise", "getters") if client.language == "typescript" else ("set", "function", "generator", "instance"):
        for call in (client.put, client.patch):
            error = refused(call, "profile", me, {"name": {"odd": odd}})
            assert error.where == "name" if error.kind == "Invalid" else error.detail.startswith("name: "), odd
    assert client.get("account", me)["data"]["profile"] == ADA


def test_a_record_is_kept_whole_or_refused(client):
    whole, hiding = {
        "typescript": (["getters", "subclass", "mixed", "inherited", "bare", "realm", "model", "computed"],
                       ["hidden", "misspelt", "proxy", "query", "error", "map", "set", "date"]),
        "python": (["lazy", "mapping"], ["attributes", "instance", "pairs"])}[client.language]
    ada = {"name": "Ada", "email": "ada@example.org"}
    for odd in whole:
        for call in ("put", "patch"):
            getattr(client, call)("profile", f"{call}-{odd}", {"odd": odd})
            assert client.get("account", f"{call}-{odd}")["data"]["profile"] == ada, odd
    me = f"put-{whole[0]}"
    for odd in hiding:
        assert refused(client.put, "profile", me, {"odd": odd}).kind == "Invalid", odd
    assert client.get("account", me)["data"]["profile"] == ada
    assert client.put("profile", me, {})["outcome"] == "replaced", "an empty record can be meant"
    if client.language == "typescript":
        assert client.import_rows("profile", [{"odd": "row"}])["accepted"] == 1
        assert client.get("account", "getters")["data"]["profile"] == ada


def test_a_misnamed_getter_removes_nothing(client):
    if client.language == "typescript":
        client.put("profile", "misnamed", ADA)
        for call in (client.put, client.patch):
            error = refused(call, "profile", "misnamed", {"odd": "misnamed"})
            assert (error.kind, error.code, error.where) == ("Invalid", "record.field.unknown", "emial") and "toJSON" in error.detail
        assert "toJSON" not in refused(client.put, "profile", "misnamed", {"emial": "eve@example.org"}).detail
        assert client.get("account", "misnamed")["data"]["profile"] == ADA


def test_whole_numbers_keep_all_their_digits(client):
    me, digits = f"digits-{client.language}", "9007199254740993"
    known = digits if client.language == "typescript" else int(digits)
    client.put("profile", me, {"name": f'"{digits}', "zip": {"odd": "digits"}})
    got = client.get("account", me)
    assert got["data"]["profile"] == {"name": f'"{digits}', "zip": known} and f'"zip":{digits}' in got["body"]
    [line] = client.batch("account", [me])["lines"]
    assert line["data"]["profile"]["zip"] == known
    assert client.put("profile", me, got["data"]["profile"])["outcome"] == "unchanged"


def test_half_a_character_is_told_with_its_field(client):
    me = f"half-{client.language}"
    error = refused(client.put, "profile", me, {"email": "x", "name": HALF})
    assert (error.kind, error.where) == ("Invalid", "name") and "unpaired surrogate" in error.detail
    assert refused(client.get, "account", HALF).kind == "Invalid"
    client.put("profile", me, ADA)
    odd, good = client.batch("account", [HALF, me])["lines"]
    assert odd["error"]["class"] == "Invalid" and good["data"]["profile"]["name"] == "Ada Example"


def test_one_thing_is_no_list(client):
    for call, one in ((lambda one: client.batch("account", one), "u"), (lambda one: client.import_rows("profile", one), {"subject": "u", **ADA})):
        error = refused(call, one)
        assert (error.kind, error.code) == ("Invalid", "client.list") and "expected a list of" in error.detail


def test_an_id_as_databases_have_them(client):
    for odd, kind in [(42, "int"), ({"odd": "uuid"}, "UUID")] if client.language == "python" else [(42, "number")]:
        error = refused(client.get, "account", odd)
        assert (error.kind, error.code) == ("Invalid", "client.path") and f"{kind}, not a string: pass " in error.detail
    [line] = client.batch("account", [42])["lines"]
    assert line["error"]["class"] == "Invalid" and "(id)" in line["error"]["detail"]


def test_a_record_that_is_missing(client):
    for call in (client.put, client.patch):
        error = refused(call, "profile", "u", None)
        assert (error.kind, error.code) == ("Invalid", "client.value") and "the record is missing" in error.detail


def test_a_key_that_no_header_can_have(client):
    error = refused(client.put, "profile", "u", ADA, idempotency_key="order €")
    assert (error.kind, error.code) == ("Invalid", "client.header")


def test_a_wrong_address_is_not_taken_for_a_person_who_is_not_there(start, numbers):
    driver = start()
    driver.open(folder=str(numbers.dir), party="app-us", server=numbers.url + "/api")
    error = refused(driver.get, "account", "u")
    assert (error.kind, error.code) == ("Misconfigured", "request.path") and "`server`" in error.detail
    other = Scripted(numbers.dir)
    try:
        other.answers = [(404, {"Content-Type": "text/html"}, b"<h1>Not Found</h1>")]
        driver.open(folder=str(numbers.dir), party="app-us", server=other.url)
        assert refused(driver.get, "account", "u").kind == "Misconfigured"
    finally:
        other.close()


def test_an_authority_that_was_not_given_is_asked_for(start, numbers):
    driver = start()
    mine = {name: str(numbers.dir / f"clients/app-us.{end}") for name, end in (("cert", "crt"), ("key", "key"))}
    driver.open(server=numbers.url, **mine)
    error = refused(driver.get, "account", "u")
    assert (error.kind, error.code) == ("Misconfigured", "client.authority") and "set `ca`" in error.detail
