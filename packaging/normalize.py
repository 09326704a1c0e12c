"""normalize.py FOLDER: removes the traces of the build's folder from the staged files of a package."""
import hashlib
import os
import pathlib
import re
import subprocess
import sys


def replace_build_id(path: pathlib.Path) -> None:
    """Derives the build ID from the stripped file.

    The linker derives it from the debug information too, which names the folder in which each object was first compiled.
    """
    notes = subprocess.run(["readelf", "--notes", path], check=True, capture_output=True, text=True, env=os.environ | {"LC_ALL": "C"}).stdout
    found = re.search(r"Build ID: ([0-9a-f]+)", notes)
    if not found:
        return
    old, content = bytes.fromhex(found[1]), path.read_bytes()
    if content.count(old) != 1:
        raise SystemExit(f"{path}: expected the build ID exactly once in the file")
    new = hashlib.shake_256(content.replace(old, bytes(len(old)))).digest(len(old))
    path.write_bytes(content.replace(old, new))


def main() -> None:
    for path in pathlib.Path(sys.argv[1]).rglob("*"):
        if path.is_symlink():
            continue
        if path.is_dir():
            path.chmod(0o755)  # A new folder inherits its parent's setgid bit and default ACL.
        elif path.read_bytes().startswith(b"\x7fELF"):
            replace_build_id(path)


if __name__ == "__main__":
    main()
