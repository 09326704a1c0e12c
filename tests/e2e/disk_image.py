"""A file system of a test's own, in an image file. It needs root."""
import contextlib
import fcntl
import os
import pathlib
import struct
import subprocess

EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587d, struct.pack("I", 2)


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


def cut_power(folder):
    """The ext4 of `mounted` drops what was not synced, and fails all I/O until it is mounted again."""
    assert os.path.ismount(folder) and os.path.exists(f"{folder}.image")
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH)
    finally:
        os.close(descriptor)
