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

from holdfast.checks.web.logs import LogFormat, LoggedRequest
from holdfast.checks.web.logs import LoggedDay as ExpectedLogs
from holdfast.checks.web.metrics import CountedTraffic as CounterReadings
from holdfast.checks.web.metrics import ExpectedRise
from holdfast.scenario.inspections.comparison import Compared as Comparison
from holdfast.scenario.inspections.refusals import Asked as RequestBatch
from holdfast.scenario.inspections.refusals import Reason as RejectionReason
from holdfast.scenario.inspections.refusals import RefusalAttempt as InvalidRequests
from holdfast.scenario.inspections.refusals import Tried as InvalidRequest
from holdfast.scenario.inspections.results import Agreement as Inspection
from holdfast.scenario.inspections.results import Answers as TimedResponses
from holdfast.scenario.inspections.results import Requests as HttpResponses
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
