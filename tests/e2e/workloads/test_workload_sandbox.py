"""Images and the sandbox, through `holdfast workload try` and `submit`."""
import gzip
import json
import os
import shutil
import struct
import subprocess

import pytest

from holdfast import BINARY, run
from workload_rig import NOT_AGREED, Image, Mock, Site, both_networks, digest, needs_root, tar_of, try_script


@pytest.fixture(scope="module")
def image():
    return Image()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    one = Site(tmp_path_factory.mktemp("site"), {})
    yield one
    one.close()


def zstd(data):
    return subprocess.run(["zstd", "-q"], input=data, capture_output=True, check=True).stdout


@needs_root
def test_every_archive_format_gives_the_same_image(image, tmp_path):
    linked = image.docker_files()
    linked["blob"], linked["1/layer.tar"] = linked["1/layer.tar"], "../blob"
    archives = {"docker.tar": tar_of(image.docker_files()), "docker.tar.gz": gzip.compress(tar_of(linked), 1),
                "oci.tar": tar_of(image.oci_files()), "zstd.tar": tar_of(image.oci_files(zstd))}
    for name, content in archives.items():
        (tmp_path / name).write_bytes(content)
    shutil.unpack_archive(tmp_path / "oci.tar", tmp_path / "layout")
    unpadded = Image(more_layers=[tar_of({"note": b"abc"})[:515]])  # `umoci insert` writes such layers.
    assert try_script(unpadded.save(tmp_path / "inserted.tar"), "cat /note")[1] == ["abc"]
    for name in [*archives, "layout"]:
        result, output = try_script(tmp_path / name, "cat /www/index.html")
        assert (result["containers"][0]["image"], output) == (image.id, ["hello"]), name


def with_artifacts(image):
    """A layout whose index also lists what registries and build tools keep beside an image."""
    files = image.oci_files()

    def blob(media_type, document, **more):
        data = json.dumps(document).encode()
        files["blobs/sha256/" + digest(data)[7:]] = data
        return {"mediaType": media_type, "digest": digest(data), "size": len(data), **more}

    manifest, config = (f"application/vnd.oci.image.{kind}.v1+json" for kind in ("manifest", "config"))
    absent, foreign = {"digest": digest(b"absent")}, {"os": "linux", "architecture": "s390x"}
    others = [
        blob(manifest, {"config": blob("application/vnd.oci.empty.v1+json", {}), "layers": [blob("application/spdx+json", {})]}),
        blob(manifest, {"config": blob(config, {}), "layers": [blob("application/vnd.dev.cosign.simplesigning.v1+json", {})]}),
        blob(manifest, {"config": blob(config, json.loads(image.config) | foreign), "layers": [absent, absent]}, platform=foreign),
        {**absent, "mediaType": "application/xml"}, {**absent, "artifactType": "application/spdx+json"}, {**absent, "platform": foreign}]
    return files | {"index.json": json.dumps({"manifests": others + json.loads(files["index.json"])["manifests"]}).encode()}


@needs_root
def test_artifacts_and_skippable_frames_are_skipped(image, tmp_path):
    def with_skippable_frame(data):
        return struct.pack("<III", 0x184D2A5E, 4, 0) + zstd(data)
    for content in (tar_of(with_artifacts(image)), with_skippable_frame(tar_of(image.oci_files(with_skippable_frame)))):
        (tmp_path / "a.tar").write_bytes(content)
        result, output = try_script(tmp_path / "a.tar", "cat /www/index.html")
        assert (result["containers"][0]["image"], output) == (image.id, ["hello"])


@needs_root
def test_an_empty_entry_point_is_ignored_and_declared_volumes_are_not(tmp_path):
    file = Image(Entrypoint=[""], Cmd=["touch", "/data/new"], Volumes={"/data/": {}}).save(tmp_path / "a.tar")
    assert "list that path under 'volumes'" in run("workload", "try", file).stderr
    (tmp_path / "a.yaml").write_text("workload: a\nversion: 1\ncontainers:\n  a: {image: a.tar}\n")
    assert "keeps data in /data, which is read-only" in run("workload", "try", tmp_path / "a.yaml", check=False).stderr


@needs_root
def test_a_container_gets_its_images_stop_signal(tmp_path):
    numbers = {"SIGRTMIN+3": 37, "RTMIN": 34, "SIGRTMAX-1": 63, "64": 64, "sigquit": 3, "SIGWINCH": 28, "SIGIO": 29, "": 15}
    text = "workload: a\nversion: 1\ncontainers:\n"
    for name, number in numbers.items():
        script = f"trap 'echo stopped; exit' {number}; echo ready; sleep 3600 & wait"
        Image(StopSignal=name, Cmd=["sh", "-c", script]).save(tmp_path / f"{number}.tar")
        text += f"  c{number}: {{image: {number}.tar}}\n"
    (tmp_path / "a.yaml").write_text(text)
    with subprocess.Popen([BINARY, "workload", "try", tmp_path / "a.yaml", "--seconds", "120"], stderr=subprocess.PIPE, text=True) as trial:
        ready = (line for line in trial.stderr if line.endswith(": ready\n"))
        for _ in numbers:
            next(ready)
        trial.terminate()
        assert set(trial.stderr) == {f"c{number}: stopped\n" for number in numbers.values()}


