"""Shows progress on the console while holdfast waits for enough requests to reach a verdict."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from time import monotonic

from holdfast.base.terminal import activity, format_elapsed

_QUIET_S = 10.0  # a shorter wait needs no explanation, and gives no reliable rate


@contextmanager
def sample_progress(needed: int) -> Iterator[Callable[[int], int]]:
    """Show progress on the console while the block waits for `needed` requests.

    Yield a callback that takes the current count and returns it unchanged. After ten seconds, the callback starts to
    display the count and the estimated time left.
    """
    started = monotonic()
    first_count: int | None = None

    def show(count: int) -> int:
        """Update the progress line with this number of requests, and return the number."""
        nonlocal first_count
        if first_count is None:
            first_count = count
        shown.close()
        elapsed = monotonic() - started
        if elapsed >= _QUIET_S and count < needed:
            text = f"{count} of the {needed} requests that a verdict needs"
            rate = (count - first_count) / elapsed
            if rate > 0:
                text += f"; about {format_elapsed((needed - count) / rate)} more at {rate:.1f} a second"
            shown.enter_context(activity(text))
        return count

    with ExitStack() as shown:
        yield show
