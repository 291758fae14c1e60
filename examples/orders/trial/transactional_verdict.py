"""Compares the shop's rows with the deliveries and with the broker's books, and puts the result into words."""

from collections import defaultdict
from typing import Any

from databases import Databases
from plan import Order, is_refused
from verdict import WRONG_SHOWN, fault_lines, heading, wrapped

ByOrder = dict[int, list[tuple[int, str]]]  # the cents and the transaction id of each row


def read_rows(databases: Databases, name: str, table: str) -> ByOrder:
    found: ByOrder = defaultdict(list)
    for number, cents, transaction in databases.rows(name, f"SELECT order_no, cents, transaction_id FROM {table}"):
        found[number].append((cents, transaction))
    return dict(found)


def what_is_wrong(price: int | None, rows: list[tuple[int, str]], deliveries: list[tuple[int, str]]) -> str | None:
    """`price` is None for an order that must not have been accepted."""
    if len(rows) != len(deliveries):
        return f"stored {len(rows)} times, but delivered {len(deliveries)} times"
    if rows != deliveries:
        return f"stored as {rows}, but delivered as {deliveries}"
    if [cents for cents, _ in rows] != ([] if price is None else [price]):
        return f"stored as {rows}, but " + ("refused" if price is None else f"ordered for {price} cents")
    return None


def compare(orders: list[Order], databases: Databases, result: dict[str, Any]) -> dict[str, Any]:
    prices = {each.number: each.cents for each in orders if not is_refused(each)}
    rows, deliveries = read_rows(databases, "shop", "orders"), read_rows(databases, "billing", "deliveries")
    wrong = [{"order": number, "what": what} for number in sorted(prices.keys() | rows.keys() | deliveries.keys())
             if (what := what_is_wrong(prices.get(number), rows.get(number, []), deliveries.get(number, [])))]
    books = result["books"]
    books_agree = bool(books) and books["balance"] and books["transactions"]["committed"] == len(rows)
    return {"refused": len(orders) - len(prices), "rows": len(rows), "deliveries": sum(map(len, deliveries.values())),
            "wrong": len(wrong), "first_wrong": wrong[:WRONG_SHOWN],
            "passed": not result["trouble"] and not wrong and books_agree}


def as_text(result: dict[str, Any]) -> str:
    checked = result["check_back"]
    lines = [heading(result), *fault_lines(result["faults"]), "",
             wrapped("shop", f"{result['rows']:,} rows; {result['refused']:,} orders were refused"),
             wrapped("billing", f"{result['deliveries']:,} deliveries"),
             wrapped("checker", f"committed {checked['committed']:,} and rolled back {checked['rolled_back']:,}; "
                     f"the shop came too late with {checked['the_checker_came_first']:,} orders, and placed them again")]
    if books := result["books"]:
        counts = "prepared {prepared:,} = committed {committed:,} + rolled back {rolled_back:,} + undecided {undecided:,}"
        lines += [wrapped("broker", counts.format(**books["transactions"])),
                  wrapped("books", "balance on every replica" if books["balance"] else "are NOT proved to balance")]
    lines += ["", *(f"order {each['order']}: {each['what']}" for each in result["first_wrong"])]
    if result["passed"]:
        return "\n".join(lines + ["Rows and deliveries match one to one."])
    reasons = [result["trouble"], result["wrong"] and f"Wrong orders: {result['wrong']:,} of {result['orders']:,}."]
    reason = " ".join(filter(None, reasons)) or "The books do not balance, or do not agree with the rows."
    return "\n".join(lines + [f"FAILED. {reason} Databases and logs are in {result['folder']}."])
