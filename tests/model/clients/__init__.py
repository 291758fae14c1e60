"""The four protocols, through real clients. They fill a `Batch` or a `Reading` with what they see."""
import contextlib
import dataclasses
import signal
from collections.abc import Iterator
from typing import Protocol

from oracle import CONFIRMED, UNDECIDED, Message

TIMEOUT = 3  # seconds for a request; a step gives up soon, since a node may be down on purpose


class Refused(Exception):
    """A request has failed, or its outcome is unknown."""

    def __init__(self, code: str, detail: object = "") -> None:
        super().__init__(f"{code}: {detail}")
        self.code = code


@dataclasses.dataclass
class Batch:
    """Messages that are sent together. `publish` calls `confirm` for each that is confirmed."""
    topic: str
    messages: list[Message]
    key: str
    tag: str
    priority: int
    delay: float
    ttl: float
    prepare: bool
    defaults: bool  # the client's own settings, instead of the safest ones

    def body(self, message: Message) -> str:
        return f"{message.number} ".ljust(message.size, "x")

    def headers(self) -> dict[str, str]:
        return {name: str(value) for name, value in (("tag", self.tag), ("priority", self.priority)) if value}

    def confirm(self, message: Message, receipt: str = "") -> None:
        message.state, message.receipt = UNDECIDED if self.prepare else CONFIRMED, receipt


@dataclasses.dataclass
class Reading:
    """What a consumer is to do, and what came of it. It is filled as the work goes, so that an error loses nothing."""
    topic: str
    group: str
    count: int
    outcome: str  # ack, reject, requeue or disconnect
    deliveries: list[tuple[int, bool]] = dataclasses.field(default_factory=list)  # number, and whether it is a first attempt
    answered: bool = False
    noted: int = 0  # how many of the deliveries the oracle knows

    def receive(self, body: str | bytes, is_first: bool) -> None:
        self.deliveries.append((number_of(body), is_first))

    def numbers(self) -> set[int]:
        return {number for number, _ in self.deliveries}


class Holder(Protocol):
    """A consumer that keeps its messages over several steps."""
    reading: Reading

    def poll(self) -> None:
        """Takes what has arrived."""

    def release(self) -> None:
        """Ends with `reading.outcome`."""


def number_of(body: str | bytes) -> int:
    return int(body[:20].split()[0])


class Interrupted(BaseException):
    """Not an Exception, which a client library might catch."""


@contextlib.contextmanager
def deadline(seconds: float) -> Iterator[None]:
    """For libraries whose calls have no timeout."""
    def interrupt(*_: object) -> None:
        raise Interrupted

    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    except Interrupted:
        raise Refused("timed_out", f"no answer within {seconds} s") from None
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
