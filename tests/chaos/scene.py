"""Carries out a plan of faults on a cluster."""
import random
import threading
import time
import traceback

from faults import ALL, FAULTS, GROUP
from supervised import leaders
from support.zookeeper import ZOOKEEPER


class Scene:
    """Who suffers what. Each process suffers one fault at a time; what a plan has for it sooner waits."""

    def __init__(self, cluster, topic):
        self.cluster = cluster
        self.topic = topic
        self.suffering = {}  # process: its fault
        self.changed = threading.Condition()
        self.last_leaders = list(cluster.nodes)[:1]
        self.events = []  # what was done: each a dictionary, times on the monotonic clock

    def choose(self, line, free):
        """@returns whom the line means, by who leads now; nothing while one of them suffers something else. The same
        line chooses the same among the same."""
        chance = random.Random(line.text())
        chosen = []
        self.last_leaders = leaders(self.cluster.describe(self.topic)) or self.last_leaders
        if line.whom == ALL:
            return list(self.cluster.nodes)
        for who in line.whom.split(","):
            of = {"leader": self.last_leaders, "follower": self.cluster.nodes}.get(who, [who])
            of = [each for each in of if each in free and each not in chosen]
            if not of:
                return []
            chosen.append(chance.choice(of))
        return chosen

    def take(self, line):
        """Waits until they suffer nothing else. @returns whom"""
        everybody = {*self.cluster.nodes, ZOOKEEPER, GROUP}
        while True:
            free = everybody - self.suffering.keys()
            if free == everybody or not FAULTS[line.fault].is_alone:
                if chosen := self.choose(line, free):
                    with self.changed:
                        self.suffering.update(dict.fromkeys(everybody if FAULTS[line.fault].is_alone else chosen, line))
                    return chosen
            with self.changed:
                self.changed.wait(0.5)
            self.cluster.look()

    def suffer(self, line, nodes):
        begun = time.monotonic()
        event = {"fault": line.fault, "whom": nodes, "how": line.how, "begin": begun, "end": None, "what": ""}
        self.events.append(event)
        try:
            event["what"] = FAULTS[line.fault].act(self, nodes, line) or ""
        except Exception:  # whatever went wrong here, the others go on, and the run has failed
            self.cluster.findings.wrong_now(f"{line.fault} could not be carried out: {traceback.format_exc()}")
        event["end"] = time.monotonic()
        with self.changed:
            self.suffering = {who: why for who, why in self.suffering.items() if why is not line}
            self.changed.notify_all()

    def perform(self, plan, progress):
        """Returns when all of it is done and healed."""
        begun = time.monotonic()
        under_way = []
        for line in plan:
            while (wait := begun + line.at - time.monotonic()) > 0:
                time.sleep(min(wait, 0.5))
                self.cluster.look()
                progress.show(self.suffering.values())
            under_way.append(threading.Thread(target=self.suffer, args=(line, self.take(line)), daemon=True))
            under_way[-1].start()
        for each in under_way:
            while each.is_alive():
                each.join(0.5)
                self.cluster.look()
                progress.show(self.suffering.values())
