"""The Debian package: what it holds, that its parts load, and that it installs, serves and goes again."""
import email.utils
import functools
import hashlib
import io
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tarfile
import time

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = pathlib.Path(os.environ.get("HOLDFAST_BINARY", ROOT / "build/release/bin/holdfast"))
BUILD = BINARY.parents[1]
WORK = pathlib.Path("/var/lib/holdfast")
HANG_SECONDS = 300


def sh(*command, check=True, timeout=HANG_SECONDS, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=timeout, **options)
    if check and done.returncode != 0:
        raise AssertionError(f"{command}: exit {done.returncode}\n{done.stdout}{done.stderr}")
    return done


@functools.cache
def made_package(folder):
    """The .deb that somebody gets who has the repository's address alone; the compiler's cache makes it quick."""
    clone = folder / "clone"
    sh("git", "clone", "-q", f"file://{ROOT}", clone)
    sh("make", "-C", clone, "deb", timeout=10 * HANG_SECONDS)  # It compiles all that the cache lacks.
    (found,) = (clone / "build/release").glob("holdfast_*.deb")
    return found


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    """It is made once for all files of this folder, unless DEB names one."""
    if os.environ.get("DEB"):
        return pathlib.Path(os.environ["DEB"]).resolve()
    return made_package(tmp_path_factory.getbasetemp())


@pytest.fixture(scope="module")
def tree(package, tmp_path_factory):
    folder = tmp_path_factory.mktemp("tree")
    sh("dpkg-deb", "-x", package, folder)
    return folder


def commands():
    """Every command's path, from the completion of bash: "key", "key new" …"""
    script = sh(BINARY, "completion", "bash").stdout
    return [path for path in re.findall(r'^    "([^"]*)"\) words', script, re.M) if path]


def test_control_names_what_the_program_needs(package, tree):
    depends = sh("dpkg-deb", "-f", package, "Depends").stdout
    for library in ("libc6", "libssl3", "librocksdb", "libsodium", "libgfshare", "libboost-json", "adduser", "procps", "ca-certificates", "tzdata"):
        assert library in depends, depends
    assert not re.search(r"-dev\b|gtest|benchmark", depends), depends
    for program in ("usr/bin/holdfast", "usr/libexec/holdfast/holdfast-sealed-worker"):
        linked = re.findall(r"=> (\S+)", sh("ldd", tree / program).stdout)
        own = {pathlib.Path(path).resolve() for path in linked if not path.startswith(("/lib", "/usr/lib"))}
        assert {path.parent for path in own} == {tree / "usr/lib/holdfast"} and "libstdc++.so.6" in {path.name for path in own}
    version = sh(BINARY, "--version").stdout.split()[1]
    assert sh("dpkg-deb", "-f", package, "Version").stdout.strip() == version


def test_what_workloads_need_is_only_suggested(package):
    suggested = sh("dpkg-deb", "-f", package, "Suggests").stdout.strip().split(", ")
    assert suggested == ["runc", "umoci", "nftables", "iproute2", "tini", "nginx", "skopeo"]
    required = sh("dpkg-deb", "-f", package, "Depends", "Recommends").stdout
    assert not set(suggested) & set(re.findall(r"[\w.+-]+", required)), required


def files_below(folder):
    return {str(path.relative_to(folder)) for path in pathlib.Path(folder).rglob("*") if not path.is_dir()}


@pytest.fixture(scope="module")
def rados_package(package):
    (found,) = package.parent.glob("holdfast-rados_*.deb")
    return found


def test_what_needs_ceph_is_a_package_of_its_own(package, rados_package, tree):
    assert "librados2" in sh("dpkg-deb", "-f", rados_package, "Depends").stdout
    assert "librados2" not in sh("dpkg-deb", "-f", package, "Depends").stdout
    assert not [name for name in files_below(tree) if "rados" in name and not name.endswith("/README.md")]


