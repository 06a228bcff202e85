"""The store class for Kafka: its health and findings, and the life cycle of holdfast's test topic."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.plugin.ownership import NO_PROOF, owns_container
from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    MINORITY,
    NOT_DERIVED,
    AtLeastOnce,
    Broken,
    Checker,
    Complaint,
    ConsumesMessages,
    Deadline,
    EstimatesTakeover,
    ExplainsDowntime,
    ExplainsLostWrites,
    Explanation,
    InOrder,
    Installation,
    Leadership,
    LedgerVerdict,
    Leftover,
    PartitionedStore,
    Pod,
    ProbePlan,
    ReadPlace,
    ReadsPlaces,
    RecoveryBudget,
    RemovesTestData,
    ReportsOtherRisks,
    StoredRow,
    StoreProbe,
    Traffic,
    Unknown,
    World,
    Writers,
    WritersSpec,
    WritesToMember,
    access_denied,
    attach_caveat,
    budget,
    eventually,
    explanation_of,
    new_ledger,
    row_of_note,
    start_consumer,
    start_member_writer,
    without_complaints,
)
from holdfast.stores.kafka.section import KafkaSection
lazy from holdfast.plugin.probe import read_note
lazy from holdfast.stores.kafka import rules
lazy from holdfast.stores.kafka.brokers import Brokers
lazy from holdfast.stores.kafka.settings import BROKER_KEYS, OFFSETS, TAKEOVER_KEYS, TOPIC_KEYS, KafkaSettings, Topic
lazy from holdfast.stores.kafka.view import KafkaView

_WRITES_PER_S = 20.0
_MAX_WRITES_PER_S = 100.0
_MEMBER_WRITES_PER_S = 10.0
_POLLS_PER_S = 5.0
_TOPIC_READY_TIMEOUT_S = 30.0  # until every broker knows a new topic
# Follows the profile's prefix. MirrorMaker skips topics that end in ".replica".
_TEST_TOPIC_PATTERN = r"holdfast-[a-z0-9]+-[0-9a-f]{6}\.replica"
_UNKNOWN_TOPIC_ERROR = "UNKNOWN_TOPIC_OR_PARTITION"
_LEFTOVER_KIND = "topics of holdfast"
_DESCRIBE_REMEDY = "Grant the account Describe and DescribeConfigs on your topics. It needs neither Read nor Write."


class Kafka(
    PartitionedStore,
    ConsumesMessages,
    EstimatesTakeover,
    ExplainsDowntime,
    ExplainsLostWrites,
    ReadsPlaces,
    RemovesTestData,
    ReportsOtherRisks,
    WritesToMember,
):
    """A Kafka cluster under test. Faults target the leader of holdfast's test topic, which has one partition."""

    entry: KafkaSection

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._brokers = Brokers(self, self.entry)
        self._test_topic = ""  # empty unless the topic exists
        self._traffic: Traffic | None = None
        self._uses_consumer_group = False

    @property
    def checkers(self) -> Sequence[Checker]:
        """The guarantees to verify: every confirmed message is delivered at least once, and in order."""
        return AtLeastOnce(), InOrder(pipelined=True)

    def leaderships(self, deadline: Deadline) -> Mapping[str, Leadership]:
        """Return the leader and health of a sample of partitions by name, starting with that of the test topic."""
        del deadline  # each query has its own short timeout
        view, topics = self._fetch_view_and_topics()
        test_topics = [self._test_topic] if self._test_topic else []
        # A fault also hits the topics that the profile does not list.
        other_topics = [name for name in view.topics if name not in topics and not _has_test_topic_name(name)]
        return view.leaderships([*test_topics, *topics, *other_topics])

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the settings under which losing a broker could lose a confirmed message."""
        del deadline
        return [*rules.detect_message_loss(self._fetch_settings()), *self.ephemeral_data_risks()]

    def ephemeral_data_risks(self, among: Sequence[Pod] = ()) -> list[str]:
        """Report the brokers without a persistent volume, and also dedicated controllers, which hold all metadata."""
        ephemeral_controllers: list[str] = []
        for name in self.entry.companions(self.name):
            specs = self.system.parts.specs(name)
            ephemeral_controllers.extend(pod for pod, spec in specs.items() if not spec.outlasts())
        risks = list(super().ephemeral_data_risks(among))
        if ephemeral_controllers:
            names = ", ".join(sorted(ephemeral_controllers))
            risks.append(f"the controllers' metadata is not on a persistent volume: {names}")
        return risks

    def other_risks(self) -> Sequence[Complaint]:
        """Return the findings that block no fault: availability risks, unsafe defaults and unreadable settings."""
        settings = self._fetch_settings()
        defaults = rules.detect_weak_defaults(settings.broker, self.entry.min_pods)
        return [
            *rules.detect_blocked_producers(settings),
            *rules.detect_blocked_consumers(settings),
            *defaults,
            *rules.detect_hidden_settings(settings),
        ]

    def why_down(self) -> Sequence[Complaint]:
        """Return the settings that block producers or consumers while one broker is down."""
        settings = self._fetch_settings()
        return [
            *rules.detect_single_replicas(settings),
            *rules.detect_blocked_producers(settings),
            *(rules.detect_blocked_consumers(settings) if self._uses_consumer_group else ()),
        ]

    def takeover(self) -> RecoveryBudget:
        """Estimate from the controller's timeouts how long it takes to replace an unresponsive leader.

        The controller fences a broker when its session times out, and a new controller restarts that timer.
        """
        broker = self._fetch_settings().broker
        if "controller" not in broker.get("process.roles", "") or not all(map(broker.get, TAKEOVER_KEYS)):
            return NOT_DERIVED  # these settings have no effect on a node that is only a broker
        return budget("takeover", *((key, int(broker[key]) / 1000) for key in TAKEOVER_KEYS), ("elections", 3))

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the broker's log and metadata directories. Raise Unknown if the account may not read them."""
        broker = self._fetch_settings(pod).broker
        if not (folders := broker.get("log.dirs") or broker.get("log.dir")):
            raise Unknown(f"the account may not read log.dirs of {pod.name}")
        return [folder.strip() for folder in [*folders.split(","), broker.get("metadata.log.dir")] if folder]

    def try_out(self) -> Sequence[Complaint]:
        """Report leadership problems for `holdfast profile check`. If there are none, dry-run creating a topic."""
        disputes = super().try_out()
        if not disputes:
            self._brokers.bootstrap_settings()
            self._create_topic(self._test_topic_name(new_ledger(self.system)), self._fetch_settings(), dry_run=True)
        return disputes

    def write(self) -> Traffic:
        """Create the test topic, register its removal, and start producing to it."""
        ledger = new_ledger(self.system)
        settings = self._fetch_settings()
        topic = self._test_topic_name(ledger)
        place = f'the store "{self.name}"'
        self._create_topic(topic, settings, dry_run=True)  # if this is rejected, there is nothing to clean up
        leftover = Leftover(
            place, _LEFTOVER_KIND, f"{self.entry.prefix}holdfast-", "`holdfast uninstall` removes them."
        )
        self.system.left_data.register_removal("remove the topic", lambda: self._remove_topic(topic), leftover)
        self._create_topic(topic, settings, dry_run=False)
        self._test_topic = topic
        try:
            has_leader: Any = without_complaints("a leader that all brokers agree on", list)
            eventually(
                lambda _: self._test_topic_leadership().disputes,
                has_leader,
                _TOPIC_READY_TIMEOUT_S,
                f"{topic} is not ready",
            )
        except Broken as error:
            raise Unknown(explanation_of(error)) from None
        view, checked_topics = self._fetch_view_and_topics()
        unchecked = [name for name in view.topics if _is_application_topic(name) and name not in checked_topics]
        if unchecked:
            attach_caveat(
                f"Faults hit whole brokers. To check the settings of {len(unchecked)} more topics, add them to "
                "`topics`."
            )
        probe = self._probe_spec(DIRECT, _WRITES_PER_S, ledger, acks=self.entry.acks)
        run = self.system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S))
        self._traffic = Writers(
            run,
            ledger,
            DIRECT,
            members=self,
            specification=WritersSpec(max_rate=self.system.cap_rate(_MAX_WRITES_PER_S)),
        )
        return self._traffic

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        """Start a producer that uses only this broker, and return its probe's name."""
        probe = self._probe_spec(MINORITY, _MEMBER_WRITES_PER_S, traffic.ledger, acks=self.entry.acks, only=pod.ip)
        return start_member_writer(self, traffic, pod, probe)

    def read_beside(self, traffic: Traffic) -> str:
        """Start a consumer of the test topic, in a consumer group if possible, and return its probe's name."""
        group, coordinated_by_leader = self._choose_consumer_group()
        self._uses_consumer_group = bool(group)
        if group and not coordinated_by_leader:
            attach_caveat("The loss of a group coordinator was not tested: no group was found that the leader manages.")
        if not group:
            attach_caveat(
                "The consumer committed no offsets, so the loss of a group coordinator was not tested: the account "
                f"sees no consumer group, or lacks Read on groups with the prefix {self.entry.prefix}holdfast-."
            )
        return start_consumer(self, traffic, self._probe_spec("reader", _POLLS_PER_S, traffic.ledger, group=group))

    def await_return(self, world: World) -> None:
        """Wait until all brokers have rejoined, unless the test topic is gone, which waiting cannot change."""
        if not self._is_test_topic_gone():
            super().await_return(world)

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        """Return the test topic as the only source from which the messages are read back."""
        return [
            ReadPlace.of_partitions(
                "the topic", {f"{self._test_topic}-0": lambda: self._read_test_topic(traffic.ledger)}
            )
        ]

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """Explain lost messages by comparing the broker that confirmed them with the next leader."""
        traffic = self._traffic
        if not traffic:
            return ()
        lost_ids: set[str] = set()
        for verdict in verdicts:
            lost_ids.update(verdict.lost)
        confirmed = [attempt for attempt in traffic.attempts(*traffic.writers) if attempt.ok]
        confirmed.sort(key=lambda attempt: attempt.end)
        lost = [attempt for attempt in confirmed if f"{attempt.probe}-{attempt.seq:06d}" in lost_ids]
        if not lost:
            return ()
        if self._is_test_topic_gone():
            return ["the test topic no longer exists on any broker"]
        if self.entry.acks == "0":
            return ["with acks=0 a message counts as accepted when it is sent, whether or not a broker stores it"]

        old_leader = lost[0].answered_by
        offsets = [attempt.position or 0 for attempt in lost]
        loss = f"offsets {min(offsets)} to {max(offsets)}, which {old_leader} had confirmed with acks={self.entry.acks}"
        later_leaders = (attempt.answered_by for attempt in confirmed if attempt.timeline > lost[0].timeline)
        new_leader = next(later_leaders, old_leader)
        if new_leader == old_leader:
            return [f"the log no longer has {loss}"]
        return [f"a replica that was behind has taken over: {new_leader} lacked {loss}"]

    def remove_own_data(self) -> str:
        """Delete the test topics that earlier runs left behind. Return a description of them, or "" if none."""
        view = self._brokers.fetch_view(None)
        if not view.metadata_by_pod:
            raise Unknown(f"the topics could not be listed: {'; '.join(view.errors_by_pod.values())}")
        removed = []
        for topic in sorted(view.topics):
            if not re.fullmatch(re.escape(self.entry.prefix) + _TEST_TOPIC_PATTERN, topic):
                continue
            if len(view.partitions(topic)) == 1 and self._was_created_by_holdfast(topic):
                self._remove_topic(topic)
                removed.append(topic)
            else:
                self.system.left_data.record_kept(f"the topic {topic}", NO_PROOF)
        self.system.left_data.forget_removed(_LEFTOVER_KIND, 0.0, prefix=f"{self.entry.prefix}holdfast-")
        return f"the topics {', '.join(removed)}" if removed else ""

    def _fetch_view_and_topics(self) -> tuple[KafkaView, Sequence[str]]:
        """Return the brokers' metadata, and the names of the application topics to check.

        Raise Unknown if there is no such topic, or if one that the profile lists is missing.
        """
        configured = self.entry.topics
        view = self._brokers.fetch_view(None)
        for topic in configured:
            if not view.metadata_by_pod or topic in view.topics:
                continue
            errors = {
                response["errors"].get(topic, "")
                for response in self._brokers.fetch_view([topic]).metadata_by_pod.values()
            }
            if "TOPIC_AUTHORIZATION_FAILED" in errors:
                raise access_denied(self.name, f"the account may not describe the topic {topic}", _DESCRIBE_REMEDY)
            if errors == {_UNKNOWN_TOPIC_ERROR} and not (view.errors_by_pod or self._test_topic):
                raise Unknown(Explanation(f"there is no topic {topic}", remedies=["Correct `topics` in the profile."]))
        topics = configured or list(filter(_is_application_topic, view.topics))
        if view.metadata_by_pod and not (topics or self._test_topic):
            raise Unknown(
                Explanation(
                    "the account sees no topic, so there are no settings to check or to copy to the test topic",
                    remedies=[f"Let the application create its topics first. {_DESCRIBE_REMEDY}"],
                )
            )
        return view, topics or ["every topic"]

    def _fetch_settings(self, pod: Pod | None = None) -> KafkaSettings:
        """Read the topic and broker settings from `pod`, or from any broker. Raise Unknown if that fails."""
        view, topics = self._fetch_view_and_topics()
        candidates: list[tuple[int, Pod]] = []
        for node in view.brokers:
            candidate = view.pod(node)
            if candidate and candidate.name in view.metadata_by_pod and (pod is None or candidate.name == pod.name):
                candidates.append((node, candidate))
        if not candidates or not all(map(view.partitions, topics)):
            raise Unknown(f"the topics' settings could not be read: {'; '.join(view.errors_by_pod.values())}")
        broker_id, broker_pod = candidates[0]
        response = self._brokers.query_any(
            [broker_pod], "settings", topics=topics, node=broker_id, topic_keys=TOPIC_KEYS, broker_keys=BROKER_KEYS
        )
        if hidden := [name for name in topics if name not in response["topics"]]:
            raise access_denied(
                self.name, f"the account may not read the settings of the topic {hidden[0]}", _DESCRIBE_REMEDY
            )

        least_replicated = {
            name: min(view.partitions(name), key=lambda partition: len(partition.replicas)) for name in topics
        }
        weakest = min(least_replicated.values(), key=lambda partition: len(partition.replicas))
        # A test of a website must hit a leader that the website uses. Otherwise hit the active controller,
        # whose loss takes longest to recover from.
        target_broker_id = weakest.leader if self.system.is_website else response["controller"]
        internal_replicas: dict[str, int] = {}
        for name, partitions in response["internal"].items():
            internal_replicas[name] = min(len(partition["replicas"]) for partition in partitions)
        return KafkaSettings(
            [Topic(name, least_replicated[name].replicas, response["topics"][name]) for name in topics],
            self.entry.acks,
            response["broker"],
            internal_replicas,
            response["hidden"],
            target_broker_id,
            response["voters"],
            is_single_broker=not self.entry.failover,
        )

    def _test_topic_name(self, ledger: str) -> str:
        """Return the name of a scenario's test topic. `ledger` is the unique id of its writes."""
        return f"{self.entry.prefix}holdfast-{ledger}.replica"

    def _test_topic_leadership(self) -> Leadership:
        """Query the brokers for the leader and health of the test topic's only partition."""
        return next(iter(self._brokers.fetch_view([self._test_topic]).leaderships([self._test_topic]).values()))

    def _is_test_topic_gone(self) -> bool:
        """Return whether every broker reports the test topic as unknown.

        A starting broker cannot cause a false alarm, because it responds only once it has all metadata.
        """
        view = self._brokers.fetch_view([self._test_topic])
        reports_unknown = [
            response["errors"].get(self._test_topic) == _UNKNOWN_TOPIC_ERROR
            for response in view.metadata_by_pod.values()
        ]
        return len(reports_unknown) >= self.entry.min_pods and all(reports_unknown) and not view.errors_by_pod

    def _create_topic(self, topic: str, settings: KafkaSettings, *, dry_run: bool) -> None:
        """Create a test topic with the weakest settings of the application topics."""
        layout = {"replicas": settings.replicas_for_test_topic(), "configs": settings.configs_for_test_topic()}
        self._brokers.query_any(self.ready_pods()[:1], "create", topic=topic, rehearse=dry_run, **layout)

    def _was_created_by_holdfast(self, topic: str) -> bool:
        """Return whether the topic's first record, or the cluster's list of runs, proves that holdfast created it."""
        ledger = topic.removeprefix(f"{self.entry.prefix}holdfast-").removesuffix(".replica")
        first_value = self._brokers.query_any(self.ready_pods(), "first_value", topic=topic)["value"]
        return owns_container(ledger, first_value, self.system.left_data.recorded_runs())

    def _remove_topic(self, topic: str) -> None:
        """Delete a test topic, and the consumer groups that are named after it."""
        pods = self.ready_pods()
        self._brokers.query_each(pods, "remove_groups", pattern=rf"{re.escape(topic)}\.\d+")
        self._brokers.query_any(pods, "remove_topics", topics=[topic])
        self._test_topic = ""

    def _probe_spec(self, name: str, rate: float, ledger: str, **extra_settings: Any) -> StoreProbe:
        """Return the specification of a producer or consumer of the test topic, for the observer to run."""
        target = {"topic": self._test_topic, "key": f"{self._test_topic}-0"}
        settings = {
            **self._brokers.connection_settings,
            **self._brokers.bootstrap_settings(),
            **target,
            **extra_settings,
        }
        return StoreProbe(f"{__package__}.probe", name, self.system.cap_rate(rate), ledger, settings)

    def _choose_consumer_group(self) -> tuple[str, bool]:
        """Return a consumer group name, and whether the test topic's leader is its coordinator.

        The name is empty if the account may not use it, or if the lookup might create Kafka's offsets topic.
        """
        view = self._brokers.fetch_view([self._test_topic])
        settings = self._fetch_settings()
        listings = self._brokers.query_each(view.pods, "has_groups").values()
        if OFFSETS not in settings.internal_topic_replicas and not any(listing.get("any") for listing in listings):
            return "", False
        leader = view.partitions(self._test_topic)[0].leader
        response = self._brokers.query_any(self.ready_pods(), "group", topic=self._test_topic, node=leader)
        return response["group"], response.get("coordinator") == leader

    def _read_test_topic(self, ledger: str) -> Iterator[StoredRow]:
        """Yield all records of the test topic from its leader. Raise Unknown if some cannot be consumed yet."""
        if self._is_test_topic_gone():
            return
        leader = self.leading_pod()
        offset = 0
        end = 1  # until the first response gives the real end
        while offset < end:
            response = self._brokers.query_any([leader], "read", topic=self._test_topic, offset=offset)
            end, records = response["end"], response["records"]
            if offset < end and not records:
                raise Unknown(f"{leader.name} serves the topic up to offset {offset}, but its log ends at {end}")
            for record_offset, text in records:
                offset = record_offset + 1
                if note := read_note(text):
                    yield row_of_note(ledger, note.client, note.seq, text)
                else:
                    yield row_of_note(ledger, "unreadable", record_offset, text)


def _has_test_topic_name(topic: str) -> bool:
    return bool(re.search(f"{_TEST_TOPIC_PATTERN}$", topic))


def _is_application_topic(topic: str) -> bool:
    """Return whether a topic holds application data, unlike those of Kafka, holdfast and Cruise Control.

    Cruise Control's topics hold metrics, and Strimzi chooses their settings.
    """
    return not (topic.startswith(("__", "strimzi.cruisecontrol.")) or _has_test_topic_name(topic))
