"""The deployer and the gateway under faults. The tests share one cluster, and each starts from the same release."""
import contextlib
import json
import re
import shutil
import subprocess

import pytest

from deployment import OPERATOR, OVERSEER, TRUSTEE, stop_process
from holdfast import BINARY
from kube_cluster import GATEWAY_ADDRESS, OUTSIDE_ADDRESS, Network
from kube_demo import steady_requests
from kube_site import CLAIM, Site, broken_server, job, manifest, page, server


@pytest.fixture(scope="module")
def shared_site(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        yield Site(tmp_path_factory.mktemp("site"), cleanup)


@pytest.fixture
def site(shared_site):
    shared_site.reset()
    yield shared_site
    assert "GOOD" in shared_site.verify()


def test_a_refused_object_or_a_missing_image_or_secret_changes_nothing(site):
    def state():
        return site.objects("deployments,services,configmaps,secrets", "--all-namespaces", field="resourceVersion"), site.objects("pods"), page()
    before, added = state(), manifest("ConfigMap", "added", data={"a": "b"})
    site.deploy(added, server("new", spec={"minReadySeconds": -1}), ends="refused")
    assert state() == before and "minReadySeconds" in site.printed()
    site.deploy(added, server(image="late", env=[{"name": "PAGE", "valueFrom": {"secretKeyRef": {"name": "late", "key": "page"}}}]),
                ends="missing-image")
    assert state() == before
    shutil.copytree(site.folder / "late", site.folder / "state/workloads/site/inbox/late")
    site.wait_for_word("missing-secret")
    assert state() == before and "late/page" in site.printed()
    (site.folder / "secrets/late").mkdir(parents=True)
    (site.folder / "secrets/late/page").write_text("from the trustee")
    site.wait(lambda: page() == "from the trustee")
    site.wait(lambda: len(site.objects("pods")) == 1)
    command = [BINARY, *f"workload exec site deployment/web/main --state state --dir hf --as {TRUSTEE} -- sh -c".split(), "cat; echo $PAGE; exit 7"]
    done = subprocess.run(command, cwd=site.folder, input="page: ", capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stdout) == (7, "page: from the trustee\n") and "log entry" in done.stderr
    site.reset()
    assert set(site.objects("secrets")) == {"Secret/holdfast"}


def test_a_failed_rollout_says_so_and_keeps_serving_until_the_earlier_release_is_withdrawn(site):
    earlier, (old_pod,) = site.version, site.objects("pods")
    with steady_requests(8000, "/") as outcomes:
        site.deploy(broken_server(), ends="failed")
    assert outcomes and all(outcomes)
    new_pod, = set(site.objects("pods")) - {old_pod}
    site.wait(lambda: "private" in site.kubectl("logs", new_pod, check=False))
    assert "private" in site.run(f"workload logs site --pod {new_pod.removeprefix('Pod/')}")
    events, pods = site.run("workload logs site --lines 2").split("\n\n")
    assert len(events.splitlines()) == len(pods.splitlines()) == 3
    assert "private" not in site.run("workload list --json", OPERATOR) + site.printed()
    site.kubectl("delete", old_pod)
    site.wait(lambda: page() == "hello")
    site.run(f"workload withdraw site --release {earlier}")
    site.wait(lambda: set(site.objects("pods")) == {new_pod} and "not in an admitted release" in site.kubectl("events"))
    assert page() is None
    site.reset()
    assert "rollout: failed" not in site.printed().rpartition("starting site")[2]


def test_every_kind_is_applied_without_drift_and_pruned_except_claims(site):
    def store(**settings):
        return server(name="store", kind="StatefulSet", spec={"volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": CLAIM}]}, **settings)
    kinds = "pods,deployments,statefulsets,jobs,cronjobs,configmaps,serviceaccounts,pdb,hpa"
    before = site.objects(kinds)
    site.deploy(server(), store(command=["false"]), ends="rolling-out")
    site.wait(lambda: "Pod/store-0" in site.objects("pods"))  # Kubernetes itself would never replace this pod.
    site.deploy(server(), store(), job("once", "true"), manifest("ConfigMap", "settings", data={"a": "b"}), manifest("ServiceAccount", "own"),
                manifest("PersistentVolumeClaim", "uploads", spec=CLAIM),
                manifest("CronJob", "rare", spec={"schedule": "0 0 29 2 *", "jobTemplate": {"spec": job("rare", "true")["spec"]}}),
                manifest("PodDisruptionBudget", "web", spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}),
                manifest("HorizontalPodAutoscaler", "web",
                         spec={"maxReplicas": 1, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}))
    assert "the cluster matches the release in force" in site.doctor(0)
    claims = site.objects("pvc")
    site.reset()
    assert site.objects(kinds) == before and site.objects("pvc") == claims and len(claims) == 2


