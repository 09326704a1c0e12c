"""A trustee whose agreement has an escrow, and its successor. Import it as `custody.rig`.

    with Incumbent(folder, witnesses=["notary"]) as old:
        old.start()
        new = old.successor()
        new.sign()
        new.take_over()    # or: new.recover(old.fetch())
        new.start()
"""
import json
import pathlib
import re
import shutil
import subprocess
import time

from holdfast import BINARY, HANG_SECONDS, TRUST_DOMAIN, Holdfast, free_port, run
from witnesses import Witness, have_shown

TRUSTEE_QUORUM = ("bytedance", "treasury")
CALLERS = ("app-us", "bytedance", "treasury", "agent")
TERMS = """  trustee: {signed-by: [operator, overseer]}
escrow: {keyholders: [trustee, overseer, agent], threshold: 2}
"""


def unchanged(text):
    return text


def error_code(done):
    """The code in the last line of a command that must have failed."""
    assert done.returncode != 0, done.stdout
    return re.findall(r"\[([a-z_]+\.[a-z_.]+)\]", done.stderr)[-1]


class Trustee(Holdfast):
    """What both have in common. `name` is the party, and `in_force` the file of the last signed version that it has adopted."""

    @property
    def trustee_name(self):
        return self.name

    @property
    def log_key(self):
        return (self.dir / "keys/log.vkey").read_text().strip()

    @property
    def origin(self):
        return self.log_key.split("+")[0]

    def new_signing_key(self, name):
        self.vkeys[name] = run("key", "new", name, "-o", self.folder / f"{name}.key").stdout.strip()
        (self.folder / f"{name}.vkey").write_text(self.vkeys[name] + "\n")

    def status(self):
        return self.client("treasury").call("GET", "/v1/status").json()

    def events(self):
        return (self.folder / "server.log").read_text()

    def launch(self):
        """Starts the server, and does not wait for it. Poll `is_ready`."""
        (self.dir / "ready.json").unlink(missing_ok=True)
        self.log = open(self.folder / "server.log", "ab")
        self.process = subprocess.Popen([BINARY, "serve", "--dir", self.dir], stdout=self.log, stderr=self.log)
        return self

    def is_ready(self):
        file = self.dir / "ready.json"
        self.ready = json.loads(file.read_text() or "null") if file.exists() else None
        return self.ready is not None

    def refused_start(self):
        """Returns the error of a server that must not start."""
        (self.folder / "server.log").write_text("")
        self.launch()
        deadline = time.monotonic() + HANG_SECONDS
        while self.process.poll() is None:
            assert not self.is_ready() and time.monotonic() < deadline, self.events()
            time.sleep(0.02)
        assert self.process.returncode != 0
        return self.events()

    def adopt(self, version=1, *words, **options):
        signed = self.signed(version, **{"signers": (*TRUSTEE_QUORUM, self.name), **options})
        done = self.cli("agreement", "adopt", signed, *words, profile=self.name)
        self.in_force, self.version = signed, version
        return done

    def fetch(self, *words, holder="treasury", into=None):
        """Returns the folder of the keyholder's copy. `fetched` is then the command's result."""
        copy = into or self.folder / f"{holder}-copy"
        self.fetched = json.loads(self.cli("escrow", "fetch", copy, "--json", *words, profile=holder).stdout)
        return copy

    def allow_rehearsal(self, party="agent"):
        """Returns the file of the order, which is logged."""
        order, (first, second) = self.folder / "rehearsal.order", TRUSTEE_QUORUM
        self.cli("escrow", "allow-rehearsal", party, "--until", "2d", "--key", self.folder / f"{first}.key", "-o", order, profile=first)
        self.cli("escrow", "allow-rehearsal", "--order", order, "--key", self.folder / f"{second}.key", profile=second)
        return order

    def rehearsal_words(self, copy, order, scratch, party="agent", holders=("treasury", "agent")):
        """Releases the shares, and returns the command that rehearses with them."""
        for holder in holders:
            run("escrow", "release", copy, "--order", order, "--key", self.folder / f"{holder}.key", "-o", self.folder / f"{holder}.share")
        return ["escrow", "rehearse", copy, "--order", order, "--scratch", scratch, "--dir", self.dir, "--as", party,
                "--signing-key", self.folder / f"{party}.key", *(f"--share={self.folder}/{holder}.share" for holder in holders)]

    def successor(self, name="newco", **options):
        self.others.append(Successor(self, name, **options))
        return self.others[-1]


