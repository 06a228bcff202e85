"""The store class for RabbitMQ: its health and findings, and the life cycle of holdfast's test queue."""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.plugin.faults import ApiError
from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    MEMBER_QUERY_TIMEOUT_S,
    MINORITY,
    AccessDenied,
    AtLeastOnce,
    Broken,
    Checker,
    Complaint,
    ConnectionLimit,
    ConsumesMessages,
    Deadline,
    EndpointWriters,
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
    World,
    WriteEndpoint,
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
from holdfast.stores.rabbitmq.queues import (
    MAX_MESSAGES_PER_S,
    POLICY,
    PREFIX,
    TEST_QUEUE_EXPIRY_S,
    Queue,
    effective_policy,
    unsuitable_policy_settings,
)
from holdfast.stores.rabbitmq.rules import ORDERED_START
from holdfast.stores.rabbitmq.section import RabbitMqSection
from holdfast.stores.rabbitmq.servers import WITHOUT_STATISTICS, RabbitMqRequestFailed, RabbitMqServers
lazy from holdfast.plugin.probe import read_note

_PROBE_MODULE = f"{__package__}.probe"
_WRITES_PER_S = 20.0
_MEMBER_WRITES_PER_S = 10.0
_POLLS_PER_S = 5.0
_DRAIN_TIMEOUT_S = 120.0
_FIRST_STATISTICS_S = 10.0  # a node has none for the first 5 seconds in which it serves
_MIB = 2**20
# The memory and disk space that must be left before an alarm: a kilobyte for each message of the longest scenario.
_HEADROOM_BYTES = 64 * _MIB
_TEST_QUEUE_NAME = re.compile(rf"{re.escape(PREFIX)}[\w-]+-[0-9a-f]{{6}}")
_CRITICAL_NODE_CHECKS = ("quorum", "mirror-sync")  # the latter check exists only before 4.0
_DEFAULT_DATA_FOLDERS = (
    "/var/lib/rabbitmq/mnesia",
    "/opt/bitnami/rabbitmq/.rabbitmq/mnesia",
    "/bitnami/rabbitmq/mnesia",
)
_LEFTOVER_KIND = "queues of holdfast"
_PARTITION_HANDLING_PATTERN = r"cluster_partition_handling[ ,=]*[{a-z_]*"


