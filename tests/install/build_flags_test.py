#!/usr/bin/env python3
"""./quickstart and ./check share the compiler cache, and only ./check fails on a warning.

Both scripts build a project of one line, with Waybill's presets and build settings.
"""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(waybill LANGUAGES CXX)
add_library(waybill_options INTERFACE)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/scripts)
include(own_build)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(program OBJECT ${sources})
target_link_libraries(program PRIVATE waybill_options)
foreach(name waybilld waybill quick_tests sanitized_tests)
  add_custom_target(${name})
  add_dependencies(${name} program)
endforeach()
"""
CLEAN, WARNS = "int main() {}\n", "int main() { int never_used; }\n"


class BuildFlags(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.statistics = self.work / "ccache.log"

    def checkout(self, name: str, source: str) -> Path:
        root = self.work / name
        shutil.copytree(CHECKOUT / "scripts", root / "scripts")
        for file in ("check", "quickstart", "CMakePresets.json"):
            shutil.copy(CHECKOUT / file, root)
        (root / "CMakeLists.txt").write_text(PROJECT)
        (root / "program.cpp").write_text(source)
        return root

    def call(self, *words: Path | str, language: str) -> subprocess.CompletedProcess[str]:
        environment = os.environ | {"CCACHE_DIR": str(self.work / "cache"), "CCACHE_STATSLOG": str(self.statistics),
                                    "LANG": language}
        return subprocess.run([*words, "--no-install"], env=environment, text=True, timeout=240,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def quickstart_builds(self, root: Path) -> None:
        """It gets as far as the cluster, for which this project has no programs."""
        self.assertIn("== Start a cluster", self.call(root / "quickstart", "--once", language="C.UTF-8").stdout)

    def check(self, root: Path, *options: str) -> subprocess.CompletedProcess[str]:
        return self.call(root / "check", "--build", *options, language="POSIX")

    def checkout_with_precompiled_header(self, name: str, source: str) -> Path:
        root = self.checkout(name, source)
        with open(root / "CMakeLists.txt", "a", encoding="utf-8") as project:
            project.write("target_precompile_headers(program PRIVATE value.hpp)\n")
        return root

    def cache_results(self) -> list[str]:
        results = {"cache_miss": "miss", "direct_cache_hit": "hit", "preprocessed_cache_hit": "hit"}
        return [results[line] for line in self.statistics.read_text().splitlines() if line in results]

    def test_a_precompiled_header_follows_each_change_of_its_headers(self) -> None:
        root = self.checkout_with_precompiled_header("precompiled", CLEAN)
        for value in (1, 2, 1, 3, 1, 4):
            (root / "value.hpp").write_text(f"#pragma once\nconstexpr int value = {value};\n")
            (root / "program.cpp").write_text(f"static_assert(value == {value});\n{CLEAN}")
            built = self.check(root)
            self.assertEqual(built.returncode, 0, built.stdout)

    def test_a_precompiled_header_follows_a_change_of_a_comment(self) -> None:
        root = self.checkout_with_precompiled_header("precompiled", f'#include "./value.hpp"\n{CLEAN}')
        for comment in ("short", "a longer one"):
            (root / "value.hpp").write_text(f"#pragma once\nstruct value {{}}; // {comment}\n")
            with open(root / "program.cpp", "a", encoding="utf-8") as source:
                source.write(f"static_assert({len(comment)} > 0);\n")
            built = self.check(root)
            self.assertEqual(built.returncode, 0, built.stdout)

    def test_the_sanitizers_build_is_cached_across_checkouts_until_its_precompiled_header_changes(self) -> None:
        for name in ("first", "second"):
            root = self.checkout_with_precompiled_header(name, f"static_assert(value == 1);\n{CLEAN}")
            (root / "value.hpp").write_text("#pragma once\nconstexpr int value = 1;\n")
            built = self.check(root, "--sanitize", "--libraries")
            self.assertEqual(built.returncode, 0, built.stdout)
        self.assertEqual(self.cache_results(), ["miss", "hit"])
        (root / "value.hpp").write_text("#pragma once\nconstexpr int value = 2;\n")
        self.assertIn("static assertion failed", self.check(root, "--sanitize", "--libraries").stdout)

    def test_check_in_another_checkout_compiles_nothing_that_quickstart_has(self) -> None:
        self.quickstart_builds(self.checkout("first", CLEAN))
        done = self.check(self.checkout("second", CLEAN))
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(self.cache_results(), ["miss", "hit"])

    def test_a_warning_fails_check_until_it_is_fixed_whoever_has_compiled_it(self) -> None:
        first, second = self.checkout("first", WARNS), self.checkout("second", WARNS)
        self.quickstart_builds(first)
        for root in (first, second, second):
            done = self.check(root)
            self.assertEqual(done.returncode, 1, done.stdout)
            self.assertIn("never_used", done.stdout)
        self.assertEqual(self.cache_results(), ["miss", "hit"])
        (second / "program.cpp").write_text(CLEAN)
        done = self.check(second)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_quickstart_says_how_long_the_first_build_takes(self) -> None:
        root = self.checkout("first", CLEAN)
        (root / "scripts/unit-weights.txt").write_text(f"{600 * len(os.sched_getaffinity(0))} program/0\n")
        self.assertIn("The build takes about 10 minutes", self.call(root / "quickstart", "--once", language="C.UTF-8").stdout)

    def test_an_object_without_its_messages_fails_check(self) -> None:
        root = self.checkout("first", WARNS)
        self.quickstart_builds(root)
        next(root.glob("build/**/*.messages")).unlink()
        done = self.check(root)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("was not checked for warnings", done.stdout)

    def test_an_error_fails_the_build_with_the_compilers_message(self) -> None:
        done = self.check(self.checkout("first", "int main() { return undeclared; }\n"))
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("error: 'undeclared'", done.stdout)


if __name__ == "__main__":
    unittest.main()
