"""Where the processes of a cluster run: each in a network namespace of its own, on a bridge where clients are too;
or all on loopback, where nobody can be cut off."""
import contextlib
import fcntl
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from typing import Any

from support.processes import launch
from support.programs import free_port

RELAY = pathlib.Path(__file__).resolve().parent / "relay.py"


def ip(*words: object) -> None:
    subprocess.run(["ip", *map(str, words)], check=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


@contextlib.contextmanager
def one_at_a_time() -> Iterator[None]:
    """Of all runs on this machine: what two of them look for at once, both would find free."""
    with open(pathlib.Path(tempfile.gettempdir()) / "waybill-chaos.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


class Namespaces:
    """Removed with `close`, and what earlier runs have left with the next one that begins. Each run has a bridge and
    addresses of its own."""
    PREFIX = "waybill-chaos-"

    @staticmethod
    def why_not() -> str | None:
        """@returns why there can be none here; nothing: there can"""
        if os.geteuid() != 0:
            return "only root makes network namespaces"
        trial = f"waybill-trial-{os.getpid()}"
        try:
            ip("netns", "add", trial)
        except (OSError, subprocess.CalledProcessError) as error:
            return f"no network namespaces: {getattr(error, 'stderr', b'').decode().strip() or error}"
        try:
            subprocess.run(["ip", "netns", "exec", trial, "iptables", "-A", "INPUT", "-j", "DROP"], check=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        except (OSError, subprocess.CalledProcessError) as error:
            return f"no iptables in network namespaces: {error}"
        finally:
            ip("netns", "del", trial)
        return None

    def __init__(self, names: list[str]) -> None:
        with one_at_a_time():
            self.sweep()
            self.build(names)

    def build(self, names: list[str]) -> None:
        self.own = os.getpid()
        self.bridge = f"wbc{self.own}"
        self.cable: dict[str, str] = {}  # of each process: the end that is on the bridge
        self.relays: dict[str, Any] = {}
        taken = subprocess.run(["ip", "-4", "addr"], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.net = next(net for net in (f"10.77.{n}" for n in range(256)) if f" {net}." not in taken)
        self.address = {name: f"{self.net}.{number}" for number, name in enumerate(names, 1)}
        # An address of its own: else it has a cable's, and another one when that leaves the bridge.
        ip("link", "add", self.bridge, "address", f"02:77:00:00:00:{int(self.net.split('.')[2]):02x}", "type", "bridge")
        ip("addr", "add", f"{self.net}.254/24", "dev", self.bridge)
        ip("link", "set", self.bridge, "up")
        for number, name in enumerate(names, 1):
            space, cable = self.space(name), f"{self.bridge}-{number}"
            ip("netns", "add", space)
            self.cable[name] = cable
            ip("link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", space)
            ip("link", "set", cable, "master", self.bridge, "up")
            ip("-n", space, "addr", "add", f"{self.address[name]}/24", "dev", "eth0")
            ip("-n", space, "link", "set", "eth0", "up")
            ip("-n", space, "link", "set", "lo", "up")

    def sweep(self) -> None:
        """Removes what was made by runs that were killed."""
        listed = subprocess.run(["ip", "netns", "list"], stdout=subprocess.PIPE, text=True, check=True).stdout
        for space in (line.split()[0] for line in listed.splitlines() if line.startswith(self.PREFIX)):
            owner = space.removeprefix(self.PREFIX).split("-")[0]
            if not pathlib.Path(f"/proc/{owner}").exists():
                ip("netns", "del", space)
                for link in [each for each in os.listdir("/sys/class/net") if each.startswith(f"wbc{owner}")]:
                    with contextlib.suppress(subprocess.CalledProcessError):  # gone with its other end
                        ip("link", "del", link)

    def space(self, name: str) -> str:
        return f"{self.PREFIX}{self.own}-{name}"

    def inside(self, name: str) -> list[str]:
        """@returns the words before a command that is to run there; it keeps its process id"""
        return ["ip", "netns", "exec", self.space(name)]

    def host(self, name: str) -> str:
        return self.address[name]

    def port(self, _name: str, usual: int) -> int:
        return usual

    def cut(self, name: str, others: Iterable[str], ways: Iterable[str]) -> None:
        """Nothing gets through any more from `others` to `name` ("in"), or back ("out"); `ways`: one or both"""
        for other in others:
            for way in ways:
                chain, side = {"in": ("INPUT", "-s"), "out": ("OUTPUT", "-d")}[way]
                subprocess.run([*self.inside(name), "iptables", "-A", chain, side, self.address[other], "-j", "DROP"],
                               check=True)

    def heal(self, name: str) -> None:
        subprocess.run([*self.inside(name), "iptables", "-F"], check=True)

    def delay(self, name: str, milliseconds: int) -> None:
        """Everything takes so long on its way to `name`, and so long back, until `end_delay`"""
        cable = self.cable[name]
        ip("link", "add", f"{cable}a", "type", "veth", "peer", "name", f"{cable}b")
        ip("link", "set", f"{cable}a", "arp", "off", "up")
        self.relays[name] = launch([sys.executable, RELAY, cable, f"{cable}a", milliseconds], stdout=subprocess.PIPE)
        self.relays[name].stdout.readline()  # it is ready
        ip("link", "set", cable, "nomaster", "arp", "off")
        ip("link", "set", f"{cable}b", "master", self.bridge, "up")

    def end_delay(self, name: str) -> None:
        cable = self.cable[name]
        self.relays[name].kill()
        self.relays.pop(name).wait()
        ip("link", "del", f"{cable}a")
        ip("link", "set", cable, "arp", "on", "master", self.bridge)

    def ends_of_line(self, name: str) -> list[tuple[list[str], str]]:
        """@returns for each end of the cable to `name` the words before a command there, and what it is called"""
        return [(self.inside(name), "eth0"), ([], self.cable[name])]

    def throttle(self, name: str, megabits: int) -> None:
        """No more than so many Mbit/s get through to `name`, and back, until `end_throttle`"""
        for inside, end in self.ends_of_line(name):
            subprocess.run([*inside, "tc", "qdisc", "add", "dev", end, "root", "tbf", "rate", f"{megabits}mbit",
                            "burst", "64kb", "latency", "200ms"], check=True)

    def end_throttle(self, name: str) -> None:
        for inside, end in self.ends_of_line(name):
            subprocess.run([*inside, "tc", "qdisc", "del", "dev", end, "root"], check=True)

    def close(self) -> None:
        for name in list(self.relays):
            self.end_delay(name)
        for link in [*self.cable.values(), self.bridge]:
            with contextlib.suppress(subprocess.CalledProcessError):
                ip("link", "del", link)
        for name in self.address:
            with contextlib.suppress(subprocess.CalledProcessError):
                ip("netns", "del", self.space(name))


class Loopback:
    """A process keeps its ports for as long as the test lives."""

    def __init__(self) -> None:
        self.ports: dict[tuple[str, int], int] = {}

    def inside(self, _name: str) -> list[str]:
        return []

    def host(self, _name: str) -> str:
        return "127.0.0.1"

    def port(self, name: str, usual: int) -> int:
        if (name, usual) not in self.ports:
            self.ports[name, usual] = free_port()
        return self.ports[name, usual]

    def cut(self, name: str, _others: Iterable[str], _ways: Iterable[str]) -> None:
        sys.exit(f"{name} cannot be cut off on loopback")

    def heal(self, _name: str) -> None:
        pass

    def close(self) -> None:
        pass


Network = Namespaces | Loopback
