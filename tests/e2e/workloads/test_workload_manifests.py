"""Releases for Kubernetes, from the operator's files to the status word. No cluster runs."""
import gzip
import itertools
import json

import pytest
import yaml

from holdfast import ROOT, SMALLEST_MODULE, run
from test_workload_api import Site
from workload_api import KUBERNETES, SECTION, SNAPSHOTS, SERVICE, Release, approve, with_workload
from workload_rig import Image, tar_of

MANIFESTS = (ROOT / "fuzz/corpus/manifests/deployment.yaml").read_text()
OBJECTS = list(yaml.safe_load_all(MANIFESTS.replace(", creationTimestamp: null", "")))
POD, CONTAINER = "spec.template.spec.", "spec.template.spec.containers[0]."
VERSIONS = itertools.count(1)


class ClusterSite(Site):
    def __init__(self, folder, changes="", section=SECTION):
        super().__init__(folder, lambda text: with_workload(text, section + KUBERNETES) + changes)
        self.image, self.file = Image(), folder / "site.statement"
        self.image.save(folder / "web.tar")

    def submit(self, content=MANIFESTS, check=True, **settings):
        (self.folder / "app.yaml").write_bytes(content.encode() if isinstance(content, str) else content)
        described = {"workload": "site", "version": next(VERSIONS), "manifests": ["app.yaml"], "images": {"web": "web.tar"}, **settings}
        (self.folder / "workload.yaml").write_text(yaml.safe_dump(described))
        return self.cli("workload", "submit", "workload.yaml", "--sign-with", "bytedance.key", "-o", self.file,
                        profile="bytedance", check=check, cwd=self.folder)

    def refusal(self, content=MANIFESTS, **settings):
        before = self.client("oracle").call("GET", "/v1/modules").body
        done = self.submit(content, check=False, **settings)
        assert done.returncode == 2, done.stdout + done.stderr
        assert self.client("oracle").call("GET", "/v1/modules").body == before
        return done.stderr

    def show(self, *options, party="treasury", **more):
        return self.cli("workload", "show", "site", *options, profile=party, **more).stdout

    def document(self):
        return json.loads(json.loads(self.show("--json"))["manifests"])

    def release(self, *options, signer="treasury", **more):
        self.show()
        run("workload", "sign", self.file, "--key", self.folder / f"{signer}.key")
        return self.cli("workload", "release", self.file, *options, profile="bytedance", **more)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    one = ClusterSite(tmp_path_factory.mktemp("manifests"))
    yield one
    one.stop()


def resource(kind, api="v1", **fields):
    return {"apiVersion": api, "kind": kind, "metadata": {}, **fields}


def pod(kind="Deployment", spec={}, metadata={}, **fields):
    template = {"metadata": metadata, "spec": {"containers": [{"name": "web", "image": "web"}], **fields}}
    return resource(kind, "apps/v1", spec={"template": template, **spec})


def container(**fields):
    return pod(containers=[{"name": "web", "image": "web", **fields}])


