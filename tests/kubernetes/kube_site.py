"""A workload of BusyBox pods in a real cluster, with the demo's agreement. Its one destination is a mock that counts connections."""
import http.client
import json

import mocks
from deployment import OPERATOR, TRUSTEE, Deployment
from holdfast import BINARY, ROOT
from kube_cluster import OUTSIDE_ADDRESS, Cluster, write_busybox_image
from workload_rig import wait_until

SERVE = 'trap exit TERM; echo "$PAGE" | tee /tmp/index.html; httpd -p 8000 -h /tmp; sleep inf & wait'
VERSIONS = {"Deployment": "apps/v1", "StatefulSet": "apps/v1", "Job": "batch/v1", "CronJob": "batch/v1", "PodDisruptionBudget": "policy/v1",
            "HorizontalPodAutoscaler": "autoscaling/v2"}
MOUNT = [{"name": "data", "mountPath": "/data"}]
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def manifest(kind, name, **members):
    return {"apiVersion": VERSIONS.get(kind, "v1"), "kind": kind, "metadata": {"name": name}, **members}


def server(page="hello", name="web", kind="Deployment", spec=None, **settings):
    container = {"name": "main", "image": "app", "env": [{"name": "PAGE", "value": page}],
                 "readinessProbe": {"tcpSocket": {"port": 8000}, "periodSeconds": 1}, **settings}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container], "terminationGracePeriodSeconds": 2}}
    return manifest(kind, name, spec={"selector": {"matchLabels": {"app": name}}, "template": template, **(spec or {})})


def broken_server():
    return server(command=["sh", "-c", "echo private | tee /dev/termination-log; exit 1"], spec={"progressDeadlineSeconds": 2})


def service(name="web"):
    return manifest("Service", name, spec={"selector": {"app": "web"}, "ports": [{"port": 8000}]})


def job(name, script):
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "app", "command": ["sh", "-c", script]}]}
    return manifest("Job", name, spec={"backoffLimit": 0, "ttlSecondsAfterFinished": 0, "template": {"spec": pod}})


def hook(each, events, weight=0, policy="before-hook-creation"):
    each["metadata"]["annotations"] = {"helm.sh/hook": events, "helm.sh/hook-weight": str(weight), "helm.sh/hook-delete-policy": policy}
    return each


def with_uploads(each):
    pod = each["spec"]["template"]["spec"]
    pod["volumes"], pod["containers"][0]["volumeMounts"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "uploads"}}], MOUNT
    return each


def page(port=8000):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=3)
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode().strip()
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


class Site(Deployment):
    def __init__(self, folder, cleanup):
        super().__init__(BINARY, folder, "hf/parties")
        self.cleanup, self.cluster = cleanup, Cluster(folder, cleanup)
        self.kubectl, self.version, self.gateway, self.released = self.cluster.kubectl, 0, None, None
        self.mock = mocks.TelemetryServer(OUTSIDE_ADDRESS)
        cleanup.callback(self.mock.stop)
        agreement = (ROOT / "examples/workload/kubernetes/agreement.yaml").read_text()
        (folder / "agreement.yaml").write_text(agreement.replace("port: 2525, protocol: smtp", f"port: {self.mock.port}, protocol: tcp"))
        for name in ("app", "late"):
            write_busybox_image(folder / name, "sh", "-c", SERVE, name)
        self.start_server()

    def start_server(self):
        self.serve(8443, self.cleanup)

    def start_gateway(self, *options, **more):
        return self.cluster.start_gateway(self, "--resolve", f"mail.example={OUTSIDE_ADDRESS}", "--allow-address", OUTSIDE_ADDRESS, *options, **more)

    def start_deployer(self):
        self.gateway = self.start_gateway("--image", "app", "--secrets", "secrets", "--stop-timeout", "1")

    def kill_deployer(self):
        self.gateway.kill()
        self.gateway.wait()

    def printed(self):
        return (self.folder / "site.log").read_text()

    def wait(self, condition):
        return wait_until(condition, lambda: f"the cluster\n{self.printed()[-2000:]}{self.kubectl('get', 'all')}")

    def word(self):
        return json.loads(self.run("workload list --json", OPERATOR))["workloads"][0]["rollout"]

    def wait_for_word(self, word):
        # The deployer's own messages are cheaper to poll.
        self.wait(lambda: f"rollout: {word}" in self.printed().partition(f"starting site version {self.version} ")[2] and self.word() == word)

    def run(self, command, party=TRUSTEE, **options):
        return self.holdfast(*command.split(), "--as", party, **options)

    def deploy(self, *objects, ends="ready", published="web"):
        self.version, self.released = self.version + 1, objects
        (self.folder / "objects.yaml").write_text("".join(f"---\n{json.dumps(each)}\n" for each in (service(published), *objects)))
        file = self.folder / f"site-{self.version}.yaml"
        file.write_text(json.dumps({"workload": "site", "version": self.version, "manifests": ["objects.yaml"],
                                    "images": {"app": "app", "late": "late"}, "services": {"web": published}}) + "\n")
        self.approve(self.submit("site", file))
        if not self.gateway or self.gateway.poll() is not None:
            self.start_deployer()
        self.wait_for_word(ends)

    def reset(self):
        """Leaves one pod, which serves "hello"."""
        if self.released != (server(),) or self.gateway.poll() is not None:
            self.deploy(server())
        self.wait(lambda: len(self.objects("pods")) == 1 and page() == "hello")

    def objects(self, kinds, *options, field="uid"):
        items = json.loads(self.kubectl("get", kinds, "--output=json", *options))["items"]
        return {f"{each['kind']}/{each['metadata']['name']}": each["metadata"][field] for each in items}

    def in_pod(self, script):
        return self.kubectl("exec", "deployment/web", "--", "sh", "-c", f"{script}; true")

    def reaches_mock(self, *hosts):
        before = self.mock.connections
        self.in_pod("".join(f"timeout 2 wget -qO- http://{host}:{self.mock.port}/ & " for host in hosts or ["mail.example"]) + "wait")
        return self.mock.connections > before

    def doctor(self, exit_code):
        return " ".join(self.run(f"doctor --workload site --listener {OUTSIDE_ADDRESS}:4444", exit_code=exit_code).split())
