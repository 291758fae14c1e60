#!/usr/bin/env python3
"""Tests the ratchet and its scanner: each habit is broken once, and the list never grows."""

import contextlib
import io
import json
import tempfile
import unittest
from pathlib import Path

import ratchet
from cpp_scanner import functions_of


def function(lines: int, head: str = "void f()") -> str:
    return head + " {\n" + "  g();\n" * (lines - 2) + "}\n"


class Scanner(unittest.TestCase):
    def assert_bodies(self, text: str, *expected: tuple[str, int]) -> None:
        self.assertEqual([(each.name, each.lines) for each in functions_of(text) if each.lines], list(expected))

    def test_a_function_is_named_with_its_classes(self) -> None:
        self.assert_bodies("namespace a::b {\nclass c final : public d<int> {\npublic:\n  struct e { ~e() {} };\n"
                           "  void f() const {\n  }\n};\nint c::g() {}\n}", ("c::e::~e", 1), ("c::f", 2), ("c::g", 1))

    def test_a_lambda_counts_in_the_function_around_it(self) -> None:
        self.assert_bodies("void f() {\n  auto g = [](int) {\n  };\n}\nauto h = [](int) {\n};", ("f", 4), ("h", 2))

    def test_the_members_of_a_constructor_are_not_its_body(self) -> None:
        self.assert_bodies("a::a(int x = {})\n    : b<int>{x}, c_(x), d_{x} {\n}\nvoid f() {}", ("a::a", 3), ("f", 1))

    def test_operators_and_templates_are_functions(self) -> None:
        self.assert_bodies("bool operator<(a, a) {}\nvoid operator()(int) {}\nexplicit operator bool() const {}\n"
                           "template <class T = int>\nstd::function<void(T)> f(T) {}\nauto g() -> std::vector<int> {}",
                           ("operator<", 1), ("operator()", 1), ("operator bool", 1), ("f", 1), ("g", 1))

    def test_values_and_enums_are_no_functions(self) -> None:
        self.assert_bodies("enum class a : int { b };\nconst c d{e(1)};\nauto f = g(1) + h{2};\n"
                           "std::function<void(int)> i{};\nvoid j() {}", ("j", 1))

    def test_braces_in_texts_comments_and_macros_do_not_count(self) -> None:
        self.assert_bodies("#define A { \\\n {\nvoid f() { // }\n  g(\"}\", 1'0,'}', '\\x1b','}', R\"x(\n}\")x\");\n}", ("f", 4))

    def test_like_numbers_are_of_one_built_in_type_and_side_by_side(self) -> None:
        for parameters, pairs in {
                "std::size_t a, std::size_t b": 1, "const size_t, std::size_t b = 1": 1, "double a, double b, double c": 2,
                "unsigned a, unsigned int b": 1, "std::map<int, int> a, int b = f(1, 2), int& c": 1,
                "std::uint32_t a, std::uint64_t b": 0, "int a, text b, int c": 0, "epoch a, epoch b": 0, "int* a, int b": 0,
                "long a, long long b": 0, "std::function<void(int, int)> a": 0, "std::optional<int> a, int b": 0}.items():
            self.assertEqual(functions_of(f"[[nodiscard]] int f({parameters});")[0].like_numbers(), pairs, parameters)