REFUSED = [
    *[("kind", resource(kind)) for kind in ("Pod", "DaemonSet", "HTTPRoute", "RoleBinding", "CustomResourceDefinition",
                                            "MutatingWebhookConfiguration", "PersistentVolume", "EndpointSlice")],
    ("apiVersion", resource("Service", "serving.example/v1")),
    ("items", resource("ConfigMap", items=[resource("Pod")])),
    ("data.port", resource("ConfigMap", data={"port": 80})),
    ("metadata.name", resource("ConfigMap", metadata={"name": "holdfast"})),
    ("metadata.name", resource("ConfigMap", metadata={"name": "--all"})),
    ("metadata.finalizers", resource("ConfigMap", metadata={"finalizers": ["example.org/keep"]})),
    ("metadata.annotations", resource("ConfigMap", metadata={"annotations": {"helm.sh/hook": "pre-delete"}})),
    ("spec.type", resource("Service", spec={"type": "ExternalName"})),
    ("spec.externalIPs", resource("Service", spec={"externalIPs": ["192.0.2.1"]})),
    ("spec.volumeName", resource("PersistentVolumeClaim", spec={"volumeName": "etcd"})),
    ("spec.paused", pod(spec={"paused": True})),
    ("spec.updateStrategy.type", pod("StatefulSet", {"updateStrategy": {"type": "OnDelete"}})),
    ("spec.persistentVolumeClaimRetentionPolicy.whenScaled", pod("StatefulSet", {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}})),
    ("spec.jobTemplate." + POD + "hostPID", resource("CronJob", "batch/v1", spec={"jobTemplate": {"spec": pod(hostPID=True)["spec"]}})),
    ("spec.template.metadata.annotations.k8s.v1.cni.cncf.io/networks", pod(metadata={"annotations": {"k8s.v1.cni.cncf.io/networks": "other"}})),
    *[(POD + name, pod(**{name: value})) for name, value in {
        "hostNetwork": True, "hostIPC": True, "nodeName": "one", "runtimeClassName": "other", "serviceAccountName": "admin",
        "terminationGracePeriodSeconds": 1e6, "containers": []}.items()],
    (POD + "volumes[0].hostPath", pod(volumes=[{"name": "root", "hostPath": {"path": "/"}}])),
    (POD + "volumes[0].projected.sources[0].serviceAccountToken", pod(volumes=[{"projected": {"sources": [{"serviceAccountToken": {}}]}}])),
    (POD + "initContainers[0].image", pod(initContainers=[{"name": "first", "image": "unlisted"}])),
    (POD[:-1], container(envFrom=[{"configMapRef": {"name": "absent"}}])),
    (POD[:-1], container(envFrom=[{"secretRef": {"name": "../other"}}])),
    (CONTAINER + "securityContext.privileged", container(securityContext={"privileged": True})),
    (CONTAINER + "securityContext.capabilities.add[1]", container(securityContext={"capabilities": {"add": ["CHOWN", "NET_RAW"]}})),
    (CONTAINER + "securityContext.seccompProfile.type", container(securityContext={"seccompProfile": {"type": "Unconfined"}})),
    (CONTAINER + "ports[0].hostPort", container(ports=[{"containerPort": 80, "hostPort": 80}])),
    (CONTAINER + "livenessProbe.httpGet.host", container(livenessProbe={"httpGet": {"host": "192.0.2.1"}})),
    (CONTAINER + "env[0].value", container(env=[{"name": "DEBUG", "value": True}])),
]


def test_submit_and_the_server_name_each_refused_object_and_field(site):
    objects = [{**each, "metadata": {"name": f"case-{number}", **each["metadata"]}} for number, (_, each) in enumerate(REFUSED)]
    printed = site.refusal("".join(f"--- {json.dumps(each)}\n" for each in objects))
    answer = Release(site, next(VERSIONS), objects=objects).submit()
    assert (answer.status, answer.code) == (400, "workload.manifest") and f"have {len(REFUSED)} problems" in printed
    for line, ((field, _), each) in enumerate(zip(REFUSED, objects), 1):
        place = f"{each['kind']}/{each['metadata']['name']}: {field}: "
        assert f"app.yaml:{line}: {place}" in printed and place in answer.json()["detail"]


def test_the_server_takes_only_the_manifests_that_the_statement_commits_to(site):
    release = Release(site, next(VERSIONS), objects=[SERVICE])
    for release.manifests in (release.manifests + " ", None):
        assert release.submit().code == "workload.manifest"
    assert Release(site, next(VERSIONS)).submit().code == "workload.runtime"


SAVED = {
    "anchors and octal modes": MANIFESTS,
    "BOM and CRLF": MANIFESTS.replace("\n", "\r\n").encode("utf-8-sig"),
    "UTF-16": MANIFESTS.replace("\n", "\r\n").encode("utf-16"),
    "empty documents": f"---\n# Source: chart/templates/unused.yaml\n---\n{MANIFESTS}---\n",
    "List": yaml.safe_dump(resource("List", items=OBJECTS)),
    "JSON with tabs": json.dumps(resource("List", items=OBJECTS), indent="\t"),
}


