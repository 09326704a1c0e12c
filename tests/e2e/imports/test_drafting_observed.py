"""`agreement new --observe` on an app without foreign keys, whose Finnish names mean nothing to the draft's rules."""
import contextlib
import fcntl
import json
import os
import re
import subprocess
import uuid

import pytest
import yaml

import engines
from holdfast import BINARY, HANG_SECONDS, run
from mariadb import BINARY_LOG
from mirroring import SETTINGS
from postgres import PASSWORD

AGREEMENT = """holdfast: 1
agreement: kerho
version: 1
subjects: {country: FI}
parties:
  company: {role: operator, country: FI}
  custodian: {role: trustee, country: FI}
  auditor: {role: overseer, country: FI}
  app-us: {role: recipient, country: FI}
auditors: [auditor]
collections:
  notes: {from: [app-us], keep: 1y, fields: {text: {type: text, category: user.content}}}
flows:
  notes: {to: app-us, use: essential.service, gives: {notes: {text: clear}}, erase-within: 30d}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
"""
TABLES = {
    "jasen": "tunnus varchar(40), posti varchar(80), kuva varchar(80)",  # members
    "kirjoitus": "muokkaaja_x {id}, tekija {id} NOT NULL, teksti text, koko int",  # posts, with an optional editor
    "vastaus": "kohde {id} NOT NULL, kuka {id} NOT NULL, teksti text",  # replies
    "liite": "laji varchar(20), isanta {id} NOT NULL, nimi varchar(80)",  # attachments of posts and of replies
    "oikeus": "kenelle {id} NOT NULL, taso varchar(20)",  # roles
    "kieli": "koodi varchar(5)",  # languages
}
ANSWERS = "kirjoitus=delete\nvastaus.kohde=delete\nkieli=unrelated\noikeus=delete\nvastaus.teksti=detach\n"


class App:
    def __init__(self, engine, folder, has_uuids):
        self.engine, self.uploads, self.has_uuids, self.ids, self.posts = engine, folder / "uploads", has_uuids, {}, {}
        is_mysql = engines.is_mysql(engine)
        kind = ("char(36)" if is_mysql else "uuid") if has_uuids else "int"
        key = f"{kind} PRIMARY KEY" if has_uuids else "int AUTO_INCREMENT PRIMARY KEY" if is_mysql else "serial PRIMARY KEY"
        self.database = engine.create("".join(
            f"CREATE TABLE {name} (nro {key}, {columns.format(id=kind)}){' ENGINE=MyISAM' if is_mysql and name == 'liite' else ''};"
            for name, columns in TABLES.items()), "CHARSET utf8mb4" if is_mysql else "")
        self.uploads.mkdir()
        (self.uploads / "logo.png").touch()
        self.add("kieli", koodi="fi")

    def sql(self, script):
        return self.engine.sql(script, self.database)

    def add(self, table, **values):
        values |= {"nro": str(uuid.uuid4())} if self.has_uuids else {}
        self.sql(f"INSERT INTO {table} ({', '.join(values)}) VALUES ({', '.join(map(repr, values.values()))})")
        return values.get("nro") or self.sql(f"SELECT max(nro) FROM {table}")

    def upload(self, *paths):
        for path in paths:
            (self.uploads / path).parent.mkdir(parents=True, exist_ok=True)
            (self.uploads / path).write_text(path)

    def attach(self, kind, parent):
        name = uuid.uuid4().hex
        self.add("liite", laji=kind, isanta=parent, nimi=name)
        self.upload(f"liitteet/{name[:2]}/{name}.png", f"liitteet/{name[:2]}/{name}_{uuid.uuid4().hex}.png")

    def use(self, name):
        picture = f"{uuid.uuid4().hex}.jpg"
        me = self.ids[name] = self.add("jasen", tunnus=name, posti=f"{name.lower()}@example.org", kuva=f"/media/kuvat/{picture}")
        self.upload(f"kuvat/{picture}", f"kodit/{name}/muistio.txt")
        # The size lies in the range of the members' ids, but is none of them.
        post = self.posts[name] = self.add("kirjoitus", tekija=me, muokkaaja_x=me, teksti="moi", koko=10020)
        self.attach("K", post)
        self.attach("V", self.add("vastaus", kohde=post, kuka=me, teksti="ps"))

    def address(self, name, other):
        self.attach("V", self.add("vastaus", kohde=self.posts[other], kuka=self.ids[name], teksti="hei"))
        if self.has_uuids:
            self.add("vastaus", kohde=self.posts[name], kuka=self.ids[name], teksti=f"kiitos @{self.ids[other]}")
        self.sql(f"UPDATE kirjoitus SET muokkaaja_x = '{self.ids[name]}' WHERE nro = '{self.posts[other]}'")

    def do_step(self, step, first, second):
        if step in (1, 2):
            self.use(first if step == 1 else second)
        if step in (2, 3):
            self.address(*((second, first) if step == 2 else (first, second)))
        if step == 4:
            self.add("oikeus", kenelle=self.ids[first], taso="pomo")

    def state(self):
        files = {str(path.relative_to(self.uploads)) for path in self.uploads.rglob("*") if path.is_file()}
        return {name: sorted(self.sql(f"SELECT * FROM {name}").splitlines()) for name in TABLES} | {"files": files}