class Ratchet(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)
        self.write("net/clean.cpp", function(3))
        self.write(ratchet.LIST, "")

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def expect(self, status: int, *parts: str, options: str = "") -> str:
        said = io.StringIO()
        with contextlib.redirect_stdout(said), contextlib.redirect_stderr(said):
            ended = ratchet.main([str(self.root), *options.split()])
        self.assertEqual(ended, status, said.getvalue())
        for part in parts:
            self.assertIn(part, said.getvalue())
        return said.getvalue()

    def test_the_limits_themselves_are_allowed(self) -> None:
        self.write("apps/a.cpp", function(70) + "\n" * 430)
        self.expect(0, "0 breaches")

    def test_a_new_exception_is_named_with_its_file_and_line(self) -> None:
        self.write("apps/a.cpp", "\n" + function(71))
        self.write("storage/b.cpp", "\n" * 501)
        self.write("config/c.hpp", "struct c {\n  void f(int a, int b);\n};\n")
        self.expect(1, "apps/a.cpp:2: `f` has 71 lines", "storage/b.cpp:1: this file has 501 lines",
                    "config/c.hpp:2: `c::f` has 1 like pair;", "3 breaches")

    def test_tests_and_the_parameters_in_a_cpp_are_free(self) -> None:
        self.write("tests/a.cpp", function(600))
        self.write("apps/a.cpp", "void f(int a, int b) {}\n")
        self.expect(0)

    def test_a_listed_exception_may_stay_or_shrink_but_not_grow(self) -> None:
        self.write(ratchet.LIST, "function 80 apps/a.cpp f\n")
        for lines, status in ((80, 0), (75, 0), (81, 1)):
            self.write("apps/a.cpp", function(lines))
            self.expect(status)

    def test_an_overload_does_not_hide_behind_a_listed_function(self) -> None:
        self.write(ratchet.LIST, "function 80 apps/a.hpp f\nnumbers 1 apps/a.hpp g\n")
        self.write("apps/a.hpp", function(75, "void f(int)") + function(80) + "void g(int, int);\nvoid g(long, long);\n")
        self.expect(1, "`f #2` has 75 lines", "`g` has 2 like pairs, and is listed with 1")

    def test_an_exception_that_is_gone_must_leave_the_list(self) -> None:
        self.write(ratchet.LIST, "function 80 net/clean.cpp f\nfile 600 net/removed.cpp\n")
        self.expect(1, "--shrink", "2 breaches")
        self.expect(0, options="--shrink")
        self.expect(0, "0 exceptions listed")

    def test_shrinking_lowers_sizes_and_neither_adds_nor_raises(self) -> None:
        self.write(ratchet.LIST, "function 80 apps/a.cpp less\nfunction 80 apps/a.cpp more\n")
        self.write("apps/a.cpp", function(75, "void less()") + function(90, "void more()") + function(71, "void added()"))
        self.expect(1, "2 breaches", options="--shrink")
        self.assertEqual({key.name: size for key, size in ratchet.read_list(self.root / ratchet.LIST).items()},
                         {"less": 75, "more": 80})

    def test_json_tells_each_breach(self) -> None:
        self.write("apps/a.cpp", function(71))
        self.assertEqual(json.loads(self.expect(1, options="--json"))["breaches"], [
            {"change": "new", "kind": "function", "path": "apps/a.cpp", "name": "f", "line": 1, "size": 71, "listed": 0}])

    def test_what_cannot_be_read_does_not_pass(self) -> None:
        self.write(ratchet.LIST, "# a comment\nfunction many apps/a.cpp f\n")
        self.expect(2, "ratchet.txt:2:")
        (self.root / ratchet.LIST).unlink()
        self.expect(2, "list of exceptions", options="--shrink")
        self.write("net/clean.cpp", "void f() {\n")
        self.expect(2, "net/clean.cpp", "line 1 is never closed")
        (self.root / "net/clean.cpp").unlink()
        self.expect(2, "no C++")

    def test_the_figures_count_lines_comments_assertions_and_tests(self) -> None:
        self.write("storage/a.hpp", "// A file.\n#define WAYBILL_ASSERT(x)\nvoid f(int a, int b) {\n"
                                    "  WAYBILL_ASSERT(a); // WAYBILL_ASSERT(b)\n  g(\"//\");\n}\n\n")
        self.write("tests/a.cpp", "\n" * 5)
        figures = json.loads(self.expect(0, options="--figures --json"))
        self.assertEqual((figures["files"]["lines"], figures["functions"]["longest"]), (10, 4))
        self.assertEqual(figures["comment_percent"], {"all": 20.0, "whole_lines": 10.0, "headers": 28.6})
        self.assertEqual(figures["asserts_per_thousand_lines"]["all"], 100.0)
        self.assertEqual(figures["like_numbers"]["signatures"], 1)
        self.assertEqual(figures["test_lines_per_production_line"]["cpp"], 0.5)
        self.expect(0, "asserts per thousand lines", options="--figures")


if __name__ == "__main__":
    unittest.main()
