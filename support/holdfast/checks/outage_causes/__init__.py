"""Says why requests failed or hung, by comparing them with what the pods, the Jobs and the logs show for that time.

    history.py       when pods were ready, and what else has happened
    outages.py       when requests failed or hung
    coincidences.py  what the two have in common
    log_lines.py     the log lines that belong to an outage

Only a missing ready pod is a proved cause. The other sentences state a coincidence, and what it may mean.
"""

from __future__ import annotations

import functools
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import UTC, datetime

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.outage_causes import coincidences
from holdfast.checks.outage_causes.coincidences import Coincidence, Pattern
from holdfast.checks.outage_causes.history import history_of
from holdfast.checks.outage_causes.log_lines import Period, find_notable_lines
from holdfast.checks.outage_causes.outages import find_outages
from holdfast.checks.web import causes as web_causes
from holdfast.facts.stored_secrets import COLOUR_CODE
from holdfast.kube import ApiError
from holdfast.observer.agent.connection_errors import exhausted_setting
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt

_MAX_OUTAGES = 3
_MAX_LOG_LINES = 3
_MAX_LINE_LENGTH = 240
_LOG_MARGIN_S = 1.0  # for clocks that differ, and for a line that precedes the first failed request
_LOG_BASELINE_S = 20.0  # before and after an outage, to show which lines are usual
_MAX_LEAD_S = 60.0  # how long before an outage its error may first appear in a log
_UNREADABLE = (ApiError, Skipped, Unknown)  # a diagnosis must not hide the failure that it is about


def diagnose_outages(world: World, traffic: Traffic) -> list[Complaint]:
    """Return what coincides with the longest outages since the change or the fault, and the longest one's log lines."""
    causes: list[Complaint] = []
    with suppress(*_UNREADABLE):
        history = history_of(world)
        outages = find_outages(traffic, history.began_at)
        periods = [(each.start, each.end) for each in outages]
        quotes = list(quote_logs(world.installation, periods, history.began_at)) if outages else []
        full_pools = [quote for quote in quotes if exhausted_setting(quote)]  # such a line says more than any timing
        causes.extend(full_pools)
        explained = set()
        for outage in outages[:_MAX_OUTAGES]:
            for found in coincidences.explain_outage(outage, history, may_be_lock=not full_pools):
                kind = (found.pattern, found.workload) if found.workload else found.text
                if kind not in explained:
                    explained.add(kind)
                    causes.extend([found.text, *_settings_behind(world.installation, found)])
            if outage is outages[0]:
                causes.extend(quote for quote in quotes if quote not in full_pools)
    return causes


def _settings_behind(system: Installation, found: Coincidence) -> Sequence[Complaint]:
    """Return the findings that would explain a coincidence. They carry the fixes."""
    if system.platform.is_kubernetes:
        with suppress(*_UNREADABLE):
            match found.pattern:
                case Pattern.NO_READY_POD:
                    return web_causes.rollout_gap_findings(system, found.workload)
                case Pattern.STOPPED_IN_FLIGHT:
                    without_probe = web_causes.readiness_probe_findings(system, found.workload)  # that looks the same
                    return [*without_probe, *web_causes.early_exit_findings(system, found.workload)]
                case Pattern.READY_TOO_EARLY:
                    return web_causes.readiness_probe_findings(system, found.workload)
    return ()


def quote_logs(system: Installation, periods: Sequence[Period], began_at: float) -> Iterator[str]:
    """Yield a masked sentence for each log line that is new or frequent in the first of these periods.

    `began_at` is the start of the change or fault. All times are on the runner's clock. Nothing is quoted from logs
    whose secrets cannot be read.
    """
    now = system.platform.timestamp()
    offset = now - SYSTEM_CLOCK.now()
    outage, *others = [(start + offset - _LOG_MARGIN_S, end + offset + _LOG_MARGIN_S) for start, end in periods]
    usual_until = min(outage[0], max(began_at + offset, outage[0] - _MAX_LEAD_S))
    read = usual_until - _LOG_BASELINE_S, min(now + _LOG_MARGIN_S, outage[1] + _LOG_BASELINE_S)
    masker_for = functools.cache(functools.partial(system.platform.log_masker, system.profile))
    with suppress(*_UNREADABLE):
        since, until = (datetime.fromtimestamp(moment, UTC) for moment in read)
        logs = system.platform.logs_between(system.profile, since, until)
        for line in find_notable_lines(logs, read, outage, others, usual_until)[:_MAX_LOG_LINES]:
            text = " ".join(COLOUR_CODE.sub("", masker_for(line.log.namespace).mask(line.text)).split())
            if len(text) > _MAX_LINE_LENGTH:
                text = f"{text[: _MAX_LINE_LENGTH - 3]}..."
            times = f"{line.count:,} times" if line.count > 1 else "once"
            yield f"at the same time, {the(line.log.workload)} logged {times}: {text}"


def diagnose_lost_writes(world: World, traffic: Traffic, lost: Sequence[Attempt]) -> list[str]:
    """Return what coincides with the loss of these confirmed writes."""
    with suppress(*_UNREADABLE):
        confirmed_at = [traffic.run.to_suite_time(write.end) for write in lost]
        return coincidences.explain_lost_writes(confirmed_at, history_of(world))
    return []


def diagnose_sign_outs(world: World, signed_out_at: Sequence[float] = ()) -> list[str]:
    """Return what coincides with the end of sessions at these times, or else with the fault."""
    with suppress(*_UNREADABLE):
        history = history_of(world)
        new_pods_at = [period.start for period in history.ready if period.start > history.began_at]
        return coincidences.explain_sign_outs(signed_out_at or [history.began_at, *new_pods_at], history)
    return []
