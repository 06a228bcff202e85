"""Provides shops where there is no platform API: a command in a pod creates them, or the profile names them.

Neither kind is deleted after the scenario.
"""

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
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.api import AnonymousClient, Body, OpenShop, Person, Sender, Session

_COMMAND_TIMEOUT_S = 90.0  # a large Django project takes long to import under a CPU limit
_STDERR_TAIL_CHARS = 400


def run_open_shop_command(system: Installation, command: Sequence[str], new_shop: Body) -> None:
    """Create a shop by running the profile's `own.open_shop` command in an application pod.

    The description with the passwords goes through stdin, because the API server logs a command's arguments. Raise
    Unknown if the command fails, because that is a mistake in the profile and not a broken promise.
    """
    pods = system.parts.ready_pods("application")
    if not pods:
        raise Unknown("no pod of the application is ready to run the command that opens a shop")
    for person in ("owner", "employee"):
        mask_secrets(new_shop[person]["password"])
    pod, container = secrets.choice(pods), system.profile.entry("application").container
    line = f"{json.dumps(new_shop)}\n".encode()
    result = system.cluster.exec(
        system.namespace, pod.name, command, container=container, stdin=line, within=_COMMAND_TIMEOUT_S
    )
    if result.code:
        stderr = result.stderr[-_STDERR_TAIL_CHARS:].strip()
        headline = f"the command that opens a shop exited with code {result.code} in {pod.name}: {stderr}"
        remedy = "Correct own.open_shop in the profile."
        raise Unknown(Explanation(headline, remedies=[remedy]))


def prepare_shop(
    client: Sender, owner: Person, employee: Person, slug: str, company_name: str
) -> tuple[OpenShop, Session]:
    """Sign in as a shop's owner, add a branch and a till if they are missing, and return the shop and the session.

    Raise Unknown if the account is rejected or has no tenant, and Broken if the shop rejects the branch or the till.
    """
    signed_in = AnonymousClient(client).sign_in(owner.username, owner.password)
    if signed_in.status in (400, 401) or (signed_in.status == 200 and not signed_in.json_field("user.tenant_id")):
        cause = "it has no tenant, or needs a second factor" if signed_in.status == 200 else signed_in.describe_error()
        headline = f"the account {owner.username} cannot be used as the owner of a shop: {cause}"
        remedy = "Correct own.shops or own.open_shop in the profile."
        raise Unknown(Explanation(headline, remedies=[remedy]))
    expect(signed_in, has_http_status(200), "The owner of a shop cannot sign in")
    session, last_response = Session(client, str(signed_in.json_field("access"))), signed_in
    tills = [row for row in session.list_all("/api/terminals/") if row["is_active"]]
    if not tills:
        branches = session.list_all("/api/branches/")
        if not branches:
            last_response = session.add_branch("Main street")
            expect(last_response, has_http_status(201), "A shop cannot open its first branch")
        branch = branches[0] if branches else last_response.body
        last_response = session.add_till(f"till-{secrets.token_hex(4)}", branch["id"])
        expect(last_response, has_http_status(201), "A shop cannot open its first till")
    till = tills[0] if tills else last_response.body
    ids = (str(signed_in.json_field("user.tenant_id")), slug, company_name, str(till["branch"]), str(till["id"]))
    return OpenShop(*ids, owner, employee, replace(last_response, text="")), session  # a sign-in's text holds tokens


def lock_existing_shops(namespace: str) -> Callable[[], None]:
    """Wait for a file lock that gives this scenario sole use of the existing shops. Return its release function."""
    name = f"holdfast-shops-{hashlib.sha256(namespace.encode()).hexdigest()[:12]}"
    file = Path(tempfile.gettempdir(), name).open("a")  # noqa: SIM115 (the lock lasts as long as the file is open)
    fcntl.flock(file, fcntl.LOCK_EX)
    return file.close
