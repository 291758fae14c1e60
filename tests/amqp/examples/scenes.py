"""What is done with each example of docs/amqp.md and examples/amqp."""
from collections.abc import Callable

from brokers import imitate_topic
from stage import Stage
from support.checks import say
from support.terminal import Terminal


def orders_outlive_the_leader(stage: Stage, queue: str, send: str, work: str) -> None:
    workers = stage.start_two(queue, work, work)
    stage.senders = stage.start_two(queue, send, send)
    stage.kill_leader_under_way(queue, workers)
    stage.settle("charged")


def with_pika(stage: Stage) -> None:
    if stage.broker.command_line():
        stage.start("topic create", []).finish()
    else:
        stage.section.command("topic create")
        imitate_topic(stage.broker.urls()[0], "orders", "payments")
    orders_outlive_the_leader(stage, "orders", "send.py", "work.py")


def kill_in_a_task(stage: Stage, worker: Terminal) -> set[str]:
    """Returns the orders that it was charging, and that nobody has charged."""
    def stands_in_a_task() -> bool:
        worker.pause()
        if held():
            return True
        worker.resume()
        return False

    def held() -> set[str]:
        return worker.said("charging") - stage.said("charged")

    stage.until("the worker is in the middle of a task", stands_in_a_task)
    orders = held()
    worker.kill()
    return orders


def with_celery(stage: Stage) -> None:
    stage.make_queue("send.py")
    events = stage.start("events", stage.broker.urls("celery"))
    one, two = stage.start_two("celery", "one@", "two@")
    stage.until("both workers and the events are there",
                lambda: all(f"{name}@" in events.text() for name in ("one", "two")))
    stage.senders = stage.start_two("celery", "send.py", "send.py")
    stage.kill_leader_under_way("celery", [one, two])
    # The worker that has lost its connection is the one that is left: it must have come back.
    held = kill_in_a_task(stage, two)
    stage.settle("charged", "reminded")
    stage.until("the killed worker's tasks are done by the other", lambda: held <= one.said("charged"))
    say(f"  a worker is killed in {len(held)} of its tasks, which the other one does")
    events_go_on(stage, events)


def events_go_on(stage: Stage, events: Terminal) -> None:
    """With a task that fails once, and a scheduled one."""
    before = len(events.text())
    stage.senders = [stage.start("send.py", stage.broker.urls())]
    wanted = [("task retried", "tasks.charge"), ("task succeeded", "tasks.charge"), ("task succeeded", "tasks.remind"),
              ("task received", "tasks.remind", "eta=2")]  # a year; a task that is not scheduled has eta=None
    stage.until(f"there are events of {wanted}", lambda: all(
        any(all(part in line for part in parts) for line in events.text()[before:].splitlines()) for parts in wanted))
    stage.settle("charged", "reminded")
    say("  events tell of retries, of scheduled tasks and of successes")


def with_symfony(stage: Stage) -> None:
    stage.make_queue("send.php")
    orders_outlive_the_leader(stage, "messages", "send.php", "work.php")


def with_oslo(stage: Stage) -> None:
    stage.make_queue("send.py", "work.py")
    orders_outlive_the_leader(stage, "sales.info", "send.py", "work.py")


def with_amqplib(stage: Stage) -> None:
    stage.start("npm install", []).finish()
    stage.make_queue("send.mjs")
    orders_outlive_the_leader(stage, "parcels", "send.mjs", "work.mjs")


# By the name on the command line: its heading, and what is done.
SCENES: dict[str, tuple[str, Callable[[Stage], None]]] = {
    "pika": ("Example with pika", with_pika),
    "celery": ("Celery", with_celery),
    "symfony": ("Symfony Messenger", with_symfony),
    "oslo": ("oslo.messaging", with_oslo),
    "amqplib": ("Node.js with amqplib", with_amqplib),
}
