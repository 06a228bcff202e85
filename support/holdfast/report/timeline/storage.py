"""Attaches a timeline to a scenario's result, as data for the first page and as a picture for Allure."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

from holdfast.facts.attach import Attachment, attach, attach_svg, read_attached, show_paragraph
from holdfast.facts.redaction import redact_tree
from holdfast.facts.timeline import (
    ChangeLane,
    DowntimeSpan,
    FaultTimeline,
    RequestBucket,
    RequestLane,
    TimelineEvent,
)
lazy from holdfast.report.timeline.svg import draw_timeline

PICTURE_ATTACHMENT = "Timeline"
_DATA_ATTACHMENT = "Timeline data"


def attach_timeline(timeline: FaultTimeline) -> None:
    """Attach a timeline to the running scenario, and show it on the scenario's page."""
    attach_svg(PICTURE_ATTACHMENT, draw_timeline(timeline, standalone=True))
    show_paragraph(" · ".join(timeline.caption()))
    attach(Attachment(_DATA_ATTACHMENT, json.dumps(redact_tree(asdict(timeline)), ensure_ascii=False), "json"))


def timeline_of(raw_result: Mapping[str, Any], results: Path) -> FaultTimeline | None:
    """Return the timeline of an Allure result, or None if it has none that can be read."""
    try:
        fields = next(read_attached(raw_result, results, _DATA_ATTACHMENT), None)
        return _parse_timeline(fields) if fields else None
    except KeyError, TypeError, ValueError:  # a password such as "events" has masked a part of the JSON
        return None


def _parse_timeline(fields: Mapping[str, Any]) -> FaultTimeline:
    lanes = []
    for lane in fields["lanes"]:
        buckets = [RequestBucket(*values) for values in lane["buckets"]]
        lanes.append(RequestLane(lane["name"], lane["bucket_s"], buckets, lane["is_judged"]))
    return FaultTimeline(
        lanes,
        [TimelineEvent(**event) for event in fields["events"]],
        [DowntimeSpan(**span) for span in fields["downtimes"]],
        fields["latency_limit_s"],
        fields["notes"],
        tuple(ChangeLane(**lane) for lane in fields.get("change_lanes", ())),
    )


def charts_of(raw_result: Mapping[str, Any], results: Path) -> list[Path]:
    """Return the SVG files that a result has in place of a timeline."""
    return [results / source for source in raw_result.get("charts", ()) if (results / source).is_file()]
