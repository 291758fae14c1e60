#!/usr/bin/env python3
"""What a chaos run shows to people: a page in one file, and a few lines on the terminal.

Usage: report.py FOLDER > page.html       makes the page again, of a run that was kept
"""
import collections
import html
import json
import pathlib
import sys

import charts
import client_record
import stalls
from findings import SHOWN_MOST, by_kind

WAIT_AFTER = 5  # seconds after a fault in which a wait still counts as its

STYLE = """
:root { --paper: #fff; --ink: #1c2128; --soft: #59636e; --line: #e4e7eb; --work: #2a6fb0; --work-pale: #2a6fb033;
  --trouble: #c8500a; --band: #c8500a14; --good: #1a7f4b; --whole: #d5e3ee; --fewer: #f0a860; --last: #c8500a;
  --node0: #5b7fa6; --node1: #6aa58d; --node2: #a583b5; --node3: #b9a35a; --node4: #8b8f96;
  --bad: #b3123f; }
@media (prefers-color-scheme: dark) { :root { --paper: #15191e; --ink: #e4e8ec; --soft: #9aa5b1; --line: #2b323a;
  --work: #6cb0ee; --work-pale: #6cb0ee33; --trouble: #f08c4b; --band: #f08c4b1f; --good: #5fc48f; --whole: #2c3f50;
  --fewer: #b5722d; --last: #f08c4b; --bad: #ff6f91; } }
@media print { :root { --paper: #fff; --ink: #000; --soft: #444; --line: #ddd; --work: #2a6fb0; --work-pale: #2a6fb033;
  --trouble: #c8500a; --band: #c8500a14; --good: #1a7f4b; --whole: #d5e3ee; --fewer: #f0a860; --last: #c8500a;
  --bad: #b3123f; }
  * { print-color-adjust: exact; } tr, figure { break-inside: avoid; } }
body { background: var(--paper); color: var(--ink); font: 16px/1.5 system-ui, sans-serif; margin: 0 auto;
  max-width: 1040px; padding: 20px 16px 40px; }
h1 { font-size: 1.5rem; line-height: 1.3; margin: 0 0 4px; padding-left: 14px; border-left: 6px solid var(--good); }
h1.broken { border-color: var(--trouble); }
h2 { font-size: 1.1rem; margin: 32px 0 8px; }
p { margin: 6px 0; } .soft { color: var(--soft); }
dl { display: grid; grid-template-columns: repeat(auto-fit, minmax(140px, 1fr)); gap: 12px 20px; margin: 20px 0 0; }
dt { color: var(--soft); font-size: .85rem; } dd { font-size: 1.4rem; font-variant-numeric: tabular-nums; margin: 0; }
figure { margin: 8px 0 0; } svg { display: block; height: auto; max-width: 100%; }
svg.narrow { display: none; }
@media (max-width: 700px) { svg.wide { display: none; } svg.narrow { display: block; } }
svg text { fill: var(--soft); font: 12px system-ui, sans-serif; } svg text.title { fill: var(--ink); font-weight: 600; }
svg text.small { font-size: 10px; }
.grid { stroke: var(--line); } .axis { stroke: var(--soft); stroke-width: .7; } .band { fill: var(--band); }
.wrong { stroke: var(--bad); stroke-dasharray: 3 3; } .mark { fill: var(--bad); } .election { fill: var(--ink); }
.fault, .trouble-key { fill: var(--trouble); } .work-key { fill: var(--work); }
path { stroke-linejoin: round; } path.line { fill: none; } .line { stroke-width: 1.4; }
.work { stroke: var(--work); } .trouble { stroke: var(--trouble); } .filled { fill: var(--work-pale); }
.whole { fill: var(--whole); } .fewer { fill: var(--fewer); } .last { fill: var(--last); }
.node0 { fill: var(--node0); } .node1 { fill: var(--node1); } .node2 { fill: var(--node2); }
.node3 { fill: var(--node3); } .node4 { fill: var(--node4); }
.table { overflow-x: auto; } table { border-collapse: collapse; font-size: .92rem; width: 100%; }
th { color: var(--soft); font-weight: 500; text-align: left; } td, th { border-bottom: 1px solid var(--line);
  padding: 5px 14px 5px 0; vertical-align: top; } .number { font-variant-numeric: tabular-nums; text-align: right; }
.good { color: var(--good); } .bad { color: var(--trouble); font-weight: 600; }
li { margin: 6px 0; } summary { cursor: pointer; margin: 12px 0 6px; } code { font-size: .9em; }
"""


