"""Starts the tasks for each line of standard input."""
import sys
from tasks import charge, remind

for order in map(str.strip, sys.stdin):
    charge.delay(order)
    remind.apply_async([order], countdown=2)  # or eta=, with a datetime
    print("confirmed", order, flush=True)
