"""The Celery app of move_test.py. Its one task appends its number to the file `DONE_FILE`."""
import os

from celery import Celery  # type: ignore[import]

app = Celery("move_tasks")
app.conf.update(broker_transport_options={"confirm_publish": True}, task_queue_max_priority=9, task_acks_late=True,
                worker_prefetch_multiplier=1)


@app.task(name="note")
def note(number: int) -> None:
    with open(os.environ["DONE_FILE"], "a") as done:
        print(number, file=done)
