#!/usr/bin/env python3
"""When a cluster that confirms nothing has an excuse, and when not."""
import unittest

import stalls
from stalls import PATIENCE, dead_ends

END = 90


def busy(*spans, partition=0):
    return {(second, partition): 100 for first, end in spans for second in range(first, end)}


def fault(begin, end, *whom):
    return {"begin": begin, "end": end, "whom": list(whom)}


def sentences(events, confirmed, partitions=1):
    return [words for words, _ in stalls.stalls(events, confirmed, partitions, END)]


class Stalls(unittest.TestCase):
    def test_a_cluster_that_stands_still_for_one_node_is_found(self):
        found = sentences([fault(10.5, 60, "2")], busy((0, 11), (60, END)))
        self.assertEqual(len(found), 1)
        self.assertIn("from second 11 on", found[0])
        self.assertIn("anything: 2", found[0])

    def test_it_has_time_to_go_on_without_it(self):
        self.assertEqual(sentences([fault(10, 60, "2")], busy((0, 11), (10 + PATIENCE, END))), [])

    def test_a_full_disk_may_refuse_for_as_long_as_it_is_full(self):
        full = [fault(10, 40, "2") | {"fault": "full-disk"}]
        self.assertEqual(sentences(full, busy((0, 11), (45, END))), [])
        self.assertEqual(len(sentences(full, busy((0, 11), (70, END)))), 1)

    def test_while_two_suffer_it_may_wait(self):
        both = [fault(10, 60, "2"), fault(12, 58, "3")]
        self.assertEqual(sentences(both, busy((0, 11), (60, END))), [])
        self.assertEqual(sentences([fault(10, 60, "2", "3")], busy((0, 11), (60, END))), [])

    def test_who_was_away_comes_back_after_zookeeper(self):
        for_a_moment = [fault(10, 60, "zookeeper"), fault(20, 20.1, "3")]
        self.assertEqual(sentences(for_a_moment, busy((0, 21), (60, END))), [])
        self.assertEqual(len(sentences(for_a_moment[:1], busy((0, 21), (60, END)))), 1)

    def test_a_cluster_that_stands_still_for_nothing_is_found(self):
        self.assertIn("none at all", sentences([], busy((0, 10), (50, END)))[0])

    def test_silence_after_the_last_fault_is_found(self):
        self.assertIn("from second 30 on", sentences([fault(10, 30, "2", "3")], busy((0, 11)))[0])

    def test_one_partition_that_stands_still_is_found_among_others(self):
        found = sentences([], busy((0, END)) | busy((0, 40), partition=1), partitions=2)
        self.assertEqual(len(found), 1)
        self.assertIn("from second 40 on nothing was confirmed for 20 s in partition 1,", found[0])

    def test_producers_that_wait_for_consumers_are_no_stall(self) -> None:
        def found(acked: dict[int, int], waits: list[list[float]]) -> int:
            return len(stalls.stalls([], busy((0, 10), (50, END)), 1, END, stalls.draining_seconds(acked, waits)))
        acks = dict.fromkeys(range(10, 50), 100)
        self.assertEqual(found(acks, []), 0)
        self.assertEqual(found(acks, [[9.9, 40.2]]), 1, "a message waited for its confirm")
        self.assertEqual(found(dict.fromkeys(acks, 0), []), 1, "the consumers got nothing either")

    def test_a_partition_that_never_works_again_is_found(self):
        confirmed = busy((0, END)) | busy((0, 80), partition=1)
        self.assertIn("in partition 1", dead_ends(confirmed, 2, 80.5, END)[0][0])
        self.assertEqual(dead_ends(confirmed | busy((85, 86), partition=1), 2, 80.5, END), [])


if __name__ == "__main__":
    unittest.main()
