#!/usr/bin/env python3
"""`table`: medians over rounds, what is left out of them, and the place between two marks."""
import importlib.machinery
import json
import pathlib
import subprocess
import sys
import tempfile
import types
import unittest

sys.dont_write_bytecode = True
SCRIPT = pathlib.Path(__file__).resolve().parent / "table"
table = types.ModuleType("table")
importlib.machinery.SourceFileLoader("table", str(SCRIPT)).exec_module(table)


def row(**fields):
    usual = {"peer": "redis", "version": "7", "nodes": 1, "workload": "W1-publish-1KiB", "fsync_before_confirm": True,
             "messages": 100, "seconds": 1.0, "msgs_per_s": 100.0, "mb_per_s": 0.1, "p50_ms": 1.0, "p99_ms": 2.0,
             "p999_ms": 3.0, "cpu_s_server": 0.5, "cpu_s_client": 0.25, "peak_rss_mb_server": 10.0, "noise": 0.01,
             "failed": 0}
    return {**usual, **fields}


def ours(**fields):
    return row(peer="waybill", floor_large={"mb_per_s": 200.0}, floor_confirm={"p50_ms": 0.2}, server_us_per_message=5.0,
               syncs_per_message=0.01, **fields)


def tables_of(*rows):
    return table.Figures(json.dumps(each) for each in rows).text()


