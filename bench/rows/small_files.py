"""Work that writes many small files, beside copying and hashing the same bytes. Each row is the CPU time of all its processes."""
import importlib
import pathlib
import shutil
import subprocess
from collections.abc import Callable
from typing import Any

from machine import cost, scaled
from ours import LIMIT, WRITER, in_known_terms
from rows.files import curl, media
from rows.succession import COMMAND_SECONDS, Measured

# Of the end-to-end tests, which have no types.
rig: Any = importlib.import_module("custody.rig")

NEEDS = ()
UPLOADS, UPLOAD_BYTES = scaled(1000, "SMALL_UPLOADS"), 20_000
PEOPLE = scaled(100_000, "ESCROW_PEOPLE")
ENTRIES = PEOPLE * 42 // 10
BATCH_PEOPLE = min(PEOPLE, 10_000)
COPY_AND_HASH = 'cp -r "$0" "$1" && find "$1" -type f -exec sha256sum {} +'


def compare(bench: Any, server: Any, name: str, work: str, run: Callable[[pathlib.Path], object], source: pathlib.Path | None = None) -> None:
    """`run` gets a new path. The baseline copies `source`, or else what `run` has written there."""
    ours, plain = [], []
    for number in bench.rounds(work, most=3):
        # Nothing is deleted between rounds, because ext4 then searches longer for a free inode.
        target = server.folder / f"{name}-{number}"
        ours.append(cost(server.process, lambda: run(target)))
        words = ["sh", "-c", COPY_AND_HASH, source or target, f"{target}-copy"]
        plain.append(cost(server.process, lambda: subprocess.run(words, check=True, stdout=subprocess.DEVNULL)))
    bench.table.row(name, work, "CPU s", ours, "`cp` and `sha256sum` of the same files", plain, less=True)


def measure_uploads(bench: Any, ours: Measured) -> None:
    server, source = ours.holdfast, ours.folder / "pictures"
    source.mkdir()
    for i in range(UPLOADS):
        (source / str(i)).write_bytes(media.content(UPLOAD_BYTES, i))

    def upload(requests: pathlib.Path) -> None:
        paths = (media.upload_path("clips.video", f"p{i % PEOPLE}", f"{requests.name}-{i}") for i in range(UPLOADS))
        requests.write_text("".join(f'upload-file = "{source}/{i}"\nurl = "{server.url}{path}"\n' for i, path in enumerate(paths)))
        identity = server.dir / "clients" / WRITER
        words = curl(ours, "--fail-early", "--cert", f"{identity}.crt", "--key", f"{identity}.key", "--config", requests, pinned=False)
        subprocess.run(words, check=True, stdout=subprocess.DEVNULL)

    compare(bench, server, "small_uploads", f"{UPLOADS:,} uploads of {UPLOAD_BYTES // 1000} kB, one after the other", upload, source)


def agreement(text: str) -> Any:
    return in_known_terms(media.with_media(text.replace(f"    limit: {LIMIT}\n", "")))


def measure(bench: Any) -> None:
    folder = bench.folder / "small_files"
    folder.mkdir()
    with rig.Incumbent(folder, limit=LIMIT, edit=agreement) as server:
        bench.say(f"importing {PEOPLE:,} people, and filling the log up to {ENTRIES:,} entries")
        ours = Measured(bench, server.start())
        ours.import_people(0, PEOPLE)
        while (missing := ENTRIES - ours.entries()) > 0:
            ours.batch([f"p{i}" for i in range(min(missing, BATCH_PEOPLE))])
        compare(bench, server, "log_export", f"`log export` of {ENTRIES:,} entries",
                lambda to: rig.run("log", "export", to, "--dir", server.dir, timeout=COMMAND_SECONDS))
        compare(bench, server, "escrow_fetch", f"first `escrow fetch` of {PEOPLE:,} people, with that log",
                lambda to: rig.run("escrow", "fetch", to, "--dir", server.dir, "--as", "treasury", timeout=COMMAND_SECONDS))
        measure_uploads(bench, ours)
    shutil.rmtree(folder)