@pytest.mark.parametrize("form", SAVED)
def test_each_way_of_saving_gives_the_same_objects(site, form):
    site.submit(SAVED[form])
    assert site.document()["objects"] == OBJECTS


@pytest.mark.parametrize("dump", (json.dumps, yaml.safe_dump))
def test_escaped_characters_are_read(site, dump):
    objects = [SERVICE, resource("ConfigMap", metadata={"name": "texts"}, data={"price": "5\u00a0€ \U0001f600"})]
    site.submit(dump(resource("List", items=objects)))
    assert site.document()["objects"] == objects


DAMAGED = {
    "template": (MANIFESTS.replace("replicas: 2", "replicas: {{ .Values.replicas }}"), "helm template"),
    "conditional template": ("{{- if .Values.enabled }}\n" + MANIFESTS, "helm template"),
    "kustomization": ("kind: Kustomization\nresources: [web.yaml]\n", "kubectl kustomize"),
    "truncated in quotes": (MANIFESTS[:MANIFESTS.index("Grüße")] + '"Gr\n', "cannot be read"),
    "empty": ("", "empty"),
    "only a BOM": ("\r\n".encode("utf-16"), "empty"),
    "truncated": (MANIFESTS[:MANIFESTS.index("defaultMode")], "cannot be read"),
    "Latin-1": (MANIFESTS.encode("latin-1"), "UTF-8"),
    "no separators": (MANIFESTS.replace("---\n", ""), "two different values"),
    "twice": (f"{MANIFESTS}---\n{MANIFESTS}", "more than once"),
    "deep": ("kind: Service\nspec: " + "[" * 40 + "]" * 40, "nested too deeply"),
    "values file": ("replicas: 2\n", "expected a rendered Kubernetes object"),
    "nested aliases": ("a0: &a0 x\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n}, ' * 9}x]\n" for n in range(12)), "4 MiB"),
}


@pytest.mark.parametrize("form", DAMAGED)
def test_a_damaged_file_is_named(site, form):
    content, advice = DAMAGED[form]
    printed = site.refusal(content)
    assert "app.yaml" in printed and advice in printed


def test_a_published_port_needs_its_service(site):
    renamed = MANIFESTS.replace("metadata: {name: web}", "metadata: {name: front}")
    for content in (renamed, MANIFESTS.replace("8000", "80"), MANIFESTS.replace("{ports:", "{clusterIP: None, ports:")):
        assert "services.web" in site.refusal(content)
    assert "services.wbe" in site.refusal(services={"wbe": "web"})
    site.submit(renamed, services={"web": "front"})


def test_an_omitted_secret_is_not_sent_and_the_trustees_are_listed(site):
    content = MANIFESTS + "--- {apiVersion: v1, kind: Secret, metadata: {name: database}, stringData: {password: hunter2}}\n"
    assert "'Secrets' matches no object" in site.refusal(content, omit=["Secrets"])
    assert "database, from the trustee: password" in site.submit(content, omit=["Secret/database"]).stdout
    assert site.document()["objects"] == OBJECTS


def test_printed_manifests_can_be_submitted_again(site):
    data = {"null": "no", "mode": "0644", "text": "a\n---\nkind: Pod\t\x1b[2J\u202e"}
    objects = [*OBJECTS, resource("ConfigMap", metadata={"name": "awkward"}, data=data)]
    site.submit(yaml.safe_dump_all(objects))
    printed = site.show("--manifests")
    assert printed.replace("\n", "").isprintable()
    site.submit(printed)
    assert site.document()["objects"] == objects


