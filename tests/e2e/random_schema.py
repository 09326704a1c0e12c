"""Seeded random schemas and rows whose owners are known by construction. Nothing here depends on how Holdfast drafts or erases."""
import dataclasses
import json
import random
import re
import string
import uuid

PEOPLE = 6
MARKER = re.compile(r"mark-\w+-\d+")
BLOCKING = ("NO ACTION", "RESTRICT")
USER_NAMES = ("Ida Vossberg", "cem_aydin", "LeaMarchetti", "tomasz.wrona", "noor-haddad", "quillon77")
COUNTERS = ("num_users", "user_count", "num_members", "max_users", "total_customers", "num_posts", "likes")
#: No rule knows a name after one of these substitutions.
ALPHABETS = ("nopqrstuvwxyzabcdefghijklm", "абцдефгхийклмнопщрстувшжыз")


@dataclasses.dataclass(eq=False)
class Link:
    """A column with another row's id. Its `meaning` is one of these:

    owner      the row belongs to the owner of the target
    recipient  the target's owner may see the row, as with a message
    partner    the row is also theirs, as with a follow
    mention    the target's owner has no claim to the row
    """
    column: str
    target: "Table"
    meaning: str
    on_delete: str | None  # None if no foreign key is declared
    is_required: bool


@dataclasses.dataclass(eq=False)
class Table:
    name: str
    links: list[Link] = dataclasses.field(default_factory=list)
    rows: list["Row"] = dataclasses.field(default_factory=list)
    constraint: str = "PRIMARY KEY (id)"


@dataclasses.dataclass(eq=False)
class Row:
    table: Table
    values: dict[str, str | int | None]
    targets: dict[Link, "Row"] = dataclasses.field(default_factory=dict)

    @property
    def marker(self) -> str:
        return str(self.values["description"])

    def __repr__(self) -> str:
        return self.marker

    def chain(self) -> list[tuple["Row", Link]]:
        """The steps from this row to its owner."""
        return next(([(self, link), *target.chain()] for link, target in self.targets.items() if link.meaning == "owner"), [])

    def people(self, *meanings: str) -> set["Row"]:
        """The row's owner, if it has one, and the people behind links of these meanings."""
        if "email" in self.values:
            return {self}
        return {person for link, target in self.targets.items() if link.meaning in ("owner", *meanings) for person in target.people()}


