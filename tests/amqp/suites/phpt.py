"""Reads PHP's format of tests. PHP's own run-tests.php comes only with a package that brings a tool chain."""
import pathlib
import re

KNOWN_SECTIONS = {"TEST", "SKIPIF", "INI", "FILE", "EXPECT", "EXPECTF"}
# Those of run-tests.php's settings that show in what a test prints.
SETTINGS = ["error_reporting=E_ALL", "display_errors=1", "display_startup_errors=1", "log_errors=0", "html_errors=0",
            "precision=14", "serialize_precision=-1"]
PLACEHOLDERS = {"%s": r"[^\r\n]+", "%S": r"[^\r\n]*", "%a": r".+", "%A": r".*", "%w": r"\s*", "%i": r"[+-]?\d+",
                "%d": r"\d+", "%x": r"[0-9a-fA-F]+", "%f": r"[+-]?\.?\d+\.?\d*(?:[Ee][+-]?\d+)?", "%c": r".", "%e": "/"}


def sections(file: pathlib.Path) -> dict[str, str]:
    """The text has one character for each byte of the file."""
    parts = re.split(r"^--([A-Z_]+)--\n", file.read_text(encoding="latin-1"), flags=re.MULTILINE)
    found = dict(zip(parts[1::2], parts[2::2]))
    assert found.keys() <= KNOWN_SECTIONS, f"{file} has a section that is not understood"
    return found


def expected(test: dict[str, str]) -> str:
    """@returns a regular expression for all that the test prints"""
    if "EXPECT" in test:
        pattern = re.escape(test["EXPECT"].strip())
    else:
        pattern = "".join(PLACEHOLDERS.get(each, re.escape(each)) for each in re.split(r"(%[a-zA-Z])", test["EXPECTF"].strip()))
    return rf"\s*{pattern}\s*"


def options(test: dict[str, str]) -> list[str]:
    """For `php`, which then reads no file of settings."""
    own = [re.sub(r"\s*=\s*", "=", line, count=1) for line in test.get("INI", "").splitlines() if line.strip()]
    return ["-n", *(f"-d{each}" for each in SETTINGS + own)]