@pytest.fixture(scope="module")
def packaged(tree, rados_package, tmp_path_factory):
    """The files of both packages."""
    folder = tmp_path_factory.mktemp("rados")
    sh("dpkg-deb", "-x", rados_package, folder)
    return files_below(tree) | files_below(folder)


def test_lintian_finds_no_error(package, rados_package):
    if not shutil.which("lintian"):
        pytest.skip("lintian is not installed")
    # These two checks take half of the time. The manual pages have a test of their own below.
    sh("lintian", "--fail-on", "error", "--dont-check-part", "binaries/spelling,documentation/manual", package, rados_package)


def test_the_programs_are_hardened(tree, rados_package, tmp_path):
    sh("dpkg-deb", "-x", rados_package, tmp_path)
    programs = [tree / "usr/bin/holdfast", tree / "usr/libexec/holdfast/holdfast-sealed-worker"]
    for path in [*programs, tmp_path / "usr/lib/holdfast/libholdfast-rados.so"]:
        elf = sh("readelf", "--wide", "--program-headers", "--dynamic", "--dyn-syms", path).stdout
        assert path not in programs or re.search(r"\(FLAGS_1\).* PIE", elf), path
        assert "GNU_RELRO" in elf and "BIND_NOW" in elf and re.search(r"GNU_STACK.* RW ", elf), path
        assert "__stack_chk_fail" in elf, path
        # A call is fortified only if the compiler knows the buffer's size and cannot prove the call safe. The others may have none.
        assert path != programs[0] or re.search(r"\b__\w+_chk@", elf), path


def test_the_packages_have_no_trace_of_the_build(package, rados_package):
    """`make test-reproducible` compares whole builds. This finds the usual causes of a difference in one."""
    date = email.utils.parsedate_to_datetime((ROOT / "packaging/debian/changelog.in").read_text().split("  ")[-1]).timestamp()
    assert date <= time.time(), "a new store refuses to start if the clock is behind the program's date"
    for each in (package, rados_package):
        with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(["dpkg-deb", "--fsys-tarfile", each]))) as files:
            for member in files:
                assert member.mtime == date, member.name
                assert not member.isfile() or bytes(package.parents[2]) not in files.extractfile(member).read(), member.name


def test_the_buildinfo_records_hashes_and_tool_versions(package, rados_package, tree):
    recorded = package.with_suffix(".buildinfo").read_text()
    for each in (package, rados_package):
        assert f" {hashlib.sha256(each.read_bytes()).hexdigest()} {each.stat().st_size} {each.name}\n" in recorded
    assert f"Holdfast-Program-Sha256: {hashlib.sha256((tree / 'usr/bin/holdfast').read_bytes()).hexdigest()}\n" in recorded
    assert f"Holdfast-Commit: {sh('git', 'rev-parse', 'HEAD', cwd=package.parent).stdout}" in recorded
    assert re.search(rf"^Holdfast-Compiler: .* {sh('g++', '-dumpfullversion').stdout}", recorded, re.M)
    assert f"Holdfast-CMake: {sh('cmake', '--version').stdout.splitlines()[0]}\n" in recorded
    for name in ("libc6-dev", "lld", "binutils", "librocksdb-dev"):
        assert f" {name} (= {sh('dpkg-query', '-W', '-f=${Version}', name).stdout})" in recorded


def test_cmake_installs_the_same_files_as_the_packages(packaged, tmp_path):
    sh("cmake", "--install", BUILD, "--prefix", "/usr", env={**os.environ, "DESTDIR": str(tmp_path)})
    assert files_below(tmp_path) == packaged


