"""Reads packaging/kubernetes, and turns a pod into a container as a kubelet would."""
import os
import re
import shutil
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]

from engine import Engine, Spec, run
from images import SOURCE
from support.checks import must

FOLDER = "packaging/kubernetes"


def copy_with_certificates(work: Path, waybill: Path) -> Path:
    """Runs the manual's commands for them. @returns the copy of the manifests' folder"""
    shutil.copytree(SOURCE / FOLDER, work / FOLDER, ignore=shutil.ignore_patterns("certs"))
    blocks = re.findall(r"```sh\n(.*?)```", (SOURCE / "docs/containers.md").read_text(), re.DOTALL)
    commands = next(each for each in blocks if "certs new" in each)
    run("env", "-C", work, f"PATH={waybill.parent}:{os.environ['PATH']}", "sh", "-ec", commands)
    return work / FOLDER


class Manifests:
    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self.folder = copy_with_certificates(engine.folder, engine.waybill)
        self.kustomization = yaml.safe_load((self.folder / "kustomization.yaml").read_text())
        self.objects = {(each["kind"], each["metadata"]["name"]): each for file in self.kustomization["resources"]
                        for each in yaml.safe_load_all((self.folder / file).read_text())}

    def container(self, name: str) -> Any:
        """Of the StatefulSet `name`."""
        return self.objects["StatefulSet", name]["spec"]["template"]["spec"]["containers"][0]

    def probe(self, name: str, kind: str) -> tuple[int, str]:
        """@returns the port and the path"""
        request = self.container(name)[kind]["httpGet"]
        ports = {each["name"]: each["containerPort"] for each in self.container(name)["ports"]}
        return ports[request["port"]], request["path"]

    def pods(self, name: str) -> list[Spec]:
        return [self.pod(name, f"{name}-{n}") for n in range(self.objects["StatefulSet", name]["spec"]["replicas"])]

    def pod(self, name: str, pod: str) -> Spec:
        stateful_set = self.objects["StatefulSet", name]["spec"]
        template, container = stateful_set["template"], self.container(name)
        service = self.objects["Service", stateful_set["serviceName"]]["spec"]
        must("pods have names before they are ready",
             service["clusterIP"] == "None" and service["publishNotReadyAddresses"]
             and service["selector"] == template["metadata"]["labels"])
        must("pods start together", stateful_set["podManagementPolicy"] == "Parallel")
        image = self.engine.images[container["image"].removeprefix("waybill-")]
        security = template["spec"]["securityContext"]
        must("the pod has the image's user", security["runAsUser"] == security["fsGroup"] == image.user)
        volumes = {each["name"]: each for each in template["spec"].get("volumes", [])}
        mounts: dict[str, Path | str] = {
            each["mountPath"]: self.volume(pod, volumes.get(each["name"], {}), image.user)
            for each in container["volumeMounts"]}
        return Spec(pod, image, container.get("args", []), self.environment(container, pod), mounts,
                    container["securityContext"]["readOnlyRootFilesystem"],
                    [f"{pod}.{stateful_set['serviceName']}.{self.kustomization['namespace']}.svc"])

    def environment(self, container: Any, pod: str) -> dict[str, str]:
        fields = {"metadata.name": pod, "metadata.namespace": self.kustomization["namespace"]}
        found: dict[str, str] = {}
        for each in container["env"]:
            value: str = each["value"] if "value" in each else fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
            found[each["name"]] = re.sub(r"\$\((\w+)\)", lambda name: found[name[1]], value)
        return found

    def volume(self, pod: str, volume: Any, group: int) -> Path | str:
        """`volume` is empty for a claim."""
        if "emptyDir" in volume:
            return "tmpfs"
        if "secret" not in volume:
            return self.engine.volume(pod, 0, group)
        secret = volume["secret"]
        generator = next(each for each in self.kustomization["secretGenerator"] if each["name"] == secret["secretName"])
        sources = {each.rpartition("=")[0] or Path(each).name: each.rpartition("=")[2] for each in generator["files"]}
        must("the CA's key stays out of the cluster", not any(each.endswith("ca.key") for each in sources.values()))
        folder = self.engine.folder / f"secret-{pod}"
        for item in secret["items"]:
            file = folder / item["path"]
            file.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self.folder / sources[item["key"]], file)
            os.chown(file, 0, group)
            file.chmod(secret["defaultMode"])
        return folder
