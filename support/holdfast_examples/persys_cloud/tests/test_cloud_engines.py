"""What an engine may answer when a container is stopped behind the platform's back."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from holdfast.base.errors import Unknown
from holdfast.kube.execution import ExecResult
from holdfast_examples.persys_cloud.binding.engines import Engines

ONE: Any = SimpleNamespace(server="agent-0", id="c1")
STARTED_AGAIN = '{"message":"container c1 is running or paused, refusing to clean up: container state improper"}500'


def answering(text: str) -> Engines:
    return Engines(Mock(**{"cluster.exec.return_value": ExecResult(text, "", 0)}), Mock())


@pytest.mark.parametrize("act", [Engines.stop, Engines.kill])
def test_a_container_that_the_platform_has_started_again_was_stopped_and_any_other_500_is_an_error(act: Any) -> None:
    act(answering(STARTED_AGAIN), ONE)
    with pytest.raises(Unknown, match=r"answers 500 to POST /containers/c1/stop: .*no space left"):
        act(answering('{"message":"no space left on device"}500'), ONE)


def test_that_answer_is_no_deletion() -> None:
    with pytest.raises(Unknown, match="answers 500 to DELETE"):
        answering(STARTED_AGAIN).delete(ONE)
