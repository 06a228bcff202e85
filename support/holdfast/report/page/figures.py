"""Response times and the use of processor and memory."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.report.metrics import Answers, Use, Used
from holdfast.report.model import Run, restore_rows
from holdfast.report.page.markup import small, table, text

_TIMED = """Measured inside the cluster, each request from the moment at which it was to begin. Customers come at a pace
of their own: the number a second is no limit of the system, unless some are turned away."""
_MIB = 2**20  # bytes


def served(answers: Sequence[Answers]) -> str:
    """Response times, throughput and errors, for each kind of customers and what happened to their system."""
    if not answers:
        return "<p>Not measured: nobody came often enough in this run to tell.</p>"
    heads = ("", "Requests", "Answered a second", "On average", "95 % within", "99 % within", "Turned away")
    rows = [
        (
            text(one.who) + small(text(one.when)),
            f"{one.served + one.failed}",
            f"{one.served / one.seconds:.1f}" if one.seconds else "",
            *(
                f"{length:.0f} ms" if one.served else "no answer"
                for length in (one.average, one.within(95), one.within(99))
            ),
            f"{100 * one.failed / (one.served + one.failed):.2f} %",
        )
        for one in answers
    ]
    return f'{table("numbers", heads, rows)}<p class="soft">{_TIMED}</p>'


def restores(run: Run) -> str:
    """Nothing without a restore drill."""
    rows = [list(map(text, row)) for row in restore_rows(run)]
    return table("numbers", ("", "Result", "Promised", "Verdict"), rows) if rows else ""


def used(use: Used) -> str:
    if not use.parts:
        why = "the cluster has no metrics API, which metrics-server provides" if "(404)" in use.missing else use.missing
        return f"<p>Not measured: {text(why)}.</p>" if why else ""
    heads = ("", "Processor cores, on average", "Cores at most", "Memory, on average", "Memory at most")
    source = f"{use.samples} samples, one every 15 seconds, from the metrics API of the cluster."
    return f'{table("numbers", heads, map(_use, use.parts))}<p class="soft">{source}</p>'


def _use(one: Use) -> Sequence[str]:
    memory = [f"{size / _MIB:.0f} MiB" for size in (one.memory, one.most_memory)]
    return (text(one.part), f"{one.cores:.2f}", f"{one.most_cores:.2f}", *memory)
