"""What is asked of a store, of the release that wrote it (make.py) and of today's program (test_released.py) alike."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import unittest.mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / folder) for folder in ("e2e", "rados", "fault", "node", "sdk")]
import campaign  # noqa: E402
import since_9bc4785  # noqa: E402
import since_c2018bee  # noqa: E402
from holdfast import BINARY, SIGNERS, Holdfast, disclose, run  # noqa: E402
from servers import use  # noqa: E402
from softhsm import SoftHsm  # noqa: E402

FLOWS = {"account": "app-us", "history": "app-us", "support": "bytedance", "feed": "app-us"}  # and who gets it
STATE = "overseer.state"  # what a verifier of that time remembers
NAMESPACE, EXPORT = "released", "pool.export"  # of a store in Ceph
#: The library that sets a program's clock. Builds with sanitizers have none.
CLOCK_LIBRARY = BINARY.parents[1] / "tests" / campaign.LIBRARY.name
NO_CHECK_TIME = 0x200000  # OpenSSL's X509_V_FLAG_NO_CHECK_TIME, which Python does not name


def is_of_ceph(archive):
    return "-ceph-" in archive.name


def waived(text):
    """An earlier release's agreement, with what a next version must state that cannot change collections."""
    return text + "waivers: [{of: auditors, reason: As before.}, {of: erase-within, reason: As before.}]\n"


def decided(text):
    """The same for any other next version."""
    return waived(re.sub(r"(type: subject, [^}]*on-erasure: (remove|blank))}", r"\1, sees: all}", text))


def set_clock(monkeypatch, folder, seconds):
    """Sets the clock of every program that the test starts from now on. The test's clients then ignore the dates of certificates."""
    control, context_of = campaign.Control(folder / "control"), Holdfast.context
    control[campaign.CLOCK_MS] = int(1000 * (seconds - time.time()))
    monkeypatch.setenv("LD_PRELOAD", str(CLOCK_LIBRARY), prepend=" ")
    monkeypatch.setenv("HOLDFAST_FAULT_CONTROL", str(folder / "control"))
    monkeypatch.setenv("HOLDFAST_FAULT_DATA", str(folder / "hf/data"))

    def context_without_dates(*arguments):
        context = context_of(*arguments)
        context.verify_flags |= NO_CHECK_TIME
        return context

    monkeypatch.setattr(Holdfast, "context", context_without_dates)
    return control


def extend_authority(one):
    """An archived authority expires after ten years. From two years before that, it is signed again with the same key."""
    openssl = ["openssl", "x509", "-in", one.dir / "tls/ca.crt"]
    if subprocess.run([*openssl, "-checkend", str(2 * 365 * 86400)], capture_output=True).returncode != 0:
        renewed = subprocess.run([*openssl, "-signkey", one.dir / "tls/ca.key", "-days", "3650"], capture_output=True, check=True)
        (one.dir / "tls/ca.crt").write_bytes(renewed.stdout)


def issue_certificates(one, *options):
    extend_authority(one)
    for file in one.dir.glob("clients/gateway-*"):  # `workload_api.Gateway` issues a certificate that is missing.
        file.unlink()
    run("key", "certificate", "--server", "--dir", one.dir, *options)
    for party in ("app-us", "bytedance", "oracle", "treasury"):
        for kind in ("crt", "key"):
            (one.dir / f"clients/{party}.{kind}").unlink()
        run("key", "certificate", "--party", party, "--dir", one.dir, *options)


class Stored(Holdfast):
    """An unpacked working directory with an agreement in force. `told` is what its release answered, if the archive has that."""

    template = HERE / "agreement.yaml.in"
    namespace, export = NAMESPACE, EXPORT

    def __init__(self, archive, folder):
        subprocess.run(["tar", "-xJf", archive], cwd=folder, check=True)
        told = folder / "told.json"
        self.told = json.loads(told.read_text()) if told.exists() else {}
        self.is_since_9bc4785 = "etags" in self.told
        self.folder, self.dir = folder, folder / "hf"
        self.process, self.ready, self.rules, self.adopted = None, None, None, True
        self.limit = "40 subjects per year"
        self.vkeys = {name: (folder / f"{name}.vkey").read_text().strip() for name in SIGNERS}
        self.is_since_c2018bee = "release" in self.told
        self.edit = since_c2018bee.agreement if self.is_since_c2018bee else since_9bc4785.agreement if self.is_since_9bc4785 else str
        self.environment = self.install_token() if self.is_since_c2018bee else {}

    def install_token(self):
        """Returns the server's environment. The key files name the PIN's file by its absolute path, which is another one now."""
        hsm = SoftHsm(self.folder / "hsm-now")
        shutil.copytree(self.folder / "hsm/tokens", hsm.tokens, dirs_exist_ok=True)
        for file in (self.dir / "keys/root.keys", self.dir / "keys/log.key"):
            text = file.read_text()
            assert text.count(f"{self.told['folder']}/hsm/pin") == 1
            file.write_text(text.replace(f"{self.told['folder']}/hsm/pin", str(hsm.pin_file)))
        return hsm.environment

    def start(self, adopt=True):
        with unittest.mock.patch.dict(os.environ, self.environment):
            return super().start(adopt)

    def load_into(self, ceph):
        """Each unpacked store gets a pool of its own."""
        pool = self.folder.name
        ceph.ceph("osd", "pool", "create", pool, "1", "1")
        ceph.run("rados", "-c", ceph.conf, "-p", pool, "import", self.folder / self.export)
        use(self, ceph, self.namespace, pool=pool)

    def verify_on(self):
        """As the overseer does who has seen the log before."""
        auditor = ("--dir", self.dir, "--as", "treasury") if self.is_since_c2018bee else ()
        return self.verify("--state", self.folder / STATE, "--json", *auditor, check=True)


def answers(one, told):
    """By flow and subject what leaves, or the code of the refusal; and all that is held on the subject."""
    subjects = told["subjects"]
    out = since_9bc4785.answers(one, subjects, told["tickets"]) if "tickets" in told else {}
    if "release" in told:
        out |= since_c2018bee.answers(one, told)
    for flow, party in FLOWS.items():
        client = one.client(party)
        for subject in subjects:
            answer = disclose(client, flow, subject)
            out[f"{flow} {subject}"] = answer.json() if answer.status == 200 else answer.code
    client = one.client("app-us")
    for subject in subjects:
        answer = client.call("GET", f"/v1/subjects/{subject}/export")
        out[f"export {subject}"] = answer.json()["collections"] if answer.status == 200 else answer.code
    return out


def entries(one, count):
    """The log's first entries, in their exact bytes."""
    client = one.client("oracle")
    return [client.call("GET", f"/v1/entries/{index}").body.decode() for index in range(count)]
