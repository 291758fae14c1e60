"""The four suites: their versions, which of their tests are run, and the command for each."""
import fcntl
import pathlib
import shutil
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import phpt
from cases import Case
from support import fetching
from support.fetching import Pin

HERE = pathlib.Path(__file__).resolve().parent
PHP = ["php8.2", "-dextension=amqp"]
PHP_TIME_LIMITS = ("usleep(", "read_timeout", "setReadTimeout(", "setTimeout(")

NO_BROKER = "needs no broker"
OTHER_HOST = "reaches for another host"
RABBITMQCTL = "calls rabbitmqctl"
BY_HAND = "is switched off by its authors"

# A test that is left out, with the reason.
Found = Iterator[Case | tuple[str, str]]


def amqplib(folder: pathlib.Path) -> Found:
    own_server = ("Connection refused", "bad URL", "with a given connection timeout",
                  "closes underlying connection on authentication error")
    # The package's other files talk to servers of their own.
    for file in ("callback_api", "channel_api", "connect"):
        start = [f"--require={HERE / 'one_test.js'}", f"test/{file}.test.js"]
        for title in fetching.step(folder, "node", *start, "--list").splitlines():
            name = f"{file}: {title}"
            if title.endswith(own_server):
                yield name, NO_BROKER
                continue
            yield Case("amqplib", name, ["node", "--test-reporter=tap", "--test-force-exit", *start, title], str(folder),
                       seconds_max=15, expected=r".*\n# pass 1\n# fail 0\n.*",
                       host="::1" if title.endswith("ipv6") else "127.0.0.1")


def php_amqp(folder: pathlib.Path) -> Found:
    left_out = {"amqpconnection_construct_with_connect_timeout": OTHER_HOST, "bug_19840": OTHER_HOST,
                "amqpconnection_ssl": BY_HAND, "amqpconnection_ssl_by_cert": BY_HAND}
    for file in sorted((folder / "tests").glob("*.phpt")):
        test = phpt.sections(file)
        if file.stem in left_out or "connect(" not in test["FILE"]:
            yield file.stem, left_out.get(file.stem, NO_BROKER)
            continue
        yield Case("php-amqp", file.stem, [*PHP, *phpt.options(test), file.with_suffix(".php").name], str(file.parent),
                   expected=phpt.expected(test), is_timed=any(each in test["FILE"] for each in PHP_TIME_LIMITS))


def node_amqp(folder: pathlib.Path) -> Found:
    left_out = {"test-connection-array": OTHER_HOST, "test-connection-array-preference": OTHER_HOST,
                "test-connection-timeout": OTHER_HOST, "test-parser": NO_BROKER}
    for file in sorted((folder / "test").glob("test-*.js")):
        if file.stem in left_out or "rabbitmqctl" in file.read_text(encoding="utf-8"):
            yield file.stem, left_out.get(file.stem, RABBITMQCTL)
            continue
        yield Case("node-amqp", file.stem, ["node", "--no-deprecation", f"test/{file.name}"], str(folder), seconds_max=20)


def librabbitmq(folder: pathlib.Path) -> Found:
    for file in sorted((folder / "tests").glob("test_*.c")):
        if file.stem == "test_basic":
            yield Case("librabbitmq", file.stem, [str(folder / "build" / "tests" / file.stem)], str(folder))
        else:
            yield file.stem, NO_BROKER


def fetch_php_amqp(pins: tuple[Pin, ...], folder: pathlib.Path) -> None:
    fetching.from_debian(pins[0], folder)
    for file in (folder / "tests").glob("*.phpt"):
        file.with_suffix(".php").write_text(phpt.sections(file)["FILE"], encoding="latin-1")