def test_under_another_prefix_all_lies_below_it_and_names_it(packaged, tmp_path):
    before = pathlib.Path("/etc/default/holdfast").exists()
    sh("cmake", "--install", BUILD, "--prefix", tmp_path)
    assert files_below(tmp_path) == {name.removeprefix("usr/") for name in packaged}
    unit = (tmp_path / "lib/systemd/system/holdfast.service").read_text()
    assert f"ExecStart={tmp_path}/bin/holdfast serve" in unit and f"EnvironmentFile=-{tmp_path}/etc/default/holdfast" in unit
    unit = (tmp_path / "lib/systemd/system/holdfast-workload@.service").read_text()
    assert f"ExecStart={tmp_path}/bin/holdfast workload run" in unit and f"EnvironmentFile={tmp_path}/etc/holdfast/workloads/%i.conf" in unit
    assert pathlib.Path("/etc/default/holdfast").exists() == before


def test_the_manual_comes_with_it(tree):
    manual = tree / "usr/share/doc/holdfast"
    assert files_below(ROOT / "docs") == files_below(manual / "docs")
    assert (manual / "README.md").exists()
    linked = {link for page in (manual / "docs").rglob("*.md") for link in re.findall(r"\]\((?:\.\./)+(src/[\w/]*README\.md)", page.read_text())}
    assert linked and linked <= files_below(manual)


def test_files_are_roots_and_nobody_else_may_write_them(package):
    for line in sh("dpkg-deb", "-c", package).stdout.splitlines():
        mode, owner, *_, name = line.split()
        assert owner == "root/root" and mode[5] != "w" and mode[8] != "w" and "s" not in mode[1:], line
    # No keys, and no path of the machine that built it.
    names = sh("dpkg-deb", "-c", package).stdout
    assert not re.search(r"\.key\b|\.pem\b", names)


def test_every_command_has_a_page_that_formats_without_a_warning(tree):
    pages = tree / "usr/share/man/man1"
    names = {path.name for path in pages.iterdir()}
    assert names == {"holdfast.1.gz"} | {f"holdfast-{path.replace(' ', '-')}.1.gz" for path in commands()}
    if not shutil.which("groff"):
        pytest.skip("the pages are there; groff, which formats them, is not installed")
    for path in sorted(pages.iterdir()):
        source = sh("gzip", "-dc", path).stdout
        shown = sh("groff", "-man", "-Tutf8", "-Kutf8", "-ww", "-z", input=source)
        assert shown.stderr == "", f"{path.name}: {shown.stderr}"


def offered(shell, script, line):
    """What a shell offers behind `line`."""
    if shell == "bash":
        words = line.split(" ")
        program = (f'source "{script}"; COMP_WORDS=({" ".join(word or repr("") for word in words)}); '
                   f'COMP_CWORD={len(words) - 1}; _holdfast; printf "%s\\n" "${{COMPREPLY[@]}}"')
        return set(sh("bash", "--norc", "-c", program).stdout.split())
    if shell == "fish":
        out = sh("fish", "--no-config", "-c", f'source "{script}"; complete -C "{line}"').stdout
        return {row.split("\t")[0] for row in out.splitlines()}
    # zsh completes only on a terminal: the two functions that would show the choices print them instead.
    program = f"""
      autoload -Uz compinit && compinit -D -u
      source "{script}"; [[ ${{_comps[holdfast]}} == _holdfast ]] || exit 9
      _describe() {{ local list=${{@[-1]}}; print -l -- ${{(P)list}} }}
      _files() {{ print FILES }}
      words=({" ".join(word or repr("") for word in line.split(" "))}); CURRENT=$#words
      _holdfast
    """
    return {row.split(":")[0] for row in sh("zsh", "-f", "-c", program).stdout.splitlines()}


@pytest.mark.parametrize("shell, path", [
    ("bash", "usr/share/bash-completion/completions/holdfast"),
    ("zsh", "usr/share/zsh/vendor-completions/_holdfast"),
    ("fish", "usr/share/fish/vendor_completions.d/holdfast.fish"),
])
def test_completion_loads_and_completes(tree, shell, path):
    if not shutil.which(shell):
        pytest.skip(f"{shell} is not installed")
    script = tree / path
    sh(shell, "-n", script)
    assert {"serve", "key", "verify"} <= offered(shell, script, "holdfast ")
    assert {"new", "show", "certificate"} <= offered(shell, script, "holdfast key ")
    assert {"--party", "--server"} <= offered(shell, script, "holdfast key certificate --")


