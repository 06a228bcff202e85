"""Checks the quota, the default pod size and the autoscaler against the numbers that a feature shows.

Each check first compares the cluster with the whole profile, and then with the feature. A team whose profile has
another value than the example is held only to its own value, and the report says so.
Uses holdfast's internal modules to read the quota and the autoscaler.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from decimal import Decimal, InvalidOperation
from typing import Any

from holdfast import Broken, Explanation, Unknown, World, expect
from holdfast.checks.autoscaler import autoscaler
from holdfast.checks.inspections import assert_no_differences
from holdfast.checks.quota import quota
from holdfast.facts.caveats import attach_caveat
from holdfast.kube.quantities import amount
from holdfast.profiles import Profile


@dataclass(frozen=True, slots=True)
class ProfileValue:
    """A value of the profile that a feature shows as a plain number."""

    read: Callable[[Profile], object]  # returns a Kubernetes quantity, or nothing if the profile has none
    in_example: int
    unit: str = "1"

    def in_profile(self, profile: Profile) -> Decimal | None:
        """Return the profile's value in the feature's unit, or None if it has none."""
        quantity = self.read(profile)
        return amount(quantity) / amount(self.unit) if quantity else None


# The keys of QUOTA and AUTOSCALER are the headings of the steps' tables.
QUOTA = {
    "pods": ProfileValue(lambda profile: profile.quota.get("pods"), 30),
    "CPU cores": ProfileValue(lambda profile: profile.quota.get("limits.cpu"), 20),
    "memory in GiB": ProfileValue(lambda profile: profile.quota.get("limits.memory"), 6, "1Gi"),
    "storage in GiB": ProfileValue(lambda profile: profile.quota.get("requests.storage"), 5, "1Gi"),
}
AUTOSCALER = {
    "minimum pods": ProfileValue(lambda profile: profile.autoscaler.min, 3),
    "maximum pods": ProfileValue(lambda profile: profile.autoscaler.max, 5),
    "target CPU in % of reserved": ProfileValue(lambda profile: profile.autoscaler.cpu_percent, 300),
    "target memory in MiB": ProfileValue(lambda profile: profile.autoscaler.memory_average, 280, "1Mi"),
}
_CPU, _MEMORY = "CPU in % of a core", "memory in MiB"
POD_DEFAULTS = {
    _CPU: ProfileValue(lambda profile: quota.expected_container_sizes(profile).default.get("cpu"), 20, "10m"),
    _MEMORY: ProfileValue(lambda profile: quota.expected_container_sizes(profile).default.get("memory"), 128, "1Mi"),
}


def assert_quota(world: World, table: Any) -> None:
    """Raise Broken unless the ResourceQuotas and LimitRanges match the profile and the step's table."""
    shown = _read_numbers(table, QUOTA)
    limits = quota.read_quota(world.installation)
    world.things.put(limits)
    assert_no_differences(limits)
    _assert_as_shown(world.installation.profile, QUOTA, shown, "The system's quota")


def assert_autoscaler(world: World, table: Any) -> None:
    """Raise Broken unless the HPA matches the profile and the step's table."""
    shown = _read_numbers(table, AUTOSCALER)
    rules = autoscaler.read_rules(world.installation)
    world.things.put(rules)  # a later step about metrics then checks that the HPA receives them too
    assert_no_differences(rules)
    _assert_as_shown(world.installation.profile, AUTOSCALER, shown, "The autoscaler")


def assert_pod_defaults(world: World, cpu_percent: Decimal, memory_mib: int) -> None:
    """Raise Broken unless the scenario's pod got the profile's default requests and limits, and the step's limits."""
    profile = world.installation.profile
    expect(
        world.things.get(quota.AdmissionAttempt),
        quota.has_default_resources(profile),
        "A pod without resource settings did not get the default CPU and memory",
    )
    shown = {_CPU: cpu_percent, _MEMORY: Decimal(memory_mib)}
    _assert_as_shown(profile, POD_DEFAULTS, shown, "The default limit of a pod")


def _read_numbers(table: Any, values: Mapping[str, ProfileValue]) -> dict[str, Decimal]:
    """Return the numbers of a one-row table by heading. Raise Unknown for any other table."""
    usage = f"the step needs a table with one row of plain numbers, and headings from this list: {', '.join(values)}"
    if table is None or len(table.rows) != 1 or set(table.headings) - set(values):
        raise Unknown(usage)
    try:
        return {heading: Decimal(table.rows[0][heading]) for heading in table.headings}
    except InvalidOperation as error:
        raise Unknown(usage) from error


def _assert_as_shown(
    profile: Profile, values: Mapping[str, ProfileValue], shown: Mapping[str, Decimal], subject: str
) -> None:
    """Raise Broken if the feature shows a wrong number. The caller has checked that the cluster matches the profile."""
    differences, replaced = [], []
    for name, number in shown.items():
        value = values[name]
        checked = value.in_profile(profile)
        if checked == number:
            continue
        if checked == value.in_example:
            differences.append(f"{name}: {value.in_example} instead of {number}")
        elif checked is None:
            replaced.append(f"{name}: not set, so {number} was not checked")
        else:
            replaced.append(f"{name}: {checked.normalize():f} instead of {number}")
    if replaced:
        attach_caveat(
            f"{subject} was checked against the profile, which differs from the step ({'; '.join(replaced)})."
        )
    if differences:
        raise Broken(Explanation(f"{subject} matches the profile, but not the scenario.", observations=differences))
