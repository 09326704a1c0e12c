"""What goes wrong with a store while it is served: it is noticed, told, and mended where the server still can."""
import http.client
import json
import re
import shutil
import signal
import threading
import time

from holdfast import bring_in, disclose, run


def events(holdfast, name):
    lines = (holdfast.folder / "server.log").read_text().splitlines()
    return [line for line in map(json.loads, filter(lambda line: line.startswith("{"), lines)) if line["event"] == name]


def status(holdfast):
    return holdfast.client("oracle").call("GET", "/v1/status").json()


def test_the_cache_and_the_memtables_follow_their_settings(holdfast):
    config, people, name = holdfast.dir / "holdfast.yaml", [f"p{number}" for number in range(400)], "n" * 60_000
    plain = config.read_text()

    def restart(settings):
        holdfast.kill()
        config.write_text(f"{plain}rocksdb: {{{settings}}}\n")
        return holdfast.start().client("app-us")

    def mebibytes(statistic):
        return status(holdfast)["storage"][statistic] / 2**20

    # With the default sizes, these 23 MiB would be flushed, and would all stay in the cache.
    app = restart("memtables: 256MiB")
    bring_in(app, "profile", [{"subject": each, "name": name} for each in people])
    assert mebibytes("memtable_bytes") > 22
    assert sum(file.stat().st_size for file in (holdfast.dir / "data/records").glob("*.sst")) < 2**20
    for cache, low, high in (("8MiB", 1, 8), ("1GiB", 22, 64)):
        app = restart(f"cache: {cache}, memtables: 16MiB")
        assert all(name.encode() in disclose(app, "account", each).body for each in people)
        assert low < mebibytes("cache_bytes") <= high


def test_files_that_are_removed_under_the_server_are_put_back_and_a_restart_finds_all(holdfast):
    app, data = holdfast.client("app-us"), holdfast.dir / "data"
    for number in range(50):
        holdfast.deposit(app, f"r{number}")
    holdfast.cli("backup", holdfast.folder / "b", "--keys", holdfast.folder / "k", profile="oracle")  # writes the tables
    shutil.rmtree(holdfast.folder / "b")  # whose links would keep them
    shutil.rmtree(holdfast.folder / "k")
    for number in range(50):
        holdfast.deposit(app, f"s{number}")
    gone = [file for file in data.rglob("*") if file.suffix in (".sst", ".log") or file.parent.name == "journals"
            or file.name.startswith(("MANIFEST", "CURRENT", "FILES", "FORMAT"))]
    assert len(gone) > 15
    for file in gone:
        file.unlink()
    holdfast.wait_for(lambda: all(file.exists() for file in gone if "MANIFEST" in file.name or file.parent.name == "journals"))
    holdfast.wait_for(lambda: status(holdfast)["storage"]["files_put_back"] >= 10)
    holdfast.wait_for(lambda: any("CURRENT" in event["what"] and event["level"] == "error" for event in events(holdfast, "storage.file.back")))
    assert "restored files that had disappeared from the store" in run("doctor", "--dir", holdfast.dir, check=False).stdout
    holdfast.wait_for(lambda: holdfast.client().call("GET", "/readyz").status == 200)
    assert holdfast.deposit(app, "later").status == 201
    holdfast.kill()
    holdfast.start()
    app = holdfast.client("app-us")
    for subject in ("r0", "r49", "s0", "s49", "later"):
        assert disclose(app, "account", subject).status == 200
    assert holdfast.verify().returncode == 0


def test_root_keys_that_are_removed_under_the_server_can_still_be_saved(holdfast):
    holdfast.deposit(holdfast.client("app-us"), "una")
    (holdfast.dir / "keys/root.keys").unlink()
    holdfast.wait_for(lambda: events(holdfast, "key.file.gone"))
    (told,) = events(holdfast, "key.file.gone")
    assert told["level"] == "error" and "rotate-root" in told["what"]
    assert re.search("BAD +root keys .* is missing\n.*do not stop it.*rotate-root", run("doctor", "--dir", holdfast.dir, check=False).stdout)
    holdfast.cli("key", "rotate-root", profile="oracle")
    holdfast.stop()
    holdfast.start()
    assert disclose(holdfast.client("app-us"), "account", "una").status == 200


def test_a_store_that_is_moved_away_under_the_server_is_told_with_where_it_is(holdfast):
    holdfast.deposit(holdfast.client("app-us"), "una")
    part, aside = holdfast.dir / "data/records", holdfast.folder / "aside"
    part.rename(aside)
    holdfast.wait_for(lambda: holdfast.client().call("GET", "/readyz").status == 503)
    answer = holdfast.client().call("GET", "/readyz")
    assert answer.code == "storage.file.gone" and f"it was moved to {aside}; move it back" in answer.json()["detail"]
    assert "Retry-After" not in answer.headers
    assert str(aside) in status(holdfast)["not-ready"]
    assert re.search(f"BAD +server .*{aside}", run("doctor", "--dir", holdfast.dir, check=False).stdout)
    holdfast.wait_for(lambda: events(holdfast, "server.not-ready"))
    assert events(holdfast, "server.not-ready")[0]["level"] == "error"
    refused = holdfast.cli("backup", holdfast.folder / "b", "--keys", holdfast.folder / "k", profile="oracle", check=False)
    assert str(aside) in refused.stderr and "try again" not in refused.stderr
    assert disclose(holdfast.client("app-us"), "account", "una").status == 200, "what is served goes on"
    aside.rename(part)
    holdfast.wait_for(lambda: holdfast.client().call("GET", "/readyz").status == 200)
    holdfast.wait_for(lambda: events(holdfast, "server.ready"))


