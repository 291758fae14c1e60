#!/usr/bin/env python3
"""The command line between other programs: readers that leave or are slow, inputs that grow, commands for messages
that no environment can hold, silence that is none, many receipts.

Example: tests/system/streams_test.py --bin build/release/apps
"""
import json
import os
import pathlib
import random
import resource
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402


def summary_of(told):
    return json.loads(told.splitlines()[-1])


def a_reader_leaves(cli):
    """What it has taken out of the pipe is acknowledged, and nothing else."""
    cli.call("topic", "create", "lines")
    total = 5_000
    cli.call("publish", "lines", lines=range(total))
    run = cli.begin("consume", "lines", "--group", "g", "--json", stdout=-1, stderr=-1)
    taken = b""
    while taken.count(b"\n") < 3:
        taken += os.read(run.stdout.fileno(), 1)
    run.stdout.close()
    told = run.stderr.read().decode()
    must("that is no success", run.wait(60) == 1, told)
    must("it says who has left", "output was closed by its reader" in told, told)
    must("three were taken, and three are acknowledged", summary_of(told)["acknowledged"] == 3, told)

    run = cli.begin("consume", "lines", "--group", "g", "--json", stdout=-1, stderr=-1)
    subprocess.run(["head", "-20"], stdin=run.stdout, stdout=subprocess.DEVNULL, check=True)
    run.stdout.close()
    told = run.stderr.read().decode()
    run.wait(60)
    acknowledged = summary_of(told)["acknowledged"]
    must("`head` has taken out little more than it shows", 20 <= acknowledged <= 21, told)
    rest = cli.call("consume", "lines", "--group", "g", "--idle-exit", "1").splitlines()
    must("all others come again, once", sorted(map(int, rest)) == list(range(3 + acknowledged, total)), len(rest))
    say("a reader leaves: what it had not taken out of the pipe comes again")


def a_slow_reader(cli):
    """What waits for it in the pipe, longer than the lease, is not given to others."""
    cli.call("topic", "create", "slow")
    cli.call("group", "set", "slow", "g", "--lease", "1s", "--attempts", "1")
    cli.call("publish", "slow", lines=range(300))
    run = cli.begin("consume", "slow", "--group", "g", "--max", "300", "--json", "--format", "raw",
                    stdout=-1, stderr=-1, text=True)
    first = run.stdout.readline()
    time.sleep(3)  # its own pace, not a wait for something
    rest, told = run.communicate(timeout=60)
    must("each comes once", [int(n) for n in (first + rest).split()] == list(range(300)), rest)
    must("and every acknowledgement counts", (run.returncode, summary_of(told)["too_late"]) == (0, 0), told)
    must("none failed", cli.call("dlq", "list", "slow", "--group", "g") == "No dead letters.\n")
    say("a slow reader: leases last as long as it takes")


def an_input_that_grows(cli, work):
    """Half a last line waits; and who has sent one is told why it is refused now."""
    cli.call("topic", "create", "visits")
    log = work / "access.log"

    def publish(*more):
        status, told = cli.try_call("publish", "visits", log, *more, "--json")
        return status, json.loads(next(line for line in told.splitlines() if '"confirmed"' in line))

    def add(text):
        with open(log, "a") as to:
            to.write(text)

    add("GET /a\nGET /b\nGET /c")
    status, done = publish("--producer", "web", "--growing")
    must("the half line waits", (status, done["confirmed"], done["lines"], done["half_line_bytes"]) == (0, 2, 2, 6), done)
    add(" 200\nGET /d 200\n")
    status, done = publish("--producer", "web", "--growing")
    must("it is sent when it is whole", (status, done["confirmed"], done["half_line_bytes"]) == (0, 2, 0), done)
    status, done = publish("--producer", "web", "--growing")
    must("nothing is new", (status, done["confirmed"], done["confirmed_earlier"]) == (0, 0, 4), done)
    found = cli.call("consume", "visits", "--group", "g", "--max", "4").splitlines()
    must("four whole lines", found == ["GET /a", "GET /b", "GET /c 200", "GET /d 200"], found)

    add("GET /e")
    must("without the flag the half line counts", publish("--producer", "other")[1]["confirmed"] == 5)
    status, done = publish("--producer", "other", "--growing")
    must("with it, that is told", status == 1 and "without --growing" in done["trouble"], done)
    add(" 200\n")
    status, done = publish("--producer", "other")
    must("and when the line has grown", status == 1 and "4 bytes longer" in done["trouble"] and
         "--growing" in done["trouble"] and "a different input" in done["trouble"], done)
    must("a header is sent", publish("--producer", "third", "--header", "run=1")[1]["confirmed"] == 5)
    status, done = publish("--producer", "third", "--header", "run=2")
    must("another one is named as the cause", status == 1 and "only a --header differs" in done["trouble"], done)
    say("an input that grows: half a line waits for its end")


