"""The AMQP clients of a chaos run, in a process of their own: pika is a package of Debian's Python."""
import subprocess
import sys
import time
from pathlib import Path

from amqp_verdict import Verdict, judge
from cluster import USER, Cluster

QUEUE = "chaos-amqp"
CLIENTS = Path(__file__).resolve().parent / "amqp_clients.py"
BEGIN_PATIENCE = 60  # seconds
SETTLE_PATIENCE = 120  # seconds once all is healed; longer than the lease of a message that a dead node had


class AmqpLoad:
    """Until `finish`."""

    def __init__(self, cluster: Cluster, work: Path) -> None:
        self.record = work / "amqp.txt"
        self.log = work / "amqp.log"
        self.is_whole = False
        self.record.touch()
        command = ["setpriv", "--pdeathsig", "KILL", CLIENTS, "--servers", ",".join(map(cluster.amqp_at, cluster.nodes)),
                   "--queue", QUEUE, "--record", self.record]
        if cluster.closed:
            command += ["--ca", work / "certs" / "ca.crt", "--user", USER, "--secret-file", work / "token"]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=log, stderr=log)

    def await_begun(self) -> None:
        deadline = time.monotonic() + BEGIN_PATIENCE
        while "confirmed " not in self.record.read_text():
            if self.process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"the AMQP producer does not get to work; see {self.log}")
            time.sleep(0.05)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def finish(self) -> list[str]:
        """Waits for one more confirm, and until all is consumed. Returns what was wrong with that."""
        try:
            self.process.communicate(timeout=SETTLE_PATIENCE)
            wrong = [f"the AMQP clients ended with status {self.process.returncode}"] if self.process.returncode else []
        except subprocess.TimeoutExpired:
            self.kill()
            wrong = [f"the AMQP clients did not come to an end within {SETTLE_PATIENCE} s"]
        self.is_whole = True
        return [f"{each}; see {self.log}" for each in wrong]

    def verdict(self) -> Verdict:
        return judge(self.record.read_text(), is_whole=self.is_whole)
