"""Controls of what customers got: interruptions, refusals, speed, and sales that are found again."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from holdfast.checks.web.certificates import Certificates, Handshake
from holdfast.checks.web.ingress_nodes import PageResponses
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.observer.clients.http import HttpResponse
from holdfast.profiles.website import Web
from holdfast.scenario.judging.judgement import ExplainedVerdict
from holdfast.verdicts.history import ReadBack
from holdfast.verdicts.verdict import Verdict
from holdfast_examples.jewelry_shop.binding.customers import ITEM_READS, SALES
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import LEDGER, LOST, SERVED
from support.tests.checks.test_endurance import memory
from support.tests.controls.control import THING, Control, thing
from support.tests.controls.customers import FAULT, attempts, customers, failover
from support.tests.fakes.certificates import issue

# ---------------------------------------------------------------- interruptions

_KEPT, _BROKEN = ExplainedVerdict(Verdict("kept", "away for 2 s")), ExplainedVerdict(Verdict("broken", "away for 44 s"))


def interrupted() -> Control:
    """A control of the time for which nobody was served."""
    return Control("incident.judge", lambda: _KEPT, lambda: _BROKEN)


# ---------------------------------------------------------------- customers who were turned away


def looks(away: float = 0.0) -> Any:
    """Return read traffic that failed for `away` seconds."""
    return customers(attempts(ITEM_READS, away, lasts=400.0))  # seconds: more than 3000 of them after the fault


# ---------------------------------------------------------------- sales that are found again

_ALL, _ONE_LACKS = ReadBack([LEDGER, LEDGER, LEDGER]), ReadBack([LEDGER, LEDGER, LOST])
_READ: dict[str, Any] = {
    "common/ledger.read_everywhere": _ALL,
    "common/ledger.compare_with_listed_rows": ReadBack([LEDGER]),
    "installation.find_corruption": (),
    "customers._list_sales_from_api": [],
}


def sales(where: str, well: Any, broken: Any, *things: Any) -> Control:
    """A control of the sales in every database and in the shop's own list."""
    beside = {name: value for name, value in _READ.items() if name != where}
    return Control(where, lambda: well, lambda: broken, things, beside)


# ---------------------------------------------------------------- any website


def visited(status: int = 200, seconds: float = 0.1) -> PageResponses:
    """Return one request for the home page through an ingress node, with this status and latency."""
    page = HttpResponse("GET", "/", status, "<h1>Notes</h1>", seconds=seconds)
    return PageResponses(Web(url="http://notes.example.org", contains="Notes"), {"one": page}, list)


def certified(days: int, distrust: str = "") -> Certificates:
    """Return a certificate that expires in `days` days. `distrust` is its verification error, if any."""
    shown = Handshake("one", [issue("notes", names=["notes.example.org"], days=days).certificate], distrust)
    return Certificates([shown], datetime.now(UTC))


CONTROLS: dict[str, Control] = {
    "memory of each part": thing(memory(60, 63), memory(60, 90)),
    "page through every entrance": thing(visited(), visited(status=503)),
    "trust in a website": thing(certified(90), certified(90, "self-signed certificate")),
    "end of a certificate": thing(certified(15), certified(13)),
    "speed of every entrance": thing(visited(), visited(seconds=2.5)),
    "interruption of a website": interrupted(),
    "longest time without a page": thing(SERVED, replace(SERVED, gap=1.2)),
    "confirmed things": Control("read_back.read", lambda: LEDGER, lambda: LOST),
    "interruption": interrupted(),
    "interruption of the cache": interrupted(),
    "interruption of the database": interrupted(),
    "writes in every database": sales("common/ledger.read_everywhere", _ALL, _ONE_LACKS),
    "customers turned away": thing(SERVED, replace(SERVED, failed=1, errors=["1 x no answer"])),
    "help of another instance": thing(SERVED, replace(SERVED, masked_problems=["django-9 was in service too early"])),
    "customers during a failure": Control(
        THING, lambda: failover(attempts(SALES)), lambda: failover(attempts(SALES, 0.1))
    ),
    "customers of a lost instance": Control(THING, looks, lambda: looks(0.1), (SampleStart(FAULT),)),
    "share of customers turned away": thing(replace(SERVED, failed=30), replace(SERVED, failed=31)),
    "speed of the answers": thing(SERVED, replace(SERVED, p95=2.5)),
    "longest time without an answer": thing(SERVED, replace(SERVED, gap=1.2)),
    "sales in every database": sales("common/ledger.read_everywhere", _ALL, _ONE_LACKS),
    "shop's own list of sales": sales("common/ledger.compare_with_listed_rows", ReadBack([LEDGER]), ReadBack([LOST])),
    "sales after the loss of power": sales("common/ledger.read_everywhere", _ALL, _ONE_LACKS, failover([])),
    "state of the stored data": sales("installation.find_corruption", (), ["an index is not sound"]),
}
