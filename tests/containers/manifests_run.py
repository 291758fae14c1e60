#!/usr/bin/python3
"""Checks the manifests with a real Kubernetes API server, which has no kubelet, and compose.yaml with Compose.

Needs root, for a network namespace, and these in PATH: kubectl, kube-apiserver, etcd and docker-compose. conda-forge
has them in kubernetes-client, kubernetes-server, etcd and docker-compose.

Example: tests/containers/manifests_run.py --bin build/release/apps"""
import argparse
import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml  # type: ignore[import]

from engine import WORK, attempt, run, until
from images import SOURCE
from manifests import copy_with_certificates
from support.checks import must


def start_api_server(work: Path) -> list[str]:
    """The servers end with the test's PID namespace. @returns the command kubectl for them"""
    token = secrets.token_hex()
    (work / "tokens").write_text(f"{token},test,test,system:masters\n")
    run("openssl", "genrsa", "-out", work / "accounts.key", 2048)
    run("ip", "link", "set", "lo", "up")
    with open(work / "log", "wb") as log:
        subprocess.Popen(["etcd", "--data-dir", work / "etcd"], stdout=log, stderr=log)
        subprocess.Popen(["kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                          "--advertise-address=10.0.0.1", "--endpoint-reconciler-type=none", f"--cert-dir={work}/tls",
                          f"--token-auth-file={work}/tokens", "--service-cluster-ip-range=10.96.0.0/24",
                          "--service-account-issuer=https://localhost", f"--service-account-key-file={work}/accounts.key",
                          f"--service-account-signing-key-file={work}/accounts.key"], stdout=log, stderr=log)
    kubectl = ["kubectl", "--kubeconfig=/dev/null", f"--cache-dir={work}/cache", "--server=https://127.0.0.1:6443",
               f"--token={token}", f"--certificate-authority={work}/tls/apiserver.crt"]
    until("the API server is ready", lambda: attempt(*kubectl, "get", "--raw=/readyz")[0] == 0)
    return kubectl


def check_manifests(work: Path, waybill: Path) -> None:
    folder = copy_with_certificates(work, waybill)
    objects = list(yaml.safe_load_all(run("kubectl", "kustomize", folder)))
    kubectl = start_api_server(work)
    run(*kubectl, "apply", "-f", folder / "namespace.yaml")  # a dry run does not create it for the other objects
    print(run(*kubectl, "apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-k", folder), end="")
    run(*kubectl, "-n", "waybill", "create", "serviceaccount", "default")  # no controller runs
    for each in (each for each in objects if each["kind"] == "StatefulSet"):
        spec = each["spec"]["template"]["spec"]
        claims = [{"name": claim["metadata"]["name"], "persistentVolumeClaim": {"claimName": "data"}}
                  for claim in each["spec"]["volumeClaimTemplates"]]
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": each["metadata"]["name"], "namespace": "waybill"},
               "spec": {**spec, "volumes": spec.get("volumes", []) + claims}}
        # A pod is checked more strictly than its template, and against the namespace's security standard.
        print(run(*kubectl, "create", "--dry-run=server", "--warnings-as-errors", "-f", "-", given=json.dumps(pod)), end="")


def check_compose() -> None:
    project = json.loads(run("docker-compose", "-f", SOURCE / "compose.yaml", "config", "--format", "json"))
    services = yaml.safe_load((SOURCE / "compose.yaml").read_text())["services"]
    must("Compose reads the settings that compose_test.py uses",
         {name: each.get("environment") for name, each in project["services"].items()}
         == {name: each.get("environment") for name, each in services.items()}, project)
    print("docker-compose accepts", ", ".join(project["services"]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    waybill = parser.parse_args().bin.resolve() / "waybill" / "waybill"
    missing = [each for each in ("kubectl", "kube-apiserver", "etcd", "docker-compose") if not shutil.which(each)]
    if missing:
        sys.exit(f"manifests_run.py needs {', '.join(missing)} in PATH; see --help")
    if WORK not in os.environ:
        with tempfile.TemporaryDirectory(prefix="waybill-manifests-") as work:
            sys.exit(subprocess.run(["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", sys.executable,
                                     *sys.argv], env={**os.environ, WORK: work, "HOME": work}).returncode)
    check_compose()
    check_manifests(Path(os.environ[WORK]), waybill)


if __name__ == "__main__":
    main()
