"""Drafts, mirrors and erases one person in random schemas. The expectations come only from the generator's owners and foreign keys.

engines.py says how to select engines and seeds. A seed's folder keeps its schema.sql and the drafts."""
import json
import random
import re
import signal

import pytest
import yaml

import engines
from engines import is_mysql
from mirroring import SETTINGS, draft_with_owners
from random_schema import BLOCKING, MARKER, OddSchema, Schema


@pytest.fixture(scope="module")
def engine(request):
    with engines.start(request.param, SETTINGS + "autovacuum = off") as one:
        yield one


def disturb_a_copy(engine, database, schema, mirror):
    """Has everything copied again. Meanwhile rows vanish and return, values change, and the mirror is killed. The rows end as they began."""
    dice = random.Random(schema.sql())
    tables = dice.sample([table for table in schema.tables if table is not schema.people], 2 if len(schema.tables) > 2 else 1)
    for table in tables:
        row, copies = dice.choice(table.rows), mirror.log.read_text().count("copying ")
        where = f"WHERE id = {row.values['id']!r}"
        for name in ("repair", "refresh"):
            (mirror.state / f"{name}.request").touch()
        mirror.server.wait_for(lambda: mirror.log.read_text().count("copying ") > copies)
        # The mirror stands still somewhere in its copy, while the app changes rows before and behind it.
        mirror.process.send_signal(signal.SIGSTOP)
        unchecked = "foreign_key_checks = 0" if is_mysql(engine) else "session_replication_role = replica"
        engine.sql(f"""SET {unchecked}; CREATE TEMPORARY TABLE kept AS SELECT * FROM {table.name} {where};
                       DELETE FROM {table.name} {where}; INSERT INTO {table.name} SELECT * FROM kept;
                       UPDATE {table.name} SET description = upper(description)""", database)
        if dice.random() < 0.6:
            mirror.kill()
            mirror.start()
        mirror.process.send_signal(signal.SIGCONT)
        mirror.settle()
        engine.sql(f"UPDATE {table.name} SET description = lower(description)", database)
    mirror.settle()


def read_exports(client, schema):
    """The rows in each person's export. A person whom the vault does not have is left out."""
    rows, exports = {row.marker: row for row in schema.rows}, {}
    for person in schema.people.rows:
        answer = client.call("GET", f"/v1/subjects/{schema.subject(person)}/export")
        assert answer.status in (200, 404, 410), answer.body
        if answer.status == 200:
            exports[person] = {rows[marker] for marker in MARKER.findall(answer.body.decode())}
    return exports


def read_database(engine, database, schema):
    """The values of each row that is left."""
    rows = {row.marker: row for row in schema.rows}
    function = "json_object" if is_mysql(engine) else "json_build_object"
    pairs = {table.name: ", ".join(f"'{name}', {name}" for name in table.rows[0].values) for table in schema.tables}
    lines = engine.sql("".join(f"SELECT {function}({each}) FROM {name};" for name, each in pairs.items()), database).splitlines()
    return {rows[values["description"]]: values for values in map(json.loads, lines)}


def erase(mirror, client, person):
    """Returns the mirror's status once it has acknowledged the erasure, or has tried it and got no further."""
    def is_decided(status):
        if status["erasures"]:
            return status["failed_erasures"] or status["incomplete_erasures"]
        return status["pauses"] or not client.call("GET", "/v1/notices").json()["waiting"]

    assert client.call("DELETE", f"/v1/subjects/{person.values['id']}").headers["Holdfast-Mirror"] == "app-us"
    mirror.wait(is_decided)
    # The first status can precede the changes that the erasure itself made.
    return mirror.wait(is_decided)


def rows_of(schema, person, *meanings):
    return {row for row in schema.rows if person in row.people(*meanings)}


def require_none(checks, folder):
    faults = [f"{what}: {', '.join(sorted(map(str, found)))}" for what, found in checks if found]
    assert not faults, "\n".join([f"see {folder}", *faults])


def export_faults(schema, exports):
    for person in schema.people.rows:
        exported = exports.get(person, set())
        yield f"the export of {person} has unrelated rows", exported - rows_of(schema, person, "recipient", "partner")
        declared = {row for row in rows_of(schema, person) if all(link.on_delete for _, link in row.chain())}
        yield f"the export of {person} lacks rows that declared keys lead to", declared - exported


