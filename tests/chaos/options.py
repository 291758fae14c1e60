"""What `run` is told: one plan, or as many seeds as there are to be runs."""
import argparse
import dataclasses
import pathlib
import random
import shlex

import plan
from faults import FAULTS


@dataclasses.dataclass(frozen=True)
class Job:
    """One run."""
    about: str
    seed: int  # None: the plan was written
    lines: list
    report: pathlib.Path
    command: str  # which does the same again


def parser_of(about):
    parser = argparse.ArgumentParser(
        description=about, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="faults:\n" + "\n".join(f"  {name:<18} {fault.act.__doc__.splitlines()[0]}"
                                       for name, fault in FAULTS.items()))
    parser.add_argument("--bin", type=pathlib.Path, help="the build's folder")
    parser.add_argument("--plan", type=pathlib.Path, metavar="FILE", help="what happens when; else a seed decides")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10**9),
                        help="the plan follows from it (random)")
    parser.add_argument("--seconds", type=int, default=600, help="how long a seed's faults go on (%(default)s)")
    parser.add_argument("--runs", type=int, default=1, metavar="N",
                        help="one after another, with this seed and the next ones; each has a page of its own, with "
                             "the seed in its name")
    parser.add_argument("--faults", default=",".join(FAULTS), metavar="LIST",
                        help="a seed's, with commas between (all)")
    parser.add_argument("--write-plan", action="store_true", help="only print the plan")
    parser.add_argument("--report", type=pathlib.Path, metavar="FILE", help="the page (chaos.html in --bin)")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="what each run came to, for programs")
    parser.add_argument("--nodes", type=int, default=3, help="three at least (%(default)s)")
    parser.add_argument("--rate", type=int, default=1700, help="messages a second (%(default)s)")
    parser.add_argument("--lines", type=int, default=1_000_000, help="of the real file (%(default)s)")
    parser.add_argument("--loopback", action="store_true", help="do without network namespaces")
    parser.add_argument("--plain", action="store_true", help="without TLS and users: net.allow-insecure")
    parser.add_argument("--no-amqp", action="store_true", help="without the clients that speak AMQP")
    parser.add_argument("--no-http", action="store_true", help="without the clients that speak HTTP")
    parser.add_argument("--no-kafka", action="store_true", help="without the clients that speak Kafka's protocol")
    parser.add_argument("--keep", action="store_true", help="keep data, logs and history whatever comes")
    return parser


def command(options, parser, *chosen):
    """@returns the words that repeat a run: what was chosen, and all else that was not as usual"""
    words = ["tests/chaos/run", "--bin", options.bin, *chosen]
    for name in ("faults", "nodes", "rate", "lines"):
        if getattr(options, name) != parser.get_default(name):
            words += [f"--{name}", getattr(options, name)]
    words += ["--loopback"] * options.loopback + ["--plain"] * options.plain + ["--no-amqp"] * options.no_amqp
    words += ["--no-http"] * options.no_http + ["--no-kafka"] * options.no_kafka
    return shlex.join(map(str, words))


def jobs_of(options, parser, nodes):
    if options.plan:
        return [Job(f"plan {options.plan}", None, plan.parse(options.plan.read_text(), nodes), options.report,
                    command(options, parser, "--plan", options.plan))]
    jobs = []
    for seed in range(options.seed, options.seed + options.runs):
        page = options.report
        if options.runs > 1 and page:
            page = page.with_name(f"{page.stem}-{seed}{page.suffix}")
        jobs.append(Job(f"seed {seed}, {options.seconds} s", seed,
                        plan.draw(seed, options.seconds, options.faults.split(","), nodes), page,
                        command(options, parser, "--seed", seed, "--seconds", options.seconds)))
    return jobs


def parse(about):
    """@returns the options, with `nodes` as names, and `jobs`"""
    parser = parser_of(about)
    options = parser.parse_args()
    if options.nodes < 3:
        parser.error("a cluster that may lose a disk has three nodes at least")
    if not options.bin and not options.write_plan:
        parser.error("--bin says where the programs are")
    if options.runs < 1 or options.seconds < 1:
        parser.error("--runs and --seconds are 1 at least")
    if unknown := set(options.faults.split(",")) - set(FAULTS):
        parser.error(f"no such fault: {', '.join(sorted(unknown))}")
    options.report = options.report or options.bin and options.bin / "chaos.html"
    nodes = [str(number) for number in range(1, options.nodes + 1)]
    try:
        options.jobs = jobs_of(options, parser, nodes)
    except (OSError, plan.BadPlan) as error:
        parser.error(f"--plan: {error}")
    options.nodes = nodes
    return options
