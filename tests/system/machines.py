"""A small network of machines for a test, each with its own addresses, /etc, /run and /var/lib, and with the
package's service as its unit describes it. All of it lives in namespaces that end with the test. Needs root."""
import functools
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable

from support import checks, programs
from support.checks import must

ROOT = pathlib.Path(__file__).resolve().parents[2]
UNIT = ROOT / "packaging" / "waybilld.service.in"
CLASSES = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-log4j12.jar:/usr/share/java/log4j-1.2.jar"
ZOOKEEPERS = "10.0.0.7:2181,10.0.0.8:2181,10.0.0.9:2181"
USERS = {"root": 0, "waybill": 990, "bert": 1001}
PATIENCE = 120  # seconds for what will come

# What a person's commands find instead of the real ones. A machine is entered by the process that holds it.
STAND_INS = {
    "ssh": '[ "$1" = -t ] && shift\nhost=${1#root@}; shift\n'
           'exec nsenter -t "$(cat "$WORLD/$host/holder")" -n -m env HOME=/root sh -c "$*"',
    "scp": 'to=${3#root@}\ntar -C "$2" -c . | ssh "${to%%:*}" "mkdir -p ${to#*:} && tar -C ${to#*:} -x"',
    "systemctl": 'case $1 in reload) exec sh /etc/reload ;; esac\n'
                 'setsid sh /etc/start >> /var/lib/log 2>&1 < /dev/null &\n'
                 'until [ -S /run/waybill/waybill.sock ]; do kill -0 $! || exit 1; sleep 0.05; done',
}


def logs() -> str:
    """The ends of what the nodes have written."""
    return "".join(f"\n-- {file.parents[1].name}:\n{file.read_text(errors='replace')[-3000:]}"
                   for file in sorted(pathlib.Path(os.environ["WORLD"]).glob("10.*/lib/log")))


until = functools.partial(checks.until, timeout=PATIENCE, details=logs)


def unit_lines(key: str, programs_at: pathlib.Path) -> list[str]:
    text = UNIT.read_text(encoding="utf-8").replace("@programs@", str(programs_at))
    text = text.replace("@configuration@", "/etc/waybill/waybilld.ini")
    return [line.split("=", 1)[1].lstrip("+") for line in text.splitlines() if line.startswith(key + "=")]


