#!/usr/bin/env python3
"""Tests which sources and lines scripts/lint.py gives to clang-tidy, in repositories made for the purpose."""

import contextlib
import runpy
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LINT = runpy.run_path(str(ROOT / "scripts/lint.py"))
choose_for_tidy = LINT["choose_for_tidy"]
RULE = "actors/rules/replication/leader.cpp"
COMPILED = [RULE, "net/a.cpp", "net/b.cpp", "net/new.cpp"]


def git(*words: str) -> None:
    subprocess.run(["git", "-c", "user.name=a test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false", *words],
                   check=True, capture_output=True)


def commit(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    git("add", "--all")
    git("commit", "--no-verify", "--message", "Change files")


class ChoiceTest(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        git("init")
        commit({RULE: "rule\n", "net/a.cpp": "1\n2\n3\n4\n", "net/b.cpp": "b\n", "net/b.hpp": "1\n"})

    def test_only_the_lines_of_the_last_change_to_cpp_count(self) -> None:
        commit({"net/b.cpp": "earlier\n"})
        commit({"net/a.cpp": "1\ntwo\nthree\n4\n"})
        commit({"README.md": "words\n"})
        self.assertEqual(choose_for_tidy(COMPILED, None), (["net/a.cpp"], {"net/a.cpp": [(2, 3)]}))
        self.assertEqual(choose_for_tidy(COMPILED, "HEAD~3")[0], ["net/a.cpp", "net/b.cpp"])

    def test_headers_and_uncommitted_files_are_read_and_deletions_are_not(self) -> None:
        commit({"net/b.hpp": "1\n2\n", "net/a.cpp": "1\n4\n"})
        Path("net/new.cpp").write_text("new\n")
        self.assertEqual(choose_for_tidy(COMPILED, None),
                         (["net/b.cpp", "net/new.cpp"], {"net/b.hpp": [(2, 2)], "net/new.cpp": []}))

    def test_a_shallow_clone_does_not_take_every_file_for_new(self) -> None:
        commit({"net/a.cpp": "changed\n"})
        commit({"README.md": "words\n"})
        git("clone", "--depth=2", Path.cwd().as_uri(), "shallow")
        with contextlib.chdir("shallow"):
            self.assertEqual(choose_for_tidy(COMPILED, None), ([RULE], None))

    def test_the_sources_for_a_shallow_clone_exist(self) -> None:
        self.assertEqual([path for path in LINT["WITHOUT_HISTORY"] if not (ROOT / path).exists()], [])


if __name__ == "__main__":
    unittest.main()
