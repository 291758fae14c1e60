"""What a power cut takes from files, by the notes that sync_faults.cpp has kept of them."""
import errno
import os
import pathlib
import sys


def attribute(path: pathlib.Path, name: str, otherwise: str) -> str:
    try:
        return os.getxattr(path, name).decode()
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
        return otherwise


def put_old_bytes_back(path: pathlib.Path) -> None:
    name, _, count = attribute(path, "user.waybill.overwritten", "0").rpartition(" ")
    if not name:
        return
    with path.open("r+b") as file:
        for number in reversed(range(int(count))):
            kept = pathlib.Path(f"{name}.{number}")
            if kept.exists():  # not if this is a copy, and its original was synced since
                old = kept.read_bytes()
                file.seek(int.from_bytes(old[:8], sys.byteorder))
                file.write(old[8:])
                kept.unlink()
    os.removexattr(path, "user.waybill.overwritten")


def forget_unsynced(directory: pathlib.Path) -> None:
    """Leaves of each file what it had when it was last synced. Names are as they are: to lose those as well would take a
    disk of our own."""
    for path in filter(pathlib.Path.is_file, directory.rglob("*")):
        size = min(path.stat().st_size, int(attribute(path, "user.waybill.synced", "0")))
        put_old_bytes_back(path)
        os.truncate(path, size)
