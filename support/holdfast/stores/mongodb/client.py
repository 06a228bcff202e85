"""Queries MongoDB's pods through the observer, and distinguishes an unhealthy member from denied access."""

from __future__ import annotations

import json
from collections.abc import Sequence
from functools import cached_property

from holdfast.plugin.store import (
    Access,
    AccessDenied,
    Pod,
    Unknown,
    Workload,
    access_denied,
    password_of,
    read_unmasked_secret,
    tls_of,
    with_port,
)
from holdfast.stores.mongodb.member import Json, MongoMember, server_process_id
from holdfast.stores.mongodb.section import MongoSection
from holdfast.stores.mongodb.view import MongoView

_QUERY_TIMEOUT_S = 3.0  # a healthy member needs well under a second, including the login
_LOCK_STATUS_COMMAND = {"currentOp": 1, "opid": -1}  # matches no operation, but the reply shows an fsyncLock
_UNAUTHORIZED = 13
_TLS_REMEDY = (
    "Set `tls` in the profile only if the server requires TLS. Add `certificate` and `key` for a client certificate."
)
_SHARDED_REMEDY = (
    "holdfast supports a standalone MongoDB or one replica set, but not sharding. Remove this profile entry."
)


class MongoMembers:
    """A client for the pods of one MongoDB server or replica set."""

    def __init__(self, workload: Workload, entry: MongoSection) -> None:
        self._workload = workload
        self._entry = entry
        self._access = Access(workload, entry.port, "port", _TLS_REMEDY)
        self._has_logged_in = False
        self._matches_profile = False

    @cached_property
    def login(self) -> Json:
        """The credentials and TLS settings to send to the observer. They include the password."""
        workload, account = self._workload, self._entry.account
        tls = {"tls": tls_of(workload, self._entry.tls)}
        if account is None:
            return tls
        user = account.user or read_unmasked_secret(workload, account.user_from)
        return {**tls, "user": user, "password": password_of(workload, account.secret), "source": account.auth_source}

    def address(self, pod: Pod) -> str:
        """Return the member's address as "<IP>:<port>"."""
        return with_port(pod.ip, self._entry.port)

    def run_on_all(
        self, pods: Sequence[Pod], *commands: Json, database: str = "admin", within: float = _QUERY_TIMEOUT_S
    ) -> list[Json]:
        """Run the commands on all these pods. Return one result per pod, which has either "replies" or an "error"."""
        request = {
            "hosts": [*map(self.address, pods)],
            "login": self.login,
            "database": database,
            "commands": commands,
        }
        return list(self._workload.system.observer.ask_store("mongodb", "commands", request, within=within)["members"])

    def run_on_member(
        self, pod: Pod, *commands: Json, database: str = "admin", within: float = _QUERY_TIMEOUT_S
    ) -> Sequence[Json]:
        """Run the commands on one member and return its replies, including those of failed commands.

        Raise Unknown if the member does not respond, and AccessDenied if the account lacks a privilege.
        """
        (response,) = self.run_on_all([pod], *commands, database=database, within=within)
        if "error" in response:
            raise Unknown(f"{pod.name} does not respond: {response['error']}")
        self._require_authorized(pod, commands, response["replies"], database)
        return list(response["replies"])

    def fetch_view(self) -> MongoView:
        """Query all members for their role, replication status and configuration.

        Raise AccessDenied if holdfast cannot log in, or if the servers are unsupported or do not match the profile.
        """
        pods = [pod for pod in self._workload.pods() if not pod.leaving]
        errors = {pod.name: "it has no IP address" for pod in pods if not pod.ip}
        pods_with_ip = [pod for pod in pods if pod.ip]
        members: list[MongoMember] = []
        login_failures: list[str] = []
        commands = ({"hello": 1}, {"replSetGetStatus": 1}, {"replSetGetConfig": 1}, _LOCK_STATUS_COMMAND)
        for pod, response in zip(pods_with_ip, self.run_on_all(pods_with_ip, *commands), strict=True):
            replies: Sequence[Json] = response.get("replies") or [response.get("hello", {}), {}, {}, {}]
            hello, status, config, lock_status = replies
            if hello.get("msg") == "isdbgrid":
                raise self.access_error(f"{pod.name} is a mongos, the router of a sharded cluster", _SHARDED_REMEDY)
            if "wire version" in response.get("error", ""):
                raise self.access_error(
                    f"{pod.name}: {response['error']}", "Upgrade it: holdfast's client needs MongoDB 4.4 or later."
                )
            has_users = hello.get("isWritablePrimary") or hello.get("secondary")
            if not hello.get("ok") or (has_users and "error" in response):
                errors[pod.name] = response.get("error") or str(hello.get("errmsg"))
                if has_users:
                    login_failures.append(f"{pod.name} rejects the user {self.login.get('user')}: {response['error']}")
                continue
            if has_users:
                self._require_authorized(pod, commands, replies, "admin")
                self._has_logged_in = True
            members.append(
                MongoMember(pod, hello, status, config.get("config", {}), bool(lock_status.get("fsyncLock")))
            )
        if login_failures and not self._has_logged_in:  # once a login has worked, a failure means an unhealthy member
            remedy = "Correct `account` in the profile; `auth_source` is the database that defines the user."
            raise self.access_error(login_failures[0], remedy)
        self._access.raise_if_blocked(pods, errors)
        return self._check_against_profile(MongoView(members, errors))

    def check_writer_address(self, host: str, view: MongoView) -> list[str]:
        """Connect to the address that the writer will use. Return the error in a list, which is empty on success.

        Raise AccessDenied if the address leads to a server that is not one of the members.
        """
        request = {
            "hosts": [host],
            "login": {"tls": self.login["tls"]},
            "database": "admin",
            "commands": [{"hello": 1}],
        }
        result = self._workload.system.observer.ask_store("mongodb", "commands", request, within=_QUERY_TIMEOUT_S)
        (response,) = result["members"]
        if "error" in response:
            return [f"clients write to {host}, which is unreachable from the observer's namespace: {response['error']}"]
        member_processes = [server_process_id(member.hello) for member in view.members]
        if not view.errors_by_pod and server_process_id(response["replies"][0]) not in member_processes:
            remedy = (
                "Set `service` to a Service that selects only this database. "
                "In a replica set, each member's `host` must resolve to that member."
            )
            raise self.access_error(f"{host} leads to a server that is not one of this database's pods", remedy)
        return []

    def fetch_settings(self, pod: Pod) -> tuple[Json, Json]:
        """Return a member's default write concern and startup options. Raise AccessDenied in a sharded cluster."""
        default_concern, command_line = self.run_on_member(pod, {"getDefaultRWConcern": 1}, {"getCmdLineOpts": 1})
        options = command_line.get("parsed", {})
        if role := options.get("sharding", {}).get("clusterRole"):
            raise self.access_error(f"{pod.name} is a {role} of a sharded cluster", _SHARDED_REMEDY)
        return default_concern, options

    def missing_actions(self, pod: Pod, actions: Sequence[str], resources: Sequence[Json]) -> list[str]:
        """Return the `actions` that the account's privileges allow on none of the `resources`, without trying them."""
        (status,) = self.run_on_member(pod, {"connectionStatus": 1, "showPrivileges": True})
        granted: set[str] = set()
        for privilege in status["authInfo"].get("authenticatedUserPrivileges", ()):
            if privilege["resource"] in (*resources, {"anyResource": True}):
                granted.update(privilege["actions"])
        # Without an account, access control must be off, or the server would have rejected the earlier queries.
        if not self._entry.account or "anyAction" in granted:
            return []
        return [action for action in actions if action not in granted]

    def grant_role_remedy(self, role: str, database: str = "admin") -> str:
        """Return advice on how to grant a missing role to holdfast's account."""
        if not self._entry.account:
            return "Set `account` in the profile to a user with the roles clusterMonitor and readWrite."
        source, user = json.dumps(self.login["source"]), json.dumps(self.login["user"])
        return f'In mongosh: db.getSiblingDB({source}).grantRolesToUser({user}, [{{role: "{role}", db: "{database}"}}])'

    def access_error(self, observation: str, remedy: str) -> AccessDenied:
        """Build the AccessDenied error for this database, which makes a scenario inconclusive."""
        return access_denied(self._workload.name, observation, remedy)

    def _require_authorized(self, pod: Pod, commands: Sequence[Json], replies: Sequence[Json], database: str) -> None:
        """Raise AccessDenied if any of the replies says that its command was not authorized."""
        for command, reply in zip(commands, replies, strict=True):
            if reply.get("code") == _UNAUTHORIZED:
                user = self.login.get("user", "anonymous users")
                command_name = next(iter(command))
                role = "clusterMonitor" if database == "admin" else "readWrite"
                observation = f"{pod.name} does not allow {user} to run {command_name}"
                raise self.access_error(observation, self.grant_role_remedy(role, database))

    def _check_against_profile(self, view: MongoView) -> MongoView:
        """Return the view unchanged. Raise AccessDenied if the pods are unrelated servers, or only part of a set."""
        # Check only once: a pod that has just gone would look like a member that the profile omits.
        if self._matches_profile:
            return view
        standalone = {member.pod.name: member.is_primary and not member.host for member in view.members}
        if len(standalone) > 1 and all(standalone.values()):
            remedy = "A profile entry is one server or one replica set. Start them with `--replSet`, or list only one."
            raise self.access_error(f"{', '.join(standalone)} are standalone servers, each with its own data", remedy)
        if len(standalone) >= self._entry.min_pods and (unlisted := view.hosts_missing_from_profile()):
            remedy = "List the workloads of all data-bearing members under `statefulset`, and count them in `replicas`."
            raise self.access_error(
                f"the replica set has members that the profile lacks: {', '.join(unlisted)}", remedy
            )
        self._matches_profile = len(standalone) >= self._entry.min_pods and not view.errors_by_pod
        return view
