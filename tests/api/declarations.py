"""Reads what the programs declare, as entries for pins.py: their help, the OpenAPI document, and the RPC schema."""
import pathlib
import re
from typing import Any

from api_client import Description
from pins import Entry
from support.help_text import subcommands
from support.programs import run

BOUNDS = ("minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "default")


def help_rows(text: str, heading: str) -> list[str]:
    section = re.search(rf"^{heading}:\n(.*?)\n\n", text + "\n", re.MULTILINE | re.DOTALL)
    return re.sub(r"\n {3,}", "  ", section[1]).splitlines() if section else []


def option_facts(row: str) -> tuple[str, list[str]]:
    declared, _, sentence = row.strip().partition("  ")
    names, _, value = declared.partition(" ")
    last = re.search(r"\(([^()]*)\)$", " ".join(sentence.split()))
    facts = ["value" if value else "flag"]
    for each in last[1].split("; ") if last else []:
        if each.startswith("one of "):
            facts += each.removeprefix("one of ").split(", ")
        elif found := re.fullmatch(r"default (\S+)|or (\w+) in the environment", each):
            facts.append(f"default={found[1] or '$' + found[2]}")
        elif each in ("required", "repeatable"):
            facts.append(each)
    return names, facts


def command_help(waybill: pathlib.Path, *words: str) -> dict[str, Entry]:
    """The entries of a command and of all below it."""
    text = run(waybill, *words, "--help")
    options = dict(map(option_facts, help_rows(text, "Options")))
    entry = {"options": {name: facts for names, facts in options.items() for name in names.split(",")
                         if name not in ("-h", "--help")}}
    commands = subcommands(text)
    usage = text.partition("[OPTIONS]")[2].partition("\n")[0].split()
    entry["arguments"] = {str(at): [word] for at, word in enumerate([] if commands else usage, 1)}
    entries = {" ".join(["waybill", *words]): {group: names for group, names in entry.items() if names}}
    for each in commands:
        entries |= command_help(waybill, *words, each)
    return entries


def node_help(waybilld: pathlib.Path) -> dict[str, Entry]:
    names = re.findall(r"^ +(?:-\w, ?)?(--[\w.-]+)", run(waybilld, "--help-all"), re.MULTILINE)
    return {"waybilld": {"options": {name: [] for name in names}}}


def schema_facts(schema: dict[str, Any], is_required: bool) -> list[str]:
    types = schema.get("type", [])
    facts = [types] if isinstance(types, str) else list(types)
    facts += schema.get("enum", []) + [f"{name}={schema[name]}" for name in BOUNDS if name in schema]
    return facts + (schema_facts(schema["items"], False) if "items" in schema else []) + ["required"] * is_required


def operation_entry(description: Description, operation: dict[str, Any]) -> Entry:
    responses = operation["responses"]
    statuses = {status: list(description.resolved(responses[status])["content"]) for status in responses if status != "default"}
    entry: Entry = {"is": {operation["operationId"]: ["open"] * (operation.get("security") == [])} | statuses}
    for each in map(description.resolved, operation.get("parameters", [])):
        if each["in"] != "path":
            entry.setdefault(each["in"], {})[each["name"]] = schema_facts(each["schema"], each.get("required", False))
    for media_type, content in operation.get("requestBody", {}).get("content", {}).items():
        schema = description.resolved(content["schema"])
        entry["is"].setdefault("takes", []).append(media_type)
        for name, field in schema.get("properties", {}).items():
            entry.setdefault("body", {})[name] = schema_facts(field, name in schema.get("required", []))
    return entry


def operations(description: Description) -> dict[str, Entry]:
    entries = {f"{method.upper()} {path}": operation_entry(description, operation)
               for path, methods in description.whole["paths"].items() for method, operation in methods.items()}
    return entries | {"components": {"schemas": {name: [] for name in description.whole["components"]["schemas"]}}}


def add_method(entry: Entry, name: str, ordinal: str, signature: str) -> None:
    entry["."][name] = [ordinal]
    for group, fields in zip((f"{name}()", f"{name}->"), signature.split(" -> ")):
        for at, (field, kind) in enumerate(re.findall(r"(\w+) :([^,]+)", fields[1:-1])):
            entry.setdefault(group, {})[field] = [f"@{at}", kind.replace(" ", "")]
        if not fields.startswith("("):
            entry[group] = {fields: []}


def rpc_schema(path: pathlib.Path) -> dict[str, Entry]:
    """An entry for each type at the top level. Its groups are the paths of the nested types, groups and unions."""
    entries: dict[str, Entry] = {}
    scopes: list[str] = []
    entry: Entry = {}
    for whole in run("capnp", "compile", "-ocapnp", path.name, cwd=path.parent).splitlines():
        line, _, comment = (each.strip() for each in whole.partition("#"))
        tag = [f"tag={each}" for each in re.findall(r"union tag = (\d+)", comment)]
        if found := re.match(r"(?:struct|enum|interface|const) (\w+) (@0x\w+)(.*?)[{;]", line):
            if not scopes:
                entry = entries[found[1]] = {}
            scopes.append(f"{found[1]}." if scopes else ".")
            entry["".join(scopes)] = {found[2]: re.findall(r"\w+", found[3])}
            if line.endswith(";"):
                scopes.pop()
        elif line.endswith("{"):
            if tag:
                entry.setdefault("".join(scopes), {})[line.split()[0]] = tag
            scopes.append("" if line.startswith("union") else f"{line.split()[0]}.")
        elif line == "}":
            scopes.pop()
        elif found := re.fullmatch(r"(\w+) (@\d+) (\(.*);", line):
            add_method(entry, *found.groups())
        elif found := re.fullmatch(r"(\w+) (@\d+)(?: :(.*))?;", line):
            kind = [found[3].replace(" ", "")] if found[3] else []
            entry.setdefault("".join(scopes), {})[found[1]] = [found[2], *kind, *tag]
    return entries
