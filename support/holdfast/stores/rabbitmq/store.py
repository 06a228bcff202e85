"""A RabbitMQ as a store: its findings, and holdfast's own queue from its declaration to its removal."""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.plugin.faults import ApiError
from holdfast.plugin.probe import read_note
from holdfast.plugin.store import (
    DIRECT,
    LONGEST_S,
    LOOK_S,
    MINORITY,
    AccessDenied,
    AtLeastOnce,
    Broken,
    Checker,
    ConnectionLimit,
    ConsumesMessages,
    Deadline,
    ExplainsDowntime,
    ExplainsLostWrites,
    Explanation,
    Failover,
    Finding,
    GuardsEviction,
    GuardsOutage,
    InOrder,
    Installation,
    Leadership,
    LedgerVerdict,
    Leftover,
    PartitionedStore,
    Pod,
    ReadPlace,
    ReadsPlaces,
    RemovesTestData,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    Skipped,
    Stops,
    StoredRow,
    StoreProbe,
    Traffic,
    Unknown,
    VerifiesGuesses,
    Way,
    WayWriters,
    World,
    WritesToMember,
    attach_caveat,
    eventually,
    new_ledger,
    row_of_note,
    start_consumer,
    start_member_writer,
    the,
    unsafe_target,
    without_complaints,
)
from holdfast.stores.rabbitmq import members, rules
from holdfast.stores.rabbitmq.queues import LIFE_S, MOST_PER_S, POLICY, PREFIX, Queue, policy_of, unfit
from holdfast.stores.rabbitmq.rules import IN_ORDER
from holdfast.stores.rabbitmq.section import RabbitMqSection
from holdfast.stores.rabbitmq.servers import PLAIN, Servers, Silent

_PROBE = f"{__package__}.probe"
_RATE, _BESIDE, _READS = 20.0, 10.0, 5.0  # attempts a second
_DRAIN_S = 120.0
_FIRST_STATISTICS_S = 10.0  # a node has none for the first 5 seconds in which it serves
_MIB = 2**20
_ROOM = 64 * _MIB  # of memory and of disk before an alarm: a kilobyte for each message of the longest scenario
_OWN = re.compile(rf"{re.escape(PREFIX)}[\w-]+-[0-9a-f]{{6}}")
_NEEDED_FOR = ("quorum", "mirror-sync")  # the latter check exists only before 4.0
_USUAL_FOLDERS = ("/var/lib/rabbitmq/mnesia", "/opt/bitnami/rabbitmq/.rabbitmq/mnesia", "/bitnami/rabbitmq/mnesia")
_LEFT = "queues of holdfast"
_HANDLING = r"cluster_partition_handling[ ,=]*[{a-z_]*"


class _Failover(Failover):
    def succeeded(self) -> float:
        """A confirm names no server. But while the fault lasts, only another than the former leader can give one."""
        found = self.traffic.run.attempts(self.traffic.leading)
        return min((one.end for one in found if one.ok and one.start > self.in_effect), default=math.inf)

    def led_after(self) -> tuple[str, str]:
        seen = self.store.leadership(Deadline(LOOK_S))
        return (seen.leader.name, str(seen.term)) if seen.leader else ("a server that does not tell", "none")