def test_an_unknown_stop_signal_is_refused(site, tmp_path):
    for name in ("SIGTREM", "SIGRTMIN+31", "0", "65"):
        done = site.submit(Image(StopSignal=name).save(tmp_path / "a.tar"), check=False)
        assert done.returncode == 2 and "[workload.image.signal]" in done.stderr and f"'{name}'" in done.stderr


def test_a_bad_image_is_named_and_not_submitted(site, image, tmp_path):
    files, outside = image.docker_files(), tmp_path / "outside"
    outside.write_bytes(files["1/layer.tar"])
    config = image.id[7:] + ".json"
    whole = tar_of(files)
    for content, code, cause in (
            (tar_of({**files, "1/layer.tar": tar_of({"other": b""})}), "damaged", "layer 2 does not match its digest"),
            (tar_of({**files, config: files[config] + b" "}), "damaged", "does not match its digest"),
            (tar_of({**files, "1/layer.tar": str(outside)}), "damaged", "not a file of the archive"),
            (whole[:len(whole) // 2], "damaged", "not a complete tar file"),
            (gzip.compress(whole, 1)[:-100], "damaged", "incomplete"),
            (b"FROM debian\n", "damaged", "not a complete tar file"),
            (image.layers[1], "format", "docker export")):
        (tmp_path / "bad.tar").write_bytes(content)
        done = site.submit(tmp_path / "bad.tar", check=False)
        assert done.returncode == 2 and f"[workload.image.{code}]" in done.stderr and cause in done.stderr, done.stderr
        assert code != "damaged" or "save it or copy it again" in done.stderr
    good = image.save(tmp_path / "good.tar")
    wrong = site.submit(good, settings=f"    digest: sha256:{'0' * 64}\n", check=False)
    assert "[workload.image.digest]" in wrong.stderr and image.id in wrong.stderr
    assert "docker save" in site.submit("nginx:latest", check=False).stderr
    assert "module.submitted" not in [entry["kind"] for entry in site.entries()]


def test_a_mistake_in_the_workload_file_is_named(site, image, tmp_path):
    good = image.save(tmp_path / "good.tar")
    for settings, cause in (("    comand: [a]\n", "did you mean 'command'"), ("    command: a b\n", "a list of words"),
                            ("    memory: 512M\n", "512MiB"), ("    volumes: {/data: /srv}\n", "folder of the host"),
                            ("    volumes: {data: /data}\n", "comes first"), ("    ports: [80]\n", "in the agreement"),
                            ("    environment:\n      A:\n", "'A' has no value"),
                            ("    restart: never\n", "'always', 'on-failure' or 'no'"), ("    files: {/a: absent}\n", "No such file"),
                            ("    depends-on: [web]\n", "cycle"), ("    stop-grace-period: 5\n", "1m30s"),
                            ("    tmpfs: [/proc/sys]\n", "outside /proc"), ("    secrets: [../key]\n", "file names")):
        done = site.submit(good, settings=settings, check=False)
        assert done.returncode == 2 and cause in done.stderr, done.stderr


@needs_root
def test_a_workload_file_saved_on_windows_is_read_and_a_variable_is_not_substituted_silently(image, tmp_path):
    image.save(tmp_path / "a.tar")
    text = "workload: a\nversion: 1\ncontainers:\n  a:\n    image: a.tar\n    command: [env]\n    environment:\n      A: ${B}"
    (tmp_path / "workload.yaml").write_text(text, encoding="utf-8-sig", newline="\r\n")
    done = run("workload", "try", tmp_path / "workload.yaml")
    assert "a: A=${B}\n" in done.stderr and "without substitution" in done.stderr


@needs_root
def test_an_oversized_foreign_or_unstartable_image_starts_nothing(tmp_path):
    (tmp_path / "bomb.tar").write_bytes(tar_of(Image({"zeros": bytes(30 << 20)}).oci_files()))
    done = run("workload", "try", tmp_path / "bomb.tar", "--image-limit", "10MiB", check=False)
    assert done.returncode == 2 and "[workload.image.large]" in done.stderr and "starting" not in done.stderr
    with open(tmp_path / "lastlog", "wb") as sparse:
        sparse.truncate(1 << 30)
    layer = subprocess.run(["tar", "-cS", "-C", tmp_path, "lastlog"], capture_output=True, check=True).stdout
    done = run("workload", "try", Image(more_layers=[layer]).save(tmp_path / "sparse.tar"), "--image-limit", "10MiB", check=False)
    assert done.returncode == 2 and "[workload.image.large]" in done.stderr
    done = run("workload", "try", Image().save(tmp_path / "good.tar"), "--", "no-such-program", check=False)
    assert done.returncode == 2 and "[workload.container]" in done.stderr and "no-such-program" in done.stderr
    done = run("workload", "try", Image(architecture="s390x").save(tmp_path / "other.tar"), check=False)
    assert done.returncode == 2 and "--platform" in done.stderr


def test_missing_privileges_are_named(image, tmp_path):
    drop = ["setpriv", "--bounding-set", "-sys_admin"] if os.geteuid() == 0 else []
    done = subprocess.run([*drop, BINARY, "workload", "try", image.save(tmp_path / "a.tar")], capture_output=True, text=True)
    assert done.returncode == 4 and "[workload.privileges]" in done.stderr and "sudo" in done.stderr


@needs_root
@both_networks
def test_a_container_is_confined(image, tmp_path, network):
    _, output = try_script(image.save(tmp_path / "a.tar"), """
        grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' /proc/self/status; ls /sys/class/net | xargs; echo pid $$
        touch /bin/new || echo no write; touch /tmp/new /run/new && echo scratch; unshare -U true || echo no namespace
        mount -t tmpfs a /tmp || echo no mount; echo 1 >/proc/sys/net/ipv4/ip_forward || echo no sysctl
        mknod /tmp/null c 1 3 || echo no device; hostname other || echo no name; xargs </proc/self/uid_map
        ip link set lo down || echo no admin; ls /proc/self/fd | wc -l
        ulimit -n 99; ulimit -n; grep core /proc/self/limits | xargs; ulimit -c 0 && grep core /proc/self/limits | xargs""", network)
    assert output[4:6] == [{"shared": "lo", "bridge": "eth0 lo"}[network], "pid 1"], "sysfs shows only the sandbox's interfaces"
    assert output[-3] == "99" and output[-2] == output[-1], "limits can be lowered, except the one on core dumps"
    assert {"CapEff:\t00000000000001eb", "CapBnd:\t00000000000001eb", "NoNewPrivs:\t1", "Seccomp:\t2",
            "0 1879048192 2147483648", "no device", "no name",
            "no write", "scratch", "no namespace", "no mount", "no sysctl", "no admin", "4"} <= set(output), output


@needs_root
def test_try_lists_what_the_image_wanted_to_reach(image, tmp_path):
    mock = Mock(NOT_AGREED)
    script = (f"wget -q http://telemetry.example:8080/; echo x | nc -w 5 {mock.address} {mock.port};"
              f"nslookup -type=txt secret.example {mock.address}; exit 3")
    result, _ = try_script(image.save(tmp_path / "a.tar"), script)
    assert {each["attempt"] for each in result["blocked"]} >= {
        "dns telemetry.example", "tcp telemetry.example:8080", f"tcp {mock.address}:{mock.port}", "dns secret.example"}
    assert result["containers"][0]["exit_code"] == 3 and mock.connections == 0
    text = run("workload", "try", tmp_path / "a.tar", "--", "sh", "-c", script, check=False)
    assert text.returncode == 1 and 'host: "telemetry.example", port: 8080' in text.stdout and "\ndns: answer-all" in text.stdout


@needs_root
def test_containers_share_loopback_and_keep_their_own_limits_users_and_secrets(image, tmp_path):
    image.save(tmp_path / "a.tar")
    (tmp_path / "password").write_text("s3cret\n")
    (tmp_path / "workload.yaml").write_text("""
workload: pair
version: 1
containers:
  db:
    image: a.tar
    command: [sh, -c, "ls /run/secrets | wc -l; nc -l -p 80 -e echo stored"]
  web:
    image: a.tar
    user: app
    workdir: /www
    environment: {GREETING: "hello there"}
    volumes: {/www: pages}
    secrets: [password]
    command: [sh, -c, "id; echo $GREETING; cat /run/secrets/password index.html; touch new && until nc db 80; do :; done"]
  hungry:
    image: a.tar
    memory: 16MiB
    processes: 20
    command: [sh, -c, "(for i in $(seq 40); do sleep 1 & done) 2>&1 | tail -1; wait;
                        dd if=/dev/zero of=/dev/null bs=64M count=1; echo dd $?"]
""")
    done = run("workload", "try", tmp_path / "workload.yaml", "--secrets", tmp_path, "--seconds", 60, umask=0o077)
    assert {"db: 0", "web: uid=1234(app) gid=4321", "web: hello there", "web: s3cret", "web: hello", "web: stored",
            "hungry: dd 137"} <= set(done.stderr.splitlines()), done.stderr
    assert "can't fork" in done.stderr and "did not try to reach anything outside" in done.stdout
    missing = run("workload", "try", tmp_path / "workload.yaml", "--secrets", tmp_path / "none", check=False)
    assert "[workload.secret.missing]" in missing.stderr and "db:" not in missing.stderr