class Incumbent(Trustee):
    """Not started yet. `edit` applies to every version. All `witnesses` are needed for the quorum, and the flow `support` waits for them."""

    def __init__(self, folder, witnesses=(), edit=unchanged, **options):
        super().__init__(folder, **options)
        self.name, self.edit = "oracle", edit
        self.new_signing_key("agent")
        run("key", "certificate", "--party", "agent", "--dir", self.dir)
        self.witnesses = [Witness(folder, name, self.log_key) for name in witnesses]
        self.others = list(self.witnesses)  # Leaving the `with` block stops these too.
        if witnesses:
            have_shown(self, self.witnesses)
        for witness in self.witnesses:  # The agreement needs their keys, so they get it after their first start.
            witness.stop()
            shutil.copy(self.signed(1), witness.folder / "agreement.signed")
            witness.start()

    def agreement(self, version=1, edit=unchanged):
        agent = f'  agent: {{role: recipient, country: US, key: "{self.vkeys["agent"]}"}}\n'
        text = super().agreement(version, self.edit).replace("parties:\n", "parties:\n" + agent, 1)
        text = re.sub(r"^changes:\n(  .*\n)*", lambda found: found[0] + TERMS, text, flags=re.M)
        if self.witnesses:
            keys = {each.name: each.key for each in self.witnesses}
            text += f"witnesses: {json.dumps({'keys': keys, 'quorum': {'need': 'all', 'of': list(keys)}})}\n"
            text = text.replace("  support:\n", "  support:\n    witnessed: true\n")
        return edit(text)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for each in (self, *reversed(self.others)):
            each.stop()


class Successor(Trustee):
    """A new working directory with its own CA. `parties` get certificates, and `init` has further options of that command."""

    def __init__(self, old, name, parties=CALLERS, init=()):
        self.old, self.name, self.vkeys, self.witnesses, self.others = old, name, dict(old.vkeys), old.witnesses, old.others
        self.folder = old.folder / name
        self.dir, self.address = self.folder / "hf", f"https://127.0.0.1:{free_port()}"
        self.process, self.ready, self.rules, self.adopted = None, None, None, True
        self.folder.mkdir()
        for party in old.vkeys:
            for ending in ("key", "vkey"):
                shutil.copy(old.folder / f"{party}.{ending}", self.folder)
        run("init", self.dir, "--trustee", name, "--origin", old.origin, "--listen", self.address.removeprefix("https://"),
            "--evidence-listen", "127.0.0.1:0", "--trust-domain", TRUST_DOMAIN, *(f"--party={each}" for each in parties), *init)
        self.new_signing_key(name)
        if self.witnesses:
            have_shown(self, self.witnesses)
        run("key", "certificate", "--party", name, "--dir", old.dir)

    def agreement(self, version=2, edit=unchanged):
        text = self.old.agreement(version).replace(self.old.log_key, self.log_key)
        text = text.replace(self.vkeys[self.old.name], self.vkeys[self.name])
        return edit(re.sub(rf"\b{self.old.name}\b(?!\.)", self.name, text))

    def sign(self, signers=TRUSTEE_QUORUM, edit=unchanged):
        """Returns the file of the version that names this successor."""
        self.version, self.in_force = self.old.version + 1, self.folder / "next.signed"
        self.in_force.write_text(self.agreement(self.version, edit))
        for signer in signers:
            run("agreement", "sign", self.in_force, "--in-force", self.old.in_force, "--key", self.folder / f"{signer}.key")
        return self.in_force

    def takeover_words(self, server=None):
        """The command of a planned handover. `server` replaces the old server's URL."""
        own = self.old.dir / "clients" / self.name
        return ["takeover", self.in_force, "--dir", self.dir, "--signing-key", self.folder / f"{self.name}.key", "--address", self.address,
                "--server", server or self.old.url, "--cert", f"{own}.crt", "--key", f"{own}.key", "--ca", self.old.dir / "tls/ca.crt"]

    def take_over(self, *words, **options):
        if "--confirm" in words and self.process and self.process.poll() is None:
            run("backup", "--rotate", "--if-due", "--dir", self.dir)
        return run(*self.takeover_words(), *words, **options)

    def release(self, copy, holder, earlier=()):
        """Returns the file of the keyholder's share. `earlier` are the versions between the backup and this successor's."""
        share = self.folder / f"{holder}-of-{pathlib.Path(copy).name}.share"
        share.unlink(missing_ok=True)
        versions = (f"--agreement={each}" for each in (*earlier, self.in_force))
        run("escrow", "release", copy, *versions, "--key", self.folder / f"{holder}.key", "-o", share)
        return share

    def recover(self, copy, *words, shares=None, **options):
        """Takes over from a keyholder's copy, by default with the shares of the overseer and the agent."""
        if shares is None:
            shares = [self.release(copy, holder) for holder in ("treasury", "agent")]
        return run("takeover", self.in_force, "--dir", self.dir, "--signing-key", self.folder / f"{self.name}.key", "--escrow", copy,
                   *(f"--share={each}" for each in shares), *words, **options)
