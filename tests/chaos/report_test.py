#!/usr/bin/env python3
"""The page and the words of a chaos run: what was good looks good, and what was not is to be seen."""
import unittest

import charts
import node_logs
import report


def led(partition, epoch, first, last, leader="1", in_sync="1,2,3"):
    return {"partition": partition, "epoch": epoch, "first": first, "last": last, "leader": leader, "in_sync": in_sync}


def run(**changes):
    found = {"confirmed": 4000, "delivered": 12000, "repeated": 3, "dead": 1, "waits": [[1.0, 0.2], [3.1, 7.5]],
             "promises": [{"promise": "Nothing is lost", "looked_at": 4000, "broken": 0, "skipped": False}],
             "seconds": [{"second": second, "confirmed": 1000, "acked": 3000, "median_ms": 4.0, "worst_ms": 200.0}
                         for second in range(4)],
             "leaders": [led(0, 1, 0, 1.8), led(0, 2, 2.5, 4, "2", "2,3")]}
    events = [{"fault": "kill", "whom": ["1"], "how": "", "begin": 1.8, "end": 3, "what": ""},
              {"fault": "stop", "whom": ["zookeeper"], "how": "", "begin": 2, "end": 3, "what": ""}]
    return {"about": "seed 7, 4 s", "seed": 7, "command": "tests/chaos/run --seed 7", "skipped": "",
            "nodes": list("123"), "partitions": 1, "events": events, "found": found, "compared": "all alike",
            "violations": [], "notes": [],
            "kept_in": "", "ended": "now", **changes}


def wrong(count):
    return [{"words": f"message {number} was lost", "at": 2.5} for number in range(count)]


class Page(unittest.TestCase):
    def test_a_good_run_says_so_and_how_to_repeat_it(self):
        page = report.page(run())
        self.assertIn("Nothing was lost: 4,000 messages", page)
        self.assertIn("tests/chaos/run --seed 7", page)
        self.assertIn("stop zookeeper", page)
        self.assertIn('class="election"', page)
        self.assertNotIn("What is wrong", page)
        self.assertNotIn('class="mark"', page)

    def test_what_is_wrong_is_named_and_marked_and_much_of_it_is_folded(self):
        page = report.page(run(violations=wrong(9), kept_in="/tmp/x"))
        self.assertIn("9 things are wrong", page)
        self.assertIn("<summary>6 more like these</summary>", page)
        self.assertIn('class="mark"', page)
        self.assertIn("VIOLATION: and 6 more like these", report.summary(run(violations=wrong(9))))

    def test_a_run_without_a_history_has_a_page_too(self):
        page = report.page(run(found={}, violations=wrong(1), kept_in="/tmp/x"))
        self.assertIn("message 0 was lost", page)

    def test_what_was_left_out_or_excused_is_said(self):
        page = report.page(run(skipped="SKIPPED 2 of 4 faults", notes=[{"words": "2 ended by itself", "at": 1}]))
        self.assertIn("SKIPPED 2 of 4 faults", page)
        self.assertIn("Excused: 2 ended by itself", page)

    def test_what_went_over_amqp_is_counted(self):
        done = run(amqp={"confirmed": 1200, "unconfirmed": 4, "consumed": 1202, "doubles": 7, "missing": 0})
        self.assertIn("<dt>doubles over AMQP</dt><dd>7</dd>", report.page(done))
        self.assertIn("over AMQP: 1,200 confirmed", "\n".join(report.summary(done)))
        self.assertNotIn("AMQP", report.page(run(amqp={})))

    def test_several_runs_have_a_line_each(self):
        head, first, second, faults = report.table_of_runs([run(), run(seed=8, violations=wrong(2))])
        self.assertIn("violations", head)
        self.assertRegex(first, r"^ +7 +4,000 .* 1 +7.5 s +0$")
        self.assertRegex(second, r"^ +8 .* 2$")
        self.assertEqual(faults, "faults of all runs: kill 2, stop 2")


class Charts(unittest.TestCase):
    def test_nobody_is_drawn_where_nobody_led(self):
        seen = [led(0, 1, 0, 4), led(0, 1, 4.5, 6), led(0, 1, 9, 12)]
        self.assertEqual([(each["first"], each["last"]) for each in charts.one_bar_each(seen, ("in_sync",))],
                         [(0, 6), (9, 12)])
        seen[1]["in_sync"] = "1,2"
        self.assertEqual([(each["first"], each["last"]) for each in charts.one_bar_each(seen, ("in_sync",))],
                         [(0, 4.5), (4.5, 6), (9, 12)])

    def test_each_epoch_but_the_first_is_an_election(self):
        self.assertEqual(charts.elections([led(0, 3, 0, 2), led(0, 5, 4, 5), led(0, 5, 3, 4), led(1, 1, 0, 9)]),
                         [(0, 5, 3)])


class Logs(unittest.TestCase):
    def test_alarms_of_lost_messages_and_failed_assertions_are_found_and_others_are_not(self):
        grave = ["12:00 error ALARM books-differ (chaos/1, node 2): the log differs",
                 "waybill: storage/store.cpp:7: this must be true and is not: a == b"]
        usual = ["12:00 warning ALARM under-replicated (chaos/1): one of 3 is away",
                 "12:01 info books-differ has cleared: all is well"]
        self.assertEqual(node_logs.grave_lines(grave + usual), grave)

    def test_books_that_a_damaged_copy_upset_are_no_fault_once_it_is_given_up(self):
        found = ["12:00 error ALARM books-unbalanced (chaos/1): an audit of chaos/1 found: a message is gone"]
        self.assertEqual(node_logs.grave_lines(found), found)
        self.assertEqual(node_logs.grave_lines([*found, "12:00 warning ALARM copy-renewed (chaos/2): given up"]), found)
        self.assertEqual(node_logs.grave_lines([*found, "12:00 warning ALARM copy-renewed (chaos/1): given up"]), [])


if __name__ == "__main__":
    unittest.main()
