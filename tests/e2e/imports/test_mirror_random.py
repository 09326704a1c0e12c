"""Drafts, mirrors and erases one person in random schemas. The expectations come only from the generator's owners and foreign keys.

engines.py says how to select engines and seeds. A seed's folder keeps its schema.sql and the drafts."""
import json
import random
import re
import signal

import pytest

import engines
from engines import is_mysql
from mirroring import SETTINGS, draft_with_owners
from random_schema import BLOCKING, MARKER, Schema, SchemaWithoutKeys


@pytest.fixture(scope="module")
def engine(request):
    with engines.start(request.param, SETTINGS + "autovacuum = off") as one:
        yield one


def drafted_mirror(engine, database, folder, owners=(), unrelated=()):
    draft_with_owners(engine.url(database), folder, owners, "--app", "app-us")
    if unrelated:
        with open(folder / "mirror.yaml", "a") as mapping:
            mapping.write(f"ignore-tables: [{', '.join(unrelated)}]\n")
    return engines.running_mirror(engine, database, folder)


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
        answer = client.call("GET", f"/v1/subjects/{person.values['id']}/export")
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
    with drafted_mirror(engine, database, tmp_path) as mirror:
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
    faults = [f"{what}: {', '.join(sorted(map(str, found)))}" for what, found in checks if found]
    assert not faults, "\n".join([f"see {tmp_path}", *faults])


def outcomes_of_deletion(engine, database, mirror, script):
    """Returns the new outcomes. There is none if the erasure stays pending, because mapped rows remain."""
    before = mirror.wait(lambda status: not status["pending_erasures"])["outcomes"]
    engine.sql(f"BEGIN; {script} COMMIT", database)
    if paused := mirror.wait()["pauses"].get("deletions"):  # Most of the people have gone at once.
        mirror.confirm("deletions", paused["count"])
    after = mirror.wait(lambda status: status["incomplete_erasures"] or (status["outcomes"] != before and not status["pending_erasures"]))
    return {word for word, count in after["outcomes"].items() if count > before.get(word, 0)}


@engines.on_each_engine
def test_without_foreign_keys_no_erasure_is_checked_while_a_marker_remains(engine, tmp_path, seed):
    """The mapping is incomplete, and each of the app's deletions forgets one table. The last deletion leaves nothing."""
    schema = SchemaWithoutKeys(seed)
    (tmp_path / "schema.sql").write_text(schema.sql(is_mysql(engine)))
    database, present = engine.create(schema.sql(is_mysql(engine))), set(schema.rows)
    unrelated = [table.name for table in schema.tables if not any(row.people() for row in table.rows)]
    with drafted_mirror(engine, database, tmp_path, schema.owner_options(0.4, with_targets=True), unrelated) as mirror:
        undeclared = mirror.wait()["undeclared"]
        exports = read_exports(mirror.server.client("app-us"), schema)
        for person in schema.random.sample(schema.people.rows, 3):
            own = [row for row in schema.rows if row in present and person in row.people() and row is not person]
            forgotten = schema.random.choice([row for row in own if row not in exports[person]] or own or [person]).table
            left = {row for row in own if row.table is forgotten}
            # Other people's rows go too if they refer to the person, so that those do not lower the outcome.
            related = rows_of(schema, person, "recipient", "partner") | {row for row in schema.rows if person in row.targets.values()}
            gone = related - set(schema.people.rows) | {person}
            outcomes = outcomes_of_deletion(engine, database, mirror, schema.delete_sql(gone - left))
            markers = {row for row in left if row in exports[person] or schema.shows_owner(row, exports[person])}
            print(f"seed {seed}: {person} gets {outcomes or 'no outcome'}; {len(left)} rows stay, {len(markers)} of them with a marker")
            assert not ((markers or undeclared) and "checked" in outcomes), f"see {tmp_path}"
            # A wrong mapping can give the person other people's rows, which keep the erasure pending.
            gone |= exports[person]
            engine.sql(schema.delete_sql(gone), database)
            present -= gone
        last = outcomes_of_deletion(engine, database, mirror, schema.delete_sql(present))
        assert last == {"partly-checked" if undeclared else "checked"}, f"see {tmp_path}"
