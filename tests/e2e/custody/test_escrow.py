"""A keyholder's copy: fetching it, checking it, and the shares that open it."""
import base64
import json
import shutil

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from custody.people import MARKER, VIDEO, audit, order, outcome
from custody.rig import Incumbent, error_code
from holdfast import bring_in, run
from media import Media
from social import App


def files_of(copy):
    return {path: path.read_bytes() for path in sorted(copy.rglob("*")) if path.is_file()}


def members_of(note):
    return json.loads(note.read_text().splitlines()[1])


def check(copy, *words):
    return run("escrow", "check", copy, *words, check=False)


def test_a_fetch_is_incremental_and_replaces_the_keys(old):
    bring_in(old.client("app-us"), "profile", [{"subject": f"{MARKER}-{n}", "name": MARKER * 50} for n in range(600)])
    copy = old.fetch()
    first, manifest = old.fetched, members_of(copy / "manifest")
    pseudonym = old.client("bytedance").call("GET", "/v1/flows/parcels/subjects/ben").headers["Holdfast-Pseudonym"]
    old.deposit(old.client("app-us"), "ben", name="changed")
    old.fetch()
    unchanged = len(VIDEO) + 0.9 * 600 * len(MARKER * 50)
    assert old.fetched["bytes"] < first["bytes"] - unchanged
    assert [each.name for each in copy.glob("backup-*")] == [f"backup-{old.fetched['backup']}"]
    assert len({share["commitment"] for each in (manifest, members_of(copy / "manifest")) for share in each["shares"]}) == 6
    root_key = (old.dir / "keys/root.keys").read_text().split()[-2]
    everything = b"".join(files_of(copy).values())
    assert not [text for text in (MARKER, "ana@example.org", pseudonym, root_key) if text.encode() in everything]
    assert check(copy).returncode == 0 and old.verify(source=copy / "log").returncode == 0

    App(old).erase("ana")
    old.wait_for(lambda: not list((old.dir / "data/files").glob("*/*")))
    assert sum(map(len, files_of(old.fetch()).values())) < len(everything) - 0.9 * len(VIDEO), "her file has left the copy"
    old.kill()
    new = old.successor()
    new.sign()
    new.recover(copy)
    assert outcome(new.start(), "ana") == "vault.subject.unknown" and outcome(new, f"{MARKER}-599") == 200
    assert App(new).call("GET", "/v1/flows/account/subjects/ben").json()["profile"]["name"] == "changed"


def test_status_doctor_and_the_report_show_the_age_of_each_copy(old):
    def copies(custody):
        return {each["party"]: each["backup"] for each in custody["keyholders"] if "age-seconds" in each}

    copy = old.fetch("--log-only")
    assert not (copy / "manifest").exists() and copies(old.status()) == {}
    old.fetch()
    first, manifest = old.fetched, (copy / "manifest").read_text()
    App(old).erase("late")
    old.fetch("--log-only")
    assert old.fetched["entries"] > first["entries"] and (copy / "manifest").read_text() == manifest and check(copy).returncode == 0
    assert copies(old.status()) == copies(json.loads(old.report("--json"))["custody"]) == {"treasury": first["backup"]}
    assert "treasury: its copy is" in run("doctor", "--dir", old.dir, check=False).stdout
    assert b'"escrow_copies_overdue"} 0' in old.client().call("GET", "/metrics").body


def test_only_a_keyholder_in_good_standing_fetches(old):
    def refusals(party):
        assert outcome(old, "ana") == 200  # The copy now lacks a private part.
        return {error_code(old.cli("escrow", "fetch", copy, *words, profile=party, check=False)) for words in ((), ("--log-only",))}

    copy = old.fetch(holder="agent")
    before = files_of(copy)
    assert refusals("bytedance") == {"caller.keyholder"}
    assert old.subject_client("agent").call("POST", "/v1/escrow/backups").status == 403
    order(old, "suspend", "agent")
    assert refusals("agent") == {"party.suspended"} and files_of(copy) == before
    order(old, "resume", "agent")
    old.fetch(holder="agent")
    old.adopt(2, edit=lambda text: text.replace("overseer, agent]", "overseer]"))
    assert refusals("agent") == {"caller.keyholder"}
    assert error_code(check(old.fetch(), "--key", old.folder / "agent.key")) == "escrow.share.none"
    assert error_code(old.cli("escrow", "fetch", old.dir, profile="treasury", check=False)) == "escrow.folder.other"
    audit(old, check=True)


