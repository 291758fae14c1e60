"""Cap'n Proto RPC, through the command line."""
import json
import shlex
import subprocess
from pathlib import Path
from typing import Any

from clients import TIMEOUT, Batch, Reading, Refused

WORK = {"reject": "exit 9", "disconnect": "kill -9 $PPID"}


class Client:
    def __init__(self, program: Path, servers: list[str], work: Path) -> None:
        self.program, self.servers, self.work = program, servers, work

    def command(self, *words: object, timeout: int = TIMEOUT) -> list[str]:
        return [str(self.program), *["--server", ",".join(self.servers)] * bool(self.servers), "--timeout", f"{timeout}s",
                "--json", *map(str, words)]

    def run(self, *words: object, text: str = "", timeout: int = TIMEOUT) -> "subprocess.CompletedProcess[str]":
        try:
            return subprocess.run(self.command(*words, timeout=timeout), input=text, capture_output=True, text=True,
                                  cwd=self.work, timeout=timeout + 60)
        except subprocess.TimeoutExpired as expired:
            raise Refused("timed_out", expired) from None

    def call(self, *words: object, text: str = "", timeout: int = TIMEOUT) -> list[Any]:
        """@returns the objects that it printed"""
        done = self.run(*words, text=text, timeout=timeout)
        if done.returncode != 0:
            errors = [json.loads(line)["error"] for line in done.stderr.splitlines() if line.startswith('{"error":{')]
            raise Refused(errors[-1]["code"] if errors else "failed",
                          f"waybill {shlex.join(map(str, words))}: {done.stderr[-600:] or done.stdout[-600:]}")
        return [json.loads(line) for line in done.stdout.splitlines()]

    def publish(self, batch: Batch) -> None:
        receipts = self.work / "receipts"
        receipts.write_text("")
        options = [f"--header={name}={value}" for name, value in batch.headers().items()]
        options += [f"--{name}={value}" for name, value in (
            ("key", batch.key), ("deliver-at", batch.delay), ("expires", batch.ttl), ("prepare", batch.prepare and "shop/1"),
            ("delivery-timeout", TIMEOUT)) if value]
        self.run("publish", batch.topic, "--receipts", receipts, *options,
                 text="".join(f"{batch.body(each)}\n" for each in batch.messages))
        for message, receipt in zip(batch.messages, receipts.read_text().splitlines()):
            if "@" in receipt:
                batch.confirm(message, receipt)

    def consume(self, reading: Reading, *options: str) -> None:
        noted = self.work / "noted"
        noted.write_text("")
        if reading.outcome in WORK:
            options += ("--exec", f"head -c 12 | cut -d ' ' -f 1 >> noted; {WORK[reading.outcome]}", "--dead-letter-on=9")
        done = self.run("consume", reading.topic, "--group", reading.group, "--max", reading.count, "--idle-exit=150ms",
                        *options, *["--no-ack"] * (reading.outcome == "requeue"))
        if reading.outcome in WORK:
            for line in noted.read_text().split():
                reading.receive(line, False)
        else:
            read_messages(done.stdout, reading)
        reading.answered = done.returncode == 0 and '"too_late":0' in done.stderr


def read_messages(printed: str, reading: Reading) -> None:
    for line in printed.splitlines():
        if line.endswith("}"):
            message = json.loads(line)
            reading.receive(message["body"], message["attempt"] == 1)
