"""The records that a system's own `When` steps leave for the shared `Then` steps to judge.

Store one with `world.things.put(record)`:

    InvalidRequests     "it is refused because ...", "nothing stored has changed". It holds each `InvalidRequest`,
                        and `Installation.reasons` maps the step's words to a `RejectionReason`.
    RequestBatch        the steps about rejections, response times and request IDs
    ExpectedLogs        "every request can be followed through the logs", with a `LogFormat` and each `LoggedRequest`
    CounterReadings     "all of this is counted exactly once", with an `ExpectedRise` for each counter

For a record of your own, derive from `TimedResponses` to have its response times judged, from `HttpResponses` to have
its request IDs judged too, or from `Inspection` to report how the platform differs from its profile.

The meaning of a word of the type `Thing` is a class whose `beside_stored(world)` returns a `Comparison`.
`Installation.versions` returns `Versions`.
"""

from holdfast.checks.web.logs import ExpectedLogs, LogFormat, LoggedRequest
from holdfast.checks.web.metrics import CounterReadings, ExpectedRise
from holdfast.scenario.inspections.comparison import Comparison
from holdfast.scenario.inspections.refusals import InvalidRequest, InvalidRequests, RejectionReason, RequestBatch
from holdfast.scenario.inspections.results import HttpResponses, Inspection, TimedResponses
from holdfast.scenario.platform.installation import Versions

__all__ = [
    "Comparison",
    "CounterReadings",
    "ExpectedLogs",
    "ExpectedRise",
    "HttpResponses",
    "Inspection",
    "InvalidRequest",
    "InvalidRequests",
    "LogFormat",
    "LoggedRequest",
    "RejectionReason",
    "RequestBatch",
    "TimedResponses",
    "Versions",
]
