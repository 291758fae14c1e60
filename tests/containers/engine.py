"""As much of a container engine as the tests need: overlay roots, volumes, a bridge, and names in /etc/hosts.

All of it is in namespaces that end with the test. Needs root."""
import argparse
import dataclasses
import functools
import itertools
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Sequence
from pathlib import Path

from images import Image, built_image, imitated_image
from support import checks
from support.checks import must

DEADLINE = 180  # seconds
WORK = "CONTAINER_TEST_FOLDER"
until = functools.partial(checks.until, timeout=DEADLINE)


def attempt(*command: object, given: str = "") -> tuple[int, str]:
    """@returns the exit status, and the output; after a failure, the errors too"""
    done = subprocess.run(list(map(str, command)), input=given, capture_output=True, text=True, timeout=2 * DEADLINE)
    return done.returncode, done.stdout + (done.stderr if done.returncode else "")


def run(*command: object, given: str = "") -> str:
    status, output = attempt(*command, given=given)
    must(f"`{shlex.join(map(str, command))}` succeeds", status == 0, output)
    return output


def http(url: str, method: str = "GET", headers: dict[str, str] | None = None) -> tuple[int, str]:
    """@returns the status, or 0 without an answer, and the body"""
    request = urllib.request.Request(url, method=method, headers=headers or {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    except OSError as error:
        return 0, str(error)


@dataclasses.dataclass
class Spec:
    hostname: str
    image: Image
    arguments: Sequence[str] = ()
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    volumes: dict[str, Path | str] = dataclasses.field(default_factory=dict)  # a folder, or "tmpfs"
    read_only: bool = True
    names: Sequence[str] = ()  # by which other containers find it


def kafka_brokers(host: str, *settings: str) -> set[str]:
    """@returns the addresses that the node's Kafka listener advertises. `settings` are librdkafka's."""
    return set(re.findall(r"broker \d+ at (\S+)", run("kcat", "-L", "-b", f"{host}:9092", *(f"-X{each}" for each in settings))))


class Container:
    """Every container gets an address that none had before."""

    def __init__(self, engine: "Engine", spec: Spec) -> None:
        number = next(engine.numbers)
        self.spec, self.address = spec, f"10.0.0.{number}"
        self.folder = engine.folder / f"container-{number}-{spec.hostname}"
        for name in ("root", "upper", "work"):
            (self.folder / name).mkdir(parents=True)
        with open(self.folder / "log", "wb") as log:
            self.process = subprocess.Popen(
                ["unshare", "--net", "--uts", "--mount", "--pid", "--fork", "sh", "-ec", self.script(engine)],
                cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        assert self.process.stdin and self.process.stdout
        self.pid = int(self.process.stdout.readline() or 0)
        must("the container's root is mounted", self.pid, self.log())
        run("ip", "-batch", "-", given=f"link add to{number} type veth peer name eth0 netns {self.pid}\n"
                                       f"link set to{number} master lan up\n")
        run("nsenter", "-t", self.pid, "-n", "ip", "-batch", "-",
            given=f"link set lo up\nlink set eth0 up\naddr add {self.address}/24 dev eth0\n")
        engine.register(spec.names, self.address)
        self.process.stdin.close()

    def script(self, engine: "Engine") -> str:
        """Prints the process id as the test sees it, and waits for the network."""
        spec = self.spec
        lines = [f"mount -t overlay -o lowerdir={shlex.quote(str(spec.image.root))},upperdir=upper,workdir=work none root",
                 "mkdir -p root/proc root/dev; mount -t proc proc root/proc; mount --rbind /dev root/dev",
                 f"echo {spec.hostname} > /proc/sys/kernel/hostname"]
        files = {"/etc/hosts": engine.folder / "hosts", "/etc/nsswitch.conf": engine.folder / "nsswitch.conf"}
        for target, source in [*spec.image.mounts.items(), *files.items(), *spec.volumes.items()]:
            lines.append(f"[ -e root{target} ] || {'touch' if target in files else 'mkdir -p'} root{target}")
            how = "-t tmpfs" if source == "tmpfs" else "--bind" if target in spec.volumes else "--bind -o ro"
            lines.append(f"mount {how} {shlex.quote(str(source))} root{target}")
        if spec.read_only:
            lines.append("mount -o remount,bind,ro root")
        lines += ["read -r pid rest < /proc/self/stat; echo $pid; cat",
                  "exec chroot root " + shlex.join(self.as_user(*spec.image.entrypoint, *spec.arguments)) + " >&2"]
        return "\n".join(lines)

    def as_user(self, *command: object) -> list[str]:
        user = str(self.spec.image.user)
        environment = {**self.spec.image.environment, **self.spec.environment}
        return ["setpriv", "--reuid", user, "--regid", user, "--clear-groups", "--no-new-privs", "--bounding-set", "-all",
                "env", "-i", *(f"{name}={value}" for name, value in environment.items()), *map(str, command)]

    def inside(self, *command: object) -> list[str]:
        """As `docker exec` would run it."""
        return ["nsenter", "-t", str(self.pid), "-n", "-u", "-m", "-p", "-r", "-w", *self.as_user(*command)]

    def log(self) -> str:
        return (self.folder / "log").read_text(errors="replace")

    def wait(self) -> int:
        return self.process.wait(DEADLINE)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        os.kill(self.pid, how)
        return self.wait()

    def wait_until_ready(self, port: int = 7413, path: str = "/health/ready") -> None:
        def is_ready() -> bool:
            must(f"{self.spec.hostname} runs", self.process.poll() is None)
            return http(f"http://{self.address}:{port}{path}")[0] == 200
        until(f"{self.spec.hostname} is ready", is_ready)


class Engine:
    """The test's own process is the containers' host, at 10.0.0.1."""

    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options, self.folder = options, folder
        self.waybill = options.bin / "waybill" / "waybill"
        self.numbers = itertools.count(2)
        self.addresses = {"localhost": "127.0.0.1"}
        self.lock = threading.Lock()
        self.images = {stage: built_image(stage, options.images / stage) if options.images
                       else imitated_image(stage, folder / stage, options.bin) for stage in ("waybill", "zookeeper")}
        (folder / "nsswitch.conf").write_text("hosts: files\n")
        (folder / "hosts").touch()
        self.register([], "")
        run("ip", "-batch", "-", given="link set lo up\nlink add lan address 02:00:00:00:00:01 type bridge\n"
                                       "link set lan up\naddr add 10.0.0.1/24 dev lan\n")
        run("mount", "--bind", folder / "nsswitch.conf", "/etc/nsswitch.conf")

    def register(self, names: Sequence[str], address: str) -> None:
        """Overwrites the file in place, with lines of one length, so that no reader finds a name missing."""
        with self.lock, open(self.folder / "hosts", "r+") as hosts:
            self.addresses.update(dict.fromkeys(names, address))
            hosts.write("".join(f"{each:15} {name}\n" for name, each in self.addresses.items()))

    def share_names(self) -> None:
        """The test's own clients now resolve the containers' names."""
        run("mount", "--bind", self.folder / "hosts", "/etc/hosts")

    def volume(self, name: str, owner: int, group: int) -> Path:
        folder = self.folder / f"volume-{name}"
        if not folder.exists():
            (folder / "lost+found").mkdir(parents=True, mode=0o700)
            os.chown(folder, owner, group)
            folder.chmod(0o2775)
        return folder


def folder_on_disk() -> str:
    """The image refuses volumes that are not."""
    for folder in (tempfile.gettempdir(), "/var/tmp", os.getcwd()):
        if run("stat", "-f", "-c", "%T", folder).strip() not in ("tmpfs", "ramfs", "overlayfs"):
            return folder
    sys.exit("this test needs a file system that is neither tmpfs nor overlayfs: name one in TMPDIR")


def main(about: str | None, test: Callable[[Engine], None]) -> None:
    parser = argparse.ArgumentParser(description=about, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=lambda text: Path(text).resolve(), required=True, help="the build's apps folder")
    parser.add_argument("--images", type=lambda text: Path(text).resolve(),
                        help="a folder with the roots `waybill` and `zookeeper` of built images; by default "
                             "they are imitated with this machine's /usr")
    parser.add_argument("--previous", type=lambda text: Path(text).resolve(),
                        help="the apps folder of an earlier release, for a mixed cluster")
    options = parser.parse_args()
    if WORK not in os.environ:
        if os.geteuid() != 0:
            sys.exit("SKIPPED: only root can make containers")
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("WAYBILL", "XDG_"))}
        with tempfile.TemporaryDirectory(prefix="waybill-containers-", dir=folder_on_disk()) as work:
            sys.exit(subprocess.run(["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                                     sys.executable, *sys.argv], env={**environment, WORK: work, "HOME": work}).returncode)
    os.umask(0o022)
    folder = Path(os.environ[WORK])
    try:
        test(Engine(options, folder))
    except Exception:
        for log in sorted(folder.glob("container-*/log")):
            print(f"-- {log.parent.name}:\n{log.read_text(errors='replace')[-2000:]}")
        raise
