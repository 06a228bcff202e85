"""The observer's CPU weight on the embedded cluster."""

from unittest.mock import MagicMock

import pytest

from holdfast_lab.embedded.observer_priority import raise_weight


@pytest.mark.parametrize(
    ("hierarchy", "name", "before", "after"), [("cpu", "cpu.shares", "122", "512"), ("", "cpu.weight", "5", "20")]
)
def test_only_the_observer_gets_more_weight(tmp_path, hierarchy, name, before, after):
    pods = tmp_path / hierarchy / "holdfast/libpod-1/kubepods/burstable"
    for uid in ("observer", "website"):
        (pods / f"pod{uid}").mkdir(parents=True)
        (pods / f"pod{uid}" / name).write_text(before)
    cluster = MagicMock()
    cluster.list.return_value = [{"metadata": {"uid": "observer"}}]
    raise_weight(cluster, tmp_path)
    assert (pods / "podobserver" / name).read_text() == after
    assert (pods / "podwebsite" / name).read_text() == before