def harm_in_database(schema, person, left):
    gone, own = set(schema.rows) - set(left), rows_of(schema, person, "partner")
    yield "other people were deleted", gone & set(schema.people.rows) - {person}
    yield "others' rows were deleted without a cascade", gone - schema.cascade(gone & own)
    declared = {row for row in own for link, target in row.targets.items()
                if link.on_delete and person in target.people() and all(step.on_delete for _, step in target.chain())}
    yield "rows were deleted on a guess", gone & own - schema.cascade(gone & (declared | {person}))
    for row, values in left.items():
        cleared = {link.column: None for link, target in row.targets.items() if link.on_delete and target in gone}
        yield f"columns of {row} changed", {name for name, value in (row.values | cleared).items() if values[name] != value}


def harm_in_vault(schema, person, left, before, after):
    yield "the erased person still has records", after.get(person)
    may_go = schema.cascade(rows_of(schema, person, "partner")) | rows_of(schema, person, "recipient")
    # A row without its parent has no owner. harm_in_database judges the parent's deletion.
    may_go |= {row for row in schema.rows if any(step not in left for step, _ in row.chain())}
    for other in set(before) - {person}:
        must_stay = before[other] & rows_of(schema, other) - may_go | {other}
        yield f"the vault lost records of {other}", must_stay - after.get(other, set())
        yield f"the export of {other} gained rows", after.get(other, set()) - before[other]


def unreported_rows(schema, person, left, status):
    erasure = next(iter(status["erasures"]), {"detail": "", "tables": []})
    named = set(re.findall(r"\w+", erasure["detail"]))
    if person in left:
        reached = schema.cascade(rows_of(schema, person, "partner"))
        blocking = {row.table.name for row in schema.referring(reached, *BLOCKING)}
        if reached & set(schema.people.rows) - {person}:
            blocking.add(schema.people.name)
        yield f"the mirror names none of the blocking tables {sorted(blocking)}", set() if blocking & named else {person}
        yield "a blocked erasure deleted rows", set(schema.rows) - set(left)
        return
    named |= set(re.findall(r"\w+", " ".join(erasure["tables"])))
    # With ON DELETE SET NULL, the schema asks to keep a row without its owner.
    staying = {row for row in rows_of(schema, person) & set(left)
               if not any(link.on_delete == "SET NULL" and step in left and left[step][link.column] is None for step, link in row.chain())}
    yield "rows stay, and no pending erasure names their table", {row for row in staying if row.table.name not in named}


def placeholder_faults(engine, database, schema, mirror, exports):
    """The app deletes one more person, and keeps their rows under a placeholder user."""
    client, ghost, people = mirror.server.client("app-us"), schema.placeholder().values["id"], schema.people.name
    person = schema.random.choice(list(exports))
    own = {row for row in rows_of(schema, person) & exports[person] - {person} if sum(row in rows for rows in exports.values()) == 1}
    blanked = schema.random.choice([set(), exports[person] - {person}, {row for row in schema.rows if row in own and schema.chance(0.5)}])
    way = schema.random.choice(["at once", "in two steps", "while the mirror is down", "after a request"])
    print(f"the app hands over {len(own)} rows of {person} {way}, and blanks {len(blanked)}")
    engine.sql(f"INSERT INTO {people} (id, description) VALUES ({ghost!r}, 'Ghost')", database)
    before, script = mirror.wait()["outcomes"], schema.hand_over_sql(person, blanked)
    if way == "in two steps":
        engine.sql(script, database)
        mirror.wait()
    elif way != "at once":
        mirror.kill()
    if way == "after a request":
        assert client.call("DELETE", f"/v1/subjects/{person.values['id']}").status == 200
    engine.sql(f"BEGIN; {script} DELETE FROM {people} WHERE id = {person.values['id']!r}; COMMIT", database)
    if mirror.process.poll() is not None:
        mirror.start()
    after = mirror.wait(lambda status: sum(status["outcomes"].values()) > sum(before.values()))["outcomes"]
    returned = MARKER.findall(client.call("GET", f"/v1/subjects/{ghost}/export").body.decode())
    yield "rows returned under the placeholder", {row for row in own if row.marker in returned}
    left = engine.sql("".join(f"SELECT description FROM {table.name};" for table in schema.tables), database).split()
    yield "rows were deleted because they had been the person's", {row for row in own - blanked if row.marker not in left}
    if after.get("residue-found") == before.get("residue-found"):
        yield "rows keep their content, but no residue was reported", own - blanked
    present = read_exports(client, schema)
    # The hand-over can unblock the first erasure, whose cascade then deletes rows in the database.
    left = engine.sql("".join(f"SELECT description FROM {table.name};" for table in schema.tables), database).split()
    deleted = {row for row in schema.rows if any(each.marker not in left for each in (row, *(step for step, _ in row.chain())))}
    for other, rows in present.items():
        unrelated = exports[other] & rows_of(schema, other) - exports[person] - rows_of(schema, person, "recipient", "partner")
        yield f"the vault lost records of {other} with the hand-over", unrelated - rows - deleted


