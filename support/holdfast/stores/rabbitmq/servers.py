"""Asks the servers of a RabbitMQ, through the observer: the management API, which is only read, and AMQP."""

from __future__ import annotations

import base64
import json
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from typing import Any
from urllib.parse import quote

from holdfast.plugin.store import (
    Access,
    Explanation,
    Pod,
    Unknown,
    Workload,
    access_denied,
    name_at,
    password_of,
    tls_of,
    with_port,
)
from holdfast.stores.rabbitmq.queues import PREFIX, Queue
from holdfast.stores.rabbitmq.section import RabbitMqSection

PLAIN = "disable_stats=true"  # statistics are seconds old, and wait for every server
_ASK_S = 5.0
_AT_ONCE = 8
_LONGEST_ERROR = 2000  # characters: any error of the server, but not a whole page from a proxy
_NOT_AMQP = ("IncompatibleProtocol", "FrameTooLarge", "InvalidFrame")  # what pika makes of a TLS alert
_API = "Enable the plugin rabbitmq_management; if its port wants TLS, say `management_tls: true`."
_PATH = "Name its `management.path_prefix` (management_path), or its port (management_port)."
_NAME_THEM = "Name the quorum or classic queues of the applications (queues), and their virtual host (vhost)."


class Silent(Unknown):
    """A server gave no answer, or an error."""


