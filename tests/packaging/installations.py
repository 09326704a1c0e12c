"""A server, a watcher, a keyholder and a mirrored site on one machine, under the packaged units."""
import json
import pathlib
import re
import shutil
import sys
import textwrap

from systemd_machine import HERE, WORK, Machine, wait_for
from test_package import ROOT

sys.path.append(str(ROOT / "examples/workload"))
from images import postgres_layer  # noqa: E402
from oci_image import file_layer, write_layout  # noqa: E402

SITE = HERE / "site"
SYSTEM = ROOT / "build/systemd/debian"
WATCH, ESCROW, MIRROR = (f"/var/lib/holdfast-{name}" for name in ("watch", "escrow", "mirror"))
AS_SERVICE = "runuser -u holdfast -- holdfast"


def manual(page, heading):
    """The first block of commands below a heading."""
    text = (ROOT / "docs" / page).read_text()
    return textwrap.dedent(re.search(rf"^#+ {re.escape(heading)}\n.*?```sh\n(.*?) *```", text, re.M | re.S)[1])


def site_environment():
    (programs,) = SYSTEM.glob("usr/lib/postgresql/*/bin")
    return [f"PATH=/{programs.relative_to(SYSTEM)}:/usr/bin", "PGHOST=127.0.0.1", "PGUSER=postgres"]


