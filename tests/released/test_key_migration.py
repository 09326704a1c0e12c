"""The keys in an earlier release's store move into the key tree while it is served."""
import re

import pytest

import stored
from test_released import STORES, ceph, less, name_of, unpack  # noqa: F401


def bare_wrapped_keys(one):
    """A wrapped key begins with the id of its root key. In the key tree it is encrypted, so only key lockers show that id."""
    root_id = bytes.fromhex((one.dir / "keys/root.keys").read_text().splitlines()[-1].split()[0])
    wrapped = re.compile(re.escape(root_id) + b".{28}", re.DOTALL)
    return {found for path in (one.dir / "data/keys").glob("*.*") for found in wrapped.findall(path.read_bytes())}


@pytest.mark.parametrize("archive", [archive for archive in STORES if archive.name.endswith(("f29a0b8.tar.xz", "9bc4785.tar.xz"))], ids=name_of)
def test_the_keys_move_and_leave_nothing_behind(archive, request):
    one = unpack(archive, request)
    is_local = not stored.is_of_ceph(archive)
    assert not is_local or len(bare_wrapped_keys(one)) >= len(one.told["subjects"]) - 1
    stored.issue_certificates(one)
    log = one.folder / "server.log"
    one.start().wait_for(lambda: "keys.migrated" in log.read_text())
    # The store is old. A restart before its clock is confirmed can count as a step back, which ends open tickets.
    one.cli("clock", "confirm", "--yes", profile="oracle")
    one.stop()
    assert not is_local or len(bare_wrapped_keys(one)) == 1, "only the vault's own key is left"
    log.unlink()
    one.start()
    now, then = stored.answers(one, one.told), one.told["answers"]
    assert less(now, then) == then
    assert "keys.migrat" not in log.read_text()
