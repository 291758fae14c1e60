"""One example at work: its folder, its terminals, and the orders that flow through them."""
import itertools
import secrets
from collections.abc import Callable
from pathlib import Path

from brokers import Broker
from support.checks import must, say, until
from support.page import Section
from support.terminal import Terminal

ORDERS = 20  # which each sender has confirmed before the leader is killed, and as many of those typed afterwards
AHEAD = 5  # orders that a sender is given beyond those that are confirmed


class Stage:
    def __init__(self, section: Section, broker: Broker, folder: Path, environment: dict[str, str]) -> None:
        self.section = section
        self.broker = broker
        self.folder = folder
        self.environment = environment | broker.command_line()
        self.terminals: list[Terminal] = []
        self.senders: list[Terminal] = []
        run = secrets.token_hex(3)  # a given broker may still have orders of an earlier run
        self.orders = (f"order-{run}-{number}" for number in itertools.count(1))
        folder.mkdir()
        section.write_files(folder)

    def start(self, part: str, urls: list[str]) -> Terminal:
        """Starts the section's command that has `part` in it."""
        self.terminals.append(Terminal(self.section.command(part), self.folder / f"{len(self.terminals)}.log",
                                       self.environment | {"AMQP_URLS": ",".join(urls)}))
        return self.terminals[-1]

    def until(self, what: str, is_so: Callable[[], object]) -> None:
        """Meanwhile orders flow, and no command may fail."""
        def look() -> object:
            for each in self.terminals:
                each.check()
            for each in self.senders:
                for _ in range(AHEAD - len(each.typed) + len(each.said("confirmed"))):
                    each.type(next(self.orders))
            return is_so()
        until(what, look)

    def said(self, verb: str) -> set[str]:
        return {order for each in self.terminals for order in each.said(verb)}

    def make_queue(self, send: str, work: str = "") -> None:
        """Sends one order, after which the queue has a leader. `work`: what the sender cannot do without"""
        urls = self.broker.urls()
        worker = self.start(work, urls) if work else None
        sender = self.start(send, urls)
        sender.type(next(self.orders))
        sender.finish()
        if worker:
            self.until("the first order is charged", lambda: self.said("confirmed") <= self.said("charged"))
            worker.kill()

    def start_two(self, queue: str, near: str, far: str) -> list[Terminal]:
        """One loses its connection with the queue's leader. The other one's node has to find the next leader."""
        urls = self.broker.urls(queue)
        return [self.start(near, urls), self.start(far, urls[::-1])]

    def await_confirms(self) -> None:
        """Of orders that no sender has yet."""
        wanted = [(each, len(each.typed) + ORDERS) for each in self.senders]
        self.until(f"each sender has {ORDERS} more orders confirmed",
                   lambda: all(len(each.said("confirmed")) >= count for each, count in wanted))

    def kill_leader_under_way(self, queue: str, workers: list[Terminal]) -> None:
        self.await_confirms()
        self.until("each worker has charged an order", lambda: all(each.said("charged") for each in workers))
        self.broker.kill_leader(queue)
        self.await_confirms()

    def settle(self, *verbs: str) -> None:
        """The senders end. Then each of `verbs` must be said of every confirmed order."""
        senders, self.senders = self.senders, []
        for each in senders:
            each.finish()
            must("a sender has all its orders confirmed", each.said("confirmed") == set(each.typed))
        confirmed = self.said("confirmed")
        for verb in verbs:
            self.until(f"every confirmed order is {verb}", lambda: confirmed <= self.said(verb))
        say(f"  {len(confirmed)} orders are confirmed, and all of them {' and '.join(verbs)}")

    def close(self) -> None:
        for each in self.terminals:
            each.kill()
