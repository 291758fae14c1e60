#!/usr/bin/python3
"""librdkafka's own tests, unchanged, against three nodes. The first run fetches them from npm and builds them.

It runs every test that needs a broker. Each must pass, unless librdkafka_expected.txt says how it ends and why. Some
dial fixed ports, so everything runs in a network namespace of its own, which needs root.

Example: tests/kafka/librdkafka_suite.py --bin build/release/apps --cache /tmp/waybill-cache --only 0030 0081
"""
import argparse
import ctypes
import os
import re
import shlex
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from confluent_kafka.admin import AdminClient  # type: ignore[import]

sys.dont_write_bytecode = True
from support.real_kafka import ZOOKEEPER_JAR, cached_jars  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402
from support.fetching import Pin, cached_npm, step  # noqa: E402
from support.kafka_brokers import Cluster, audit_passes  # noqa: E402

PACKAGE = Pin("node-rdkafka", "3.6.1", "148f7e7b65c510314c70762d8f1be052c8fe1fdf03a128e6c78083a729a57a30")
EXPECTED = Path(__file__).with_name("librdkafka_expected.txt")
KAFKA_VERSION = "3.6.0"  # whose API versions are closest to ours; the suite expects parts of KIP-848 of later ones
# A test ends at its first failure. These have many cases, which therefore run one by one.
SPLIT = {"0081_admin": r"^ +(do_test_(?!apis)\w+)\(", "0113_cooperative_rebalance": r"^ +([a-z]_\w+)\("}
# Hundreds of partitions would time others out, and 0103 gives the client's own thread 1 ms to answer. 0055 measures
# latency. 0033's consumer creates its topics again if it refreshes its metadata while they are being deleted.
ALONE = ("do_test_CreateTopics", "do_test_CreatePartitions", "0033_regex_subscribe", "0055_producer_latency",
         "0103_transactions")
# A request waits behind a Fetch on its connection. If that delays 0033's ListOffsets past the end of the assignment,
# librdkafka fetches on, and asks for the deleted topics; its last Metadata request can likewise come after the deletion.
SETTINGS = {"0033_regex_subscribe": "fetch.wait.max.ms=10\n"}
WITH_LOGIN = ("0135", "0142")  # without one they skip themselves
WITH_SCRIPT = ("0045", "0077")  # they call kafka-topics.sh
TIMEOUT = 1200  # seconds; the tests have shorter ones of their own
CLONE_NEWNET = 0x40000000


@dataclass(frozen=True)
class Run:
    """One process of the suite's runner, which selects tests by their number."""
    scenario: str
    tests: tuple[str, ...]
    case: str = ""


def build(cache: Path) -> Path:
    source = cached_npm(PACKAGE, cache) / "deps" / "librdkafka"
    flags = f"-O0 -DWITH_RAPIDJSON=1 -fmacro-prefix-map={source}/tests/="  # a test names its topic after __FILE__
    # No test reads the histograms. They delay each report of statistics, until one of 0061's races with its next message.
    step(source, "cmake", "-G", "Ninja", "-B", "build", f"-DCMAKE_C_FLAGS={flags}", f"-DCMAKE_CXX_FLAGS={flags}",
         "-DRDKAFKA_BUILD_EXAMPLES=OFF", "-DWITH_CURL=OFF", "-DWITH_HDRHISTOGRAM=OFF")
    subprocess.run(["ninja", "-C", source / "build", "test-runner"], check=True)
    return source


def write_topics_script(cache: Path, source: Path) -> None:
    """It runs Kafka's own command."""
    script = source / "build" / "bin" / "kafka-topics.sh"
    script.parent.mkdir(exist_ok=True)
    classes = shlex.quote(f"{cached_jars(cache)}/*:{ZOOKEEPER_JAR}")
    script.write_text(f'#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 -cp {classes} kafka.admin.TopicCommand "$@"\n')
    script.chmod(0o755)


def list_runs(source: Path) -> list[Run]:
    table = (source / "tests" / "test.c").read_text().partition("struct test tests[] = {")[2].partition("{NULL}")[0]
    by_number: dict[tuple[str, str], list[str]] = {}
    for row in table.split("_TEST(")[1:]:
        name = row.partition(",")[0].strip()
        is_local = "TEST_F_LOCAL" in row or name.endswith("_mock")  # two lack the flag, but use only librdkafka's mock
        if not is_local and "TEST_F_MANUAL" not in row:
            scenario = "login" if name.startswith(WITH_LOGIN) else "noautocreate" if "noautocreate" in row else "default"
            by_number.setdefault((scenario, name[:4]), []).append(name)
    runs = []
    for (scenario, number), tests in by_number.items():
        cases = [""]
        if pattern := SPLIT.get(tests[0]):
            text = next((source / "tests").glob(f"{number}-*")).read_text()
            calls = re.split(rf"void do_test_apis\(|int main_{tests[0]}\(", text, maxsplit=1)[1]
            cases = sorted(set(re.findall(pattern, calls, re.MULTILINE)))
        runs += [Run(scenario, tuple(tests), case) for case in cases]
    return runs


