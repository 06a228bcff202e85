"""Asks the pods of a MongoDB through the observer, and tells a member in trouble from one that keeps holdfast out."""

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
    name_at,
    password_of,
    tls_of,
    with_port,
)
from holdfast.stores.mongodb.member import Json, Member, process_of
from holdfast.stores.mongodb.section import MongoSection
from holdfast.stores.mongodb.view import View

_ASK_S = 3.0  # seconds; a healthy member answers in milliseconds, after a sign-in that takes some dozen
_NO_OPERATION = {"currentOp": 1, "opid": -1}  # lists none, and says whether the server is locked
_UNAUTHORIZED = 13
_TLS = "If it demands TLS, set `tls` in the profile, with `certificate` and `key` if it wants one; else leave that out."
_SHARDED = "holdfast tests a MongoDB that is alone or one replica set, and no sharded cluster. Take this entry out."


class Members:
    """The pods of one entry of the profile."""

    def __init__(self, workload: Workload, entry: MongoSection) -> None:
        self._workload, self._entry = workload, entry
        self._access = Access(workload, entry.port, "port", _TLS)
        self._signed_in = self._agrees = False

    @cached_property
    def login(self) -> Json:
        """As the observer takes it; the password is in here."""
        workload, account = self._workload, self._entry.account
        tls = {"tls": tls_of(workload, self._entry.tls)}
        if account is None:
            return tls
        user = account.user or name_at(workload, account.user_from)
        return {**tls, "user": user, "password": password_of(workload, account.secret), "source": account.auth_source}

    def address(self, pod: Pod) -> str:
        """With the port."""
        return with_port(pod.ip, self._entry.port)

    def ask_all(
        self, pods: Sequence[Pod], *commands: Json, database: str = "admin", within: float = _ASK_S
    ) -> list[Json]:
        """For each pod its `replies`, or an `error`."""
        question = {
            "hosts": [*map(self.address, pods)],
            "login": self.login,
            "database": database,
            "commands": commands,
        }
        return list(self._workload.system.observer.ask_store("mongodb", "commands", question, within=within)["members"])

    def ask(self, pod: Pod, *commands: Json, database: str = "admin", within: float = _ASK_S) -> Sequence[Json]:
        """One member's replies, also its refusals. Raises Unknown if it is silent, AccessDenied if it forbids."""
        (told,) = self.ask_all([pod], *commands, database=database, within=within)
        if "error" in told:
            raise Unknown(f"{pod.name} does not answer: {told['error']}")
        self._demand_rights(pod, commands, told["replies"], database)
        return list(told["replies"])

    def look(self) -> View:
        """Asks all at once. Raises AccessDenied if holdfast is kept out, or the servers are not what it tests."""
        pods = [pod for pod in self._workload.pods() if not pod.leaving]
        silent = {pod.name: "it has no address" for pod in pods if not pod.ip}
        asked, members, refusals = [pod for pod in pods if pod.ip], list[Member](), list[str]()
        commands = ({"hello": 1}, {"replSetGetStatus": 1}, {"replSetGetConfig": 1}, _NO_OPERATION)
        for pod, told in zip(asked, self.ask_all(asked, *commands), strict=True):
            replies: Sequence[Json] = told.get("replies") or [told.get("hello", {}), {}, {}, {}]
            hello, status, config, work = replies
            if hello.get("msg") == "isdbgrid":
                raise self.denied(f"{pod.name} is a mongos, the router of a sharded cluster", _SHARDED)
            if "wire version" in told.get("error", ""):
                raise self.denied(
                    f"{pod.name}: {told['error']}", "Upgrade it: holdfast's client needs MongoDB 4.4 or later."
                )
            has_users = hello.get("isWritablePrimary") or hello.get("secondary")
            if not hello.get("ok") or (has_users and "error" in told):
                silent[pod.name] = told.get("error") or str(hello.get("errmsg"))
                refusals += (
                    [f"{pod.name} refuses the user {self.login.get('user')}: {told['error']}"] if has_users else []
                )
                continue
            if has_users:
                self._demand_rights(pod, commands, replies, "admin")
                self._signed_in = True
            members.append(Member(pod, hello, status, config.get("config", {}), bool(work.get("fsyncLock"))))
        if refusals and not self._signed_in:  # else the account is right, and that member is in trouble
            remedy = "Correct `account` in the profile; `auth_source` is the database that defines the user."
            raise self.denied(refusals[0], remedy)
        self._access.judge(pods, silent)
        return self._as_the_profile_says(View(members, silent))

    def unreached(self, host: str, view: View) -> list[str]:
        """Why the writer's address is of no use. Raises AccessDenied if it leads to a server that is no member."""
        question = {
            "hosts": [host],
            "login": {"tls": self.login["tls"]},
            "database": "admin",
            "commands": [{"hello": 1}],
        }
        (told,) = self._workload.system.observer.ask_store("mongodb", "commands", question, within=_ASK_S)["members"]
        if "error" in told:
            return [f"programs write to {host}, which does not answer from the observer's namespace: {told['error']}"]
        if not view.silent and process_of(told["replies"][0]) not in [process_of(one.hello) for one in view.members]:
            remedy = "Name a `service` that leads to it alone; in a replica set, each `host` must lead to its member."
            raise self.denied(f"{host} leads to a server that is none of its pods", remedy)
        return []

    def settings(self, pod: Pod) -> tuple[Json, Json]:
        """Its default write concern, and its options. Raises AccessDenied if it belongs to a sharded cluster."""
        default, started = self.ask(pod, {"getDefaultRWConcern": 1}, {"getCmdLineOpts": 1})
        options = started.get("parsed", {})
        if role := options.get("sharding", {}).get("clusterRole"):
            raise self.denied(f"{pod.name} is a {role} of a sharded cluster", _SHARDED)
        return default, options

    def lacks(self, pod: Pod, actions: Sequence[str], resources: Sequence[Json]) -> list[str]:
        """Those actions that the account has on none of the resources. Nothing is tried out."""
        (status,) = self.ask(pod, {"connectionStatus": 1, "showPrivileges": True})
        granted = status["authInfo"].get("authenticatedUserPrivileges", ())
        fitting = (one for one in granted if one["resource"] in (*resources, {"anyResource": True}))
        own = {action for one in fitting for action in one["actions"]}
        # Without an account the server checks nothing: else it would have refused `look`.
        return [one for one in actions if one not in own] if self._entry.account and "anyAction" not in own else []

    def granting(self, role: str, database: str = "admin") -> str:
        """The remedy for a missing role."""
        if not self._entry.account:
            return "Name an account in the profile (`account`), with the roles clusterMonitor and readWrite."
        source, user = json.dumps(self.login["source"]), json.dumps(self.login["user"])
        return f'In mongosh: db.getSiblingDB({source}).grantRolesToUser({user}, [{{role: "{role}", db: "{database}"}}])'

    def denied(self, seen: str, remedy: str) -> AccessDenied:
        """The error that makes a scenario unknown."""
        return access_denied(self._workload.name, seen, remedy)

    def _demand_rights(self, pod: Pod, commands: Sequence[Json], replies: Sequence[Json], database: str) -> None:
        for command, reply in zip(commands, replies, strict=True):
            if reply.get("code") == _UNAUTHORIZED:
                seen = f"{pod.name} does not allow {next(iter(command))} to {self.login.get('user', 'everybody')}"
                raise self.denied(
                    seen, self.granting("clusterMonitor" if database == "admin" else "readWrite", database)
                )

    def _as_the_profile_says(self, view: View) -> View:
        if self._agrees:  # later, a pod that has just gone would pass for a member that the profile lacks
            return view
        alone = {one.pod.name: one.leads and not one.host for one in view.members}
        if len(alone) > 1 and all(alone.values()):
            remedy = "An entry is one server or one replica set. Start them with `--replSet`, or name only one."
            raise self.denied(f"{', '.join(alone)} are servers without a replica set, each with its own data", remedy)
        if len(alone) >= self._entry.least and (strangers := view.strangers()):
            remedy = "Name the workloads of all members with data under `statefulset`, and count them in `replicas`."
            raise self.denied(f"the replica set has members that the profile lacks: {', '.join(strangers)}", remedy)
        self._agrees = len(alone) >= self._entry.least and not view.silent
        return view