class Schema:
    """An app's tables. Integer ids start at 1 in each, and counters have the same range, so a wrong link always finds rows."""
    ID_TYPES = ["integer", "integer", "bigint", "uuid"]

    def __init__(self, seed: int) -> None:
        self.random, self.tables = random.Random(seed), list[Table]()
        pick = self.random.choice
        # Apps have habits. With an even mix in every schema, nearly every erasure would be blocked.
        self.actions: list[str | None] = ["CASCADE", "SET NULL", *BLOCKING, None]
        self.actions += [pick(["CASCADE", "CASCADE", "CASCADE", "SET NULL", "NO ACTION", None])] * pick([0, 8, 30])
        self.id_type = pick(self.ID_TYPES)
        self.people = self.add_table(pick(["users", "users", "members", "customers"]), PEOPLE)
        for number, row in enumerate(self.people.rows):
            row.values |= {"email": f"p{number}@example.org", "first_name": "Ada", "last_name": "Quill"}
        self.actors = self.add_profiles() if self.chance(0.4) else self.people
        for name in self.random.sample(["posts", "videos", "albums", "orders", "projects"], pick([1, 2, 3])):
            self.add_content(name)
        for add in self.random.sample([self.add_messages, self.add_follows, self.add_rooms, self.add_teams, self.add_inviter], pick([1, 2, 3, 4])):
            add()
        self.random.shuffle(self.tables)
        self.rows = [row for table in self.tables for row in table.rows]

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def new_id(self, number: int) -> str | int:
        return str(uuid.UUID(int=self.random.getrandbits(128), version=4)) if self.id_type == "uuid" else number

    def add_table(self, name: str, count: int = 2 * PEOPLE, counter_chance: float = 0.3) -> Table:
        table = Table(name)
        counters = [self.random.choice(COUNTERS)] if self.chance(counter_chance) else []
        for number in range(1, count + 1):
            table.rows.append(Row(table, {"id": self.new_id(number), "description": f"mark-{name}-{number}"}))
            table.rows[-1].values |= {counter: self.random.randint(1, PEOPLE) for counter in counters}
        self.tables.append(table)
        return table

    def link(self, table: Table, target: Table, meaning: str, column: str = "", is_optional: bool = False, is_unique: bool = False) -> None:
        action = self.random.choice(self.actions)
        is_required = not is_optional and action != "SET NULL" and self.chance(0.7)
        link = Link(column or f"{target.name[:-1]}_id", target, meaning, action, is_required)
        table.links.insert(self.random.randint(0, len(table.links)), link)
        draw = self.random.sample if is_unique else self.random.choices
        for row, other in zip(table.rows, draw(target.rows, k=len(table.rows))):
            row.values[link.column] = None
            if not is_optional or self.chance(0.7):
                row.targets[link], row.values[link.column] = other, other.values["id"]
        if is_unique:
            table.constraint += f", UNIQUE ({link.column})"

    def link_author(self, table: Table) -> None:
        target = self.random.choice([self.people, self.actors])
        self.link(table, target, "owner", self.random.choice(["", "", "author_id", "owner_id"]) if target is self.people else "")

    def add_profiles(self) -> Table:
        table = self.add_table(self.random.choice(["profiles", "accounts", "actors"]), PEOPLE)
        self.link(table, self.people, "owner", is_unique=True)
        return table

    def add_content(self, name: str) -> None:
        """A person's rows, their parts, and what other people add to them."""
        table = parent = self.add_table(name)
        self.link_author(table)
        if self.chance(0.3):
            self.link(table, self.people, "mention", self.random.choice(["updated_by", "approved_by_id"]), is_optional=True)
        for part in ("items", "files")[:self.random.randint(0, 2)]:
            child = self.add_table(f"{name[:-1]}_{part}")
            self.link(child, parent, "owner")
            parent = child
        if self.chance(0.6):
            reactions = self.add_table(f"{name[:-1]}_{self.random.choice(['comments', 'reviews', 'votes'])}")
            self.link_author(reactions)
            self.link(reactions, table, "mention")
            if self.chance(0.3):
                self.link(reactions, reactions, "mention", "parent_id", is_optional=True)

    def add_messages(self) -> None:
        table = self.add_table("messages")
        self.link(table, self.people, "owner", "sender_id")
        self.link(table, self.people, "recipient", "recipient_id")

    def add_follows(self) -> None:
        table = self.add_table("follows")
        self.link(table, self.actors, "owner")
        self.link(table, self.actors, "partner", f"target_{self.actors.name[:-1]}_id")

    def add_rooms(self) -> None:
        """Rows that people share and nobody owns."""
        rooms = self.add_table(self.random.choice(["rooms", "products", "tags"]), counter_chance=1)
        if self.chance(0.4):
            self.link(rooms, self.people, "mention", "updated_by", is_optional=True)
        subscriptions = self.add_table("subscriptions")
        self.link(subscriptions, self.people, "owner")
        self.link(subscriptions, rooms, "mention")

    def add_teams(self) -> None:
        teams = self.add_table("teams", 4)
        self.link(teams, self.people, "owner", "owner_id")
        self.link(self.people, teams, "mention", is_optional=True)

    def add_inviter(self) -> None:
        self.link(self.people, self.people, "mention", "invited_by_id", is_optional=True)

    def sql(self, is_mysql: bool = False) -> str:
        tables, rows, keys = [], [], []
        id_type = "char(36)" if is_mysql and self.id_type == "uuid" else self.id_type
        for table in self.tables:
            links = {link.column: id_type + " NOT NULL" * link.is_required for link in table.links}
            others = {name: "integer" if name in COUNTERS else "text" for name in table.rows[0].values if name not in ("id", *links)}
            columns = {"id": id_type, **links, **others}
            tables.append(f"CREATE TABLE {table.name} ({', '.join(map(' '.join, columns.items()))}, {table.constraint});")
            values = (", ".join("NULL" if row.values[name] is None else repr(row.values[name]) for name in columns) for row in table.rows)
            rows.append(f"INSERT INTO {table.name} VALUES ({'), ('.join(values)});")
            keys += [f"ALTER TABLE {table.name} ADD FOREIGN KEY ({link.column}) REFERENCES {link.target.name} (id) ON DELETE {link.on_delete};"
                     for link in table.links if link.on_delete]
        return "\n".join(tables + rows + keys) + "\n"

    def subject(self, person: Row) -> str:
        return str(person.values["id"])

    def placeholder(self) -> Row:
        """A user to whom the app gives a deleted person's rows."""
        return Row(self.people, {"id": str(uuid.UUID(int=99)) if self.id_type == "uuid" else 99, "description": "Ghost"})

    def hand_over_sql(self, person: Row, blanked: set[Row]) -> str:
        """Points each link to the person at the placeholder, or in some optional columns at nobody."""
        ghost = repr(self.placeholder().values["id"])
        out = [f"UPDATE {row.table.name} SET description = '' WHERE description = '{row.marker}';" for row in self.rows if row in blanked]
        for table in self.tables:
            out += [f"UPDATE {table.name} SET {link.column} = {ghost if link.is_required or self.chance(0.6) else 'NULL'} "
                    f"WHERE {link.column} = {person.values['id']!r};" for link in table.links if link.target is self.people]
        return "\n".join(out)

    def referring(self, targets: set[Row], *actions: str) -> set[Row]:
        return {row for row in self.rows for link, target in row.targets.items() if link.on_delete in actions and target in targets}

    def cascade(self, rows: set[Row]) -> set[Row]:
        """These rows, and all that the declared cascades delete with them."""
        more = self.referring(rows, "CASCADE") - rows
        return self.cascade(rows | more) if more else rows


