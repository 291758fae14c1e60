"""A backup that follows the cluster through all faults, and is restored in the end."""
import json
import pathlib
import subprocess

from supervised import SupervisedCluster
from support.checks import say
from support.processes import Process
from support.programs import CommandLine, Node, free_port


class Backup:
    def __init__(self, cluster: SupervisedCluster) -> None:
        self.cluster = cluster
        self.archive = cluster.work / "archive"
        self.process = Process("backup", cluster.command("backup", "run", str(self.archive), "--follow"),
                               cluster.work / "backup.log", cluster.work)
        self.process.launch()

    def kill(self) -> None:
        self.process.kill_if_alive()

    def finish(self) -> list[str]:
        """Kills it, and lets one more run read the rest. @returns what is wrong"""
        wrong = [f"the backup ended by itself: see {self.process.log}"] if not self.process.is_running() else []
        self.kill()
        status, said = self.cluster.waybill("backup", "run", str(self.archive), patience="60s")
        return wrong + ([f"the last backup has failed: {said}"] if status != 0 else [])

    def restore(self, receipts: pathlib.Path) -> list[str]:
        """Every receipt must be valid in the archive, and on a node that serves the restored directory.
        @returns what is wrong"""
        work, waybill = self.cluster.work, self.cluster.program
        for words in (["backup", "verify", str(self.archive), "--receipts", str(receipts)],
                      ["restore", str(self.archive), "--into", str(work / "restored"), "--json"]):
            done = subprocess.run([waybill, *words], capture_output=True, text=True)
            if done.returncode != 0:
                return [f"waybill {' '.join(words[:2])} has failed: {done.stdout[-500:]}{done.stderr[-500:]}"]
        report = json.loads(done.stdout)
        wrong = [f"the restore is incomplete: {each}" for each in report["exceptions"]]
        port, socket = free_port(), work / "restored.sock"
        node = Node(waybill.parents[1], work / "restored", port, work / "restored.log", f"--net.socket={socket}")
        cli = CommandLine(waybill.parents[1], port)
        cli.environment = {key: value for key, value in cli.environment.items() if not key.startswith("WAYBILL_")}
        count = len(receipts.read_text().splitlines())
        try:
            node.start()
            for check in (["verify", "--file", str(receipts), "--quiet"], ["audit", "--deep"]):
                status, said = cli.try_call("--server", f"unix:{socket}", *check, timeout=120 + count / 1000)  # each is a request
                if status != 0:
                    wrong.append(f"waybill {check[0]} fails on the restored directory: {said[-1000:]}")
        finally:
            node.kill_if_alive()
        if not wrong:
            say(f"The backup is restored up to {report['reached']}; all {count:,} receipts are valid in both.")
        return wrong
