#!/usr/bin/env python3
"""Certificates of other CAs than Waybill's: intermediates, purposes, short lifetimes, and what a URL pins.

Example: tests/system/chains_test.py --bin build/release/apps
"""
import os
import pathlib
import signal
import sys
import tempfile
from collections.abc import Callable

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, Node, free_port, parse_bin, run, try_run  # noqa: E402

IS_CA = "basicConstraints=critical,CA:TRUE"
IS_NODE = "subjectAltName=DNS:waybill-1,DNS:localhost"
TAKEN = "new connections get the certificates"


def certify(name: str, signer: str, days: int, *extensions: str) -> None:
    """Writes NAME.crt and NAME.key. With -1 days it has ended."""
    pathlib.Path("extensions").write_text("\n".join(extensions))
    run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{name}.key",
        "-subj", f"/CN={name}", "-out", "request")
    by = ["-signkey", f"{name}.key"] if signer == name else ["-CA", f"{signer}.crt", "-CAkey", f"{signer}.key"]
    run("openssl", "x509", "-req", "-in", "request", *by, "-days", days, "-extfile", "extensions", "-out", f"{name}.crt")


def install(stem: str, *chain: str) -> None:
    pathlib.Path(f"tls/{stem}.crt").write_text("".join(pathlib.Path(f"{each}.crt").read_text() for each in chain))
    if not stem.endswith("ca"):
        pathlib.Path(f"tls/{stem}.key").write_text(pathlib.Path(f"{chain[0]}.key").read_text())


class Watched:
    """A node that reads the folder `tls`."""

    def __init__(self, binaries: pathlib.Path) -> None:
        self.port = free_port()
        self.node = Node(binaries, "data", self.port, "node.log", "--tls.directory=tls")
        self.waybill = CommandLine(binaries, self.port)

    def until(self, what: str, is_so: Callable[[], bool]) -> None:
        until(what, is_so, details=lambda: pathlib.Path("node.log").read_text()[-2000:])

    def alarms(self) -> list[str]:
        said = self.waybill.try_call("alarms", "--json")[1]
        return [line for line in said.splitlines() if '"certificate-' in line]

    def has_alarm(self, *words: str) -> None:
        self.until(f"an alarm has {words}", lambda: any(all(word in each for word in words) for each in self.alarms()))

    def takes(self, stem: str, *chain: str) -> None:
        before = pathlib.Path("node.log").read_text().count(TAKEN)
        install(stem, *chain)
        self.node.process.send_signal(signal.SIGHUP)
        self.until(f"{chain} is taken", lambda: pathlib.Path("node.log").read_text().count(TAKEN) > before)

    def refuses(self, stem: str, *chain: str, because: str) -> None:
        install(stem, *chain)
        self.node.process.send_signal(signal.SIGHUP)
        self.has_alarm("certificate-unusable", "was not loaded", because)
        self.waybill.call("--server", f"localhost:{self.port}", "--ca", "root.crt", "topic", "list")

    def url_for(self, user: str) -> str:
        return str(self.waybill.call("user", "add", user, "--look", "*", "--url", f"localhost:{self.port}").strip())

    def accepts(self, url: str) -> bool:
        """Any other failure than a refused certificate ends the test, and shows what both sides have said."""
        status, said = try_run(self.waybill.program, "--tls", "topic", "list", env=os.environ | {"WAYBILL_URL": url})
        if status != 0:
            say(said.strip())
            must("only a certificate is refused", "certificate" in said, pathlib.Path("node.log").read_text()[-2000:])
        return bool(status == 0)


def files_that_peers_would_refuse_are_not_taken(w: Watched) -> None:
    certify("ended", "root", -1, IS_CA)
    certify("for-servers", "root", 999, IS_CA, "extendedKeyUsage=serverAuth")
    certify("no-ca", "root", 999, "basicConstraints=critical,CA:FALSE")
    for signer, extension, because in (("ended", "", "does not include the current time"),
                                       ("root", "extendedKeyUsage=serverAuth", "when this node connects to them"),
                                       ("root", "extendedKeyUsage=clientAuth", "clients and nodes will refuse"),
                                       ("for-servers", "", "purpose of the CA"), ("no-ca", "", "invalid CA")):
        certify("next", signer, 365, IS_NODE, extension)
        w.refuses("node", "next", signer, because=because)
    certify("next", "public", 365, IS_NODE)
    w.refuses("node", "next", "for-servers", because="which is not in ca.crt")


