"""Which member bootstraps the Galera cluster. Choosing the wrong one would discard acknowledged writes."""

from __future__ import annotations

import runpy
from types import SimpleNamespace

import pytest

from holdfast_lab.systems import SETUPS

State = int | str


class StillWaiting(Exception):
    pass


def _turn(me: str, seqno: int, others: dict[str, State]) -> tuple[list[str] | None, set[str]]:
    """Whom it joins, or None if it still waits after a minute; and whom it has shut down."""
    await_turn = runpy.run_path(str(SETUPS / "galera" / "manifests" / "member.py"))["await_turn"]
    clock, stopped = [0.0], set[str]()

    def sleep(_: float) -> None:
        clock[0] += 6
        if clock[0] > 60:
            raise StillWaiting

    await_turn.__globals__.update(
        state_of=others.get,
        sql=lambda host, _: stopped.add(host),
        time=SimpleNamespace(monotonic=lambda: clock[0], sleep=sleep),
    )
    try:
        return await_turn(me, seqno, list(others)), stopped
    except StillWaiting:
        return None, stopped


@pytest.mark.parametrize(
    ("positions", "founder"), [((4, 6, 5), "b"), ((4, 6, 6), "b"), ((-1, -1, -1), "a"), ((-1, -1, 0), "c")]
)
def test_only_the_most_advanced_member_bootstraps(positions: tuple[int, ...], founder: str) -> None:
    members: dict[str, State] = dict(zip("abc", positions, strict=True))
    others = {me: {name: state for name, state in members.items() if name != me} for me in members}
    assert [me for me, seqno in zip("abc", positions, strict=True) if _turn(me, seqno, others[me])[0] == []] == [
        founder
    ]


@pytest.mark.parametrize(
    ("b", "c", "joins", "stopped"),
    [
        pytest.param(1, "", None, set(), id="a silent member may be ahead"),
        pytest.param("Primary", "", ["b"], set(), id="a primary component is joined"),
        pytest.param("non-Primary", 1, None, {"b"}, id="a survivor without quorum must tell its position"),
        pytest.param("non-Primary", "", None, set(), id="but not while another one is silent"),
    ],
)
def test_no_member_bootstraps_until_all_have_reported_their_position(
    b: State, c: State, joins: list[str] | None, stopped: set[str]
) -> None:
    assert _turn("a", 9, {"b": b, "c": c}) == (joins, stopped)
