"""Assertions, waiting for a condition, and progress lines."""
import os
import sys
import time
from collections.abc import Callable
from typing import Any

TIMEOUT = 120  # seconds; generous, because a test fails by it only on a broken product


def say(text: object) -> None:
    print(text, flush=True)


def must(what: str, condition: object, found: object = None) -> None:
    """Ends the test unless `condition` holds. `found`: what was there instead."""
    if not condition:
        sys.exit(f"not true: {what}" + ("" if found is None else
                                        f"; found: {found if isinstance(found, str) else repr(found)}"))


def until(what: str, find: Callable[[], Any], timeout: float = TIMEOUT,
          details: Callable[[], object] = lambda: None) -> Any:
    """Polls `find`, and returns its first true value. After `timeout` seconds it ends the test, and shows `details()`."""
    deadline = time.monotonic() + timeout
    pause = 0.01
    programs_cpu = os.times().children_user + os.times().children_system
    while not (found := find()):
        if time.monotonic() > deadline:
            must(f"{what}, within {timeout:g} s", False, details())
        # A `find` that starts programs would otherwise take most of a processor from the other tests.
        before, programs_cpu = programs_cpu, os.times().children_user + os.times().children_system
        time.sleep(pause + min(4 * (programs_cpu - before), 4 * pause))
        pause = min(pause + 0.001, 0.05)
    return found
