#!/usr/bin/python3
"""Writes the blocks of C++ in docs/outbox.md as one program, whose argument names the block that it runs.

Example: tests/ends/commands/page_program.py page_program.cpp
"""
import argparse
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from desk import ROOT, page  # noqa: E402

BEGINNING = """// Written from docs/outbox.md.
#include "net/ends/inbox.hpp"
#include "net/ends/outbox.hpp"
#include "net/ends/postgresql.hpp"
#include "net/ends/sqlite.hpp"

#include <cstdlib>

int main(int, char** words) {
  waybill::client client{std::getenv("WAYBILL_SERVERS")};
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source", type=Path, help="the file to write")
    source = parser.parse_args().source
    blocks = page.sections(ROOT / "docs" / "outbox.md")["C++"].files
    cases = [f'if (words[1] == std::string{{"{name}"}}) {{\n{text}return 0;\n}}\n' for name, text in blocks.items()]
    source.write_text(BEGINNING + "".join(cases) + "return 2;\n}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
