#!/usr/bin/python3
"""A build that loses messages is found out, and the run is shrunk to a script that fails there and passes on a sound one."""
import shlex
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
import ending  # noqa: E402
import settings  # noqa: E402
from execution import Setup, execute, shrink  # noqa: E402
from planner import Plan, plan_for  # noqa: E402
from scenario import Recorder, script_of  # noqa: E402
from support.checks import must, say  # noqa: E402
from support.programs import parse_bin, try_run  # noqa: E402


def faulty_build(sound: Path, folder: Path) -> Path:
    """Its command line seeks to the end when it is asked for the start. That loss does not depend on timing."""
    (folder / "tests").symlink_to(sound.parent / "tests")
    folder /= "apps"
    folder.mkdir()
    (folder / "waybilld").symlink_to(sound / "waybilld")
    (folder / "waybill").mkdir()
    program = folder / "waybill" / "waybill"
    program.write_text(f'#!/bin/bash\nexec {shlex.quote(str(sound / "waybill" / "waybill"))} "${{@/#earliest/latest}}"\n')
    program.chmod(0o755)
    return folder


def noisy_plan() -> Plan:
    run = Recorder()
    run.create_topic(name="orders", partitions=3)
    run.publish(topic="orders", via="http", count=8, key="a")
    run.consume(topic="orders", via="amqp", count=3)
    run.publish(topic="orders", via="kafka", count=3)
    run.wait(seconds=0.1)
    run.seek(topic="orders", to="earliest")
    run.publish(topic="orders", via="amqp")
    return Plan(1, set(), run.steps)


def main() -> None:
    sound = parse_bin(__doc__).resolve()
    settings.load_rows(sound)
    must("a seed has one plan", plan_for(7, set(), set()) == plan_for(7, set(), set()) != plan_for(8, set(), set()))
    with tempfile.TemporaryDirectory(prefix="waybill-model-") as folder:
        setup = Setup(faulty_build(sound, Path(folder)))
        ending.SILENCE_MAX = 1
        finding = execute(setup, noisy_plan()).finding
        must("the loss is found", finding and finding.kind == "lost", finding)
        assert finding
        plan, finding = shrink(setup, noisy_plan(), finding, 200)
        names = [each.name for each in plan.steps]
        must("only the steps that matter are left", names == ["create_topic", "publish", "seek"], plan.steps)
        script = Path(folder) / "finding.py"
        script.write_text(script_of(plan, finding))
        say(script.read_text())
        status, said = try_run(sys.executable, "-B", script, "--bin", setup.binaries)
        must("the script fails by itself", status == 1 and said.startswith("lost: orders/"), said)
        status, said = try_run(sys.executable, "-B", script, "--bin", sound)
        must("it passes on a sound build", status == 0, said)


if __name__ == "__main__":
    main()
