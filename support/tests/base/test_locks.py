"""File locks are exclusive, and each holder deletes only its own lock file."""

from __future__ import annotations

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from holdfast.base.locks import exclusive_lock


def test_the_lock_is_exclusive_although_each_holder_deletes_the_file(tmp_path: Path) -> None:
    inside, most = 0, 0

    def work(_: int) -> None:
        nonlocal inside, most
        with exclusive_lock(tmp_path / "lock"):
            inside += 1
            most = max(most, inside)
            os.sched_yield()
            inside -= 1

    with ThreadPoolExecutor(8) as pool:  # more than there are processors
        list(pool.map(work, range(200)))
    assert most == 1
    assert not list(tmp_path.iterdir())


def test_a_lock_file_that_another_process_recreated_is_not_deleted(tmp_path: Path) -> None:
    path = tmp_path / "lock"
    with exclusive_lock(path):
        path.unlink()  # as `down` does
        path.write_text("of somebody else")
    assert path.read_text() == "of somebody else"
