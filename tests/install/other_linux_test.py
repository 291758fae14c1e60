#!/usr/bin/env python3
"""./quickstart on a Linux that is not Debian: it lists what is missing, installs nothing, and builds if all is there."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]
TOOLS = ("as", "bash", "c++", "capnp", "cat", "cut", "dirname", "grep", "head", "java", "mkdir", "ninja", "sed", "sleep",
         "tail", "tr")


class OtherLinux(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CHECKOUT / "scripts", self.work / "scripts")
        shutil.copy(CHECKOUT / "quickstart", self.work)
        (self.work / "os-release").write_text('ID=fedora\nVERSION_ID=42\nPRETTY_NAME="Fedora Linux 42"\n')
        self.programs = self.work / "bin"
        self.programs.mkdir()
        for name in TOOLS:
            (self.programs / name).symlink_to(shutil.which(name) or name)
        self.fake_cmake("4.4.4")

    def fake_cmake(self, version: str) -> None:
        """It ends the run where the build would begin."""
        program = self.programs / "cmake"
        program.write_text(f'#!/bin/sh\n[ "$1" = --version ] && echo "cmake version {version}" && exit\n'
                           'echo "configuring: $*"\nexit 1\n')
        program.chmod(0o755)

    def quickstart(self, **variables: str) -> str:
        environment = {"PATH": str(self.programs), "OS_RELEASE_FILE": str(self.work / "os-release")} | variables
        done = subprocess.run([self.work / "quickstart", "--once"], env=environment, text=True, timeout=120,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 1, done.stdout)
        return done.stdout

    def test_with_everything_there_it_builds_with_the_presets_flags(self) -> None:
        self.assertIn("configuring: --preset release\n", self.quickstart())

    def test_all_that_is_missing_or_of_a_wrong_version_is_listed_at_once(self) -> None:
        (self.programs / "ninja").unlink()
        self.fake_cmake("4.3.1")
        os.makedirs(self.work / "prefix/include/caf")
        (self.work / "prefix/include/caf/config.hpp").write_text("#define CAF_VERSION 1900\n")
        said = self.quickstart(CMAKE_PREFIX_PATH=str(self.work / "prefix"))
        listed = [line.split()[0] for line in said.splitlines() if line.startswith("  ")]
        self.assertEqual(listed, ["CMake", "Ninja", "CAF"], said)
        self.assertNotIn("configuring", said)

    def test_without_a_compiler_no_library_is_said_to_be_missing(self) -> None:
        (self.programs / "c++").unlink()
        said = self.quickstart()
        self.assertIn("GCC 16 or newer", said)
        self.assertNotIn("LevelDB", said)


if __name__ == "__main__":
    unittest.main()