class Table(unittest.TestCase):
    def test_each_field_is_the_median_of_the_rounds(self):
        found = table.median_row([row(msgs_per_s=300.0, p50_ms=1), row(msgs_per_s=100.0, p50_ms=9), row(msgs_per_s=200.0, p50_ms=5)])
        self.assertEqual((found["msgs_per_s"], found["p50_ms"], found["rounds"]), (200, 5, 3))
        self.assertIs(found["fsync_before_confirm"], True)

    def test_rates_and_median_latencies_have_the_range_of_their_rounds(self):
        failed = {"peer": "redis", "nodes": 1, "workload": "W1-publish-1KiB", "error": "the server went away"}
        text = tables_of(*(row(msgs_per_s=each) for each in (3000.0, 100.0, 200.0)), failed, row(nodes=3),
                         *(row(workload="W2-latency", p50_ms=each) for each in (0.5, 0.25, 1.0)))
        self.assertIn("| redis 7, 1 node | yes | 200 (100–3,000) |", text)
        self.assertIn("| redis 7, 1 node | 0.50 (0.25–1.00) | 2.00 | 3.00 |", text)
        self.assertIn("| redis 7, 3 nodes | master; replica not by contract | 100 |", text)

    def test_a_round_that_failed_does_not_count_beside_others(self):
        failed = {"peer": "redis", "nodes": 1, "workload": "W1-publish-1KiB", "error": "the server went away"}
        self.assertEqual(table.median_row([row(msgs_per_s=300.0), failed])["msgs_per_s"], 300)
        self.assertIn("the server went away", tables_of(failed))

    def test_a_fault_in_one_round_is_a_fault(self):
        self.assertEqual(table.median_row([row(duplicates=0), row(duplicates=0), row(duplicates=7)])["duplicates"], 7)
        self.assertIn("7 duplicates", tables_of(row(duplicates=0), row(duplicates=7)))

    def test_shares_of_the_floor_are_those_of_each_round(self):
        found = table.median_row([ours(mb_per_s=100.0), ours(mb_per_s=120.0), ours(mb_per_s=20.0)])
        self.assertEqual(found["of_large_floor"], 0.5)
        self.assertAlmostEqual(found["times_small_floor"], 5)

    def test_several_nodes_share_the_floor_that_one_has_alone(self):
        found = table.median_row([ours(nodes=3, mb_per_s=40.0)])
        self.assertAlmostEqual(found["of_large_floor"], 0.6)
        text = tables_of(ours(nodes=3, mb_per_s=40.0))
        self.assertIn("| W1-publish-1KiB | 3 | 40.0 | 200.0 | 0.60 |", text)
        self.assertIn("divided by their number", text)
        self.assertNotIn("divided by their number", tables_of(ours(mb_per_s=40.0)))

    def test_ratios_are_those_of_as_many_nodes(self):
        text = tables_of(ours(msgs_per_s=900.0), ours(nodes=3, msgs_per_s=600.0), row(msgs_per_s=300.0),
                         row(nodes=3, msgs_per_s=150.0), row(peer="nats", nodes=5))
        self.assertIn("| redis 7, 1 node | 3.00 | - | - |", text)
        self.assertIn("| redis 7, 3 nodes | 4.00 | - | - |", text)
        self.assertNotIn("| nats 7, 5 nodes | -", text.partition("as a multiple of the other's")[2])
        self.assertNotIn("as a multiple of the other's", tables_of(row()))

    def test_waybill_over_amqp_has_ratios_of_its_own(self):
        text = tables_of(ours(msgs_per_s=900.0), row(peer="waybill-amqp", msgs_per_s=600.0), row(peer="rabbitmq", msgs_per_s=300.0))
        native, _, amqp = text.partition("### Waybill over AMQP")
        self.assertIn("| rabbitmq 7, 1 node | 3.00 | - | - |", native)
        self.assertIn("| rabbitmq 7, 1 node | 2.00 | - | - |", amqp)
        self.assertNotIn("over AMQP", tables_of(ours(), row()))

    def test_two_builds_stand_beside_each_other_with_their_scatter(self):
        here = [ours(msgs_per_s=each) for each in (90.0, 100.0, 130.0)]
        there = [ours(msgs_per_s=each) | {"peer": "waybill-beside"} for each in (190.0, 200.0, 210.0)]
        text = tables_of(*here, *there, ours(workload="W2-latency", p50_ms=0.5),
                         ours(workload="W2-latency", p50_ms=0.25) | {"peer": "waybill-beside"})
        self.assertIn("| W1-publish-1KiB, msgs/s | 1 | 100 | 200 | 0.50 | 0.40 |", text)
        self.assertIn("| W2-latency, p50 ms | 1 | 0.50 | 0.25 | 2.00 | 0.00 |", text)
        self.assertNotIn("beside the other one", tables_of(*here))

    def test_two_builds_are_compared_by_cost_tail_and_bytes_written(self):
        rows = [ours(cpu_s_client=0.1), ours(workload="W3-paced-5000/s", p99_ms=1.0),
                ours(workload="W5-bytes-written", written_per_byte=1.0)]
        text = tables_of(*rows, *(each | {"peer": "waybill-beside", "cpu_s_client": 0.4, "p99_ms": 5.0, "written_per_byte": 2.0}
                                  for each in rows))
        self.assertIn("| W1-publish-1KiB, client CPU us a message | 1 | 1,000.00 | 4,000.00 | 0.25 |", text)
        self.assertIn("| W3-paced-5000/s, p99 ms | 1 | 1.00 | 5.00 | 0.20 |", text)
        self.assertIn("| W5-bytes-written, for each byte of bodies | 1 | 1.00 | 2.00 | 0.50 |", text)
        self.assertIn("| W1-publish-1KiB (the other build) | 1 |", text)
        self.assertIn("writes 1.00 bytes to the disk", text)

    def test_a_noisy_row_is_marked(self):
        self.assertIn("100*", tables_of(row(noise=0.5)))
        self.assertNotIn("*", tables_of(row()))
        self.assertNotIn("*", tables_of(row(noise=None)))

    def test_every_peer_stands_in_one_table(self):
        text = tables_of({"machine": {"processor": "some", "cores": 2, "hypervisor": None, "memory_gib": 8, "kernel": "6",
                                      "file_system": "ext4"}}, row(), ours(workload="W2-latency"), row(nodes=3))
        for words in ("redis 7, 1 node |", "redis 7, 3 nodes", "waybill 7, 1 node", "Machine: some, 2 cores, 8 GiB", "baseline"):
            self.assertIn(words, text)

    def test_the_tables_go_between_two_marks_and_nothing_else_changes(self):
        with tempfile.TemporaryDirectory() as directory:
            rows, page = pathlib.Path(directory, "rows"), pathlib.Path(directory, "page.md")
            rows.write_text(json.dumps(row()) + "\n" + json.dumps(row(peer="waybill-beside")) + "\n")
            page.write_text(f"before\n{table.BEGIN}\nold\n{table.END}\nafter\n")
            for _ in range(2):
                subprocess.run([SCRIPT, rows, "--into", page], check=True)
                text = page.read_text()
                self.assertTrue(text.startswith("before\n") and text.endswith(table.END + "\nafter\n"), text)
                self.assertNotIn("old", text)
                self.assertNotIn("waybill-beside", text)
                self.assertEqual(text.count("### Throughput"), 1)
            page.write_text("no marks")
            refused = subprocess.run([SCRIPT, rows, "--into", page], capture_output=True, text=True)
            self.assertEqual((refused.returncode, page.read_text()), (1, "no marks"))
            self.assertIn("page.md", refused.stderr)


if __name__ == "__main__":
    unittest.main()
