#!/usr/bin/env python3
"""Settings from the environment, advertised addresses, and the errors of `waybill node can-stop`."""
import argparse
import re
import socket
import subprocess
import tempfile
from pathlib import Path

from engine import attempt, http, run, until
from support.checks import must

SERVICE_LINKS = ("WAYBILLD_SERVICE_HOST=10.0.0.1", "WAYBILLD_SERVICE_PORT=7411", "WAYBILLD_SERVICE_PORT_RPC=7411",
                 "WAYBILLD_PORT=tcp://10.0.0.1:7411", "WAYBILLD_PORT_7411_TCP=tcp://10.0.0.1:7411",
                 "WAYBILLD_PORT_7411_TCP_PORT=7411", "WAYBILLD_PORT_7411_TCP_ADDR=10.0.0.1",
                 "WAYBILLD_HTTP_PORT=tcp://10.0.0.2:7413", "WAYBILLD_HTTP_SERVICE_HOST=10.0.0.2")


def environment(waybilld: Path, work: Path) -> None:
    defaults = run(waybilld, "--dump-config")
    variables = []
    for group, lines in re.findall(r"^\[(\w+)\]\n(.*?)(?=^\[|\Z)", defaults, re.MULTILINE | re.DOTALL):
        for name, value in re.findall(r'^([\w-]+) = "?(.*?)"?$', lines, re.MULTILINE):
            variables.append(f"WAYBILLD_{group}_{name}".upper().replace("-", "_") + f"={value}")
    must("every key has a variable", len(variables) > 100 and run("env", *variables, waybilld, "--dump-config") == defaults)
    must("other variables are ignored",
         run("env", "WAYBILLD=/usr/bin/waybilld", *SERVICE_LINKS, waybilld, "--dump-config") == defaults)

    file = work / "node.ini"
    file.write_text("[node]\nid = file\nrack = file\ndata-dir = file\n")
    settings = run("env", "WAYBILLD_NODE_ID=variable", "WAYBILLD_NODE_RACK=variable\r", waybilld, f"--config-file={file}",
                   "--node.id=flag", "--dump-config")
    must("a variable overrides the file, and a flag overrides both",
         all(f"\n{each}\n" in settings for each in ('id = "flag"', 'rack = "variable"', 'data-dir = "file"')), settings)

    for variable, *words in (("WAYBILLD_NODE_DATADIR=/srv", "did you mean WAYBILLD_NODE_DATA_DIR?"),
                             ("WAYBILLD_DATA_DIR=/srv", "did you mean WAYBILLD_NODE_DATA_DIR?"),
                             ("WAYBILLD_node_id=a", "did you mean WAYBILLD_NODE_ID?"),
                             ("WAYBILLD_COORDINATOR_SECRT=hunter2", "did you mean WAYBILLD_COORDINATOR_SECRET?"),
                             ("WAYBILLD_PORT=7411", "not a setting"),
                             ("WAYBILLD_DELIVERY_LEASE=soon", "delivery.lease"),
                             ("WAYBILLD_NET_ADVERTISE=0.0.0.0", "HOST or HOST:PORT"),
                             ("WAYBILLD_HTTP_ADVERTISE=*:7413", "HOST or HOST:PORT"),
                             ("WAYBILLD_NODE_ACTOR_ADVERTISE=broker:0", "HOST or HOST:PORT")):
        status, output = attempt("env", variable, waybilld, "--dump-config")
        must(f"{variable} is refused by name", status == 2 and "hunter2" not in output
             and all(each in output for each in (variable.split("=")[0], *words)), output)
    status, output = attempt(waybilld, "--coordinator.servers=127.0.0.1:2181", "--node.actor-listen=*:7412", "--dump-config")
    must("a wildcard needs an advertised address", status == 2 and "node.actor-advertise" in output, output)


def can_stop(waybill: Path, waybilld: Path, work: Path) -> None:
    log = work / "log"
    with open(log, "wb") as output:
        node = subprocess.Popen([waybilld, f"--node.data-dir={work}/data", "--net.listen=127.0.0.1:0",
                                 "--http.listen=127.0.0.1:0", "--http.advertise=broker.example.org:443"], stderr=output)
    try:
        until("the node serves", lambda: " with its data in " in log.read_text())
        address = re.findall(r"metrics .* http://(127\.0\.0\.1:\d+)", log.read_text())[0]
        must("the advertised name is accepted",
             http(f"http://{address}/health/live", headers={"Host": "broker.example.org"})[0] == 200)
        must("a node without topics can stop",
             '"can_stop":true' in run(waybill, "node", "can-stop", "--http", address, "--json"))
        run(waybill, "node", "can-stop", "--http", address, "--wait", "1m")
        reserve = f"http://{address}/health/reserve-stop"
        must("GET reserves nothing", http(reserve)[0] == 405)
        must("nor does a web page", http(reserve, "POST", {"Origin": "http://example.org"})[0] == 403)
    finally:
        node.kill()
        node.wait()
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        status, text = attempt(waybill, "node", "can-stop", "--http", f"127.0.0.1:{unused.getsockname()[1]}", "--wait", "100ms")
    must("the wait ends, and says why", status == 1 and "does not answer" in text, text)
    must("a URL is wrong usage", attempt(waybill, "node", "can-stop", "--http", f"http://{address}")[0] == 2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    binaries = parser.parse_args().bin
    with tempfile.TemporaryDirectory(prefix="waybill-settings-") as work:
        environment(binaries / "waybilld" / "waybilld", Path(work))
        can_stop(binaries / "waybill" / "waybill", binaries / "waybilld" / "waybilld", Path(work))


if __name__ == "__main__":
    main()
