"""Renders the tables of response times, backup restores, and CPU and memory usage."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.facts.metrics import LatencyStats, RunUsage, WorkloadUsage
from holdfast.report.model import RunReport, restore_rows
from holdfast.report.page.markup import escape_text, small, table
from holdfast.report.timeline.svg import endpoint_label

_LATENCY_NOTE = """Response times are measured by the observer, from each request's scheduled start. holdfast sets
the request rate, so the responses per second do not show the system's capacity unless some requests fail."""
_MIB = 2**20  # bytes


def render_latencies(latencies: Sequence[LatencyStats]) -> str:
    """Render a table of latency, throughput and error rate for each kind of traffic and phase."""
    if not latencies:
        return "<p>Not measured: this run sent too few requests.</p>"
    headings = ("", "Requests", "Responses per second", "On average", "95 % within", "99 % within", "Failed")
    return f'{table("numbers", headings, map(_latency_cells, latencies))}<p class="soft">{_LATENCY_NOTE}</p>'


def _latency_cells(stats: LatencyStats) -> Sequence[str]:
    """Return the HTML cells of one row of the latency table."""
    total = stats.served + stats.failed
    throughput = f"{stats.served / stats.seconds:.1f}" if stats.seconds else ""
    cells = [escape_text(endpoint_label(stats.who)) + small(escape_text(stats.when)), f"{total:,}", throughput]
    for latency in (stats.average, stats.percentile_ms(95), stats.percentile_ms(99)):
        cells.append(f"{latency:,.0f} ms" if stats.served else "no answer")
    cells.append(f"{100 * stats.failed / total:.2f} %")
    return cells


def render_restores(run: RunReport) -> str:
    """Render a table of the backup restore measurements, or return "" if no restore was tested."""
    rows = [list(map(escape_text, row)) for row in restore_rows(run)]
    return table("numbers", ("", "Result", "Limit", "Verdict"), rows) if rows else ""


def render_usage(usage: RunUsage) -> str:
    """Render a table of CPU and memory usage, or the reason why it was not measured."""
    if not usage.parts:
        reason = usage.missing
        if "(404)" in reason:
            reason = "the cluster has no metrics API, which metrics-server provides"
        return f"<p>Not measured: {escape_text(reason)}.</p>" if reason else ""
    headings = ("", "CPU cores, on average", "Cores at most", "Memory, on average", "Memory at most")
    source = f"{usage.samples} samples, one every 15 seconds, from the metrics API of the cluster."
    return f'{table("numbers", headings, map(_usage_cells, usage.parts))}<p class="soft">{source}</p>'


def _usage_cells(usage: WorkloadUsage) -> Sequence[str]:
    """Return the HTML cells for one workload: its name, and its average and peak CPU and memory."""
    memory = [f"{size / _MIB:.0f} MiB" for size in (usage.memory, usage.most_memory)]
    return (escape_text(usage.part), f"{usage.cores:.2f}", f"{usage.most_cores:.2f}", *memory)
