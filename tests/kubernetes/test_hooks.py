"""Helm's hooks, and the changes that server-side apply alone would refuse or undo. The first test needs the new cluster."""
import contextlib
import json

import pytest

from deployment import OVERSEER
from kube_site import CLAIM, Site, hook, job, manifest, page, server, with_uploads


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        yield Site(tmp_path_factory.mktemp("site"), cleanup)


def chart(version, migration="true"):
    def logs(name, source="settings", script="true"):
        out = with_uploads(job(name, f"{script} && echo {name}$VERSION >>/data/log"))
        out["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"configMapRef": {"name": source}}]
        out["spec"]["template"]["spec"]["securityContext"] = {"fsGroup": 1000}
        return out
    return (hook(manifest("PersistentVolumeClaim", "uploads", spec=CLAIM), "pre-install", -2, "hook-succeeded"),
            hook(manifest("ConfigMap", "early", data={"VERSION": version}, immutable=True), "pre-install,pre-upgrade", -1, "hook-succeeded"),
            hook(logs("migrate", "early", migration), "pre-install,pre-upgrade"), hook(logs("seed"), "post-install", policy="hook-succeeded"),
            manifest("ConfigMap", "settings", data={"VERSION": version}), logs("credit"), with_uploads(server(version)))


def restart(site, word):
    site.kill_deployer()
    site.start_deployer()
    site.wait_for_word(word)


def test_a_chart_is_installed_once_and_survives_a_failed_migration_and_a_withdrawal(site, monkeypatch):
    monkeypatch.setattr("workload_rig.HANG_SECONDS", 750)  # One wait covers the starts of several pods.

    def state():
        return site.objects("deployments,services,configmaps,secrets", field="resourceVersion"), page()
    site.deploy(*chart("1"))
    assert set(site.objects("jobs,pvc")) == {"Job/migrate", "Job/credit", "PersistentVolumeClaim/uploads"}
    site.wait(lambda: page() == "1")
    before = state()
    site.deploy(*chart("2", "false"), ends="failed")
    jobs = site.objects("jobs")
    assert state() == before
    restart(site, "failed")
    assert site.objects("jobs") == jobs
    site.deploy(*chart("3"))
    assert "the cluster matches the release in force" in site.doctor(0)
    site.run("workload withdraw site", OVERSEER)
    site.wait(site.gateway.poll)
    site.deploy(*chart("4"))
    log = site.in_pod("cat /data/log").split()
    assert [log[0], *sorted(log[1:3]), *log[3:]] == ["migrate1", "credit1", "seed1", "migrate3", "migrate4"]


def test_recreate_repeated_names_an_autoscaler_and_a_cron_run(site):
    def others(script):
        return (manifest("CronJob", "rare", spec={"schedule": "0 0 29 2 *", "jobTemplate": {"spec": job("rare", script)["spec"]}}),
                manifest("HorizontalPodAutoscaler", "web",
                         spec={"minReplicas": 2, "maxReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}))

    def web():
        return json.loads(site.kubectl("get", "deployment/web", "--output=json"))
    site.deploy(server(spec={"replicas": 1}), *others("until test -e /tmp/end; do sleep 1; done"))
    site.kubectl("create", "job", "run", "--from=cronjob/rare")
    site.wait(lambda: web()["spec"]["replicas"] == 2)
    run = site.wait(lambda: site.objects("pods", "--selector=job-name=run"))
    repeated = [{"name": name, "value": value} for name, value in (("PAGE", "a"), ("B", "$(PAGE)b"), ("PAGE", "$(PAGE)-$(B)-$$(PAGE)"))]
    site.deploy(server(spec={"replicas": 1, "strategy": {"type": "Recreate"}}, env=repeated), *others("true"))
    site.wait(lambda: page() == "a-ab-$(PAGE)")
    generation = web()["metadata"]["generation"]
    restart(site, "ready")
    assert web()["metadata"]["generation"] == generation and web()["spec"]["strategy"] == {"type": "Recreate"}
    assert site.objects("pods", "--selector=job-name=run") == run
    assert "the cluster matches the release in force" in site.doctor(0)
    site.kubectl("exec", "job/run", "--", "touch", "/tmp/end", check=False)
    site.wait(lambda: site.kubectl("get", "configmap/admission", "--namespace=holdfast-system", "--output=json").count("templates") == 1)
    site.deploy(server())
    assert web()["spec"]["strategy"]["type"] == "RollingUpdate"