def commands_for_any_message(cli, work):
    """Headers and keys of any length and of any bytes reach the command, and none is a reason to fail."""
    cli.call("topic", "create", "odd")
    cli.call("group", "set", "odd", "g", "--attempts", "1")
    cli.call("publish", "odd", "--header", "token=" + "a" * 120_000, "--header", "trace=" + "b" * 20_000, lines=["long"])
    source = work / "odd"
    source.write_bytes(b"k\0ey,nul\n\xff\xfe,bytes\n")
    cli.call("publish", "odd", source, "--key-field", "1", "--separator", ",")
    cli.call("publish", "odd", "--key", "short", "--header", b"\xff=name", lines=["odd name"])
    script = ("import json, os, sys; e = json.load(open(os.environ['WAYBILL_ENVELOPE'])); "
              "print(json.dumps([sys.stdin.buffer.read().decode('latin-1'), e.get('key'), e.get('key_base64'), "
              "sum(len(h['value']) for h in e['headers']), os.environ.get('WAYBILL_KEY', 'unset') == 'unset', "
              "'WAYBILL_HEADERS' in os.environ]))")
    status, told = cli.try_call("consume", "odd", "--group", "g", "--max", "4", "--exec", f'python3 -c "{script}"')
    must("every command succeeds", status == 0, told)
    found = [json.loads(line) for line in told.splitlines() if line.startswith("[")]
    must("long headers are in the file", found[0] == ["long", "", None, 140_000, False, False], found)
    must("a key with a NUL too", found[1] == ["k\0ey,nul", "k\0ey", None, 0, True, True], found)
    must("one that is no text is in both", found[2] == ["\xff\xfe,bytes", None, "//4=", 0, False, True], found)
    must("and a header with such a name harms nobody", found[3][1:] == ["short", None, 4, False, True], found)

    run = cli.begin("consume", "odd", "--group", "g", "--exec", "cat", stdout=-1, stderr=subprocess.STDOUT, text=True)
    while sum(p["consumers"] for p in cli.objects("group", "describe", "odd", "g")[0]["partitions"]) < 1:
        time.sleep(0.01)
    resource.prlimit(run.pid, resource.RLIMIT_NOFILE, (3, 3))
    cli.call("publish", "odd", lines=["more"])
    told = run.communicate(timeout=60)[0]
    must("a command that the system does not start ends it", run.returncode == 1 and "cannot be started" in told, told)
    must("and no message has failed", cli.call("dlq", "list", "odd", "--group", "g") == "No dead letters.\n")
    must("it is there for the next one", cli.call("consume", "odd", "--group", "g", "--max", "1") == "more\n")
    say("commands: any key and any header reaches them")


def many_receipts(cli, work):
    """Verdicts come in the input's order, whoever was asked about what."""
    cli.call("topic", "create", "proofs", "--partitions", "4")
    receipts = work / "receipts"
    cli.call("publish", "proofs", "--key-field", "1", "--receipts", receipts, lines=range(12_000))
    lines = receipts.read_text().splitlines()
    random.Random(7).shuffle(lines)
    wrong = lines[5_000][:-1] + ("0" if lines[5_000][-1] != "0" else "1")
    lines[3:3] = [wrong, "no receipt", "nosuch/0/1@1.1.00112233445566778899aabbccddeeff"]
    receipts.write_text("".join(f"{line}\n" for line in lines))
    status, told = cli.try_call("verify", "--file", receipts, "--json")
    *found, summary = [json.loads(line) for line in told.splitlines()]
    must("each has its verdict, in order", [each["receipt"] for each in found] == lines)
    must("and the right one", [each["verdict"] for each in found] ==
         ["in-log"] * 3 + ["different", "no-receipt", "unknown"] + ["in-log"] * 11_997, summary)
    must("all are counted", (status, summary["proved"], summary["not_proved"]) == (1, 12_000, 3), summary)
    say("verify: 12,003 receipts in their order")


def nobody_answers(binaries):
    """A silence in which the node is gone is no silence."""
    with tempfile.TemporaryDirectory(prefix="waybill-gone-") as directory:
        work = pathlib.Path(directory)
        port = programs.free_port()
        node = programs.Node(binaries, work / "data", port, work / "node.log")
        cli = programs.CommandLine(binaries, port)
        node.start()
        try:
            cli.call("topic", "create", "ten")
            cli.call("publish", "ten", "--deliver-at", "10m", lines=range(10))
            must("nothing came", cli.try_call("consume", "ten", "--group", "g", "--idle-exit", "1")[0] == 0)
            cli.call("group", "set", "ten", "h")
            cli.call("publish", "ten", lines=["now"])
            runs = [cli.begin("--timeout", "3s", "consume", "ten", "--idle-exit", "2s", *more, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True) for more in (("-g", "g"), ("-g", "h", "--exec", "cat"))]
            # The node counts a consumer before the command knows that it has subscribed. An ack comes after that.
            until("both have acknowledged",
                  lambda: sum(group["acked"] for books in cli.audit()[1].values() for group in books["groups"]) == 2)
        finally:
            node.kill_if_alive()
        for run in runs:
            told = run.communicate(timeout=60)[1]
            must("nobody answered", run.returncode == 1 and "no node has responded" in told.lower(), (run.returncode, told))
        status, told = cli.try_call("--timeout", "1s", "consume", "ten", "--group", "g", "--idle-exit", "1")
        must("and where no node is at all", status == 1, told)
    say("--idle-exit: that nobody answers is an error")


def main():
    binaries = programs.parse_bin(__doc__)
    with programs.a_node(binaries, "streams") as (cli, work):
        a_reader_leaves(cli)
        a_slow_reader(cli)
        an_input_that_grows(cli, work)
        commands_for_any_message(cli, work)
        many_receipts(cli, work)
        status, _ = cli.audit()
        must("the books balance", status == 0)
    nobody_answers(binaries)


if __name__ == "__main__":
    main()
