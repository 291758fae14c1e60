"""The load of a chaos run: producers and consumers in a process of their own, and how far they are."""
import json
import subprocess
import sys
import threading
import time

SETTLE_PATIENCE = 400  # seconds to give up what cannot be confirmed, and for consumers to catch up, once all is healed


class Progress:
    """One line that is written over and over, on a terminal only."""

    def __init__(self, seconds):
        self.begun = time.monotonic()
        self.seconds = seconds
        self.counts = {}

    def show(self, faults=(), doing=""):
        if sys.stderr.isatty():
            passed = time.monotonic() - self.begun
            doing = doing or ", ".join(sorted({f"{line.fault} {line.whom}" for line in faults}))
            print(f"\r\033[K{passed:4.0f} of {self.seconds:.0f} s  {self.counts.get('confirmed', 0):,} confirmed, "
                  f"{self.counts.get('settled', 0):,} settled  {doing}", end="", file=sys.stderr, flush=True)

    def clear(self):
        if sys.stderr.isatty():
            print("\r\033[K", end="", file=sys.stderr, flush=True)


class Load:
    """Until `finish`."""

    def __init__(self, program, cluster, topic, source, work, rate, progress):
        self.progress = progress
        self.last = {}
        self.log = work / "load.log"
        self.history = work / "history.txt"
        self.receipts = work / "receipts.txt"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [program, "--servers", ",".join(cluster.servers), "--file", source, "--topic", topic, "--rate",
                 str(rate), "--history", self.history, "--receipts", self.receipts],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.last = self.progress.counts = json.loads(line)

    def await_begun(self):
        deadline = time.monotonic() + 60
        while self.last.get("confirmed", 0) == 0:
            if self.process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"nothing was confirmed at all: {self.last.get('violations', '')}; see {self.log}")
            time.sleep(0.05)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def finish(self):
        """Waits until every group has settled everything. @returns what was wrong with that"""
        self.process.stdin.close()
        try:
            self.process.wait(SETTLE_PATIENCE)
        except subprocess.TimeoutExpired:
            self.kill()
            return [f"producers and consumers did not come to an end within {SETTLE_PATIENCE} s"]
        self.reader.join()
        return self.last.get("violations",
                             [f"the load ended with status {self.process.returncode}; see {self.log}"])