class RabbitMq(
    PartitionedStore,
    ConsumesMessages,
    ExplainsDowntime,
    ExplainsLostWrites,
    GuardsEviction,
    GuardsOutage,
    ReadsPlaces,
    RemovesTestData,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    VerifiesGuesses,
    WritesToMember,
):
    """Each queue has a leader of its own. The team's queues are only ever looked at through the management API."""

    entry: RabbitMqSection
    disk_needed = _ROOM

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._servers = Servers(self, self.entry)
        self._own: dict[str, Mapping[str, Any]] = {}  # by name: how each of holdfast's queues is declared
        self._unwritten: Sequence[Finding] = ()  # of the queue that was copied

    @property
    def checkers(self) -> Sequence[Checker]:
        return (AtLeastOnce(), InOrder())

    def leaderships(self, deadline: Deadline) -> Mapping[str, Leadership]:
        del deadline  # each question has a short time of its own
        return members.leaderships(self._servers, [*self._own], self.entry.least)

    def incident(self, world: World) -> Failover:
        was = super().incident(world)
        return _Failover(world, world.traffic, was.leader, was.before, noun=was.noun, partition=was.partition)

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Any server may have a queue that the profile does not name."""
        return bool(pods)

    def try_out(self) -> list[str]:
        """Also signs in by AMQP."""
        self._servers.amqp(self._servers.answering(), "sign_in", {})
        return super().try_out()

    def risks(self, deadline: Deadline) -> list[str]:
        del deadline
        pod = self._servers.answering()
        knows_folder = self._tells_its_folder(pod)  # first, because any volume passes if the folder is unknown
        risks = [
            *(finding for finding in self._of_queues() if finding.rule.stops is Stops.PRIMARY),
            *self.not_persistent(),
        ]
        if not risks and not knows_folder:
            raise Unknown(
                Explanation(
                    f"{pod.name} does not tell where it keeps its data, so that may lie beside its volume",
                    remedies=["Set `management_agent.disable_metrics_collector = false`, or RABBITMQ_MNESIA_BASE."],
                )
            )
        return risks

    def verify_guess(self, guess: Finding) -> Sequence[Finding]:
        pods_by_node, nodes_seen_by_pod, _ = self._servers.look()
        return rules.verify_guess(guess, {node: pod.name for node, pod in pods_by_node.items()}, nodes_seen_by_pod)

    def other_risks(self) -> Sequence[str]:
        return [one for one in self._of_queues() if one.rule.stops is Stops.NOTHING]

    def why_down(self) -> Sequence[str]:
        weakest = min(self._teams(), key=lambda one: one.strength)
        return [one.of(self.name) for one in rules.detect_too_few_copies(weakest) if self.entry.copies]

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        return [one.of(self.name) for one in self._unwritten] if any(one.lost for one in verdicts) else ()

    def split_risks(self) -> Sequence[str]:
        """Only Mnesia, the metadata store before Khepri, can be split. The API does not tell its setting."""
        if not self.entry.copies:
            return ()
        pod = self._servers.answering()
        with contextlib.suppress(AccessDenied):  # before 3.13, which has no Khepri, they are for administrators
            flags = self._servers.get(pod, "feature-flags")[0] or ()
            if any((one["name"], one["state"]) == ("khepri_db", "enabled") for one in flags):
                return ()
        nodes = self._servers.get(pod, "nodes?columns=config_files")[0]
        handling = self._partition_handling(pod, {path for one in nodes for path in one.get("config_files", ())})
        return rules.detect_unsafe_partition_handling(pod.name, handling)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the limit of the virtual host, if it has one."""
        pod, vhost = self._servers.answering(), self._servers.vhost
        for entry in self._servers.get(pod, f"vhost-limits/{vhost}")[0] or ():
            if (limit := entry["value"].get("max-connections", -1)) >= 0:
                used = len(self._servers.get(pod, f"vhosts/{vhost}/connections?columns=name")[0] or ())
                return [ConnectionLimit(f'the virtual host "{self.entry.vhost}"', "max-connections", limit, used)]
        return []

    def room(self) -> Sequence[str]:
        """Where holdfast's messages could set off an alarm, which blocks every sender of the cluster."""
        columns = "name,running,mem_used,mem_limit,disk_free,disk_free_limit"
        pod, found = self._servers.answering(), list[str]()
        for node in (one for one in self._servers.get(pod, f"nodes?columns={columns}")[0] if one["running"]):
            for what, high, low in (("memory", "mem_limit", "mem_used"), ("disk", "disk_free", "disk_free_limit")):
                if not (isinstance(node.get(high), int) and isinstance(node.get(low), int)):
                    attach_caveat(f"{node['name']} does not tell how far it is from its {what} alarm.")
                else:
                    found += rules.detect_near_alarm(node["name"], what, node[high] - node[low], _ROOM)
        if not found:
            try:
                self._servers.get(pod, "health/checks/alarms")  # needs no statistics
            except Silent as error:
                found.append(rules.failed_alarm_check(error))
        return found

    def data_folders(self, pod: Pod) -> list[str]:
        """As its statistics tell; without them, as its variables do, or the usual folder that it has a volume for."""
        own = [node for node, one in self._servers.look()[0].items() if one.uid == pod.uid]
        nodes = self._servers.get(pod, "nodes?columns=name,db_dir")[0] or ()
        containers = self.system.cluster.get("pods", pod.name, self.system.namespace)["spec"]["containers"]
        server = next((one for one in containers if one["name"] == self.entry.container), containers[0])
        variables = {one["name"]: one.get("value") for one in server.get("env", [])}
        mounts = tuple(f"{one['mountPath'].rstrip('/')}/" for one in server.get("volumeMounts", []))
        folders = [one.get("db_dir") for one in nodes if one["name"] in own]
        folders += [variables.get(f"RABBITMQ_MNESIA_{which}") for which in ("DIR", "BASE")]
        folders += [one for one in _USUAL_FOLDERS if f"{one}/".startswith(mounts)]
        return [one for one in folders if one][:1]

    def demand_restartable(self) -> None:
        """Raise Skipped where `allow.data_loss` would let an outage pass although its pods could not start again."""
        if self.entry.recovered_by or not self.system.profile.allow.data_loss:
            return
        if all(body["spec"].get("podManagementPolicy") == "Parallel" for body in self.system.parts.objects(self.name)):
            return
        for finding in self.findings(Deadline(LOOK_S), Stops.OUTAGE):
            if finding.rule is IN_ORDER:
                raise Skipped(f"{finding.text}; set `podManagementPolicy: Parallel`, or `recovered_by` in the profile")

    def demand_evictable(self, pods: Sequence[Pod]) -> None:
        """The operator's preStop hook waits for a week while a replicated queue needs the server."""
        for pod in pods:
            spec = self.system.cluster.get("pods", pod.name, self.system.namespace)["spec"]
            waits = any("preStop" in one.get("lifecycle", {}) for one in spec["containers"])
            if waits and (grace := spec.get("terminationGracePeriodSeconds", 0)) > LONGEST_S:
                try:
                    self._servers.get(pod, *(f"health/checks/node-is-{one}-critical" for one in _NEEDED_FOR))
                except Silent as error:
                    raise unsafe_target(
                        f"{pod.name} was not evicted: it could stay in its preStop hook for {grace / 3600:.1f} hours, "
                        f"since it does not confirm that every replicated queue can do without it ({error}).",
                        "Add members to each queue that `rabbitmq-queues check_if_node_is_quorum_critical` names.",
                    ) from error

    def write(self) -> Traffic:
        """Send to a new queue that copies the team's weakest one and is led by the same server."""
        if shortages := self.room():  # `allow.data_loss` does not cover an alarm
            # A subclass may report plain texts.
            summary = "; ".join(shortage.text if isinstance(shortage, Finding) else shortage for shortage in shortages)
            raise unsafe_target(f"{the(self.name, 'The')} has too little room: {summary}.", rules.NEAR_ALARM.fix)
        ledger, like = new_ledger(self.system), min(self._teams(), key=lambda queue: queue.strength)
        self._declare(PREFIX + ledger, like)

        def sender(way: Way, name: str, rate: float) -> StoreProbe:
            return self._probe(name, rate, ledger, host=f"{way.name}.{self.system.namespace}", port=way.port)

        writers = WayWriters.start(self, self.entry.ways, sender, ledger=ledger, leading=DIRECT, rate=_RATE)
        writers.specification = replace(writers.specification, max_rate=MOST_PER_S)
        return writers

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        probe = self._probe(MINORITY, self.system.capped(_BESIDE), traffic.ledger, host=pod.ip, keeps=True)
        return start_member_writer(self, traffic, pod, probe)

    def read_beside(self, traffic: Traffic) -> str:
        way = self.entry.ways[0]
        host = f"{way.name}.{self.system.namespace}"
        return start_consumer(
            self, traffic, self._probe("reader", _READS, traffic.ledger, host=host, port=way.port, consumes=True)
        )

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        return [ReadPlace("the queue", lambda: self._drain(traffic.ledger), drains=True)]

    def remove_own_data(self) -> str:
        """Those that have the name and the arguments that holdfast gives its queues."""
        pod = self._servers.answering()
        left = [one.name for one in self._servers.queues(pod, ()) if _OWN.fullmatch(one.name) and _is_own(one)]
        for name in left:
            self._servers.amqp(pod, "delete", {"queue": name})
        self.system.left_data.swept(_LEFT, 0.0)
        return f"the queues {', '.join(left)}" if left else ""

    def _tells_its_folder(self, pod: Pod) -> bool:
        known: Any = without_complaints("a data folder", lambda folders: [] if folders else ["none"])
        try:
            eventually(lambda _: self.data_folders(pod), known, _FIRST_STATISTICS_S, f"{pod.name} has no statistics")
        except Broken:
            return False
        return True

    def _teams(self) -> list[Queue]:
        """With their statistics, which tell of transient messages. Raises Unknown when none is there."""
        pod = self._servers.answering()
        counted = {one.name: one.told for one in self._servers.teams(pod, "")[0]}
        if not (found := self._servers.teams(pod)[0]):
            raise Unknown(f"the queues of {the(self.name)} are gone")
        policies = self._servers.policies(pod)  # before 4.0, only statistics have a queue's own
        derived = {one.name: {POLICY: policy_of(one.name, one.type, *policies)} for one in found}
        return [Queue({**counted.get(one.name, {}), **derived[one.name], **one.told}) for one in found]

    def _of_queues(self) -> list[Finding]:
        """Of the team's, and of any other whose messages a fault of the servers would cost."""
        servers, teams, persistent = self._servers, self._teams(), self.entry.persistent is not False
        pod = servers.answering()
        exchanges = {one["name"] for one in servers.get(pod, f"exchanges/{servers.vhost}?columns=name&{PLAIN}")[0]}
        others, unseen = servers.others(pod, {one.name for one in teams})
        findings: list[Finding] = []
        if self.entry.copies:
            for queue in teams:
                findings += rules.detect_too_few_copies(queue)
        for queue in teams:
            findings += rules.detect_transient(queue, persistent=persistent)
            findings += rules.detect_dropped_messages(queue, exchanges)
        for queue in others:
            findings += rules.detect_transient_elsewhere(queue)
        findings += rules.detect_hidden_queues(unseen)
        if not any(finding.rule.stops is Stops.PRIMARY for finding in findings):  # else it is red whatever the answer
            for queue in teams:
                self._is_persistent(queue)
        return findings

    def _is_persistent(self, queue: Queue) -> bool:
        """Return whether its messages are persistent. Raise Unknown if that matters and the profile does not say."""
        if queue.holds_transient:
            return False
        if self.entry.persistent is None and queue.type == "classic" and queue.told["durable"]:
            raise Unknown(
                Explanation(
                    f"{queue.name} is a classic queue, which writes only persistent messages to disk",
                    remedies=["Say in the profile whether applications send them so (persistent: true or false)."],
                )
            )
        return self.entry.persistent is not False

    def _declare(self, name: str, like: Queue) -> None:
        servers, persistent = self._servers, self._is_persistent(like)
        pod = servers.look()[0].get(like.leader) or servers.answering()
        policy = policy_of(name, like.type, *servers.policies(pod))  # federation would begin with the declaration
        unlike = like.type == "classic" and like.policy.get("ha-mode") != policy.get("ha-mode")
        self._refuse([*unfit(policy), *(["another ha-mode than the team's"] if unlike else [])])
        how = {"queue": name, "durable": like.told["durable"], "arguments": like.arguments_of_copy(name)}
        remedy = f"`holdfast uninstall` removes them, and so does the server after {LIFE_S // 60} minutes without use."
        left = Leftover(f'the store "{self.name}"', _LEFT, name, remedy)
        servers.amqp(pod, "sign_in", {})
        self.system.left_data.removed_by("remove holdfast's queue", lambda: self._remove(name), left)
        self._own[name], self._unwritten = (
            {**how, "persistent": persistent},
            [*rules.detect_transient(like, persistent=persistent)],
        )
        try:
            servers.amqp(pod, "declare", how)
        except AccessDenied:
            del self._own[name]
            raise
        for made in servers.queues(pod, [name]):
            self._refuse(unfit(made.policy))

    def _refuse(self, settings: Sequence[str]) -> None:
        if settings:
            raise Unknown(
                Explanation(
                    f"the policies of {the(self.name)} give holdfast's queue {', '.join(settings)}, "
                    "so nothing was sent",
                    remedies=[
                        "Add a policy of higher priority for the pattern `^holdfast\\.`, with the mirroring of the "
                        "team's queues if they have any, and without limits or federation."
                    ],
                )
            )

    def _remove(self, name: str) -> None:
        if name in self._own:
            self._servers.amqp(self._servers.answering(), "delete", {"queue": name})
            del self._own[name]

    def _probe(self, name: str, rate: float, ledger: str, **settings: object) -> StoreProbe:
        return StoreProbe(_PROBE, name, rate, ledger, {**self._servers.login, **self._own[PREFIX + ledger], **settings})

    def _drain(self, ledger: str) -> Iterator[StoredRow]:
        """What was handed to the reader before has no place in the order: a server may put it back anywhere."""
        drained = self._servers.amqp(self._servers.answering(), "drain", self._own[PREFIX + ledger], _DRAIN_S)
        for at, (text, again) in enumerate(drained["messages"]):
            client, seq = (note.client, note.seq) if (note := read_note(text)) else ("unreadable", at)
            yield replace(row_of_note(ledger, client, seq, text), partition=f"again {at}" if again else "")

    def _partition_handling(self, pod: Pod, files: Collection[str]) -> str:
        """From its configuration files, of which nothing else leaves the pod. Empty where they cannot be read."""
        if not files or self.system.profile.lacks.exec:
            return ""
        in_turn = sorted(files, key=lambda path: (path.endswith(".config"), "conf.d" in path, path))  # the last counts
        command = ["grep", "-ho", f"^[^#%]*{_HANDLING}", *in_turn]
        try:
            told = self.system.cluster.exec(
                self.system.namespace, pod.name, command, container=self.entry.container or None
            )
        except ApiError:
            return ""
        values = re.findall(r"cluster_partition_handling[ ,={]+(\w+)", told.stdout)
        return values[-1] if values else "ignore" if told.code == 1 else ""


def _is_own(queue: Queue) -> bool:
    return bool(queue.told["arguments"].get("x-dead-letter-routing-key") == f"{queue.name}.nowhere")
