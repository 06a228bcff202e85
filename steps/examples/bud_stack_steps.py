"""Steps for the bud-stack example, which serves AI models: accounts, sessions, deployments, inference and usage.

Uses holdfast's internal modules to count failed requests, as the shared step does.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from decimal import Decimal

from hamcrest import less_than_or_equal_to

from holdfast import Context, Duration, expect, given, then, when
from holdfast.checks import failed_requests
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.bud_stack.binding import checks, customers, health, sidecars
from holdfast_examples.bud_stack.binding.accounts import passwords, rate_limits, secrecy, sessions, signing_up
from holdfast_examples.bud_stack.binding.checks import has_no_problems
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.questions import inference_requests, usage
from holdfast_examples.bud_stack.binding.reasons import NO_SESSION, UNAVAILABLE
from holdfast_examples.bud_stack.binding.records import WorkflowState
from holdfast_examples.bud_stack.binding.work import (
    cloud_deployments,
    disruptions,
    messages,
    mistakes,
    orders,
    progress,
    suggestions,
    verification,
)
from holdfast_examples.bud_stack.binding.work.operating import PlatformAction
from holdfast_examples.common.binding import rejections, shared_faults
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.inspections import assert_no_differences
from holdfast_examples.common.binding.rejections import is_rejected_because


@given("a customer has an account")
def customer_has_account(context: Context) -> None:
    """Sign up a new user, whom later steps call "the customer"."""
    signing_up.sign_up(platform_of(context.world))


@given("the customer keeps asking the model questions")
def customer_keeps_asking(context: Context) -> None:
    """Send a few inference requests per second in the background, while later steps poll a workflow's progress."""
    inference_requests.send_while_polling(platform_of(context.world))


@when("a visitor {does:OfVisitor}")
@when("the customer {does:OfCustomer}")
@when("a stranger {does:OfStranger}")
@when("the operator {does:OfOperator}")
def person_acts(context: Context, does: PlatformAction) -> None:
    """Perform the named user action and keep its result. Later steps check the workflow that it may start."""
    does(platform_of(context.world))


@then("the same request is accepted {proviso:Proviso}")
def it_is_accepted(context: Context, proviso: str) -> None:
    """The rejected request succeeds once it is corrected, so a platform that rejects everything cannot pass."""
    checks.assert_accepted(context.world, proviso)


@then("the old key is refused everywhere within {limit:Duration} because {reason:Reason}")
@then("a question to the model is refused everywhere within {limit:Duration} because {reason:Reason}")
@then("the old session is refused everywhere within {limit:Duration} because {reason:Reason}")
def it_is_refused_soon(context: Context, limit: Duration, reason: str) -> None:
    """Every pod soon rejects the key, session or request that was valid until a moment ago."""
    checks.assert_rejected_soon(context.world, limit, context.world.installation.reason(reason))


@then("the customer's other session and a new log-in still work")
def other_sessions_work(context: Context) -> None:
    """Every pod shows the account page in a session that was open before the log-out, and in a new one."""
    checks.assert_accepted(context.world, checks.OTHER_SESSION)


@then("the new log-in does not bring the old session back")
def old_session_stays_ended(context: Context) -> None:
    """Every pod still rejects the ended session, at the latest 1 second after it has ended."""
    checks.assert_rejected_soon(context.world, 1.0, context.world.installation.reason(NO_SESSION.text))


@then("a log-in with the old password is refused because {reason:Reason}")
@then("the usage page is refused because {reason:Reason}")
def named_request_is_refused(context: Context, reason: str) -> None:
    """The request that the preceding When step ended with was rejected, for this reason."""
    rejections.assert_rejected_because(context.world, reason)


@then("no question to the model fails")
def no_requests_fail(context: Context) -> None:  # traffic_plan.STEPS finds the step's role by this name
    """Every question since the first fault got the expected response."""
    failed_requests.assert_no_failures(context.world)


