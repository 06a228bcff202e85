"""Writes that were confirmed and then lost: when that was, what they were answered, and that they are no successes."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from holdfast.base.waiting import Broken, Unknown
from holdfast.report.attach import attach_text
from holdfast.report.earlier_step import EarlierStep
from holdfast.report.redaction import redact
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic import Told, Traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict, name_of

_SHOWN = 160  # characters of an answer


def note(traffic: Traffic, lost: Sequence[Attempt]) -> None:
    """From here on the outage and the error rate count them as failed."""
    traffic.lost |= {(one.probe, one.seq) for one in lost}


def attach_wrong(places: Sequence[LedgerVerdict]) -> None:
    """Attaches every count and the names of the wrong writes, if there are any."""
    if not all(one.clean for one in places):
        attach_text("Wrong writes", "\n".join(one.listing() for one in places))


def placed(lost: Sequence[Attempt], fault: float, over: float) -> str:
    """How many were confirmed before a fault, during it and after it. `over`: when it had ended."""
    phases: dict[str, list[float]] = {"before the fault": [], "during the fault": [], "after the fault": []}
    for one in lost:
        when = "before" if one.end <= fault else "during" if one.start <= over else "after"
        phases[f"{when} the fault"].append(one.end - fault)
    told = [f"{len(times)} {when} ({_range(times)})" for when, times in phases.items() if times]
    return f"lost writes were confirmed: {', '.join(told)}"


def _range(times: Sequence[float]) -> str:
    first, last = f"{min(times):+.1f}", f"{max(times):+.1f}"
    return f"at {first} s" if first == last else f"{first} to {last} s"


def answered(name: str, write: Attempt, answer: str = "") -> str:
    """What the client of one write was told. `answer`: its text, where the probe has kept that."""
    words = redact(" ".join(answer.split())) or (f"status {write.status}" if write.status else "success")
    words = words if len(words) <= _SHOWN else f"{words[: _SHOWN - 3]}..."
    by = " through ".join(filter(None, (write.answered_by, write.instance)))
    return f"{name} was answered{f' by {by}' if by else ''} with {words}"


def of_store(incident: Incident, verdicts: Sequence[LedgerVerdict]) -> list[str]:
    """Describes what the worst place lacks. Only what the first one lacks, the primary, is lost to the clients."""
    if not any(one.lost for one in verdicts):
        return []
    traffic, names = incident.traffic, set(max(verdicts, key=lambda one: len(one.lost)).lost)
    writes = {name_of(one.probe, one.seq): one for one in traffic.attempts(*traffic.writers)}
    note(traffic, [writes[name] for name in verdicts[0].lost if name in writes])
    lost = [one for name, one in writes.items() if name in names]
    if not lost:
        return []
    return [placed(lost, incident.fault, incident.felt_until), answered("for example, one", lost[0])]


def judge_again_after_a_loss(traffic: Traffic, demand: Callable[[], None]) -> None:
    """Runs a check of the traffic, and once more at the scenario's end if writes have turned out lost since."""
    step, known, said = EarlierStep(), len(traffic.lost), list[str]()

    def again() -> Told:
        try:
            if len(traffic.lost) > known:
                demand()
        except (Broken, Unknown) as error:
            step.take_back(str(error), broken=isinstance(error, Broken))
            for old, new in zip(said, str(error).splitlines(), strict=False):
                step.reword(old, new)
        return {}

    try:
        demand()
    except Broken as broken:
        said += str(broken).splitlines()
        traffic.conclusions.append(again)
        raise
    traffic.conclusions.append(again)  # what is unknown stays so