class Installation(Machine):
    """A subclass runs the site, with the unit `app_unit` and the profile `app_profile`."""
    terms = ""

    def __init__(self, folder):
        super().__init__(folder, SYSTEM, "multi-user.target")
        self.people, self.erased = {}, []  # What the site and the server have acknowledged.
        self.units = ("holdfast", "holdfast-watch", self.app_unit)

    def install(self, package):
        shutil.copy(package, self.path("/root/earlier.deb"))
        self.write("/etc/apt/apt.conf.d/test", 'APT::Get::Assume-Yes "true";\nAPT::Install-Recommends "false";\n')
        self.shell(f"""
            apt install ./earlier.deb >/dev/null
            {AS_SERVICE} init {WORK} --trustee oracle --invite bytedance --invite treasury
            systemctl enable --now holdfast
            for party in bytedance treasury; do holdfast enrol {WORK}/invitations/$party.invitation --dir $party; done""")
        self.shell(manual("operate/backup.md", "The timer"))
        self("systemctl", "enable", "holdfast-backup.timer")
        self.adopt()
        self.start_oversight()
        self.start_app()

    def adopt(self):
        def key(match):
            return self.path(f"{WORK}/{'keys' if match[1] == 'log' else 'parties'}/{match[1]}.vkey").read_text().strip()
        self.write("/root/agreement.yaml", re.sub(r"@(\w+)@", key, (SITE / "agreement.yaml.in").read_text()) + self.terms)
        self.shell(f"""
            holdfast agreement propose agreement.yaml --dir {WORK} --sign --yes
            for party in bytedance treasury; do holdfast agreement proposals --sign --adopt --yes --dir $party; done""")

    def invite(self, party, option):
        self.shell(f"{AS_SERVICE} invite {party} {option} --dir {WORK} -o {WORK}/invitations/next")
        return f"{WORK}/invitations/next"

    def start_oversight(self):
        self.write("/etc/default/holdfast-watch", 'OPTIONS="--as treasury --interval 3s --gather 0s"\n')
        self.shell(f"""
            install -d -m 0700 {WATCH}/profile
            tar -C treasury --exclude ./signing -c . | tar -C {WATCH}/profile -x
            chown -R holdfast: {WATCH}
            systemctl enable --now holdfast-watch""")
        invitation = self.invite("treasury", "--no-signing-key")
        self.shell(manual("operate/install.md", "A keyholder's timer").replace("treasury.invitation", invitation))

    def users(self, new=""):
        """The site's ids by name, or None if it does not serve."""
        done = self("curl", "-sf", "--max-time", "60", f"http://127.0.0.1:8000/cgi-bin/users?{new}", check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def read(self, subject):
        return self("holdfast", "get", "support", subject, "--dir", "bytedance", check=False)

    def sign_up(self):
        name = f"person-{len(self.people) + len(self.erased)}"
        users = self.users(name)
        assert users, "the site does not serve"
        self.people[name] = users[name]
        wait_for(lambda: name in self.read(users[name]).stdout, f"{name} in the vault")
        return name

    def erase(self, name):
        self.erased.append(self.people.pop(name))
        self.holdfast("erase", self.erased[-1], "--yes")
        wait_for(lambda: self.users() == self.people, "exactly the acknowledged people on the site")

    def check_serving(self):
        """A sign-up reaches the vault, an erasure reaches the site, and the watcher sees both. Nobody is lost, and nobody returns."""
        wait_for(lambda: self.users() is not None, "the site")
        self.sign_up()
        self.erase(self.sign_up())
        size = self.log_size()
        self.check_vault()
        wait_for(lambda: self.watched_size() >= size, "the watcher")

    def check_vault(self):
        for name, subject in self.people.items():
            assert json.loads(self.read(subject).stdout)["account"] == {"name": name}
        for subject in self.erased:
            assert "subject.unknown" in self.read(subject).stderr

    def log_size(self):
        return int(self("curl", "-sf", "http://127.0.0.1:8480/log/checkpoint").stdout.splitlines()[1])

    def watched_size(self, state=WATCH):
        return int(re.search(r"^holdfast_watch_verified_entries\S* (\d+)", self.path(f"{state}/metrics.prom").read_text(), re.M)[1])

    def doctor(self):
        return {each["check"]: each for each in json.loads(self.shell(f"{AS_SERVICE} doctor --dir {WORK} --json", check=False))["checks"]}

    def certificates(self):
        """Each service's certificate, with its key."""
        keys = [self.path(f"{WORK}/tls/server.key")]
        for profile in (WORK, f"{WATCH}/profile", f"{ESCROW}/profile", self.app_profile):
            (key,) = self.path(f"{profile}/clients").glob("*.key")
            keys.append(key)
        return {key.with_name(key.name.split(".")[0] + ".crt"): key for key in keys}


class Confined(Installation):
    """The site, its database and the mirror are a workload."""
    app_unit, app_profile = "holdfast-workload@site", "/etc/holdfast/gateway"
    terms = textwrap.dedent("""\
        workloads:
          site:
            runs-as: site-us
            collects: [user.name]
            snapshots: {every: 1d, keep: 7d}
            ports: {web: {port: 8000, to: subjects, limit: 100MiB per address and hour}}
        """)

    def start_app(self):
        files = file_layer({pathlib.Path("/bin/busybox"): "/usr/bin/busybox", SITE: "/srv/site"})
        write_layout(self.path("/root/images/app"), [postgres_layer(), files], {"Env": site_environment(), "StopSignal": "SIGINT"})
        shutil.copy(SITE / "workload.yaml", self.path("/root"))
        self.write("/root/mirror.yaml", (SITE / "mirror.yaml").read_text().replace("127.0.0.1", "database"))
        self.shell("""
            holdfast workload submit workload.yaml --dir bytedance
            HOLDFAST_DIR=treasury holdfast workload sign site-1.statement
            inbox=/var/lib/holdfast-workloads/workloads/site/inbox
            install -d -m 0700 $inbox
            mv images/app holdfast-images/holdfast-mirror $inbox
            holdfast workload release site-1.statement --dir bytedance""")
        self("holdfast", "enrol", self.invite("site-us", "--gateway"), "--dir", self.app_profile)
        self.write("/etc/holdfast/workloads/site.conf", f'OPTIONS="--dir {self.app_profile} --publish web=127.0.0.1:8000 --stop-timeout 2"\n')
        self("systemctl", "enable", "--now", self.app_unit)


class Unconfined(Installation):
    """The site and its database are ordinary services, and the mirror has its own unit. An agreement allows only one mirror."""
    app_unit, app_profile = "holdfast-mirror", f"{MIRROR}/profile"

    def start_app(self):
        shutil.copytree(SITE, self.path("/srv/site"))
        shutil.copy("/bin/busybox", self.path("/usr/bin"))
        for name, command in {"database": "/srv/site/database.sh", "web": "busybox httpd -f -p 127.0.0.1:8000 -h /srv/site"}.items():
            self.write(f"/etc/systemd/system/{name}.service", textwrap.dedent(f"""\
                [Service]
                User=postgres
                StateDirectory=site
                Environment={' '.join(site_environment())}
                ExecStart={command}
                KillSignal=SIGINT
                Restart=always
                RestartSec=3
                [Install]
                WantedBy=multi-user.target
                """))
        self.shell(f"""
            chmod -R a+rX /srv/site
            systemctl enable --now database web
            install -d -o holdfast -g holdfast -m 0700 {MIRROR}
            install -o holdfast /srv/site/mirror.yaml {MIRROR}
            {AS_SERVICE} enrol {self.invite("site-us", "--no-signing-key")} --dir {self.app_profile}
            systemctl enable --now holdfast-mirror""")
