"""Runs commands and HTTP requests, and keeps their statuses, error codes and JSON shapes as entries for pins.py."""
import json
import pathlib
import shlex
import subprocess
from typing import Any

from nodes import Api, CommandLine
from pins import Entry, add_shape
from support.checks import must, until


class Recorder:
    """Commands run in `work`. In a command or a link, `{name}` stands for `values[name]`, which differs between runs."""

    def __init__(self, waybill: CommandLine, api: Api, work: pathlib.Path) -> None:
        self.waybill, self.api, self.work = waybill, api, work
        self.values: dict[str, object] = {}
        self.entries: dict[str, Entry] = {}

    def add(self, title: str, status: int, objects: list[Any], error: Any = None) -> None:
        """Only the first error of each interface is kept whole: the others have the same fields."""
        must("each case has its own title", title not in self.entries, title)
        entry: Entry = {"status": {str(status): [error["code"], f"retry={error['retry']}"] if error else []}}
        kind = title.startswith("waybill")
        is_first_error = error and not any(any(each["status"].values()) for name, each in self.entries.items()
                                           if name.startswith("waybill") == kind)
        if error and (is_first_error or error.keys() & {"outcome", "lost", "items"}):
            add_shape(entry, error, "$error")
        for each in objects:
            add_shape(entry, each)
        self.entries[title] = entry

    def run(self, command: str, stdin: str = "", note: str = "") -> list[Any]:
        """@returns the objects on standard output"""
        done = subprocess.run([self.waybill.program, "--json", *shlex.split(command.format_map(self.values))], input=stdin,
                              capture_output=True, text=True, timeout=300, cwd=self.work, env=self.waybill.environment)
        objects = [json.loads(line) for line in done.stdout.splitlines()]
        errors = [each["error"] for each in map(json.loads, done.stderr.splitlines()) if "error" in each]
        self.add(f"waybill {command} {note}".strip(), done.returncode, objects, errors[-1] if errors else None)
        return objects

    def run_all(self, commands: str) -> None:
        for each in commands.strip().splitlines():
            self.run(each.strip())

    def ask(self, request: str, body: Any = None, note: str = "") -> Any:
        """@returns the JSON of the response. A job is awaited"""
        method, link = request.format_map(self.values).split()
        answer = self.api.ask(method, link, body=body)
        is_json = answer.headers.get_content_type().endswith(("/json", "+json"))
        found = answer.json() if is_json else None
        if answer.status == 202:
            found = self.finished(found["id"])
        title = " ".join(filter(None, [request, note or (json.dumps(body) if body else "")]))
        self.add(title, answer.status, [found] * (answer.status < 400), found if answer.status >= 400 else None)
        if not is_json:
            self.entries[title]["type"] = {answer.headers.get_content_type(): []}
        if answer.headers.get_content_type() == "text/csv":
            self.entries[title]["columns"] = {name: [] for name in answer.body.decode("utf-8-sig").splitlines()[0].split(",")}
        return found

    def ask_all(self, requests: str) -> None:
        """Each line is a method, a link, and optionally a JSON body."""
        for each in requests.strip().splitlines():
            method, link, *body = each.split(maxsplit=2)
            self.ask(f"{method} {link}", json.loads(body[0]) if body else None)

    def finished(self, job: str) -> Any:
        self.values["job"] = job
        return until("the job ends", lambda: (now := self.api.get(f"/v1/jobs/{job}"))["state"] != "running" and now)
