"""For every run of pytest: keeps the garbage collector away from the collected tests.

They are millions of objects that live to the end. Each full collection would go through them, and stop all threads of
whichever test it meets for most of a second.
"""

from __future__ import annotations

import gc
from collections.abc import Generator

import pytest


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.enable()
