"""Several servers of one store on Ceph, for tests, the campaign, the demo and the bench."""
import contextlib
import http.client
import pathlib
import signal
import time

from cluster import POOL

CUT = (OSError, http.client.HTTPException)  # what a caller sees of a server that goes away


def store_lines(ceph, namespace, takeover=None, pool=POOL):
    """What holdfast.yaml says of a store there."""
    more = f", takeover: {takeover}" if takeover else ""
    return f"store: rados\nrados: {{pool: {pool}, namespace: {namespace}, user: admin, conf: {ceph.conf}{more}}}\n"


def use(holdfast, *where, **options):
    """Has the server keep its store there."""
    config = holdfast.dir / "holdfast.yaml"
    config.write_text(config.read_text().split("store: rados")[0] + store_lines(*where, **options))
    return holdfast


def listed(server):
    """The servers by their folders, as the leader tells them through this one; none while nobody is ready."""
    with contextlib.suppress(*CUT), contextlib.closing(server.client(server.trustee_name)) as client:
        status = client.call("GET", "/v1/status").json()
        if "not-ready" not in status:
            return {pathlib.Path(each["name"].split(":", 1)[1]).parent: each for each in status.get("servers", [])}
    return {}


class Servers(list):
    """The first one runs, with an agreement. The others join as a new machine would: with its keys, and no data."""

    def __init__(self, first, count=3, start=lambda server, number: server.start(adopt=False)):
        super().__init__([first, *(first.moved(first.folder / f"server-{number}") for number in range(2, count + 1))])
        self.start = start
        for server in self[1:]:
            (server.dir / "data").mkdir(mode=0o700)

    def settle(self):
        """Starts those that do not run, and waits until one leads and all others follow its log. Answers them, the leader first."""
        for number, server in enumerate(self):
            if server.process is None or server.process.poll() is not None:
                self.start(server, number)
        states = {}

        def settled():
            states.clear()
            states.update({folder: each["state"] for folder, each in listed(self[0]).items()
                           if each["state"] == "leading" or "entries-behind" in each})
            return sorted(states.values()) == ["following"] * (len(self) - 1) + ["leading"] or time.sleep(0.1)
        self[0].wait_for(settled)
        return sorted(self, key=lambda server: states[server.dir.resolve()] != "leading")

    def stop(self):
        for server in self:
            if server.process:
                server.process.send_signal(signal.SIGKILL)
                server.process.wait()


def read_after_kill(leader, follower, path):
    """Kills the leader under a caller of the follower. Answers the seconds until the next answer, and the retries it took."""
    with contextlib.closing(follower.client("app-us")) as client:
        assert client.call("GET", path).status == 200
        begun = time.monotonic()
        leader.kill()
        for retries in range(10):
            try:
                if client.call("GET", path, retry=False).status == 200:
                    return time.monotonic() - begun, retries
            except CUT:
                client.close()
    raise AssertionError("nobody took over: " + (follower.folder / "server.log").read_text()[-2000:])
