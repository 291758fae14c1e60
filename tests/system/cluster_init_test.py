#!/usr/bin/env python3
"""What `waybill cluster init` refuses, writes and keeps. tests/install/cluster_page_test.py runs the result.

Example: tests/system/cluster_init_test.py --bin build/release/apps
"""
import json
import os
import shlex
import stat
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from support.checks import must  # noqa: E402
from support.programs import in_one_line, parse_bin, run, try_run  # noqa: E402

BINARIES = parse_bin(__doc__).resolve()
INIT = (BINARIES / "waybill/waybill", "cluster", "init")
TWO = ("n1=10.0.0.1", "n2=fd00::2")
THREE = (*TWO, "n3=three.example.org")
WRONG = {"n3": "must be NAME=HOST", "n3=": "must be NAME=HOST", "=10.0.0.3": "node's name", "../n3=10.0.0.3": "node's name",
         "n 3=10.0.0.3": "node's name", "n" * 65 + "=10.0.0.3": "at most 64", "ca.key=10.0.0.3": "a file of the cluster",
         "deploy=10.0.0.3": "a file of the cluster", "N1=10.0.0.3": "given twice", "n3=10.0.0.1": "both have the address",
         "n3=[FD00:0::2]": "both have the address", "n3=10.0.0.3,n1": "could pass for", "n3=127.0.0.1": "cannot reach",
         "n3=0.0.0.0": "cannot reach", "n3=LOCALHOST": "cannot reach",
         **{f"n3={host}": "neither a host name nor" for host in
            ("10.0.0.256", "10.0.3", "10.0.0.03", "10.0.0.3:7411", "root@host", "$(id)", "a\nb", "-host", "a..b", ",a")}}


def files() -> dict[Path, bytes]:
    return {each: each.read_bytes() if each.is_file() else b"" for each in Path().rglob("*")}


def refused(reason: str, *arguments: str) -> None:
    before = files()
    status, output = try_run(*INIT, *arguments)
    must(f"{arguments} is refused with `{reason}`", status in (1, 2) and reason in in_one_line(output), output)
    must("nothing is written", files() == before)


def settings(folder: str) -> str:
    return run(BINARIES / "waybilld/waybilld", f"--config-file={folder}/waybilld.ini", "--dump-config")


def wrong_arguments_write_nothing() -> None:
    for machine, reason in WRONG.items():
        refused(reason, "c", *TWO, machine)
    refused("The directory comes first", *THREE, "n4=10.0.0.4")
    refused("at least three", "c", *TWO)
    refused("at most 100", "c", *(f"n{n}=10.0.0.{n}" for n in range(1, 102)))
    refused("needs --zookeeper-ca", "c", *THREE, "--zookeeper", "z:2181")
    refused("a server twice", "c", *THREE, "--zookeeper", "z:2181,Z:2181", "--zookeeper-plain")
    Path("notes").write_text("no certificate")
    refused("notes", "c", *THREE, "--zookeeper", "z:2181", "--zookeeper-ca", "notes")
    refused("neither an empty directory", ".", *THREE)
    refused("cannot be made", "notes/c", *THREE)


