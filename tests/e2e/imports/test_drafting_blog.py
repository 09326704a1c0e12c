"""Drafts and mirrors tables like those of WordPress: keys and values, uploads that one key names, and revisions among the posts."""
import json
import re

import pytest
import yaml

import engines
from holdfast import run
from mirroring import SETTINGS

BLOG = """
CREATE TABLE users (id int PRIMARY KEY, user_login varchar(60), user_pass varchar(99), user_email varchar(99));
CREATE TABLE usermeta (umeta_id int PRIMARY KEY, user_id int NOT NULL, meta_key varchar(99), meta_value text);
CREATE TABLE posts (id int PRIMARY KEY, post_author int NOT NULL, post_parent int NOT NULL, post_type varchar(20), post_content text);
CREATE TABLE postmeta (meta_id int PRIMARY KEY, post_id int NOT NULL, meta_key varchar(99), meta_value text);
INSERT INTO users VALUES (1, 'vossberg', '$P$hidden-hash-of-a-password', 'ida@example.org'), (2, 'aydin', 'hidden', 'cem@example.org');
INSERT INTO usermeta VALUES (1, 1, 'first_name', 'Ida'), (2, 1, 'session_tokens', 'hidden'), (3, 1, 'old', '$P$hidden-hash-of-a-password'),
    (4, 1, 'colour', 'teal'), (5, 1, NULL, 'keyless'), (6, 1, 'vossberg_phone', 'landline'), (7, 1, 'First_Name', 'Idchen'),
    (8, 2, 'first_name', 'Cem'), (12, 1, 'wp_capabilities', 'a:0:{}'),
    (11, 1, '_new_email', 'a:1:{s:4:"hash";s:6:"hidden";}');
INSERT INTO posts VALUES (1, 1, 0, 'post', 'her post'), (2, 1, 1, 'revision', 'her revision'), (3, 0, 1, 'revision', 'an ownerless copy'),
    (4, 2, 1, 'revision', 'an edited copy'), (5, 2, 1, 'attachment', 'his upload'), (6, 1, 1, 'attachment', 'her upload'),
    (7, 2, 0, 'post', 'his post'), (8, 0, 7, 'revision', 'his copy');
"""


def php(value):
    if isinstance(value, dict):
        return f"a:{len(value)}:{{" + "".join(php(key) + php(member) for key, member in value.items()) + "}"
    return f"i:{value};" if isinstance(value, int) else f's:{len(value)}:"{value}";'


def metadata(name):
    """The thumbnails come after the part that a sample of the column shows, and one size has a personal name."""
    sizes = {size: {"file": f"{name}-{width}.png", "width": width} for size, width in (("small", 150), ("helga", 300))}
    return php({"width": 9, "file": f"2026/{name}.png", "caption": "long " * 60, "sizes": sizes, "original_image": f"{name}-whole.png"})


BLOG += f"""
INSERT INTO postmeta VALUES (1, 6, '_attached_file', '2026/ida.png'), (2, 5, '_attached_file', '2026/cem.png'), (3, 1, 'mood', 'glad'),
    (4, 7, 'mood', 'calm'), (5, 5, '_sizes', '{metadata("cem")}'), (6, 6, '_sizes', '{metadata("ida")}');
"""
pytestmark = pytest.mark.parametrize("engine", [pytest.param(name, marks=engines.needs(name)) for name in ("postgres", "mysql")], indirect=True)


@pytest.fixture(scope="module")
def engine(request):
    with engines.start(request.param, SETTINGS) as one:
        yield one


def draft(engine, database, folder, *options):
    done = run("agreement", "new", engine.url(database), "--country", "DE", "--app", "app-us", "--force", "--json", *options, cwd=folder)
    return {each["name"]: each["fields"].get("meta_value", {}).get("category") for each in json.loads(done.stdout)["collections"]}


