"""Steps for the Persys Cloud example: authentication with certificates, signatures and GitHub."""

from __future__ import annotations

from collections.abc import Callable

from holdfast import Context, Duration, World, then, when
from holdfast_examples.common.binding.inspections import assert_no_differences
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.persys_cloud.binding.access import certificates, decoys, github, rejected_requests, signatures
from holdfast_examples.persys_cloud.binding.cloud import cloud_of


@when("a caller sends {message:Message}")
def caller_sends(context: Context, message: Callable[[World], InvalidRequests]) -> None:
    """Send a message that an agent or a scheduler must reject, and then a valid one for comparison."""
    context.world.things.put(message(context.world))


@when("a person signs in with GitHub")
def person_signs_in(context: Context) -> None:
    """Follow the GitHub OAuth flow, from the gateway's sign-in link until the platform issues a token."""
    context.world.things.put(github.sign_in(cloud_of(context.world)))


@when("a client checks the certificate of every gateway and scheduler")
def client_checks_certificates(context: Context) -> None:
    """Connect to each pod three times, expecting the gateway's name, the scheduler's name and an unknown one."""
    context.world.things.put(certificates.check_server_certificates(context.world))


@then("each certificate is valid for its owner's name, and for no other name")
def certificates_have_own_names(context: Context) -> None:
    """Each pod's certificate was accepted for its own host name, and rejected for the two others."""
    assert_no_differences(context.world.things.get(certificates.CertificateChecks))


@then("a correct request of the same kind is accepted")
def correct_request_is_accepted(context: Context) -> None:
    """The valid request is accepted and executed once, which shows that only the mistake caused the rejection."""
    rejected_requests.assert_valid_request_accepted(context.world)


@then("each refusal is counted and logged with its reason within {limit:Duration}")
def refusals_are_noted(context: Context, limit: Duration) -> None:
    """The component that rejected each request has counted it, and logged the reason."""
    rejected_requests.assert_rejections_recorded(context.world, limit)


@then("the scheduler logs the order under the customer's real name")
def real_name_is_logged(context: Context) -> None:
    """The scheduler logs the order under the name in the customer's client certificate."""
    certificates.assert_real_name_logged(context.world)


@then("the false scheduler has received nothing")
def false_scheduler_has_nothing(context: Context) -> None:
    """Every gateway has connected to the fake scheduler, but none has sent it any part of a request."""
    decoys.assert_nothing_received(context.world)


@then("every command that this server gets has a valid signature")
def commands_are_signed(context: Context) -> None:
    """Every command to this server, including the order, has the signature that holdfast computes for it."""
    signatures.assert_commands_signed(context.world)


@then("the person sees exactly the repositories that GitHub has")
def repositories_are_listed(context: Context) -> None:
    """A request with the platform's token lists exactly the user's GitHub repositories."""
    github.assert_repositories_match(context.world)


@then("GitHub was called once for each step of the sign-in")
def github_was_asked_once(context: Context) -> None:
    """GitHub received one authorisation request, one token exchange and one user lookup."""
    github.assert_github_called_once(context.world)


@then("no answer contains a secret of the platform or of GitHub")
def answers_hold_no_secret(context: Context) -> None:
    """No secret appears, in any encoding, in the scenario's responses or on the status pages."""
    github.assert_no_secret_in_responses(context.world)


@then("each refusal is logged within {limit:Duration}")
def refusals_are_logged(context: Context, limit: Duration) -> None:
    """The component that rejected the requests has logged a failed authentication for each, in any format."""
    rejected_requests.assert_rejections_logged(context.world, limit)