class _QueueFailover(Failover):
    """A failover of a queue's leader. Publisher confirms do not say which server is the leader."""

    def takeover_time(self) -> float:
        """Return when the first message sent after the fault took effect was confirmed, or infinity if none was.

        While the fault lasts, only a new leader can confirm a message.
        """
        attempts = self.traffic.run.attempts(self.traffic.leading)
        return min(
            (attempt.end for attempt in attempts if attempt.ok and attempt.start > self.injected_at), default=math.inf
        )

    def final_primary(self) -> tuple[str, str]:
        """Return the name and Raft term of the queue's current leader, for the report."""
        state = self.store.leadership(Deadline(MEMBER_QUERY_TIMEOUT_S))
        return (state.leader.name, str(state.term)) if state.leader else ("an unknown server", "none")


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
    """A RabbitMQ under test. Each queue has its own leader. Application queues are only inspected, never used."""

    entry: RabbitMqSection
    disk_needed = _HEADROOM_BYTES

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._servers = RabbitMqServers(self, self.entry)
        self._test_queues: dict[str, Mapping[str, Any]] = {}  # queue name -> its declaration
        self._transient_findings: Sequence[Finding] = ()  # about the queue whose settings were copied

    @property
    def checkers(self) -> Sequence[Checker]:
        """The guarantees to verify: every confirmed message is delivered at least once, and in order."""
        return (AtLeastOnce(), InOrder())

    def leaderships(self, deadline: Deadline) -> Mapping[str, Leadership]:
        """Return the leader and health of each queue by name, starting with the test queue."""
        del deadline  # each request has its own short timeout
        return members.leaderships(self._servers, [*self._test_queues], self.entry.min_pods)

    def incident(self, world: World) -> Failover:
        """Record the queue's leader just before a fault, and return the object that tracks the failover."""
        return _QueueFailover.before_fault(world, self)

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return True unless `pods` is empty, because any server may lead a queue that the profile does not list."""
        return bool(pods)

    def try_out(self) -> Sequence[Complaint]:
        """Log in by AMQP and to the management API, and report leadership problems for `holdfast profile check`."""
        self._servers.run_amqp_query(self._servers.responding_pod(), "sign_in", {})
        return super().try_out()

    def risks(self, deadline: Deadline) -> list[Complaint]:
        """Return the queue and volume settings under which losing a server could lose a confirmed message."""
        del deadline
        pod = self._servers.responding_pod()
        knows_folder = self._await_data_folder(pod)  # first, because any volume passes if the folder is unknown
        risks: list[Complaint] = [
            *(finding for finding in self._queue_findings() if finding.rule.stops is Stops.PRIMARY),
            *self.ephemeral_data_risks(),
        ]
        if not risks and not knows_folder:
            raise Unknown(
                Explanation(
                    f"{pod.name} does not report its data directory, so holdfast cannot check that it is on a volume",
                    remedies=["Set `management_agent.disable_metrics_collector = false`, or RABBITMQ_MNESIA_BASE."],
                )
            )
        return risks

    def verify_guess(self, guess: Finding) -> Sequence[Finding]:
        """Check a finding that was guessed from the manifests against the servers. Return the findings that hold."""
        pods_by_node, nodes_seen_by_pod, _ = self._servers.fetch_nodes()
        return rules.verify_guess(guess, {node: pod.name for node, pod in pods_by_node.items()}, nodes_seen_by_pod)

    def other_risks(self) -> Sequence[Complaint]:
        """Return the findings about queues that block no fault."""
        return [finding for finding in self._queue_findings() if finding.rule.stops is Stops.NOTHING]

    def why_down(self) -> Sequence[Complaint]:
        """Return a finding if the weakest queue of a cluster has too few replicas to work while a server is down."""
        weakest = min(self._fetch_application_queues(), key=lambda queue: queue.durability_rank)
        if not self.entry.copies:
            return []
        return [finding.of(self.name) for finding in rules.detect_too_few_copies(weakest)]

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[Complaint]:
        """Return the settings that keep messages off the disk as the likely causes, if any message was lost."""
        if not any(verdict.lost for verdict in verdicts):
            return ()
        return [finding.of(self.name) for finding in self._transient_findings]

    def split_risks(self) -> Sequence[Complaint]:
        """Report a `cluster_partition_handling` that allows split brain, which affects Mnesia but not Khepri."""
        if not self.entry.copies:
            return ()
        pod = self._servers.responding_pod()
        with contextlib.suppress(AccessDenied):  # versions before 3.13 show flags only to admins, and have no Khepri
            flags = self._servers.get(pod, "feature-flags")[0] or ()
            if any((flag["name"], flag["state"]) == ("khepri_db", "enabled") for flag in flags):
                return ()
        # The management API does not expose the setting, so read it from the files.
        config_files: set[str] = set()
        for node in self._servers.get(pod, "nodes?columns=config_files")[0]:
            config_files.update(node.get("config_files", ()))
        handling = self._read_partition_handling(pod, config_files)
        return rules.detect_unsafe_partition_handling(pod.name, handling)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the virtual host's connection limit and usage, if it has a limit."""
        pod, vhost = self._servers.responding_pod(), self._servers.vhost
        for entry in self._servers.get(pod, f"vhost-limits/{vhost}")[0] or ():
            if (limit := entry["value"].get("max-connections", -1)) >= 0:
                used = len(self._servers.get(pod, f"vhosts/{vhost}/connections?columns=name")[0] or ())
                return [ConnectionLimit(f'the virtual host "{self.entry.vhost}"', "max-connections", limit, used)]
        return []

    def space_shortages(self) -> Sequence[Complaint]:
        """Report the nodes where test messages could trigger a memory or disk alarm, which blocks all publishers."""
        columns = "name,running,mem_used,mem_limit,disk_free,disk_free_limit"
        pod = self._servers.responding_pod()
        findings: list[Complaint] = []
        for node in self._servers.get(pod, f"nodes?columns={columns}")[0]:
            if not node["running"]:
                continue
            for resource, high, low in (("memory", "mem_limit", "mem_used"), ("disk", "disk_free", "disk_free_limit")):
                if isinstance(node.get(high), int) and isinstance(node.get(low), int):
                    findings += rules.detect_near_alarm(node["name"], resource, node[high] - node[low], _HEADROOM_BYTES)
                else:
                    attach_caveat(f"{node['name']} does not report how close its {resource} alarm is: check that.")
        if not findings:
            try:
                self._servers.get(pod, "health/checks/alarms")  # needs no statistics
            except RabbitMqRequestFailed as error:
                findings.append(rules.failed_alarm_check(error))
        return findings

    def data_folders(self, pod: Pod) -> list[str]:
        """Return a list with the server's data directory, or an empty list if that is unknown.

        Try the node's statistics, then its environment variables, then the default directories that are on a volume.
        """
        pods_by_node, _, _ = self._servers.fetch_nodes()
        node_names = [name for name, node_pod in pods_by_node.items() if node_pod.uid == pod.uid]
        nodes = self._servers.get(pod, "nodes?columns=name,db_dir")[0] or ()
        spec = self.spec_of(pod)
        folders = [node.get("db_dir") for node in nodes if node["name"] in node_names]
        folders += [spec.variables.get(f"RABBITMQ_MNESIA_{suffix}") for suffix in ("DIR", "BASE")]
        folders += [folder for folder in _DEFAULT_DATA_FOLDERS if spec.mount_of(folder) is not None]
        return [folder for folder in folders if folder][:1]

    def demand_restartable(self) -> None:
        """Raise Skipped if pods that start in order could deadlock after a total outage.

        This is needed only with `allow.data_loss`, which would otherwise let the outage go ahead.
        """
        if self.entry.recovered_by or not self.system.profile.may_lose_data(self.name):
            return
        if self.entry.is_compose_service:  # Docker restarts each container on its own
            return
        if all(body["spec"].get("podManagementPolicy") == "Parallel" for body in self.system.parts.objects(self.name)):
            return
        for finding in self.findings(Deadline(MEMBER_QUERY_TIMEOUT_S), Stops.OUTAGE):
            if finding.rule is ORDERED_START:
                raise Skipped(f"{finding.text}; set `podManagementPolicy: Parallel`, or `recovered_by` in the profile")

    def demand_evictable(self, pods: Sequence[Pod]) -> None:
        """Raise Refusal if an evicted pod could get stuck in its preStop hook.

        The operator's hook waits for up to a week while a replicated queue needs the server.
        """
        for pod in pods:
            spec = self.system.cluster.get("pods", pod.name, self.system.namespace)["spec"]
            has_pre_stop = any("preStop" in container.get("lifecycle", {}) for container in spec["containers"])
            grace = spec.get("terminationGracePeriodSeconds", 0)
            if has_pre_stop and grace > MAX_PROBE_RUN_S:
                try:
                    self._servers.get(
                        pod, *(f"health/checks/node-is-{check}-critical" for check in _CRITICAL_NODE_CHECKS)
                    )
                except RabbitMqRequestFailed as error:
                    raise unsafe_target(
                        f"{pod.name} was not evicted: it could stay in its preStop hook for {grace / 3600:.1f} hours, "
                        f"since it does not confirm that every replicated queue can do without it ({error}).",
                        "Add members to each queue that `rabbitmq-queues check_if_node_is_quorum_critical` names.",
                    ) from error

    def write(self) -> Traffic:
        """Declare a test queue with the settings and leader of the weakest application queue, and start publishing."""
        if shortages := self.space_shortages():  # `allow.data_loss` does not cover an alarm
            # A subclass may report plain texts.
            summary = "; ".join(map(str, shortages))
            problem = f"{the(self.name, 'The')} has too little free memory or disk space: {summary}."
            raise unsafe_target(problem, rules.NEAR_ALARM.fix)
        ledger = new_ledger(self.system)
        template = min(self._fetch_application_queues(), key=lambda queue: queue.durability_rank)
        self._declare_test_queue(PREFIX + ledger, template)

        def publisher_spec(endpoint: WriteEndpoint, name: str, rate: float) -> StoreProbe:
            return self._probe_spec(name, rate, ledger, host=self.host_of(endpoint.name), port=endpoint.port)

        writers = EndpointWriters.start(
            self, self.entry.write_endpoints, publisher_spec, ledger=ledger, leading=DIRECT, rate=_WRITES_PER_S
        )
        writers.specification = replace(writers.specification, max_rate=MAX_MESSAGES_PER_S)
        return writers

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        """Start a publisher that stays connected to this server, and return its probe's name."""
        probe = self._probe_spec(
            MINORITY, self.system.cap_rate(_MEMBER_WRITES_PER_S), traffic.ledger, host=pod.ip, keeps=True
        )
        return start_member_writer(self, traffic, pod, probe)

    def read_beside(self, traffic: Traffic) -> str:
        """Start a consumer of the test queue, and return its probe's name."""
        endpoint = self.entry.write_endpoints[0]
        host = self.host_of(endpoint.name)
        return start_consumer(
            self,
            traffic,
            self._probe_spec("reader", _POLLS_PER_S, traffic.ledger, host=host, port=endpoint.port, consumes=True),
        )

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        """Return the test queue as the only source from which the messages are read back. Reading empties it."""
        return [ReadPlace("the queue", lambda: self._drain(traffic.ledger), drains=True)]

    def remove_own_data(self) -> str:
        """Delete the test queues that earlier runs left behind. Return a description of them, or "" if none."""
        pod = self._servers.responding_pod()
        leftovers = [
            queue.name
            for queue in self._servers.queues(pod, ())
            if _TEST_QUEUE_NAME.fullmatch(queue.name) and _has_ownership_mark(queue)
        ]
        for name in leftovers:
            self._servers.run_amqp_query(pod, "delete", {"queue": name})
        self.system.left_data.forget_removed(_LEFTOVER_KIND, 0.0)
        return f"the queues {', '.join(leftovers)}" if leftovers else ""

    def _await_data_folder(self, pod: Pod) -> bool:
        """Wait briefly until the server's data directory is known, and return whether it is."""
        known: Any = without_complaints("a data folder", lambda folders: [] if folders else ["none"])
        try:
            eventually(lambda _: self.data_folders(pod), known, _FIRST_STATISTICS_S, f"{pod.name} has no statistics")
        except Broken:
            return False
        return True

    def _fetch_application_queues(self) -> list[Queue]:
        """Return the application queues with their policies and statistics. Raise Unknown if they are all gone.

        The statistics reveal transient messages.
        """
        pod = self._servers.responding_pod()
        with_statistics, _ = self._servers.fetch_application_queues(pod, "")
        statistics = {queue.name: queue.api_fields for queue in with_statistics}
        queues, _ = self._servers.fetch_application_queues(pod)
        if not queues:
            raise Unknown(f"the queues of {the(self.name)} are gone")
        policies = self._servers.policies(pod)  # before 4.0, a queue's effective policy is only in its statistics
        merged: list[Queue] = []
        for queue in queues:
            policy = effective_policy(queue.name, queue.type, *policies)
            merged.append(Queue({**statistics.get(queue.name, {}), POLICY: policy, **queue.api_fields}))
        return merged

    def _queue_findings(self) -> list[Finding]:
        """Return the findings of the application queues, and of others that would lose messages in a fault."""
        servers = self._servers
        queues = self._fetch_application_queues()
        persistent = self.entry.persistent is not False
        pod = servers.responding_pod()
        exchanges = {
            exchange["name"]
            for exchange in servers.get(pod, f"exchanges/{servers.vhost}?columns=name&{WITHOUT_STATISTICS}")[0]
        }
        other_queues, hidden_count = servers.fetch_other_queues(pod, {queue.name for queue in queues})
        findings: list[Finding] = []
        if self.entry.copies:
            for queue in queues:
                findings += rules.detect_too_few_copies(queue)
        for queue in queues:
            findings += rules.detect_transient(queue, persistent=persistent)
            findings += rules.detect_dropped_messages(queue, exchanges)
        for queue in other_queues:
            findings += rules.detect_transient_elsewhere(queue)
        findings += rules.detect_hidden_queues(hidden_count)
        # Require `persistent` in the profile only if the check does not fail anyway.
        if not any(finding.rule.stops is Stops.PRIMARY for finding in findings):
            for queue in queues:
                self._is_persistent(queue)
        return findings

    def _is_persistent(self, queue: Queue) -> bool:
        """Return whether a queue's messages are persistent. Raise Unknown if that matters and the profile omits it."""
        if queue.holds_transient:
            return False
        if self.entry.persistent is None and queue.type == "classic" and queue.api_fields["durable"]:
            raise Unknown(
                Explanation(
                    f"{queue.name} is a classic queue, which writes only persistent messages to disk",
                    remedies=["Set `persistent: true` or `false` in the profile, to match how applications publish."],
                )
            )
        return self.entry.persistent is not False

    def _declare_test_queue(self, name: str, template: Queue) -> None:
        """Declare a test queue with the settings of `template`, on its leader, and register its removal.

        Raise Unknown if a policy would distort the test.
        """
        servers = self._servers
        persistent = self._is_persistent(template)
        pods_by_node, _, _ = servers.fetch_nodes()
        pod = pods_by_node.get(template.leader) or servers.responding_pod()
        # Check the policy first, because federation would start as soon as the queue is declared.
        policy = effective_policy(name, template.type, *servers.policies(pod))
        unsuitable = unsuitable_policy_settings(policy)
        if template.type == "classic" and template.policy.get("ha-mode") != policy.get("ha-mode"):
            unsuitable.append("a different ha-mode than your queues")
        self._reject_policy_settings(unsuitable)
        declaration = {
            "queue": name,
            "durable": template.api_fields["durable"],
            "arguments": template.arguments_for_test_queue(name),
        }
        expiry_minutes = TEST_QUEUE_EXPIRY_S // 60
        remedy = (
            f"`holdfast uninstall` removes them, and so does the server after {expiry_minutes} minutes without use."
        )
        leftover = Leftover(f'the store "{self.name}"', _LEFTOVER_KIND, name, remedy)
        servers.run_amqp_query(pod, "sign_in", {})
        self.system.left_data.register_removal(
            "remove holdfast's queue", lambda: self._delete_test_queue(name), leftover
        )
        self._test_queues[name] = {**declaration, "persistent": persistent}
        self._transient_findings = list(rules.detect_transient(template, persistent=persistent))
        try:
            servers.run_amqp_query(pod, "declare", declaration)
        except AccessDenied:
            del self._test_queues[name]
            raise
        for declared in servers.queues(pod, [name]):
            self._reject_policy_settings(unsuitable_policy_settings(declared.policy))

    def _reject_policy_settings(self, settings: Sequence[str]) -> None:
        """Raise Unknown to report these policy settings as unsuitable for the test queue, if there are any."""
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

    def _delete_test_queue(self, name: str) -> None:
        if name in self._test_queues:
            self._servers.run_amqp_query(self._servers.responding_pod(), "delete", {"queue": name})
            del self._test_queues[name]

    def _probe_spec(self, name: str, rate: float, ledger: str, **settings: object) -> StoreProbe:
        """Return the specification of a publisher or consumer of the test queue, for the observer to run."""
        return StoreProbe(
            _PROBE_MODULE, name, rate, ledger, {**self._servers.login, **self._test_queues[PREFIX + ledger], **settings}
        )

    def _drain(self, ledger: str) -> Iterator[StoredRow]:
        """Consume and yield all messages that remain in the test queue.

        A server may requeue a redelivered message anywhere, so each gets its own partition, which exempts it from the
        order check.
        """
        drained = self._servers.run_amqp_query(
            self._servers.responding_pod(), "drain", self._test_queues[PREFIX + ledger], _DRAIN_TIMEOUT_S
        )
        for index, (text, redelivered) in enumerate(drained["messages"]):
            note = read_note(text)
            client, seq = (note.client, note.seq) if note else ("unreadable", index)
            yield replace(row_of_note(ledger, client, seq, text), partition=f"again {index}" if redelivered else "")

    def _read_partition_handling(self, pod: Pod, files: Collection[str]) -> str:
        """Return `cluster_partition_handling` from a pod's configuration files, or "" if they cannot be read.

        grep runs in the pod, so nothing else in those files leaves it.
        """
        if not files or self.system.profile.lacks.exec:
            return ""
        # Later files override earlier ones.
        ordered_files = sorted(files, key=lambda path: (path.endswith(".config"), "conf.d" in path, path))
        command = ["grep", "-ho", f"^[^#%]*{_PARTITION_HANDLING_PATTERN}", *ordered_files]
        try:
            result = self.system.platform.exec(
                self.system.namespace, pod.name, command, container=self.entry.container or None
            )
        except ApiError:
            return ""
        values = re.findall(r"cluster_partition_handling[ ,={]+(\w+)", result.stdout)
        if values:
            return str(values[-1])
        return "ignore" if result.code == 1 else ""  # if grep found no match, RabbitMQ's default applies


def _has_ownership_mark(queue: Queue) -> bool:
    """Return whether a queue has the dead-letter routing key that holdfast gives its test queues."""
    return bool(queue.api_fields["arguments"].get("x-dead-letter-routing-key") == f"{queue.name}.nowhere")