class Servers:
    """The pods of one RabbitMQ, and the node that each runs."""

    def __init__(self, store: Workload, entry: RabbitMqSection) -> None:
        self._store, self._entry, self.vhost = store, entry, quote(entry.vhost, safe="")
        self._api = Access(store, entry.management_port, "management_port", _API, [entry.port])
        self._amqp = Access(store, entry.port, "port", "Say `tls: true` only if it wants TLS.", [entry.management_port])
        self._nodes: dict[str, str] = {}  # by the uid of a pod
        self._found: set[str] = set()  # the team's queues that were there once

    @cached_property
    def login(self) -> Mapping[str, Any]:
        """What the observer needs for AMQP, but for the host."""
        store, entry = self._store, self._entry
        account = {
            "user": entry.user or name_at(store, entry.user_from),
            "password": password_of(store, entry.password),
        }
        return {**account, "port": entry.port, "vhost": entry.vhost, "tls": tls_of(store, entry.tls)}

    def look(self) -> tuple[dict[str, Pod], dict[str, Any], dict[str, str]]:
        """The pod of each node that is known; by pod, the nodes as it lists them; and why the others are silent."""
        pods = [pod for pod in self._store.pods() if not pod.leaving]
        asked = [(pod, f"nodes?{PLAIN}") for pod in pods]
        asked += [(pod, f"overview?columns=node&{PLAIN}") for pod in pods if pod.uid not in self._nodes]
        views, silent = dict[str, Any](), dict[str, str]()
        for (pod, path), answer in zip(asked, self._several(asked), strict=True):
            if answer is None and pod.ready and not self._api.proven:
                seen = f"{pod.name} has no management API at {self._entry.management_path}/api"
                raise access_denied(self._store.name, seen, _PATH, certain=False)
            if answer is None or isinstance(answer, Silent):
                silent[pod.name] = str(answer or f"the management API of {pod.name} has not started")
            elif path.startswith("nodes"):
                views[pod.name] = answer
            else:
                self._nodes[pod.uid] = answer["node"]
        self._api.judge(pods, silent)
        known = {self._nodes[pod.uid]: pod for pod in pods if pod.uid in self._nodes}
        return known, {name: view for name, view in views.items() if name not in silent}, silent

    def answering(self) -> Pod:
        """A pod that can be asked. Raises Silent."""
        return best_connected(*self.look())

    def get(self, pod: Pod, *paths: str) -> list[Any]:
        """What the API has at each path, or None. Raises Silent, and AccessDenied."""
        answers = self._several([(pod, path) for path in paths])
        for silence in (one for one in answers if isinstance(one, Silent)):
            raise silence
        return answers

    def queues(self, pod: Pod, names: Sequence[str], query: str = PLAIN) -> list[Queue]:
        """Those of these queues that are there; without names, all of the virtual host."""
        paths = [f"queues/{self.vhost}/{quote(name, safe='')}?{query}" for name in names]
        found = self.get(pod, *paths) if names else self.get(pod, f"queues/{self.vhost}?{query}")[0] or ()
        return [Queue(one) for one in found if one]

    def policies(self, pod: Pod) -> list[Sequence[Mapping[str, Any]]]:
        """Those of the users, and those of the operator."""
        return [one or () for one in self.get(pod, f"policies/{self.vhost}", f"operator-policies/{self.vhost}")]

    def teams(self, pod: Pod, query: str = PLAIN) -> tuple[list[Queue], list[str]]:
        """Return the team's queues, and the named ones that have vanished. Raise Unknown if the profile is wrong."""
        named, place = self._entry.queues, f'the virtual host "{self._entry.vhost}" of {self._store.name}'
        queues = [queue for queue in self.queues(pod, named, query) if not queue.name.startswith(PREFIX)]
        usable = [
            queue for queue in queues if queue.type in ("classic", "quorum") and (named or queue.outlives_clients)
        ]
        self._found |= {queue.name for queue in usable}
        if (missing := [name for name in named if name not in self._found]) or not self._found:
            lacks = f"quorum or classic queue {', '.join(missing)}" if missing else "queue that outlives its clients"
            raise Unknown(Explanation(f"{place} has no {lacks}", remedies=[_NAME_THEM]))
        return usable, [name for name in named if name not in {queue.name for queue in usable}]

    def others(self, pod: Pod, judged: Collection[str]) -> tuple[list[Queue], int]:
        """The further lasting queues of all virtual hosts, and the number of those that this user may not see."""
        columns = "name,vhost,type,durable,exclusive,auto_delete,message_bytes,message_bytes_persistent"
        seen, overview = self.get(pod, f"queues?columns={columns}", f"overview?columns=object_totals&{PLAIN}")
        further = [Queue(one) for one in seen if one["vhost"] != self._entry.vhost or one["name"] not in judged]
        lasting = [one for one in further if one.outlives_clients and not one.name.startswith(PREFIX)]
        return lasting, max(0, overview.get("object_totals", {}).get("queues", 0) - len(seen))

    def amqp(self, pod: Pod, query: str, queue: Mapping[str, Any], within: float = 4 * _ASK_S) -> Mapping[str, Any]:
        """One of the QUERIES. Raises Silent, and AccessDenied."""
        question = {**self.login, **queue, "host": pod.ip}
        answer = self._store.system.observer.ask_store("rabbitmq", query, question, within=within)
        error = answer["error"]
        if "connection limit" not in error and any(
            words in error for words in ("ACCESS_REFUSED", "NOT_ALLOWED", "ProbableAccessDenied")
        ):
            raise access_denied(self._store.name, f"{pod.name} answers {error}", self._rights())
        if any(words in error for words in _NOT_AMQP):
            error = f"the connection was closed: {error}"
        self._amqp.judge([pod], {pod.name: error} if error else {}, running=True)
        if error:
            raise Silent(f"AMQP to {pod.name} on port {self._entry.port} has failed: {error}")
        return answer

    def _rights(self) -> str:
        """Never for the profile's user: the commands replace tags and permissions, and it may be the applications'."""
        own = r"^holdfast\."
        grant = f"set_permissions -p {self._entry.vhost} holdfast '{own}' '{own}|^amq\\.default$' '{own}'"
        return (
            "Check `user`, `password` and `vhost`. Or make a user for holdfast alone, and name that: `rabbitmqctl "
            f"add_user holdfast`, `rabbitmqctl set_user_tags holdfast monitoring`, `rabbitmqctl {grant}`."
        )

    def _several(self, asked: Sequence[tuple[Pod, str]]) -> list[Any]:
        entry, secret = self._entry, f"{self.login['user']}:{self.login['password']}"
        headers = {"authorization": f"Basic {base64.b64encode(secret.encode()).decode()}"}
        how = {"kind": "http", "headers": headers, "tls": tls_of(self._store, entry.management_tls)}
        scheme = "https" if entry.management_tls else "http"
        places = [(with_port(pod.ip, entry.management_port), path) for pod, path in asked if pod.ip]
        urls = [f"{scheme}://{place}{entry.management_path}/api/{path}" for place, path in places]
        questions = [{**how, "url": url} for url in urls]
        answers = iter(self._store.system.observer.ask_several(questions, _AT_ONCE, _ASK_S) if urls else ())
        return [
            self._read(pod, path, next(answers)) if pod.ip else Silent(f"{pod} has no address") for pod, path in asked
        ]

    def _read(self, pod: Pod, path: str, answer: Mapping[str, Any]) -> Any:
        status, text = answer.get("status"), answer.get("text", "")
        if status in (401, 403):
            seen = f"the management API of {pod.name} answers {status} {text}".strip()
            raise access_denied(self._store.name, seen, self._rights(), certain=not self._api.proven)
        if status in (404, 406):  # the latter for a path that this version lacks
            return None
        if status == 400 and path.startswith("queues/quorum/") and path.endswith("/status"):
            return None  # RabbitMQ 3.10 lacks this path too, but rejects it as malformed
        if status == 200 and text.startswith(("{", "[")):
            return json.loads(text)
        error = answer["error"] or f"GET /api/{path} returned {status} {text[:_LONGEST_ERROR]}".strip()
        return Silent(f"the management API of {pod.name} does not answer: {error}")


def best_connected(pods: Mapping[str, Pod], views: Mapping[str, Any], silent: Mapping[str, str]) -> Pod:
    """Of what `look` returns, the pod that is in touch with the most nodes. Raises Silent."""
    if not (answering := [pod for pod in pods.values() if pod.name in views]):
        raise Silent("; ".join(silent.values()) or "there is no pod")
    return max(answering, key=lambda pod: sum(node["running"] for node in views[pod.name]))
