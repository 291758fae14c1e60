#!/usr/bin/python3
"""`waybill consume --worker`, with good and bad workers.

Example: tests/ends/commands/worker_test.py --bin build/release/apps
"""
import base64
import json
import os
import re
import select
import sys

sys.dont_write_bytecode = True
from desk import Desk, parse_bin, play  # noqa: E402
from support.checks import must, until  # noqa: E402

# Does what each body says.
OBEDIENT = """
import json, os, sys, time
for line in sys.stdin:
    body = json.loads(line)["body"]
    with open("worked", "a") as file:
        print(body, os.getpid(), file=file)
    if body == "raise":
        raise ValueError("no such card")
    if body == "kill":
        os.kill(os.getpid(), 9)
    if body == "hang":
        time.sleep(1000)
    os.write(1, {"chat": b"debugging\\nok\\n", "twice": b"ok\\nok\\n", "never": b"never card is stolen\\n",
                 "flood": b"x" * 100_000, "windows": b"ok\\r\\n"}.get(body, b"ok\\n"))
    if body == "leave":
        break
"""


def a_line_has_all_of_the_message_in_ascii(desk: Desk) -> None:
    desk.topic("lines")
    odd, large = base64.b64encode(b"\xff\x00\n").decode(), "Grüße\u2028\n" * 50_000
    desk.add("lines", {"key": "k", "headers": [{"name": "a", "value": "1"}, {"name": "a", "value": "2"}], "body": large},
             {"key_base64": odd, "body_base64": odd})
    desk.write("copier.py", "import sys\nfor line in sys.stdin.buffer:\n    open('lines', 'ab').write(line)\n"
                            "    print('ok', flush=True)\nprint('good bye', file=sys.stderr)\n")
    desk.says(0, "good bye", "consume", "lines", "--group", "g", "--max", "2", "--worker", "python3 copier.py")
    must("lines are ASCII", (desk.folder / "lines").read_bytes().isascii())
    first, second = map(json.loads, desk.lines("lines"))
    must("the record is there", (first["group"], first["place"], second["place"]) == ("g", 0, 1)
         and re.fullmatch(r"\d+/0/[0-9a-f.]+", first["log"]), second)
    must("text comes as it is", (first["key"], first["body"]) == ("k", large)
         and [each["value"] for each in first["headers"]] == ["1", "2"])
    must("other bytes come as base64", (second["key_base64"], second["body_base64"]) == (odd, odd) and "body" not in second)
    must("`ok` acknowledges", desk.is_settled("lines", "g"))


def only_the_message_in_hand_pays_for_a_bad_worker(desk: Desk) -> None:
    bodies = "first second raise a kill b chat c twice d never e flood windows leave f".split()
    desk.topic("bad", *map(str.encode, bodies), attempts=1)
    desk.write("obedient.py", OBEDIENT)
    desk.says(3, "5 failed (5 dead letters)", "consume", "bad", "--group", "g", "--max", str(len(bodies)),
              "--worker", "exec python3 obedient.py")
    dead = desk.dead("bad")
    must("an answer without an end is cut", dead.pop("flood").startswith("xxx"))
    must("each has its reason", dead == {"raise": "ValueError: no such card", "kill": "ended by signal 9 (Killed)",
                                         "chat": "debugging", "never": "card is stolen"}, dead)
    worked = [line.split() for line in desk.lines("worked")]
    must("no stray `ok` stands for another message", [body for body, _ in worked] == bodies, worked)
    by = {body: process for body, process in worked}
    must("a good worker stays", by["first"] == by["second"] and by["never"] == by["e"], by)
    must("one that is out of step does not", by["chat"] != by["c"] and by["twice"] != by["d"], by)


