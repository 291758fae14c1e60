#!/usr/bin/env python3
"""What a producer and a consumer may see, and what not."""
import unittest

from client_record import in_words, judge


def record(sent: str, confirmed: str, consumed: str) -> str:
    """Each letter is a message."""
    return "".join(f"{what} {body}\n" for what, bodies in (("sent", sent), ("consumed", consumed), ("confirmed", confirmed))
                   for body in bodies)


class Verdicts(unittest.TestCase):
    def test_doubles_are_counted_and_allowed(self) -> None:
        found = judge(record("12", "12", "12122"), "amqp", is_whole=True)
        self.assertEqual(found.violations, [])
        self.assertEqual(in_words("amqp", found.counts),
                         "over AMQP: 2 confirmed, 0 not confirmed, 2 consumed, 3 doubles, 0 missing")

    def test_a_message_without_a_confirm_may_come_or_not(self) -> None:
        found = judge(record("123", "1", "12"), "amqp", is_whole=True)
        self.assertEqual((found.violations, found.counts["unconfirmed"]), ([], 2))

    def test_a_confirmed_message_that_is_never_consumed_is_named_however_many_others_came(self) -> None:
        self.assertEqual(judge(record("1234", "123", "1134"), "amqp", is_whole=True).violations,
                         ["over AMQP 1 confirmed messages were never consumed: 2"])

    def test_a_routed_message_is_owed_to_each_of_its_queues(self) -> None:
        lines = "sent a:1\nsent b:1\nconfirmed a:1\nconfirmed b:1\nconsumed a:1\n"
        self.assertEqual(judge(lines, "routed", is_whole=True).violations,
                         ["through AMQP exchanges 1 confirmed messages were never consumed: b:1"])

    def test_a_run_without_a_confirm_has_proved_nothing(self) -> None:
        for each in ("", record("12", "", "12")):
            self.assertEqual(judge(each, "amqp", is_whole=True).violations, ["over AMQP nothing was confirmed at all"])

    def test_a_message_that_nobody_sent_is_found(self) -> None:
        self.assertIn("nobody had sent: x", judge(record("1", "1", "1x"), "amqp", is_whole=True).violations[0])

    def test_a_run_that_broke_off_calls_nothing_lost(self) -> None:
        found = judge(record("12", "12", "1") + "consu", "amqp", is_whole=False)
        self.assertEqual((found.violations, found.counts["missing"]), ([], 1))

    def test_kafka_clients_may_read_a_record_again_and_find_a_later_commit(self) -> None:
        lines = "stored 0 0 2\nstored 1 0 1\nstored 0 0 2\nposition 0 1 1\nposition 0 1 2\n"
        self.assertEqual(judge(record("12", "12", "212") + lines, "kafka", is_whole=True).violations, [])

    def test_each_broken_promise_to_kafka_clients_is_named(self) -> None:
        for lines, words in (("stored 0 0 1\nstored 0 1 1\n", "messages were stored twice: 1"),
                             ("stored 0 7 1\nstored 0 7 2\n", "offsets held two messages: 0/7"),
                             ("stored 0 10 1\nstored 0 9 2\n", "messages were overtaken: 1"),
                             ("position 3 1 -1001\n", "commits were forgotten: 3/1 became -1001"),
                             ("failed _FATAL\n", "errors reached the application: _FATAL")):
            self.assertEqual(judge(record("12", "12", "12") + lines, "kafka", is_whole=True).violations,
                             [f"over Kafka's protocol 1 {words}"])


if __name__ == "__main__":
    unittest.main()
