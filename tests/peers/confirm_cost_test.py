#!/usr/bin/env python3
"""What confirm-cost takes for a confirm's path does not depend on how long its run took."""
import runpy
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
Profile = runpy.run_path(str(Path(__file__).with_name("confirm-cost")))["Profile"]
CONFIRMS = 1000


def counts(*, ticks: int = 0, reads: int = 2 * CONFIRMS) -> Any:
    """Confirms and ticks run `turn`, of 100 instructions. Confirms read the clock `reads` times, and a tick reads it twice."""
    turns, reads = CONFIRMS + ticks, reads + 2 * ticks
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(f"fn=(1) loop\ncfn=(2) turn\ncalls={turns} 0\n0 0\n"
                   f"fn=(2)\n0 {100 * turns}\ncfn=(3) clock_gettime\ncalls={reads} 0\n0 0\n"
                   f"fn=(3)\n0 {10 * reads}\n")
        file.flush()
        return Profile(Path(file.name)).counts(CONFIRMS)


class Counts(unittest.TestCase):
    def test_timers_in_the_same_functions_count_only_in_all(self) -> None:
        for ticks in 0, 100, 400:
            found = counts(ticks=ticks)
            self.assertEqual(found["path"],
                             {"instructions": 120, "allocations": 0, "clock_reads": 2, "actor_messages": 0, "functions": 2})
            self.assertEqual(found["all"]["clock_reads"], 2 + 2 * ticks / CONFIRMS)

    def test_a_further_call_of_nine_in_ten_confirms_counts(self) -> None:
        path = counts(reads=2900)["path"]
        self.assertEqual((path["clock_reads"], path["instructions"]), (3, 130))


if __name__ == "__main__":
    unittest.main()