def fetch_librabbitmq(pins: tuple[Pin, ...], folder: pathlib.Path) -> None:
    """The test calls functions that the shared library does not export, so the library is built with it."""
    fetching.from_debian(pins[0], folder)
    fetching.step(folder, "cmake", "-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=Debug", "-DRUN_SYSTEM_TESTS=ON",
                  "-DCMAKE_POLICY_VERSION_MINIMUM=3.5",
                  *(f"-D{each}=OFF" for each in ("ENABLE_SSL_SUPPORT", "BUILD_SHARED_LIBS", "BUILD_EXAMPLES", "BUILD_TOOLS")))
    fetching.step(folder, "ninja", "-C", "build", "-j", 1, "test_basic")


@dataclass(frozen=True)
class Suite:
    pins: tuple[Pin, ...]
    fetch: Callable[[tuple[Pin, ...], pathlib.Path], None]
    tests: Callable[[pathlib.Path], Found]
    probe: list[str]  # a command that succeeds where the suite can run
    needs: str


NODE = (["node", "--test-force-exit", "--eval", ""], "Node.js 26, and npm")
SUITES = {
    "amqplib": Suite((Pin("amqplib", "2.2.0", "2526aa08f2521ceb516cb5fe8f64775c0fb4bc32c75872c74a10e5c1a6cee440"),),
                     fetching.from_npm, amqplib, *NODE),
    "php-amqp": Suite((Pin("php-amqp", "1.11.0", "dc5212b4785f59955118a219bbfbcedb7aa6ab2a91e8038a0ad1898f331c2f08"),),
                      fetch_php_amqp, php_amqp, [*PHP, "-n", "--ri", "amqp"], "the packages php8.2-cli and php8.2-amqp"),
    "librabbitmq": Suite((Pin("librabbitmq", "0.11.0", "437d45e0e35c18cf3e59bcfe5dfe37566547eb121e69fca64b98f5d2c1c2d424"),),
                         fetch_librabbitmq, librabbitmq, ["ninja", "--version"], "the packages gcc, cmake and ninja-build"),
    "node-amqp": Suite((Pin("amqp", "0.2.7", "21eb896b57084e36654db5d686193ceae8494749c096721139d48fd7bf21f028"),
                        Pin("lodash", "4.18.1", "696942c2a488c9d7428e9ca5f12ccf03b52de01dcdbfe4d4751d392f0491ae16"),
                        Pin("optimist", "0.6.1", "56425fd38177f312912848ff242a684e0c69a03a4c370f49269e1411e031a1a5"),
                        Pin("wordwrap", "0.0.3", "419fcd999c644377c678ea8315aacf9bda442cd75bdfa50aee3918dd917ae274"),
                        Pin("minimist", "0.0.10", "73e03ee5fba64f3ee864fa90aacd4fc799e427a0555e27b41dd1988a35ffcb76"),
                        Pin("longjohn", "0.2.12", "df23a188046efa6542ef9990e0fce690f053eead609f74d1ac8a77d697f6d8c5"),
                        Pin("source-map-support", "0.5.21", "5d9b04ef3e6824fdcf91cfcc03ab427fae486bc6859735805593f51b3554f636"),
                        Pin("source-map", "0.6.1", "bdbca10d17ff5a5802d5acfc7b2f22f9f9bf587632a95650d3c5f513c7092b86"),
                        Pin("buffer-from", "1.1.2", "9c2b03d59eca8f463a1927e07273ddaa87785fe3f61626c42b005540e962e343")),
                       fetching.from_npm, node_amqp, *NODE),
}


def tests_of(name: str, cache: pathlib.Path) -> Found:
    """Fetches the suite, unless the cache has all of it with the same pins."""
    suite, folder = SUITES[name], cache / name
    cache.mkdir(parents=True, exist_ok=True)
    try:
        fetching.step(cache, *suite.probe)
    except SystemExit as failed:
        sys.exit(f"{name} needs {suite.needs}: {failed}")
    with open(cache / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stamp = folder / "fetched"
        if not stamp.exists() or stamp.read_text() != repr(suite.pins):
            print(f"fetching {name} into {folder}", file=sys.stderr)
            shutil.rmtree(folder, ignore_errors=True)
            suite.fetch(suite.pins, folder)
            stamp.write_text(repr(suite.pins))
    return suite.tests(folder)
