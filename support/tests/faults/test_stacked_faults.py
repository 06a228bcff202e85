"""Two faults of one scenario that change the same field."""

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults.sizes import ScaledDown
from support.tests.faults.test_releases import deployed, runner


def test_a_second_fault_is_not_mistaken_for_gitops_and_gitops_is_still_detected() -> None:
    cluster = deployed()
    faults = runner(cluster)
    faults.inject(ScaledDown("shop", "deployments", "till", [], 40, 1), within=0.1)
    faults.inject(ScaledDown("shop", "deployments", "till", [], 40), within=0.1, alongside=True)
    faults.require_faults_in_effect()
    cluster.objects["deployments", "shop", "till"]["spec"]["replicas"] = 2
    with pytest.raises(Refusal, match=r"another actor, .* reverted the fault in till"):
        faults.require_faults_in_effect()