def test_a_job_runs_again_only_in_a_new_release_and_if_it_changed_or_failed(site):
    unchanged = server(), job("same", "true"), job("failing", "false")
    site.deploy(*unchanged, job("changed", "echo 1"), ends="failed")
    first = site.objects("jobs")
    site.kill_deployer()
    site.start_deployer()
    site.wait_for_word("failed")
    assert site.objects("jobs") == first and len(first) == 3
    site.deploy(*unchanged, job("changed", "echo 2"), ends="failed")
    assert {name for name, uid in site.objects("jobs").items() if uid != first[name]} == {"Job/changed", "Job/failing"}


def test_admission_refuses_even_an_administrator_what_no_release_has(site):
    template = json.loads(site.kubectl("get", "deployment/web", "--output=json"))["spec"]["template"]
    container, unlisted = template["spec"]["containers"][0], "images.holdfast.internal/canary:1"

    def create(labels=template["metadata"]["labels"], **spec):
        pod = manifest("Pod", "added", metadata={"name": "added", "labels": labels}, spec=template["spec"] | spec)
        return site.kubectl("create", "--dry-run=server", "--filename=-", text=json.dumps(pod), check=False)
    assert "pod/added created" in create()
    for member in ("containers", "initContainers"):
        assert "an image is not in" in create(**{member: [container | {"name": "other", "image": unlisted, "readinessProbe": None}]})
    assert "template is not in" in create(labels={})
    assert "must drop NET_RAW" in create(containers=[container | {"securityContext": {}}])
    assert "no credentials" in create(automountServiceAccountToken=True)
    assert "kind that is not allowed" in create(volumes=[{"name": "remote", "nfs": {"server": OUTSIDE_ADDRESS, "path": "/"}}])
    assert "PodSecurity" in create(hostNetwork=True)
    assert "debug containers" in site.kubectl("debug", *site.objects("pods"), "--profile=baseline", "--image", container["image"], check=False)


@pytest.mark.parametrize("is_deployer_down", [False, True])
def test_withdrawing_the_release_in_force_leaves_only_claims(site, is_deployer_down):
    site.deploy(server(), manifest("PersistentVolumeClaim", "uploads", spec=CLAIM))
    claims = site.objects("pvc")
    if is_deployer_down:
        site.kill_deployer()
    site.run("workload withdraw site", OVERSEER)
    if is_deployer_down:
        site.start_deployer()
    site.wait(site.gateway.poll)
    assert site.objects("pods,deployments,services,pvc") == claims and page() is None and site.word() == "no-release"


def test_an_earlier_release_that_was_withdrawn_meanwhile_ends_before_the_gateway_opens(site):
    earlier, (old_pod,) = site.version, site.objects("pods")
    site.deploy(broken_server(), ends="rolling-out")
    site.kill_deployer()
    site.run(f"workload withdraw site --release {earlier}")
    assert old_pod in site.objects("pods")
    site.start_deployer()
    site.wait(lambda: "the gateway is open" in site.printed())
    assert old_pod not in site.objects("pods") and page() is None


def test_killing_the_gateway_or_the_server_opens_no_path(site):
    pods = site.objects("pods")
    hosts = "mail.example", re.search(r"198\.1[89]\.\d+\.\d+", site.in_pod("nslookup -type=a mail.example."))[0], OUTSIDE_ADDRESS
    assert [site.reaches_mock(host) for host in hosts] == [True, True, False]
    site.kill_deployer()
    assert not site.reaches_mock(*hosts) and page() is None
    site.cluster.border.run("nft", "flush", "ruleset")
    assert not site.reaches_mock(*hosts)
    site.start_deployer()
    site.wait(lambda: page() == "hello" and site.reaches_mock(hosts[1]))
    site.server.kill()
    site.wait(lambda: "no contact with the server" in site.printed())
    assert not site.reaches_mock(*hosts) and page() is None
    site.start_server()
    site.wait(lambda: page() == "hello" and site.reaches_mock())
    assert site.objects("pods") == pods


@contextlib.contextmanager
def second_gateway(site, name):
    border = Network(site.cluster.folder / name, site.cleanup)
    site.cluster.connect(border, "192.0.2.2")
    second = site.start_gateway("--publish", "web=127.0.0.1:8001", second_border=border)
    try:
        site.wait(lambda: page(8001) == "hello")
        yield second, border
    finally:
        stop_process(second)
        site.cluster.node.ip(f"route replace default via {GATEWAY_ADDRESS}", f"link delete dev {name}")


def test_a_second_gateway_closes_while_a_withdrawn_release_remains(site):
    earlier, (old_pod,) = site.version, site.objects("pods")
    site.deploy(broken_server(), ends="rolling-out")
    with second_gateway(site, "border-3"):
        site.kill_deployer()
        site.run(f"workload withdraw site --release {earlier}")
        site.wait(lambda: page(8001) is None)
        assert old_pod in site.objects("pods")
        site.reset()
        site.wait(lambda: page(8001) == "hello")