class SchemaWithoutKeys(Schema):
    """An older app's tables: no foreign keys, a prefix before each column, and links whose names say little."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.add_user_names()
        self.names: dict[Table, dict[str, str]] = {}
        for table, letter in zip(self.tables, "abcdefghijklmnopqrstuvwxyz"):
            stems = {name: name for name in table.rows[0].values}
            for link in table.links:
                link.on_delete = None
                others = ["ref", *["author"] * (link.target in (self.people, self.actors))] if link.meaning == "owner" else []
                stems[link.column] = self.random.choice([link.column, link.column.removesuffix("_id"), *others])
            self.names[table] = {name: f"z{letter}_{stem}" for name, stem in stems.items()}

    def add_user_names(self) -> None:
        """Some tables repeat the user name of each row's owner, in a spelling of their own."""
        for row, name in zip(self.people.rows, USER_NAMES):
            row.values["username"] = name
        for table in self.tables:
            if table is self.people or not table.rows[0].people() or self.chance(0.7):
                continue
            separator, case = self.random.choice(" _-."), self.random.choice([str, str.lower, str.upper])
            for row in table.rows:
                name = re.sub("[ _.-]", separator, str(row.people().pop().values["username"]))
                row.values["caption"] = f"Added by {case(name)} today"

    def link_author(self, table: Table) -> None:
        self.link(table, self.random.choice([self.people, self.actors]), "owner")

    def sql(self, is_mysql: bool = False) -> str:
        return super().sql(is_mysql) + "".join(f"ALTER TABLE {table.name} RENAME COLUMN {old} TO {new};\n"
                                               for table, names in self.names.items() for old, new in names.items())

    def owner_options(self, share: float = 0.8, with_targets: bool = False) -> list[str]:
        """What somebody who knows that share of the app would give to --owner."""
        return [f"{table.name}.{self.names[table][link.column]}" + f"={link.target.name}.{self.names[link.target]['id']}" * with_targets
                for table in self.tables for link in table.links if link.meaning == "owner" and self.chance(share)]


@dataclasses.dataclass(eq=False)
class Trace:
    """A column that names a person in each row, and that is no link: as JSON, in an array, as bytes, or under an odd name."""
    table: Table
    column: str
    people: dict[Row, Row]


