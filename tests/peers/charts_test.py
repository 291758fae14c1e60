#!/usr/bin/python3
"""`table --charts` draws the medians of the rounds."""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
import charts  # noqa: E402
from table_test import SCRIPT, ours, row, table  # noqa: E402

LINES = [json.dumps(each) for each in (
    *(ours(msgs_per_s=rate) for rate in (900, 500, 700)), row(peer="nats", fsync_before_confirm=False), row(nodes=3),
    ours(workload="W2-latency", p90_ms=1.5), row(workload="W2-latency", error="it did not start"))]


class Charts(unittest.TestCase):
    def test_bars_are_medians_with_a_panel_for_each_number_of_nodes(self):
        one, three = charts.throughput(table.Figures(LINES).rows).axes
        self.assertEqual([bar.get_height() for bar in one.patches], [700, 100])
        self.assertEqual([each.get_text() for each in one.get_xticklabels()], ["waybill", "nats (no sync)"])
        self.assertEqual((three.get_title(), len(three.patches)), ("3 nodes", 1))

    def test_a_line_has_the_percentiles_and_a_failed_run_has_none(self):
        one, = charts.latency(table.Figures(LINES).rows).axes
        self.assertEqual([list(line.get_ydata()) for line in one.lines], [[1, 1.5, 2, 3]])

    def test_the_command_writes_both_pictures(self):
        with tempfile.TemporaryDirectory() as directory:
            subprocess.run([sys.executable, SCRIPT, "/dev/stdin", "--charts", directory], input="\n".join(LINES), text=True,
                           check=True, stdout=subprocess.DEVNULL)
            for name in ("throughput.png", "latency.png"):
                self.assertEqual(Path(directory, name).read_bytes()[1:4], b"PNG")


if __name__ == "__main__":
    unittest.main()
