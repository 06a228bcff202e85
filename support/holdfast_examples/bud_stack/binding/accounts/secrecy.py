"""Passes secrets through the platform, and then searches its messages, databases and responses for them."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import Broken, ComplaintMatcher, Deadline, Unknown, without_complaints
from holdfast_examples.bud_stack.binding.accounts import sessions
from holdfast_examples.bud_stack.binding.checks import has_no_problems
from holdfast_examples.bud_stack.binding.platform import APPLICATION, GATEWAY, Platform, bearer_request
from holdfast_examples.bud_stack.binding.work import messages, orders
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat

_ANY_LOG_FORMAT = LogFormat((), {}, {}, (), frozenset(), lambda _, __: (), {})  # accepts every log line
_SEARCH_ALL_TABLES_SQL = """SELECT text FROM unnest(%s::text[]) AS text, (SELECT string_agg(query_to_xml(
    format('SELECT * FROM %%I.%%I', schemaname, tablename), true, false, '')::text, '') AS rows
  FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')) AS everything
  WHERE strpos(rows, text) > 0"""


@dataclass(frozen=True, slots=True)
class UsedSecrets:
    """The secrets that a scenario has passed through the platform."""

    secrets: Mapping[str, str] = field(repr=False)  # value -> its kind, such as "password"
    marker: str  # a workflow id that occurs in every searched place, to prove that the search works
    paths: Sequence[str]  # paths whose responses to the operator are searched


def use_secrets(system: Platform) -> None:
    """Sign up, log in, refresh the session, use a new API key and add a cluster, and record the secrets involved.

    Raise Unknown if the application's log never mentions the new cluster, because searching it would prove nothing.
    """
    customer = system.customer
    session = system.log_in(customer)
    refreshed_session = system.send_or_fail(sessions.refresh_request(system, session["refresh_token"])).json_field(
        "token"
    )
    key = system.new_key(customer)
    onboarding = orders.add_cluster(system)
    system.service(GATEWAY).ask(bearer_request(key["key"], "GET /v1/models"))
    secrets = {customer.password: "password", key["key"]: "key", onboarding.target.token: "kubeconfig"}
    for tokens in (session, refreshed_session):
        secrets[tokens["access_token"]] = "token"
        secrets[tokens["refresh_token"]] = "token"
    pages = [
        f"/workflows/{onboarding.id}",
        f"/clusters/{onboarding.outputs['cluster_id']}",
        f"/credentials/?project_id={key['project_id']}",
    ]
    system.world.things.put(UsedSecrets(secrets, onboarding.id, pages))
    system.world.things.put(ExpectedLogs(_ANY_LOG_FORMAT, {}, "", secrets))

    def check_log(_: Deadline) -> list[str]:
        logged = telemetry.is_logged(system, _ANY_LOG_FORMAT, APPLICATION, onboarding.id)
        return [] if logged else [f"the application's log does not mention workflow {onboarding.id}"]

    try:
        system.world.eventually(
            check_log,
            has_no_problems("a log line about the new cluster"),
            telemetry.LOG_DELAY_S,
            "The logs must be readable",
        )
    except Broken as broken:
        raise Unknown(broken.explanation) from broken


def search(system: Platform, used: UsedSecrets) -> Mapping[str, Sequence[str]]:
    """Search the cache, responses and databases for the secrets, in any encoding.

    Return the kinds of secret found in each place. An empty string stands for the marker `used.marker`.
    """
    kinds_by_text = telemetry.encoded_secrets(used.secrets) | {used.marker: ""}
    cached = []
    for topic in (messages.PROGRESS, messages.USAGE, messages.MAILS, messages.DEAD_LETTERS):
        cached += messages.recent_messages(system, topic)
    cached.append(json.dumps(system.gateway_entries("*")))

    responses = [system.call_as(system.customer, sessions.PROFILE_ROUTE).text]
    responses += [system.call_as(system.operator, f"GET {path}").text for path in used.paths]

    in_databases = []
    for database in system.own.schemas:
        in_databases += [
            row["text"] for row in system.rows(_SEARCH_ALL_TABLES_SQL, list(kinds_by_text), database=database)
        ]

    places = {"the messages and the cache": cached, "later responses": responses, "the databases": in_databases}
    kinds_by_place = {}
    for place, texts in places.items():
        content = "\n".join(texts)
        kinds_by_place[place] = sorted({kind for text, kind in kinds_by_text.items() if text in content})
    return kinds_by_place


def has_no_leaks() -> ComplaintMatcher[Mapping[str, Sequence[str]]]:
    """Match a result of `search` that has no secret. Raise Unknown if the search also missed the harmless marker."""

    def complaints(kinds_by_place: Mapping[str, Sequence[str]]) -> list[str]:
        if unsearchable := [place for place, kinds in kinds_by_place.items() if "" not in kinds]:
            places = " and in ".join(unsearchable)
            raise Unknown(f"the search for secrets is unreliable: it missed a workflow id that must be in {places}")
        problems = []
        for place, kinds in kinds_by_place.items():
            problems += [f"a {kind} was found in {place}" for kind in kinds if kind]
        return problems

    return without_complaints("no password, token, API key or kubeconfig", complaints)
