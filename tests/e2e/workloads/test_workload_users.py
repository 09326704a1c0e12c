"""Users, owners and capabilities inside a container."""
import json
import os
import subprocess

from holdfast import BINARY, run
from workload_rig import IDLE, Image, Site, needs_root, try_script, wait_until

pytestmark = needs_root
GROUPS = {"etc/group": b"root:x:0:\napp:x:4321:\nssl-cert:x:101:web,app\nother:x:102:application\n"}


def try_containers(folder, image, *containers):
    image.save(folder / "a.tar")
    described = {f"c{number}": {"image": "a.tar", **each, "command": ["sh", "-ec", each["command"]]} for number, each in enumerate(containers)}
    (folder / "a.yaml").write_text(json.dumps({"workload": "a", "version": 1, "containers": described}))
    return set(run("workload", "try", folder / "a.yaml", "--secrets", folder).stderr.splitlines())


def test_a_user_has_its_groups_and_no_capabilities(tmp_path):
    script = "id -G; grep -E '^Cap(Prm|Bnd)' /proc/self/status | xargs"
    output = try_containers(tmp_path, Image(GROUPS), *({"user": user, "command": script} for user in ("app", "1234", "app:102", "1000680000")))
    assert {"c0: 4321 101", "c1: 4321 101", "c2: 102", "c3: 0", f"c0: CapPrm: {0:016} CapBnd: {0:016}"} <= output, output


def test_every_user_can_write_to_the_paths_in_memory(tmp_path):
    image = Image({"run": None, "srv/kept": b"from the image\n", "var/cache/empty": None, "var/cache/full/file": b""} | GROUPS)
    script = "touch /run/a /tmp/a /dev/shm/a /srv/a /absent/a /var/cache/empty/a && ! touch /var/cache/full/a && cat /srv/kept"
    paths = {"tmpfs": ["/srv", "/absent"]}
    output = try_containers(tmp_path, image, {"user": "app", "command": script, **paths}, {"command": f"su app -c '{script}'", **paths})
    assert {"c0: from the image", "c1: from the image"} <= output, output


def test_an_entry_point_takes_over_an_existing_volume_and_changes_its_user(tmp_path):
    site = Site(tmp_path, {})
    folder = tmp_path / "state-one/workloads/site"
    for name in ("volumes/data/private", "secrets"):
        (folder / name).mkdir(parents=True, mode=0o700)
    (folder / "secrets/password").write_text("s3cret\n")
    (folder / "volumes/data/private/old").write_text("kept\n")
    os.chown(folder / "volumes/data/private", 999, 999)
    as_app = "cat /data/private/old /run/secrets/password; wc -c $HOLDFAST_KEY; touch /data/new; grep CapPrm /proc/self/status; " + IDLE[2]
    script = f"stat -c owner=%u /data/private; chown -R app /data; chmod 700 /data; exec su app -c 'set -e; {as_app}'"
    try:
        site.release(Image(GROUPS), settings="    volumes: {/data: data}\n    secrets: [password]\n"
                                             f"    command: {json.dumps(['sh', '-ec', script])}\n")
        instance = site.launch()
        wait_until(lambda: "web: up" in instance.logged(), instance.logged)
        assert all(f"web: {line}\n" in instance.logged() for line in ("owner=999", "kept", "s3cret", f"CapPrm:\t{0:016}")), instance.logged()
        assert os.stat(f"/proc/{instance.container()}").st_uid == 1879048192 + 1234
        assert (folder / "volumes/data/new").stat().st_uid == 1234, "the disk has the container's IDs"
    finally:
        site.close()


def test_without_id_mapped_mounts_a_container_has_no_capabilities(tmp_path):
    file, script = Image().save(tmp_path / "a.tar"), "grep CapBnd /proc/self/status"
    assert try_script(file, script)[1] != [f"CapBnd:\t{0:016}"]
    (tmp_path / "ramfs").mkdir()
    done = subprocess.run(["unshare", "--mount", "sh", "-ec", 'mount -t ramfs ramfs "$TMPDIR"; exec "$@"', "sh", BINARY, "workload", "try", file,
                           "--", "sh", "-c", script], env=os.environ | {"TMPDIR": str(tmp_path / "ramfs")}, capture_output=True, text=True)
    assert f"app: CapBnd:\t{0:016}\n" in done.stderr and "has no user namespace" in done.stderr, done.stderr