@pytest.fixture(scope="module", params=[pytest.param(name, marks=engines.needs(name)) for name in ("postgres", "mysql")])
def engine(request):
    # MySQL's images write a binary log. With its GTIDs, 9.6 refuses a transaction that writes both InnoDB and MyISAM.
    with engines.start(request.param, SETTINGS, BINARY_LOG) as one:
        yield one


def url_of(app):
    return app.engine.url(app.database) + ("?ssl-mode=DISABLED" if engines.is_mysql(app.engine) else "?sslmode=disable")


@contextlib.contextmanager
def announced(app, folder):
    """Stands in for a `dev` that runs the app. test_dev_app.py uses a real one."""
    (folder / "dev").mkdir()
    (folder / "dev/ONLY-FOR-TRYING-OUT").touch()
    with open(folder / "dev/.dev-app", "w") as file:
        print(json.dumps({"databases": [url_of(app)], "volumes": {"/volumes/uploads": str(app.uploads)}}), file=file, flush=True)
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def words_for(url, folder, *options):
    (folder / "agreement.yaml").write_text(AGREEMENT)
    return ["agreement", "new", url, *"--into agreement.yaml --app app-us --observe --dir dev --force".split(), *options]


def observe(app, folder, *options, last_step=4):
    """Does the steps that the command asks for. Returns its exit code and output."""
    with subprocess.Popen([BINARY, *words_for(url_of(app), folder, *options)], cwd=folder, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as process:
        asked = ""
        while character := process.stderr.read(1):
            asked += character.decode()
            if not asked.endswith("has finished: "):
                continue
            step, number = int(re.findall(r"Step (\d)", asked)[-1]), re.search(r"anna(\d+)", asked)[1]
            if step > last_step:
                process.stdin.close()
                continue
            app.do_step(step, f"anna{number}", f"Bruno{number}")
            process.stdin.write(b"\n")
        return process.wait(HANG_SECONDS), process.stdout.read().decode() or asked


@pytest.mark.parametrize("has_uuids", [False, True], ids=["numbers", "uuids"])
def test_two_accounts_give_a_mapping_whose_erasure_is_checked(engine, has_uuids, tmp_path):
    app = App(engine, tmp_path, has_uuids)
    (tmp_path / "answers").write_text(ANSWERS)
    with announced(app, tmp_path):
        code, printed = observe(app, tmp_path, last_step=2)
        assert code == 2 and "continues with this step" in printed and not (tmp_path / "mirror.yaml").exists()
        code, printed = observe(app, tmp_path)
        assert code == 1 and re.search("REMAINS IN: .*kirjoitus.tekija", printed), printed
        assert re.search("kirjoitus.*: say what an erasure does", printed) and "vastaus.kohde: other people's rows" in printed
        before = app.state()
        assert len(before["liite"]) == 6, "a trial puts back the rows that a rollback does not"
        code, printed = observe(app, tmp_path, "--erase", "answers", "--owner", "oikeus.kenelle", "--json")
    observed = json.loads(printed)["observed"]
    assert code == 0 and app.state() == before, observed
    assert observed["tables"]["owned"] == ["jasen", "liite", "vastaus"] and observed["tables"]["shared"] == ["kirjoitus"]
    assert observed["trial"]["decided"] == {"kirjoitus": 1, "liite": 1, "vastaus": 2 if has_uuids else 1}
    assert not observed["trial"]["files_remaining"] and not observed["trial"]["dangling"]
    drafts = (tmp_path / "mirror.yaml").read_text() + (tmp_path / "agreement.yaml").read_text()
    assert not re.search(f"anna|runo|{re.escape(PASSWORD)}", drafts)
    assert set(yaml.safe_load((tmp_path / "agreement.yaml").read_text())["collections"]["jasen"]["find-by"]) == {"tunnus", "posti"}

    # In production, the tables' ids overlap.
    (tmp_path / "real").mkdir()
    real = App(engine, tmp_path / "real", has_uuids)
    real.use("aino1")
    alone = real.state()
    real.use("eero2")
    real.address("eero2", "aino1")
    real.address("aino1", "eero2")
    real.add("oikeus", kenelle=real.ids["aino1"], taso="pomo")
    mapping = (tmp_path / "mirror.yaml").read_text().replace("/volumes/uploads", str(real.uploads))
    (tmp_path / "mirror.yaml").write_text(re.sub("(?m)^source: .*", f"source: {engine.url(real.database)}", mapping))
    staff = yaml.safe_load(mapping)["collections"]["jasen"]["people"]["staff"]
    for person, term, count in [("aino1", "revoke", "0")] + ([] if has_uuids else [("eero2", "grant", "2")]):
        assert engines.after_erasure(engine, real.database, [staff[term]], real.ids[person], "SELECT count(*) FROM oikeus") == count
    with engines.running_mirror(engine, real.database, tmp_path) as mirror:
        mirror.settle()
        mirror.server.wait_for(lambda: re.search(f"administrators +{real.ids['aino1']}\n",
                                                 mirror.server.cli("mirror", "status", profile="custodian", check=False).stdout))
        mirror.server.cli("erase", real.ids["eero2"], "--yes")
        assert mirror.wait(lambda status: status["outcomes"])["outcomes"] == {"checked": 1}
        left = real.state()
        assert (left["jasen"], left["liite"]) == (alone["jasen"], alone["liite"]) and len(left["kirjoitus"]) == 1
        assert len(left["vastaus"]) == (2 if has_uuids else 1) and left["files"] >= alone["files"]
        assert not any("eero2" in path for path in left["files"]) and len(left["files"] - alone["files"]) <= 2


def test_a_trial_that_changes_the_other_account_fails(engine, tmp_path):
    app = App(engine, tmp_path, has_uuids=False)
    harm = "UPDATE kieli SET koodi = 'xx'"
    app.sql(f"CREATE TRIGGER t AFTER DELETE ON jasen FOR EACH ROW {harm}" if engines.is_mysql(engine) else
            f"CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN {harm}; RETURN NULL; END$$;"
            "CREATE TRIGGER t AFTER DELETE ON jasen FOR EACH ROW EXECUTE FUNCTION f()")
    with announced(app, tmp_path):
        code, printed = observe(app, tmp_path, "--erase", "kirjoitus=delete", "--erase", "kieli=unrelated")
    assert code == 1 and "WITHOUT A REASON: kieli (1)" in printed and "still pointing to a deleted row: vastaus.kohde (1)" in printed
    assert app.sql("SELECT koodi FROM kieli") == "fi"


def test_a_trial_puts_back_the_rows_of_a_table_that_is_too_large_to_read(engine, tmp_path):
    app = App(engine, tmp_path, has_uuids=False)
    (tmp_path / "answers").write_text(ANSWERS)
    with announced(app, tmp_path):
        observe(app, tmp_path)
        others = ", ".join(["('X', 0, 'x')"] * 20001)
        app.sql(f"INSERT INTO liite (laji, isanta, nimi) VALUES {others}")
        before = app.state()
        _, printed = observe(app, tmp_path, "--erase", "answers")
    assert re.search("removed files: .*/liitteet/", printed), "the erasure reached the large table"
    assert app.state() == before


def test_a_terminal_asks_what_only_a_person_knows(engine, tmp_path):
    app = App(engine, tmp_path, has_uuids=False)
    with announced(app, tmp_path):
        observe(app, tmp_path)
        keyboard, terminal = os.openpty()
        os.write(keyboard, b"erase\ndelete\ndetach\n")
        done = subprocess.run([BINARY, *words_for(url_of(app), tmp_path)], cwd=tmp_path, stdin=terminal, capture_output=True, text=True,
                              timeout=HANG_SECONDS)
    assert done.returncode == 0 and "their rows of kirjoitus" in done.stderr and "whose vastaus.kohde points" in done.stderr, done.stderr
    assert any("SET" in each and "kohde = 0" in each for each in engines.drafted_statements(tmp_path))


def test_no_other_database_is_changed(engine, tmp_path):
    app = App(engine, tmp_path, has_uuids=False)

    def refusal(url):
        done = run(*words_for(url, tmp_path), cwd=tmp_path, check=False)
        assert done.returncode != 0 and "only on test data" in done.stderr and PASSWORD not in done.stderr
        return done.stderr

    assert "No app is running" in refusal(url_of(app))
    with announced(app, tmp_path):
        assert "not that of the app's database" in refusal(url_of(app).replace("127.0.0.1", "localhost"))
    assert "No app is running" in refusal(url_of(app))
    assert app.add("kieli", koodi="sv") == "2"
