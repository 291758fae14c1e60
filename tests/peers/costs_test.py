#!/usr/bin/env python3
"""The processor time of what a bench measured, found among that of all it did."""
import sys
import unittest

sys.dont_write_bytecode = True
from support.costs import busiest  # noqa: E402


class Busiest(unittest.TestCase):
    def test_it_is_what_was_used_between_two_idle_times(self):
        # A look every half second: idle for 2 s, one processor for 4 s, idle for 2 s.
        looks = [(each / 2, min(max(each / 2 - 2, 0), 4)) for each in range(17)]
        self.assertEqual(busiest(looks, 4), 4)
        self.assertEqual(busiest(looks, 3), 3)
        self.assertEqual(busiest(looks, 6), 4)

    def test_looks_that_end_too_early_give_all_there_is(self):
        self.assertEqual(busiest([(0, 1), (1, 3)], 5), 2)


if __name__ == "__main__":
    unittest.main()
