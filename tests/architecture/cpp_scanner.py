"""Finds the functions of a C++ text: their names, their lines and the types of their parameters.

The scanner is no parser. It follows namespaces and classes, and passes over everything else in brackets. So a lambda
or a local class counts in the function around it. Macros are not expanded.
"""

import re
from dataclasses import dataclass
from typing import Iterator, NamedTuple, Optional

from include_rules import strip

TOKEN = re.compile(r"\w+(?:'\w+)*|::|->|\S")
CLOSING = {"(": ")", "[": "]", "{": "}"}
# A round bracket behind one of these words holds no parameters.
NO_NAMES = {"alignas", "decltype", "explicit", "noexcept", "requires", "static_assert", "__attribute__"}
NUMBER_WORDS = {"signed", "unsigned", "short", "long", "int", "char", "float", "double"}
NUMBER_NAME = re.compile(r"u?int(_fast|_least)?(8|16|32|64)_t|u?int(max|ptr)_t|s?size_t|ptrdiff_t|off_t")


class Unreadable(Exception):
    """The brackets of a text do not match."""


class Item(NamedTuple):
    """A token, or a pair of brackets with all that stands between them."""

    text: str
    line: int
    last_line: int
    inside: list


@dataclass(frozen=True)
class Function:
    name: str  # with its classes, without its namespaces
    line: int  # of its name
    lines: int  # from its name to its closing brace; 0: a declaration
    numbers: tuple[Optional[str], ...]  # of each parameter, its type if that is a built-in number

    def like_numbers(self) -> int:
        """How many parameters have the same built-in number type as the parameter before them."""
        return sum(1 for one, other in zip(self.numbers, self.numbers[1:]) if one and one == other)


def code_lines(text: str) -> Iterator[tuple[int, str]]:
    """The numbered lines without comments, texts and the preprocessor's directives."""
    goes_on = False
    for number, line in enumerate(strip(text), 1):
        if goes_on or line.lstrip().startswith("#"):
            goes_on = line.endswith("\\")
        else:
            yield number, line


def items_of(text: str) -> list[Item]:
    items: list[Item] = []
    around: list[tuple[str, int, list[Item]]] = []
    for number, line in code_lines(text):
        for token in TOKEN.findall(line):
            if token in CLOSING:
                around.append((token, number, items))
                items = []
            elif token in ")]}":
                if not around or CLOSING[around[-1][0]] != token:
                    raise Unreadable(f"the `{token}` in line {number} closes nothing")
                opening, first, outer = around.pop()
                outer.append(Item(opening, first, number, items))
                items = outer
            else:
                items.append(Item(token, number, number, []))
    if around:
        raise Unreadable(f"the `{around[-1][0]}` in line {around[-1][1]} is never closed")
    return items


def outside_angles(items: list[Item]) -> list[Item]:
    """The items without the arguments of templates. The name of an operator becomes one item."""
    kept: list[Item] = []
    depth = 0
    for item in items:
        if kept and re.match(r"operator\b", kept[-1].text) and (item.text != "(" or kept[-1].text == "operator"):
            part = f" {item.text}" if item.text.isidentifier() else item.text + CLOSING.get(item.text, "")
            kept[-1] = kept[-1]._replace(text=kept[-1].text + part)
        elif item.text == "<":
            depth += 1
        elif item.text == ">" and depth:
            depth -= 1
        elif not depth:
            kept.append(item)
    return kept


def number_type(parameter: list[str]) -> Optional[str]:
    """The type of a parameter, in one spelling, if that is a built-in number or a reference to one."""
    declared = parameter[:parameter.index("=")] if "=" in parameter else parameter
    words = [word for word in declared if word not in ("const", "std", "::", "&", "[")]
    if not words or not all(word.isidentifier() for word in words) or declared[-1] == "[":
        return None
    if NUMBER_NAME.fullmatch(words[0]):
        return words[0]
    built_in = [word for word in words if word in NUMBER_WORDS]
    if not built_in or built_in == ["char"]:
        return None
    return " ".join(sorted(word for word in built_in if word not in ("int", "signed"))) or "int"


def numbers_of(parameters: Item) -> tuple[Optional[str], ...]:
    each: list[list[str]] = [[]]
    for item in outside_angles(parameters.inside):
        if item.text == ",":
            each.append([])
        else:
            each[-1].append(item.text)
    return tuple(number_type(parameter) for parameter in each)


def function_in(head: list[Item], classes: str, body: Optional[Item]) -> Optional[Function]:
    """The function that `head` declares, or the lambda that it gives a name."""
    for at, item in enumerate(head[1:], 1):
        before = head[at - 1]
        if item.text == "=":
            if not body or [each.text for each in head[at + 1:at + 2]] != ["["]:
                return None
            parameters = next((each for each in head[at:] if each.text == "("), item)
        elif item.text == "(" and re.match(r"[A-Za-z_]", before.text) and before.text not in NO_NAMES:
            parameters = item
        else:
            continue
        first = at - 2 if at >= 2 and head[at - 2].text == "~" else at - 1
        while first >= 2 and head[first - 1].text == "::":
            first -= 2
        name = classes + "".join(each.text for each in head[first:at])
        return Function(name, before.line, body.last_line - before.line + 1 if body else 0, numbers_of(parameters))
    return None


def initialises_member(head: list[Item]) -> bool:
    """Whether a brace behind `head` belongs to a constructor's list of members."""
    words = [item.text for item in head]
    return "(" in words and ":" in words[words.index("("):] and words[-1].isidentifier()


def class_name(words: list[str]) -> Optional[str]:
    """`a::b::` of `struct a::b final : base`; None if the words begin no class."""
    key = next((at for at, word in enumerate(words) if word in ("class", "struct", "union")), None)
    if key is None or "enum" in words or "=" in words:
        return None
    named = words[key + 1:]
    named = named[:named.index(":")] if ":" in named else named
    name = "".join(word for word in named if word not in ("[", "(", "alignas", "final"))
    return name + "::" if name else ""


def functions_among(items: list[Item], classes: str) -> Iterator[Function]:
    since: list[Item] = []  # the declaration so far
    for item in items:
        if item.text not in (";", "{"):
            since.append(item)
            continue
        head = outside_angles(since)
        words = [each.text for each in head]
        if item.text == ";":
            if "using" not in words and (declared := function_in(head, classes, None)):
                yield declared
        elif "namespace" in words or words == ["extern", '"', '"']:
            yield from functions_among(item.inside, classes)
        elif initialises_member(head) or words[-1:] == ["requires"]:
            since.append(item)
            continue
        elif defined := function_in(head, classes, item):
            yield defined
        elif (name := class_name(words)) is not None:
            yield from functions_among(item.inside, classes + name)
        else:  # an initial value, or the values of an enum
            since.append(item)
            continue
        since = []


def functions_of(text: str) -> list[Function]:
    """All functions that the text declares or defines, in their order. Raises `Unreadable`."""
    return list(functions_among(items_of(text), ""))
