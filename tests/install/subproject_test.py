#!/usr/bin/env python3
"""Takes Waybill's sources into a user's build, in both ways that docs/installing.md shows, word for word.

The sources come out of git, as a commit of this tree as it is now. The user's program publishes and
consumes; it has what warnings are made for, and is built where none of the node's libraries can be
found. Nothing else of ours may be in that build: no options, programs, tests or files to install.

Example: tests/install/subproject_test.py --build build/release
"""
import argparse
import os
import pathlib
import re
import shutil
import sys
import tempfile

sys.dont_write_bytecode = True
HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402

run = programs.run
NOT_NEEDED = ("CAF", "leveldb", "zookeeper", "spdlog", "CLI11", "nlohmann_json", "Catch2")
CARELESS = """#include <waybill/net/client/client.hpp>
bool careless(int unused) { return waybill::outgoing_message{}.has_times(); }
"""


def committed(work: pathlib.Path) -> str:
    """The address of a repository whose only commit has the files of this tree."""
    repository = work / "repository"
    git = ("git", "--git-dir", repository, "--work-tree", ROOT, "-c", "user.name=a test",
           "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false")
    run("git", "init", "--quiet", "--bare", "--initial-branch=main", repository)
    run(*git, "add", "--all")
    run(*git, "commit", "--quiet", "--no-verify", "--message", "The tree as it is")
    return f"file://{repository}"


class Project:
    """A user's project, whose lines about Waybill are a piece of docs/installing.md."""

    def __init__(self, directory: pathlib.Path, lines: str) -> None:
        self.directory, self.build = directory, directory / "build"
        directory.mkdir(exist_ok=True)
        (directory / "careless.cpp").write_text(CARELESS)
        shutil.copytree(HERE / "project", directory / "project")
        (directory / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(my_program LANGUAGES CXX)\nset(CMAKE_CXX_SCAN_FOR_MODULES OFF)\n"
            "add_executable(my_program careless.cpp project/client.cpp)\n"
            f"target_include_directories(my_program PRIVATE project)\n{lines}")
        flags = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{each}=ON" for each in NOT_NEEDED]
        # Without these, the temporary folder's name would keep ccache from ever finding a result.
        self.options = ["-fpch-preprocess", f"-ffile-prefix-map={directory}=."]
        flags.append(f"-DCMAKE_CXX_FLAGS={' '.join(self.options)}")
        if shutil.which("ccache"):
            flags.append("-DCMAKE_CXX_COMPILER_LAUNCHER=ccache")
        run("cmake", "-G", "Ninja", "-S", directory, "-B", self.build, *flags)

    def make(self, target: str) -> None:
        # It compiles the whole client library, at a low priority and beside other tests.
        # Without CCACHE_DEPEND, a precompiled header would outlive the change of a comment: see scripts/keep-warnings.
        run("ninja", "-C", self.build, target, timeout=800,
            env=dict(os.environ, CCACHE_BASEDIR=str(self.directory), CCACHE_NOHASHDIR="1", CCACHE_DEPEND="1",
                     CCACHE_SLOPPINESS="pch_defines,time_macros", CCACHE_COMPILERTYPE="gcc",
                     CCACHE_COMPILERCHECK="%compiler% -v"))


def nothing_else_comes_along(project: Project) -> None:
    commands = run("ninja", "-C", project.build, "-t", "commands", "my_program").splitlines()
    own = [line for line in commands if "careless.cpp.o" in line]
    must("the program is compiled and linked", len(own) == 2, commands)
    options = re.findall(r"(?<= )(?!-Wl,--dependency-file)-[WfgO]\S*", " ".join(own))
    must("no options of ours reach the user's own sources", options == project.options * 2, options)
    targets = run("ninja", "-C", project.build, "-t", "targets", "all")
    linked = re.findall(r"^(\S+): CXX_EXECUTABLE_LINKER", targets, re.MULTILINE)
    must("there is no program but the user's", linked == ["my_program"], linked)
    tests = run("ctest", "--test-dir", project.build, "--show-only")
    must("there are no tests", "Total Tests: 0" in tests, tests)
    run("cmake", "--install", project.build, "--prefix", project.directory / "installed")
    must("nothing is installed", not (project.directory / "installed").exists())


def it_works(binaries: pathlib.Path, work: pathlib.Path, program: pathlib.Path) -> None:
    port = programs.free_port()
    node = programs.Node(binaries, work / "data", port, work / "node.log")
    node.start()
    try:
        said = run(program, f"127.0.0.1:{port}")
        must("its message went through", said.endswith("two boxes\n"), said)
        node.stop()
    finally:
        node.kill_if_alive()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, required=True, help="the build's directory")
    binaries = parser.parse_args().build.resolve() / "apps"
    shown = re.findall(r"^```cmake\n(.*?)^```$", (ROOT / "docs" / "installing.md").read_text(),
                       re.DOTALL | re.MULTILINE)
    fetched, beside = [lines for lines in shown if "find_package" not in lines]
    with tempfile.TemporaryDirectory(prefix="waybill-subproject-") as directory:
        work = pathlib.Path(directory)
        address = committed(work)

        project = Project(work / "fetched", fetched.replace("ADDRESS", address))
        nothing_else_comes_along(project)
        project.make("my_program")
        it_works(binaries, work, project.build / "my_program")
        say("a program that fetches the sources from git publishes and consumes")

        # The library is the same: what is compiled here is the user's own.
        run("git", "clone", "--quiet", address, work / "beside" / "waybill")
        project = Project(work / "beside", beside)
        nothing_else_comes_along(project)
        project.make("CMakeFiles/my_program.dir/careless.cpp.o")
        say("a project with the sources in a folder compiles against them")


if __name__ == "__main__":
    main()
