#!/usr/bin/env python3
"""Plans of chaos runs: what a seed draws can be written and read again, and mistakes are named."""
import unittest

import plan
from faults import FAULTS

NODES = ["1", "2", "3"]


class Plans(unittest.TestCase):
    def test_a_seed_gives_the_same_plan_each_time_and_another_seed_another_one(self):
        drawn = plan.draw(7, 600, list(FAULTS), NODES)
        self.assertEqual(drawn, plan.draw(7, 600, list(FAULTS), NODES))
        self.assertNotEqual(drawn, plan.draw(8, 600, list(FAULTS), NODES))

    def test_a_drawn_plan_is_read_as_it_was_written(self):
        for seed in range(50):
            drawn = plan.draw(seed, 100 + 50 * seed, list(FAULTS), NODES)
            self.assertEqual(plan.parse(plan.to_text(drawn, "a seed"), NODES), drawn)

    def test_short_runs_have_every_kind_of_fault_between_them(self):
        drawn = [plan.draw(seed, 60, list(FAULTS), NODES) for seed in range(10)]
        self.assertEqual({line.fault for lines in drawn for line in lines}, set(FAULTS))
        for lines in drawn:
            self.assertGreaterEqual(len(lines), 12)
            self.assertLess(lines[-1].at, 60)

    def test_a_longer_run_has_every_kind_of_fault(self):
        for seed in range(50):
            self.assertEqual({line.fault for line in plan.draw(seed, 120, list(FAULTS), NODES)}, set(FAULTS))

    def test_disks_lie_everywhere_only_when_somebody_writes_so(self):
        self.assertEqual(plan.parse("5 power-cut all 3 lying", NODES), [plan.Line(5, "power-cut", "all", 3, "lying")])
        for seed in range(50):
            self.assertNotIn("lying", {line.how for line in plan.draw(seed, 100, list(FAULTS), NODES)})

    def test_what_is_not_said_is_as_usual_and_lines_come_in_order(self):
        read = plan.parse("20 slow-sync 2  # a comment\n\n3 kill leader,follower 1.5\n", NODES)
        self.assertEqual(read, [plan.Line(3, "kill", "leader,follower", 1.5),
                                plan.Line(20, "slow-sync", "2", FAULTS["slow-sync"].seconds[1], "200")])

    def test_mistakes_are_named_with_their_line(self):
        for text, said in {"1 kil leader": "no such fault: kil",
                           "1 kill 4": "and not for 4",
                           "1 power-cut 2": "power-cut is for all",
                           "1 stop leader": "stop is for zookeeper",
                           "soon kill 1": "no number of seconds",
                           "-1 kill 1": "not negative",
                           "1 cut-off 1 5 sideways": "but as both or in or out",
                           "1 slow-sync 1 5 much": "but as a number",
                           "1 kill": "a line is SECONDS"}.items():
            with self.subTest(text), self.assertRaisesRegex(plan.BadPlan, f"line 2: .*{said}"):
                plan.parse(f"0 kill 1\n{text}\n", NODES)
        with self.assertRaisesRegex(plan.BadPlan, "no fault"):
            plan.parse("# nothing\n", NODES)


if __name__ == "__main__":
    unittest.main()
