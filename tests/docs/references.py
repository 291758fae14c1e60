#!/usr/bin/env python3
"""Finds references to things that are not in the tree, and prints `file:line: what` for each.

In every Markdown file, outside of blocks of code:
  a relative link to a file, or to a heading
  a path in backticks; a source may be named without its ending, or by its file's name alone
  a test's name in quotes behind one of its folders, as in: rules: "a name", "another name"
In every other text file:
  a page of docs/, with the headings or the section that follow it, also over several lines of a comment:
  docs/internals/replication.md ("Leader", "Follower"), or docs/internals/format.md, section 9
The manual (README.md, CHANGELOG.md, CONTRIBUTING.md and docs/) describes the present. So, except in docs/upgrading.md:
  a commit hash, the number of an issue unless it links to another project's, and the word "missed"

Exit status: 0 nothing was found; 1 something was; 2 wrong usage.
Example: tests/docs/references.py
"""
import argparse
import os
import posixpath
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

Finding = tuple[int, str]  # a place in a file's text, and what is wrong there

# What builds and trials leave at the root. A folder with a CMakeCache.txt is passed over anywhere.
NOT_OURS = {".git", ".mypy_cache", "build", "quickstart-data", "waybill-cluster", "waybill-data"}
# Its wrong citations are its subject.
SELF_TEST = "tests/docs/references_test.py"
SOURCE_ENDINGS = (".cpp", ".hpp", ".py", ".capnp", ".cmake", ".md")

FENCED = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
BACKTICKS = re.compile(r"`((?:[^`\n]|\n(?!\n))+)`")
LINK = re.compile(r"\]\(([^)\s]+)(?:\s+\"[^\"]*\")?\)|^\[[^\]]+\]: +(\S+)", re.MULTILINE)
QUOTED = re.compile(r'"([^"]+)"')
TEST_NAMES = re.compile(r'\b(\w+)`?:\s+("[^"]+"(?:,\s+"[^"]+")*)')
LITERAL = r'"((?:\\.|[^"\\])*)"'
TEST_CASE = re.compile(rf"\b\w*(?:TEST_CASE|SECTION)\w*\(((?:\s*{LITERAL})+)")
COMMENT_BREAK = re.compile(r"\n[ \t]*(?://[/!]?<?|#|\*)?")
CITATION = re.compile(r"(?<![\w/.-])(docs/[\w/-]+\.md)(?:#([\w-]+))?"
                      r"(?:,\s+sections?\s+(\d+(?:(?:,|\s+and|\s+to)\s+\d+)*))?"
                      r'(?:\s+\(((?:"[^"]*"|[^()"])*)\)|,\s+("[A-Z][^"]*"))?')

MANUAL = re.compile(r"(README|CHANGELOG|CONTRIBUTING|docs/(?!upgrading\.md$).*)\.md")
# Links to other sites, and the table of alarms, which quotes the product.
QUOTATION = re.compile(r"\[[^\]]*\]\(https?://[^)]*\)|<!-- alarms:.*?<!-- end of alarms -->", re.DOTALL)
HISTORY = {
    # Lengths at which git prints one. Hashes of 16 or 32 digits, and parts of ids and receipts, are the product's.
    "a commit hash": re.compile(r"(?<![\w.@-])(?=[0-9]*[a-f])(?=[a-f]*[0-9])(?:[0-9a-f]{7,12}|[0-9a-f]{40})(?![\w…-]|\.\w)"
                                r"|\b[Cc]ommit\s+`?[0-9a-f]{7,40}\b"),
    "an issue number": re.compile(r"\b(?:issues?|tickets?|pull\s+requests?|PRs?)\s+#?\d+|(?<![^\s(])#\d+(?![\w-])",
                                  re.IGNORECASE),
    "a verdict on an aim": re.compile(r"\bmissed\b", re.IGNORECASE),
}


def blank(found: re.Match[str]) -> str:
    """As many spaces, so that all that follows keeps its place."""
    return " " * len(found[0])


def one_line(text: str) -> str:
    return " ".join(text.split())


class Tree:
    """The files of a checkout, by their paths from its root."""

    def __init__(self, root: Path) -> None:
        self.texts: dict[str, str] = {}
        self.paths = {"."}
        for folder, folders, files in os.walk(root):
            here = Path(folder)
            folders[:] = [each for each in folders if not (here == root and each in NOT_OURS)
                          and each != "__pycache__" and not (here / each / "CMakeCache.txt").exists()]
            self.paths |= {(here / each).relative_to(root).as_posix() for each in folders + files}
            for each in files:
                self.read(root, here / each)
        self.top_folders = {path.split("/")[0] for path in self.paths if "/" in path}
        self.stems = {posixpath.splitext(path)[0] for path in self.paths}
        self.tests = self.tests_by_folder()

    def read(self, root: Path, file: Path) -> None:
        try:
            self.texts[file.relative_to(root).as_posix()] = file.read_text(encoding="utf-8")
        except (UnicodeDecodeError, FileNotFoundError):
            pass  # no text, or a symbolic link to nothing

    def tests_by_folder(self) -> dict[str, set[str]]:
        """For the name of each folder of tests, the names of all tests below it."""
        tests: dict[str, set[str]] = {}
        for path, text in self.texts.items():
            if path.startswith("tests/"):
                cases = TEST_CASE.findall(text) if path.endswith(".cpp") else []
                names = {"".join(re.findall(LITERAL, literals)).replace("\\", "") for literals, _ in cases}
                for folder in path.split("/")[:-1]:
                    tests.setdefault(folder, set()).update(names)
        return tests

    def headings(self, page: str) -> list[str]:
        return re.findall(r"^#+ +(.*?) *$", FENCED.sub("", self.texts.get(page, "")), re.MULTILINE)

    def anchors(self, page: str) -> set[str]:
        """As GitHub makes them: a heading that comes again gets a number."""
        anchors: set[str] = set()
        for heading in self.headings(page):
            anchor = plain = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            repeats = 0
            while anchor in anchors:
                repeats += 1
                anchor = f"{plain}-{repeats}"
            anchors.add(anchor)
        return anchors


