"""Claims are loaded, saved, handed over, deleted and restored. The one cluster is emptied, and then serves as the successor's."""
import contextlib
import gzip
import hashlib
import json
import os
import re
import shutil

import oci_image
from kube_cluster import KUBECTL, REGISTRY, WITH_OWN_VAR_LIB, Cluster, write_busybox_image
from kube_site import CLAIM, MOUNT, hook, job, manifest, server, service, with_uploads
from snapshot_rig import Machine, SnapshotTrustee, put
from workload_api import KUBERNETES
from workload_rig import descendants, program_of, wait_until

WEB = "trap 'echo last >>/data/log; exit' TERM; echo $KEY >/tmp/key; ln -s /data /tmp/data; httpd -p 8000 -h /tmp; sleep inf & wait"
DATABASE = "trap exit TERM; httpd -p 8000 -h /data; sleep inf & wait"
VOLUMES = {"data-db-0": {"container": "StatefulSet/db/main", "save": ["cat", "/data/rows"], "restore": ["sh", "-c", "cat >>/data/rows"],
                         "restore-when": ["test", "-e", "/tmp/accepts"], "ready": ["test", "-s", "/data/rows"]},
           "uploads": "files"}

OBJECTS = [service(), manifest("PersistentVolumeClaim", "uploads", spec=CLAIM), with_uploads(job("seed", "echo seeded >>/data/log")),
           hook(job("install", "true"), "post-install,post-upgrade"),
           with_uploads(server(command=["sh", "-c", WEB], envFrom=[{"secretRef": {"name": "web"}}])),
           server(name="db", kind="StatefulSet", command=["sh", "-c", DATABASE], volumeMounts=MOUNT,
                  spec={"serviceName": "db", "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": CLAIM}]})]
for owner in OBJECTS[2:]:
    owner["spec"]["template"]["spec"]["securityContext"] = {"fsGroup": 1000}


def empty(cluster):
    cluster.kubectl("delete", "configmaps,secrets,services", "--all")
    cluster.kubectl("delete", "configmaps,secrets", "--all", "--namespace=holdfast-system")
    cluster.kubectl("replace", "--force", "--filename", cluster.folder / "disks.yaml")
    registry = next(pid for pid in descendants(cluster.process.pid) if program_of(pid) == "docker-registry")
    shutil.rmtree(f"/proc/{registry}/root/var/lib/images/docker/registry/v2/repositories/site")


def test_a_successor_gets_the_claims_images_and_secrets_and_runs_no_finished_job(tmp_path, monkeypatch):
    monkeypatch.setattr("workload_rig.HANG_SECONDS", 750)  # One wait covers the starts of several pods.
    oci_image.write_layout(tmp_path / "tar", [oci_image.package_layer(["tar", "dash", "coreutils", "findutils", "diffutils"])], {})
    (tmp_path / "objects.yaml").write_text("".join(f"---\n{json.dumps(each)}\n" for each in OBJECTS))
    (tmp_path / "secrets/web").mkdir(parents=True)
    (tmp_path / "secrets/web/KEY").write_text("s3cret")
    with contextlib.ExitStack() as cleanup:
        cluster = Cluster(tmp_path, cleanup)
        cluster.node.run(*WITH_OWN_VAR_LIB, "skopeo", "--insecure-policy", "copy", "--preserve-digests", "--dest-tls-verify=false",
                         f"oci:{tmp_path}/tar:latest", f"docker://{REGISTRY}/tar:1")
        cleanup.callback(lambda: print(cluster.kubectl("events"), cluster.kubectl("get", "all,pvc,pv")))
        hand_over(cluster, cleanup.enter_context(SnapshotTrustee(tmp_path, KUBERNETES)))


def hand_over(cluster, old):
    def deployer(trustee, name, *options):
        return Machine(trustee, name, ("--network", cluster.border.path, "--kubeconfig", cluster.folder / "kubeconfig", "--kubectl", KUBECTL,
                                       "--registry", REGISTRY, *options), WITH_OWN_VAR_LIB)

    def in_database(script):
        return cluster.kubectl("exec", "statefulset/db", "--", "sh", "-ec", script)

    def running():
        return cluster.kubectl("get", "pods", "--selector=app", "--field-selector=status.phase=Running", "--output=name").split()

    image = write_busybox_image(old.folder / "app", "true")
    old.release(manifests=["objects.yaml"], images={"app": "app"}, volumes=VOLUMES)
    rows = b"rows" + os.urandom(5_000_000)
    (old.folder / "dump.gz").write_bytes(gzip.compress(rows))
    put(old.folder, {"uploads/photo": "existing"})
    one = deployer(old, "one", "--image", image, "--secrets", old.folder / "secrets",
                   "--load", f"data-db-0={old.folder}/dump.gz", "--load", f"uploads={old.folder}/uploads")
    one.says("loading volume 'uploads'").says("loading volume 'data-db-0'")
    assert wait_until(running, one.printed) == ["pod/db-0"] and one.page() is None
    in_database("touch /tmp/accepts")
    one.says("port 'web' is open again").says("rollout: ready")
    digest = in_database("md5sum /data/rows")
    assert digest.startswith(hashlib.md5(rows).hexdigest()) and one.page("/data/photo") == "existing"
    assert old.snapshot(), one.printed() + one.logged()
    # The cluster refuses to change a claim's template, so the first release is the one that is saved.
    changed = json.loads(json.dumps(OBJECTS))
    changed[-1]["spec"]["volumeClaimTemplates"][0]["metadata"]["labels"] = {"size": "large"}
    (old.folder / "changed.yaml").write_text("".join(f"---\n{json.dumps(each)}\n" for each in changed))
    old.release(manifests=["changed.yaml"], images={"app": "app"}, volumes=VOLUMES)
    assert one.says("rollout: refused") and old.snapshot() and old.snapshots()[0]["version"] == 1
    old.release(manifests=["objects.yaml"], images={"app": "app"}, volumes=VOLUMES)
    wait_until(lambda: one.says("a snapshot before the new release").printed().count("rollout: ready") == 2, one.printed)
    assert "goes ahead" not in one.printed()
    new = old.successor()
    new.sign()
    new.take_over()
    last = re.search(r"saved snapshot (\d+), the last", one.says(", the last").printed())[1]
    assert one.page() is None and running() == []
    new.start().take_over("--confirm")
    old.ask_for_deletion(last)
    assert one.says("deleted the volumes").process.wait(60) == 0 and cluster.kubectl("get", "pvc", "--output=name") == ""

    empty(cluster)
    deployer(new, "two").says("rolling-out").says("[restore-when").kill()
    two = deployer(new, "two").says("discarding").says("restoring snapshot").says("rolling-out")
    assert wait_until(running, two.printed) == ["pod/db-0"] and two.page() is None
    in_database("touch /tmp/accepts")
    two.says("port 'web' is open again").says("rollout: ready")
    assert (two.page("/key"), two.page("/data/log"), in_database("md5sum /data/rows")) == ("s3cret\n", "seeded\nlast\n", digest)
    assert cluster.kubectl("get", "jobs", "--output=name") == ""
