"""Runs tests side by side, each beside a broker in a namespace that has loopback and no other network.

As a program, this file is the first process of one such namespace: a line of input is a test, a line of output is
what came of it.
"""
import contextlib
import dataclasses
import json
import os
import pathlib
import queue
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

import brokers
from cases import Case, Outcome

OUTPUT_CHARACTERS_MAX = 6000


def run_command(case: Case, work: pathlib.Path) -> tuple[bool, str]:
    """@returns whether the test passed, and what it printed"""
    # The suites read variables such as URL, which might name another broker.
    environment = {"PATH": os.environ["PATH"], "HOME": str(work)}
    trouble = ""
    with tempfile.TemporaryFile(dir=work) as output:
        try:
            status = subprocess.run(case.command, cwd=case.folder, env=environment, stdin=subprocess.DEVNULL,
                                    stdout=output, stderr=output, timeout=case.seconds_max).returncode
            if status:
                trouble = f"the test ended with status {status}"
        except subprocess.TimeoutExpired:
            trouble = f"the test did not end within {case.seconds_max} s"
        output.seek(0)
        printed = output.read()
    if not trouble and case.expected and not re.fullmatch(case.expected.encode("latin-1"), printed, re.DOTALL):
        trouble = "the test should have printed: " + re.sub(r"\\(\W)", r"\1", case.expected)
    return not trouble, printed.decode(errors="replace")[-OUTPUT_CHARACTERS_MAX:] + (trouble and f"\n-- {trouble}")


def serve(work: pathlib.Path, binaries: str) -> None:
    """`binaries`: Waybill's; empty for RabbitMQ"""
    if os.getpid() != 1:
        sys.exit("this is a part of run.py, which starts it in a namespace")
    # The same names on every machine, and none that a name server would be asked for.
    (work / "hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n")
    subprocess.run(["mount", "--bind", work / "hosts", "/etc/hosts"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    broker: brokers.Waybill | brokers.RabbitMQ
    broker = brokers.Waybill(pathlib.Path(binaries), work) if binaries else brokers.RabbitMQ(work)
    for line in sys.stdin:
        case = Case(**json.loads(line))
        broker.before_test(case)
        began = time.monotonic()
        passed, output = run_command(case, work)
        seconds = round(time.monotonic() - began, 2)
        fault = broker.after_test()
        if fault or not passed:
            output += f"\n-- the broker's log ends:\n{brokers.end_of(broker.log)}"
        print(json.dumps(dataclasses.asdict(Outcome(case.suite, case.name, passed, seconds, output, fault))), flush=True)


def feed(waiting: queue.SimpleQueue[Case], done: queue.SimpleQueue[Outcome | str | None], binaries: pathlib.Path | None) -> None:
    """Makes a namespace and hands it tests until none waits. A text in `done` says why it broke; None is its last word."""
    try:
        with tempfile.TemporaryDirectory(prefix="waybill-suites-") as work, subprocess.Popen(
                ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                 sys.executable, "-B", __file__, work, str(binaries or "")],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as inside:
            assert inside.stdin and inside.stdout and inside.stderr
            while True:
                inside.stdin.write(json.dumps(dataclasses.asdict(waiting.get_nowait())).encode() + b"\n")
                if not (answer := inside.stdout.readline()):
                    done.put(inside.stderr.read().decode(errors="replace").strip() or "a namespace ended without a word")
                    return
                done.put(Outcome(**json.loads(answer)))
    except queue.Empty:
        pass
    except OSError as error:
        done.put(f"a namespace cannot be used: {error}")
    finally:
        done.put(None)


def run_all(cases: list[Case], jobs: int, binaries: pathlib.Path | None) -> Iterator[Outcome]:
    """Gives the outcomes as they come. Timed tests run last, one at a time. `binaries`: Waybill's; None for RabbitMQ"""
    yield from run_together([case for case in cases if not case.is_timed], jobs, binaries)
    yield from run_together([case for case in cases if case.is_timed], 1, binaries)


def run_together(cases: list[Case], jobs: int, binaries: pathlib.Path | None) -> Iterator[Outcome]:
    waiting: queue.SimpleQueue[Case] = queue.SimpleQueue()
    done: queue.SimpleQueue[Outcome | str | None] = queue.SimpleQueue()
    for case in cases:
        waiting.put(case)
    feeders = [threading.Thread(target=feed, args=(waiting, done, binaries)) for _ in range(min(jobs, len(cases)))]
    for feeder in feeders:
        feeder.start()
    try:
        for _ in feeders:
            while (news := done.get()) is not None:
                if isinstance(news, str):
                    sys.exit(news)
                yield news
    finally:
        with contextlib.suppress(queue.Empty):
            while True:
                waiting.get_nowait()
        for feeder in feeders:
            feeder.join()


if __name__ == "__main__":
    serve(pathlib.Path(sys.argv[1]), sys.argv[2])
