"""Brings pinned archives from npm and from Debian, by the machine's own settings, and unpacks them."""
import hashlib
import pathlib
import subprocess
import sys
import tempfile
from dataclasses import dataclass

DEBIAN_RELEASE = "bookworm"
DEBIAN_KEYS = "/usr/share/keyrings/debian-archive-keyring.gpg"
STEP_SECONDS_MAX = 200


@dataclass(frozen=True)
class Pin:
    name: str
    version: str
    sha256: str


def step(folder: pathlib.Path, *words: object) -> str:
    """Runs a command in the folder; it must succeed. @returns what it printed"""
    command = [str(each) for each in words]
    try:
        done = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=STEP_SECONDS_MAX)
    except (OSError, subprocess.TimeoutExpired) as error:
        sys.exit(f"`{' '.join(command)}` did not run to its end: {error}")
    if done.returncode != 0:
        sys.exit(f"`{' '.join(command)}` ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def unpack(archive: pathlib.Path, pin: Pin, target: pathlib.Path) -> None:
    """What the archive has in its top folder comes to lie in `target`."""
    if not archive.exists():
        sys.exit(f"the package {pin.name} came without {archive.name}: it has another version than {pin.version} now")
    found = hashlib.sha256(archive.read_bytes()).hexdigest()
    if found != pin.sha256:
        sys.exit(f"{archive.name} has the SHA-256 {found}, and {pin.sha256} is pinned")
    target.mkdir(parents=True, exist_ok=True)
    step(target, "tar", "--extract", "--no-same-owner", "--strip-components=1", "--file", archive)


def from_npm(pins: tuple[Pin, ...], target: pathlib.Path) -> None:
    """The first is the package, the others are all that it requires. No script of theirs is run."""
    with tempfile.TemporaryDirectory(prefix="waybill-npm-") as directory:
        work = pathlib.Path(directory)
        step(work, "npm", "pack", "--ignore-scripts", *(f"{pin.name}@{pin.version}" for pin in pins))
        for pin in pins:
            unpack(work / f"{pin.name}-{pin.version}.tgz", pin,
                   target if pin == pins[0] else target / "node_modules" / pin.name)


def cached_npm(pin: Pin, cache: pathlib.Path) -> pathlib.Path:
    """@returns the folder of a package without dependencies, which is fetched unless the cache has it"""
    folder = cache.resolve() / f"{pin.name}-{pin.version}"
    if not folder.exists():
        partial = folder.with_name(folder.name + ".partial")
        from_npm((pin,), partial)
        partial.rename(folder)
    return folder


def debian_archive() -> str:
    """Where this machine gets Debian's packages from. It need not have apt's lists."""
    targets = step(pathlib.Path("/"), "apt-get", "indextargets", "--no-release-info", "--format", "$(RELEASE) $(REPO_URI)")
    found = [line.split()[1] for line in targets.splitlines() if line.split()[0] in (DEBIAN_RELEASE, "trixie")]
    if not found:
        sys.exit(f"none of apt's sources is Debian 12 or 13; the source packages of {DEBIAN_RELEASE} have the tests")
    return next((each for each in found if each.rstrip("/").endswith("/debian")), found[0])


def private_apt(work: pathlib.Path, kind: str) -> list[str]:
    """@returns the command of an apt with its own sources and lists in `work`, so the system's stay as they are"""
    for each in ("lists/partial", "cache", "parts"):
        (work / each).mkdir(parents=True)
    (work / "sources.list").write_text(f"{kind} [signed-by={DEBIAN_KEYS}] {debian_archive()} {DEBIAN_RELEASE} main\n")
    settings = {"Dir::Etc::sourcelist": work / "sources.list", "Dir::Etc::sourceparts": work / "parts",
                "Dir::State::lists": work / "lists", "Dir::Cache": work / "cache", "APT::Sandbox::User": "root",
                "Acquire::Retries": 3}
    apt = ["apt-get", "--quiet", *(f"--option={key}={value}" for key, value in settings.items())]
    step(work, *apt, "update", "--error-on=any")
    return apt


def from_debian(pin: Pin, target: pathlib.Path) -> None:
    """The authors' archive in a source package."""
    with tempfile.TemporaryDirectory(prefix="waybill-apt-") as directory:
        work = pathlib.Path(directory)
        step(work, *private_apt(work, "deb-src"), "source", "--download-only", pin.name)
        unpack(work / f"{pin.name}_{pin.version}.orig.tar.gz", pin, target)


def cached_packages(names: tuple[str, ...], cache: pathlib.Path) -> pathlib.Path:
    """For Debian's packages that conflict with installed ones. @returns the root below which they are unpacked"""
    root = cache.resolve() / names[0]
    if not root.exists():
        root.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix="partial-", dir=root.parent) as directory:
            work = pathlib.Path(directory)
            step(work, *private_apt(work, "deb"), "download", *names)
            for package in work.glob("*.deb"):
                step(work, "dpkg", "--extract", package, "root")
            (work / "root").rename(root)
    return root