@engines.on_each_engine
def test_an_erasure_removes_one_person_and_harms_nobody_else(engine, tmp_path, seed):
    schema = Schema(seed)
    person = schema.random.choice(schema.people.rows)
    (tmp_path / "schema.sql").write_text(schema.sql(is_mysql(engine)))
    database = engine.create(schema.sql(is_mysql(engine)))
    draft_with_owners(engine.url(database), tmp_path, [], "--app", "app-us")
    with engines.running_mirror(engine, database, tmp_path) as mirror:
        client = mirror.server.client("app-us")
        mirror.wait(lambda status: not status["problems"] and not status["rejected_rows"])
        disturb_a_copy(engine, database, schema, mirror)
        before = read_exports(client, schema)
        status = erase(mirror, client, person)
        after, left = read_exports(client, schema), read_database(engine, database, schema)
        handed_over = list(placeholder_faults(engine, database, schema, mirror, after))
    print(f"seed {seed}: erasing {person} deleted {len(schema.rows) - len(left)} of {len(schema.rows)} rows; pending: {status['erasures']}")
    checks = [*export_faults(schema, before), *harm_in_database(schema, person, left), *harm_in_vault(schema, person, left, before, after),
              *unreported_rows(schema, person, left, status), ("the mirror paused", status["pauses"]), *handed_over]
    require_none(checks, tmp_path)


class OddApp:
    """The database and the uploads of an OddSchema, and a mapping by somebody who knows all or a part of it."""

    def __init__(self, engine, schema, folder):
        self.engine, self.schema, self.folder, self.store = engine, schema, folder, folder / "uploads"
        (folder / "schema.sql").write_text(schema.sql())
        self.database = engine.create(schema.sql())
        self.store.mkdir()
        for row in schema.people.rows + schema.uploads.rows:
            (self.store / row.values["photo"]).touch()
        self.draft()

    def draft(self):
        schema, people, uploads = self.schema, self.schema.people, self.schema.uploads
        categories = {"email": "user.contact.email", "username": "user.account.username"}
        options = ["--app", "app-us", "--people", people.name, "--owner", f"{schema.column(uploads, uploads.links[0].column)}="
                   f"{schema.column(people, 'id')}", *(f"--category={schema.column(people, name)}={each}" for name, each in categories.items())]
        # The rows below an excluded table stay unmapped too.
        parents = [link.target for table in schema.tables for link in table.links if link.meaning == "owner" and link.target is not people]
        excluded = [schema.random.choice(parents).name] if parents and schema.chance(0.15) else []
        unrelated = [table.name for table in schema.tables if not any(row.people() for row in table.rows)]
        owners = [each for each in schema.owner_options(schema.random.choice([0.4, 1, 1]), with_targets=True)
                  if not {uploads.name, *excluded} & {each.partition(".")[0]}]
        draft_with_owners(self.engine.url(self.database), self.folder, owners, *options, *(f"--exclude={each}" for each in excluded + unrelated))
        file = self.folder / "mirror.yaml"
        mapping = yaml.load(file.read_text(), yaml.BaseLoader)  # Other loaders read the key `on` as true.
        collections = {re.findall(r"\w+", each["table"])[-1]: each for each in mapping["collections"].values()}
        for table in people, uploads:
            collections[table.name]["files"] = {"photo": {"store": "disk", "path": f"t.{schema.names[table]['photo']}"}}
        video = schema.translate("_video")  # Such a link is named like an upload.
        not_uploads = [schema.column(table, name) for table in schema.tables for name, each in schema.names[table].items() if each.endswith(video)]
        mapping |= {"mirror": 1, "erasures-per-hour": 100, "stores": {"disk": {"folder": str(self.store)}}, "ignore-tables": unrelated + not_uploads}
        file.write_text(json.dumps(mapping, indent=1, ensure_ascii=False))
        self.unmapped = {table for table in schema.tables if table.name not in (*collections, *unrelated)}

    def sql(self, script):
        return self.engine.sql(f"BEGIN; {script} COMMIT", self.database)

    def rows(self):
        found = self.sql("".join(f"SELECT {self.schema.names[table]['description']} FROM {table.name};" for table in self.schema.tables)).split()
        return {row for row in self.schema.rows if row.marker in found}

    def files(self):
        found = {path.name for path in self.store.rglob("*.png")}
        return {row for row in self.schema.rows if row.values.get("photo") in found}

    def move_files(self, folder):
        """An upgrade does this without changing a row."""
        (self.store / folder).mkdir(exist_ok=True)
        for path in list(self.store.rglob("*.png")):
            path.rename(self.store / folder / path.name)


