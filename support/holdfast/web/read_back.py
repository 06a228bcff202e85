"""Compares the writes that a website has acknowledged with what it shows afterwards."""

from __future__ import annotations

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.observer.ledger import LedgerVerdict, compare
from holdfast.observer.verdicts import NEEDED
from holdfast.report.attach import attach_text
from holdfast.scenario.incident import Incident
from holdfast.scenario.world import World
from holdfast.web.journeys.records import SHOWN_S
from holdfast.web.journeys.repeated import Journeys


def read(incident: Incident) -> LedgerVerdict:
    """Compares acknowledged writes with what the website shows. Raises Unknown when there was no write traffic."""
    traffic = incident.traffic
    incident.stop_all()
    rows = traffic.listed()
    if rows is None:
        raise Unknown("there was no write traffic, so there is nothing to look for: an action needs `confirmed_by`")
    return compare(traffic.to_be_listed(), rows, "the website", incident.fault)


def is_all_there(needed: int = NEEDED) -> ComplaintMatcher[LedgerVerdict]:
    """Matches when everything is there once. Raises Unknown when too little was confirmed to say anything."""

    def complaints(read_back: LedgerVerdict) -> list[str]:
        verdict = read_back.judge(needed, needed)
        if verdict.kept:
            return []
        if verdict.kind != "broken":
            raise Unknown(str(verdict))
        missing = [f"acknowledged writes are missing: {len(read_back.lost)}"] if read_back.lost else []
        return [*missing, str(read_back)]

    return without_complaints("every acknowledged write there once, and nothing else", complaints)


def demand_all_there(world: World) -> None:
    """Raises Broken unless the website eventually shows every acknowledged write exactly once."""
    reason = "Something that was confirmed to a customer is missing, or there twice"
    traffic, within = world.incident.traffic, SHOWN_S
    if isinstance(traffic, Journeys):
        within = traffic.shown_s
        blind = [one.write.sentence for one in traffic.records.values() if not one.shows_doubles]
        world.remarks += [
            f'A second copy of what "{one}" writes would not be found: search by {{id}}.' for one in blind
        ]
    there = is_all_there(traffic.needed_writes)
    seen = world.eventually(lambda _: read(world.incident), there, within, reason, must_take_it=True)
    attach_text("What was read back", str(seen))
