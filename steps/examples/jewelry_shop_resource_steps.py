"""Steps for the jewelry shop example: its quota, its autoscaler and the length of its signing key."""

from __future__ import annotations

from decimal import Decimal

from holdfast import Context, then
from holdfast_examples.jewelry_shop.binding import resource_values
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import authentication


@then("the system has the quota that the profile lists, which in the example is:")
def system_has_quota(context: Context) -> None:
    """The namespace enforces the limits in the table, and all others that the profile lists."""
    resource_values.assert_quota(context.world, context.table)


@then("the autoscaler has the settings that the profile lists, which in the example are:")
def autoscaler_has_settings(context: Context) -> None:
    """The HPA scales the application between these bounds, by these targets and no others."""
    resource_values.assert_autoscaler(context.world, context.table)


@then("the pod gets the profile's limits, in the example {cpu:Percent} of a CPU core and {memory:Count} MiB of memory")
def pod_has_default_limits(context: Context, cpu: Decimal, memory: int) -> None:
    """A pod that sets no resources gets these limits, and the default requests that the profile lists."""
    resource_values.assert_pod_defaults(context.world, cpu, memory)


@then("the key that protects sign-ins has at least {length:Count} characters")
def signing_key_is_long(context: Context, length: int) -> None:
    """The key that signs the shop's tokens is too long to guess."""
    authentication.assert_signing_key_length(shop_of(context.world), length)
