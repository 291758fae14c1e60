"""Compares the public interfaces with the pins, which record what released programs may depend on.

A file in pins/ has one entry for each subject: its title, and indented lines of the form `GROUP name:fact:fact ...`.
A pinned name or fact must still be there, and anything that is not `required` may be added. `--write` adds the entries
that a file lacks; an existing entry is only ever changed by hand.
"""
import argparse
import pathlib
import textwrap
from typing import Any

from support.checks import must, say

Entry = dict[str, dict[str, list[str]]]  # facts by group and name
FOLDER = pathlib.Path(__file__).resolve().parent / "pins"
SAME = "same as "
JSON_TYPES = {str: "s", int: "i", float: "f", bool: "b", list: "[]", dict: "{}"}


def parse_options(about: str | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=about)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--write", action="store_true", help="add the entries that tests/api/pins lacks")
    return parser.parse_args()


def add_shape(entry: Entry, value: Any, path: str = "$") -> None:
    """Adds the names and types in a JSON value. Null has no type: which times are known depends on the moment."""
    if isinstance(value, list):
        for each in value:
            add_shape(entry, each, path + "[]")
    elif isinstance(value, dict):
        for name, each in value.items():
            facts = entry.setdefault(path, {}).setdefault(name, [])
            if each is not None and JSON_TYPES[type(each)] not in facts:
                facts.append(JSON_TYPES[type(each)])
            if isinstance(each, (list, dict)):
                add_shape(entry, each, f"{path}.{name}")
    elif value is not None:
        entry.setdefault(path, {})[JSON_TYPES[type(value)]] = []


def missing_facts(pinned: Entry, found: Entry) -> list[str]:
    missing = [f"{group} {name} has become required" for group, names in found.items() for name, facts in names.items()
               if "required" in facts and "required" not in pinned.get(group, {}).get(name, [])]
    for group, names in pinned.items():
        is_json = group.startswith("$")
        if is_json and group != "$" and group not in found:
            continue  # an empty list or null; the parent's group has the name
        for name, facts in names.items():
            now = found.get(group, {}).get(name)
            if now is None:
                missing.append(f"{group} {name} is gone; there is: {' '.join(found.get(group, {}))}")
            elif not set(facts) <= set(now) and (now or not is_json):
                missing.append(f"{group} {name} was {':'.join(facts)}, and is {':'.join(now)}")
    return missing


def entry_text(entry: Entry) -> str:
    lines = (" ".join([group, *(":".join([name, *facts]) for name, facts in names.items())])
             for group, names in entry.items())
    return "".join(textwrap.fill(line, 120, initial_indent="  ", subsequent_indent="    ", break_long_words=False,
                                 break_on_hyphens=False) + "\n" for line in lines)


def read_pins(path: pathlib.Path) -> dict[str, Entry]:
    entries: dict[str, Entry] = {}
    title = ""
    for line in path.read_text().replace("\n    ", " ").splitlines():
        if line.startswith("  " + SAME):
            entries[title] = entries[line.removeprefix("  " + SAME)]
        elif line.startswith("  "):
            group, *words = line.split()
            entries[title][group] = {name: facts for name, *facts in (word.split(":") for word in words)}
        elif not line.startswith("#"):
            title = line
            entries[title] = {}
    return entries


def check_pins(name: str, found: dict[str, Entry], options: argparse.Namespace) -> None:
    path = FOLDER / f"{name}.txt"
    pinned = read_pins(path)
    for title in found if options.write else ():
        if title not in pinned:
            text = entry_text(found[title])
            twin = next((each for each in pinned if len(text) > 120 and pinned[each] == found[title]), None)
            with path.open("a") as file:
                file.write(f"{title}\n" + (f"  {SAME}{twin}\n" if twin else text))
            pinned[title] = found[title]
    breaches = [f"{title}: {each}" for title, entry in pinned.items()
                for each in (missing_facts(entry, found[title]) if title in found else ["it is gone"])]
    must(f"everything in {path.name} still holds", not breaches, "\n" + "\n".join(breaches))
    say(f"ok: {len(pinned)} entries of {path.name}")
