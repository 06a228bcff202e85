"""The listings service's deliberate defects (sabotages) that take more than a line of code."""

import asyncio
from itertools import count

from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from svetu.settings import parse_duration

_read_counter = count(1)
_call_counter = count(1)
_leaked_memory: list[bytes] = []
_last_requested_id = 0


async def apply_call_sabotages(is_read: bool) -> None:
    """Apply the enabled sabotages before a call is handled: delay it, fail it, or leak memory."""
    if is_read and (setting := sabotaged("slow-calls")):
        interval, delay = setting.split(":")
        if next(_read_counter) % int(interval) == 0:
            await asyncio.sleep(parse_duration(delay))
    fail_every = sabotaged("fail-every")
    if fail_every and next(_call_counter) % int(fail_every) == 0:
        raise ServiceError(500, "defect", "A deliberate defect.")
    if size := sabotaged("leak"):
        _leaked_memory.append(b"x" * (1024 * int(size.removesuffix("KiB"))))


async def race_on_listing_id(listing_id: int) -> int:
    """Simulate a race condition: wait 20 ms, and return the listing id that any caller requested last."""
    global _last_requested_id
    _last_requested_id = listing_id
    await asyncio.sleep(0.02)
    return _last_requested_id
