"""Runs alongside a new member until it belongs to a replica set with user accounts and sample data.

The first member initiates the set. MongoDB rejects that if another member already belongs to one, so a first member
that has lost its volume cannot create a second set. The primary creates the accounts and data. Every step is
idempotent.
"""

from __future__ import annotations

import os
import sys
import time
from contextlib import suppress
from typing import Any

from pymongo import MongoClient, ReplaceOne
from pymongo.errors import OperationFailure, PyMongoError

THIS_MEMBER, MEMBERS = os.environ["MEMBER"], os.environ["MEMBERS"].split()
ROOT = {"username": os.environ["MONGO_INITDB_ROOT_USERNAME"], "password": os.environ["MONGO_INITDB_ROOT_PASSWORD"]}
TESTER = {"username": "holdfast", "password": os.environ["HOLDFAST_PASSWORD"]}


def connect_locally(**login: Any) -> MongoClient[dict[str, Any]]:
    """Connect to this member over loopback, where MongoDB allows creating the first user without logging in."""
    port = int(THIS_MEMBER.rpartition(":")[2])
    return MongoClient("127.0.0.1", port, directConnection=True, serverSelectionTimeoutMS=2000, **login)


def create_users_and_data(anonymous: MongoClient[dict[str, Any]]) -> None:
    """Create the root user and holdfast's user with its roles, unless they exist, and upsert the sample orders."""
    with suppress(OperationFailure):  # either the user exists, or the next command will fail too
        anonymous.admin.command("createUser", ROOT["username"], pwd=ROOT["password"], roles=["root"])
    with connect_locally(**ROOT) as root:
        orders = [ReplaceOne({"_id": number}, {"item": f"order {number}"}, upsert=True) for number in range(1, 1001)]
        root.shop.orders.bulk_write(orders)
        if not root.admin.command("rolesInfo", "stepDown")["roles"]:
            privilege = {"resource": {"cluster": True}, "actions": ["replSetStateChange"]}
            root.admin.command("createRole", "stepDown", privileges=[privilege], roles=[])
        if not root.admin.command("usersInfo", TESTER["username"])["users"]:
            roles = [{"role": "readWrite", "db": "shop"}, "clusterMonitor", "stepDown"]
            root.admin.command("createUser", TESTER["username"], pwd=TESTER["password"], roles=roles)


def advance_setup(anonymous: MongoClient[dict[str, Any]]) -> bool:
    """Perform the next step of setting up the replica set, and return whether this member is fully set up."""
    hello = anonymous.admin.command("hello")
    if "setName" not in hello and MEMBERS[0] == THIS_MEMBER:
        arbiter = os.environ.get("ARBITER")
        members = [{"_id": n, "host": host, "arbiterOnly": host == arbiter} for n, host in enumerate(MEMBERS)]
        settings = {"chainingAllowed": False}  # otherwise a hung secondary could block the other one
        anonymous.admin.command("replSetInitiate", {"_id": "rs0", "members": members, "settings": settings})
    if hello["isWritablePrimary"]:
        create_users_and_data(anonymous)
    elif not hello.get("secondary"):
        return bool(hello.get("arbiterOnly"))
    with connect_locally(**TESTER) as tester:
        return bool(tester.admin.command("ping")["ok"])


def main() -> None:
    """Set up this member of the MongoDB replica set, retrying every second until that is complete."""
    with connect_locally() as anonymous:
        while True:
            try:
                if advance_setup(anonymous):
                    return
            except PyMongoError as error:
                sys.stderr.write(f"Could not set up this replica set member; retrying in 1 s: {error}\n")
            time.sleep(1)


if __name__ == "__main__":
    main()