@then("every attempt gets the same answer")
def everybody_gets_the_same(context: Context) -> None:
    """All responses have the same status, error code and message, so they do not reveal what was wrong."""
    responses = context.world.things.latest(HttpResponses)
    expect(
        responses, checks.are_alike(), "The error response reveals whether an account exists, or what else was wrong"
    )


@then("exactly one of these requests succeeds")
def exactly_one_succeeds(context: Context) -> None:
    """One of the concurrent requests succeeds, and all others get an error that gives the reason."""
    expect(
        context.world.things.get(checks.Race),
        checks.has_one_winner(),
        "Either none or several of the concurrent requests succeeded",
    )


@then("the customer can log in within {limit:Duration}")
def customer_can_log_in(context: Context, limit: Duration) -> None:
    """The login succeeds, and shows an ordinary customer's profile as it was entered, with a first project."""
    signing_up.assert_can_log_in(context.world, limit)


@then("only the customer gets a mail")
def only_customer_gets_mail(context: Context) -> None:
    """The customer receives one email with a reset code, and no other address receives any."""
    problems = passwords.check_reset_emails(
        platform_of(context.world), context.world.things.get(passwords.ResetRequesters)
    )
    expect(
        problems,
        has_no_problems("one password reset email, sent to the customer only"),
        "The password reset email was not sent exactly once, to the customer only",
    )


@then("access token and session expire at the times that the profile lists, plus or minus {slack:Duration}")
def sessions_end_in_time(context: Context, slack: Duration) -> None:
    """Login tokens work until `slack` before expiry and fail `slack` after it. "Remember me" sessions stay valid."""
    problems = sessions.check_lifetimes(
        platform_of(context.world), context.world.things.get(sessions.SessionPair), slack
    )
    expect(
        problems,
        has_no_problems("tokens that expire at their configured and announced times"),
        "A login session expires too early or too late",
    )


@then("the last attempt is refused, and the answer gives the waiting time")
def last_attempt_is_refused(context: Context) -> None:
    """The rate limiter allows the agreed number of attempts, then rejects the next and says when to retry."""
    expect(
        context.world.things.get(rate_limits.RequestBurst),
        rate_limits.is_rate_limited(),
        "Repeated requests from one client were not rate-limited at the configured limit",
    )


@then("no secret can be read in messages, stored data or later answers")
def no_secret_is_kept(context: Context) -> None:
    """No secret appears there in any encoding. A harmless marker must be found, to prove that the search works."""
    search_result = secrecy.search(platform_of(context.world), context.world.things.get(secrecy.UsedSecrets))
    expect(search_result, secrecy.has_no_leaks(), "A secret is exposed in messages, stored data or responses")


@then("every valid question is answered by the right model")
def questions_are_answered(context: Context) -> None:
    """Each valid inference request was served by the AI model it addressed. Unused models get a test request first."""
    questions = inference_requests.collect_valid_inferences(platform_of(context.world))
    expect(
        questions,
        inference_requests.have_right_completions(),
        "An inference request got no correct response from the AI model that it addressed",
    )


@then("the usage shows every question exactly once within {limit:Duration}")
def usage_is_complete(context: Context, limit: Duration) -> None:
    """Each inference request has exactly one correct usage record. After a fault, `limit` counts from its end."""
    usage.assert_recorded(context.world, limit)


@then("the usage totals are the sums of the single records")
def totals_are_right(context: Context) -> None:
    """The totals for request count, success rate and length match the individual usage records."""
    problems = usage.check_totals(platform_of(context.world))
    expect(
        problems,
        has_no_problems("usage totals that equal the sums of the usage records"),
        "A total in the customer's usage statistics is wrong",
    )


@then("the model for more users has more pods, and answers at least {share:Percent} more questions")
def more_users_get_more(context: Context, share: Decimal) -> None:
    """Load each model to its capacity in turn. The larger deployment must have this much more throughput."""
    expect(
        inference_requests.measure_throughput(platform_of(context.world)),
        inference_requests.grows_by(share),
        "The model that was sized for more users does not have enough extra capacity",
    )


