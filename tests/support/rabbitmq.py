"""Debian's RabbitMQ on free ports of the loopback interface, for tests that run one program on both brokers."""
import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .checks import must, until
from .processes import is_listening
from .programs import free_port

SERVER = "/usr/lib/rabbitmq/bin/rabbitmq-server"
START_SECONDS_MAX = 180


@contextlib.contextmanager
def a_rabbitmq(work: Path, *plugins: str, definitions: str = "", management_port: int = 0) -> Iterator[str]:
    """`definitions`: JSON, which replaces the default user and host. @returns its AMQP address, as HOST:PORT"""
    port, epmd_port = free_port(), free_port()
    work.mkdir(parents=True, exist_ok=True)
    settings = f"listeners.tcp.1 = 127.0.0.1:{port}\n"
    if management_port:
        plugins += ("rabbitmq_management",)
        settings += f"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {management_port}\ncollect_statistics_interval = 500\n"
    (work / "plugins").write_text(f"[{','.join(plugins)}].\n")
    if definitions:
        (work / "definitions.json").write_text(definitions)
        settings += f"load_definitions = {work / 'definitions.json'}\n"
    (work / "rabbitmq.conf").write_text(settings)
    environment = {
        "PATH": os.environ["PATH"], "HOME": str(work), "LANG": "C.UTF-8", "RABBITMQ_NODENAME": "compared@localhost",
        "ERL_EPMD_PORT": str(epmd_port), "ERL_EPMD_ADDRESS": "127.0.0.1", "RABBITMQ_DIST_PORT": str(free_port()),
        "RABBITMQ_MNESIA_BASE": str(work / "mnesia"), "RABBITMQ_LOG_BASE": str(work / "log"), "RABBITMQ_LOGS": "-",
        "RABBITMQ_CONFIG_FILE": str(work / "rabbitmq.conf"), "RABBITMQ_ENABLED_PLUGINS_FILE": str(work / "plugins"),
        "RABBITMQ_PID_FILE": str(work / "pid"), "RABBITMQ_CONF_ENV_FILE": "/dev/null",
        # Erlang's idle schedulers would spin, and take the processors from the tests.
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS":
            "+sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}"}
    with contextlib.ExitStack() as cleanup:
        log = cleanup.enter_context(open(work / "rabbitmq.log", "ab"))
        for command, its_port in ("epmd", epmd_port), (SERVER, port):
            process = subprocess.Popen([command], env=environment, cwd=work, stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log, start_new_session=True)
            cleanup.callback(kill_group, process)
            until(f"{command} listens", lambda: process.poll() is not None or is_listening(f"127.0.0.1:{its_port}"),
                  START_SECONDS_MAX)
            must(f"{command} runs", process.poll() is None, (work / "rabbitmq.log").read_text(errors="replace")[-3000:])
        if management_port:
            until("the management API listens", lambda: is_listening(f"127.0.0.1:{management_port}"), START_SECONDS_MAX)
        yield f"127.0.0.1:{port}"


def kill_group(process: "subprocess.Popen[bytes]") -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, 9)
    process.wait()
