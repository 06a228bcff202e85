"""Controls of the steps about a page, health and ready pods."""

from __future__ import annotations

from holdfast.checks.web.opened_page import OpenedPage
from holdfast.observer.agent.journeys.performer import PageSnapshot
from support.tests.controls.control import Control, fake, looked_at, thing


def _page(status: int = 200, text: str = "Welcome", seconds: float = 0.1) -> OpenedPage:
    return OpenedPage('The page "/"', PageSnapshot(status, f"status {status}: {text}", text, seconds))


def _ready_pods(well: int, broken: int) -> Control:
    pods = [fake(name=f"shop-{number}") for number in range(max(well, broken))]
    return looked_at("installation.parts.ready_pods", pods[:well], pods[:broken])


CONTROLS: dict[str, Control] = {
    "loading of a page": thing(_page(), _page(status=500)),
    "loading time of a page": thing(_page(seconds=2.9), _page(seconds=3.1)),
    "status of a page": thing(_page(), _page(status=204)),
    "text of a page": thing(_page(), _page(text="Sorry")),
    "unwanted text of a page": thing(_page(), _page(text="Sorry")),
    "health of one part": looked_at("installation.database.problems", [], ["db-1 is not ready"]),
    "number of ready pods": _ready_pods(well=2, broken=3),
    "number of ready pods in time": _ready_pods(well=2, broken=1),
    "minimum of ready pods": _ready_pods(well=3, broken=1),
    "minimum of ready pods in time": _ready_pods(well=2, broken=1),
}