def the_earliest_end_of_the_chain_counts(w: Watched) -> None:
    certify("ending", "root", 5, IS_CA)
    certify("next", "ending", 365, IS_NODE)
    w.takes("node", "next", "ending")
    w.has_alarm("certificate-expires", "critical", "ending")
    certify("next", "root", 1, IS_NODE)
    w.takes("node", "next")
    w.until("a new certificate for one day ends the alarm", lambda: not w.alarms())
    certify("next", "ending", 365, IS_NODE)
    w.takes("ca", "root", "ending")
    w.takes("node", "next")
    w.has_alarm("certificate-expires", "critical", "ca.crt")


def no_other_customer_of_a_ca_passes_for_the_node(w: Watched) -> None:
    for name in "first", "second":
        certify(name, "public", 999, IS_CA)
    certify("own", "first", 90, IS_NODE, "extendedKeyUsage=serverAuth")
    certify("renewed", "second", 90, IS_NODE)
    certify("foreign", "first", 90, "subjectAltName=DNS:other.example")
    w.takes("clients", "own", "first")
    url = w.url_for("shop")
    fingerprint = run("openssl", "x509", "-in", "first.crt", "-noout", "-fingerprint", "-sha256").split("=")[1]
    older = f"{url}?ca=sha256:{fingerprint.strip().replace(':', '').lower()}"
    must("the URL works, and so does one that pins the intermediate", "?" not in url and w.accepts(url) and w.accepts(older))
    w.takes("clients", "foreign", "first")
    must("neither accepts another name", not w.accepts(url) and not w.accepts(older))
    w.takes("clients", "renewed", "second", "public")
    must("a renewal changes nothing", w.accepts(url) and "?" not in w.url_for("till"))
    certify("private", "root", 90, IS_NODE)
    w.takes("clients", "private", "root")
    url = w.url_for("desk")
    must("a private root is pinned", "?ca=" in url and w.accepts(url), url[-80:])
    certify("foreign", "root", 90, "subjectAltName=DNS:other.example")
    w.takes("clients", "foreign", "root")
    must("with the name", not w.accepts(url))


def the_handshake_names_the_users_ca(w: Watched) -> None:
    certify("people", "people", 999, IS_CA)
    w.takes("users-ca", "people")
    said = try_run("openssl", "s_client", "-connect", f"127.0.0.1:{w.port}", input="")[1]
    must("the client is told", "Acceptable client certificate CA names\nCN = people" in said, said)


def a_node_starts_with_the_only_files_it_has(w: Watched) -> None:
    w.node.stop()
    certify("next", "root", 365, IS_NODE, "extendedKeyUsage=serverAuth")
    install("node", "next")
    w.node.start()
    w.has_alarm("certificate-unusable", "when this node connects to them")
    certify("next", "root", 365, IS_NODE, "extendedKeyUsage=serverAuth")
    w.takes("node", "next")
    must("the alarm stays", any("connects to them" in each for each in w.alarms()))


def an_expired_ca_signs_nothing(binaries: pathlib.Path) -> None:
    cli = CommandLine(binaries, free_port())
    cli.call("certs", "new", "certs", "depot-1=localhost")
    certify("ended", "ended", -1, IS_CA)
    for kind in "crt", "key":
        os.replace(f"ended.{kind}", f"certs/ca.{kind}")
    for command in ("renew", "certs"), ("new", "certs", "depot-2"):
        status, said = cli.try_call("certs", *command)
        must("the way out is named", status == 1 and "CA expired" in said and "change-ca" in said, said)
    for _ in range(3):
        cli.call("certs", "change-ca", "certs", "--unchecked")
    cli.call("certs", "renew", "certs", "--all")


def main(binaries: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-chains-") as folder:
        os.chdir(folder)
        os.umask(0o077)
        os.mkdir("tls")
        for name in "root", "public":
            certify(name, name, 3650, IS_CA)
        os.environ["SSL_CERT_FILE"] = f"{folder}/public.crt"  # the system's list
        certify("leaf", "root", 365, IS_NODE)
        install("ca", "root")
        install("node", "leaf")
        an_expired_ca_signs_nothing(binaries)
        w = Watched(binaries)
        try:
            w.node.start()
            for case in (files_that_peers_would_refuse_are_not_taken, the_earliest_end_of_the_chain_counts,
                         no_other_customer_of_a_ca_passes_for_the_node, the_handshake_names_the_users_ca,
                         a_node_starts_with_the_only_files_it_has):
                case(w)
                say(case.__name__.replace("_", " "))
            w.node.stop()
        finally:
            w.node.kill_if_alive()


if __name__ == "__main__":
    main(parse_bin(__doc__).resolve())
