"""The files and commands that stand in a section of docs/amqp.md or a page like it, or in an example's folder."""
import re
from dataclasses import dataclass, field
from pathlib import Path

from support.checks import must

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "amqp.md"
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```", re.MULTILINE | re.DOTALL)
FILE_NAME = re.compile(r"(?:#|//) (\w+\.\w+)\n")
SOURCES = (".conf", ".java", ".mjs", ".php", ".py")


@dataclass
class Section:
    """A block of `sh` has a command in each line. Every other block is a file, named by a comment in its first line."""
    files: dict[str, str] = field(default_factory=dict)
    commands: list[str] = field(default_factory=list)
    taken: set[str] = field(default_factory=set)

    def write_files(self, folder: Path) -> None:
        for name, text in self.files.items():
            (folder / name).write_text(text, encoding="utf-8")

    def command(self, part: str) -> str:
        """The one command in which `part` stands."""
        found = [each for each in self.commands if part in each]
        must(f"one command of the section has `{part}`", len(found) == 1, self.commands)
        self.taken.add(found[0])
        return found[0]

    def left_out(self) -> list[str]:
        """The commands that nobody has asked for."""
        return [each for each in self.commands if each not in self.taken]


def sections(page: Path = PAGE) -> dict[str, Section]:
    """Those with blocks of code, by their headings."""
    found: dict[str, Section] = {}
    for part in re.split(r"^## ", page.read_text(encoding="utf-8"), flags=re.MULTILINE)[1:]:
        heading = part.partition("\n")[0]
        for language, text in BLOCK.findall(part):
            section = found.setdefault(heading, Section())
            if language == "sh":
                section.commands += text.splitlines()
            elif name := FILE_NAME.match(text):
                section.files[name[1]] = text
            else:
                must(f"each block under \"{heading}\" names its file", False, text)
    return found


def folders(subject: str) -> dict[str, Section]:
    """The folders of examples/SUBJECT, by the titles of their READMEs, which have the commands."""
    found = {}
    for readme in sorted((ROOT / "examples" / subject).glob("*/README.md")):
        text = readme.read_text(encoding="utf-8")
        files = {each.name: each.read_text(encoding="utf-8")
                 for each in readme.parent.iterdir() if each.suffix in SOURCES}
        commands = [line for language, block in BLOCK.findall(text) if language == "sh" for line in block.splitlines()]
        found[text.partition("\n")[0].removeprefix("# ")] = Section(files, commands)
    return found
