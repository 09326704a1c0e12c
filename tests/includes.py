"""Arrows between rooms point down only, header-only use included: what a room includes, its CMake line declares."""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
SOURCE = ROOT / "src"
# Third-party headers that one room alone may see, and the files that may.
ONLY_IN = {"rocksdb/": "storage/rocksdb/", "rados/": "storage/rados/", "curl/": "fetch/", "yaml-cpp/": ("agreement/", "workdir/config/config", "workload/manifests/"),
           "zstd": ("evidence/compress", "vault/files/snapshot_shelf", "workload/image/decompress"),
           "js/": "sealed/worker/", "jsapi.h": "sealed/worker/", "seccomp.h": "sealed/worker/", "libpq-fe.h": "importer/postgres/",
           "p11-kit/": "keys/pkcs11/", "sqlite3.h": "mirror/state/sqlite"}
# The last two have files that get no rename (lint-before.txt).
CLI_NAMESPACE_IN = ("cli/", "server/lifecycle/", "sealed/provenance/source_folder.")


def rooms():
    found = {}
    for call in re.findall(r"holdfast_\w+\([^)]*\)", (SOURCE / "CMakeLists.txt").read_text()):
        match = re.match(r"holdfast_(?:room|headers|program)\((\w+)(?: PLAIN)?(?: DIR (\S+))?(?: SHARDS \d+)?"
                         r"(?: FOLDERS ([a-z ]+))?(?: USES ([^)]*?))?(?: LIBS .*)?\)", " ".join(call.split()))
        if match:
            name, folder, subfolders, uses = match.groups()
            found[name] = (folder or name, set((uses or "").split()), (subfolders or "").split())
    return found


def main():
    declared = rooms()
    folder_of = {str(pathlib.PurePath(folder, sub)): name for name, (folder, _, subs) in declared.items() for sub in ["", *subs]}
    order = re.findall(r"^\| \[(\w+)\]", (SOURCE / "README.md").read_text(), re.M)
    top = {name: folder.split("/")[0] for name, (folder, _, _) in declared.items()}
    if unlisted := set(order) ^ set(top.values()):
        sys.exit(f"src/README.md and src/CMakeLists.txt disagree about these folders: {' '.join(unlisted)}")
    problems = [f"{name} uses {other}, but src/README.md lists {top[other]} after {top[name]}"
                for name, (_, uses, _) in declared.items() for other in uses if order.index(top[other]) > order.index(top[name])]
    for path in sorted(SOURCE.rglob("*")):
        if path.suffix not in (".h", ".cc"):
            continue
        here = path.relative_to(SOURCE)
        room = folder_of.get(str(here.parent))
        if here.parent.name == "testing":
            continue
        if room is None:
            problems.append(f"{here}: lies in no declared room")
            continue
        for number, line in enumerate(path.read_text().splitlines(), 1):
            if line.startswith("namespace holdfast::cli") and not str(here).startswith(CLI_NAMESPACE_IN):
                problems.append(f"{here}:{number}: the namespace holdfast::cli is for src/cli")
            match = re.match(r'#include ["<]([^">]+)[">]', line)
            if not match:
                continue
            target = match.group(1)
            other = folder_of.get(str(pathlib.PurePath(target).parent))
            test = re.search(r"_(test|fuzz|bench)\.(cc|h)$", here.name)
            if other and other != room and other not in declared[room][1] and not test:
                problems.append(f"{here}:{number}: {room} does not declare that it uses {other}")
            for prefix, allowed in ONLY_IN.items():
                if target.startswith(prefix) and not str(here).startswith(allowed):
                    problems.append(f"{here}:{number}: {target} is not for this file")
    print("\n".join(problems) or f"{len(declared)} rooms, all includes declared")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