def test_secrets_stay_out_of_the_export_and_the_erasure_takes_revisions_and_uploads(engine, tmp_path):
    database, uploads, agreement, mapping = engine.create(BLOG), tmp_path / "uploads", tmp_path / "agreement.yaml", tmp_path / "mirror.yaml"
    assert "key wp_capabilities" in run("agreement", "new", engine.url(database), "--country", "DE", cwd=tmp_path).stdout
    categories = draft(engine, database, tmp_path)
    assert {name: categories[name] for name in categories if name.startswith("usermeta")} == {
        "usermeta": "user", "usermeta_secrets": "user.authorization.credentials", "usermeta_name_first": "user.name.first"}
    assert not re.search("vossberg|helga", mapping.read_text()) and "first_name" not in agreement.read_text()
    assert "CHECK: some values seem to list further files" in agreement.read_text()
    assert len(engines.drafted_statements(tmp_path)) == 1
    (uploads / "2026").mkdir(parents=True)
    pictures = {name: {f"{name}{suffix}.png" for suffix in ("", "-150", "-300", "-whole")} for name in ("ida", "cem")}
    for name in pictures["ida"] | pictures["cem"]:
        (uploads / "2026" / name).write_text("a picture")
    confirmed = re.sub(r"(?m)^( *)# (- |stores:|files:|  uploads:|  attached_file:|  sizes|address_verified:)", r"\1\2", mapping.read_text())
    mapping.write_text(confirmed.replace("/path/to/uploads", str(uploads)))
    agreement.write_text(agreement.read_text().replace("# address_verified", "address_verified"))
    with engines.running_mirror(engine, database, tmp_path) as mirror:
        mirror.settle()
        engine.sql("INSERT INTO usermeta VALUES (9, 1, '_Two_Factor_TOTP_key', 'hidden'), (10, 1, 'later', 'unsampled')", database)
        # Only the two revisions without an author count, and not the posts that are no revisions.
        assert mirror.wait()["rows_without_person"] == 2
        mirror.settle()
        client = mirror.server.client("app-us")
        export = client.call("GET", "/v1/subjects/1/export").body.decode()
        for value in ("Ida", "Idchen", "teal", "keyless", "landline", "unsampled", "her revision", "an ownerless copy", "an edited copy",
                      "2026/ida.png"):
            assert export.count(f'"{value}"') == 1, value
        assert "hidden" not in export and "his " not in export.replace("This ", "") and re.search(r'"address_verified": ?true', export)
        assert client.call("DELETE", "/v1/subjects/1").status == 200
        assert mirror.wait(lambda status: status["outcomes"])["outcomes"] == {"checked": 1}
        assert engine.sql("SELECT id FROM posts ORDER BY 1; SELECT umeta_id FROM usermeta", database).split() == ["5", "7", "8", "8"]
        assert {each.name for each in uploads.glob("*/*")} == pictures["cem"]


@pytest.mark.parametrize("nobody", ["0", "NULL"])
def test_a_revision_and_a_key_that_the_apps_deletion_leaves_keep_the_erasure_pending(engine, tmp_path, nobody):
    database = engine.create(BLOG if nobody == "0" else BLOG.replace("post_author int NOT NULL", "post_author int").replace("(3, 0,", "(3, NULL,"))
    draft(engine, database, tmp_path)
    with engines.running_mirror(engine, database, tmp_path) as mirror:
        mirror.settle()
        engine.sql("""BEGIN; DELETE FROM postmeta WHERE post_id IN (1, 6); DELETE FROM posts WHERE post_author = 1 OR id = 4;
                      DELETE FROM usermeta WHERE user_id = 1 AND umeta_id > 1; DELETE FROM users WHERE id = 1; COMMIT""", database)
        status = mirror.wait(lambda status: status["incomplete_erasures"] or status["outcomes"])
        assert status["erasures"][0]["rows"].keys() == {name if engines.is_mysql(engine) else "public." + name for name in ("posts", "usermeta")}
        assert not status["outcomes"] and not status["pauses"]


def test_a_secret_under_a_personal_key_withholds_the_unrecognised_keys(engine, tmp_path):
    database = engine.create(BLOG + "INSERT INTO usermeta VALUES (9, 1, 'of ida@example.org', '$P$hidden-hash-of-a-password')")
    assert draft(engine, database, tmp_path)["usermeta"] == "user.authorization.credentials"
    assert "ida@" not in (tmp_path / "mirror.yaml").read_text()
    assert "usermeta_secrets" in draft(engine, database, tmp_path, "--no-sample")


def test_the_asserted_mark_makes_sign_in_by_mail_valid(engine, tmp_path):
    draft(engine, engine.create(BLOG), tmp_path)
    text = (tmp_path / "agreement.yaml").read_text().replace("# address_verified", "address_verified")
    document = yaml.safe_load(text.replace("user_email: exact", "user_email: email"))
    document["subjects"]["mail-sign-in"] = {"address": "users.user_email", "verified": "users.address_verified",
                                            "relay": {"party": "custodian", "host": "localhost", "port": 587}}
    (tmp_path / "agreement.yaml").write_text(yaml.safe_dump(document, sort_keys=False))
    engines.DevServer(tmp_path).kill()
