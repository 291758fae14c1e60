#!/usr/bin/python3
"""The oracle owes what the manual promises, and excuses only what the test has asked for."""
import sys
import unittest
from typing import Any

sys.dont_write_bytecode = True
from oracle import (CONFIRMED, KAFKA_GROUP, QUEUE, ROLLED_BACK, UNCONFIRMED, UNDECIDED, Finding, Group, Message,  # noqa: E402
                    Oracle, Topic)
from queue_settings import Policy, effective  # noqa: E402


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.oracle = Oracle()
        self.sent = 0

    def topic(self, *groups: str) -> Topic:
        return self.oracle.topics.setdefault("orders", Topic("orders", groups={each: Group() for each in groups}))

    def queue(self, name: str, arguments: dict[str, Any]) -> Topic:
        return self.oracle.topics.setdefault(name, Topic(name, kind="classic", arguments=arguments, groups={QUEUE: Group()}))

    def publish(self, topic: Topic, count: int, state: str = CONFIRMED, **more: Any) -> None:
        for _ in range(count):
            self.sent += 1
            topic.add(Message(self.sent, 0, state=state, **more))

    def owed(self, group: str, now: float = 0) -> list[int]:
        self.oracle.apply_settings(now)
        return [debt.message.number for where, debt in self.oracle.debts() if where == group and debt.is_open()]


class Groups(Case):
    def test_compaction_spares_only_new_groups_the_older_messages_of_a_key(self) -> None:
        topic = self.topic("old")
        topic.was_compacted = True
        self.publish(topic, 2, key="a")
        self.publish(topic, 1, ROLLED_BACK, key="a")
        self.publish(topic, 2)
        topic.create_group("new")
        self.assertEqual((self.owed("orders/old"), self.owed("orders/new")), ([1, 2, 4, 5], [2, 4, 5]))

    def test_only_an_ordered_group_keeps_the_order_of_a_key_across_a_growth(self) -> None:
        topic = self.topic("plain", "ordered")
        topic.groups["ordered"].ordered = True
        self.publish(topic, 1, key="a")
        topic.grow(2)
        self.publish(topic, 1, key="a")
        topic.check_order("plain", [(2, True), (1, True)])
        self.assertRaises(Finding, topic.check_order, "ordered", [(2, True), (1, True)])

    def test_a_confirmed_message_is_owed_until_it_is_acknowledged(self) -> None:
        topic = self.topic("a", "b")
        self.publish(topic, 3)
        self.publish(topic, 1, UNCONFIRMED)
        topic.settle("a", {1}, "ack", True)
        topic.settle("a", {2}, "reject", True)
        self.assertEqual((self.owed("orders/a"), self.owed("orders/b")), ([2, 3], [1, 2, 3]))

    def test_a_new_group_is_owed_what_is_unsettled_or_was_only_filtered(self) -> None:
        topic = self.topic("a")
        topic.groups["a"].tag = "red"
        self.publish(topic, 2, tag="red")
        self.publish(topic, 1, tag="blue")
        topic.deliver("a", {1})
        topic.settle("a", {1}, "ack", True)
        self.assertEqual(self.owed("orders/a"), [2])
        topic.create_group("new")
        self.assertEqual(self.owed("orders/new"), [2, 3])

    def test_a_seek_back_undoes_a_seek_but_not_a_purge(self) -> None:
        topic = self.topic("a")
        self.publish(topic, 1)
        topic.purge("a")
        self.publish(topic, 1)
        topic.seek_to_end("a")
        self.assertEqual(self.owed("orders/a"), [])
        topic.seek_to_start("a")
        self.assertEqual(self.owed("orders/a"), [2])
        topic.undo_purge("a")
        self.assertEqual(self.owed("orders/a"), [1, 2])

    def test_a_restore_takes_filtered_messages_from_new_groups_only_after_an_empty_purge(self) -> None:
        for purged, left in (0, []), (1, [3]):
            topic = Topic("orders", groups={"a": Group(tag="red")})
            self.oracle.topics["orders"] = topic
            self.publish(topic, purged, tag="red")
            topic.purge("a")
            self.publish(topic, 1, tag="blue")
            self.oracle.apply_settings(0)
            topic.undo_purge("a")
            self.assertEqual([each.number for each in topic.for_new_groups() if each.tag == "blue"], left)

    def test_retention_excuses_only_what_is_old_enough(self) -> None:
        topic = self.topic("a")
        topic.retain_age = 5
        self.publish(topic, 1)
        self.assertEqual((self.owed("orders/a", 4), self.owed("orders/a", 5)), ([1], []))

    def test_a_topic_that_vanishes_still_owes(self) -> None:
        self.publish(self.topic("a"), 1)
        self.oracle.forget("orders")
        self.assertEqual(self.owed("orders/a"), [1])

    def test_wrong_deliveries_are_findings(self) -> None:
        topic = self.topic("a")
        for state in CONFIRMED, CONFIRMED, UNDECIDED, ROLLED_BACK:
            self.publish(topic, 1, state)
        topic.settle("a", {1}, "ack", True)
        for number, kind in (1, "repeated"), (3, "uncommitted"), (4, "uncommitted"):
            with self.assertRaisesRegex(Finding, kind):
                topic.deliver("a", {number})
        topic.check_order("a", [(2, True), (1, False)])
        with self.assertRaisesRegex(Finding, "disordered"):
            topic.check_order("a", [(2, True), (1, True)])

    def test_keep_covers_filtered_messages_only_if_it_came_first(self) -> None:
        topic = self.topic("billing")
        topic.groups["billing"].tag = "green"
        for _ in range(2):
            self.publish(topic, 1, tag="blue")
            self.oracle.apply_settings(0)
            topic.keep(True, False)
        self.assertEqual(list(topic.kept.debts), [2])

    def test_a_compacted_topic_keeps_last_values_whatever_its_keep(self) -> None:
        topic = self.topic()
        topic.keep(True, True)
        self.publish(topic, 1, key="a")
        topic.deliver("a", {1})
        for is_compacted, left in (True, [1]), (False, []):
            topic.keep(False, is_compacted)
            self.assertEqual([each.number for each in topic.for_new_groups()], left)

    def test_compaction_passes_only_an_idle_kafka_group(self) -> None:
        topic = self.topic("native", KAFKA_GROUP)
        topic.passes_idle_from = 10
        self.publish(topic, 1, key="a")
        self.assertEqual([self.owed(f"orders/{KAFKA_GROUP}", now) for now in (9, 10)], [[1], []])
        self.assertEqual(self.owed("orders/native", 10), [1])

    def test_a_copy_leaves_the_backlog_to_a_later_group(self) -> None:
        topic = self.topic()
        self.publish(topic, 2)
        topic.copy_without_claim()
        topic.create_group("later")
        self.assertEqual(self.owed("orders/later"), [1, 2])


