"""`holdfast watch` on the log of a test's server."""
import contextlib
import re
import subprocess

from holdfast import BINARY, SIGNERS, run
from mail_rig import Mailbox


class Watcher:
    def __init__(self, server, state, mailbox=None):
        self.server, self.state, self.mailbox = server, state, mailbox
        self.keys = [server.vkeys[name] for name in SIGNERS]

    def words(self):
        out = ["watch", f"{self.server.url}/log", "--dir", self.server.dir, "--as", "treasury", "--state", self.state]
        out += [word for key in self.keys for word in ("--party", key)]
        if box := self.mailbox:
            scheme = "smtps" if box.tls == "implicit" else "smtp"
            out += ["--mail-to", "duty@treasury.example", "--mail-from", "watch@treasury.example", "--smtp", f"{scheme}://{box.host}:{box.port}"]
            out += ["--smtp-ca", box.ca_file] if box.tls else []
        return out

    def once(self, *more, **options):
        return run(*self.words(), "--once", *more, **options)

    @contextlib.contextmanager
    def running(self, *more):
        """Enters after the first round, and kills the watcher at the end."""
        before = self.metrics().get("rounds_total")
        with subprocess.Popen([BINARY, *self.words(), *more], stdout=subprocess.DEVNULL) as process:
            try:
                self.server.wait_for(lambda: process.poll() is not None or self.metrics().get("rounds_total") != before)
                assert process.poll() is None
                yield process
            finally:
                process.kill()

    def metrics(self):
        """Such as {"rounds_total": 3, "freshness current": 1}."""
        file = self.state / "metrics.prom"
        samples = re.findall(r'^holdfast_watch_(\w+)\{log="[^"]*"(?:,\w+="(.*)")?\} (\S+)$', file.read_text() if file.exists() else "", re.M)
        return {f"{name} {label}".strip(): float(value) for name, label, value in samples}


def kinds_in(*mails):
    return {kind for mail in mails for kind in re.findall(r"^  (\S+), since ", mail.text, re.M)}


@contextlib.contextmanager
def stage_check(folder):
    """Gives a function that checks that the findings of a stage of findings_rig have been mailed. One state follows all stages."""
    from findings_rig import FREE_TEXT  # The benchmark uses this file too, without pytest.

    with Mailbox(folder, tls=None) as mailbox:
        watcher = None

        def check(stage):
            nonlocal watcher
            watcher = watcher or Watcher(stage.server, folder / "watch", mailbox)
            watcher.server = stage.server
            watcher.once(env=stage.env)
            mailed = kinds_in(*(mail for mail in mailbox.mails if "digest" not in mail["Subject"]))
            assert stage.kinds <= mailed and bool(mailed) == bool(stage.kinds), stage.kinds - mailed
            assert not any(FREE_TEXT in mail.text for mail in mailbox.mails)
            assert not [kind for kind in mailed if kind.startswith("watch.")], mailbox.mails[-1].text

        yield check