@pytest.mark.parametrize("damage", ["changed", *(pytest.param(each, marks=pytest.mark.full) for each in ("truncated", "missing"))])
def test_check_finds_damage_in_every_file_and_a_fetch_repairs_it(old, damage):
    order(old, "suspend", "--flow", "history")
    copy = old.fetch()
    assert "share of treasury matches" in check(copy, "--key", old.folder / "treasury.key").stdout
    for pattern in ("manifest", "backup-*", "large/*/*", "log/agreement/*", "log/order/*", "private/entries/000.p/{}", "log/tile/0/000.p/{}",
                    "log/tile/entries/000.p/{}", "log/lineage", "log/checkpoint"):
        path = next(copy.glob(pattern.format(old.fetched["entries"])))
        data = bytearray(path.read_bytes())
        data[len(data) // 5] ^= 1
        path.unlink() if damage == "missing" else path.write_bytes(data if damage == "changed" else path.read_bytes()[:-9])
        assert check(copy).returncode > 0, pattern
        if pattern == "log/checkpoint":  # A fetch keeps it as evidence.
            path.unlink(missing_ok=True)
        assert check(old.fetch()).returncode == 0, pattern


def with_other_content(share, other, key_file):
    """The share with the content of another, and a valid signature of its keyholder."""
    text = share.read_text().split("\n\n")[0].replace(members_of(share)["sealed"], members_of(other)["sealed"]) + "\n"
    _, _, name, key_id, seed = key_file.read_text().strip().split("+", 4)
    signature = Ed25519PrivateKey.from_private_bytes(base64.b64decode(seed)[1:]).sign(text.encode())
    return f"{text}\n— {name} {base64.b64encode(bytes.fromhex(key_id) + signature).decode()}\n".encode()


def test_a_bad_share_is_named_and_opens_nothing(tmp_path):
    with Incumbent(tmp_path) as old:
        old.start().deposit(old.client("app-us"), "ana")
        earlier, copy = old.fetch(holder="agent"), old.fetch()
        new, rival = old.successor(), old.successor("rival")
        new.sign()
        rival.sign()
        treasury, agent, stale = new.release(copy, "treasury"), new.release(copy, "agent"), new.release(earlier, "agent")
        bad, root_keys = tmp_path / "bad.share", (new.dir / "keys/root.keys").read_text()
        for code, data in (("stale", stale.read_bytes()), ("recipient", rival.release(copy, "agent").read_bytes()),
                           ("wrong", with_other_content(agent, stale, tmp_path / "agent.key")), ("repeated", treasury.read_bytes()),
                           ("damaged", agent.read_bytes().replace(b'"sealed":"', b'"sealed":"A')), ("damaged", agent.read_bytes()[:99]),
                           ("damaged", b""), ("damaged", VIDEO[:999])):
            bad.write_bytes(data)
            done = new.recover(copy, shares=[treasury, bad], check=False)
            assert error_code(done) == f"escrow.share.{code}" and "bad.share" in done.stderr
        bad.write_text(agent.read_text(), encoding="utf-16")
        assert "UTF-16" in new.recover(copy, shares=[treasury, bad], check=False).stderr
        for shares in ([], [treasury]):
            done = new.recover(copy, shares=shares, check=False)
            assert error_code(done) == "escrow.shares.few" and "agent" in done.stderr
        assert (new.dir / "keys/root.keys").read_text() == root_keys and "storage.copy" in new.refused_start()

        mailed = shutil.copyfile(copy / "manifest", tmp_path / "manifest")
        for file in (mailed, treasury, new.in_force):
            file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n") + b"\r\n")
        new.recover(copy, shares=[treasury, new.release(mailed, "oracle")])
        assert outcome(new.start(), "ana") == 200


def test_a_share_is_released_only_for_a_signed_succession(old):
    def refusal(version, holder="agent"):
        done = run("escrow", "release", copy, "--agreement", version, "--key", old.folder / f"{holder}.key", "-o", share, check=False)
        assert not share.exists()
        return error_code(done)

    copy, new, share = old.fetch(), old.successor(), old.folder / "share"
    assert refusal(old.signed(2)) == "agreement.succession.none"
    assert refusal(new.sign(["bytedance", "newco"])) == "agreement.quorum"
    assert refusal(new.sign(edit=lambda text: text.replace("zip: first 3", "zip: clear"))) == "agreement.quorum"
    assert refusal(new.sign(), "bytedance") == "escrow.share.none"


def test_a_lost_file_stays_in_the_copy(old):
    copy, new = old.fetch(), old.successor()
    before = files_of(copy)
    new.sign()
    new.take_over("--copy-only")
    next((old.dir / "data/files").glob("*/*")).unlink()
    assert error_code(old.cli("escrow", "fetch", copy, profile="treasury", check=False)) == "vault.files.missing" and files_of(copy) == before
    assert error_code(new.take_over(check=False)) == "vault.files.missing" and list((new.dir / "data/files").glob("*/*"))
    assert outcome(old, "ana") == 200


@pytest.mark.parametrize("piece", ["first", *(pytest.param(each, marks=pytest.mark.full) for each in ("last", "small", "keys"))])
def test_a_damaged_file_does_not_block_the_recovery_of_the_rest(old, piece):
    small = VIDEO[:60_000]
    Media(old).put("posts", "ben", "second", created="2026-01-01T00:00:00Z")
    Media(old).upload("posts.video", "ben", small, key="second")
    copy, new = old.fetch(), old.successor()
    old.kill()
    last, first = sorted(copy.glob("large/*/*"), key=lambda path: path.stat().st_size)
    path = {"first": first, "last": last}.get(piece) or next(copy.glob("backup-*"))
    data = bytearray(path.read_bytes())
    data[50 if piece == "keys" else -1000] ^= 1
    path.write_bytes(data)
    new.sign()
    assert ("--skip-damaged-files" in new.recover(copy, check=False).stderr) == (piece != "keys")
    done = new.recover(copy, "--skip-damaged-files", "--json", check=False)
    if piece == "keys":
        assert done.returncode != 0 and "escrow.damaged" in done.stderr
        return
    assert len(json.loads(done.stdout)["lost_files"]) == 1
    owner, key, video = ("ana", "first", VIDEO) if piece == "small" else ("ben", "second", small)
    assert Media(new.start()).download("posts.video", owner, key, flow="social").body == video
    assert check(new.fetch()).returncode == 0


def test_check_says_whose_share_needs_a_former_key(tmp_path):
    with Incumbent(tmp_path) as old:
        copy = old.start().fetch()
        (tmp_path / "agent.key").unlink()
        old.new_signing_key("agent")
        old.adopt(2)
        said = check(old.fetch("--log-only")).stdout
        assert "needs 2 of: oracle, treasury" in said and "former key of agent" in said
        assert "Any 2 of 3" in check(old.fetch(into=copy)).stdout
