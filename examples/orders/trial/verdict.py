"""Compares the three databases with the orders that the customers gave, and puts the result into words."""

import textwrap
from collections import Counter
from typing import Any

from databases import Databases
from plan import Order

WRONG_SHOWN = 10
TRACES = "traces.txt"  # in the run's folder
# For each stage: the database, and a query for each order's number, how often it is there, and its cents.
STAGES = {
    "placed": ("shop", "SELECT order_no, count(*), sum(cents) FROM orders GROUP BY order_no"),
    "charged": ("billing", "SELECT order_no, count(*), sum(cents) FROM charges GROUP BY order_no"),
    "shipped": ("shipping", "SELECT order_no, count(*), NULL FROM parcels GROUP BY order_no"),
    "marked shipped": ("shop", "SELECT order_no, sum(shipped), NULL FROM orders GROUP BY order_no"),
}
WITH_AMOUNT = ("placed", "charged")


def compare(orders: list[Order], databases: Databases) -> dict[str, Any]:
    price = {each.number: each.cents for each in orders}
    wrong: dict[int, list[str]] = {}
    stages = {}
    for stage, (name, query) in STAGES.items():
        found = {number: (int(times), int(cents or 0)) for number, times, cents in databases.rows(name, query)}
        for number in price.keys() | found.keys():
            times, cents = found.get(number, (0, 0))
            if number not in price:
                wrong.setdefault(number, []).append(f"{stage}, but never ordered")
            elif times != 1:
                wrong.setdefault(number, []).append(f"{stage} {times} times")
            elif stage in WITH_AMOUNT and cents != price[number]:
                wrong.setdefault(number, []).append(f"{stage} with {money(cents)} instead of {money(price[number])}")
        how_often = Counter(min(2, found.get(number, (0, 0))[0]) for number in price)
        stages[stage] = {"rows": sum(times for times, _ in found.values()),
                         "once": how_often[1], "twice": how_often[2], "never": how_often[0],
                         "cents": sum(cents for _, cents in found.values()) if stage in WITH_AMOUNT else None}
    return {"cents": sum(price.values()), "stages": stages, "wrong": len(wrong),
            "first_wrong": [{"order": number, "what": wrong[number]} for number in sorted(wrong)[:WRONG_SHOWN]]}


def money(cents: int) -> str:
    return f"{cents // 100:,}.{cents % 100:02}"


def wrapped(label: str, text: str) -> str:
    lines = textwrap.fill(text, 100, initial_indent=f"{label:<10}", subsequent_indent=" " * 10)
    return lines.replace("\xa0", " ")


def fault_lines(faults: list[dict[str, Any]]) -> list[str]:
    lines = []
    for action, label in (("kill", "killed"), ("hang", "hung")):
        kinds = Counter(each["kind"] for each in faults if each["action"] == action)
        each_kind = ", ".join(f"{kind} ×{times}".replace(" ", "\xa0") for kind, times in sorted(kinds.items()))
        lines.append(wrapped(label, f"{kinds.total()}: {each_kind}" if kinds else "0"))
    if under_way := [each["under_way"] for each in faults if "under_way" in each]:
        lines.append(wrapped("", f"each time with {min(under_way):,} to {max(under_way):,} orders in flight"))
    return lines


def table_lines(result: dict[str, Any]) -> list[str]:
    def line(*cells: str) -> str:
        return "{:<14}{:>11}{:>11}{:>8}{:>8}{:>17}".format(*cells).rstrip()

    lines = [line("", "rows", "once", "twice", "never", "amount"),
             line("ordered", f"{result['orders']:,}", "", "", "", money(result["cents"]))]
    for stage, found in result["stages"].items():
        counts = [f"{found[column]:,}" for column in ("rows", "once", "twice", "never")]
        lines.append(line(stage, *counts, "" if found["cents"] is None else money(found["cents"])))
    return lines


def heading(result: dict[str, Any]) -> str:
    without = f" · WITHOUT the {result['without'].replace('-', ' ')}" if result["without"] else ""
    return f"{result['orders']:,} orders · {result['database']} · seed {result['seed']} · {result['seconds']:.0f} s{without}"


def as_text(result: dict[str, Any]) -> str:
    lines = [heading(result), *fault_lines(result["faults"]), "", *table_lines(result), ""]
    if books := result["books"]:
        confirmed = ", ".join(f"{count:,} in `{topic}`" for topic, count in books["confirmed"].items())
        lines.append(wrapped("broker", f"confirmed {confirmed}, with {books['redriven']:,} redriven"))
        repeats = result["repeats"]
        lines.append(wrapped("repeats", f"recognised {repeats['after_faults']:,} that the faults caused, and "
                             f"{repeats['on_purpose']:,} of {books['delivered_again']:,} delivered again on purpose"))
        lines += [wrapped("books", "balance on every replica" if books["balance"] else "are NOT proved to balance"), ""]
    if result["first_wrong"]:
        lines += [f"order {each['order']}: {', '.join(each['what'])}" for each in result["first_wrong"]]
        lines += [f"What happened to their messages: {result['folder']}/{TRACES}", ""]
    if result["passed"]:
        return "\n".join(lines + ["Every order was charged exactly once and shipped exactly once."])
    reasons = [result["trouble"], result["wrong"] and f"Wrong orders: {result['wrong']:,} of {result['orders']:,}."]
    reason = " ".join(filter(None, reasons)) or "The books are not proved to balance."
    return "\n".join(lines + [f"FAILED. {reason} Databases and logs are in {result['folder']}."])
