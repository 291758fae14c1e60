"""Debian hosts for a test: network namespaces on one bridge, each with private overlays of /usr, /etc and /var.

apt and dpkg are real, and have no sources. Scripts take the place of ssh, sudo and systemctl. All of it lives in
namespaces that end with the test."""
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from support import checks
from support.checks import must
from support.programs import run, try_run

WORKSTATION = 100
SSH = """#!/bin/bash
while :; do case $1 in -t) shift ;; -o | -l) shift 2 ;; *) break ;; esac; done
address=$(getent ahostsv4 "${1#*@}" | sed 's/ .*//; q'); shift
pid=$(cat "$SITE/$address/pid") || exit 255
set -o pipefail # as with ssh, the command gets neither the caller's umask nor its output file
nsenter -t "$pid" -n -m sh -c "umask 022; cd /home; $*" | cat
"""
BOOT = """
cd "$0"
mkdir changes data log home
mount -t tmpfs none changes
for each in usr etc var; do
  mkdir changes/$each changes/$each.work
  mount -t overlay -o lowerdir=/$each,upperdir=changes/$each,workdir=changes/$each.work none /$each
done
for each in /run /usr/local /var/lib/apt/lists /etc/apt/sources.list.d; do mount -t tmpfs -o mode=755 none $each; done
mkdir -p /run/systemd/system /var/lib/waybill
mount --bind data /var/lib/waybill; mount --bind log /var/log; mount --bind home /home
cp --remove-destination ../bin/* /usr/bin; cp ../hosts /etc/hosts
: > /etc/apt/sources.list; : > /var/lib/dpkg/triggers/File
echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/test
echo; exec sleep infinity
"""


class Site:
    """Host N is 10.0.0.N, and hostN.example.org."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "bin").mkdir()
        shutil.copy(Path(__file__).with_name("systemctl"), folder / "bin")
        for name, text in {"ssh": SSH, "sudo": '#!/bin/sh\n[ "$1" != -n ] || shift\nexec "$@"\n'}.items():
            (folder / "bin" / name).write_text(text)
            (folder / "bin" / name).chmod(0o755)
        (folder / "hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n"
                                      + "".join(f"10.0.0.{n} host{n}.example.org\n" for n in range(1, 10)))
        run("sh", "-ec", "ip link set lo up; ip link add lan type bridge; ip link set lan up; ip addr add 10.0.0.254/24 dev lan")
        self.add(WORKSTATION)
        self.home = self.files(WORKSTATION) / "home"

    def files(self, number: int) -> Path:
        return self.folder / f"10.0.0.{number}"

    def add(self, number: int) -> None:
        self.files(number).mkdir()
        init = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-ec", BOOT, self.files(number)], stdout=subprocess.PIPE)
        must("the host boots", init.stdout and init.stdout.readline())
        (self.files(number) / "pid").write_text(str(init.pid))
        run("ip", "link", "add", f"to{number}", "master", "lan", "up", "type", "veth", "peer", "name", "eth0", "netns", init.pid)
        self.sh(f"ip link set lo up; ip link set eth0 up; ip addr add 10.0.0.{number}/24 dev eth0", on=number)

    def power_off(self, number: int) -> None:
        """Its peers get no word."""
        run("ip", "link", "set", f"to{number}", "down")
        self.sh("for each in $(cat /etc/enabled); do systemctl kill $each; done", on=number)

    def power_on(self, number: int) -> None:
        run("ip", "link", "set", f"to{number}", "up")
        self.sh("for each in $(cat /etc/enabled); do systemctl restart $each; done", on=number)

    def logs(self) -> str:
        return "".join(f"\n-- {file.parents[1].name} {file.name}:\n{file.read_text(errors='replace')[-1000:]}"
                       for file in sorted(self.folder.glob("10.*/log/waybill*.log")))

    def try_sh(self, commands: str, on: int = WORKSTATION, typed: str = "") -> tuple[int, str]:
        return try_run(self.folder / "bin/ssh", f"10.0.0.{on}", f"sh -ec {shlex.quote(commands)}", input=typed)

    def sh(self, commands: str, on: int = WORKSTATION, typed: str = "") -> str:
        status, output = self.try_sh(commands, on, typed)
        must(f"`{commands}` succeeds", status == 0, output + self.logs())
        return output

    def until(self, commands: str, on: int = WORKSTATION) -> None:
        checks.until(f"`{commands}` succeeds", lambda: self.try_sh(commands, on)[0] == 0,
                     details=lambda: self.try_sh(commands, on)[1] + self.logs())

    def refused(self, commands: str, reason: str, on: int = WORKSTATION) -> None:
        status, output = self.try_sh(commands, on)
        must(f"`{commands}` fails with `{reason}`", status != 0 and reason in " ".join(output.split()), output)


def in_a_site(test: Callable[[Site], None]) -> None:
    """Runs this program again in new namespaces, and the test there."""
    if os.getpid() == 1 and "SITE" in os.environ:
        return test(Site(Path(os.environ["SITE"])))
    if os.geteuid() != 0:
        sys.exit("SKIPPED: only root can make the hosts")
    if Path("/etc/waybill").exists():
        sys.exit("SKIPPED: the hosts start from this machine's files, and Waybill is installed here")
    with tempfile.TemporaryDirectory(prefix="waybill-site-", dir="/tmp") as folder:
        # Java's optimizing compiler would take more processor time than it saves in a test.
        environment = {"SITE": folder, "HOME": "/home", "PATH": "/usr/local/bin:/usr/sbin:/usr/bin",
                       "LANG": "C.UTF-8", "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1"}
        sys.exit(subprocess.run(["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                                 sys.executable, *sys.argv], env=environment).returncode)
