"""The commands in the `console` blocks of a page of the manual, and the output that it shows for them."""
import re
from collections.abc import Iterator
from pathlib import Path

from support.programs import in_one_line


def steps(page: Path) -> Iterator[tuple[str, str]]:
    """Each command of the `console` blocks, and the output that is shown for it."""
    for block in re.findall(r"^```console\n(.*?)^```", page.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL):
        for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
            command, _, shown = step.partition("\n")
            yield command, shown


def matches(shown: str, printed: str) -> bool:
    """Line breaks and spaces may differ, `…` is any text, and a command shown without output may print anything."""
    pattern = ".*".join(re.escape(in_one_line(part)) for part in shown.split("…"))
    return not shown or re.fullmatch(pattern, in_one_line(printed)) is not None
