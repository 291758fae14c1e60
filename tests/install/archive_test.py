#!/usr/bin/env python3
"""The archive of scripts/release serves a message in an empty root, for an ordinary user. Needs root.

The root has only glibc and a shell. With --debian, minimal systems of Debian 12 and 13 are fetched instead, the tour
runs in each, and micromamba fetches actionlint to check the workflow.

Example: sudo tests/install/archive_test.py --dist build/dist --debian
"""
import argparse
import os
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
from debian_root import host_mirror  # noqa: E402
from support.checks import must, say  # noqa: E402
from support.page import ROOT  # noqa: E402
from support.programs import run, try_run  # noqa: E402

HOME = "home/a user"
NOBODY = 65534
ISOLATED = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
ENTER = f"""ip link set lo up; mount --bind /proc "$0/proc"; mount --rbind /dev "$0/dev"
exec env -i PATH=/usr/bin /usr/sbin/chroot --userspec={NOBODY}:{NOBODY} "$0" /bin/sh -ec "cd '/{HOME}'; $1"
"""
PASSED = "Everything confirmed was consumed and acknowledged"


def inside(root: Path, commands: str) -> str:
    return run(*ISOLATED, "sh", "-ec", ENTER, root, commands)


def make_glibc_root(root: Path) -> None:
    libraries = [each for each in run("dpkg-query", "--listfiles", "libc6").splitlines() if re.match(r"/.*\.so\.\d+$", each)]
    for file in [*libraries, "/bin/sh", run("patchelf", "--print-interpreter", "/bin/sh").strip()]:
        (root / file[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, root / file[1:])
    for folder in "proc", "dev":
        (root / folder).mkdir()


def the_readme_works(archive: Path, root: Path) -> None:
    started = time.monotonic()
    (root / HOME).mkdir(parents=True)
    os.chown(root / HOME, NOBODY, NOBODY)
    run("tar", "-xf", archive, "--strip-components=1", "-C", root / HOME)
    output = inside(root, "\n".join(re.findall(r"^    (bin/.*)", (root / HOME / "README").read_text(), re.MULTILINE)))
    must("the message is consumed", "\ntwo boxes\n" in output, output)
    say(f"{root.name}: unpacked, and served a message, in {time.monotonic() - started:.1f} s")


def every_library_has_its_licence(tree: Path) -> None:
    folder = tree / "share/doc/waybill/licences"
    packages = dict(re.findall(r"^(\S+\.so\S*) (\S+) \S+ \S+$", (folder / "README").read_text(), re.MULTILINE))
    runtime = re.findall(r"usr/lib/waybill/(\S+)", (folder.parent / "copyright").read_text())
    must("every library is listed", {*packages, *runtime} == {each.name for each in (tree / "lib/waybill").iterdir()}, packages)
    for package in packages.values():
        must(f"{package} has a licence", "copyright" in (folder / f"{package}.txt").read_text().lower())
    must("the texts that they refer to are there", (folder / "common-licenses/LGPL-3").is_file())


def the_tour_uses_the_archive(tree: Path, work: Path) -> None:
    status, output = try_run(ROOT / "quickstart", "--bin", work, "--dir", work / "tour")
    must("a folder without the programs is refused", status == 1 and "unpack the archive" in output, output)
    # Without apt's lists the tour's input is as small as it gets.
    output = run(*ISOLATED, "sh", "-ec", 'ip link set lo up; mount -t tmpfs none /var/lib/apt; "$@"', "-",
                 ROOT / "quickstart", "--once", "--bin", tree, "--dir", work / "tour")
    must("the tour begins without a build, and passes", output.startswith("== Start a cluster") and PASSED in output, output)


def on_debian(archive: Path, work: Path) -> None:
    must("micromamba is in PATH, to fetch actionlint", shutil.which("micromamba"))
    run("micromamba", "create", "-y", "-p", work / "actionlint", "-c", "conda-forge", "actionlint")
    run(work / "actionlint/bin/actionlint", ROOT / ".github/workflows/release.yml")
    say("actionlint accepts the workflow")
    for release in "bookworm", "trixie":
        run("unshare", "--mount", "debootstrap", "--variant=minbase", release, work / release, host_mirror(), timeout=1200)
        the_readme_works(archive, work / release)
        output = inside(work / release, "./quickstart --once")
        must("the tour passes with one node", output.startswith("== Start one node") and PASSED in output, output)
        say(output)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--dist", type=Path, required=True, help="the folder that scripts/release has written")
    parser.add_argument("--debian", action="store_true", help="use Debian's systems")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("SKIPPED: only root can enter another root directory")
    os.umask(0o022)
    checked = re.findall(r"(.*): OK", run("sha256sum", "--check", "SHA256SUMS", cwd=options.dist, env={"LC_ALL": "C"}))
    must("the three files have checksums", [Path(each).suffix for each in checked] == [".gz", ".deb", ".deb"], checked)
    archive = options.dist / checked[0]
    with tempfile.TemporaryDirectory(prefix="waybill-archive-") as directory:
        work = Path(directory)
        if options.debian:
            return on_debian(archive, work)
        make_glibc_root(work / "glibc")
        the_readme_works(archive, work / "glibc")
        every_library_has_its_licence(work / "glibc" / HOME)
        the_tour_uses_the_archive(work / "glibc" / HOME, work)


if __name__ == "__main__":
    main()
