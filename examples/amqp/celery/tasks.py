"""Two tasks, with settings that wait for confirms and acknowledge after the work."""
import os
import time
from celery import Celery

app = Celery("shop", broker=os.environ["AMQP_URLS"].split(","))
app.conf.update(
    broker_transport_options={"confirm_publish": True},
    broker_connection_max_retries=None,
    task_publish_retry_policy={"max_retries": None, "interval_start": 0.2, "interval_max": 2},
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    worker_send_task_events=True,
)


@app.task(bind=True, autoretry_for=(TimeoutError,), retry_backoff=True, max_retries=5)
def charge(self, order):
    if order.endswith("7") and self.request.retries == 0:
        raise TimeoutError("the bank does not answer")  # to show a retry
    print(f"charging {order}")
    time.sleep(0.1)
    print(f"charged {order}")


@app.task
def remind(order):
    print(f"reminded {order}")
