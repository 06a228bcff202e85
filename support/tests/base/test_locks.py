"""One holder at a time, and what a lock leaves."""

from __future__ import annotations

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from holdfast.base.locks import alone


def test_never_two_at_once_although_each_takes_its_file_away(tmp_path: Path) -> None:
    inside, most = 0, 0

    def work(_: int) -> None:
        nonlocal inside, most
        with alone(tmp_path / "lock"):
            inside += 1
            most = max(most, inside)
            os.sched_yield()
            inside -= 1

    with ThreadPoolExecutor(8) as pool:  # more than there are processors
        list(pool.map(work, range(200)))
    assert most == 1
    assert not list(tmp_path.iterdir())


def test_a_file_that_somebody_else_has_made_meanwhile_is_not_taken_away(tmp_path: Path) -> None:
    path = tmp_path / "lock"
    with alone(path):
        path.unlink()  # as `down` does
        path.write_text("of somebody else")
    assert path.read_text() == "of somebody else"
