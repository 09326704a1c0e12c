"""`holdfast agreement new`: the draft is valid, the commands that it prints work, and no value appears in either."""
import contextlib
import json
import os
import pty
import re
import subprocess
import time

import pytest
import yaml

import workbooks
from holdfast import BINARY, HANG_SECONDS, ROOT, run
from postgres import CHINOOK, MISSING, PASSWORD, Postgres
from test_dev import Dev

SCHEMAS = ROOT / "tests/e2e/schemas"
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "PG"))}
ENVIRONMENT["PATH"] = f"{BINARY.parent}:{os.environ['PATH']}"
PARTIES = ("--operator", "acme", "--trustee", "keeper", "--overseer", "dpo")
AT_HOME = tuple(word for name in ("acme", "keeper", "dpo") for word in ("--party-country", f"{name}=DE"))
PEOPLE = "id,name,email\n1,Canary,canary@example.org\n"


def holdfast(folder, *words, **options):
    return run(*words, cwd=folder, env=ENVIRONMENT | {"XDG_CONFIG_HOME": str(folder)}, stdin=subprocess.DEVNULL, **options)


class Draft:
    """A draft, served by `holdfast dev` inside a `with` statement. All test values contain the word canary."""

    def __init__(self, folder, *words):
        self.folder, self.dev = folder, None
        done = holdfast(folder, "agreement", "new", *words, "--country", "DE", "--json")
        self.report, self.text = json.loads(done.stdout), (folder / "agreement.yaml").read_text()
        shown = (done.stdout + done.stderr + self.text).lower()
        assert "canary" not in shown and PASSWORD.lower() not in shown
        self.collections = {each["name"]: each for each in self.report["collections"]}
        self.unsure, self.left_out = ({each["where"]: each["reason"] for each in self.report[part]} for part in ("unsure", "left_out"))

    def field(self, name):
        collection, field = name.split(".")
        found = self.collections[collection]["fields"][field]
        return found["type"], found["category"]

    def __enter__(self):
        self.dev = Dev(self.folder, "agreement.yaml", "--keep", "trial")
        try:
            self.told = self.dev.told()
            for line in self.report["imports"]:
                self.shell(line)
        except BaseException:
            self.dev.end()
            raise
        return self

    def __exit__(self, *_):
        self.dev.end()

    def shell(self, line, code=0):
        done = subprocess.run(line, shell=True, cwd=self.folder, capture_output=True, text=True, timeout=HANG_SECONDS, stdin=subprocess.DEVNULL,
                              env=ENVIRONMENT | {"HOLDFAST_DIR": "trial", "PGPASSWORD": PASSWORD, "XDG_STATE_HOME": str(self.folder / "state")})
        assert done.returncode == code, f"{line}\n{done.stdout}{done.stderr}"
        return done.stdout

    def read(self, subject):
        return json.loads(self.shell(self.report["read"].replace("SUBJECT", subject)))

    def export(self, subject):
        return self.shell(f"holdfast export {subject} --as app")


@pytest.fixture(scope="module")
def postgres():
    if MISSING:
        pytest.skip(MISSING)
    with Postgres("wal_level = logical\nmax_slot_wal_keep_size = 10GB") as server:
        yield server


def of_schema(postgres, folder, name, *words):
    return Draft(folder, postgres.url(postgres.create((SCHEMAS / f"{name}.sql").read_text())), *words)


def confirm_all(folder):
    path = folder / "mirror.yaml"
    path.write_text(path.read_text().replace("# - ", "- "))


def test_from_spreadsheets_to_a_verified_read(tmp_path):
    (tmp_path / "Kunden.csv").write_bytes(
        'Kundenliste;;;;;;;\r\n\r\nKundennummer;Vorname;Straße;PLZ;Geburtsdatum;Newsletter;Kennwort;"Notiz, intern"\r\n'
        "1001;Canary Müller;Weg 1;01067;01.04.1990;ja;canary-secret;canary-note\r\n1002;Canary;Weg 2;10115;02.03.1985;nein;;\r\n".encode("cp1252"))
    (tmp_path / "Bestellungen.csv").write_text(
        "Bestellnummer;Kundennummer;Bestelldatum;Betrag\n1;1001;03.01.2026 10:15;1.234,50\n2;1001;NULL;12,00\n")
    (tmp_path / "Artikel.csv").write_text("Bezeichnung;Preis\nCanary;1\n")
    with Draft(tmp_path, "Bestellungen.csv", "Kunden.csv", "Artikel.csv", "--encoding", "windows-1252", "--timezone", "Europe/Berlin") as draft:
        assert list(draft.unsure) == ["Kunden.csv.Notiz, intern"] and list(draft.left_out) == ["Artikel.csv"]
        read = draft.read("1001")
        assert read["kunden"] == {"vorname": "Canary Müller", "strasse": "Weg 1", "plz": "01067", "geburtsdatum": "1990-04-01", "newsletter": True}
        assert {"bestellnummer": "1", "bestelldatum": "2026-01-03T09:15:00.000Z", "betrag": "1234.5"} in read["bestellungen"]
        assert "canary-secret" in draft.shell("holdfast get login 1001 --as app")
        export = draft.export("1001")
        assert "canary-note" in export and "canary-secret" not in export
        draft.shell(draft.told["verify"])


def test_a_column_named_utc_is_pointed_out_under_another_zone(tmp_path):
    (tmp_path / "people.csv").write_text("id,name,email,created_at,created_at_gmt\n1,Canary,canary@example.org,2026-01-03 10:15,2026-01-03 09:15\n")
    for zone, expected in (("Europe/Berlin", ["people.csv.created_at_gmt"]), ("UTC", [])):
        doubts = Draft(tmp_path, "people.csv", "--timezone", zone, "--force").report["to_check"]
        assert [each["where"] for each in doubts if "says UTC" in each["reason"]] == expected