def wrong_links(tree: Tree, page: str, prose: str) -> Iterator[Finding]:
    for link in LINK.finditer(BACKTICKS.sub(blank, prose)):
        target = link[1] or link[2]
        if re.match(r"[a-z]+:", target):
            continue
        file, _, anchor = unquote(target).partition("#")
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page), file)) if file else page
        if path not in tree.paths:
            yield link.start(), f"the link {target} leads to no file"
        elif anchor and path.endswith(".md") and anchor not in tree.anchors(path):
            yield link.start(), f"the link {target} leads to no heading"


def is_missing_path(tree: Tree, word: str) -> bool:
    """A word is a path if it begins with a folder of the root, or ends as a source does."""
    if not re.fullmatch(r"\.?\w[\w./-]*", word):
        return False  # a pattern, a placeholder, or a path outside of the tree
    if "/" in word and word.split("/")[0] in tree.top_folders:
        return word.rstrip("/") not in tree.paths and word not in tree.stems
    is_source = word.endswith(SOURCE_ENDINGS) and word not in SOURCE_ENDINGS
    return is_source and not any(f"/{path}".endswith(f"/{word}") for path in tree.paths)


def wrong_paths(tree: Tree, prose: str) -> Iterator[Finding]:
    for span in BACKTICKS.finditer(prose):
        for word in span[1].split():
            if is_missing_path(tree, word.removeprefix("./")):
                yield span.start(), f"the path {word} is not in the tree"


def wrong_test_names(tree: Tree, prose: str) -> Iterator[Finding]:
    for names in TEST_NAMES.finditer(prose):
        folder = names[1]
        if folder not in tree.tests:
            continue
        for quoted in QUOTED.finditer(prose, names.start(2), names.end(2)):
            name = one_line(quoted[1])
            if name not in tree.tests[folder]:
                yield quoted.start(), f'no test in {folder} has the name "{name}"'


def wrong_citations(tree: Tree, source: str) -> Iterator[Finding]:
    for citation in CITATION.finditer(COMMENT_BREAK.sub(blank, source)):
        page, anchor, sections, in_brackets, behind_comma = citation.groups("")
        if page not in tree.paths:
            yield citation.start(), f"there is no page {page}"
            continue
        headings = [heading.replace("`", "") for heading in tree.headings(page)]
        if anchor and anchor not in tree.anchors(page):
            yield citation.start(), f"{page} has no heading #{anchor}"
        for number in re.findall(r"\d+", sections):
            if not any(heading.startswith(f"{number}. ") for heading in headings):
                yield citation.start(), f"{page} has no section {number}"
        titles = {*headings, *(re.sub(r"^\d+\. ", "", heading) for heading in headings)}
        for quoted in QUOTED.findall(in_brackets + behind_comma):
            if one_line(quoted).replace("`", "") not in titles:
                yield citation.start(), f'{page} has no heading "{one_line(quoted)}"'


def history(text: str) -> Iterator[Finding]:
    own_text = QUOTATION.sub(blank, text)
    for what, pattern in HISTORY.items():
        for found in pattern.finditer(own_text):
            yield found.start(), f'"{one_line(found[0])}" is {what}, and the manual describes the present'


def findings(root: Path) -> list[str]:
    tree = Tree(root)
    lines = []
    for path, text in sorted(tree.texts.items()):
        if path.endswith(".md"):
            prose = FENCED.sub(blank, text)
            found = [*wrong_links(tree, path, prose), *wrong_paths(tree, prose), *wrong_test_names(tree, prose)]
            found += history(text) if MANUAL.fullmatch(path) else []
        else:
            found = list(wrong_citations(tree, text)) if "docs/" in text and path != SELF_TEST else []
        for place, words in sorted(found):
            line = text.count("\n", 0, place) + 1
            lines.append(f"{path}:{line}: {words}")
    return lines


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("root", nargs="?", type=Path, default=Path(__file__).resolve().parents[2],
                        help="the tree (the one that this script lies in)")
    root = parser.parse_args().root
    if not (root / "docs").is_dir():
        parser.error(f"{root} has no folder docs")
    found = findings(root)
    print(*found, f"{len(found)} references are wrong", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
