"""The cloud: who is let in, who is believed, and who is refused."""

from __future__ import annotations

from collections.abc import Callable

from holdfast import Context, Duration, World, then, when
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.persys_cloud.binding.access import certificates, decoys, github, signatures, turned_down
from holdfast_examples.persys_cloud.binding.cloud import cloud_of


@when("a caller sends {message:Message}", formerly="somebody sends {message:Message}")
def caller_sends(context: Context, message: Callable[[World], InvalidRequests]) -> None:
    """Signed with the shared key, and followed by a correct message for comparison."""
    context.world.things.put(message(context.world))


@when("a person signs in with GitHub")
def person_signs_in(context: Context) -> None:
    """From the gateway's link to the platform's token."""
    context.world.things.put(github.sign_in(cloud_of(context.world)))


@then("a correct request of the same kind is accepted", formerly="the correct request beside it is accepted")
def correct_request_is_accepted(context: Context) -> None:
    """So the refusal was for the mistake alone; a command is carried out once."""
    turned_down.demand_correct_accepted(context.world)


@then("each refusal is counted and logged with its reason within {limit:Duration}")
def refusals_are_noted(context: Context, limit: Duration) -> None:
    """By the part that has refused it."""
    turned_down.demand_noted(context.world, limit)


@then("the scheduler logs the order under the customer's real name")
def real_name_is_logged(context: Context) -> None:
    """That of the certificate."""
    certificates.demand_real_name(context.world)


@then("the false scheduler has received nothing")
def false_scheduler_has_nothing(context: Context) -> None:
    """Every gateway has called it, and none has sent a byte of a request."""
    decoys.demand_nothing_received(context.world)


@then("every command that this server gets has a valid signature")
def commands_are_signed(context: Context) -> None:
    """By the suite's own calculation, and the order is among them."""
    signatures.demand_valid(context.world)


@then("the person sees exactly the repositories that GitHub has")
def repositories_are_listed(context: Context) -> None:
    """With the platform's token."""
    github.demand_repositories(context.world)


@then("GitHub was asked once for each step")
def github_was_asked_once(context: Context) -> None:
    """One permission, one exchange, one look at the user."""
    github.demand_asked_once(context.world)


@then("no answer holds a secret of the platform or of GitHub")
def answers_hold_no_secret(context: Context) -> None:
    """In any spelling, in any answer of the scenario, and on the status pages."""
    github.demand_no_secret(context.world)
