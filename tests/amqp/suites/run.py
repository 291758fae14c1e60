#!/usr/bin/env python3
"""Runs the tests of four AMQP client libraries against Waybill or RabbitMQ. Needs root, for network namespaces.

What passes on RabbitMQ is listed in on-rabbitmq/. Each of those tests must pass on Waybill, or stand in the table of
docs/moving-from-rabbitmq.md; a test that stands there must fail.
"""
import argparse
import os
import pathlib
import re
import signal
import sys

import brokers
import namespaces
import report
import suites
import verdict
from cases import Case, Outcome
from verdict import Key

EPILOG = """\
Exit status: 0 all is as listed; 1 it is not, or the tests cannot run; 2 wrong usage.
Examples:
  tests/amqp/suites/run.py --broker waybill --bin build/release/apps
  tests/amqp/suites/run.py --broker waybill --bin build/release/apps --suite php-amqp --only xdeath --show failed
  tests/amqp/suites/run.py --broker rabbitmq --rounds 5 --record
"""
# The tests sleep for most of their time.
JOBS = {"waybill": 4, "rabbitmq": 2}


def arguments() -> argparse.Namespace:
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "waybill-amqp-suites"
    parser = argparse.ArgumentParser(description=__doc__, epilog=EPILOG, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--broker", choices=list(JOBS), required=True, help="rabbitmq: Debian's package rabbitmq-server")
    parser.add_argument("--bin", type=pathlib.Path, metavar="DIR", help="the build's apps folder, for --broker waybill")
    parser.add_argument("--suite", choices=list(suites.SUITES), action="append", help="may be repeated (default: all)")
    parser.add_argument("--only", default="", metavar="REGEX", help="only the tests in whose names this is found")
    parser.add_argument("--cache", type=pathlib.Path, default=cache, metavar="DIR",
                        help="where the suites are unpacked (default: %(default)s)")
    parser.add_argument("--jobs", type=int, metavar="N", help="so many tests at once, each beside a broker of its own "
                        "(default: {waybill} for Waybill, {rabbitmq} for RabbitMQ)".format_map(JOBS))
    parser.add_argument("--rounds", type=int, default=1, metavar="N",
                        help="run all so many times; a test that passes in some is racy (default: 1)")
    parser.add_argument("--record", action="store_true", help="write the lists anew, from two or more rounds on RabbitMQ")
    parser.add_argument("--show", choices=["none", "faults", "failed"], default="faults",
                        help="print the output, and the broker's log, of no test, of those that make the run fail "
                        "(default), or of all that fail")
    parser.add_argument("--json", action="store_true", help="print one JSON object")
    options = parser.parse_args()
    options.suite = list(dict.fromkeys(options.suite or suites.SUITES))
    options.jobs = JOBS[options.broker] if options.jobs is None else options.jobs
    try:
        options.only = re.compile(options.only)
    except re.error as error:
        parser.error(f"--only is no regular expression: {error}")
    if min(options.jobs, options.rounds) < 1:
        parser.error("--jobs and --rounds are 1 at the least")
    if (options.broker == "waybill") != bool(options.bin):
        parser.error("--broker waybill needs --bin, and --broker rabbitmq takes none")
    if options.bin and not (options.bin / "waybilld" / "waybilld").is_file():
        parser.error(f"{options.bin} has no waybilld/waybilld: --bin is the apps folder of a build")
    if options.record and (options.bin or options.only.pattern or options.rounds < 2):
        parser.error("--record needs --broker rabbitmq and --rounds 2 or more, and takes no --only")
    return options


def gather(options: argparse.Namespace) -> tuple[list[Case], dict[Key, str]]:
    """@returns the tests to run, and those that are left out, with the reason"""
    cases, left_out = [], {}
    for suite in options.suite:
        for found in suites.tests_of(suite, options.cache.resolve()):
            if isinstance(found, Case):
                if options.only.search(found.name):
                    cases.append(found)
            elif options.only.search(found[0]):
                left_out[suite, found[0]] = found[1]
    if not cases:
        sys.exit(f"no test that needs a broker has `{options.only.pattern}` in its name")
    return cases, left_out


def run_rounds(cases: list[Case], options: argparse.Namespace) -> dict[Key, list[Outcome]]:
    done: list[Outcome] = []
    outcomes: dict[Key, list[Outcome]] = {}
    report.progress(done, len(cases) * options.rounds)
    for _ in range(options.rounds):
        for outcome in namespaces.run_all(cases, options.jobs, options.bin and options.bin.resolve()):
            done.append(outcome)
            outcomes.setdefault((outcome.suite, outcome.name), []).append(outcome)
            report.progress(done, len(cases) * options.rounds)
    return outcomes


def main() -> int:
    options = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the namespaces' folders are removed
    if os.geteuid() != 0:
        sys.exit("only root makes the network namespaces in which the tests find a broker on port 5672")
    if options.broker == "rabbitmq" and not brokers.RABBITMQ.exists():
        sys.exit("--broker rabbitmq needs Debian's package rabbitmq-server; its service need not run")

    def chosen(keys: set[Key]) -> set[Key]:
        # A misspelt suite is never passed over.
        return {key for key in keys if (key[0] in options.suite or key[0] not in suites.SUITES) and options.only.search(key[1])}

    excused = chosen(verdict.differing()) if options.broker == "waybill" else set()
    cases, left_out = gather(options)
    outcomes = run_rounds(cases, options)
    if options.record:
        for suite in options.suite:
            verdict.record(suite, outcomes)
    required = chosen(verdict.listed(options.suite))
    result = report.Report(outcomes, left_out, required, excused, verdict.faults(outcomes, required, excused))
    if options.json:
        result.print_json(options.suite)
    else:
        result.print_text(options.suite, options.show)
    return 1 if result.faults else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