class OddSchema(SchemaWithoutKeys):
    """Adds uploads, traces, binary keys, MyISAM and names that are not English. Its "bigint" ids are long, like Mastodon's."""
    ID_TYPES = ["integer", "integer", "bigint", "uuid", "uuid"]

    def __init__(self, seed: int, is_mysql: bool) -> None:
        super().__init__(seed)
        self.is_mysql, self.has_long_ids = is_mysql, self.id_type != "integer"
        self.is_packed = self.chance(0.5) and is_mysql and self.id_type == "uuid"
        self.alphabet = self.random.choice([string.ascii_lowercase] * 2 + [*ALPHABETS])
        self.engines = self.random.choice([["InnoDB"], ["MyISAM"], ["InnoDB", "MyISAM"]])
        self.uploads, journal, history = self.add_table("attachments"), self.add_table("journal"), self.add_table("history")
        self.link(self.uploads, self.people, "owner")
        for row in self.people.rows + self.uploads.rows:
            row.values["photo"] = f"{row.marker}.png"
        # The manual says that a short id is missed in a table that is mapped or declared unrelated. `history` is neither.
        hosts = [journal, self.random.choice(self.tables)] if self.has_long_ids else [history]
        self.traces = [self.add_trace(self.random.choice(hosts), form) for form in ("json", "list", "raw", "x7")]
        self.migrated = history
        self.tables.remove(history)
        self.rows = [row for table in self.tables for row in table.rows]
        for table in *self.tables, history:
            known = self.names.get(table, {})
            self.names[table] = {name: self.translate(known.get(name, f"zz_{name}")) for name in table.rows[0].values}
            table.name = self.translate(table.name)

    def translate(self, name: str) -> str:
        return name.translate(str.maketrans(string.ascii_lowercase, self.alphabet))

    def new_id(self, number: int) -> str | int:
        return self.random.randrange(10**17, 2 * 10**18) if self.id_type == "bigint" else super().new_id(number)

    def add_trace(self, table: Table, form: str) -> Trace:
        people = {row: self.people.rows[(at + 1) % PEOPLE] for at, row in enumerate(table.rows)}
        for row, person in people.items():
            row.values[form] = person.values["id"]
        return Trace(table, form, people)

    def subject(self, person: Row) -> str:
        return super().subject(person).replace("-", "" if self.is_packed else "-")

    def type_of(self, table: Table, name: str) -> str:
        key = "binary(16)" if self.is_packed else "char(36)" if self.is_mysql and self.id_type == "uuid" else self.id_type
        if name in ("id", "x7", *(link.column for link in table.links)):
            return key
        types = {"json": "json", "list": "text", "raw": "blob"} if self.is_mysql else {"json": "jsonb", "list": f"{key}[]", "raw": "bytea"}
        return "integer" if name in COUNTERS else types.get(name, "text")

    def literal(self, row: Row, name: str) -> str:
        value = row.values[name]
        if value is None:
            return "NULL"
        if name == "raw" or self.type_of(row.table, name) == "binary(16)":
            digits = uuid.UUID(str(value)).hex if self.id_type == "uuid" else f"a:1:{{i:0;i:{value};}}".encode().hex()
            return f"x'{digits}'" if self.is_mysql else f"'\\x{digits}'"
        return repr({"json": json.dumps({"k": [value]}), "list": f"{{{value},{value}}}"}.get(name, value))

    def table_sql(self, table: Table) -> str:
        names = self.names[table]
        columns = ", ".join(f"{names[name]} {self.type_of(table, name)}" for name in names)
        constraint = re.sub(r"(?<=\()\w+", lambda found: names[found[0]], table.constraint)
        engine = f" ENGINE = {random.Random(table.name).choice(self.engines)}" * self.is_mysql
        rows = "), (".join(", ".join(self.literal(row, name) for name in names) for row in table.rows)
        return f"CREATE TABLE {table.name} ({columns}, {constraint}){engine};\nINSERT INTO {table.name} VALUES ({rows});\n"

    def sql(self, is_mysql: bool = False) -> str:
        return "".join(map(self.table_sql, self.tables))

    def column(self, table: Table, name: str) -> str:
        return f"{table.name}.{self.names[table][name]}"

    def where(self, row: Row) -> str:
        return f"WHERE {self.names[row.table]['id']} = {self.literal(row, 'id')}"

    def delete_sql(self, rows: set[Row]) -> str:
        return "".join(f"DELETE FROM {row.table.name} {self.where(row)};" for row in self.rows if row in rows)

    def clear_sql(self, traces: list[Trace], person: Row) -> str:
        """Removes the person's id from these traces, and from the rows of those whom they invited."""
        cells = [(row, trace.column) for trace in traces for row, each in trace.people.items() if each is person]
        cells += [(row, link.column) for row in self.people.rows for link, target in row.targets.items() if target is person]
        return "".join(f"UPDATE {row.table.name} SET {self.names[row.table][name]} = NULL {self.where(row)};" for row, name in cells)

    def shows_owner(self, row: Row) -> bool:
        """True if the row has its owner's name or id. A small number tells nothing in a column that is called "ref", or not in English."""
        def is_evident(link: Link) -> bool:
            is_named = self.alphabet == string.ascii_lowercase and not self.names[row.table][link.column].endswith("_ref")
            return link.target is self.people and (is_named or self.has_long_ids)

        return "caption" in row.values or any(link.meaning == "owner" and is_evident(link) for link in row.targets)
