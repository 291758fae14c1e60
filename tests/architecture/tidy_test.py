#!/usr/bin/env python3
"""Tests scripts/tidy.py with clang-tidy itself, in repositories made for the purpose."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
CHECKS = "Checks: '-*,modernize-use-nullptr,clang-analyzer-core.DivideZero'\n"
CLEAN = "inline int* {}() {{ return nullptr; }}\n"
FAULTY = "inline int* {}() {{ return 0; }}\n"
DIVISION = "int divide(int n) {\n  int zero = 0;\n  return n / zero;\n}\n"
UNITY = ["net/a.cpp", "net/b.cpp"]


def git(*words: str) -> str:
    return subprocess.run(["git", "-c", "user.name=a test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false",
                           *words], check=True, capture_output=True, text=True).stdout


def write(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)


def commit(files: dict[str, str]) -> None:
    write(files)
    git("add", "--all")
    git("commit", "--no-verify", "--message", "Change files")


def configure() -> None:
    """What CMake writes for one unit of two sources, and one source by itself."""
    mains = [Path("build/tidy/Unity/unity_0_cxx.cxx").resolve(), Path("tests/a_test.cpp").resolve()]
    commands = [{"file": str(main), "command": f"c++ -I{Path.cwd()} -std=c++23 -o x.o -c {main}"} for main in mains]
    write({str(mains[0]): "".join(f'#include "{Path(source).resolve()}"\n' for source in UNITY),
           "build/tidy/compile_commands.json": json.dumps(commands)})


class TidyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (self.work / "checkout").mkdir()
        self.enterContext(contextlib.chdir(self.work / "checkout"))
        git("init")
        commit({".clang-tidy": CHECKS, ".gitignore": "build\n", "net/types.hpp": "using handle = int;\n",
                "net/a.cpp": FAULTY.format("old_a"), "net/b.cpp": FAULTY.format("old_b"), "tests/a_test.cpp": "int test;\n"})
        commit({"scripts/tidy-base.txt": "# a comment\n" + git("rev-parse", "HEAD")})
        configure()

    def tidy(self, status: int, *words: str) -> str:
        done = subprocess.run([sys.executable, ROOT / "scripts/tidy.py", "--cache", self.work / "cache", *words],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_every_commit_since_the_base_is_read_and_old_lines_are_not(self) -> None:
        commit({"net/a.cpp": FAULTY.format("old_a") + FAULTY.format("new_a")})
        commit({"net/b.cpp": FAULTY.format("old_b") + CLEAN.format("new_b")})
        output = self.tidy(1)
        self.assertIn("net/a.cpp:2:", output)
        self.assertNotIn(".cpp:1:", output)
        self.assertIn("1 passed", self.tidy(0, "--since", "HEAD~1"))
        self.assertIn("net/b.cpp:1:", self.tidy(1, "--everything"))

    def test_tests_headers_and_files_outside_the_build_are_read(self) -> None:
        for file in ("tests/a_test.cpp", "net/types.hpp", "net/included_by_nothing.hpp", "examples/own_project.cpp"):
            with self.subTest(file):
                write({file: FAULTY.format("added")})
                self.assertIn(f"{file}:1:", self.tidy(1))
                git("stash", "--include-untracked")

    def test_a_header_that_is_part_of_another_is_read_through_it(self) -> None:
        commit({"actors/messages.hpp": '#include "net/types.hpp"\n#include "actors/crossing.hpp"\n',
                "actors/crossing.hpp": "handle crossed();\n"})
        self.tidy(0)
        write({"actors/crossing.hpp": FAULTY.format("crossed")})
        self.assertIn("actors/crossing.hpp:1:", self.tidy(1))

    def test_the_analyzer_follows_the_sources_of_a_unit(self) -> None:
        write({"net/a.cpp": CLEAN.format("a"), "net/b.cpp": DIVISION})
        self.assertEqual(self.tidy(0, "--list"), "net/a.cpp net/b.cpp\n")
        self.assertRegex(self.tidy(1), "net/b.cpp:3:.*DivideZero")

    def test_includes_comments_and_deletions_need_no_reading(self) -> None:
        commit({"net/a.cpp": '#include "net/types.hpp"\n\n// A comment.\n' + FAULTY.format("old_a"), "net/b.cpp": ""})
        self.assertIn(" 0 files", self.tidy(0))

    def test_a_result_is_cached_by_content(self) -> None:
        commit({"net/a.cpp": '#include "net/types.hpp"\nhandle none() { return 0; }\n'})
        self.assertIn("1 passed, 0 cached", self.tidy(0))
        git("clone", ".", "../elsewhere")
        with contextlib.chdir("../elsewhere"):
            configure()
            self.assertIn("0 passed, 1 cached", self.tidy(0))
        write({".clang-tidy": CHECKS.replace("-*,", "-*,bugprone-*,")})
        self.assertIn("1 passed, 0 cached", self.tidy(0))

    def test_a_changed_header_invalidates_a_result_and_findings_are_not_cached(self) -> None:
        commit({"tests/a_test.cpp": '#include "net/types.hpp"\nhandle none() { return 0; }\n'})
        self.tidy(0)
        write({"net/types.hpp": "using handle = int*;\n"})
        for _ in range(2):
            self.assertIn("tests/a_test.cpp:2:", self.tidy(1))

    def test_running_out_of_time_is_a_failure(self) -> None:
        write({"net/a.cpp": CLEAN.format("a"), "../slow/clang-tidy-22": '#!/bin/sh\n[ "$1" = --version ] || exec sleep 600\n'})
        (self.work / "slow/clang-tidy-22").chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.work / 'slow'}{os.pathsep}{os.environ['PATH']}"))
        self.assertIn("1 not read within the time limit", self.tidy(1, "--seconds", "1"))

    def test_a_clone_without_the_base_commit_is_refused(self) -> None:
        git("clone", "--depth=1", Path.cwd().as_uri(), "../shallow")
        with contextlib.chdir("../shallow"):
            configure()
            self.assertIn("git fetch --unshallow", self.tidy(2))


if __name__ == "__main__":
    if not shutil.which("clang-tidy-22") and not shutil.which("clang-tidy"):
        sys.exit("SKIPPED: clang-tidy is missing; run `scripts/install-packages tidy`")
    unittest.main()