class History(Case):
    def settled(self, topic: Topic) -> Topic:
        self.publish(topic, 1)
        for name in topic.groups:
            topic.deliver(name, {self.sent})
            topic.settle(name, {self.sent}, "ack", True)
        return topic

    def replayed(self, topic: Topic, name: str, now: float = 0) -> list[int]:
        self.oracle.apply_settings(now)
        topic.seek_to_start(name)
        return self.owed(f"{topic.name}/{name}", now)

    def test_only_a_seek_reaches_it(self) -> None:
        topic = self.settled(self.topic("old"))
        topic.create_group("new")
        self.assertEqual((self.owed("orders/old"), self.owed("orders/new")), ([], []))
        self.assertEqual((self.replayed(topic, "new"), self.replayed(topic, "old")), ([1], [1]))

    def test_a_replay_is_not_passed_on(self) -> None:
        topic = self.settled(self.topic("old"))
        self.assertEqual(self.replayed(topic, "old"), [1])
        topic.create_group("new")
        self.assertEqual(self.owed("orders/new"), [])

    def test_it_has_only_what_came_since_it_was_last_off(self) -> None:
        topic = self.settled(self.topic("a"))
        for wanted in False, True:
            topic.set_history(wanted)
            self.settled(topic)
        self.assertEqual(self.replayed(topic, "a"), [3])

    def test_a_purge_hides_it_from_one_group_or_from_all(self) -> None:
        topic = self.settled(self.topic("a", "b"))
        topic.purge("a")
        self.assertEqual((self.replayed(topic, "a"), self.replayed(topic, "b")), ([], [1]))
        topic.purge_all()
        topic.create_group("new")
        self.assertEqual(self.replayed(topic, "new"), [])

    def test_retention_ends_it(self) -> None:
        topic = self.settled(self.topic("a"))
        topic.retain_age = 5
        self.oracle.apply_settings(5)
        self.assertEqual(topic.in_history(), [])

    def test_a_queue_has_none(self) -> None:
        self.assertEqual(self.settled(self.queue("jobs", {})).in_history(), [])