@then("ended sessions, revoked keys and unknown keys were never accepted")
def invalid_credentials_stay_rejected(context: Context) -> None:
    """The invalid credentials were tried every second since the fault began, and never accepted."""
    attempts = customers.invalid_credential_attempts(context.world.traffic, context.world.incident.fault_started_at)
    expect(attempts, customers.were_all_rejected(), "An ended session or an invalid key was accepted")


@then("every customer who was not served was told within {limit:Duration} that the database is down")
def unserved_were_told(context: Context, limit: Duration) -> None:
    """Each failed request got a timely error saying that the database is down, or that the outcome is unknown."""
    require_capabilities(context.world.installation.profile, "refusal_codes")
    refused = shared_faults.unconfirmed_writes(context.world)
    expect(
        refused,
        customers.got_clear_database_errors(limit),
        "Requests that failed during the database outage did not get a clear error in time",
    )


@when("the operator stores a value through one sidecar, and checks every sidecar")
def operator_checks_sidecars(context: Context) -> None:
    """Store a test value through one Dapr sidecar, and query all of them for it, their health and their metadata."""
    context.world.things.put(sidecars.inspect_sidecars(context.world))


@then("the sidecars are healthy, share the value, and have the components and topics that the profile lists")
def sidecars_work(context: Context) -> None:
    """Each Dapr sidecar is healthy and can read the test value. Components and topics are those of `own.dapr`."""
    assert_no_differences(context.world.things.get(sidecars.Sidecars))


@when("the operator runs the health check of the platform")
def operator_checks_health(context: Context) -> None:
    """Run a real operation on each component, and keep the report."""
    context.world.things.put(health.check_health(context.world))


@when("the operator checks the connections to the services, the database and the cache")
def operator_checks_connections(context: Context) -> None:
    """Log in, read the usage, open the other services' health pages, and use both stores. Keep the report."""
    context.world.things.put(health.check_connections(context.world))


@then("the health check shows within {limit:Duration} that every part works")
def health_is_good(context: Context, limit: Duration) -> None:
    """The health check reports every component that it has checked as healthy."""
    report = context.world.things.get(health.HealthReport)
    expect(
        report, health.finds_all_working(limit), "The health check did not report every component as healthy in time"
    )


@then("the health check names the {one:Part} and the {other:Part}, and nothing else")
def health_names_both(context: Context, one: str, other: str) -> None:
    """The health check reports exactly these two components as failing, whatever their own status pages say."""
    report = context.world.things.get(health.HealthReport)
    expect(
        report,
        health.reports_exactly([one, other]),
        "The health check does not list exactly the two failing components",
    )


@given("the operator has added {order:Order}")
@given("the operator has deployed {order:Order}")
def operator_has_ordered(context: Context, order: orders.FormFiller) -> None:
    """Add a cluster or deploy a model, and wait until that is done. The customer gets an API key for a model."""
    system = platform_of(context.world)
    orders.submit_and_wait(system, order(system))


@given("the operator has filled in the form for {order:Order}")
def operator_has_filled_in(context: Context, order: orders.FormFiller) -> None:
    """Fill in the platform's wizard for adding this cluster or model, without submitting it."""
    system = platform_of(context.world)
    system.current_workflows = order(system)


@given("another customer has another model on another cluster")
def another_customer_has_model(context: Context) -> None:
    """Deploy a second customer's model on a second cluster. Its responses differ from the first model's."""
    orders.deploy_for_other_customer(platform_of(context.world))


@given("there are a small, cheap cluster and a large, expensive cluster")
def there_are_two_clusters(context: Context) -> None:
    """Register two empty, available clusters of different size and price."""
    suggestions.add_two_clusters(platform_of(context.world))


@given("no service is starting or stopping")
def services_are_at_rest(context: Context) -> None:
    """Wait until all services are stable, so that a fault can be injected at the exact moment required."""
    disruptions.prepare_fault(context.world)