def test_each_sheet_of_a_workbook_is_a_table(tmp_path):
    sheets = {name: [workbooks.row(*map(workbooks.text, line.split(","))) for line in lines] for name, lines in (
        ("Clients", ["N° client,Prénom,Adresse e-mail", "C1,Canary,canary@example.org"]), ("Commandes", ["id,N° client,Montant", "1,C1,2.5"]))}
    (tmp_path / "book.xlsx").write_bytes(workbooks.archive(workbooks.parts_of(sheets)))
    with Draft(tmp_path, "book.xlsx") as draft:
        assert draft.read("C1") == {"clients": {"prenom": "Canary", "adresse_e_mail": "canary@example.org"},
                                    "commandes": [{"id": "1", "montant": "2.5"}]}


@pytest.mark.parametrize("content, words, code", [
    ("Canary,Smith,Berlin\nCanary,Jones,Paris\n", (), "cli.draft.header"),
    ("1,canary@example.org,mobile,email\n", (), "cli.draft.header"),
    ("Canary,health,Berlin\n", (), "cli.draft.header"),
    ("", (), "cli.draft.header"),
    ("id,name,price\n1,Canary,2\n", (), "cli.draft.people"),
    ("first_name,city\nCanary,Paris\n", ("--people", "table"), "cli.draft.people"),
    (PEOPLE, ("--exclude", "table.mail"), "cli.draft.name"),
    (PEOPLE, ("--category", "table.email=user.mail"), "cli.draft.category"),
    (PEOPLE, ("--operator", "acme", "--trustee", "acme"), "cli.draft.answer"),
    (PEOPLE, ("--legal-name", "nobody=Acme"), "cli.draft.answer"),
    (PEOPLE, ("--legal-name", "company=Acme\nflows: {}"), "cli.draft.answer"),
    (PEOPLE, ("--dir", "nowhere"), "cli.draft.key"),
    (PEOPLE, ("mysql://user:canary@127.0.0.1/shop",), "cli.draft.source"),
    (PEOPLE, ("-o", "table.csv", "--force"), "cli.output.input"),
])
def test_wrong_input_writes_nothing_and_shows_no_value(tmp_path, content, words, code):
    (tmp_path / "table.csv").write_text(content)
    done = holdfast(tmp_path, "agreement", "new", "table.csv", *words, "--country", "DE", check=False)
    assert done.returncode == 2 and f"[{code}]" in done.stderr and "canary" not in done.stderr.lower()
    assert [path.name for path in tmp_path.iterdir()] == ["table.csv"] and (tmp_path / "table.csv").read_text() == content


