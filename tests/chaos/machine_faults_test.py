#!/usr/bin/env python3
"""What libwaybill-machine-faults does to a process: its clock jumps, its syncs are slow, fail, or lie, its disk is small.

Usage: machine_faults_test.py LIBRARY
"""
import errno
import os
import pathlib
import struct
import subprocess
import sys
import tempfile
import unittest

from unsynced import forget_unsynced

LIBRARY = sys.argv.pop() if len(sys.argv) > 1 else ""
SYNC = """
import os, time
file = os.open("data", os.O_CREAT | os.O_WRONLY)
os.write(file, b"twelve bytes")
begun = time.monotonic()
try:
    os.fdatasync(file)
    print(0, time.monotonic() - begun)
except OSError as error:
    print(error.errno, time.monotonic() - begun)
"""


class MachineFaults(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.work = pathlib.Path(directory.name)

    def run_hurt(self, program):
        """@returns the numbers that a Python program prints which suffers what the files say"""
        done = subprocess.run([sys.executable, "-c", program], cwd=self.work, check=True, stdout=subprocess.PIPE,
                              text=True, env=dict(os.environ, LD_PRELOAD=LIBRARY, WAYBILL_CLOCK_SHIFT="clock",
                                                  WAYBILL_DISK_SIZE="size",
                                                  WAYBILL_SYNC_FAULTS=str(self.work / "syncs")))
        return [float(each) for each in done.stdout.split()]

    def sync(self, order):
        (self.work / "syncs").write_text(order)
        return self.run_hurt(SYNC)

    def synced(self):
        return os.getxattr(self.work / "data", "user.waybill.synced")

    def test_only_a_failed_sync_leaves_a_mark(self):
        for order, has_failed in (("0 0", False), ("0 -1", False), ("0 5", True)):
            self.sync(order)
            self.assertEqual((self.work / "syncs.failed").exists(), has_failed, order)

    def test_the_wall_clock_jumps_and_the_steady_one_does_not(self):
        (self.work / "clock").write_bytes(struct.pack("=q", 0))
        jumped, passed = self.run_hurt("""
import struct, time
wall, steady = time.time(), time.monotonic()
with open("clock", "r+b") as file:
    file.write(struct.pack("=q", -3_600_000))
print(time.time() - wall, time.monotonic() - steady)
""")
        self.assertAlmostEqual(jumped, -3600, delta=30)
        self.assertLess(passed, 30)

    def test_a_small_disk_has_the_room_that_its_files_leave(self):
        (self.work / "disk").mkdir()
        (self.work / "size").write_text(f"{4 << 20}\n")
        self.assertEqual(self.run_hurt("""
import ctypes, os
def tell():
    found = (ctypes.c_ulong * 32)()
    ctypes.CDLL(None).statvfs(b"disk", found)
    print(round(found[1] * found[4] / 2**20))  # f_frsize, f_bavail
tell()
with open("disk/data", "wb") as file:
    file.write(os.urandom(3 << 20))
tell()
os.remove("disk/data")
tell()
"""), [4, 1, 4])

    def test_a_sync_takes_its_time(self):
        error, seconds = self.sync("300 0\n")
        self.assertEqual(error, 0)
        self.assertGreaterEqual(seconds, 0.3)

    def test_a_sync_fails(self):
        self.assertEqual(self.sync(f"0 {errno.EIO}\n")[0], errno.EIO)

    def test_a_file_knows_what_was_synced_unless_the_disk_lied(self):
        self.assertEqual(self.sync("0 -1\n")[0], 0)
        with self.assertRaises(OSError):
            self.synced()
        self.assertEqual(self.sync("0 0\n")[0], 0)
        self.assertEqual(self.synced(), b"12")

    def test_a_power_cut_takes_back_what_was_written_over_since_the_last_sync(self):
        (self.work / "disk").mkdir()
        self.run_hurt("""
import ctypes, os
file = os.open("disk/data", os.O_CREAT | os.O_RDWR)
def write(text, at):
    ctypes.CDLL(None).pwrite(file, text, ctypes.c_size_t(len(text)), ctypes.c_long(at))
write(b"........", 0)
write(b"kept", 0)
os.fdatasync(file)
write(b"lost", 2)
write(b"also lost", 4)
""")
        self.assertEqual((self.work / "disk" / "data").read_bytes(), b"keloalso lost")
        forget_unsynced(self.work / "disk")
        self.assertEqual((self.work / "disk" / "data").read_bytes(), b"kept....")


if __name__ == "__main__":
    unittest.main()