def table(heads, rows):
    """`heads`: a name that ends in `#` is of a column of numbers"""
    kinds = [' class="number"' if head.endswith("#") else "" for head in heads]
    text = "".join(f"<th{kind}>{html.escape(head.rstrip('#'))}</th>" for kind, head in zip(kinds, heads))
    for row in rows:
        text += "</tr><tr>" + "".join(f"<td{kind}>{cell}</td>" for kind, cell in zip(kinds, row))
    return f'<div class="table"><table><tr>{text}</tr></table></div>'


def longest_wait(waits, event):
    """Of the messages that waited for their confirm during the fault or just after it, in seconds"""
    return max((wait for sent, wait in waits
                if sent <= event["end"] + WAIT_AFTER and sent + wait >= event["begin"]), default=0)


def faults_by_kind(run):
    """@returns for each kind: its name, how often it was, the median of the longest waits, and the longest"""
    by_name = collections.defaultdict(list)
    for event in run["events"]:
        by_name[event["fault"]].append(longest_wait(run["found"]["waits"], event))
    return [(name, len(waits), sorted(waits)[len(waits) // 2], max(waits)) for name, waits in sorted(by_name.items())]


def counted(number, word):
    return f"{number:,} {word}{'' if number == 1 else 's'}"


def verdict(run):
    faults, broken = counted(len(run["events"]), "fault"), len(run["violations"])
    if broken:
        return f"{counted(broken, 'thing')} {'is' if broken == 1 else 'are'} wrong after {faults}."
    return (f"Nothing was lost: {run['found']['confirmed']:,} messages were confirmed during {faults}, and every "
            f"promise was kept.")


def sum_of(run):
    """What a run came to, for programs"""
    found = run["found"]
    return {"seed": run["seed"], "about": run["about"], "confirmed": found.get("confirmed", 0),
            "delivered": found.get("delivered", 0), "dead_letters": found.get("dead", 0),
            "faults": dict(sorted(collections.Counter(each["fault"] for each in run["events"]).items())),
            "elections": len(charts.elections(found.get("leaders", []))),
            "longest_wait_s": max((wait for _, wait in found.get("waits", [])), default=0),
            **{way: run.get(way, {}) for way in client_record.WAYS},
            "violations": len(run["violations"]), "kept_in": run["kept_in"]}


def table_of_runs(runs):
    """For a terminal: a line for each run, then how often each fault was"""
    sums = [sum_of(run) for run in runs]
    faults = sum((collections.Counter(each["faults"]) for each in sums), collections.Counter())
    return [f"{'seed':>10} {'confirmed':>11} {'delivered':>11} {'faults':>7} {'elections':>10} {'longest wait':>13} "
            f"{'violations':>11}",
            *(f"{each['seed']:>10} {each['confirmed']:>11,} {each['delivered']:>11,} {sum(each['faults'].values()):>7} "
              f"{each['elections']:>10} {each['longest_wait_s']:>11.1f} s {each['violations']:>11,}" for each in sums),
            f"faults of all runs: {', '.join(f'{name} {count}' for name, count in sorted(faults.items()))}"]


def summary(run):
    """For a terminal"""
    found = run["found"]
    lines = []
    if found:
        lines = [f"{'fault':<18} {'times':>5}  longest wait for a confirm: median, worst",
                 *(f"{name:<18} {times:>5} {median:>10.1f} s {worst:>8.1f} s"
                   for name, times, median, worst in faults_by_kind(run)),
                 f"{found['confirmed']:,} confirmed, {found['delivered']:,} deliveries ({found['repeated']:,} "
                 f"repeated), {found['dead']:,} dead letters"]
    lines += [client_record.in_words(way, run[way]) for way in client_record.WAYS if run.get(way)]
    lines += [run["compared"], *(f"excused: {each['words']}" for each in run["notes"])]
    for alike in by_kind(run["violations"]):
        lines += [f"VIOLATION: {each}" for each in alike[:SHOWN_MOST]]
        if len(alike) > SHOWN_MOST:
            lines.append(f"VIOLATION: and {len(alike) - SHOWN_MOST} more like these")
    return [*lines, verdict(run)]


def figures(run):
    found, total = run["found"], sum_of(run)
    shown = [("messages confirmed", f"{found['confirmed']:,}"), ("deliveries", f"{found['delivered']:,}"),
             ("dead letters", f"{found['dead']:,}"), ("faults", f"{len(run['events'])}"),
             ("elections", f"{total['elections']}"),
             ("longest wait for a confirm", f"{total['longest_wait_s']:.1f} s")]
    for way, words in client_record.WAYS.items():
        if counts := run.get(way):
            shown += [(f"{name} {words}", f"{counts[name]:,}") for name in ("confirmed", "consumed", "doubles")]
    return "<dl>" + "".join(f"<div><dt>{name}</dt><dd>{value}</dd></div>" for name, value in shown) + "</dl>"


def what_is_wrong(run):
    """Of each kind the first ones; the others are folded away."""
    if not run["violations"]:
        return ""
    text = ""
    for alike in by_kind(run["violations"]):
        first, more = ("".join(f"<li>{html.escape(each)}</li>" for each in part)
                       for part in (alike[:SHOWN_MOST], alike[SHOWN_MOST:]))
        text += first
        if more:
            text += (f"<li><details><summary>{len(alike) - SHOWN_MOST} more like these</summary><ul>{more}</ul>"
                     f"</details></li>")
    return (f"<h2>What is wrong</h2><ul>{text}</ul><p>Data, logs and history are in "
            f"<code>{html.escape(run['kept_in'])}</code>.</p>")


def what_was_done(run):
    """How to have the same again, and what was left out or excused"""
    notes = [run["skipped"], *(f"Excused: {each['words']}." for each in run["notes"])]
    return (f"<p>The same faults again: <code>{html.escape(run['command'])}</code></p>" +
            "".join(f"<p>{html.escape(each)}</p>" for each in notes if each))


def checked(run):
    rows = [(html.escape(each["promise"]), f"{each['looked_at']:,}",
             f'<span class="bad">broken {each["broken"]:,} times</span>' if each["broken"] else
             '<span class="bad">not checked: the history broke off</span>' if each["skipped"] else
             '<span class="good">kept</span>') for each in run["found"]["promises"]]
    return table(["what is true of a correct cluster", "operations looked at#", "found"], rows)


def fault_list(run):
    return table(["at#", "fault", "nodes", "how", "for#", "longest wait#", "what became of them"], [
        (charts.clock(each["begin"]), each["fault"], ", ".join(each["whom"]), html.escape(each["how"]),
         f"{each['end'] - each['begin']:.1f} s", f"{longest_wait(run['found']['waits'], each):.1f} s",
         html.escape(each["what"])) for each in run["events"]])


def page(run):
    """@param run as `run.json` has it"""
    found = run["found"]
    broken = what_is_wrong(run)
    body = ""
    if found:
        wide, narrow = (charts.draw(run, width).replace("<svg", f'<svg class="{kind}"', 1)
                        for width, kind in ((1000, "wide"), (380, "narrow")))
        kinds = [(name, times, f"{median:.1f} s", f"{worst:.1f} s")
                 for name, times, median, worst in faults_by_kind(run)]
        body = (f"{figures(run)}{broken}<h2>What happened</h2><figure>{wide}{narrow}</figure>"
                f"<h2>What was checked</h2>{checked(run)}<p>Besides, the cluster's books were compared with what its "
                f"clients were told, and the replicas with each other: {html.escape(run['compared'])}. The nodes' logs "
                f"were searched for alarms of lost or differing messages. And no partition may stand still for "
                f"{stalls.PATIENCE} s while only one process suffers, or when all is healed.</p>"
                f"<h2>How long a confirm took, by fault</h2>"
                f"{table(['fault', 'times#', 'longest wait, median#', 'longest wait, worst#'], kinds)}"
                f"<details><summary>Each fault</summary>{fault_list(run)}</details>")
    return (f'<!doctype html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" '
            f'content="width=device-width, initial-scale=1"><title>Waybill: chaos, {html.escape(run["about"])}</title>'
            f'<style>{STYLE}</style></head><body><h1{" class=broken" if run["violations"] else ""}>'
            f'{html.escape(verdict(run))}</h1>'
            f'<p class="soft">{len(run["nodes"])} nodes, {run["partitions"]} partitions, '
            f'{html.escape(run["about"])}; ended {run["ended"]}</p>{body or broken}{what_was_done(run)}'
            f'</body></html>\n')


if __name__ == "__main__":
    sys.stdout.write(page(json.loads((pathlib.Path(sys.argv[1]) / "run.json").read_text())))
