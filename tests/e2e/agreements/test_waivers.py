"""A version has each protection or waives it, and its signers and subjects see which."""
import hashlib
import json
import re

import note_keys
from holdfast import ROOT, SIGNERS, disclose, run
from workload_api import SECTION, SNAPSHOTS, with_workload

TEXT = {"Content-Type": "text/plain"}


def waiving(waivers):
    return lambda text: re.sub(r"(?m)^waivers:.*", f"waivers: [{waivers}]", text)


def post_version(server, text):
    """Signs without the program, whose own check would come first."""
    file = server.folder / "next.signed"
    file.write_text(text + "\n")
    for signer in SIGNERS:
        note_keys.add_signature(file, server.folder / f"{signer}.key")
    return server.client("oracle").call("POST", "/v1/agreement", file.read_bytes(), TEXT)


def test_an_undecided_version_is_neither_signed_nor_proposed_nor_adopted(holdfast):
    draft = holdfast.folder / "draft.yaml"
    draft.write_text(holdfast.agreement(2, waiving("{of: erase-within, for: [account, history], reason: It keeps no copy.}")))
    checked = run("agreement", "check", draft, check=False)
    assert checked.returncode == 1 and "{of: auditors, reason" in checked.stdout and "for: support, reason" in checked.stdout
    signed = run("agreement", "sign", draft, "--key", holdfast.folder / "oracle.key", "--in-force", holdfast.folder / "agreement-1.signed",
                 "-o", holdfast.folder / "out", check=False)
    assert "agreement.undecided" in signed.stderr and not (holdfast.folder / "out").exists()
    assert holdfast.client("bytedance").call("POST", "/v1/proposals", draft.read_bytes(), TEXT).code == "agreement.undecided"
    assert post_version(holdfast, draft.read_text()).code == "agreement.undecided"


def test_a_superseded_rule_pack_needs_a_waiver(holdfast):
    digest = hashlib.sha256((ROOT / "rules/gdpr-transfers@2.yaml").read_bytes()).hexdigest()
    text = holdfast.agreement(2).replace("country: US", "country: DE").replace("operator, country: CN", "operator, country: FR")
    text += f"under: [{{rules: gdpr-transfers@2, sha256: {digest}}}]\nauditors: [treasury]\n"
    assert "of: newest-rules" in post_version(holdfast, text).json()["detail"]
    assert post_version(holdfast, text.replace("waivers: [", "waivers: [{of: newest-rules, reason: Under review.}, ")).status == 201


def test_signers_overseers_and_the_person_see_a_waiver(holdfast):
    edit = waiving("{of: auditors, reason: The log is studied.}, {of: erase-within, reason: The law says so.}")
    draft = holdfast.folder / "draft.yaml"
    draft.write_text(holdfast.agreement(2, edit))
    shown = run("agreement", "sign", draft, "--key", holdfast.folder / "oracle.key", "-o", holdfast.folder / "out").stderr
    assert re.findall(r"(?m)^(\w[^:]*):", shown)[:5] == ["What is stored", "Who gets what", "What goes abroad", "What its adoption destroys",
                                                         "Protections that it waives"]
    assert "profile.id-number" in shown and "--json" not in shown
    assert "The log is studied." in shown and "The log is studied." in run("agreement", "check", draft).stdout
    holdfast.adopt(2, edit=edit)
    assert any("The law says so." in each for each in json.loads(holdfast.report("--json"))["waivers"])

    app = holdfast.client("app-us")
    holdfast.deposit(app, "ida")
    assert disclose(holdfast.client("bytedance"), "support", "ida").status == 200
    waivers = app.call("GET", "/v1/subjects/ida/export").json()["waivers"]
    assert [(each["of"], each["for"]) for each in waivers] == [("auditors", ""), ("erase-within", "support")]
    assert "The law says so." in holdfast.cli("export", "ida", "--html").stdout
    token = app.call("DELETE", "/v1/subjects/ida").json()["token"]
    assert app.call("GET", f"/v1/erasures/{token}").json()["unnotified"] == ["bytedance"]


def test_dropping_snapshots_needs_the_confirmation_of_a_data_loss(holdfast):
    holdfast.adopt(2, edit=lambda text: with_workload(text, SECTION + SNAPSHOTS))
    signed = holdfast.signed(3, edit=with_workload)
    refused = holdfast.cli("agreement", "adopt", signed, profile="oracle", check=False, input="")
    assert refused.returncode != 0 and "destroys all snapshots of workload 'site'" in refused.stdout + refused.stderr
    holdfast.cli("agreement", "adopt", signed, "--yes", profile="oracle")


def test_a_version_that_answers_a_rollback_is_signed_with_an_open_reference(holdfast):
    follows = ("  follows:\n    from: [app-us]\n    key: id\n    keep: {}\n    fields:\n"
               "      followed: {{type: subject, category: user.social, on-erasure: remove}}\nflows:\n")
    in_force = holdfast.folder / "earlier.signed"
    in_force.write_text(holdfast.agreement(1).replace("flows:\n", follows.format("1y")) + "\n")
    for signer in SIGNERS:
        note_keys.add_signature(in_force, holdfast.folder / f"{signer}.key")

    def sign(added, keep="1y"):
        draft = holdfast.folder / "draft.yaml"
        draft.write_text(holdfast.agreement(2).replace("flows:\n", follows.format(keep)) + added)
        return run("agreement", "sign", draft, "--key", holdfast.folder / "oracle.key", "--in-force", in_force, check=False)

    gap = f'gap: {{from: 5, to: 9, root: "{"A" * 43}="}}\n'
    assert "agreement.undecided" in sign("").stderr
    assert "agreement.undecided" in sign(gap, keep="2y").stderr, "a version that changes a collection needs a running server"
    signed = sign(gap)
    assert signed.returncode == 0 and "only 'holdfast agreement adopt --offline' accepts" in signed.stderr
    for signer in SIGNERS:
        signed = run("agreement", "sign", holdfast.folder / "draft.yaml.signed", "--key", holdfast.folder / f"{signer}.key", "--in-force", in_force)
    assert signed.stdout.splitlines()[-1].startswith("Next: stop all servers") and signed.stdout.endswith(" --offline\n")