def nothing_is_overwritten() -> None:
    Path("c").mkdir()
    run(*INIT, "c", *THREE)
    must("the directory is private", stat.S_IMODE(Path("c").stat().st_mode) == 0o700)
    must("no machine gets the CA's key", list(files().values()).count(Path("c/ca.key").read_bytes()) == 1)
    must("an IPv6 address works", "[fd00::2]" in settings("c/n2") and "=[fd00::2]:2888" in Path("c/n1/zoo.cfg").read_text())
    Path("c/n1/waybilld.ini").write_text("; edited")
    before = files()
    Path("c/n2/zoo.cfg").unlink()
    run(*INIT, "c", *THREE)
    must("a second run only restores what is missing", files() == before)
    refused("already has n1=10.0.0.1", "c", "n1=10.0.0.9")
    refused("both have the address", "c", "n4=THREE.example.org")
    refused("leave out the --zookeeper", "c", "n4=10.0.0.4", "--zookeeper", "z:2181", "--zookeeper-plain")
    for name in "ca.key", "ca.crt", "zookeeper.secret":
        moved = Path("c", name).rename(name)
        refused(f"{name} is missing", "c", "n4=10.0.0.4")
        moved.rename(Path("c", name))
    inventory = Path("c/cluster.json")
    inventory.write_bytes(before[inventory][:50])
    refused("cluster.json cannot be used", "c", "n4=10.0.0.4")
    inventory.write_bytes(b"\xef\xbb\xbf" + before.pop(inventory).replace(b"\n", b"\r\n"))
    run(*INIT, "c", "n4=10.0.0.4", "n5=10.0.0.5")
    must("new nodes change nothing of the others", before.items() <= files().items())
    must("they run no ZooKeeper", len(list(Path("c").glob("*/zoo.cfg"))) == 3)


def a_machine_can_be_corrected() -> None:
    run(*INIT, "c", *THREE)
    output = run(*INIT, "c", *THREE, "n4=10.0.0.44")
    must("the steps are those for a further node", "rebalance" in output and "shop.token" not in output, output)
    refused("delete its folder", "c", "n4=10.0.0.4")
    Path("c/n4").rename("c/n5")
    refused("not issued for this machine", "c", "n5=10.0.0.5")
    run(*INIT, "c", "n4=10.0.0.4")
    must("it has the new address", '"10.0.0.4"' in settings("c/n4"))


def an_existing_ensemble_is_used() -> None:
    run(*INIT, "c", *THREE, "--zookeeper", "z1:2181,z2:2181", "--zookeeper-plain")
    run(*INIT, "c", "n4=10.0.0.4")
    must("a later node uses it too", 'servers = "z1:2181,z2:2181"' in settings("c/n4"))
    must("there is no further service", not list(Path("c").glob("*/*.service")))
    Path("both.pem").write_text(Path("c/ca.key").read_text() + Path("c/ca.crt").read_text())
    refused("has a private key", "d", *THREE, "--zookeeper", "z1:2281", "--zookeeper-ca", "both.pem")
    run(*INIT, "d", *THREE, "--zookeeper", "z1:2281,10.0.0.9:2281", "--zookeeper-ca", "c/ca.crt")
    tunnel = Path("d/n1/stunnel.conf").read_text()
    must("each server is verified", "checkHost = z1\n" in tunnel and "checkIP = 10.0.0.9\n" in tunnel, tunnel)
    must("by its own CA", Path("d/n1/zookeeper-ca.crt").read_text() == Path("c/ca.crt").read_text())
    run(*INIT, "named", *THREE)
    must("the tunnel of a named machine needs no IPv6",
         "accept = :::2281\naccept = 0.0.0.0:2281\n" in Path("named/n3/stunnel.conf").read_text())


def the_directory_stays_text() -> None:
    for name in "anna's $(cluster)", "./a=b":
        deploy = json.loads(run(*INIT, name, *THREE, "--json"))["commands"][0]
        must("the printed command runs the script", shlex.split(deploy)[0] == f"{name}/deploy"
             and "Usage: deploy" in run("sh", "-c", deploy.replace("--package", "--help")), deploy)


def systemd_accepts_the_units() -> None:
    run(*INIT, "c", *THREE, "n4=10.0.0.4", "n5=10.0.0.5")
    output = run("systemd-analyze", "verify", "--man=no", "c/n5/waybill-zookeeper.service", "c/n5/waybill-tunnel.service")
    must("systemd has no remark", "waybill" not in output, output)


def main() -> None:
    for case in (wrong_arguments_write_nothing, nothing_is_overwritten, an_existing_ensemble_is_used,
                 a_machine_can_be_corrected, the_directory_stays_text, systemd_accepts_the_units):
        with tempfile.TemporaryDirectory(prefix="waybill-init-") as directory:
            os.chdir(directory)
            case()


if __name__ == "__main__":
    main()