def await_outcome(mirror, before, may_stay_pending=False):
    """Returns the new outcomes. There is none if the erasure stays pending, because mapped rows remain."""
    def is_decided(status):
        for name in status["pauses"].keys() & {"deletions", "unchecked"}:  # Most of the people have gone at once, or all files have.
            mirror.confirm(name, status["pauses"][name]["count"], check=False)
        return (may_stay_pending and status["incomplete_erasures"]) or (status["outcomes"] != before and not status["pending_erasures"])

    return {word for word, count in mirror.wait(is_decided)["outcomes"].items() if count > before.get(word, 0)}


def erase_with_a_flaw(app, mirror, person, exported):
    """The app's deletion forgets at most one thing, so that no other marker lowers the outcome. Yields the faults."""
    schema, pick, rows, files = app.schema, app.schema.random.choice, app.rows(), app.files()
    own = [row for row in schema.rows if row in rows and person in row.people()]
    flaw, is_requested = pick(["nothing", "table", "table", "trace", "trace", "trace", "files"]), schema.chance(0.5)
    table = pick([row for row in own if row not in exported] or own).table if flaw == "table" else None
    trace = pick(schema.traces) if flaw == "trace" else None
    forgotten = {row for row in own if row.table is table} - {person}
    # Other people's rows go too if they refer to the person, so that those do not lower the outcome.
    related = rows_of(schema, person, "recipient", "partner") | {row for row in schema.rows if person in row.targets.values()}
    related = related - set(schema.people.rows) | {person}
    deleted = related - forgotten - (exported & set(own) if is_requested else set())
    traces = [each for each in schema.traces if each.table is not schema.migrated]
    is_migrated, before = trace is not None and trace not in traces, mirror.wait()["outcomes"]
    if is_migrated:
        app.sql(schema.table_sql(schema.migrated))
    if flaw == "files":
        app.move_files("v2")
    app.sql(schema.clear_sql([each for each in traces if each is not trace], person) + schema.delete_sql(deleted))
    if is_requested:
        assert mirror.server.client("app-us").call("DELETE", f"/v1/subjects/{schema.subject(person)}").status == 200
    outcomes, left = await_outcome(mirror, before, may_stay_pending=True), app.rows()
    markers = {row for row in own if row in left and (row in exported or row.table in app.unmapped or schema.shows_owner(row))}
    markers |= {row.values["photo"] for row in own if row in app.files()}
    if trace:
        markers |= {f"{trace.column} in {row}" for row, each in trace.people.items() if each is person and (row in left or is_migrated)}
    print(f"{'the vault' if is_requested else 'the app'} erases {person} and forgets {trace.column if trace else flaw}: "
          f"{len(markers)} markers, {len(app.unmapped)} unmapped tables, {', '.join(outcomes) or 'pending'}")
    if "checked" in outcomes:
        yield f"the erasure of {person} is checked, but these remain", markers
        yield f"the erasure of {person} is checked with unmapped tables", {each.name for each in app.unmapped}
    # A wrong mapping can give the person other people's rows, which keep the erasure pending.
    rest = related | exported
    app.sql(schema.clear_sql(traces, person) + schema.delete_sql(rest) + f"DROP TABLE IF EXISTS {schema.migrated.name};")
    app.move_files("")
    if not outcomes:
        await_outcome(mirror, before)
    yield f"the erasure of {person} deleted others' rows", (rows - left - deleted | left - app.rows() - rest) - set(own)
    yield f"the erasure of {person} deleted others' files", files - app.files() - set(own)


@engines.on_each_engine
def test_without_foreign_keys_nobody_is_harmed_and_no_erasure_is_checked_while_a_marker_remains(engine, tmp_path, seed):
    schema = OddSchema(seed, is_mysql(engine))
    app = OddApp(engine, schema, tmp_path)
    print(f"seed {seed}: {schema.id_type} ids in {schema.people.name}")
    with engines.running_mirror(engine, app.database, tmp_path) as mirror:
        mirror.wait()
        exports = read_exports(mirror.server.client("app-us"), schema)
        for person in schema.random.sample(schema.people.rows, 3):
            require_none(erase_with_a_flaw(app, mirror, person, exports[person]), tmp_path)
        # A mirror that never says "checked" must not pass.
        before = mirror.wait()["outcomes"]
        app.sql(schema.delete_sql(set(schema.rows)))
        assert await_outcome(mirror, before) == {"partly-checked" if app.unmapped else "checked"}, f"see {tmp_path}: {mirror.wait()['gaps']}"