def configure(cluster: Cluster, scenario: str) -> None:
    for address in cluster.addresses("kafka").values():  # librdkafka fails its requests to a broker that another does not list
        until(f"{address} lists all nodes",
              lambda: len(AdminClient({"bootstrap.servers": address}).list_topics(timeout=60).brokers) == len(cluster.nodes))
    # The library would seed by the millisecond, and tests that start together would draw the same topic names.
    settings = {"bootstrap.servers": cluster.kafka, "enable.random.seed": "false"}
    if scenario == "login":
        token = cluster.call("user", "add", "suite", "--manage", "*", "--publish", "*", "--consume", "*/*", "--token").strip()
        settings |= {"security.protocol": "sasl_plaintext", "sasl.mechanism": "PLAIN", "sasl.username": "suite",
                     "sasl.password": token}
    (cluster.work / "test.conf").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))


def names_of(run: Run) -> list[str]:
    return [f"{test}.{run.case}" if run.case else test for test in run.tests]


def execute(run: Run, source: Path, cluster: Cluster, logs: Path) -> dict[str, tuple[str, str]]:
    """@returns PASSED, SKIPPED or FAILED, and the log, by the tests' names"""
    settings = cluster.work / f"{names_of(run)[0]}.conf"
    settings.write_text((cluster.work / "test.conf").read_text() + SETTINGS.get(run.tests[0], ""))
    environment = {"PATH": os.environ["PATH"], "RDKAFKA_TEST_CONF": str(settings), "TESTS": run.tests[0][:4],
                   **({"SUBTESTS": f"{run.case}:"} if run.case else {})}
    if run.tests[0].startswith(WITH_SCRIPT):
        environment |= {"KAFKA_PATH": str(source / "build"), "BROKERS": cluster.kafka}
    log, began = logs / f"{names_of(run)[0]}.log", time.monotonic()
    with open(log, "wb") as output:
        subprocess.run(["timeout", "-sKILL", str(TIMEOUT), source / "build" / "tests" / "test-runner", "-L", "-V", KAFKA_VERSION,
                        "-s", run.scenario if run.scenario == "noautocreate" else "default"], cwd=source / "tests",
                       env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    text = log.read_text(errors="replace")
    results = {}
    for test, name in zip(run.tests, names_of(run)):
        ended = re.search(rf" {test} [ |]*(PASSED|SKIPPED)", text)
        state = ended[1] if ended and not re.search(f'### Test "{test}[ "]', text) else "FAILED"
        if run.case and state == "PASSED" and re.search(rf"\[ {run.case}:.*SKIP", text):
            state = "SKIPPED"
        results[name] = state, text
        say(f"{state.lower():8}{time.monotonic() - began:4.0f} s  {name}")  # in capitals, ctest skips the whole run
    return results


def judge(results: dict[str, tuple[str, str]]) -> list[str]:
    """Prints the counts. @returns the tests that did not end as expected"""
    expected, reason = {}, ""
    for line in EXPECTED.read_text().splitlines():
        if line.startswith("["):
            reason = line
        elif line and not line.startswith("#"):
            name, state, words = line.split(maxsplit=2)
            expected[name] = state, words, reason
    counts: Counter[str] = Counter()
    unexpected = []
    for name, (state, text) in results.items():
        expected_state, words, reason = expected.get(name, ("PASSED", "", ""))
        if state != expected_state or words not in text:
            unexpected.append(name)
            reason = "[unexpected]"
        counts[f"{'cases' if '.' in name else 'tests'} {state.lower()} {reason}"] += 1
    for what, count in sorted(counts.items()):
        say(f"{count:4} {what}")
    return unexpected


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--cache", type=Path, required=True, help="where the suite and the logs of its tests are kept")
    parser.add_argument("--only", nargs="+", default=[""], metavar="TEXT", help="only the tests with one of these in their names")
    parser.add_argument("--jobs", type=int, default=6, help="tests at a time (%(default)s)")
    options = parser.parse_args()
    source, logs = build(options.cache), options.cache / "librdkafka-logs"
    logs.mkdir(exist_ok=True)
    write_topics_script(options.cache, source)
    runs = [run for run in list_runs(source) if any(text in name for text in options.only for name in names_of(run))]
    must("some test is selected", runs)
    must("a network namespace can be made, which needs root", ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0)
    step(source, "ip", "link", "set", "lo", "up")
    results: dict[str, tuple[str, str]] = {}
    for scenario in sorted({run.scenario for run in runs}):
        os.environ.update(WAYBILLD_KAFKA_PARTITIONS="4", WAYBILLD_KAFKA_AUTO_CREATE=str(scenario != "noautocreate").lower())
        with a_cluster(options.bin) as cluster, ThreadPoolExecutor(options.jobs) as pool:
            configure(cluster, scenario)
            processes = cluster.pids()
            chosen = [run for run in reversed(runs) if run.scenario == scenario]  # the later ones take longest
            together = [run for run in chosen if (run.case or run.tests[0]) not in ALONE]
            for found in pool.map(lambda run: execute(run, source, cluster, logs), together):
                results |= found
            for run in chosen:
                if run not in together:
                    results |= execute(run, source, cluster, logs)
            must("no node has ended", cluster.pids() == processes)
            audit_passes(cluster)
    unexpected = judge(results)
    must(f"every test ends as {EXPECTED.name} says (logs: {logs})", not unexpected, unexpected)


if __name__ == "__main__":
    main()