class World:
    """The test's own process is at a desk, 10.0.0.254, where ZooKeeper is too."""

    def __init__(self, binaries: pathlib.Path, folder: pathlib.Path) -> None:
        self.built, self.folder, self.desk = binaries, folder, folder / "desk"
        self.zookeeper: subprocess.Popen[bytes] | None = None
        folder.chmod(0o755)
        self.desk.mkdir()
        self.bin = folder / "bin"
        self.bin.mkdir()
        for name in ("waybill", "waybilld"):  # where other users can reach them
            (self.bin / name).touch()
            programs.run("mount", "--bind", binaries / name / name, self.bin / name)
        for name, text in STAND_INS.items():
            (self.bin / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.bin / name).chmod(0o755)
        for name in [each for each in os.environ if each.startswith(("WAYBILL_", "XDG_"))]:
            del os.environ[name]
        os.environ.update(PATH=f"{self.bin}:{os.environ['PATH']}", WORLD=str(folder), HOME=str(self.desk))
        os.chdir(self.desk)
        self.sh("ip link set lo up; ip link add lan type bridge; ip link set lan up\n"
                "for n in 254 7 8 9; do ip addr add 10.0.0.$n/24 dev lan; done")

    def try_sh(self, commands: str, given: str = "") -> tuple[int, str]:
        """At the desk. @returns the exit status, and all that was said in one line"""
        status, said = programs.try_run("sh", "-ec", commands, input=given)
        return status, programs.in_one_line(said)

    def sh(self, commands: str, given: str = "") -> str:
        status, said = self.try_sh(commands, given)
        must(f"`{commands}` succeeds", status == 0, said + logs())
        return said

    def refused(self, commands: str, *words: str) -> None:
        status, said = self.try_sh(commands)
        must(f"`{commands}` is refused with {words}",
             status != 0 and all(each in said for each in words), said)

    @staticmethod
    def on(number: int, commands: str, user: str = "root") -> str:
        """@returns the command that runs these on that machine"""
        inside = f"setpriv --reuid {user} --regid {user} --clear-groups sh -ec {shlex.quote(commands)}"
        return f"ssh root@10.0.0.{number} {shlex.quote(inside)}"

    def files(self, number: int) -> pathlib.Path:
        """Has its `etc` and its `lib`."""
        return self.folder / f"10.0.0.{number}"

    def log(self, number: int) -> str:
        file = self.files(number) / "lib" / "log"
        return file.read_text(errors="replace") if file.exists() else ""

    def add_machine(self, number: int) -> None:
        etc, lib = self.files(number) / "etc", self.files(number) / "lib"
        (etc / "waybill").mkdir(parents=True)
        (lib / "waybill").mkdir(parents=True)
        os.chown(lib / "waybill", USERS["waybill"], USERS["waybill"])
        shutil.copytree("/etc/alternatives", etc / "alternatives", symlinks=True)
        shutil.copy("/etc/ld.so.cache", etc)  # which finds the compiler's runtime
        (etc / "passwd").write_text("".join(f"{name}:x:{n}:{n}::/:/bin/sh\n" for name, n in USERS.items()))
        (etc / "group").write_text("".join(f"{name}:x:{n}:\n" for name, n in USERS.items()))
        # Each node is process 1 of its own, as in a container.
        (etc / "start").write_text("\n".join(
            ["set -e", "rm -rf /run/waybill; install -d -o waybill /run/waybill", *unit_lines("ExecStartPre", self.bin),
             "exec unshare --pid --fork setpriv --reuid waybill --regid waybill --clear-groups "
             + unit_lines("ExecStart", self.bin)[0]]))
        (etc / "reload").write_text("\n".join(["MAINPID=$(cat /etc/pid)", *unit_lines("ExecReload", self.bin)]))
        holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-ec",
             f"mount --bind {etc} /etc; mount --bind {lib} /var/lib; mount -t tmpfs none /run; echo; exec sleep 9999"],
            stdout=subprocess.PIPE)
        must("a machine begins", holder.stdout and holder.stdout.readline())
        (self.files(number) / "holder").write_text(str(holder.pid))
        self.sh(f"ip link add to{number} type veth peer name eth0 netns {holder.pid}\n"
                f"ip link set to{number} master lan up\n" + self.on(
                    number, f"ip link set lo up; ip link set eth0 up; ip addr add 10.0.0.{number}/24 dev eth0"))

    def pid_of(self, number: int) -> int:
        """Of the machine's node; 0: it does not run."""
        machine = os.readlink(f"/proc/{(self.files(number) / 'holder').read_text()}/ns/net")
        for each in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if (each / "comm").read_text() == "waybilld\n" and os.readlink(each / "ns" / "net") == machine:
                    return int(each.name)
            except OSError:  # it has ended
                continue
        return 0

    def start(self, number: int, configuration: str | None = None) -> None:
        if configuration is not None:
            (self.files(number) / "etc" / "waybill" / "waybilld.ini").write_text(configuration)
        self.sh(self.on(number, "systemctl start waybilld"))

    def stop(self, number: int) -> None:
        os.kill(self.pid_of(number), signal.SIGTERM)
        until(f"node {number} has stopped", lambda: not self.pid_of(number))

    def reload(self, number: int) -> None:
        (self.files(number) / "etc" / "pid").write_text(str(self.pid_of(number)))
        self.sh(self.on(number, "systemctl reload waybilld"))

    def hand_out_certificates(self, names: str = "depot-{}") -> None:
        for number in (1, 2, 3):
            taken = self.log(number).count("new connections get the certificates")
            self.sh(f"scp -r certs/{names.format(number)}/. root@10.0.0.{number}:/etc/waybill/tls/")
            self.reload(number)
            until(f"node {number} takes them",
                  lambda: self.log(number).count("new connections get the certificates") > taken)

    def start_zookeeper(self) -> None:
        """With what lies in `zookeeper/data`."""
        folder = self.folder / "zookeeper"
        folder.mkdir(exist_ok=True)
        (folder / "zoo.cfg").write_text("tickTime=200\nminSessionTimeout=400\nmaxSessionTimeout=60000\ndataDir=./data\n"
                                        "clientPort=2181\nmaxClientCnxns=0\nadmin.enableServer=false\n")
        self.zookeeper = subprocess.Popen(
            ["java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", CLASSES,
             "org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg"],
            cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill_zookeeper(self) -> None:
        assert self.zookeeper
        self.zookeeper.kill()
        self.zookeeper.wait()


def in_a_world(about: str | None, test: Callable[[World], None]) -> None:
    """The `main` of such a test."""
    binaries = programs.parse_bin(about).resolve()
    if "WORLD" in os.environ:
        return test(World(binaries, pathlib.Path(os.environ["WORLD"])))
    if os.geteuid() != 0:
        sys.exit("SKIPPED: only root makes machines with users of their own")
    with tempfile.TemporaryDirectory(prefix="waybill-world-") as folder:
        sys.exit(subprocess.run(["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                                 sys.executable, os.path.abspath(sys.argv[0]), "--bin", str(binaries)],
                                env=dict(os.environ, WORLD=folder)).returncode)
