"""What the tests of backups share: running and verifying one, and the second reader."""
import contextlib
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from support import programs
from support.checks import TIMEOUT, must
from support.programs import CommandLine, Word

SECOND_READER = programs.READER.with_name("read_archive.py")


def bases_of(archive: Path) -> list[Path]:
    return sorted(archive.glob("[0-9]*Z"))


def publish(cli: CommandLine, topic: str, count: int, receipts: Path, size: int = 0) -> Path:
    """@returns `receipts`"""
    cli.call("publish", topic, "--receipts", receipts, lines=(f"message {n}".ljust(size, "x") for n in range(count)))
    return receipts


def verify(cli: CommandLine, archive: Path, *words: Word) -> tuple[int, list[Any]]:
    """Runs without a cluster. @returns the exit status, and the objects that it printed"""
    status, said = cli.try_call("--server", "unix:" + str(archive / "no-node"), "backup", "verify", archive, "--json",
                                *words)
    return status, [json.loads(line) for line in said.splitlines()]


def verdicts(cli: CommandLine, archive: Path, receipts: Path) -> set[str]:
    return {each["verdict"] for each in verify(cli, archive, "--receipts", receipts)[1] if "verdict" in each}


def must_hold(cli: CommandLine, archive: Path, *receipts: Path) -> None:
    for each in receipts:
        status, said = verify(cli, archive, "--receipts", each, "--quiet")
        must(f"the backup is intact, and proves {each.name}", status == 0, said[:5])


def read_again(archive: Path) -> Any:
    """What the second reader finds."""
    return json.loads(programs.try_run(SECOND_READER, archive)[1])


def has_alarm(cli: CommandLine, name: str, subject: str) -> bool:
    return any(f'"{name}"' in line and f'"{subject}"' in line for line in cli.try_call("alarms", "--json")[1].splitlines())


@contextlib.contextmanager
def following(cli: CommandLine, archive: Path, *words: Word) -> Iterator[subprocess.Popen[Any]]:
    """`backup run --follow`, which must stop cleanly afterwards. Its output goes to a file beside the archive."""
    log = archive.with_suffix(".log")
    with open(log, "ab") as output:
        process = cli.begin("backup", "run", archive, "--follow", *words, stdout=output, stderr=output)
    try:
        yield process
        process.terminate()
        must("a following backup stops cleanly", process.wait(TIMEOUT) == 0, log.read_text())
    finally:
        process.kill()
        process.wait()
