"""Steps about resource quotas, and about the settings and secrets that pods use."""

from __future__ import annotations

from decimal import Decimal

from holdfast.base.expect import expect
from holdfast.checks.configuration import configuration, secrecy, uses
from holdfast.checks.inspections import assert_no_differences, inspect_system
from holdfast.checks.quota import capacity, quota
from holdfast.language.grammar import then, when
from holdfast.scenario.world import Context


@when("a pod that {pod_request:PodRequest} is started")
def pod_is_started(context: Context, pod_request: str) -> None:
    """Test the namespace's quota by trying to create a pod with these CPU and memory needs. The pod never runs."""
    context.world.things.put(quota.try_to_create_pod(context.world, pod_request))


@then("the refused pod does not exist")
def refused_pod_does_not_exist(context: Context) -> None:
    """The attempt to create a pod that must be rejected has left no pod in the cluster."""
    attempt = context.world.things.get(quota.AdmissionAttempt)
    expect(attempt, quota.has_left_nothing(), "A pod that should have been rejected exists in the cluster")


@then("the pod gets the default CPU and memory that the profile lists")
def pod_gets_default_resources(context: Context) -> None:
    """A pod that sets no resource requests or limits gets the defaults that the profile lists."""
    attempt = context.world.things.get(quota.AdmissionAttempt)
    matcher = quota.has_default_resources(context.suite.profile)
    expect(attempt, matcher, "A pod without resource settings did not get the default CPU and memory")


@then("at least {share:Percent} of every resource quota is left at the system's maximum size")
def resources_are_left(context: Context, share: Decimal) -> None:
    """At the system's maximum size, this share of each quota (CPU, memory and others) is still free."""
    need = inspect_system(context.world, capacity.ResourceNeed, capacity.compute_peak_need)
    expect(
        need, capacity.leaves_headroom(share), "The resource quota leaves too little room for the system's maximum size"
    )


@then("no password and no other secret can be read in the {place:Readable}")
def no_secret_can_be_read(context: Context, place: str) -> None:
    """Neither the system's own secrets nor the credentials that users have just sent appear in this place."""
    secrecy.assert_no_secret_exposed(context.world, place)


@then("every pod uses {what:Used}")
def every_pod_uses(context: Context, what: str) -> None:
    """Every running pod has the current settings, or gets its password from the expected source."""
    uses.assert_pods_use(context.world, what)


@then("the CPU, memory and storage limits are those that the profile lists")
def limits_match_profile(context: Context) -> None:
    """The namespace's ResourceQuotas and LimitRanges are enforced, and no value is higher or lower."""
    assert_no_differences(inspect_system(context.world, quota.ResourceQuota, quota.read_quota))


@then("no required setting or password is missing, too short or a placeholder")
def configuration_is_complete(context: Context) -> None:
    """Every key of a ConfigMap or Secret that the profile lists has a real value."""
    assert_no_differences(
        inspect_system(context.world, configuration.StoredConfiguration, configuration.read_configuration)
    )