class Queues(Case):
    def test_a_limit_excuses_the_oldest_that_no_consumer_holds(self) -> None:
        queue = self.queue("jobs", {"max-length": 2})
        self.publish(queue, 5)
        queue.hold(QUEUE, [1, 5], True)
        self.assertEqual(self.owed("jobs/queue"), [1, 3, 4, 5])

    def test_a_refusing_limit_excuses_nothing(self) -> None:
        self.publish(self.queue("jobs", {"max-length": 1, "overflow": "reject-publish"}), 2)
        self.assertEqual(self.owed("jobs/queue"), [1, 2])

    def test_a_dead_letter_exchange_passes_the_debt_on(self) -> None:
        target = self.queue("failed", {})
        self.publish(self.queue("jobs", {"message-ttl": 1000, "dead-letter-routing-key": "failed"}), 1)
        self.assertEqual(self.owed("failed/queue", 2), [1])
        target.settle(QUEUE, {1}, "ack", True)
        self.assertEqual(self.owed("jobs/queue", 2), [])

    def test_an_overflow_with_priorities_leaves_other_queues_comparable(self) -> None:
        self.queue("failed", {})
        self.publish(self.queue("plain", {"max-length": 1}), 2)
        self.publish(self.queue("within", {"max-length": 2, "max-priority": 9}), 2)
        self.publish(self.queue("ranked", {"max-length": 1, "max-priority": 9, "dead-letter-routing-key": "failed"}), 2)
        self.oracle.apply_settings(0)
        self.assertEqual(self.oracle.incomparable, {"ranked", "failed"})

    def test_a_quorum_queue_is_comparable_until_it_overflows_after_a_requeue(self) -> None:
        queues = [self.queue(name, {"max-length": 2}) for name in ("classic", "quorum")]
        for incomparable in set(), {"quorum"}:
            for queue in queues:
                queue.kind = queue.name
                self.publish(queue, 3)
                self.oracle.apply_settings(0)
                queue.settle(QUEUE, {self.sent}, "requeue", True)
            self.oracle.apply_settings(0)
            self.assertEqual(self.oracle.incomparable, incomparable)

    def test_a_queue_is_comparable_until_it_overflows_with_letters_that_had_no_route(self) -> None:
        self.publish(self.queue("jobs", {"message-ttl": 1000, "dead-letter-routing-key": "failed"}), 1)
        self.oracle.apply_settings(2)
        target = self.queue("failed", {"max-length": 2})
        for count, incomparable in (1, set()), (1, {"failed"}):
            self.publish(target, count)
            self.oracle.apply_settings(2)
            self.assertEqual(self.oracle.incomparable, incomparable)

    def test_dead_letters_are_held_up_once_their_target_may_have_refused_one(self) -> None:
        target = self.queue("failed", {"max-length": 1, "overflow": "reject-publish"})
        source = self.queue("jobs", {"max-length": 1, "dead-letter-routing-key": "failed"})
        self.publish(source, 2)
        self.oracle.apply_settings(0)
        self.assertEqual(self.oracle.held_up, set())
        self.publish(target, 1)
        self.publish(source, 1)
        self.oracle.apply_settings(0)
        self.assertLessEqual({1, 2}, self.oracle.held_up)
        self.assertNotIn(3, self.oracle.held_up)

    def test_only_an_exclusive_target_may_take_dead_letters_with_it_after_its_end(self) -> None:
        for name, is_exclusive in ("durable", False), ("exclusive", True):
            self.queue(name, {}).is_exclusive = is_exclusive
            self.publish(self.queue(f"to-{name}", {"message-ttl": 1000, "dead-letter-routing-key": name}), 1)
            self.oracle.delete(name)
        self.assertEqual([self.owed("to-durable/queue", 2), self.owed("to-exclusive/queue", 2)], [[1], []])

    def test_a_queue_takes_the_best_policy_that_suits_its_type(self) -> None:
        policies = {"mirror": Policy(".*", {"ha-mode": "all"}, 1), "short": Policy(r"\Ajobs\z", {"max-length": 2}, 0)}
        self.assertEqual(effective("jobs", "quorum", {"max-length": 8}, policies), {"max-length": 2})
        self.assertEqual(effective("jobs", "classic", {}, policies), {"ha-mode": "all"})
        self.assertEqual(effective("jobs.failed", "quorum", {}, policies), {})


if __name__ == "__main__":
    unittest.main()
