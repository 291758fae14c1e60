#!/usr/bin/env python3
"""Builds the Dockerfile's images with buildah, and runs the container tests in them.

Nothing is pulled from a registry: the base image is made by debootstrap, and has this machine's micromamba with
--compile. Otherwise the Debian package replaces the stage that compiles it.
Needs root, debootstrap, buildah, and access to Debian's archive.

Example: tests/containers/image_run.py --build build/release"""
import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from engine import folder_on_disk
from images import SOURCE, built_image
from support.checks import must


def call(*command: object) -> str:
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def build_images(options: argparse.Namespace, work: Path) -> None:
    buildah = ("buildah", "--root", work / "storage", "--runroot", work / "run", "--storage-driver", "vfs")
    base = options.base or work / "base"
    if not options.base:
        call("debootstrap", "--variant=minbase", "bookworm", base)
    scratch = call(*buildah, "from", "scratch")
    call(*buildah, "add", scratch, base, "/")
    if options.compile:
        call(*buildah, "add", scratch, shutil.which("micromamba"), "/usr/bin/micromamba")
    call(*buildah, "commit", "--quiet", "--rm", scratch, "localhost/base")
    package = []
    if not options.compile:
        if not options.packages:
            call("cpack", "--config", options.build / "CPackConfig.cmake", "-B", work / "packages")
        package = ["--build-context", f"package={options.packages or work / 'packages'}"]
    for stage in ("zookeeper", "waybill"):
        call(*buildah, "build", "--isolation", "chroot", "--pull-never", "--build-arg", "BASE=localhost/base",
             "--build-arg", "MICROMAMBA=localhost/base", *package, "--target", stage, "--tag", stage, SOURCE)
        root = work / "images" / stage
        root.parent.mkdir(exist_ok=True)
        Path(call(*buildah, "mount", call(*buildah, "from", "--pull-never", stage))).rename(root)
        config = json.loads(call(*buildah, "inspect", "--type", "image", stage))["OCIv1"]["config"]
        image = built_image(stage, root)
        must("the tests read the Dockerfile as buildah does",
             (config["User"], config["Entrypoint"]) == (f"{image.user}:{image.user}", image.entrypoint)
             and {**image.environment, **dict(each.split("=", 1) for each in config.get("Env", []))} == image.environment,
             config)
        print(f"built {stage}: {call('du', '-sm', root).split()[0]} MiB", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=Path, required=True, help="a release build, for its package and its client")
    parser.add_argument("--packages", type=Path, help="a folder with waybill_*.deb, instead of running cpack")
    parser.add_argument("--compile", action="store_true", help="build the package in the Dockerfile")
    parser.add_argument("--base", type=Path, help="a root of Debian 12, instead of running debootstrap")
    options = parser.parse_args()
    missing = [each for each in ("buildah", "debootstrap", *["micromamba"] * options.compile) if not shutil.which(each)]
    if missing:
        sys.exit(f"image_run.py needs {' and '.join(missing)}")
    with tempfile.TemporaryDirectory(prefix="waybill-images-", dir=folder_on_disk()) as folder:
        work = Path(folder)
        build_images(options, work)
        for test in ("entrypoint_test.py", "compose_test.py", "kubernetes_test.py"):
            print(call(Path(__file__).with_name(test), "--bin", options.build / "apps", "--images", work / "images"))
            print(f"{test} passed in the built images", flush=True)


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error.stdout[-20000:]}\n{error}")
