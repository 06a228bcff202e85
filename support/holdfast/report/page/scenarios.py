"""Renders what the first page shows of any scenario: its steps, its downtime and its timeline."""

from __future__ import annotations

import base64

from holdfast.facts.outages import PublishedOutage, describe_outage
from holdfast.report.model import VERDICT_BY_STATUS, RunReport, ScenarioReport, describe_lost_writes
from holdfast.report.page.markup import (
    bullets,
    css_class_of,
    escape_capitalised,
    escape_target_name,
    escape_text,
    folded,
    link,
    render_promise_ids,
    small,
    status_symbol,
)
from holdfast.report.timeline.svg import draw_timeline, endpoint_label
from holdfast.report.verdict import RED, STATUS_LABELS, ScenarioResult

_MAX_OUTAGES = 2  # the table of downtimes has all of them
_MAX_STEPS_BEFORE_FAILURE = 5  # earlier ones are folded away


def render_origin(run: RunReport, result: ScenarioResult) -> str:
    """Render a shipped scenario's target and promises, or the feature and location of a team's scenario."""
    places = [result.user_location] if result.user_location and not run.is_watch else result.promises
    return escape_target_name(run.target_name_of(result)) + render_promise_ids(places)


def render_steps(result: ScenarioResult) -> str:
    """Render a scenario's steps, each with its outcome. Return "" if it has none."""
    items = []
    for step in result.steps:
        keyword, _, text = step.text.partition(" ")
        label = "not run" if step.status == "skipped" else STATUS_LABELS[step.status]
        outcome = "" if step.status == "passed" else f"<em>{label}</em>"
        items.append(
            f'<li class="{css_class_of(VERDICT_BY_STATUS[step.status])}">{status_symbol(step.status)}'
            f"<span><b>{escape_text(keyword)}</b> {escape_text(text)}</span>{outcome}</li>"
        )
    first_red = next((index for index, step in enumerate(result.steps) if step.status in RED), 0)
    hidden = first_red - _MAX_STEPS_BEFORE_FAILURE
    if hidden > 1:
        return folded(f"{hidden} earlier steps", _step_list(items[:hidden])) + _step_list(items[hidden:])
    return _step_list(items)


def _step_list(items: list[str]) -> str:
    return f'<ol class="steps">{"".join(items)}</ol>' if items else ""


def render_downtime(check: ScenarioReport) -> str:
    """Render a scenario's first outages with their limits, or return "" if none was measured."""
    outages = [fault_outage.outage for fault_outage in check.outages]
    shown = [*outages[:_MAX_OUTAGES], *check.doubtful_outages[:_MAX_OUTAGES]]
    has_several_endpoints = len({outage.who for outage in (*outages, *shown)}) > 1
    paragraphs = []
    for outage in shown:
        text = _describe_with_limit(outage)
        if outage.one_of_several or has_several_endpoints:
            text = f"{endpoint_label(outage.who)}: {text}"
        paragraphs.append(f"<p>{escape_capitalised(text)}</p>")
    if len(outages) > _MAX_OUTAGES:
        paragraphs.append(small(f"and {len(outages) - _MAX_OUTAGES} more in the table of downtimes"))
    return "".join(paragraphs)


def _describe_with_limit(outage: PublishedOutage) -> str:
    text = describe_outage(outage, "served again " if outage.after and outage.most is not None else "down for ")
    if outage.after:
        text += f" after {outage.after}"
    if outage.is_stall:
        text = f"slow again: {text}" if outage.another else f"slow: {text}"
    elif outage.another:
        text = f"another outage: {text}"
    return text if outage.promised is None else f"{text} (limit {outage.promised:g} s)"


def render_timeline(check: ScenarioReport) -> str:
    """Render a scenario's timeline, or else its charts. Return "" if it has neither."""
    if check.timeline:
        caption = bullets(map(escape_text, check.timeline.caption()))
        return f"<figure>{draw_timeline(check.timeline)}<figcaption>{caption}</figcaption></figure>"
    images = ""
    for file in check.charts:
        encoded = base64.b64encode(file.read_bytes()).decode("ascii")
        images += f'<img alt="Timeline" src="data:image/svg+xml;base64,{encoded}">'
    return f"<figure>{images}</figure>" if images else ""


def render_survived_faults(run: RunReport) -> str:
    """Render a tile for each scenario that has passed and has a timeline."""
    tiles = ""
    for check in run.checks:
        if check.verdict != "kept" or not check.has_timeline:
            continue
        result = check.result
        writes = f"<p>Confirmed writes: {describe_lost_writes(check.writes)}</p>" if check.writes else ""
        tiles += (
            f'<article class="tile kept">'
            f"<h3>{status_symbol(result.status)}{link(result, escape_text(result.name))}</h3>"
            f"{small(render_origin(run, result))}{render_downtime(check)}{writes}{render_timeline(check)}"
            f"{folded('Steps', render_steps(result))}</article>"
        )
    return f'<div class="tiles">{tiles}</div>' if tiles else ""


def render_other_passes(run: RunReport) -> str:
    """List the scenarios that have passed and have no timeline, by target.

    A feature's title would be no heading for them: it claims what all of its scenarios show together.
    """
    by_target: dict[str, list[str]] = {}
    for check in run.checks:
        if check.verdict == "kept" and not check.has_timeline:
            result = check.result
            item = status_symbol(result.status) + link(result, escape_text(result.name))
            by_target.setdefault(run.target_name_of(result), []).append(item)
    groups = ""
    for target, items in by_target.items():
        groups += f'<div class="passes kept"><h3>{escape_target_name(target)}</h3>{bullets(items)}</div>'
    return groups
