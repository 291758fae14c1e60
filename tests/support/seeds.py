"""The seed of a random test. ctest passes that of `./check --seed` in WAYBILL_TEST_SEED."""
import os
import random

from support.checks import say


def seeded_random(offset: int = 0) -> random.Random:
    """Prints the seed. Generators with different offsets draw different numbers."""
    seed = int(os.environ.get("WAYBILL_TEST_SEED", "1"))
    say(f"WAYBILL_TEST_SEED={seed}")
    return random.Random(seed + offset)
