#!/usr/bin/env python3
"""Each kind of wrong reference is found, and its right form is not: shown on a small tree."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
import references  # noqa: E402  (beside this file)

TREE = {
    "docs/log.md": "# The log\n\n## A leader's `turn`\n\n## 2. Bytes\n\n## The log\n\n```sh\n# No heading\n```\n",
    "actors/leader.hpp": "",
    "tests/unit/rules/log_test.cpp": 'TEST_CASE("a log is "\n          "kept", "[log]") {}\nTEST_CASE("a hole is found") {}\n',
    "tests/node/stop_test.cpp": 'TEST_CASE("a node stops") {}\n',
}


class References(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for path, text in TREE.items():
            self.put(path, text)

    def put(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding="utf-8")

    def expect(self, path: str, text: str, *wanted: str) -> None:
        self.put(path, text)
        self.assertEqual(references.findings(self.root), [f"{path}:{each}" for each in wanted])

    def test_right_links_pass(self) -> None:
        self.expect("docs/a.md", "# Top\n[a](log.md) [b](../actors) [c](#top) [d](https://example.org/x.md)\n"
                    "[e](log.md#a-leaders-turn) [f](log.md#2-bytes) [g](log.md#the-log-1) `[h](code)`\n")

    def test_a_link_to_no_file_is_found(self) -> None:
        self.expect("docs/a.md", "\n[a](gone.md)\n\n[b]: docs/log.md\n",
                    "2: the link gone.md leads to no file", "4: the link docs/log.md leads to no file")

    def test_a_link_to_no_heading_is_found(self) -> None:
        self.expect("README.md", "[a](docs/log.md#no-heading)\n[b](#gone)\n",
                    "1: the link docs/log.md#no-heading leads to no heading", "2: the link #gone leads to no heading")

    def test_right_paths_and_other_words_pass(self) -> None:
        self.expect("README.md", "`actors/` `actors/leader` `actors/leader.hpp` `leader.hpp` `.cpp` `actors/<room>/`\n"
                    "`orders/0/17` `/etc/actors/x.py` `build/release/x`\n")

    def test_a_path_that_is_not_there_is_found(self) -> None:
        self.expect("README.md", "`actors/gone`\n`run --into\ndocs/gone.md`\n`der.hpp`\n",
                    "1: the path actors/gone is not in the tree", "2: the path docs/gone.md is not in the tree",
                    "4: the path der.hpp is not in the tree")

    def test_right_test_names_and_other_quotes_pass(self) -> None:
        self.expect("README.md", 'rules: "a log is kept", "a hole\n  is found"; `tests/node`: "a node stops"; it says: "no"\n')

    def test_a_name_that_no_test_has_is_found(self) -> None:
        self.expect("README.md", 'rules: "a log is kept",\n"a log is"\n', '2: no test in rules has the name "a log is"')

    def test_a_test_of_another_folder_is_found(self) -> None:
        self.expect("README.md", 'rules: "a node stops"\n', '1: no test in rules has the name "a node stops"')

    def test_a_fenced_block_is_passed_over_and_its_lines_count(self) -> None:
        self.expect("README.md", "```cpp\n[&](gone) `actors/gone`\n```\n[a](gone)\n", "4: the link gone leads to no file")

    def test_right_citations_pass(self) -> None:
        self.expect("actors/a.cpp", '// docs/log.md ("The log", rule 3, "A\n// leader\'s turn"), docs/log.md ("Bytes"),\n'
                    '// docs/log.md, section 2; docs/log.md#2-bytes; docs/log.md (as it says).\n'
                    'f("see docs/log.md", "Other words");\n')

    def test_a_citation_of_no_page_is_found(self) -> None:
        self.expect("actors/a.cpp", "\n// Source: docs/gone.md.\n", "2: there is no page docs/gone.md")

    def test_a_citation_of_no_heading_is_found_over_lines(self) -> None:
        for mark in ("//", "  ///", "#", ""):
            with self.subTest(mark):
                self.expect("actors/a", f'{mark} docs/log.md\n{mark} ("The log", "The\n{mark} end")\n',
                            '1: docs/log.md has no heading "The end"')

    def test_the_other_forms_of_a_citation_are_found(self) -> None:
        self.expect("check", '# docs/log.md, sections 2\n# and 3\n# docs/log.md, "Gone"\n# docs/log.md#gone\n',
                    "1: docs/log.md has no section 3", '3: docs/log.md has no heading "Gone"',
                    "4: docs/log.md has no heading #gone")

    def test_history_in_the_manual_is_found(self) -> None:
        wanted = [("1880a80", "a commit hash"), ("commit 1234567", "a commit hash"), ("0a" * 20, "a commit hash"),
                  ("issue 35", "an issue number"), ("#35", "an issue number"), ("Missed", "a verdict on an aim")]
        for page in ("README.md", "CHANGELOG.md", "docs/internals/a.md"):
            for words, what in wanted:
                with self.subTest(page=page, words=words):
                    self.expect(page, f"\nAs of ({words}).\n", f'2: "{words}" is {what}, and the manual describes the present')
            self.put(page, "")

    def test_history_may_be_told_about_upgrades_and_outside_of_the_manual(self) -> None:
        for page in ("docs/upgrading.md", "tests/README.md"):
            self.expect(page, "1880a80 missed issue 35\n")

    def test_what_only_looks_like_history_is_not_found(self) -> None:
        self.expect("README.md", "[issue 7](https://example.org/7) orders#0 [a](docs/log.md#2-bytes) 8e03978e-40d5 1769860800\n"
                    "9e3779b97f4a7c15 2.0.5be1c07a 9f3c1a2b… effaced dismissed\n"
                    "<!-- alarms: -->\nmissed\n<!-- end of alarms -->\n")

    def test_builds_and_binary_files_are_passed_over(self) -> None:
        for path in ("build/a.md", "other/CMakeCache.txt", "other/a.md"):
            self.put(path, "[a](gone)")
        (self.root / "sample").write_bytes(b"\xff docs/gone.md")
        self.assertEqual(references.findings(self.root), [])

    def test_the_exit_status_tells(self) -> None:
        command = [sys.executable, "-B", references.__file__, str(self.root)]
        self.assertEqual(subprocess.run(command, capture_output=True).returncode, 0)
        self.put("README.md", "[a](gone)")
        self.assertEqual(subprocess.run(command, capture_output=True).returncode, 1)


if __name__ == "__main__":
    unittest.main()
