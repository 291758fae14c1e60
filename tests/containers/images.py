"""The Dockerfile's images, as root folders with the user, environment and entry point that the file gives them."""
import dataclasses
import json
import re
import shutil
import subprocess
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


@dataclasses.dataclass
class Image:
    root: Path
    user: int
    environment: dict[str, str]
    entrypoint: list[str]
    mounts: dict[str, Path] = dataclasses.field(default_factory=dict)  # read-only, by their path in the image


def instructions(stage: str) -> list[tuple[str, str]]:
    found: list[tuple[str, str]] = []
    current = ""
    for line in (SOURCE / "Dockerfile").read_text().replace("\\\n", " ").splitlines():
        keyword, _, rest = line.partition(" ")
        if keyword == "FROM":
            current = rest.split()[-1]
        elif current == stage and keyword.isupper():
            found.append((keyword, rest))
    return found


def built_image(stage: str, root: Path) -> Image:
    """`root` holds the files of that stage."""
    steps = instructions(stage)
    environment = dict(rest.split("=", 1) for keyword, rest in steps if keyword == "ENV")
    last = dict(steps)
    return Image(root, int(last["USER"].split(":")[0]), {"PATH": PATH, **environment}, json.loads(last["ENTRYPOINT"]))


def imitated_image(stage: str, root: Path, binaries: Path) -> Image:
    """Copies the stage's own files. This machine's /usr and the built programs replace the packages."""
    image = built_image(stage, root)
    home = root / "var/lib" / stage
    for folder in (home, root / "etc/waybill", root / "usr/local/bin", root / "runtime", root / "tmp"):
        folder.mkdir(parents=True)
    shutil.chown(home, image.user, image.user)
    for name in ("bin", "sbin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    for folder in (Path("/etc/alternatives"), *Path("/etc").glob("java-*")):
        shutil.copytree(folder, root / "etc" / folder.name, symlinks=True)
    (root / "etc/passwd").write_text(f"{stage}:x:{image.user}:{image.user}::/var/lib/{stage}:/usr/sbin/nologin\n")
    for keyword, rest in instructions(stage):
        if keyword == "COPY" and not rest.startswith("--from"):
            source, target = rest.split()
            shutil.copyfile(SOURCE / source, root / target[1:])
            (root / target[1:]).chmod(0o755)
    image.mounts = {"/usr": Path("/usr"), "/usr/local/bin": root / "usr/local/bin"}
    for name in ("waybill", "waybilld"):
        (root / "usr/local/bin" / name).touch()
        image.mounts[f"/usr/local/bin/{name}"] = binaries / name / name
    # As the package does, the image has the compiler's runtime.
    loaded = subprocess.run(["ldd", binaries / "waybilld/waybilld"], capture_output=True, text=True, check=True).stdout
    for file in map(Path, re.findall(r"lib(?:stdc\+\+|gcc_s)\S* => (\S+)", loaded)):
        shutil.copyfile(file, root / "runtime" / file.name)
    image.environment["LD_LIBRARY_PATH"] = "/runtime"
    return image
