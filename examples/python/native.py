"""What publish.py and consume.py share: the schemas, the options for a connection, the login, and errors."""

import argparse
import asyncio
import contextlib
import os
import ssl
import sys
from collections.abc import AsyncIterator, Awaitable, Coroutine
from pathlib import Path
from typing import Any

import capnp  # type: ignore[import]

TIMEOUT_SECONDS = 30
ROOT = Path(__file__).resolve().parents[2]
IMPORTS = [str(Path(capnp.__file__).parents[1])]  # where pycapnp keeps capnp/c++.capnp
os.environ.pop("PWD", None)  # the schema parser warns if a parent has changed the directory without updating this
wire = capnp.load(str(ROOT / "net/waybill.capnp"), imports=IMPORTS)
stored = capnp.load(str(ROOT / "storage/format.capnp"), imports=IMPORTS)


class Refused(Exception):
    """An error that the node has answered."""

    def __init__(self, error: Any) -> None:
        super().__init__(f"{error.code}: {error.detail}")


async def ok(call: Awaitable[Any]) -> Any:
    """The result of a call. Each outcome in the schema is a union of `ok` and `error`."""
    outcome = (await asyncio.wait_for(call, TIMEOUT_SECONDS)).outcome
    if outcome.which() == "error":
        raise Refused(outcome.error)
    return outcome.ok


def option_parser(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("--host", default="127.0.0.1", help="any node; it must be in the node's certificate (%(default)s)")
    parser.add_argument("--port", type=int, default=7411, help="(%(default)s)")
    parser.add_argument("--ca", metavar="FILE", help="use TLS, and trust this CA instead of the system's")
    parser.add_argument("--token-file", metavar="FILE", type=Path, help="use TLS, and log in with this token")
    return parser


@contextlib.asynccontextmanager
async def logged_in(options: argparse.Namespace) -> AsyncIterator[Any]:
    """A `Session`. A token is only sent over TLS, to a node whose certificate has been verified."""
    token = options.token_file.read_text().strip() if options.token_file else ""
    tls = ssl.create_default_context(cafile=options.ca) if options.ca or token else None
    connecting = capnp.AsyncIoStream.create_connection(host=options.host, port=options.port, ssl=tls)
    stream = await asyncio.wait_for(connecting, TIMEOUT_SECONDS)
    with contextlib.closing(stream), contextlib.closing(capnp.TwoPartyClient(stream)) as connection:
        depot = connection.bootstrap().cast_as(wire.Depot)
        login = await ok(depot.login(user="", secret=token, client="examples/python", version=wire.protocolVersion))
        yield login.session


def run(program: Coroutine[Any, Any, None]) -> None:
    """Runs it in pycapnp's event loop, and turns an expected failure into one line and exit status 1."""
    name = Path(sys.argv[0]).name
    try:
        asyncio.run(capnp.run(program))
    except asyncio.TimeoutError:
        sys.exit(f"{name}: the node did not answer within {TIMEOUT_SECONDS} s")
    except capnp.KjException as why:
        sys.exit(f"{name}: the connection failed: {why.description}")
    except (Refused, OSError) as why:
        sys.exit(f"{name}: {why}")
    except KeyboardInterrupt:
        sys.exit(130)