def test_a_file_is_replaced_only_with_force(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    (tmp_path / "agreement.yaml").write_text("mine")
    words = ("agreement", "new", "people.csv", "--country", "us")
    assert "cli.draft.exists" in holdfast(tmp_path, *words, check=False).stderr
    assert "cli.draft.exists" in holdfast(tmp_path, *words, "-o", "other.yaml", "--script", "agreement.yaml", check=False).stderr
    assert (tmp_path / "agreement.yaml").read_text() == "mine"
    assert "holdfast import people people.csv --subject id --as app" in holdfast(tmp_path, *words, "--force").stdout
    holdfast(tmp_path, "agreement", "check", "agreement.yaml", "--strict")


def test_a_terminal_is_asked_until_the_answers_are_valid(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    ours, theirs = pty.openpty()
    os.write(ours, "\n".join(["shop", "Germany", "de", "", "operator", "acme", "", 'Acme "A" GmbH', "privacy@acme.example",
                              "keeper", "", "", "", "dpo", "NO", "", "", "acme", ""]).encode())
    done = run("agreement", "new", "people.csv", cwd=tmp_path, env=ENVIRONMENT | {"XDG_CONFIG_HOME": str(tmp_path)}, stdin=theirs)
    os.close(ours)
    os.close(theirs)
    assert done.stderr.count("Expected") == 2 and "--as acme" in done.stdout
    holdfast(tmp_path, "agreement", "check", "agreement.yaml")
    text = (tmp_path / "agreement.yaml").read_text()
    assert all(part in text for part in ("agreement: shop", r'legal-name: "Acme \"A\" GmbH"', 'contact: "privacy@acme.example"', 'country: "NO"'))


def test_keys_come_from_the_working_directory_or_from_files(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    holdfast(tmp_path, "init", "hf", "--trustee", "keeper", "--party", "acme")
    (tmp_path / "hf/parties").mkdir(exist_ok=True)
    for name, folder in (("acme", "hf/parties"), ("keeper", "hf/parties"), ("dpo", "."), ("stranger", ".")):
        (tmp_path / folder / f"{name}.vkey").write_text(holdfast(tmp_path, "key", "new", name).stdout)
    # Placeholders must not take the place of parties that have enrolled.
    assert "acme, keeper" in holdfast(tmp_path, "agreement", "new", "people.csv", "--country", "DE", "--dir", "hf", check=False).stderr
    draft = Draft(tmp_path, "people.csv", *PARTIES, "--dir", "hf")
    assert draft.report["keys_needed"] == ["dpo"] and draft.report["imports"][0].endswith("--as acme --dir hf")
    assert (tmp_path / "hf/keys/log.vkey").read_text().strip() in draft.text

    Draft(tmp_path, "people.csv", "--force")
    assert "has keys for acme, keeper." in holdfast(tmp_path, "agreement", "add-keys", "agreement.yaml", "--dir", "hf", check=False).stdout
    Draft(tmp_path, "people.csv", *PARTIES, *AT_HOME, "--force")
    path = tmp_path / "agreement.yaml"
    path.write_text(path.read_text() + "# edited\n")
    for wrong, code in (("stranger.vkey", "cli.draft.key"), ("dpo.key", "cli.key.private")):
        assert code in holdfast(tmp_path, "agreement", "add-keys", path, "--party", wrong, check=False).stderr
    assert holdfast(tmp_path, "agreement", "add-keys", path, "--party", "dpo.vkey", check=False).returncode == 1
    holdfast(tmp_path, "agreement", "add-keys", path, "--dir", "hf")
    assert path.read_text().endswith("# edited\n") and (tmp_path / "hf/keys/log.vkey").read_text().strip() in path.read_text()
    holdfast(tmp_path, "agreement", "sign", path, "--key", "dpo.key", "-o", "agreement.signed")
    assert "signed" in holdfast(tmp_path, "agreement", "add-keys", "agreement.signed", "--dir", "hf", check=False).stderr
    (tmp_path / "other.vkey").write_text(holdfast(tmp_path, "key", "new", "dpo", "-o", "other.key").stdout)
    assert "another key" in holdfast(tmp_path, "agreement", "add-keys", path, "--party", "other.vkey", check=False).stderr


def test_the_operator_and_the_overseer_can_replace_the_drafted_trustee(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    holdfast(tmp_path, "init", "hf", "--trustee", "keeper")
    keys = [word for name in PARTIES[1::2] for word in ("--party", holdfast(tmp_path, "key", "new", name).stdout.strip())]
    without_log = Draft(tmp_path, "people.csv", *PARTIES, *keys)
    assert without_log.report["keys_needed"] == [] and "changes.trustee" in [each["where"] for each in without_log.report["to_check"]]
    path = tmp_path / "agreement.yaml"
    path.write_text(without_log.text.replace("# trustee:", "trustee:"))
    assert "needs the log's key" in holdfast(tmp_path, "agreement", "check", path).stdout

    draft = Draft(tmp_path, "people.csv", *PARTIES, *AT_HOME, *keys, "--log-key", "hf/keys/log.vkey", "--force")
    assert "only the trustee has the data" in holdfast(tmp_path, "agreement", "check", path, "--strict").stdout
    holdfast(tmp_path, "agreement", "sign", path, "--key", "acme.key", "-o", "first.signed")
    for name in "keeper", "dpo":
        holdfast(tmp_path, "agreement", "sign", "first.signed", "--key", f"{name}.key")
    holdfast(tmp_path, "init", "new", "--trustee", "newco", "--succeed", "first.signed", "--country", "DE")
    holdfast(tmp_path, "agreement", "sign", "new/next.yaml", "--in-force", "first.signed", "--key", "acme.key", "-o", "next.signed")
    signed = holdfast(tmp_path, "agreement", "sign", "next.signed", "--in-force", "first.signed", "--key", "dpo.key").stdout
    assert "all who must sign have signed" in signed

    path.write_text(draft.text.replace("# escrow:", "escrow:"))
    assert "only the trustee has the data" not in holdfast(tmp_path, "agreement", "check", path, "--strict").stdout


def test_a_country_that_nobody_has_stated_stays_blank_and_cannot_be_signed(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    keys = [word for name in PARTIES[1::2] for word in ("--party", holdfast(tmp_path, "key", "new", name).stdout.strip())]
    draft = Draft(tmp_path, "people.csv", *PARTIES, *keys, *AT_HOME[2:])
    assert draft.report["to_check"][0]["where"] == "parties" and "erase-within: 30d" in draft.text and "waivers" not in draft.text
    assert "no channel carries" not in holdfast(tmp_path, "agreement", "check", "agreement.yaml").stdout
    signed = holdfast(tmp_path, "agreement", "sign", "agreement.yaml", "--key", "acme.key", "-o", "first.signed", check=False)
    assert signed.returncode != 0 and "the country of party 'acme' is blank" in signed.stderr


def test_a_missing_rule_pack_is_reported(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    first = Draft(tmp_path, "people.csv", *PARTIES, *AT_HOME, "--rules", tmp_path).report["to_check"][0]
    assert first["where"] == "rules" and f"no rule pack gdpr-transfers in {tmp_path}" in first["reason"]
    assert "rules" not in [each["where"] for each in Draft(tmp_path, "people.csv", "--force").report["to_check"]]


def test_a_party_in_a_third_country_is_reported(tmp_path):
    (tmp_path / "people.csv").write_text(PEOPLE)
    assert "rules: gdpr-transfers@" in Draft(tmp_path, "people.csv").text
    draft = Draft(tmp_path, "people.csv", "--party-country", "app=US", "--allow-abroad", "--force")
    assert "\nunder:" not in draft.text and "safeguard" in json.dumps(draft.report["to_check"])


@pytest.mark.skipif(not CHINOOK.exists(), reason="the folder of third parties' data is not here")
def test_chinook(postgres, tmp_path):
    with Draft(tmp_path, postgres.url(postgres.load_chinook())) as draft:
        assert list(draft.collections) == ["customer", "employee", "invoice", "invoice_line"] and not draft.unsure and len(draft.left_out) == 7
        customer = draft.read("1")
        assert customer["customer"]["support_rep_id"] == "employee-3" and (len(customer["invoice"]), len(customer["invoice_line"])) == (7, 38)
        assert draft.read("employee-1")["employee"]["birth_date"] == "1962-02-18"
        draft.shell(draft.told["verify"])


def test_django(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "django") as draft:
        assert set(draft.unsure) == {"shop_customer.shoe_size", "shop_customer.notes"}
        assert "--owner shop_product.updated_by_id" in draft.left_out["shop_product"]
        buyer = draft.read("2")
        assert buyer["shop_orderitem"][0]["quantity"] == 2 and set(buyer["shop_customer"]) == {"id", "phone", "birth_date"}
        export = draft.export("2")
        assert "canary-faith" in export and "pbkdf2" not in export and "canary-token" not in export
        # Whoever approved the order gets none of it, and their erasure leaves it.
        assert "Canary Road" not in draft.export("1")
        draft.shell("holdfast erase 1 --yes --as app")
        assert draft.read("2")["shop_order"][0]["shipping_address"] == "Canary Road 1"


def test_rails_without_foreign_keys(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "rails", "--script", "import.sh") as draft:
        assert draft.field("users.legacy") == ("raw text", "user.authorization.password") and draft.collections["roles_users"]["key"]
        assert set(draft.left_out) == {"accounts", "active_storage_attachments", "roles", "schema_migrations"}
        author = draft.read("1")
        assert author["users"]["invited_by_id"] == "2" and author["posts"][0]["body"] == "canary\r\n\tbody"
        assert author["posts"][0]["tags"] == ["a", "b c"]
        draft.shell("holdfast get service 99 --as app", code=5)
        assert PASSWORD not in (tmp_path / "import.sh").read_text()
        draft.shell("./import.sh")
        assert draft.read("1") == author
        draft.shell("holdfast erase 2 --yes --as app")
        assert not draft.read("1").get("messages")


def test_a_schema_without_primary_or_foreign_keys(postgres, tmp_path):
    url = postgres.url(postgres.create("""
        CREATE TABLE users (name text UNIQUE, password_hash text, mfasecret text);
        CREATE TABLE banned_users (user_id text NOT NULL);
        CREATE TABLE muted_users (muter_user_id text NOT NULL, muted_user_id text NOT NULL, UNIQUE (muter_user_id, muted_user_id));
        CREATE TABLE messages (id int PRIMARY KEY, sender text, body text);
        CREATE TABLE tokens (token text PRIMARY KEY, holder text, created_ts bigint);
        CREATE TABLE channels (id int PRIMARY KEY, user_id text, address text);
        CREATE TABLE relays (id int PRIMARY KEY, host text, login text, password text);
        CREATE TABLE attempts (ip text);
        CREATE TABLE labels (label text);
        INSERT INTO users SELECT 'canary' || n, 'canary-secret', 'canary-secret' FROM generate_series(1, 250) n;
        -- These users are outside the sample of 200 rows.
        INSERT INTO muted_users VALUES ('canary250', 'canary249');
        INSERT INTO messages VALUES (1, 'canary250', 'canary'), (2, 'canary@remote', 'canary'), (3, 'canary@other', 'canary');
        INSERT INTO tokens SELECT 'canary-secret' || n, 'canary' || n, 1 FROM generate_series(248, 250) n;
        INSERT INTO channels VALUES (1, 'canary250', 'canary@example.org'), (2, 'canary250', '4915112345');
        INSERT INTO labels VALUES ('canary1');"""))
    with Draft(tmp_path, url) as draft:
        assert [name for name, each in draft.collections.items() if "lists people" in each["reason"]] == ["users"]
        assert set(draft.left_out) == {"relays", "attempts", "labels"} and "personal data" in draft.left_out["attempts"]
        assert "channels.address" in draft.unsure and "password_hash: clear" not in draft.text
        person = draft.read("canary250")
        assert person["messages"] and person["tokens"] and person["muted_users"][0]["muted_user_id"] == "canary249"
        assert "canary-secret" not in json.dumps(person) + draft.export("canary250")


def test_it_asks_when_the_table_of_logins_has_no_id(postgres, tmp_path):
    url = postgres.url(postgres.create("CREATE TABLE users (name text, password text); CREATE TABLE contacts (id int PRIMARY KEY, email text);"))
    done = holdfast(tmp_path, "agreement", "new", url, "--country", "DE", check=False)
    assert done.returncode == 2 and "--people" in done.stderr
    assert "users" in Draft(tmp_path, url, "--people", "users=name").collections


def test_proposed_lookups_reject_no_row(postgres, tmp_path):
    url = postgres.url(postgres.create(r"""
        CREATE TABLE users (id int PRIMARY KEY, username text UNIQUE, email text, login text, mail text);
        INSERT INTO users SELECT n, 'canary' || n, 'n/a' FROM generate_series(10, 300) n;
        INSERT INTO users VALUES (1, 'canary', 'canary@example.org'), (2, 'Canary', ''), (3, 'Канарейка', NULL);
        INSERT INTO users (id, login, mail) VALUES (4, ' ', U&'\200B');"""))
    with Draft(tmp_path, url) as draft:
        assert "canary@example.org" in draft.shell("holdfast find service users.email=canary@example.org --as app")
        assert "Canary" in draft.shell("holdfast find service users.username=Canary --as app")


def test_awkward_names_and_types(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "awkward") as draft:
        assert draft.field("kunden.erreichbar_unter") == ("text", "user.contact.email")
        person = draft.read("1:1")
        assert person["kunden"]["werber"] == "1:2" and len(person["archive_order"]) == 2 and person["verkaufe_order"][0]["wait"] == 90
        assert draft.read("2:1")["kunden"]["nachname"] == "Schulz"
        assert "123456789012345678901234567890" in draft.export("1:1") and not (tmp_path / "pwned").exists()


def test_corrections_and_a_role_that_may_read_little(postgres, tmp_path):
    database = postgres.create((SCHEMAS / "traders.sql").read_text() + f"""
        CREATE ROLE reader LOGIN PASSWORD '{PASSWORD}';
        GRANT SELECT ON customers, orders, suppliers, employees TO reader;""")
    url = postgres.url(database, "reader", None) + f"?sslmode=disable&password={PASSWORD}"
    draft = Draft(tmp_path, url, "--people", "suppliers", "--owner", "orders.employee_id", "--exclude", "employees.photo",
                  "--category", "employees.notes=user.workplace", "--no-sample")
    assert set(draft.collections) == {"customers", "employees", "suppliers", "orders"} and "may not read" in draft.left_out["order_details"]
    assert draft.field("orders.customer_id")[0] == "subject" and draft.field("employees.notes")[1] == "user.workplace"
    assert all("sslmode=disable" in line and "photo," not in line for line in draft.report["imports"])
    ignored = holdfast(tmp_path, "agreement", "new", postgres.url(database), "--owner", "products.supplier_id", "-o", "other.yaml", check=False)
    assert "cli.draft.people" in ignored.stderr
    refused = holdfast(tmp_path, "agreement", "new", postgres.url(database, "reader", "canary"), "-o", "other.yaml", check=False)
    assert refused.returncode == 4 and "canary" not in refused.stderr


def test_an_owner_column_leads_to_the_right_person(postgres, tmp_path):
    url = postgres.url(postgres.create("""
        CREATE TABLE users (id int PRIMARY KEY, email text, customer_number int UNIQUE, settings jsonb, deleted_at timestamptz);
        CREATE TABLE tickets (id int PRIMARY KEY, customer_number int, body text);
        CREATE TABLE invitations (id int PRIMARY KEY, email text);
        INSERT INTO users VALUES (1, 'canary1@example.org', 2), (2, 'canary2@example.org', 1);
        INSERT INTO tickets VALUES (1, 2, 'canary of 1');
        INSERT INTO invitations VALUES (1, 'canary1@example.org');"""))
    refused = holdfast(tmp_path, "agreement", "new", url, "--country", "DE", "--owner", "invitations.email", check=False)
    assert "cli.draft.people" in refused.stderr, "users.email is not unique"
    with Draft(tmp_path, url, "--owner", "tickets.customer_number") as draft:
        assert "canary of 1" in draft.export("1") and "canary of 1" not in draft.export("2")
        assert all(part in json.dumps(draft.report["to_check"]) for part in ("users.customer_number", "deleted_at"))
        assert "users.settings" in draft.unsure


def test_an_id_in_another_case_is_the_same_person(postgres, tmp_path):
    url = postgres.url(postgres.create("""
        CREATE EXTENSION citext;
        CREATE TABLE users (login citext PRIMARY KEY, email text);
        CREATE TABLE posts (id int PRIMARY KEY, login citext NOT NULL REFERENCES users, body text);
        INSERT INTO users VALUES ('ann', 'canary@example.org');
        INSERT INTO posts VALUES (1, 'ann', 'canary'), (2, 'Ann', 'canary');"""))
    with Draft(tmp_path, url) as draft:
        assert len(draft.read("ann")["posts"]) == 2
        draft.shell("holdfast get service Ann --as app", code=5)


def test_rows_with_several_candidates_for_their_owner(postgres, tmp_path):
    url = postgres.url(postgres.create("""
        CREATE TABLE client (id text PRIMARY KEY, secret text, name text);
        CREATE TABLE user_entity (id int PRIMARY KEY, first_name text, last_name text);
        CREATE TABLE salesperson (id int PRIMARY KEY REFERENCES user_entity);
        CREATE TABLE customer (id int PRIMARY KEY, user_id int REFERENCES user_entity);
        CREATE TABLE orders (id int PRIMARY KEY, salesperson_id int REFERENCES salesperson, customer_id int NOT NULL REFERENCES customer);
        CREATE TABLE articles (id int PRIMARY KEY, user_id int NOT NULL);
        ALTER TABLE articles ADD FOREIGN KEY (user_id) REFERENCES user_entity NOT VALID;
        CREATE TABLE comments (id int PRIMARY KEY, article_id int NOT NULL REFERENCES articles, name text, ip inet);
        CREATE TABLE ratings (id int PRIMARY KEY, article_id int NOT NULL REFERENCES articles, rater_id int, stars int);
        CREATE TABLE views (id int PRIMARY KEY, user_id int NOT NULL REFERENCES user_entity, viewer_id int REFERENCES user_entity, ip inet);"""))
    draft = Draft(tmp_path, url)
    doubts = [f"{each['where']}: {each['reason']}" for each in draft.report["to_check"]]
    assert list(draft.left_out) == ["client"]
    harmless = ["not imported" in each for each in doubts]
    assert harmless == sorted(harmless), "the most harmful come first"
    assert "belongs to the person in customer_id" in draft.collections["orders"]["reason"]
    assert "belongs to the person in rater_id" in draft.collections["ratings"]["reason"]
    for where, words in (("comments", "ip, name may be about somebody else"), ("views", "ip may be about another"), ("articles", "not imported")):
        assert any(each.startswith(where) and words in each for each in doubts), doubts


USERS = """CREATE TABLE users (id int PRIMARY KEY, email text, password text);
    INSERT INTO users VALUES (1, 'canary1@example.org'), (2, 'canary2@example.org');"""


def rows_after_erasure(postgres, database, folder, *tables):
    """Runs the drafted SQL for user 1, and rolls it back."""
    statements = yaml.safe_load((folder / "mirror.yaml").read_text())["collections"]["users"]["people"]["erase"]["sql"]
    script = "".join(f"PREPARE s AS {each}; EXECUTE s('1'); DEALLOCATE s;" for each in statements)
    script += "".join(f"SELECT coalesce(string_agg(t::text, '' ORDER BY id), 'none') FROM {table} t;" for table in tables)
    return postgres.sql(f"BEGIN; {script} ROLLBACK;", database).splitlines()


@pytest.mark.parametrize("action", ["SET NULL", "SET DEFAULT", "RESTRICT"])
def test_the_erasure_keeps_shared_rows_and_those_of_others(postgres, tmp_path, action):
    database = postgres.create(USERS + f"""
        CREATE TABLE crews (id int PRIMARY KEY, owner_id int REFERENCES users ON DELETE {action}); INSERT INTO crews VALUES (1, 1);
        CREATE TABLE addresses (id int PRIMARY KEY); INSERT INTO addresses VALUES (1), (2);
        ALTER TABLE users ADD crew_id int DEFAULT 1 REFERENCES crews ON DELETE CASCADE,
            ADD home_id int DEFAULT 1 REFERENCES addresses, ADD work_id int REFERENCES addresses;
        UPDATE users SET work_id = 2 WHERE id = 1;
        CREATE TABLE posts (id int PRIMARY KEY, user_id int NOT NULL REFERENCES users, reply_to int REFERENCES posts);
        CREATE TABLE reviews (id int PRIMARY KEY, user_id int REFERENCES users ON DELETE SET NULL);
        INSERT INTO posts VALUES (1, 1, NULL), (2, 2, 1), (3, 1, 2); INSERT INTO reviews VALUES (1, 1);""")
    Draft(tmp_path, postgres.url(database))
    if action == "RESTRICT":
        with pytest.raises(AssertionError, match="crews_owner_id_fkey"):
            rows_after_erasure(postgres, database, tmp_path)
        confirm_all(tmp_path)
    assert rows_after_erasure(postgres, database, tmp_path, "(SELECT id FROM users)", "crews", "addresses", "posts", "reviews") == [
        "(2)", "(1,)", "(1)", "(2,2,)", "(1,)"]


def test_another_person_s_row_blocks_the_erasure_until_confirmed(postgres, tmp_path):
    database = postgres.create(USERS + """
        CREATE TABLE posts (id int PRIMARY KEY, user_id int NOT NULL REFERENCES users);
        CREATE TABLE post_comments (id int PRIMARY KEY, post_id int NOT NULL REFERENCES posts, created_by int REFERENCES users);
        INSERT INTO posts VALUES (1, 1), (2, 2); INSERT INTO post_comments VALUES (1, 1, 2), (2, 2, 1), (3, 2, 2);""")
    Draft(tmp_path, postgres.url(database))
    with pytest.raises(AssertionError, match="post_comments_post_id_fkey"):
        rows_after_erasure(postgres, database, tmp_path)
    confirm_all(tmp_path)
    assert rows_after_erasure(postgres, database, tmp_path, "posts", "post_comments") == ["(2,2)", "(3,2,2)"]


def test_a_guessed_link_changes_nothing_until_confirmed(postgres, tmp_path):
    database = postgres.create(USERS + """
        CREATE TABLE posts (id int PRIMARY KEY, user_id int NOT NULL, editor_id int); INSERT INTO posts VALUES (1, 1, 2), (2, 2, 1);
        CREATE TABLE post_parts (id int PRIMARY KEY, post_id int NOT NULL REFERENCES posts); INSERT INTO post_parts VALUES (1, 1);
        CREATE TABLE user_exports (id int PRIMARY KEY, user_id int, name text);
        CREATE TABLE rooms (id int PRIMARY KEY, num_users int, user_num int, users int); INSERT INTO rooms VALUES (1, 1, 1, 1);""")
    draft = Draft(tmp_path, postgres.url(database))
    assert list(draft.left_out) == ["rooms"] and "person in user_id" in draft.collections["user_exports"]["reason"]
    assert rows_after_erasure(postgres, database, tmp_path, "posts", "post_parts") == ["(1,1,2)(2,2,1)", "(1,1)"]
    confirm_all(tmp_path)
    assert rows_after_erasure(postgres, database, tmp_path, "posts", "post_parts", "rooms") == ["(2,2,)", "none", "(1,1,1,1)"]
    Draft(tmp_path, postgres.url(database), "--owner", "posts.user_id", "--force")
    assert rows_after_erasure(postgres, database, tmp_path, "posts", "post_parts") == ["(2,2,1)", "none"]


def test_an_option_overrides_a_guess_and_the_doubts_come_first(postgres, tmp_path):
    url = postgres.url(postgres.create(USERS + """
        CREATE TABLE posters (id int PRIMARY KEY, width int); CREATE TABLE notes (id int PRIMARY KEY, poster_id int, body text);"""))
    said = holdfast(tmp_path, "agreement", "new", url, "--country", "DE", "--owner", "notes.poster_id").stdout
    assert said.index("To check") < said.index("person in poster_id (users") < said.index("the app's own deletion")


def doubts_about(draft, words):
    return {each["where"] for each in draft.report["to_check"] if words in each["reason"]}


def test_an_owner_column_whose_guessed_target_belongs_to_nobody(postgres, tmp_path):
    database = postgres.create(USERS + """
        CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE sales (id int PRIMARY KEY, user_id int REFERENCES users);
        CREATE TABLE parcels (id int PRIMARY KEY, order_id int);
        INSERT INTO sales VALUES (1, 2), (2, 1); INSERT INTO parcels VALUES (1, 1), (2, 2);""")
    url = postgres.url(database)
    for option, words in (("parcels.order_id", "parcels.order_id=TABLE.COLUMN"), ("parcels.order_id=sales.user_id", "several owners"),
                          ("sales.user_id=orders.id", "has a foreign key")):
        assert words in holdfast(tmp_path, "agreement", "new", url, "--country", "DE", "--owner", option, check=False).stderr
    for target, rest in (("sales.id", "(1,1)"), ("users.id", "(2,2)")):
        Draft(tmp_path, url, "--owner", f"parcels.order_id={target}", "--force")
        assert rows_after_erasure(postgres, database, tmp_path, "parcels") == [rest]
    postgres.sql("""CREATE TABLE badges (id text PRIMARY KEY); CREATE TABLE scans (id int, badge_id text);
        CREATE TABLE staff (id text PRIMARY KEY, last_name text); INSERT INTO staff VALUES ('canary');
        INSERT INTO scans VALUES (1, 'canary');""", database)
    assert "badge_id (staff" in Draft(tmp_path, url, "--owner", "scans.badge_id", "--exclude", "users", "--force").collections["scans"]["reason"]


def test_guessed_people_give_way_to_those_that_are_named(postgres, tmp_path):
    draft = Draft(tmp_path, postgres.url(postgres.create("""
        CREATE TABLE accounts (id int PRIMARY KEY, username text); CREATE TABLE leads (id int PRIMARY KEY, email text);
        CREATE TABLE users (id int PRIMARY KEY, email text, account_id int NOT NULL UNIQUE REFERENCES accounts);
        CREATE TABLE posts (id int PRIMARY KEY, account_id int REFERENCES accounts);
        CREATE TABLE messages (id int PRIMARY KEY, sender_id int);""")), "--people", "users")
    assert all("(users" in draft.collections[name]["reason"] for name in ("posts", "messages"))
    assert doubts_about(draft, "--people does not name it") == {"leads"}
    url = postgres.url(postgres.create(USERS + "CREATE TABLE contacts (id int PRIMARY KEY); CREATE TABLE posts (id int PRIMARY KEY, user_id int);"))
    assert doubts_about(Draft(tmp_path, url, "--people", "contacts", "--force"), "ids begin with") == {"contacts"}


def test_visitors_lists_and_rows_with_either_parent(postgres, tmp_path):
    draft = Draft(tmp_path, postgres.url(postgres.create(USERS + """
        CREATE TABLE profiles (user_id int PRIMARY KEY REFERENCES users);
        CREATE TABLE profile_visits (id int PRIMARY KEY, profile_id int NOT NULL REFERENCES profiles, user_id int REFERENCES users);
        CREATE TABLE clips (id int PRIMARY KEY, user_id int REFERENCES users, guest_user2_id int);
        CREATE TABLE clip_viewers (id int PRIMARY KEY, clip_id int NOT NULL REFERENCES clips, device text);
        CREATE TABLE lists (id int PRIMARY KEY, user_id int REFERENCES users);
        CREATE TABLE list_users (id int PRIMARY KEY, list_id int REFERENCES lists, user_id int NOT NULL REFERENCES users);
        CREATE TABLE covers (id int PRIMARY KEY, clip_id int REFERENCES clips ON DELETE CASCADE, list_id int REFERENCES lists ON DELETE CASCADE);
        CREATE TABLE audits (id int PRIMARY KEY, acting_user_id int, target_user_id int, ip inet);
        CREATE TABLE invitations (id int PRIMARY KEY, user_id int, code text);
        CREATE TABLE push_subscriptions (id int PRIMARY KEY, user_id int, endpoint text);""")))
    assert "person in user_id" in draft.collections["profile_visits"]["reason"] and list(draft.left_out) == ["clip_viewers"]
    assert [doubts_about(draft, words) for words in ("person in list_id", "may have either", "about another person", "legal-hold")] == [
        {"list_users"}, {"covers"}, {"audits"}, set()]
    assert {draft.field(name)[1] for name in ("invitations.code", "push_subscriptions.endpoint")} == {"user.authorization.credentials"}
    assert "clips.guest_user2_id" in draft.unsure


def test_people_act_through_accounts_and_actors(postgres, tmp_path):
    database = postgres.create((SCHEMAS / "federated.sql").read_text())
    with Draft(tmp_path, postgres.url(database)) as draft:
        uploader, viewer = draft.export("1"), draft.export("2")
        assert not draft.left_out and "canary-stream" not in uploader
        assert all(text in uploader and text not in viewer for text in ("canary-clip", "canary-portrait"))
        assert all(text in viewer and text not in uploader for text in ("canary-comment", "canary-complaint"))
        assert draft.read("2")["follows"][0]["target_actor_id"] == "1"
    assert rows_after_erasure(postgres, database, tmp_path, "actors", "portraits") == ["(22,canary2)(23,canary-remote)(24,)", "none"]


def test_a_patient_s_visits_and_notes_are_health_data(postgres, tmp_path):
    draft = Draft(tmp_path, postgres.url(postgres.create("""
        CREATE TABLE patients (id int PRIMARY KEY, last_name text);
        CREATE TABLE notes (id int PRIMARY KEY, patient_id int NOT NULL REFERENCES patients, note_text text);
        CREATE TABLE visits (id int PRIMARY KEY, patient_id int NOT NULL REFERENCES patients, visit_type text);""")))
    assert {draft.field(name)[1] for name in ("notes.note_text", "visits.visit_type")} == {"user.health_and_medical"}


@pytest.mark.full
def test_prisma(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "prisma") as draft:
        person = draft.read("ck1")
        assert person["profile"]["bio"] == "canary" and person["user"]["date_of_birth"] == "1990-03-31T22:00:00.000Z"
        assert person["follows"][0]["following_id"] == "ck2" and "ck2" not in person["follows"][0]["id"]
        export = draft.export("ck1")
        assert "a%3Ab:c" in export and "a:b:c" in export and "canary-session" not in export and "canary-access" not in export


@pytest.mark.full
def test_a_login_belongs_to_its_account(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "social") as draft:
        person = draft.read("109000000000000001")
        assert person["users"][0]["locale"] == "de" and person["follows"][0]["target_account_id"] == "109000000000000002"
        export = draft.export("109000000000000001")
        assert not any(secret in export for secret in ("canary-key", "canary-otp", "canary-code", "canary-oauth", "$2a$"))
        assert "canary-block" in export and "canary-block" not in draft.export("109000000000000002")


@pytest.mark.full
def test_addresses_and_partitions(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "rental") as draft:
        assert set(draft.collections) == {"customer", "staff", "customer_address", "staff_address", "payment", "rental"}
        assert draft.read("staff-1")["staff_address"]["address"] == "Canary Road 2"
        draft.shell("holdfast erase staff-1 --yes --as app")
        assert sorted(each["amount"] for each in draft.read("1")["payment"]) == ["0.99", "2.99"]


@pytest.mark.full
def test_composite_keys_and_rows_of_nobody(postgres, tmp_path):
    with of_schema(postgres, tmp_path, "traders") as draft:
        assert [each["id"] for each in draft.read("KANAR")["order_details"]] == ["10248:1", "10248:2"]
        assert draft.read("employees-1")["employees"]["reports_to"] == "employees-2"
        assert "--people suppliers" in draft.left_out["suppliers"]


def test_large_objects_and_keys_that_are_built_from_times(postgres, tmp_path):
    database = postgres.create("""CREATE DOMAIN lo AS oid;
        CREATE TABLE users (id int PRIMARY KEY, email text, bio lo, icon oid, photo oid);
        INSERT INTO users VALUES (1, 'canary@example.org', lo_from_bytea(0, 'Canary'), lo_from_bytea(0, '\\x00ff'),
                                  lo_from_bytea(0, repeat('x', 70000)::bytea));
        CREATE TABLE logins (user_id int NOT NULL REFERENCES users, at timestamptz); INSERT INTO logins VALUES (1, now());""")
    with Draft(tmp_path, postgres.url(database)) as draft:
        assert [draft.field(name)[0] for name in ("users.bio", "users.icon")] == ["raw text", "bytes"] and "64 KiB" in draft.left_out["users.photo"]
        assert '"Canary"' in draft.export("1") and "AP8=" in draft.export("1")
        postgres.sql(f"ALTER DATABASE {database} SET TimeZone = 'Asia/Tokyo'; ALTER DATABASE {database} SET DateStyle = German")
        assert "0 accepted, 1 unchanged" in draft.shell(draft.report["imports"][-1])


@contextlib.contextmanager
def running_mirror(folder):
    """Yields a function that waits for a status."""
    def wait_for(condition):
        deadline = time.monotonic() + HANG_SECONDS
        while not condition(status := json.loads(holdfast(folder, "mirror", "status", "--wait", "--json", check=False).stdout or "{}")):
            assert mirror.poll() is None and time.monotonic() < deadline, status
        return status

    mirror = subprocess.Popen([BINARY, "mirror", "run", "--dir", "trial", "--as", "app"], cwd=folder, env=ENVIRONMENT | {"PGPASSWORD": PASSWORD})
    try:
        yield wait_for
    finally:
        mirror.kill()
        mirror.wait()


@pytest.mark.parametrize("name", [path.stem if path.stem in ("awkward", "rental") else pytest.param(path.stem, marks=pytest.mark.full)
                                  for path in sorted(SCHEMAS.glob("*.sql"))])
def test_the_mapping_takes_over_from_the_import_and_erases_a_person(postgres, tmp_path, name):
    with of_schema(postgres, tmp_path, name) as draft:
        confirm_all(tmp_path)
        if column := {"federated": "portraits.filename", "prisma": "User.image", "traders": "employees.photo_path"}.get(name):
            with open(tmp_path / "mirror.yaml", "a") as mapping:  # A mirror waits for a decision about uploads.
                mapping.write(f"ignore-tables: [{column}]\n")
        with running_mirror(tmp_path) as wait_for:
            status = wait_for(bool)
            assert not (status["problems"] or status["pauses"] or status["rejected"]), status
            listed = draft.shell(f"curl -sf --cacert trial/tls/ca.crt --cert trial/clients/app.crt --key trial/clients/app.key "
                                 f"{json.loads((tmp_path / 'trial/ready.json').read_text())['url']}"
                                 f"/v1/collections/{next(iter(draft.collections))}/subjects")
            holdfast(tmp_path, "erase", min(json.loads(listed)["subjects"]), "--yes", "--dir", "trial", "--as", "app")
            wait_for(lambda status: status["pending_erasures"] == 0)
            draft.shell("holdfast mirror compare --as app")


def test_the_proposed_files_are_erased_once_they_are_uncommented(postgres, tmp_path):
    url = postgres.url(postgres.create(USERS + """
        ALTER TABLE users ADD avatar text, ADD "Backdrop" text, ADD website text, ADD photo text;
        UPDATE users SET avatar = 'canary' || id, "Backdrop" = 'https://canary.example/b/' || id || '.JPG?v=2', website = 'https://canary.example/',
            photo = 'data:image/png;base64,canary';
        CREATE TABLE clips (id int PRIMARY KEY, user_id int REFERENCES users ON DELETE SET NULL, filename text, s3_key text, mime text);
        INSERT INTO clips SELECT id, id, 'canary.mp4', '/b/canary' || id, 'video/mp4' FROM users;
        CREATE TABLE blobs (id int PRIMARY KEY, key text);"""))
    store, mapping = tmp_path / "uploads", tmp_path / "mirror.yaml"
    (store / "b").mkdir(parents=True)
    others = {"canary2", "b/2.JPG", "b/canary2", "canary.mp4"}
    for name in others | {"canary1", "b/1.JPG", "b/canary1"}:
        (store / name).write_text("content")
    with Draft(tmp_path, url) as draft:
        assert doubts_about(draft, "outside exports") == {"users.avatar", "users.Backdrop", "clips.s3_key", "blobs.key"}
        text = mapping.read_text()
        assert "canary" not in text and not re.search("store|DELETE FROM public.clips", str(yaml.safe_load(text)))
        mapping.write_text(re.sub(r"# (?=stores:|files:|  \w+: \{(folder|store):)", "", text).replace("/path/to/uploads", str(store))
                           + "ignore-tables: [blobs]\n")
        confirm_all(tmp_path)
        with running_mirror(tmp_path) as wait_for:
            status = wait_for(bool)
            assert not status["problems"], status
            draft.shell("holdfast erase 1 --yes --as app")
            wait_for(lambda status: status["outcomes"].get("checked"))
    assert {str(path.relative_to(store)) for path in store.rglob("*") if path.is_file()} == others
