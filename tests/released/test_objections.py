"""A store whose agreement in force is refused by a check that was corrected since.

With the program of 30e07db as HOLDFAST_BINARY, `python3 test_objections.py` writes the archive.
"""
import json
import pathlib
import subprocess
import tempfile

import stored
from holdfast import Holdfast, disclose, run

ARCHIVE = stored.HERE / "objections-30e07db.tar.xz"


def with_prohibited_custody(text):
    """The trustee holds job titles and shares with a party that they must never reach."""
    return (text.replace("prohibitions:\n", "prohibitions:\n  - {never: user.job_title, to: {party: vault}}\n")
            .replace("role: trustee,", "role: trustee, shares-with: vault,")
            .replace("parties:\n", "parties:\n  vault: {role: recipient, country: US}\n")
            .replace("served-by: [app-us, oracle]", "served-by: [treasury]").replace("keep: 5y", "keep: 90y"))


def make():
    with tempfile.TemporaryDirectory() as folder:
        one = Holdfast(pathlib.Path(folder))
        one.start(adopt=False)
        one.adopt(1, edit=with_prohibited_custody)
        assert one.deposit(one.client("app-us"), "ana").status == 201
        one.stop()
        kept = ["hf", "agreement-1.signed", *(f"{name}.vkey" for name in one.vkeys)]
        subprocess.run(["tar", "--sparse", "--owner=0", "--group=0", "-cJf", ARCHIVE, *kept], cwd=folder, check=True)


def test_the_agreement_keeps_serving_with_warnings_and_its_receipts_can_be_checked(tmp_path):
    one = stored.Stored(ARCHIVE, tmp_path)
    stored.issue_certificates(one)
    one.start()
    try:
        one.cli("clock", "confirm", "--yes", profile="oracle")
        assert "holds the vault and its keys" in str(json.loads(one.cli("status", "--json", profile="oracle").stdout)["warnings"])
        assert "holds the vault and its keys" in str(json.loads(one.verify("--json", check=True).stdout)["warnings"])
        checks = json.loads(run("doctor", "--dir", one.dir, "--json", check=False).stdout)["checks"]
        check, = (each for each in checks if each["check"] == "agreement")
        assert check["grade"] == "warn" and "corrected checks would refuse it (findings: 3)" in check["found"]

        receipt, proof = disclose(one.client("app-us"), "account", "ana").headers["Holdfast-Receipt"], tmp_path / "receipt.tlog-proof"
        run("log", "proof", receipt, "-o", proof, "--dir", one.dir)
        checked = run("log", "check-receipt", proof, "--log-key", one.dir / "keys/log.vkey", "--dir", one.dir, "--json",
                      "--agreement", tmp_path / "agreement-1.signed")
        assert json.loads(checked.stdout)["index"] == int(receipt)
    finally:
        one.stop()


if __name__ == "__main__":
    make()
