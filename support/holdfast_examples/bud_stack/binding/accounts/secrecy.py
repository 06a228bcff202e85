"""Secrets that go through the platform, and every place where they must not be found afterwards."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import Broken, ComplaintMatcher, Deadline, Unknown, without_complaints
from holdfast_examples.bud_stack.binding.accounts import sessions
from holdfast_examples.bud_stack.binding.checks import nothing_wrong
from holdfast_examples.bud_stack.binding.platform import APPLICATION, GATEWAY, Platform, bearing
from holdfast_examples.bud_stack.binding.work import messages, orders
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat

_ANY_FORM = LogFormat((), {}, {}, (), frozenset(), lambda _, __: (), {})  # nothing is said of the form of a line
_HOLDING = """SELECT text FROM unnest(%s::text[]) AS text, (SELECT string_agg(query_to_xml(
    format('SELECT * FROM %%I.%%I', schemaname, tablename), true, false, '')::text, '') AS rows
  FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')) AS everything
  WHERE strpos(rows, text) > 0"""


@dataclass(frozen=True, slots=True)
class Used:
    """What has gone through the platform."""

    secrets: Mapping[str, str] = field(repr=False)  # value -> what it is
    harmless: str  # the id of a workflow, which is in every place that is searched
    pages: Sequence[str]  # that the operator may open later


def use_secrets(system: Platform) -> None:
    """Sign-up, log-in, renewal, a new key and its use, and a new cluster. Raises Unknown when no log tells of it."""
    who, first = system.customer, system.log_in(system.customer)
    second = system.surely(sessions.renewing(system, first["refresh_token"])).json_field("token")
    key, added = system.new_key(who), orders.add_cluster(system)
    system.service(GATEWAY).ask(bearing(key["key"], "GET /v1/models"))
    used = {who.password: "password", key["key"]: "key", added.target.token: "access file"}
    used |= {one[kind]: "token" for one in (first, second) for kind in ("access_token", "refresh_token")}
    pages = [
        f"/workflows/{added.id}",
        f"/clusters/{added.made['cluster_id']}",
        f"/credentials/?project_id={key['project_id']}",
    ]
    system.world.things.put(Used(used, added.id, pages))
    system.world.things.put(ExpectedLogs(_ANY_FORM, {}, "", used))

    def look(_: Deadline) -> list[str]:
        logged = telemetry.is_logged(system, _ANY_FORM, APPLICATION, added.id)
        return [] if logged else ["not even a harmless word is found there"]

    try:
        system.world.eventually(
            look, nothing_wrong("a line of the new cluster"), telemetry.LOG_DELAY_S, "The logs must be readable"
        )
    except Broken as broken:
        raise Unknown(broken.explanation) from broken


def search(system: Platform, used: Used) -> Mapping[str, Sequence[str]]:
    """Place -> which of the secrets, and whether the harmless word, stand there in any spelling."""
    wanted = telemetry.encoded_secrets(used.secrets) | {used.harmless: ""}
    topics = (messages.PROGRESS, messages.USAGE, messages.MAILS, messages.SET_ASIDE)
    cached = [
        *(text for topic in topics for text in messages.latest(system, topic)),
        json.dumps(system.of_gateway("*")),
    ]
    later = [
        system.do(system.customer, sessions.PROFILE),
        *(system.do(system.operator, f"GET {one}") for one in used.pages),
    ]
    held = [row["text"] for name in system.own.schemas for row in system.rows(_HOLDING, list(wanted), database=name)]
    texts = {"messages and cache": cached, "later answers": [one.text for one in later], "the databases": held}
    return {
        place: sorted({what for form, what in wanted.items() if form in "\n".join(there)})
        for place, there in texts.items()
    }


def are_kept() -> ComplaintMatcher[Mapping[str, Sequence[str]]]:
    """Matches when only the harmless word was found. Raises Unknown where not even that was."""

    def complaints(found: Mapping[str, Sequence[str]]) -> list[str]:
        if blind := [place for place, there in found.items() if "" not in there]:
            raise Unknown(f"not even a harmless word is found in {' and in '.join(blind)}")
        return [f"{what} found in {place}" for place, there in found.items() for what in there if what]

    return without_complaints("no password, token, key or access file", complaints)
