"""The API server in memory has no kubelet."""

from __future__ import annotations

from typing import NoReturn

import pytest

from holdfast.kube import Cluster, Unreachable


@pytest.fixture(autouse=True)
def no_kubelet(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make every exec fail as unreachable, because the fake API server has no kubelet."""

    def refuse(*_: object, **__: object) -> NoReturn:
        raise Unreachable(0, "no kubelet", "")

    monkeypatch.setattr(Cluster, "_streams", refuse)
