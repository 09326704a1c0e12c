"""`holdfast agreement new URL --into FILE`, and which party a draft takes for the app."""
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
def url():
    with Postgres() as postgres:
        yield postgres.url(postgres.create("CREATE TABLE users (id int PRIMARY KEY, email text);"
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
    lines, terms = iter(agreement.read_bytes().splitlines(True)), yaml.safe_load(agreement.read_text())
    assert all(line in lines for line in original.splitlines(True))
    assert list(terms["collections"]) == ["users", "posts"] and terms["subjects"]["mirrored-by"]["party"] == "shop-us" and "flows" not in terms
    assert yaml.safe_load(mapping.read_text())["source"] == "postgres://db/test1"


def test_a_foreign_operator_with_a_certificate_is_not_the_app(url, tmp_path):
    run("init", tmp_path / "hf", "--trustee", "keeper", "--party", "acme")
    words = ("agreement", "new", url, *"--country US --operator acme --party-country acme=CN --dir hf --force".split())
    printed = run(*words, cwd=tmp_path).stdout
    assert "mirror run mirror.yaml --as app" in printed
    for each in (printed, run(*words, "--app", "acme", cwd=tmp_path).stdout):
        assert "--app NAME" in each and "--allow-abroad" not in each
