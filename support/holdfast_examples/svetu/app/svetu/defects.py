"""The work of those deliberate defects of the listings service that take more than a line."""

import asyncio
from itertools import count

from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from svetu.settings import seconds

_lookups, _calls, _kept = count(1), count(1), list[bytes]()
_wanted = 0


async def trouble(lookup: bool) -> None:
    """What befalls a call before it is worked on."""
    if lookup and (slow := sabotaged("slow-calls")):
        every, pause = slow.split(":")
        if next(_lookups) % int(every) == 0:
            await asyncio.sleep(seconds(pause))
    if (every_nth := sabotaged("fail-every")) and next(_calls) % int(every_nth) == 0:
        raise Refusal(500, "defect", "A deliberate defect.")
    if size := sabotaged("leak"):
        _kept.append(b"x" * (1024 * int(size.removesuffix("KiB"))))


async def shared(listing_id: int) -> int:
    """The number that was asked for last within 20 ms, by whomever."""
    global _wanted
    _wanted = listing_id
    await asyncio.sleep(0.02)
    return _wanted