def test_a_table_that_rots_under_the_server_is_found(holdfast):
    app = holdfast.client("app-us")
    for number in range(50):
        holdfast.deposit(app, f"r{number}")
    holdfast.cli("backup", holdfast.folder / "b", "--keys", holdfast.folder / "k", profile="oracle")
    table = max(holdfast.dir.glob("data/records/*.sst"), key=lambda path: path.stat().st_size)
    with open(table, "r+b") as file:
        file.seek(table.stat().st_size // 3)
        byte = file.read(1)
        file.seek(-1, 1)
        file.write(bytes([byte[0] ^ 1]))
    holdfast.wait_for(lambda: holdfast.client().call("GET", "/readyz").status == 503)
    answer = holdfast.client().call("GET", "/readyz")
    assert answer.code == "storage.file.damaged" and answer.json()["where"] == str(table)


def test_a_backup_makes_no_folders_of_a_disk_that_is_not_there(holdfast):
    mount = holdfast.folder / "mnt"
    for places in ((mount / "b", holdfast.folder / "k"), (holdfast.folder / "b", mount / "k")):
        told = holdfast.cli("backup", places[0], "--keys", places[1], profile="oracle", check=False)
        assert told.returncode == 2 and "mount the disk" in told.stderr and "mkdir -p" in told.stderr, told
        assert not mount.exists() and not places[0].exists() and not places[1].exists()
    mount.mkdir()
    holdfast.cli("backup", mount / "b", "--keys", mount / "k", profile="oracle")


def test_a_stop_does_not_wait_for_a_stream_of_rows(holdfast):
    app = holdfast.client("app-us")
    connection = http.client.HTTPSConnection(app.host, app.port, context=app.context, timeout=60)
    connection.putrequest("POST", "/v1/collections/profile/import")
    for name, value in (("Content-Type", "application/x-ndjson"), ("Transfer-Encoding", "chunked")):
        connection.putheader(name, value)
    connection.endheaders()
    row = json.dumps({"subject": "una", "name": "U", "email": "u@example.org", "zip": "94105", "birthdate": "1990-04-01",
                      "language": "en"}).encode() + b"\n"
    connection.send(b"%x\r\n%s\r\n" % (len(row), row))  # and no more for now
    holdfast.wait_for(lambda: "holdfast_requests_in_flight 2" in app.call("GET", "/metrics").body.decode())
    holdfast.process.send_signal(signal.SIGTERM)
    begin = time.monotonic()
    answer = connection.getresponse()
    problem = json.loads(answer.read())
    assert answer.status == 503 and problem["code"] == "server.stopping" and answer.headers["Retry-After"] == "5"
    connection.close()
    assert holdfast.process.wait(timeout=30) == 0
    assert time.monotonic() - begin < 8


def test_an_import_goes_on_over_a_restart(holdfast):
    rows = holdfast.folder / "people.csv"
    with open(rows, "w") as file:
        file.write("subject,name,email,zip,birthdate,language\n")
        for number in range(60_000):
            file.write(f"p{number},N,p{number}@example.org,94105,1990-04-01,en\n")
    holdfast.stop()
    holdfast.keep_port().start()
    done = []
    importing = threading.Thread(target=lambda: done.append(
        holdfast.cli("import", "profile", rows, "--server", holdfast.url, check=False)))
    entries = status(holdfast)["log"]["entries"]
    importing.start()
    holdfast.wait_for(lambda: status(holdfast)["log"]["entries"] > entries or done)
    holdfast.stop()
    holdfast.start()
    importing.join()
    assert done[0].returncode == 0, done[0]
    assert disclose(holdfast.client("app-us"), "account", "p59999").status == 200


def test_a_rehearsed_restore_is_told_from_a_log_that_was_rewritten(holdfast):
    holdfast.deposit(holdfast.client("app-us"), "una")
    state = holdfast.folder / "overseer.state"
    assert holdfast.verify("--state", state).returncode == 0
    holdfast.cli("backup", holdfast.folder / "b", "--keys", holdfast.folder / "k", profile="oracle")
    other = holdfast.moved(holdfast.folder / "elsewhere")
    run("restore", holdfast.folder / "b", "--keys", holdfast.folder / "k", "--to", other.dir / "data")
    other.start(adopt=False)
    try:
        before = state.read_bytes()
        assert other.verify("--state", state, "--keep-state").returncode == 0
        assert state.read_bytes() == before
        assert other.verify("--state", state).returncode == 0  # as one who forgot that
    finally:
        other.stop()
    for subject in ("vic", "wes"):
        holdfast.deposit(holdfast.client("app-us"), subject)
    told = holdfast.verify("--state", state)
    assert told.returncode == 3 and other.evidence_url in told.stdout and "restored for a rehearsal" in told.stdout, told
    assert holdfast.verify("--state", state, "--forget", other.evidence_url).returncode == 0
    assert holdfast.verify("--state", state).returncode == 0