@when("the workflow reaches {reached:Milestone}")
def work_has_come_far(context: Context, reached: Callable[[WorkflowState], bool]) -> None:
    """Poll the workflow's progress until it reaches this milestone."""
    progress.await_milestone(context.world, reached)


@when("the application gets {deliver:Messages}")
def application_gets_messages(context: Context, deliver: PlatformAction) -> None:
    """Send the application these test messages about the current workflow, by the same route as real ones."""
    deliver(platform_of(context.world))


@when("the operator asks which clusters are suitable for {wish:Wish}")
def operator_asks_for_clusters(context: Context, wish: suggestions.Requirements) -> None:
    """Request the cluster recommendations that an operator sees before choosing a cluster."""
    context.world.things.put(suggestions.request_suggestions(platform_of(context.world), wish))


@then("every workflow is completed within {limit:Duration}")
@then("the workflow is completed within {limit:Duration}")
def work_is_completed(context: Context, limit: Duration) -> None:
    """The platform reports the workflow as completed in time, counted from when it was submitted."""
    progress.assert_completed(context.world, limit)


@then("the operator is told within {limit:Duration} that {cause:Cause}")
def operator_is_told(context: Context, limit: Duration, cause: progress.ExpectedFailure) -> None:
    """The workflow fails and stops. Its failing step shows this cause within `limit` after that step started."""
    progress.assert_failed(context.world, limit, cause)


@then("a step of the workflow is shown as failed within {limit:Duration}, with a message")
def step_is_shown_as_failed(context: Context, limit: Duration) -> None:
    """The workflow shows a failed step and a message for it in time, counted from when it was submitted."""
    progress.assert_step_failed(context.world, limit)


@then("the workflow goes no further, and the cluster is not listed")
def workflow_has_stopped(context: Context) -> None:
    """No step starts after the failed one, no step goes backwards, and the cluster is not among those on offer."""
    problems = progress.check_stopped(platform_of(context.world))
    expect(problems, has_no_problems("a workflow that has stopped, and no cluster"), "A failed workflow had an effect")


@then("the steps of the workflow were reported in order, and the progress never went back")
def steps_were_in_order(context: Context) -> None:
    """At every poll, the workflow's progress only moved forward and its remaining time never grew."""
    progress.assert_each_workflow(
        context.world, progress.moves_forward(), "A workflow's reported progress went backwards or out of order"
    )


@then("the cluster was not listed before the last step")
@then("the model was not offered to customers before the last step")
def it_was_not_offered_early(context: Context) -> None:
    """Until the workflow's last step, the cluster was not listed and the gateway had no route to the model."""
    progress.assert_each_workflow(
        context.world,
        progress.was_not_offered_early(),
        "A cluster or model was available to users before its setup had finished",
    )


@then("each model runs exactly once, with the settings that were entered")
@then("the cloud model is listed exactly once, with the settings that were entered")
@then("the cluster is listed exactly once, with its real size")
@then("the new cluster or model exists exactly once, with the settings that were entered")
@then("the model runs exactly once, with the settings that were entered")
def created_resource_exists_once(context: Context) -> None:
    """The platform's lists and databases have the new model or cluster once. A model runs only where requested."""
    problems = verification.verify_results(platform_of(context.world))
    expect(
        problems,
        has_no_problems("the new model or cluster exists once, with the settings that were entered"),
        "The new model or cluster is missing, is duplicated, or differs from what was entered",
    )


@then("nothing of the failed model is left after {limit:Duration}")
@then("nothing of the new cluster is left after {limit:Duration}")
@then("nothing of the cancelled workflow is left after {limit:Duration}")
@then("nothing of the model is left after {limit:Duration}")
def nothing_of_it_is_left(context: Context, limit: Duration) -> None:
    """No row, Kubernetes object, route or name remains. Time counts from the submission or the cancellation."""
    verification.assert_nothing_left(context.world, limit)


@then("the workflow was started exactly once")
def work_was_started_once(context: Context) -> None:
    """The cluster service has exactly one workflow for the request, and has run each of its steps once."""
    verification.assert_started_once(context.world)


