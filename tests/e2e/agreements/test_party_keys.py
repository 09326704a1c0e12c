"""A party's key is renewed with the old one, or replaced by the others when it is lost."""
import json

import pytest

from holdfast import Holdfast, run

SUSPEND = "  suspend: {signed-by: overseer}\n"


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path).start(adopt=False)
    run("key", "new", "treasury", "-o", tmp_path / "new.key")
    (tmp_path / "new.vkey").write_text(run("key", "show", tmp_path / "new.key").stdout)
    yield it
    it.stop()


def replace(one, *words, party="treasury", key="new"):
    return run("agreement", "replace-key", one.folder / "agreement-1.signed", party, one.folder / f"{key}.vkey",
               "-o", one.folder / "next.signed", *words, check=False)


def signed_and_adopted(one, signer):
    run("agreement", "sign", one.folder / "next.signed", "--key", one.folder / f"{signer}.key")
    return one.cli("agreement", "adopt", one.folder / "next.signed", profile="oracle", check=False)


def assert_only_the_new_key_counts(one):
    for key, counts in (("treasury", False), ("new", True)):
        done = run("suspend", "bytedance", "--key", one.folder / f"{key}.key", "--server", one.evidence_url, check=False)
        assert (done.returncode == 0) == counts, done.stderr
    assert one.verify().returncode == 0, "with the keys of the first agreement"


def test_a_key_is_renewed_with_the_old_one(one):
    one.adopt(edit=lambda text: text + SUSPEND)
    assert "agreement.key.needed" in replace(one).stderr
    assert "cli.agreement.signer" in replace(one, "--old-key", one.folder / "oracle.key").stderr
    assert "already contains this key" in replace(one, key="treasury").stderr
    assert "must have the same name" in replace(one, party="oracle").stderr
    assert replace(one, "--old-key", one.folder / "treasury.key").returncode == 0
    assert "agreement.quorum" in signed_and_adopted(one, "oracle").stderr
    assert signed_and_adopted(one, "bytedance").returncode == 0
    assert_only_the_new_key_counts(one)
    assert json.loads(one.verify("--json").stdout)["replaced_keys"] == []


def test_a_lost_key_is_replaced_by_the_others(one):
    one.adopt(edit=lambda text: text + SUSPEND + "  lost-key: {signed-by: [operator, trustee, overseer]}\n")
    assert "It needs operator 'bytedance', trustee 'oracle'" in replace(one).stdout
    proposed = one.cli("agreement", "propose", one.folder / "next.signed", "--json", profile="treasury")
    assert json.loads(proposed.stdout)["to-sign"] == ["bytedance", "oracle"]
    assert "a new key for 'treasury' needs" in signed_and_adopted(one, "oracle").stderr
    assert signed_and_adopted(one, "bytedance").returncode == 0
    assert_only_the_new_key_counts(one)
    assert "KEY REPLACED" in one.verify().stdout and "The key of treasury was replaced without its signature" in one.report()


def test_no_party_replaces_keys_alone(one):
    (one.folder / "draft.yaml").write_text(one.agreement() + "  lost-key: {signed-by: trustee}\n")
    checked = run("agreement", "check", one.folder / "draft.yaml", check=False)
    assert "agreement.quorum.alone" in checked.stdout + checked.stderr
    one.adopt(edit=lambda text: text + "  lost-key: {signed-by: [trustee, overseer]}\n")
    assert "agreement.key.needed" in replace(one).stderr
