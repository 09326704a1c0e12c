"""`holdfast agreement new URL --into FILE`, and which party a draft takes for the app."""
import json
import subprocess

import pytest
import yaml

from holdfast import run
from postgres import MISSING, Postgres

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
AGREEMENT = """# Our terms
holdfast: 1
agreement: shop
version: 1
subjects:
  country: US  # Zoë has checked this

# Who takes part
parties:
  acme: {role: operator, country: CN}
  keeper: {role: trustee, country: US}
  dpo: {role: overseer, country: US}
  shop-us: {role: recipient, country: US, operated-by: keeper}
auditors: [dpo]
workloads:
  site: {runs-as: shop-us, collects: [user]}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module: {signed-by: [operator, trustee, overseer]}
"""


@pytest.fixture(scope="module")
def postgres():
    with Postgres() as server:
        yield server


@pytest.fixture(scope="module")
def url(postgres):
    return postgres.url(postgres.create("CREATE TABLE users (id int PRIMARY KEY, email text);"
                                        "CREATE TABLE posts (id int PRIMARY KEY, user_id int REFERENCES users, body text)"))


def test_an_agreement_keeps_its_text_and_gains_only_what_it_lacks(url, tmp_path):
    agreement, mapping, original = tmp_path / "agreement.yaml", tmp_path / "mirror.yaml", AGREEMENT.replace("\n", "\r\n").encode()
    agreement.write_bytes(original)

    def into(options):
        done = run("agreement", "new", url, "--into", agreement, *options.split(), check=False)
        return done.stdout + done.stderr

    for options, advice in (("", "--container NAME"), ("--app acme", "--app shop-us"), ("--container db --keep soon", "would be invalid")):
        printed = into(options)
        assert advice in printed and "--allow-abroad" not in printed and agreement.read_bytes() == original and not mapping.exists()
    assert "mirror: mirror.yaml" in into("--container db --exclude posts")
    assert "--force" in into("--container db")
    assert "users: already in the agreement" in into("--container db --force")
    assert "posts: in the agreement, but not in this mapping" in into("--container db --force --exclude posts")
    lines, terms = iter(agreement.read_bytes().splitlines(True)), yaml.safe_load(agreement.read_text())
    assert all(line in lines for line in original.splitlines(True))
    assert list(terms["collections"]) == ["users", "posts"] and terms["subjects"]["mirrored-by"]["party"] == "shop-us" and "flows" not in terms
    assert yaml.safe_load(mapping.read_text())["source"] == "postgres://db/test1"


def test_a_draft_without_administrators_ends_with_what_blocks_signing(url, tmp_path):
    agreement, ports = tmp_path / "agreement.yaml", "{web: {port: 80, to: subjects, limit: 1GiB per address and hour}}"
    agreement.write_text(AGREEMENT.replace("collects: [user]", f'collects: [user], staff: "", ports: {ports}'))
    words = ("agreement", "new", url, "--into", agreement, "--container", "db", "--force")
    advice = run(*words).stdout.partition("Nobody can sign the agreement until workloads.site.staff")[2]
    assert "'waivers'" in advice
    agreement.write_text(agreement.read_text().replace('staff: ""', "staff: " + advice.split("      staff: ")[1].splitlines()[0]))
    assert "Nobody can sign" not in run(*words).stdout


def test_a_foreign_operator_with_a_certificate_is_not_the_app(url, tmp_path):
    run("init", tmp_path / "hf", "--trustee", "keeper", "--party", "acme")
    words = ("agreement", "new", url, *"--country US --operator acme --party-country acme=CN --dir hf --force".split())
    printed = run(*words, cwd=tmp_path).stdout
    assert "mirror run mirror.yaml --as app" in printed
    for each in (printed, run(*words, "--app", "acme", cwd=tmp_path).stdout):
        assert "--app NAME" in each and "--allow-abroad" not in each


@pytest.mark.parametrize("operator, options, prohibition, to, approver", [
    ("US", (), "", "acme", "keeper"), ("CN", (), "", "keeper", "dpo"), ("CN", ("--allow-abroad",), "", "acme", "keeper"),
    ("CN", ("--allow-abroad",), "prohibitions: [{never: user.contact, to: {country: CN}}]\n", "keeper", "dpo")])
def test_the_draft_has_a_term_for_staff_that_check_accepts(postgres, tmp_path, operator, options, prohibition, to, approver):
    url, agreement = postgres.url(postgres.create("CREATE TABLE users (id int PRIMARY KEY, email text, admin boolean)")), tmp_path / "agreement.yaml"
    text = AGREEMENT.replace("country: CN", f"country: {operator}").replace("{runs-as: shop-us, collects: [user]}", "\n    runs-as: shop-us")
    agreement.write_text(text + prohibition)
    printed = [run("agreement", "new", url, "--into", agreement, "--container", "db", "--force", *options).stdout for _ in range(2)]
    assert agreement.read_text().count(" staff: ") == 1 and "they lose their rights" in " ".join(printed[0].split())
    staff = json.loads(run("agreement", "show", agreement, "--json").stdout)["workloads"][0]["staff"]
    assert (staff["to"], staff["approved_by"], staff["rights"]) == ([to], approver, "mirror")


@pytest.mark.parametrize("columns, ordinary, privileged", [
    ("is_superuser boolean, is_staff boolean", "false, false", ["true, false", "false, true"]),
    ('"isAdmin" smallint', "0", ["1"]),
    ('"Role" rank', "'USER'", ["'MODERATOR'", "'ADMIN'"]),
    ("user_role text", "'member'", ["'admin'"])])
def test_the_drafted_sql_finds_grants_and_revokes_rights(postgres, tmp_path, columns, ordinary, privileged):
    """The administrators come after the rows that are sampled."""
    rare = ", ".join(f"({301 + i}, 'a@example.org', {values})" for i, values in enumerate(privileged))
    url = postgres.url(postgres.create(f"""CREATE TYPE rank AS ENUM ('USER', 'MODERATOR', 'ADMIN');
        CREATE TABLE "user" (id int PRIMARY KEY, email text, {columns});
        INSERT INTO "user" SELECT i, 'a@example.org', {ordinary} FROM generate_series(1, 300) i; INSERT INTO "user" VALUES {rare}"""))
    assert "taken to mark administrators" in run("agreement", "new", url, "--country", "US", "--no-input", cwd=tmp_path).stdout
    staff = yaml.safe_load((tmp_path / "mirror.yaml").read_text())["collections"]["user"]["people"]["staff"]

    def administrators_after(statement, *ids):
        script = f"PREPARE change AS {staff[statement]};" + "".join(f"EXECUTE change('{each}');" for each in ids)
        query = f'SELECT id FROM "user" t WHERE {staff["when"]} ORDER BY 1'
        return list(map(int, subprocess.check_output(["psql", "-qAt", url, "-c", script, "-c", query]).split()))

    present = list(range(301, 301 + len(privileged)))
    assert administrators_after("grant", 5) == [5, *present]
    assert administrators_after("revoke", 5, *present) == []