def test_an_image_has_one_digest_in_every_archive_format(site):
    digests = []
    for archive in (tar_of(site.image.docker_files()), gzip.compress(tar_of(site.image.docker_files()), 1), tar_of(site.image.oci_files()),
                    tar_of(Image({"new": b""}).docker_files())):
        (site.folder / "other.tar").write_bytes(archive)
        site.submit(images={"web": "other.tar"})
        digests.append(site.document()["images"]["web"])
    assert digests[0] == digests[1] == digests[2] != digests[3]


def test_the_overseer_sees_the_changes_since_the_last_release(site):
    site.submit(MANIFESTS + "--- {apiVersion: v1, kind: ServiceAccount, metadata: {name: old}}\n")
    site.release()
    changed = MANIFESTS.replace('"on"', "telemetry") + "--- {apiVersion: v1, kind: ServiceAccount, metadata: {name: new}}\n"
    for _ in range(2):  # A submission that was never released must not hide a change.
        site.submit(changed)
    expected = [{"object": "Deployment/web", "change": "changed", "field": POD + "containers.web.env.MODE.value", "before": "on",
                 "after": "telemetry"}, {"object": "ServiceAccount/new", "change": "added"}, {"object": "ServiceAccount/old", "change": "removed"}]
    assert json.loads(site.show("--json"))["changes"] == expected and '"telemetry"' in site.show()
    site.release()
    assert json.loads(site.show("--json"))["changes"] == expected


def test_submit_and_show_say_which_jobs_will_run(site):
    def job(name, hook):
        return pod("Job") | {"apiVersion": "batch/v1", "metadata": {"name": name, "annotations": {"helm.sh/hook": hook}}}
    chart = yaml.safe_dump_all([*OBJECTS, job("seed", "post-install"), job("credit", ""), job("migrate", "post-install,pre-upgrade")])
    site.submit(chart)
    site.release()
    for printed in (site.submit(chart).stdout, site.show()):
        assert "Jobs that will run, in order:\n  pre-upgrade   Job/migrate\nJobs that will not run:\n" in printed
    assert [(each["job"], each["runs"]) for each in json.loads(site.show("--json"))["jobs"]] == [
        ("migrate", "yes"), ("credit", "if-unfinished"), ("seed", "if-installing")]
    printed = site.submit(yaml.safe_dump_all([*OBJECTS, job("migrate", "post-install,pre-upgrade")])).stdout
    assert "pre-upgrade   Job/migrate" in printed and "will not run" not in printed


def test_submit_says_how_a_rollback_skips_its_migration(site):
    hook = pod("Job") | {"apiVersion": "batch/v1", "metadata": {"name": "migrate", "annotations": {"helm.sh/hook": "pre-upgrade"}}}

    def warnings(build, **settings):
        Image({"build": build}).save(site.folder / "build.tar")
        return site.submit(yaml.safe_dump_all([*OBJECTS, hook]), images={"web": "build.tar"}, **settings).stderr
    for build in (b"good", b"faulty"):
        assert "rollback" not in warnings(build)
        site.release()
    assert "omit: [Job/migrate]" in warnings(b"good")
    assert "rollback" not in warnings(b"good", omit=["Job/migrate"])
    site.release()
    assert "rollback" not in warnings(b"faulty")


@pytest.fixture
def saved_site(tmp_path):
    one = ClusterSite(tmp_path, section=SECTION + SNAPSHOTS)
    yield one
    one.stop()


