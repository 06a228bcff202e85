"""The API server in memory has no kubelet."""

from __future__ import annotations

from typing import NoReturn

import pytest

from holdfast.kube import Cluster, Unreachable


@pytest.fixture(autouse=True)
def no_kubelet(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object, **__: object) -> NoReturn:
        raise Unreachable(0, "no kubelet", "")

    monkeypatch.setattr(Cluster, "_streams", refuse)
