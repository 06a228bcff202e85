"""Shops without the platform's API: made by a command in a pod, or named in the profile. Both stay afterwards."""

from __future__ import annotations

import fcntl
import hashlib
import json
import secrets
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from holdfast import Explanation, Installation, Unknown, expect, mask_secrets
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.api import Body, OpenShop, Person, Sender, Session, Visitor

_COMMAND_S = 90.0  # seconds: a large Django project takes long to import under a CPU limit
_QUOTED = 400  # characters from the end of its error output


def run_command(system: Installation, command: Sequence[str], opening: Body) -> None:
    """Runs `own.open_shop`. The passwords go through stdin, since the API server logs a command's arguments.

    Raises Unknown when it fails: the command is the profile's, and no promise of the shop.
    """
    pods = system.parts.ready_pods("application")
    if not pods:
        raise Unknown("no instance of the application is ready to run the command that opens a shop")
    for person in ("owner", "employee"):
        mask_secrets(opening[person]["password"])
    pod, container = secrets.choice(pods), system.profile.entry("application").container
    line = f"{json.dumps(opening)}\n".encode()
    told = system.cluster.exec(system.namespace, pod.name, command, container=container, stdin=line, within=_COMMAND_S)
    if told.code:
        headline = (
            f"the command that opens a shop ended with {told.code} in {pod.name}: {told.stderr[-_QUOTED:].strip()}"
        )
        remedy = "Correct own.open_shop in the profile."
        raise Unknown(Explanation(headline, remedies=[remedy]))


def move_in(way: Sender, owner: Person, employee: Person, slug: str, company_name: str) -> tuple[OpenShop, Session]:
    """The owner's shop with a branch and a till, which are added where it has none; and the owner's session.

    Raises Unknown when the account is refused or has no tenant, Broken when the shop refuses anything else.
    """
    signed_in = Visitor(way).sign_in(owner.username, owner.password)
    if signed_in.status in (400, 401) or (signed_in.status == 200 and not signed_in.json_field("user.tenant_id")):
        why = "it has no tenant, or needs a second factor" if signed_in.status == 200 else signed_in.describe_error()
        headline = f"{owner.username} cannot work as the owner of a shop: {why}"
        remedy = "Correct own.shops or own.open_shop in the profile."
        raise Unknown(Explanation(headline, remedies=[remedy]))
    expect(signed_in, answered(200), "The owner of a shop cannot sign in")
    session, last = Session(way, str(signed_in.json_field("access"))), signed_in
    tills = [row for row in session.rows("/api/terminals/") if row["is_active"]]
    if not tills:
        branches = session.rows("/api/branches/")
        if not branches:
            last = session.add_branch("Main street")
            expect(last, answered(201), "A shop cannot open its first branch")
        last = session.add_till(f"till-{secrets.token_hex(4)}", (branches or [last.body])[0]["id"])
        expect(last, answered(201), "A shop cannot open its first till")
    till = (tills or [last.body])[0]
    ids = (str(signed_in.json_field("user.tenant_id")), slug, company_name, str(till["branch"]), str(till["id"]))
    return OpenShop(*ids, owner, employee, replace(last, text="")), session  # a sign-in's text holds tokens


def take_turn(namespace: str) -> Callable[[], None]:
    """Waits until no other scenario on this machine uses the existing shops; the result ends the turn."""
    name = f"holdfast-shops-{hashlib.sha256(namespace.encode()).hexdigest()[:12]}"
    file = Path(tempfile.gettempdir(), name).open("a")  # noqa: SIM115 (the lock lasts as long as the file is open)
    fcntl.flock(file, fcntl.LOCK_EX)
    return file.close