def test_the_unit_is_valid_and_confined(tree, tmp_path):
    if not shutil.which("systemd-analyze"):
        pytest.skip("systemd-analyze is not installed")
    unit = tree / "usr/lib/systemd/system/holdfast.service"
    here = tmp_path / "holdfast.service"  # verify wants the program that it starts
    here.write_text(unit.read_text().replace("/usr/bin/holdfast", str(BINARY)))
    told = sh("systemd-analyze", "verify", "--man=no", here, check=False)
    assert "holdfast.service" not in told.stderr, told.stderr
    # 2.5 of 10: the namespaces and mounts that the jail of sealed modules makes itself of are 1.2, the question to the
    # kernel about its clock is 0.2, and starting without a user namespace is 0.2.
    judged = sh("systemd-analyze", "security", "--offline=true", "--threshold=25", "--no-pager", unit, check=False)
    assert judged.returncode == 0, judged.stdout + judged.stderr


def test_no_advice_installs_runc_by_name(tree):
    """Debian's runc would remove Docker's own packages, which provide one. `apt satisfy` keeps them."""
    pages = [each for each in (tree / "usr/share/doc/holdfast").rglob("*") if each.suffix in (".md", ".conf")]
    assert any("apt satisfy runc" in each.read_text() for each in pages)
    assert [each.name for each in pages if re.search(r"apt(-get)? install [\w -]*\brunc\b", each.read_text())] == []


def test_the_workload_unit_is_valid_and_has_an_example(tree, tmp_path):
    assert {"usr/lib/systemd/system/holdfast-workload@.service", "usr/share/doc/holdfast/examples/workload.conf"} <= files_below(tree)
    example = (tree / "usr/share/doc/holdfast/examples/workload.conf").read_text()
    options = set(re.findall(r"--[a-z-]+", example[example.index("#OPTIONS="):]))
    assert options and options <= set(re.findall(r"--[a-z-]+", sh(BINARY, "workload", "run", "--help").stdout))
    if not shutil.which("systemd-analyze"):
        pytest.skip("systemd-analyze is not installed")
    here = tmp_path / "holdfast-workload@site.service"
    here.write_text((tree / "usr/lib/systemd/system/holdfast-workload@.service").read_text().replace("/usr/bin/holdfast", str(BINARY)))
    told = sh("systemd-analyze", "verify", "--man=no", here, check=False)
    assert "holdfast-workload" not in told.stderr, told.stderr


def test_the_example_configuration_is_one(tree, tmp_path):
    """Every key of it is known; what doctor misses are the files that it names."""
    shutil.copy(tree / "usr/share/doc/holdfast/examples/holdfast.yaml", tmp_path)
    checks = json.loads(sh(BINARY, "doctor", "--dir", tmp_path, "--json", check=False).stdout)["checks"]
    assert checks[0] == {"check": "configuration", "grade": "ok", "found": f"{tmp_path}/holdfast.yaml"}


def why_not_installed():
    """This machine is changed by installing: only where that is what the machine is for."""
    if os.geteuid() != 0:
        return "not root"
    if not (os.environ.get("CI") or os.environ.get("HOLDFAST_INSTALL_TEST")):
        return "set HOLDFAST_INSTALL_TEST=1 to have the package installed and removed on this machine"
    if pathlib.Path("/run/systemd/system").exists():
        return "systemd runs here, so this is no container for tests"
    if WORK.exists() or sh("dpkg-query", "-W", "holdfast", check=False).returncode == 0:
        return "Holdfast is installed here already"
    return None


