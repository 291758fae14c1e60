"""The manual's two charts, from the medians of `table`: throughput, and latency by percentile."""
from pathlib import Path
from typing import Any

from matplotlib.figure import Figure  # type: ignore[import]

Row = dict[str, Any]
Rows = dict[tuple[str, int, str], Row]  # by peer, nodes and workload

PERCENTILES = {"p50": "p50_ms", "p90": "p90_ms", "p99": "p99_ms", "p99.9": "p999_ms"}
COLOURS = {"waybill": "#0072b2", "rabbitmq": "#e69f00", "redis": "#cc79a7", "nats": "#009e73"}


def label(row: Row) -> str:
    return str(row["peer"]) + ("" if row["fsync_before_confirm"] else " (no sync)")


def panels(rows: Rows, workload: str, title: str) -> tuple[Any, list[tuple[Any, list[Row]]]]:
    """A figure, and a panel with its rows for each number of nodes."""
    by_nodes: dict[int, list[Row]] = {}
    for (_, nodes, name), row in sorted(rows.items(), reverse=True):
        if name == workload and not row.get("error"):
            by_nodes.setdefault(nodes, []).append(row)
    if not by_nodes:
        raise SystemExit(f"table: --charts needs rows of {workload}")
    figure = Figure(figsize=(9, 3.2), layout="constrained")
    figure.suptitle(title)
    found = []
    for axes, nodes in zip(figure.subplots(1, len(by_nodes), squeeze=False, sharey=True)[0], sorted(by_nodes)):
        axes.set_title("1 node" if nodes == 1 else f"{nodes} nodes", fontsize="medium")
        axes.spines[["top", "right"]].set_visible(False)
        found.append((axes, by_nodes[nodes]))
    return figure, found


def throughput(rows: Rows) -> Any:
    figure, found = panels(rows, "W1-publish-1KiB", "Confirmed messages of 1 KiB a second (W1)")
    for axes, some in found:
        rates = [row["msgs_per_s"] for row in some]
        bars = axes.bar([label(row) for row in some], rates, color=[COLOURS.get(row["peer"], "grey") for row in some])
        axes.bar_label(bars, [f"{rate:,.0f}" for rate in rates])
        axes.yaxis.set_major_formatter("{x:,.0f}")
    return figure


def latency(rows: Rows) -> Any:
    figure, found = panels(rows, "W2-latency", "Milliseconds to confirm one message (W2)")
    for axes, some in found:
        for row in some:
            axes.plot(list(PERCENTILES), [row.get(field) for field in PERCENTILES.values()], marker="o", label=label(row),
                      color=COLOURS.get(row["peer"], "grey"), linestyle="-" if row["fsync_before_confirm"] else "--")
        axes.set_yscale("log")
        axes.yaxis.set_major_formatter("{x:g}")
        axes.grid(axis="y", which="both", alpha=0.2)
    found[-1][0].legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False, fontsize="small")
    return figure


def draw(rows: Rows, directory: str) -> None:
    Path(directory).mkdir(parents=True, exist_ok=True)
    throughput(rows).savefig(Path(directory, "throughput.png"))
    latency(rows).savefig(Path(directory, "latency.png"))
