"""A file system of a test's own, in an image file. It needs root."""
import contextlib
import pathlib
import subprocess


@contextlib.contextmanager
def mounted(folder, kind, size="4G"):
    folder, image = pathlib.Path(folder), pathlib.Path(f"{folder}.image")
    folder.mkdir(parents=True, exist_ok=True)
    for command in ["truncate", "--size", size, image], [f"/sbin/mkfs.{kind}", "-q", image], ["mount", "-o", "loop", image, folder]:
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    try:
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)
        image.unlink()
