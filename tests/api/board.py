"""What the tests of the board's lists share: the command line as their judge, and ways to make figures."""
import json
import time
from typing import Any

from nodes import Api
from support.checks import must
from support.programs import CommandLine

# A list, and the command whose objects its items extend.
COMMANDS = {"/v1/topics": ("topic", "list"), "/v1/groups": ("group", "list"), "/v1/partitions": ("partition", "list"),
            "/v1/nodes": ("node", "list")}
LISTS = [*COMMANDS, "/v1/overview", "/v1/dead-letters", "/v1/alarms", "/v1/alarms/changes", "/v1/books"]


def extends(item: dict[str, Any], printed: dict[str, Any]) -> bool:
    """A command's newer fields follow the list's older ones, whose CSV columns keep their positions."""
    return [each for each in item.items() if each[0] in printed] == list(printed.items())


def equals_the_command_line(api: Api, waybill: CommandLine) -> None:
    """The board is a second behind, so a difference may last a moment."""
    deadline = time.monotonic() + 30
    for link, words in COMMANDS.items():
        while True:
            printed, items = waybill.objects(*words), api.items(link, limit=2)
            if printed and len(items) == len(printed) and all(map(extends, items, printed)):
                break
            must(f"{link} equals `waybill {' '.join(words)} --json`", time.monotonic() < deadline, json.dumps([items, printed]))


def bury(waybill: CommandLine, topic: str, group: str, reasons: list[str]) -> None:
    """Publishes a message for each reason, of which the group makes a dead letter. It must have nothing else."""
    waybill.call("publish", topic, lines=reasons)
    worker = "/usr/bin/python3 -uc 'import json, sys\nfor line in sys.stdin: print(\"never\", json.loads(line)[\"body\"])'"
    waybill.try_call("consume", topic, "--group", group, "--max", str(len(reasons)), "--worker", worker)


def shapes(api: Api, topic: str, group: str) -> dict[str, int]:
    """@returns the dead letters by shape; nothing while they are counted"""
    page = api.get(f"/v1/topics/{topic}/groups/{group}/dead-letters/reasons")
    return {} if page["counting"] or not page["counted"] else {each["shape"]: each["letters"] for each in page["items"]}
