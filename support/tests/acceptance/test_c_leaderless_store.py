"""features/database on a plugin's store without a leader: etcd as a log with three writers and redeliveries."""

from pathlib import Path

import pytest
import yaml

from support.tests.acceptance.conftest import HOLDFAST
from support.tests.acceptance.test_c_store_plugin import _delivered  # noqa: F401 (a fixture)

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_delivered")]
TOYS = Path(__file__).parents[1] / "stores" / "toys"


@pytest.mark.parametrize(
    ("settings", "code", "words"),
    [({}, 0, "1 scenario passed, 0 failed"), ({"reversed": True}, 1, "confirmed writes are out of order")],
)
def test_the_stores_own_checkers_decide_the_verdict(run, tmp_path, settings, code, words):
    entry = {"statefulset": "etcd", "replicas": 3, "service": "etcd", "recovered_by": "etcd itself", **settings}
    profile = {"promises": ["database"], "cluster": {"namespace": "registries"}, "peers": {"log": entry}}
    (file := tmp_path / "log.yaml").write_text(
        yaml.safe_dump(profile | {"observer": {"image": "localhost/holdfast/observer:1"}})
    )
    env = {"HOLDFAST_PLATFORM": "existing", "HOLDFAST_PROFILE": str(file), "PYTHONPATH": str(TOYS)}
    names = ("--name", "multi-primary database crashes", "--name", "the primary database hangs")
    ran = run(HOLDFAST, "test", *names, env=env)
    assert ran.code == code, ran.problem
    assert words in ran.text
    assert "it has no primary" in ran.text
