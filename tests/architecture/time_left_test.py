#!/usr/bin/env python3
"""Tests the estimate that ./quickstart shows while it builds."""

import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "scripts/time-left.awk"
WEIGHTS = "# seconds\n900 actors/hot\n297 std/cmake_pch\n"
LARGE = "[1/4] Building CXX object actors/CMakeFiles/actors.dir/Unity/unity_hot_cxx.cxx.o\n"
HEADER = "[2/4] Building CXX object CMakeFiles/std.dir/cmake_pch.hxx.gch\n"
UNLISTED = "[3/4] Building CXX object apps/CMakeFiles/node.dir/main.cpp.o\n"
PLAN = LARGE + HEADER + UNLISTED + "[4/4] Linking CXX executable waybilld\n"


def estimate(elapsed: int, *texts: str) -> str:
    with tempfile.TemporaryDirectory() as directory:
        files = [Path(directory, str(number)) for number in range(len(texts) + 1)]
        for file, text in zip(files, [WEIGHTS, *texts]):
            file.write_text(text)
        return subprocess.run(["awk", "-v", f"elapsed={elapsed}", "-v", "jobs=2", "-f", SCRIPT, *files],
                              check=True, capture_output=True, text=True).stdout.strip()


class TimeLeftTest(unittest.TestCase):
    def test_the_first_estimate_divides_the_weights_among_the_processors(self) -> None:
        self.assertEqual(estimate(0, PLAN), "10")
        self.assertEqual(estimate(0, PLAN, ""), "0 % compiled, about 10 min left")
        self.assertEqual(estimate(0, "ninja: no work to do.\n"), "0")

    def test_progress_counts_weights_and_not_units(self) -> None:
        self.assertEqual(estimate(450, PLAN, LARGE), "75 % compiled, about 3 min left")
        self.assertEqual(estimate(150, PLAN, HEADER + UNLISTED), "25 % compiled, about 8 min left")
        self.assertEqual(estimate(600, PLAN, PLAN), "linking")

    def test_the_estimate_follows_the_pace_of_the_machine(self) -> None:
        self.assertEqual(estimate(1980, PLAN, LARGE), "75 % compiled, about 10 min left")
        self.assertEqual(estimate(2, PLAN, LARGE), "75 % compiled, about 1 min left")


if __name__ == "__main__":
    unittest.main()
