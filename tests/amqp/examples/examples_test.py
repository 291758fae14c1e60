#!/usr/bin/python3
"""The examples of docs/amqp.md and examples/amqp, on three nodes of which the queue's leader is killed meanwhile.

Every confirmed order is consumed, and the books balance. It needs Debian's Python, which has the frameworks.

Examples:
  tests/amqp/examples/examples_test.py --bin build/release/apps
  tests/amqp/examples/examples_test.py --url amqp://guest:guest@127.0.0.1:5672 celery oslo
"""
import argparse
import contextlib
import os
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[3]
from brokers import Broker, Given, ThreeNodes  # noqa: E402
from scenes import SCENES  # noqa: E402
from stage import Stage  # noqa: E402
from support import page  # noqa: E402
from support.checks import must, say  # noqa: E402
from support.cluster import Cluster  # noqa: E402


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    where = parser.add_mutually_exclusive_group(required=True)
    where.add_argument("--bin", type=Path, help="the build's apps folder")
    where.add_argument("--url", help="a broker that runs, or several with commas between: no node is killed, nothing is "
                       "audited, and the queues stay. A Waybill must have the topic `orders`")
    parser.add_argument("--cache", type=Path, default=ROOT / "build" / "npm-cache", help="npm's (build/npm-cache)")
    parser.add_argument("examples", nargs="*", metavar="EXAMPLE", help=f"{', '.join(SCENES)} (all)")
    options = parser.parse_args()
    if unknown := set(options.examples) - set(SCENES):
        parser.error(f"no such example: {', '.join(sorted(unknown))}")
    return options


def environment_of(options: argparse.Namespace, work: Path) -> dict[str, str]:
    """In it `python3` is this Python, and `waybill` that of the build."""
    programs = work / "bin"
    programs.mkdir()
    (programs / "python3").symlink_to(sys.executable)
    if options.bin:
        (programs / "waybill").symlink_to(options.bin.resolve() / "waybill" / "waybill")
    return {**os.environ, "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
            "npm_config_cache": str(options.cache.resolve()), "npm_config_prefer_offline": "true",
            "npm_config_audit": "false", "npm_config_update_notifier": "false", "npm_config_ignore_scripts": "true"}


def examples() -> dict[str, page.Section]:
    return page.sections() | page.folders("amqp")


def play(name: str, broker: Broker, work: Path, environment: dict[str, str]) -> None:
    heading, scene = SCENES[name]
    say(heading)
    begun = time.monotonic()
    with contextlib.closing(Stage(examples()[heading], broker, work / name, environment)) as stage:
        try:
            scene(stage)
        except BaseException:
            for each in stage.terminals:
                say(each.last_words())
            raise
    must("every command of the section has run", not stage.section.left_out(), stage.section.left_out())
    broker.audit()
    say(f"  {time.monotonic() - begun:.0f} s")


def main() -> None:
    options = parse()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    headings = list(examples())
    must("every example is tested", set(headings) == {each for each, _ in SCENES.values()}, headings)
    work = Path(tempfile.mkdtemp(prefix="waybill-amqp-examples-"))
    environment = environment_of(options, work)
    try:
        with contextlib.ExitStack() as stack:
            broker: Broker
            if options.url:
                broker = Given(options.url)
            else:
                broker = ThreeNodes(stack.enter_context(Cluster(options.bin.resolve(), work)))
            for name in options.examples or SCENES:
                play(name, broker, work, environment)
    except BaseException:
        say(f"files and logs are in {work}")
        raise
    shutil.rmtree(work)


if __name__ == "__main__":
    main()
