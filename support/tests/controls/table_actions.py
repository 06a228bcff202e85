"""Controls of what a profile calls an action, and of a website that outlives the crash of a store."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from holdfast.checks.served import PodChanges
from holdfast.checks.web.jobs.interruption import WorkerInterruption
from holdfast.checks.web.jobs.watch import BackgroundJob, JobTracker
from holdfast.checks.web.sessions import SignedOut
from holdfast.journeys.customer import Customer
from holdfast.journeys.step_text import parse_actions
from holdfast.observer.agent.journeys.performer import ActionResult
from holdfast.profiles import Profile
from holdfast.scenario.platform.authority import WebsiteTrust
from support.tests.controls.control import Control, fake, looked_at, thing

_SITE = {"url": "http://shop.example.org", "actions": {"reads the small print": {"get": "/terms"}}}
PROFILE = Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "x"}, "web": {"shop": _SITE}})


def answered(**result_fields: Any) -> Any:
    """Return a customer and an action, for which the observer reports an `ActionResult` with the given fields."""
    observer = fake(ask=lambda *_: asdict(ActionResult({}, {}, {}, **result_fields)))
    system = fake(profile=PROFILE, website=fake(base=_SITE["url"]), observer=observer)
    system.trust = WebsiteTrust(system)
    return Customer(system, PROFILE.site.actions), parse_actions(PROFILE, "reads the small print")[1]


_ACTION = Control(
    "customers._resolve_customer_and_actions",
    lambda: answered(status=200),
    lambda: answered(status=404, step=0, expected="a status from 200 to 299", came="status 404"),
)

_DONE, _LOST = BackgroundJob({"values": {}}, 0.0, undone=3.0, done=4.0), BackgroundJob({"values": {}}, 0.0, undone=70.0)
_WATCHED = {"verdict._watch_to_the_end": None}

CONTROLS: dict[str, Control] = {
    "result of a job": thing(
        *(JobTracker(fake(), fake(rule_out_pagination=list), fake(), {1: job}) for job in (_DONE, _LOST)),
        WorkerInterruption(interrupted_jobs=[_DONE]),
        **_WATCHED,
    ),
    "session of a customer": looked_at(
        "web/sessions.count_ended_sessions", SignedOut(0, 10, ""), SignedOut(1, 10, "status 401")
    ),
    "answer to an action": _ACTION,
    "answer to an action in time": _ACTION,
    "restarts of a website": looked_at("served.find_restarted_pods", PodChanges(2, []), PodChanges(2, ["shop-0"])),
}