def messages_go_together_and_fail_alone(desk: Desk) -> None:
    bodies = [str(each) for each in range(200)]
    desk.topic("many", *map(str.encode, bodies), attempts=1)
    desk.write("many.py", "import json, sys\nfor line in sys.stdin:\n    bodies = [m['body'] for m in json.loads(line)]\n"
                          "    assert '7' not in bodies, 'seven'\n    print(*bodies, file=open('many', 'a'), flush=True)\n"
                          "    print('ok', flush=True)\n")
    desk.says(3, "199 messages done and acknowledged, 1 failed", "consume", "many", "--group", "g", "--max", "200",
              "--together", "20", "--worker", "python3 many.py")
    must("only the culprit pays", desk.dead("many") == {"7": "AssertionError: seven"}, desk.dead("many"))
    lines = [line.split() for line in desk.lines("many")]
    must("all others are done once, in order", sum(lines, []) == bodies[:7] + bodies[8:], lines)
    must("a line has several, and no more than asked", 1 < max(map(len, lines)) <= 20, lines)


def a_worker_that_hangs_is_killed(desk: Desk) -> None:
    desk.topic("slow", b"hang", attempts=1)
    desk.call("consume", "slow", "--group", "g", "--max", "1", "--exec-timeout", "300ms", "--worker", "python3 obedient.py",
              status=3)
    must("the reason says so", desk.dead("slow") == {"hang": "took longer than 300ms"}, desk.dead("slow"))


def a_program_that_is_no_worker_costs_no_attempt(desk: Desk) -> None:
    desk.topic("typo", b"one", attempts=1)
    consume = ("consume", "typo", "--group", "g", "--max", "1", "--worker")
    desk.says(1, "not found", *consume, "./no-such-worker")
    desk.says(1, "wrote `ok` before it had read a message", *consume, "yes ok")
    desk.says(1, "not found", *consume, "./no-such-worker", "--together", "5")
    desk.says(1, "exit status 0 before it had read a message", *consume, "true")
    desk.says(0, "1 message done", *consume, "python3 obedient.py")


def a_worker_that_cannot_start_for_a_while_is_waited_for(desk: Desk) -> None:
    desk.topic("away", b"leave", b"next", attempts=1)
    consume = desk.begin("waybill consume away --group g --max 2 --worker 'mkdir started && python3 obedient.py'")
    until("messages wait", lambda: "no attempt is counted" in consume.text())
    (desk.folder / "started").rmdir()
    consume.finish()
    must("nothing has failed", desk.is_settled("away", "g"))


def no_worker_outlives_its_waybill(desk: Desk) -> None:
    desk.topic("orphans", b"one", b"two")
    # It has a child, minds no signal that it can ignore, and never reads to the end of its input.
    desk.write("deaf.sh", "trap '' TERM HUP INT\nsleep 1000 &\nread -r line\necho $$ $! >> deaf\nwait\n")
    consume = desk.begin("waybill consume orphans --group g --jobs 2 --worker 'sh deaf.sh; true'")
    until("two workers are at work", lambda: len(desk.lines("deaf")) == 2)
    handles = [os.pidfd_open(int(each)) for line in desk.lines("deaf") for each in line.split()]
    consume.process.kill()
    consume.process.wait()
    until("all have ended", lambda: len(select.select(handles, [], [], 0)[0]) == 4)


def wrong_usage_is_refused_before_a_message_is_taken(desk: Desk) -> None:
    desk.topic("usage", b"one")
    consume = ("consume", "usage", "--group", "g", "--max", "1")
    for part, *words in (("must not be empty", "--worker", ""), ("excludes", "--worker", "a", "--exec", "b"),
                         ("excludes", "--worker", "a", "--no-ack"), ("requires", "--jobs", "2"),
                         ("requires", "--inbox", "a.db"), ("requires", "--together", "2", "--exec", "a"),
                         ("1 to 255", "--worker", "a", "--never-again", "422")):
        desk.says(2, part, *consume, *words)
    desk.says(0, '"attempt":1', *consume, "--format", "json")


if __name__ == "__main__":
    play(parse_bin(__doc__), a_line_has_all_of_the_message_in_ascii, only_the_message_in_hand_pays_for_a_bad_worker,
         messages_go_together_and_fail_alone, a_worker_that_hangs_is_killed, a_program_that_is_no_worker_costs_no_attempt,
         a_worker_that_cannot_start_for_a_while_is_waited_for, no_worker_outlives_its_waybill,
         wrong_usage_is_refused_before_a_message_is_taken)
