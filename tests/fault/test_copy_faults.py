"""The files of `log export` and `escrow fetch` share their syncs. What a checkpoint or a manifest names must still outlast a power cut."""
import itertools
import os
import pathlib
import random
import shutil
import signal
import subprocess
from collections.abc import Iterator

import pytest

from campaign import KILL_BEFORE, LIBRARY, LOADED, SYNC, Control
from custody.rig import Incumbent
from holdfast import run
from media import Media, content, with_media
from power import PowerCut

COMMANDS = {"export": ("log", "export"), "fetch": ("escrow", "fetch")}
TILE_ENTRIES, TILES, LARGE_FILES = 256, 20, 20


class Copy:
    """A folder whose writes and syncs are recorded, across several commands."""

    def __init__(self, server: Incumbent, command: str, folder: pathlib.Path, start: str | None) -> None:
        self.server, self.command, self.folder, self.path = server, command, folder, folder / "copy"
        (folder / "saved").mkdir(parents=True)
        if start:
            shutil.copytree(server.folder / f"{command}-{start}", self.path)
        self.lines: list[str] = []

    def update(self, killed_at_sync: int = 0) -> bool:
        """True if the command has finished."""
        control, journal = Control(self.folder / "control"), self.folder / "journal"
        journal.write_text("")
        if killed_at_sync:
            control.arm(SYNC, killed_at_sync, KILL_BEFORE)
        environment = {**os.environ, "LD_PRELOAD": f"{os.environ.get('LD_PRELOAD', '')} {LIBRARY}", "HOLDFAST_FAULT_DATA": str(self.folder),
                       **{f"HOLDFAST_FAULT_{name.upper()}": str(self.folder / name) for name in ("control", "journal", "saved")}}
        done = run(*COMMANDS[self.command], self.path, "--dir", self.server.dir, "--as", "treasury", env=environment, check=False)
        assert control[LOADED] and done.returncode in (0, -signal.SIGKILL), done.stderr
        earlier = len(self.lines)
        for line in journal.read_text().splitlines():
            # A sync names the last line that it covers, and each process counts from zero.
            rest, _, last = line.rpartition(" ")
            self.lines.append(f"{rest} {int(last) + earlier}" if line[0] in "SDF" else line)
        return done.returncode == 0

    def lose_power(self, names_stay: bool = False) -> list[str]:
        """Returns what was lost. The copy must be sound afterwards."""
        journal = self.folder / "journal"
        journal.write_text("".join(f"{line}\n" for line in self.lines))
        cut = PowerCut(journal, self.path, random.Random(0))
        if names_stay:
            cut.names.clear()
        lost: list[str] = cut.play("drop")
        if self.command == "fetch":
            run("escrow", "check", self.path)
        else:
            self.server.verify(source=self.path, check=True)
        return lost


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Incumbent]:
    """Each command has two copies: "old" lacks many files, and "recent" a few."""
    def grow(tiles: int, files: range) -> None:
        for i in files:
            app.upload("clips.video", "ana", content(70_000, i), key=str(i))
        app.call("POST", "/v1/flows/watch/batch", '"ana"\n' * tiles * TILE_ENTRIES, {"Content-Type": "application/x-ndjson"})

    def keep(name: str) -> None:
        for command, words in COMMANDS.items():
            one.cli(*words, one.folder / f"{command}-{name}", profile="treasury")

    def edit(text: str) -> str:
        return with_media(text).replace("      clips: {caption: clear, video: clear}\n", "") + "auditors: [treasury]\n"

    with Incumbent(tmp_path_factory.mktemp("copies"), edit=edit) as one:
        app = Media(one.start())
        app.upload("members.avatar", "ana", b"picture")
        keep("old")
        grow(TILES, range(LARGE_FILES))
        keep("recent")
        grow(1, range(LARGE_FILES, LARGE_FILES + 1))
        yield one


@pytest.mark.parametrize("start", [None, "old", "recent"])
@pytest.mark.parametrize("command", COMMANDS)
def test_a_finished_copy_is_on_disk_after_few_syncs(server: Incumbent, tmp_path: pathlib.Path, command: str, start: str | None) -> None:
    copy = Copy(server, command, tmp_path, start)
    assert copy.update()
    kinds = [line[0] for line in copy.lines]
    if start == "recent":
        assert "F" not in kinds  # A few files do not wait for the whole file system.
    elif subprocess.check_output(["stat", "-f", "-c", "%T", tmp_path], text=True).strip() != "overlayfs":  # There, each file has its own sync.
        assert kinds.count("R") > 3 * TILES and kinds.count("S") + kinds.count("F") < TILES
    assert copy.lose_power() == []


@pytest.mark.parametrize("command", COMMANDS)
def test_an_update_syncs_the_files_that_a_killed_one_has_left(server: Incumbent, tmp_path: pathlib.Path, command: str) -> None:
    copy = Copy(server, command, tmp_path, "old")
    # A fetch syncs its folder first, and then the private bundles, the log, and last the large units.
    assert not copy.update(killed_at_sync=1 if command == "export" else 3)
    assert [line[0] for line in copy.lines].count("R") > 2 * TILES
    killed = len(copy.lines)
    assert copy.update()
    assert not [line for line in copy.lines[killed:] if line[0] == "R" and "/tile/entries/001\t" in line]
    assert copy.lose_power(names_stay=True) == []


@pytest.mark.full
@pytest.mark.parametrize("names_stay", [False, True])
@pytest.mark.parametrize("command", COMMANDS)
def test_a_power_cut_at_any_sync_leaves_a_sound_copy(server: Incumbent, tmp_path: pathlib.Path, command: str, names_stay: bool) -> None:
    for countdown in itertools.count(1):
        copy = Copy(server, command, tmp_path / str(countdown), "old")
        is_finished = copy.update(killed_at_sync=countdown)
        copy.lose_power(names_stay)
        if is_finished:
            break
    assert countdown > 3