def test_a_second_gateway_does_not_open_while_a_withdrawn_release_remains(site):
    earlier = site.version
    site.deploy(broken_server(), ends="rolling-out")
    with second_gateway(site, "border-4") as (second, border):
        stop_process(second)
        site.kill_deployer()
        site.run(f"workload withdraw site --release {earlier}")
        restarted = site.start_gateway("--publish", "web=127.0.0.1:8001", second_border=border)
        site.wait(lambda: "still runs a withdrawn release" in (site.folder / "site-2.log").read_text())
        assert page(8001) is None
        stop_process(restarted)


def test_a_second_gateway_follows_releases_and_takes_over(site):
    lookup = "nslookup -type=a mail.example."
    with second_gateway(site, "border-2"):
        resolved = site.in_pod(lookup)
        with steady_requests(8001, "/") as outcomes:
            site.deploy(server(), manifest("ConfigMap", "added"), published="renamed")
            assert set(site.objects("services")) == {"Service/renamed"} and page(8001) == "hello"
        assert outcomes and all(outcomes)
        site.kill_deployer()
        site.cluster.node.ip("route replace default via 192.0.2.2")
        site.wait(site.reaches_mock)
        assert site.in_pod(lookup) == resolved and page(8001) == "hello"
        site.order("suspend", "site-us")
        site.wait(lambda: page(8001) is None)
        assert not site.reaches_mock()
        site.order("resume", "site-us")


def test_doctor_finds_a_second_route(site):
    site.cluster.connect(site.cluster.outside, OUTSIDE_ADDRESS)
    try:
        found = site.doctor(1)
    finally:
        site.cluster.node.ip("link delete dev outside")
    exits = re.findall(r"(a pod on |)node 'node' reached the listener by (TCP|UDP)", found)
    assert len(set(exits)) == 4 and "this result is log entry" in found, found


def test_doctor_finds_drift_and_its_advice_removes_it(site):
    def set_admission(action):
        patch = json.dumps({"spec": {"validationActions": [action]}})
        site.kubectl("patch", "validatingadmissionpolicybinding/holdfast", "--type=merge", "--patch", patch)
    site.kubectl("create", "configmap", "stray")
    site.kubectl("set", "env", "deployment/web", "PAGE=edited")
    site.kubectl("delete", "service/web")
    set_admission("Warn")
    found = site.doctor(1)
    for expected in ("ConfigMap/stray is not in the release", "Deployment/web was changed", "Service/web is missing", "Binding/holdfast was changed"):
        assert expected in found
    site.kubectl("delete", "configmap/stray")
    set_admission("Deny")
    stop_process(site.gateway)
    site.start_deployer()
    site.wait_for_word("ready")
    assert "the cluster matches the release in force" in site.doctor(0)
    site.wait(lambda: page() == "hello")


def test_a_restored_admission_policy_follows_later_releases(site):
    template, pods = json.loads(site.kubectl("get", "deployment/web", "--output=json"))["spec"]["template"], site.objects("pods")
    old_pod = manifest("Pod", "old", metadata=template["metadata"] | {"name": "old"}, spec=template["spec"])
    site.kubectl("delete", "validatingadmissionpolicybinding/holdfast", "validatingadmissionpolicy/holdfast")
    assert "Binding/holdfast is missing" in site.doctor(1)
    stop_process(site.gateway)
    site.start_deployer()
    site.wait_for_word("ready")
    assert site.objects("pods") == pods
    site.deploy(server("restored"))
    assert "template is not in" in site.kubectl("create", "--dry-run=server", "--filename=-", text=json.dumps(old_pod), check=False)
    assert "does not enforce" not in site.printed()


def test_a_new_agreement_applies_to_running_pods(site):
    file, pods = site.folder / "agreement.yaml", site.objects("pods")
    agreed = file.read_text()
    file.write_text(agreed.replace("host: mail.example", "host: other.example"))  # `holdfast dev` adopts it.
    site.wait(lambda: not site.reaches_mock())
    assert page() == "hello" and site.word() == "ready"
    file.write_text(agreed)
    site.wait(site.reaches_mock)
    assert site.objects("pods") == pods


def test_after_a_restore_the_cluster_returns_to_the_release_in_the_log(site):
    data, snapshot = site.folder / "hf/data", site.folder / "snapshot"
    stop_process(site.server)
    shutil.copytree(data, snapshot)
    site.start_server()
    site.deploy(server("forgotten"), manifest("ConfigMap", "forgotten"))
    site.wait(lambda: page() == "forgotten")
    stop_process(site.server)
    shutil.rmtree(data)
    snapshot.rename(data)
    site.holdfast("store", "mark-restored")
    site.start_server()
    site.holdfast("store", "settle", "--as", TRUSTEE)
    site.wait(lambda: page() == "hello" and site.word() == "ready")
    assert "ConfigMap/forgotten" not in site.objects("configmaps")