def as_holdfast(*command, **options):
    return sh("runuser", "-u", "holdfast", "--", "holdfast", *command, cwd="/", **options)


def adopt_and_verify(ready):
    """An agreement of three parties is adopted, and the log checked from outside."""
    text = (ROOT / "examples/shortvideo/agreement.yaml.in").read_text()
    text = text.replace("@log.vkey@", (WORK / "keys/log.vkey").read_text().strip())
    parties = {name: as_holdfast("key", "new", name, "-o", WORK / f"{name}.key").stdout.strip()
               for name in ("bytedance", "oracle", "treasury")}
    for name, key in parties.items():
        text = text.replace(f"@{name}.vkey@", key)
    (WORK / "agreement.yaml").write_text(text)
    source = WORK / "agreement.yaml"
    for name in parties:
        as_holdfast("agreement", "sign", source, "--key", WORK / f"{name}.key", "-o", WORK / "agreement.signed")
        source = WORK / "agreement.signed"
    as_holdfast("agreement", "adopt", source, "--dir", WORK, "--as", "oracle")
    sh("holdfast", "verify", ready["evidence_url"], *[word for key in parties.values() for word in ("--party", key)])


def serve_briefly():
    as_holdfast("init", WORK, "--trustee", "oracle", "--listen", "127.0.0.1:0", "--evidence-listen", "127.0.0.1:0")
    serving = subprocess.Popen(["runuser", "-u", "holdfast", "--", "holdfast", "serve", "--dir", str(WORK)], cwd="/")
    try:
        ready = WORK / "ready.json"
        end = time.monotonic() + HANG_SECONDS
        while not ready.exists():
            assert serving.poll() is None and time.monotonic() < end, "the installed server did not start"
            time.sleep(0.02)
        told = json.loads(ready.read_text())
        adopt_and_verify(told)
        # Root renews what the server's user must read.
        sh("holdfast", "key", "certificate", "--server", "--dir", WORK)
        assert sh("stat", "-c", "%U %a", WORK / "tls/server.key").stdout.strip() == "holdfast 600"
        checks = json.loads(as_holdfast("doctor", "--dir", WORK, "--json", check=False).stdout)["checks"]
        assert {"check": "server", "grade": "ok", "found": told["url"]} in checks
        os.kill(told["pid"], signal.SIGTERM)
        assert serving.wait(timeout=HANG_SECONDS) == 0
    finally:
        if serving.poll() is None:
            serving.kill()


def test_it_installs_serves_and_goes_again(package):
    reason = why_not_installed()
    if reason:
        pytest.skip(reason)
    try:
        told = sh("dpkg", "-i", package)
        assert "runuser -u holdfast -- holdfast init" in told.stdout
        assert sh("stat", "-c", "%U %a", WORK).stdout.strip() == "holdfast 700"
        assert pathlib.Path("/usr/lib/systemd/system/holdfast.service").exists()
        serve_briefly()
        pathlib.Path("/etc/default/holdfast").write_text("HOLDFAST_DIR=/srv/elsewhere\n")
        sh("dpkg", "-i", "--force-confold", package)  # an upgrade
        assert "elsewhere" in pathlib.Path("/etc/default/holdfast").read_text(), "what was configured stays"
        sh("dpkg", "-r", "holdfast")
        assert not pathlib.Path("/usr/bin/holdfast").exists() and (WORK / "keys/root.keys").exists()
        assert pathlib.Path("/etc/default/holdfast").exists()
        purged = sh("dpkg", "-P", "holdfast")
        assert not pathlib.Path("/etc/default/holdfast").exists()
        assert "/var/lib/holdfast" in purged.stderr and (WORK / "keys/root.keys").exists(), "custody is never purged"
    finally:
        sh("dpkg", "-P", "holdfast", check=False)
        shutil.rmtree(WORK, ignore_errors=True)
        sh("deluser", "--system", "holdfast", check=False)
