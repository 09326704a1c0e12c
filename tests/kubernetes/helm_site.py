"""The Django site from its Helm chart, behind an HTTPS port."""
import base64
import concurrent.futures
import contextlib
import json
import threading
import uuid

from deployment import OPERATOR, OVERSEER, TRUSTEE, WAIT_SECONDS, Deployment, write_site_secrets
from django_session import LOGIN, Session
from holdfast import BINARY
from https_port import HttpsPort
from images import HERE, IMAGES, build_images
from kube_cluster import HELM, Cluster

HOST, NAME, WEB = "site.localhost", "site-django", "--selector=app.kubernetes.io/component=web"


class HelmSite(Deployment):
    def __init__(self, folder, cleanup):
        super().__init__(BINARY, folder, "hf/parties", shows_commands=True)
        build_images()
        (folder / "images").symlink_to(IMAGES)
        self.cluster = Cluster(folder, cleanup)
        self.kubectl, self.version, self.values, self.groups = self.cluster.kubectl, 0, {}, []
        self.port, self.password = HttpsPort(folder, HOST, 8000), write_site_secrets(folder / "secrets" / NAME)
        agreement = (HERE / "kubernetes/agreement.yaml").read_text().replace("collects: [", "collects: [user.device.ip_address, ")
        (folder / "agreement.yaml").write_text(agreement.replace("port: 8000,", f"port: 8000, https: {{hosts: [{HOST}]}},"))
        self.serve(0, cleanup)

    def propose(self, **values):
        """Renders the chart with these values on top of the earlier ones, and submits it. Returns the statement's file."""
        self.version, self.values = self.version + 1, self.values | values
        self.rendered = self.cluster.outside.run(HELM, "template", "site", HERE / "helm/chart", "--values", "-", text=json.dumps(self.values))
        (self.folder / "rendered.yaml").write_text(self.rendered)
        file = self.folder / f"site-{self.version}.yaml"
        file.write_text((HERE / "helm/workload.yaml").read_text().replace("version: 1", f"version: {self.version}"))
        statement = self.submit("site", file.name)
        self.shown = self.holdfast("workload", "show", "site", "--as", OVERSEER, "-o", statement)
        return statement

    def install(self):
        self.approve(self.propose())
        self.gateway = self.cluster.start_gateway(self, "--image", "images/web-1", "--image", "images/database", "--secrets", "secrets",
                                                  *self.port.certificates.flags)
        self.cluster.wait_for_rollout(self, self.gateway)
        self.wait(lambda: self.port.responds(LOGIN), "the site")

    def upgrade(self, exit_code=0, **values):
        statement = self.propose(**values)
        self.holdfast("workload", "sign", statement, "--key", self.key(TRUSTEE))
        self.holdfast("workload", "release", statement, "--as", OPERATOR, "--wait", str(WAIT_SECONDS - 10), exit_code=exit_code)
        self.wait(lambda: len(self.pods(WEB)) == 2, "the old pods to end")

    def wait(self, condition, what):
        return self.wait_while_running("site", self.gateway, condition, what)

    def pods(self, selector="--selector=app.kubernetes.io/component"):
        return set(self.kubectl("get", "pods", selector, "--output=jsonpath={.items[*].metadata.uid}").split())

    def secret(self):
        data = json.loads(self.kubectl("get", "secret", NAME, "--output=json"))["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def query(self, sql):
        psql = 'PGPASSWORD=$(cat /run/secrets/database-password) /usr/lib/postgresql/*/bin/psql -h 127.0.0.1 -Atc "$0" postgres'
        return self.kubectl("exec", f"statefulset/{NAME}-database", "--", "sh", "-c", psql, sql).split()

    @contextlib.contextmanager
    def load(self):
        """Two administrators add groups and read pages, and each confirmed name goes to `groups`. Any failed request raises.

        Each request has a new connection, and none is retried.
        """
        def work(session):
            while not done.wait(0.1):
                with contextlib.closing(self.port.connect()) as session.connection:
                    session.submit("/admin/auth/group/add/", name=(name := uuid.uuid4().hex))
                self.groups.append(name)
                with contextlib.closing(self.port.connect()) as session.connection:
                    assert name.encode() in session.request("/admin/", 200)

        done, before, sessions = threading.Event(), len(self.groups), [Session(self.port.connect(), self.port.url) for _ in range(2)]
        for session in sessions:
            with contextlib.closing(session.connection):
                session.log_in(self.password)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = [pool.submit(work, session) for session in sessions]
            try:
                yield
            finally:
                done.set()
        for each in running:
            each.result()
        assert len(self.groups) > before
        print(f"{2 * (len(self.groups) - before)} requests succeeded")