@then("application, database, gateway and cluster agree within {limit:Duration} which models run")
def components_list_same_models(context: Context, limit: Duration) -> None:
    """All four components list the same running models. A stray model is then added, to prove the check can fail."""
    verification.assert_agreement(context.world, limit)


@then("application, database and gateway agree within {limit:Duration} which deployments run")
def components_list_same_deployments(context: Context, limit: Duration) -> None:
    """Each deployed cloud model has one running entry, one row and one route. A removed one has none of them."""
    cloud_deployments.assert_agreement(context.world, limit)


@then("exactly the clusters with enough room are suggested within {limit:Duration}, the cheapest first")
def right_clusters_are_suggested(context: Context, limit: Duration) -> None:
    """The recommendations match the capacity that the clusters report. If none fits, the response says why."""
    suggested = context.world.things.get(suggestions.SuggestionResult)
    expect(
        suggested,
        suggestions.are_right(limit),
        "The platform recommended the wrong clusters for deploying the model, or responded too slowly",
    )


@then("the workflow continues within {limit:Duration}, and no finished step is repeated")
def work_goes_on(context: Context, limit: Duration) -> None:
    """The log of the pod that took over shows that it resumed, and repeated no finished step of any workflow."""
    disruptions.assert_resumed(context.world, limit)


@then("the form is still at the same step, or shows why it has failed")
def form_is_not_lost(context: Context) -> None:
    """After a fault, the deployment wizard still waits for input, or has failed saying that a service is down."""
    problems = disruptions.check_form_state(platform_of(context.world))
    reason = "After the fault, the deployment wizard should be on the same page or show the cause, but does neither"
    expect(
        problems,
        has_no_problems("a deployment wizard that still waits for input, or shows why the deployment failed"),
        reason,
    )


@then("the operator can continue within {limit:Duration} after the failure has ended")
def operator_can_go_on(context: Context, limit: Duration) -> None:
    """After the fault, the operator's request is accepted in time. A model's workflow then completes."""
    disruptions.assert_retry_succeeds(context.world, limit)


@then("every step of the workflow is reported within {limit:Duration} after the failure has ended")
def every_step_is_reported(context: Context, limit: Duration) -> None:
    """The application has received the start and end of each workflow step, and shows the workflow as completed."""
    messages.assert_all_arrived(context.world, limit)


@then("both messages are moved to the dead-letter queue within {limit:Duration}")
def messages_are_set_aside(context: Context, limit: Duration) -> None:
    """The unreadable messages are in the dead-letter topic."""
    messages.assert_dead_lettered(context.world, limit)


@then("{complaints:Truth} within {limit:Duration}")
def platform_shows(context: Context, complaints: Callable[[Platform], list[str]], limit: Duration) -> None:
    """The platform reports the named model or cluster status in time. `complaints` lists any differences from it."""
    disruptions.assert_state_shown(context.world, complaints, limit)


@then("no model can be deployed to the cluster")
def no_model_can_be_deployed(context: Context) -> None:
    """An operator who chooses the cluster is told that it is not available."""
    system = platform_of(context.world)
    expect(
        mistakes.choose_cluster_anyway(system),
        is_rejected_because(system.reason(UNAVAILABLE.text)),
        "Deploying a model to an unavailable cluster was not rejected with the expected error",
    )


@then("the model answers again within {limit:Duration}")
def model_answers_again(context: Context, limit: Duration) -> None:
    """A new pod serves the model in time. Until then, every request gets a clear error."""
    disruptions.assert_model_recovers(context.world, limit)


@then("the whole scenario took at most {limit:Duration}")
def all_took_at_most(context: Context, limit: Duration) -> None:
    """The time since the start of the scenario is within the limit."""
    elapsed = time.monotonic() - platform_of(context.world).scenario_started_at
    expect(
        elapsed,
        less_than_or_equal_to(float(limit)),
        f"Getting the first answer from a new model took longer than {limit}",
    )
