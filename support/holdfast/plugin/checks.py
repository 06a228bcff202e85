"""Base classes that let holdfast's built-in `Then` steps check the results of a plugin's own steps.

Derive a record from one or more of these, and store it with `world.things.put(record)`:

    TimedResponses      its response times are judged
    HttpResponses       its request IDs are judged too
    Inspection          it reports how the platform differs from its profile
    Forbidden           "refused because ..."; `Installation.reasons` maps those words to a `RejectionReason`

A step parameter of the type `Thing` maps to a class whose `beside_stored(world)` returns a `Comparison`.
"""

from holdfast.scenario.inspections.comparison import Comparison
from holdfast.scenario.inspections.refusals import Forbidden, RejectionReason
from holdfast.scenario.inspections.results import HttpResponses, Inspection, TimedResponses

__all__ = ["Comparison", "Forbidden", "HttpResponses", "Inspection", "RejectionReason", "TimedResponses"]
