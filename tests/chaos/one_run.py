"""One run: a cluster that suffers a plan, and everything that was promised held against what it did."""
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import node_logs
import plan
import report
from backup import Backup
from client_loads import start_amqp, start_http, start_kafka
from faults import FAULTS, IN_SYNC_PATIENCE
from findings import Findings
from load import Load, Progress
from scene import Scene
from stalls import dead_ends, draining_seconds, stalls
from supervised import SupervisedCluster
from support.checks import say
from support.inputs import real_input
from support.network import Loopback, Namespaces
from support.zookeeper import ZOOKEEPER

TOPIC = "chaos"
PARTITIONS = 6
AFTERWARDS = 10  # seconds for which the load goes on when all is healed
STOPPED = "the run was stopped"


class Programs:
    def __init__(self, build):
        self.load = build / "tests" / "chaos" / "waybill-chaos-load"
        self.check = build / "tests" / "chaos" / "waybill-check-history"
        self.compare = build / "tests" / "chaos" / "waybill-compare-stores"


class Run:
    """`suffer`, then `examine`: that also works when the first did not come to its end."""

    def __init__(self, options, lines, work, network):
        self.options = options
        self.lines = lines
        self.work = work
        self.programs = Programs(options.bin.resolve())
        self.findings = Findings()
        self.cluster = SupervisedCluster(options.bin.resolve(), work, network, len(options.nodes), self.findings,
                                         not options.plain, ["amqp"] * (not options.no_amqp) + ["kafka"] * (not options.no_kafka))
        self.clients = []  # beside the native ones
        self.scene = Scene(self.cluster, TOPIC)
        self.begun = self.healed = self.finished = None  # on the monotonic clock
        self.compared = "the replicas were not compared"

    def suffer(self):
        source = self.work / "input.txt"
        real_input(source, self.options.lines)
        progress = Progress(self.lines[-1].at)
        load = backup = None
        try:
            self.cluster.set_up(TOPIC, PARTITIONS)
            backup = Backup(self.cluster)
            load = Load(self.programs.load, self.cluster, TOPIC, source, self.work, self.options.rate, progress)
            load.await_begun()
            if not self.options.no_amqp:
                self.clients += start_amqp(self.cluster)
            if not self.options.no_kafka:
                self.clients.append(start_kafka(self.cluster))
            if not self.options.no_http:
                self.clients.append(start_http(self.cluster))
            for client in self.clients:
                client.await_begun()
                self.cluster.beside += client.topics
            self.begun = time.monotonic()
            self.scene.perform(self.lines, progress)
            progress.show(doing="all is healed: waiting for replicas and consumers")
            missing = self.cluster.await_replicas(TOPIC, IN_SYNC_PATIENCE)
            for each in missing:
                self.findings.wrong_now(f"{IN_SYNC_PATIENCE} s after the last fault {each}")
            self.healed = None if missing else time.monotonic()
            time.sleep(AFTERWARDS)
            self.finished = time.monotonic()
            for client in (*self.clients, load):
                for each in client.finish():
                    self.findings.wrong(each)
            self.audit()
            for each in backup.finish():
                self.findings.wrong(each)
            self.keep_what_it_says()
            self.cluster.look()
            self.cluster.stop_nodes()
            progress.show(doing="comparing replicas, reading the history")
            self.compare_replicas()
            progress.clear()
            for each in backup.restore(load.receipts):
                self.findings.wrong(each)
        finally:
            progress.clear()
            for process in (load, backup, *self.clients):
                if process:
                    process.kill()
            self.cluster.kill()

    def audit(self):
        """All topics balance, and so do the gateways of every node."""
        done = subprocess.run(self.cluster.command("audit", "--json", patience="60s"), capture_output=True, text=True)
        verdict = done.stdout.splitlines()[-1] if done.stdout else done.stderr
        edges = json.loads(verdict)["edges"] if done.returncode == 0 else None
        if not edges or edges["not_counted"]:
            self.findings.wrong(f"the last audit has failed, or lacks a node: {verdict}")

    def keep_what_it_says(self):
        """For whoever looks for a cause."""
        if self.findings.violations:
            (self.work / "topic.json").write_text(json.dumps(self.cluster.describe(TOPIC), indent=1))
            (self.work / "groups.json").write_text(self.cluster.waybill("group", "list", TOPIC, "--json")[1])
            (self.work / "alarms.txt").write_text(self.cluster.waybill("alarms")[1])

    def compare_replicas(self):
        done = subprocess.run([self.programs.compare, *map(self.cluster.data, self.cluster.nodes)],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        *differences, self.compared = done.stdout.splitlines() or ["nothing was said"]
        for each in differences:
            self.findings.wrong(each)
        if done.returncode != 0:
            self.findings.wrong(f"the replicas are not equal: {self.compared}")

    def examine(self):
        """@returns what the report shows"""
        node_logs.search({name: self.cluster.processes[name].log for name in self.cluster.nodes}, self.findings)
        history = self.work / "history.txt"
        origin = complete_history(history, self.scene.events) if history.exists() else None
        found = self.check_history(history, origin) if origin is not None else {}
        if found and self.begun:
            self.check_progress(found, origin)
        counts = {client.way: self.check_client(client) for client in self.clients}
        origin = origin or self.begun or time.monotonic()

        def since(moment):
            return None if moment is None else round(moment - origin, 3)
        events = [{**each, "begin": since(each["begin"]), "end": since(each["end"] or time.monotonic())}
                  for each in self.scene.events]
        return {"nodes": list(self.cluster.nodes), "partitions": PARTITIONS, "events": events, "found": found,
                "compared": self.compared, **counts,
                "violations": [{**each, "at": since(each["at"])} for each in self.findings.violations],
                "notes": [{**each, "at": since(each["at"])} for each in self.findings.notes]}

    def check_client(self, client):
        """@returns the counts of its own list"""
        verdict = client.verdict()
        for each in verdict.violations:
            self.findings.wrong(each)
        return verdict.counts

    def check_history(self, history, origin):
        done = subprocess.run([self.programs.check, history], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        if done.returncode not in (0, 1):
            self.findings.wrong(f"the history cannot be checked: {done.stderr.strip()}")
            return {}
        found = json.loads(done.stdout)
        for each in found["promises"]:
            for one in each["violations"]:
                self.findings.wrong(f"{one['words']} (history, lines {', '.join(map(str, one['lines']))})",
                                    origin + one["at"] if one["at"] else None)
            if each["broken"] > len(each["violations"]):
                self.findings.wrong(f"and {each['broken'] - len(each['violations'])} more: {each['promise']}")
        if not found["is_whole"]:
            self.findings.wrong("the history broke off: what became of all messages in the end was not checked")
        return found

    def check_progress(self, found, origin):
        confirmed = {(each["second"], int(partition)): count for each in found["seconds"]
                     for partition, count in each["partitions"].items()}
        events = [{**each, "begin": each["begin"] - origin, "end": (each["end"] or time.monotonic()) - origin}
                  for each in self.scene.events]
        silences = []
        if self.finished:  # afterwards producers come to their end
            draining = draining_seconds({each["second"]: each["acked"] for each in found["seconds"]}, found["waits"])
            silences = stalls(events, confirmed, PARTITIONS, self.finished - origin, draining)
        if self.finished and self.healed:
            silences += dead_ends(confirmed, PARTITIONS, self.healed - origin, self.finished - origin)
        for words, second in silences:
            self.findings.wrong(words, origin + second)


def complete_history(history, events):
    """Adds the faults, which the load knows nothing of. A load that was killed may have left half a line: that goes.
    @returns the monotonic second at which the history begins; nothing: there is none"""
    with open(history, "rb+") as file:
        head = re.match(rb"\S+ (\d+)\n", file.readline())
        if not head:
            return None
        size = file.seek(0, 2)
        file.seek(max(0, size - 4096))
        tail = file.read()
        file.truncate(size - len(tail) + tail.rindex(b"\n") + 1)
        file.seek(0, 2)
        origin = int(head[1])
        for each in events:
            begin, end = (int((each[edge] or time.monotonic()) * 1e6) for edge in ("begin", "end"))
            file.write(f"F {begin - origin} {end - begin} {each['fault']} {','.join(each['whom'])}\n".encode())
    return origin / 1e6


def leave_out_network(lines, why_not):
    """Where nobody can be cut off. @returns the lines that are left, and a sentence about the others"""
    left_out = [line for line in lines if FAULTS[line.fault].needs_namespaces]
    if not why_not or not left_out:
        return lines, ""
    return ([line for line in lines if line not in left_out],
            f"SKIPPED {len(left_out)} of {len(lines)} faults ({why_not}): "
            f"{', '.join(sorted({line.fault for line in left_out}))}")


def carry_out(options, job):
    """@returns what the report shows, after it was written"""
    say(f"chaos: {job.about}")
    why_not = "--loopback" if options.loopback else Namespaces.why_not()
    lines, skipped = leave_out_network(job.lines, why_not)
    if skipped:
        say(f"  {skipped}")
    if not lines:
        sys.exit("no fault is left to be carried out")
    work = pathlib.Path(tempfile.mkdtemp(prefix="waybill-chaos-"))
    (work / "plan.txt").write_text(plan.to_text(lines, job.about))
    processes = [*options.nodes, ZOOKEEPER]
    network = Loopback() if why_not else Namespaces(processes)
    broke_off = ""
    try:
        run = Run(options, lines, work, network)
        try:
            run.suffer()
        except (Exception, KeyboardInterrupt, SystemExit) as error:  # what it found until then is shown all the same
            is_stopped = isinstance(error, KeyboardInterrupt) or getattr(error, "code", None) == 128 + signal.SIGTERM
            broke_off = STOPPED if is_stopped else f"the run broke off: {type(error).__name__}: {error}"
            run.findings.wrong_now(broke_off)
        done = run.examine()
    finally:
        network.close()
    is_kept = done["violations"] or options.keep
    done.update(about=job.about, seed=job.seed, command=job.command, skipped=skipped, broke_off=broke_off,
                kept_in=str(work) if is_kept else "", ended=time.strftime("%Y-%m-%d %H:%M"))
    (work / "run.json").write_text(json.dumps(done))
    job.report.write_text(report.page(done))
    for line in report.summary(done):
        say(f"  {line}")
    say(f"  {job.report}")
    if is_kept:
        say(f"  data, logs and history are in {work}")
    else:
        shutil.rmtree(work, ignore_errors=True)
    return done