def test_volumes_list_mounted_claims_and_find_the_container_of_postgresql(saved_site):
    def chart(replicas=1, mounted="photos"):
        containers = [{"name": name, "image": "web", "volumeMounts": [{"name": volume, "mountPath": "/data"}]}
                      for name, volume in (("side", mounted), ("postgres", "data"))]
        database = pod("StatefulSet", {"replicas": replicas, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}]},
                       containers=containers, volumes=[{"name": "photos", "persistentVolumeClaim": {"claimName": "existing"}}])
        return yaml.safe_dump_all([*OBJECTS, database | {"metadata": {"name": "db"}}])
    site, volumes = saved_site, {"data-db-0": "postgresql"}
    assert "no snapshot would have these volumes: existing." in site.refusal(chart(), volumes=volumes)
    volumes["existing"] = "files"
    assert "PostgreSQL in StatefulSet/db/postgres" in site.submit(chart(), volumes=volumes).stdout
    assert "under 'needs'" in site.refusal(chart(replicas=3), volumes=volumes)
    assert "several containers" in site.refusal(chart(mounted="data"), volumes={"data-db-0": "postgresql"})
    assert "TEMPLATE-NAME-0" in site.refusal(chart(), volumes={"data": "postgresql"})


def test_the_order_of_keys_does_not_change_a_pod_template(site):
    def template(sort_keys):
        site.submit(yaml.safe_dump_all(OBJECTS, sort_keys=sort_keys))
        return json.dumps([each["spec"]["template"] for each in site.document()["objects"] if each["kind"] == "Deployment"])
    first = template(sort_keys=False)
    site.release()
    assert "containers" in first and template(sort_keys=True) == first


def test_the_public_and_recipients_cannot_read_manifests(site):
    marker, hashes = "unannounced-feature", set()
    for _ in range(2):
        site.submit(MANIFESTS.replace("Grüße", marker))
        shown = json.loads(site.show("--json"))
        hashes.add(shown["said"]["predicate"]["manifests"])
    assert len(hashes) == 2, "without a salt, the public hash would confirm a guess"
    site.release()
    assert all(marker in site.show("--manifests", party=party) for party in ("bytedance", "oracle", "treasury"))
    assert site.show("--manifests", party="mailer", check=False) == ""
    assert marker not in site.show("--json", party="mailer") + json.dumps([shown["said"], site.entries()])
    assert site.client("mailer").call("GET", f"/v1/workloads/site/manifests/{shown['hash']}").status == 403
    assert not any(marker.encode() in file.read_bytes() for file in site.dir.rglob("*") if file.is_file())
    site.assert_verifies()


def test_changes_workload_applies_to_releases_and_not_to_sealed_modules(tmp_path, request):
    site = ClusterSite(tmp_path, "  workload: {signed-by: [operator, trustee]}\n")
    request.addfinalizer(site.stop)
    site.submit()
    assert "agreement.module.quorum" in site.release(signer="treasury", check=False).stderr
    site.submit()
    site.release(signer="oracle")
    (tmp_path / "module.wasm").write_bytes(SMALLEST_MODULE)
    statement = site.statement(SMALLEST_MODULE, signers=("bytedance", "oracle"))
    site.cli("module", "submit", statement, tmp_path / "module.wasm", profile="bytedance")
    assert "agreement.module.quorum" in site.cli("module", "release", statement, profile="bytedance", check=False).stderr
    site.assert_verifies()


def test_the_operator_gets_only_a_fixed_word_about_the_release_in_force(site):
    def status(party="bytedance"):
        answer = site.client(party).call("GET", "/v1/workloads/site/rollout")
        return answer.json()["status"] if answer.status == 200 else answer.status

    def report(word):
        return gateway.policy(rollout=word).status
    gateway = site.running(approve(site, next(VERSIONS), objects=[SERVICE]))
    assert status() == "no-deployer"
    for word in ("pending", "missing-image", "missing-secret", "refused", "rolling-out", "failed", "ready"):
        assert (report(word), status()) == (200, word)
    assert (report("ana"), report("ready failed"), status(), status("mailer")) == (400, 400, "ready", 403)
    assert "rollout      ready" in site.cli("workload", "list", profile="bytedance").stdout
    site.submit()
    waited = site.release("--wait", 1, check=False)
    assert waited.returncode == 1 and "not ready after 1 s" in waited.stderr
    assert (report("ready"), status()) == (200, "pending"), "that word is about the earlier release"
    site.cli("workload", "withdraw", "site", profile="treasury")
    assert status() == "no-release"
