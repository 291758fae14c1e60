#!/usr/bin/python3
"""What the twins may differ in, and what they may not."""
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
from ending import LATECOMER  # noqa: E402
from oracle import CONFIRMED, DELETED, OVERFLOW, Group, Message, Topic  # noqa: E402
from steps.declaring import COPY_GROUP  # noqa: E402
from twin import Delivery, Difference, Twins  # noqa: E402
from world import Kafka, World  # noqa: E402


class Deliveries(unittest.TestCase):
    def setUp(self) -> None:
        self.original, self.twin = World(Kafka(""), Path()), World(Kafka(""), Path())
        self.twins = Twins(self.original, self.twin)
        for world in self.original, self.twin:
            topic = world.oracle.topics["orders"] = Topic("orders", groups={"billing": Group()})
            for number in 1, 3:
                topic.add(Message(number, 0, state=CONFIRMED))

    def differ(self, ours: set[int], theirs: set[int]) -> bool:
        self.twins.note_step()
        for world, numbers in (self.original, ours), (self.twin, theirs):
            world.reached = {("orders", "billing", each) for each in numbers}
        try:
            self.twins.compare_deliveries(self.original.reached, self.twin.reached)
        except Difference:
            return True
        return False

    def test_both_must_deliver_the_same(self) -> None:
        self.assertTrue(self.differ({1}, {1, 3}))
        self.assertTrue(self.differ({1, 3}, {1}))
        self.assertFalse(self.differ({1, 3}, {1, 3}))

    def test_no_fault_or_undo_excuses_a_message_that_the_original_lacks(self) -> None:
        self.original.was_disturbed = self.original.keeps_more = True
        self.original.last_undo = 4
        self.assertTrue(self.differ({1}, {1, 3}))

    def test_an_undo_may_bring_more_of_the_earlier_messages_only(self) -> None:
        self.original.last_undo = 2
        self.assertTrue(self.differ({1, 3}, {1}))
        self.assertFalse(self.differ({1, 3}, {3}))

    def lacks_at_the_end(self, group: str, ours_earlier: set[Delivery]) -> bool:
        """Message 1 comes to `group` on the twin alone."""
        for world in self.original, self.twin:
            world.oracle.topics["orders"].groups[group] = Group()
        self.original.last_undo, self.original.reached = 2, ours_earlier
        self.twins.note_step()
        try:
            self.twins.compare_deliveries(set(), {("orders", group, 1)})
        except Difference:
            return True
        return False

    def test_only_a_new_group_may_lack_what_an_undo_has_brought_to_another(self) -> None:
        self.assertTrue(self.lacks_at_the_end("shipping", {("orders", "billing", 1)}))
        self.assertTrue(self.lacks_at_the_end(LATECOMER, set()))
        self.assertFalse(self.lacks_at_the_end(LATECOMER, {("orders", "billing", 1)}))

    def test_a_copy_may_leave_messages_to_its_group_only_after_an_undo(self) -> None:
        for world in self.original, self.twin:
            world.oracle.topics["orders"].groups[COPY_GROUP] = Group()
        left = {("orders", COPY_GROUP, 3)}
        self.assertRaises(Difference, self.twins.compare_deliveries, left, set())
        self.assertTrue(self.lacks_at_the_end(COPY_GROUP, set()))
        self.twins.compare_deliveries(left, set())

    def test_a_dead_letter_that_waits_is_compared_until_a_deletion_may_have_met_it(self) -> None:
        self.original.oracle.held_up = {1}
        self.assertTrue(self.differ({3}, {1, 3}))
        for world in self.original, self.twin:
            world.oracle.topics["orders"].groups["billing"].excuse(DELETED)
        self.assertFalse(self.differ({3}, {1, 3}))
        self.assertTrue(self.differ({1}, {1, 3}))

    def test_a_purge_may_take_more_only_of_what_a_seek_back_has_reopened(self) -> None:
        def purge() -> None:
            for world in self.original, self.twin:
                world.oracle.topics["orders"].purge_all()

        self.original.last_undo = 4
        purge()
        self.original.oracle.topics["orders"].reopened = {1}
        self.assertTrue(self.differ({3}, {1, 3}))
        purge()
        self.assertFalse(self.differ({3}, {1, 3}))
        self.assertTrue(self.differ({1}, {1, 3}))

    def test_what_a_limit_drops_is_compared_until_a_fault(self) -> None:
        for world in self.original, self.twin:
            world.oracle.topics["orders"].groups["billing"].excuse(OVERFLOW, {1})
        self.assertTrue(self.differ({3}, {1, 3}))
        self.original.was_disturbed = True
        self.assertFalse(self.differ({3}, {1, 3}))
        self.assertTrue(self.differ({1}, {1, 3}))

    def test_a_message_that_only_one_consumer_has_acknowledged_is_not_compared(self) -> None:
        self.original.oracle.topics["orders"].settle("billing", {1}, "ack", True)
        self.assertTrue(self.differ(set(), {1, 3}))
        self.assertFalse(self.differ({3}, {1, 3}))


if __name__ == "__main__":
    unittest.main()
