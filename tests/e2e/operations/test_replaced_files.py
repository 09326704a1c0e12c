"""A file that a command replaces keeps its owner, mode and ACL."""
import errno
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile

import pytest

from enrolling import turn_on_enrolment
from holdfast import BINARY, HANG_SECONDS, Holdfast, run

ACL = "system.posix_acl_access"
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root may give files away")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("replaced"))
    turn_on_enrolment(one)
    one.start()
    assert one.deposit(one.client("app-us"), "una").status == 201
    yield one
    one.stop()


def access(path):
    status = path.stat()
    return status.st_uid, status.st_gid, status.st_mode & 0o7777


def export(server, path):
    run("export", "una", "-o", path, "--dir", server.dir, "--as", "app-us", umask=0)
    assert "una" in path.read_text()


def acl_with_reader(user):
    """user::rw-, user:USER:r--, group::---, mask::r--, other::---, in the format of linux/posix_acl_xattr.h."""
    entries = [(0x01, 6, -1), (0x02, 4, user), (0x04, 0, -1), (0x10, 4, -1), (0x20, 0, -1)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)


@pytest.mark.parametrize("mode, umask", [(0o640, 0o077), (0o644, 0o077), (0o600, 0)])
def test_a_renewed_certificate_keeps_its_mode(server, mode, umask):
    certificate = server.dir / "clients/app-us.crt"
    certificate.chmod(mode)
    before = certificate.read_text()
    run("key", "renew", "--force", "--dir", server.dir, "--as", "app-us", umask=umask)
    assert certificate.read_text() != before and access(certificate)[2] == mode


@pytest.mark.parametrize("before, after", [(0o640, 0o640), (0o644, 0o600), (0o666, 0o600)])
def test_personal_data_does_not_inherit_a_public_mode(server, tmp_path, before, after):
    (tmp_path / "una.json").touch()
    (tmp_path / "una.json").chmod(before)
    export(server, tmp_path / "una.json")
    assert access(tmp_path / "una.json")[2] == after


def test_an_acl_is_kept_and_none_is_added(server, tmp_path):
    with_acl, without = tmp_path / "with.json", tmp_path / "without.json"
    for path in (with_acl, without):
        path.touch()
        path.chmod(0o640)
    try:
        os.setxattr(with_acl, ACL, acl_with_reader(os.geteuid()))
    except OSError as error:
        assert error.errno == errno.EOPNOTSUPP
        pytest.skip("this machine does not give: POSIX ACLs")
    os.setxattr(tmp_path, "system.posix_acl_default", acl_with_reader(os.geteuid()))
    for path in (with_acl, without):
        export(server, path)
    assert os.getxattr(with_acl, ACL) == acl_with_reader(os.geteuid())
    assert ACL not in os.listxattr(without) and access(without)[2] == 0o640


@needs_root
def test_root_leaves_each_file_with_its_own_owner(server, tmp_path):
    run("init", tmp_path / "hf")
    wanted = {tmp_path / "hf/tls/server.key": (61001, 61001, 0o400), tmp_path / "hf/tls/server.crt": (61002, 61003, 0o640),
              tmp_path / "una.json": (61002, 61003, 0o660)}
    for path, (user, group, mode) in wanted.items():
        path.touch()
        os.chown(path, user, group)
        path.chmod(mode)
    run("key", "certificate", "--server", "--dir", tmp_path / "hf")
    export(server, tmp_path / "una.json")
    assert {path: access(path) for path in wanted} == wanted

    tmp_path.chmod(0o1777)
    export(server, tmp_path / "una.json")
    assert access(tmp_path / "una.json") == (0, os.getegid(), 0o600), "anyone could have put that file there"


@needs_root
def test_a_user_who_cannot_keep_the_group_locks_nobody_out_and_lets_nobody_in(server):
    # Other users cannot enter pytest's own directories.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        home = pathlib.Path(name)
        for source in (BINARY, server.dir / "clients/app-us.crt", server.dir / "clients/app-us.key", server.dir / "tls/ca.crt"):
            shutil.copy(source, home)
        certificate, exported = home / "app-us.crt", home / "una.json"
        exported.touch()
        for path in (home, *home.iterdir()):
            os.chown(path, 61001, 61002)
        certificate.chmod(0o640)
        exported.chmod(0o640)

        def as_user(groups, *words):
            caller = ["--cert", "app-us.crt", "--key", "app-us.key", "--ca", "ca.crt", "--server", server.url]
            return subprocess.run([home / "holdfast", *words, *caller], cwd=home, user=61001, group=61001, extra_groups=groups,
                                  env={}, capture_output=True, text=True, timeout=HANG_SECONDS)

        before = certificate.read_text()
        assert "cli.file.owner" in as_user([], "key", "renew", "--force").stderr and certificate.read_text() == before
        assert as_user([61002], "key", "renew", "--force").returncode == 0 and access(certificate) == (61001, 61002, 0o640)
        assert as_user([], "export", "una", "-o", "una.json").returncode == 0 and access(exported) == (61001, 61001, 0o600)
