#!/usr/bin/env python3
"""Inputs that a new user gives the command line: each is taken as it was meant, or answered with the reason.

Example: tests/system/plain_answers_test.py --bin build/release/apps
"""
import json
import os
import pathlib
import pty
import re
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402
from support.help_text import subcommands  # noqa: E402

# Each has a usual term: duration, timeout, metrics, active, at most, permanently, requeued, replica, log in.
UNUSUAL_WORDS = re.compile(
    r"\b(spans?|patience|figures|stands?|at the (most|least)|for good|so (many|long)|given back|uncounted|"
    r"copies that|comes? again|goes on|with commas between|somebody|nobody|is told|wants|"
    r"(?<!there )is no (?!longer)\w+)\b", re.IGNORECASE)


def says(cli: programs.CommandLine, words: list[str], status: int, part: str, text: str = "") -> None:
    found, said = cli.try_call(*words, lines=text.splitlines())
    must(f"{words} says `{part}`", found == status and part in programs.in_one_line(said), (found, said))


def bodies(cli: programs.CommandLine, topic: str) -> list[str]:
    return [json.loads(line)["body"] for line in cli.call("export", topic).splitlines()]


def settled_messages_are_explained(cli: programs.CommandLine) -> None:
    cli.call("topic", "create", "replay", "--partitions", "2", "--history", "0")
    cli.call("publish", "replay", lines="abc")
    cli.call("consume", "replay", "-g", "billing", "-n", "3")
    reason = "3 messages were settled by every group; only a topic with history or a minimum retention can replay them"
    says(cli, ["consume", "replay", "-g", "analytics", "--from", "earliest", "--idle-exit", "100ms"], 0, reason)
    says(cli, ["group", "seek", "replay", "billing", "earliest"], 0, reason)
    must("a seek that misses nothing says nothing", "settled" not in cli.call("group", "seek", "replay", "billing", "latest"))


def history_is_told_and_reached(cli: programs.CommandLine) -> None:
    cli.call("topic", "create", "past", "--partitions", "2")
    cli.call("publish", "past", lines="abc")
    cli.call("consume", "past", "-g", "billing", "-n", "3")
    history = [each["history"] for each in cli.objects("topic", "describe", "past")[0]["partitions"]]
    must("the history is counted", sum(each["messages"] for each in history) == 3 and not history[0]["cut"], history)
    says(cli, ["topic", "describe", "past"], 0, "It has 3 messages (")
    says(cli, ["consume", "past", "-g", "late", "--idle-exit", "100ms"], 0, "history has 3 earlier messages")
    cli.call("group", "seek", "past", "late", "oldest")
    for options in (["-g", "late"], ["-g", "all", "--from", "oldest"], ["-g", "timed", "--from", "1h"]):
        came = cli.call("consume", "past", *options, "-n", "3", "--idle-exit", "20s")
        must(f"{options} reaches the history", sorted(came.split()) == ["a", "b", "c"], came)


def empty_inputs_are_told(cli: programs.CommandLine, work: pathlib.Path) -> None:
    cli.call("topic", "create", "lines")
    says(cli, ["publish", "lines"], 0, "has 2, first at line 2", "a\n \nb\n\n")
    for text in ("", "\n# a note\n"):
        (work / "receipts").write_text(text)
        says(cli, ["verify", "--file", str(work / "receipts")], 1, "contains no receipt")


def files_are_taken_as_meant(cli: programs.CommandLine) -> None:
    cli.call("topic", "create", "files")
    cli.call("publish", "files", "--csv", "--key-field", "größe", lines=["ID,GRÖßE", "1,xl"])
    must("a column is found in another case", json.loads(cli.call("export", "files"))["key"] == "xl")
    says(cli, ["publish", "files", "--csv", "--key-field", "id"], 1, "two columns", "ID,Id\n1,2")
    messages: list[Any] = [{"body": 'a "],[ \\'}, {"body": "b", "headers": [{"name": "n", "value": "}"}]}]
    for indent in (None, 2):
        cli.call("import", "files", lines=json.dumps(messages, indent=indent).splitlines())
    must("an array is imported", bodies(cli, "files")[1:] == [each["body"] for each in messages] * 2, bodies(cli, "files"))
    for text, part in (('[{"body":"a"},\n', "closing bracket"), ('[{"body":"a"},7]', "Element 2"), ("[,]", "comma"),
                       ("[]\n[]", "data after its closing bracket")):
        says(cli, ["import", "files"], 1, part, text)
    says(cli, ["topic", "set", "files", "--retain-age", "604800000"], 0, "7000d")


def entries_of(cli: programs.CommandLine, topic: str) -> list[int]:
    """The place of each message in its batch."""
    return [cli.objects("trace", f"{topic}/0/{offset}")[0]["place"] for offset in range(len(bodies(cli, topic)))]


