"""How the engine client handles errors when it stops a container that the platform is restarting."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from holdfast.base.errors import Unknown
from holdfast.kube.execution import ExecResult
from holdfast_examples.persys_cloud.binding.engines import Engines

CONTAINER: Any = SimpleNamespace(server="agent-0", id="c1")
STARTED_AGAIN = '{"message":"container c1 is running or paused, refusing to clean up: container state improper"}500'


def engines_returning(text: str) -> Engines:
    return Engines(Mock(**{"platform.exec.return_value": ExecResult(text, "", 0)}), Mock())


@pytest.mark.parametrize("act", [Engines.stop, Engines.kill])
def test_stopping_ignores_only_the_500_for_an_already_restarted_container(act: Any) -> None:
    act(engines_returning(STARTED_AGAIN), CONTAINER)
    with pytest.raises(Unknown, match=r"returned 500 for POST /containers/c1/stop: .*no space left"):
        act(engines_returning('{"message":"no space left on device"}500'), CONTAINER)


def test_deleting_does_not_ignore_the_500_for_an_already_restarted_container() -> None:
    with pytest.raises(Unknown, match="returned 500 for DELETE"):
        engines_returning(STARTED_AGAIN).delete(CONTAINER)


@pytest.mark.parametrize(("engine", "end"), [("Podman Engine", "stream=false"), ("Engine", "until=1700000000.500")])
def test_each_kind_of_engine_is_told_not_to_wait_for_events(engine: str, end: str) -> None:
    system = Mock(**{"platform.is_kubernetes": False, "platform.timestamp.return_value": 1_700_000_000.5})
    system.parts.pods.return_value = [SimpleNamespace(name="agent-0", leaving=False)]
    system.platform.exec.side_effect = [ExecResult(f'{{"Name": "{engine}"}}200', "", 0), ExecResult("200", "", 0)]
    assert Engines(system, Mock()).events(0) == []
    assert system.platform.exec.call_args.args[2][-1].endswith(f"&{end}")