def delayed_messages_travel_apart(cli: programs.CommandLine) -> None:
    cli.call("topic", "create", "mixed")
    lines = [json.dumps({"body": str(n)} | ({"deliver_at": "2099-01-01T00:00:00Z"} if n in (2, 3) else {})) for n in range(6)]
    for given in (lines[:5], lines, lines):
        cli.call("import", "mixed", "--producer", "restore", lines=given)
    must("a resumed import keeps the order, and doubles nothing", bodies(cli, "mixed") == list("012345"), bodies(cli, "mixed"))
    must("delayed messages have a batch of their own", entries_of(cli, "mixed") == [0, 1, 0, 1, 0, 0], entries_of(cli, "mixed"))


def nothing_invisible_reaches_a_terminal(cli: programs.CommandLine) -> None:
    cli.call("topic", "create", "marks")
    text = "abc\u202egnp\u200b.exe\U000e0041"
    cli.call("publish", "marks", "--key", text, "--body", text, "--header", f"{text}={text}")
    for words in (["browse", "marks"], ["browse", "marks/0/0"], ["trace", "marks/0/0"], ["topic", "describe", text]):
        said = cli.try_call(*words)[1]
        must(f"{words} escapes them", not set(said) & set("\u202e\u200b\U000e0041"), said)
    must("a pipe gets the body as it is", cli.call("browse", "marks", "--format", "raw") == text + "\n")
    screen, terminal = pty.openpty()
    cli.begin("consume", "marks", "-g", "reader", "-n", "1", stdout=terminal, stderr=subprocess.DEVNULL).wait(60)
    must("a terminal gets escapes", b"abc\\u202egnp\\u200b.exe" in os.read(screen, 1_000))


def help_uses_the_usual_words(cli: programs.CommandLine, binaries: pathlib.Path) -> None:
    texts = {f"waybilld {flag}": programs.run(binaries / "waybilld" / "waybilld", flag) for flag in ("--help", "--help-all")}
    commands: list[list[str]] = [[]]
    for words in commands:
        text = texts[" ".join(["waybill", *words])] = cli.call(*words, "--help")
        commands += [[*words, name] for name in subcommands(text)]
    must("nested commands are found", "waybill dlq redrive" in texts, list(texts))
    found = {name: match[0] for name, text in texts.items() if (match := UNUSUAL_WORDS.search(programs.in_one_line(text)))}
    must("every help text uses the usual words", not found, found)


def both_names_of_an_option_work(cli: programs.CommandLine) -> None:
    for topic, prefetch, dead_letter_on, pattern, permanent, monitor, batch, poll in (
            ("usual", "--prefetch", "--dead-letter-on", "--pattern", "--permanent", "monitor", "--batch", "--poll-interval"),
            ("older", "--credit", "--never-again", "--shape", "--for-good", "look", "--together", "--look-every")):
        cli.call("topic", "create", topic)
        cli.call("publish", topic, lines="abcd")
        consume = ["consume", topic, "-g", "billing"]
        must(f"{prefetch} limits a peek", cli.call(*consume, "--no-ack", prefetch, "2").split() == ["a", "b"])
        says(cli, [*consume, "-n", "1", "--exec", "echo order 17 >&2; exit 65", dead_letter_on, "65"], 3, "1 dead letter")
        for text, count in (("order ‹id›", 1), ("order", 0)):
            found = cli.objects("dlq", "list", topic, "-g", "billing", pattern, text)
            must(f"{pattern} selects by the whole reason", len(found) == count, found)
        says(cli, ["group", "seek", topic, "billing", "latest", permanent], 0, "Seeking back does not restore them")
        says(cli, [*consume, batch, "2"], 2, "--batch requires --sql")
        says(cli, ["relay", "missing.db", poll, "0"], 2, "must be greater than 0")
        says(cli, ["user", "add", topic, f"--{monitor}", "orders"], 0, f"{topic} may monitor orders")
        must("JSON keeps the released name", cli.objects("user", "show", topic)[0]["grants"] == ["look orders"])
        says(cli, ["user", "may", topic, monitor, "orders"], 0, "yes: it has the grant monitor orders")
        says(cli, ["user", "set", topic, f"--no-{monitor}", "orders"], 0, "may do nothing yet")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with programs.a_node(binaries, "answers") as (cli, work):
        help_uses_the_usual_words(cli, binaries)
        both_names_of_an_option_work(cli)
        settled_messages_are_explained(cli)
        history_is_told_and_reached(cli)
        empty_inputs_are_told(cli, work)
        files_are_taken_as_meant(cli)
        delayed_messages_travel_apart(cli)
        nothing_invisible_reaches_a_terminal(cli)
    say("every answer is plain")


if __name__ == "__main__":
    main()
