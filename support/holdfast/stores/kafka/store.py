"""A Kafka as its brokers tell of it, and holdfast's own topic in it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.plugin.ownership import NO_PROOF, owns_container
from holdfast.plugin.probe import read_note
from holdfast.plugin.store import (
    DIRECT,
    LONGEST_S,
    MINORITY,
    NOT_DERIVED,
    AtLeastOnce,
    Broken,
    Checker,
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
    mounts_only_ephemeral,
    new_ledger,
    row_of_note,
    start_consumer,
    start_member_writer,
    without_complaints,
)
from holdfast.stores.kafka import rules
from holdfast.stores.kafka.brokers import Brokers
from holdfast.stores.kafka.section import KafkaSection
from holdfast.stores.kafka.settings import BROKER_KEYS, OFFSETS, TAKEOVER_KEYS, TOPIC_KEYS, Settings, Topic
from holdfast.stores.kafka.view import View

_RATE, _MOST, _BESIDE, _POLLS = 20.0, 100.0, 10.0, 5.0  # attempts per second
_KNOWN_S = 30.0  # seconds until every broker knows a new topic
_OWN = r"holdfast-[a-z0-9]+-[0-9a-f]{6}\.replica"  # of any run, behind the prefix; MirrorMaker skips that ending
_NO_TOPIC = "UNKNOWN_TOPIC_OR_PARTITION"
_LEFT = "topics of holdfast"
_DESCRIBE = "Allow the account Describe and DescribeConfigs on the team's topics. It needs neither Read nor Write."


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
    """Faults aim at the leader of holdfast's topic, which has one partition."""

    entry: KafkaSection

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._brokers = Brokers(self, self.entry)
        self._own = ""  # holdfast's topic, while it is there
        self._traffic: Traffic | None = None
        self._reads = False  # whether a consumer group was started

    @property
    def checkers(self) -> Sequence[Checker]:
        return AtLeastOnce(), InOrder(pipelined=True)

    def leaderships(self, deadline: Deadline) -> Mapping[str, Leadership]:
        del deadline  # each question has a short time of its own
        view, topics = self._look()
        others = [name for name in view.topics if name not in topics and not _is_own(name)]  # a fault hits them, too
        return view.leaderships([*filter(None, [self._own]), *topics, *others])

    def risks(self, deadline: Deadline) -> list[str]:
        del deadline
        return [*rules.detect_message_loss(self._settings()), *self.not_persistent()]

    def not_persistent(self, among: Sequence[Pod] = ()) -> list[str]:
        """Also separate controllers: the metadata of every topic goes with theirs."""
        fleeting = sorted(
            body["metadata"]["name"]
            for name, controllers in self.entry.companions(self.name).items()
            for body in self.system.parts.bodies(name)
            if mounts_only_ephemeral(body, controllers.container)
        )
        told = [f"the controllers' metadata is not on a persistent volume: {', '.join(fleeting)}"] if fleeting else []
        return [*super().not_persistent(among), *told]

    def other_risks(self) -> Sequence[str]:
        settings = self._settings()
        defaults = rules.detect_weak_defaults(settings.broker, self.entry.least)
        return [
            *rules.detect_blocked_producers(settings),
            *rules.detect_blocked_consumers(settings),
            *defaults,
            *rules.detect_hidden_settings(settings),
        ]

    def why_down(self) -> Sequence[str]:
        settings = self._settings()
        return [
            *rules.detect_single_replicas(settings),
            *rules.detect_blocked_producers(settings),
            *(rules.detect_blocked_consumers(settings) if self._reads else ()),
        ]

    def takeover(self) -> RecoveryBudget:
        """The controller fences a silent broker when its session ends, which a new controller counts anew."""
        broker = self._settings().broker
        if "controller" not in broker.get("process.roles", "") or not all(map(broker.get, TAKEOVER_KEYS)):
            return NOT_DERIVED  # a broker's copy of these settings says nothing
        return budget("takeover", *((key, int(broker[key]) / 1000) for key in TAKEOVER_KEYS), ("elections", 3))

    def data_folders(self, pod: Pod) -> list[str]:
        broker = self._settings(pod).broker
        if not (folders := broker.get("log.dirs") or broker.get("log.dir")):
            raise Unknown(f"{pod.name} does not show its log.dirs to this account")
        return [folder.strip() for folder in [*folders.split(","), broker.get("metadata.log.dir")] if folder]

    def try_out(self) -> list[str]:
        """Also rehearses the creation and the removal of a topic."""
        if not (disputes := super().try_out()):
            self._brokers.addresses()
            self._create(self._topic(new_ledger(self.system)), self._settings(), rehearse=True)
        return disputes

    def write(self) -> Traffic:
        ledger, settings = new_ledger(self.system), self._settings()
        topic, place = self._topic(ledger), f'the store "{self.name}"'
        self._create(topic, settings, rehearse=True)  # a refusal leaves nothing to remove
        leftover = Leftover(place, _LEFT, f"{self.entry.prefix}holdfast-", "`holdfast uninstall` removes them.")
        self.system.left_data.removed_by("remove the topic", lambda: self._remove_topic(topic), leftover)
        self._create(topic, settings, rehearse=False)
        self._own = topic
        try:
            has_leader: Any = without_complaints("a leader that every broker names", list)
            eventually(lambda _: self._own_leadership().disputes, has_leader, _KNOWN_S, f"{topic} is not ready")
        except Broken as late:
            raise Unknown(explanation_of(late)) from None
        view, judged = self._look()
        if others := len([name for name in view.topics if _is_teams(name) and name not in judged]):
            attach_caveat(
                f"Faults hit whole brokers. The settings of {others} topics outside `topics` were not checked."
            )
        probe = self._probe(DIRECT, _RATE, ledger, acks=self.entry.acks)
        run = self.system.observer.start(ProbePlan([probe], LONGEST_S))
        self._traffic = Writers(
            run, ledger, DIRECT, members=self, specification=WritersSpec(max_rate=self.system.capped(_MOST))
        )
        return self._traffic

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        probe = self._probe(MINORITY, _BESIDE, traffic.ledger, acks=self.entry.acks, only=pod.ip)
        return start_member_writer(self, traffic, pod, probe)

    def read_beside(self, traffic: Traffic) -> str:
        group, coordinated_by_leader = self._group()
        self._reads = bool(group)
        if group and not coordinated_by_leader:
            attach_caveat("The loss of a group's coordinator was not tried: the leader was found to coordinate none.")
        if not group:
            attach_caveat(
                "The reader has committed no offsets, so the loss of a group's coordinator was not tried: the account "
                f"sees no consumer group, or may not Read those with the prefix {self.entry.prefix}holdfast-."
            )
        return start_consumer(self, traffic, self._probe("reader", _POLLS, traffic.ledger, group=group))

    def await_return(self, world: World) -> None:
        """A topic that has gone does not come back, and its loss needs no complete cluster to be told."""
        if not self._is_gone():
            super().await_return(world)

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        return [ReadPlace.of_partitions("the topic", {f"{self._own}-0": lambda: self._rows(traffic.ledger)})]

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """By who has confirmed what is lost, and who has confirmed next."""
        if not (traffic := self._traffic):
            return ()
        names = {name for verdict in verdicts for name in verdict.lost}
        confirmed = sorted((one for one in traffic.attempts(*traffic.writers) if one.ok), key=lambda one: one.end)
        if not (lost := [one for one in confirmed if f"{one.probe}-{one.seq:06d}" in names]):
            return ()
        if self._is_gone():
            return ["no broker knows the topic any more"]
        if self.entry.acks == "0":
            return ["with acks=0 a message counts as accepted when it is sent, whether or not a broker stores it"]
        former, offsets = lost[0], [one.position or 0 for one in lost]
        what = f"offsets {min(offsets)} to {max(offsets)}, which {former.answered_by} had confirmed"
        later = (one.answered_by for one in confirmed if one.timeline > former.timeline)
        if (successor := next(later, former.answered_by)) == former.answered_by:
            return [f"the log no longer has {what} with acks={self.entry.acks}"]
        return [f"a replica that was behind has taken over: {successor} lacked {what} with acks={self.entry.acks}"]

    def remove_own_data(self) -> str:
        """Remove the topics that runs have left, if their first record or the cluster's record proves that."""
        view = self._brokers.look(None)
        if not view.told:
            raise Unknown(f"no broker lists the topics: {'; '.join(view.silent.values())}")
        removed = []
        for topic in sorted(view.topics):
            if not re.fullmatch(re.escape(self.entry.prefix) + _OWN, topic):
                continue
            if len(view.partitions(topic)) == 1 and self._is_own(topic):
                self._remove_topic(topic)
                removed.append(topic)
            else:
                self.system.left_data.spare(f"the topic {topic}", NO_PROOF)
        self.system.left_data.swept(_LEFT, 0.0, prefix=f"{self.entry.prefix}holdfast-")
        return f"the topics {', '.join(removed)}" if removed else ""

    def _look(self) -> tuple[View, Sequence[str]]:
        """Return the brokers' view and the team's topics. Raise Unknown if there is none, or a named one is missing."""
        named = self.entry.topics
        view = self._brokers.look(None)
        for topic in named:
            if not view.told or topic in view.topics:
                continue
            errors = {answer["errors"].get(topic, "") for answer in self._brokers.look([topic]).told.values()}
            if "TOPIC_AUTHORIZATION_FAILED" in errors:
                raise access_denied(self.name, f"the account is not shown the topic {topic}", _DESCRIBE)
            if errors == {_NO_TOPIC} and not (view.silent or self._own):
                raise Unknown(
                    Explanation(f"there is no topic {topic}", remedies=["Name the team's topics (key `topics`)."])
                )
        topics = named or list(filter(_is_teams, view.topics))
        if view.told and not (topics or self._own):
            raise Unknown(
                Explanation(
                    "the account sees no topic, so there are no settings to check and to copy",
                    remedies=[f"Let the application create its topics first. {_DESCRIBE}"],
                )
            )
        return view, topics or ["every topic"]

    def _settings(self, pod: Pod | None = None) -> Settings:
        """As this broker tells them, or any. Raises Unknown."""
        view, topics = self._look()
        nodes = [(node, one) for node in view.brokers if (one := view.pod(node)) and one.name in view.told]
        nodes = [(node, one) for node, one in nodes if pod is None or one.name == pod.name]
        if not nodes or not all(map(view.partitions, topics)):
            raise Unknown(f"no broker tells the settings of the topics: {'; '.join(view.silent.values())}")
        keys = {"topic_keys": TOPIC_KEYS, "broker_keys": BROKER_KEYS}
        told = self._brokers.ask([nodes[0][1]], "settings", topics=topics, node=nodes[0][0], **keys)
        if hidden := [name for name in topics if name not in told["topics"]]:
            raise access_denied(self.name, f"the account is not shown the settings of the topic {hidden[0]}", _DESCRIBE)
        fewest = {name: min(view.partitions(name), key=lambda one: len(one.replicas)) for name in topics}
        # A website must lose a leader that it uses. Else the active controller, whose loss takes longest to mend.
        weakest = min(fewest.values(), key=lambda one: len(one.replicas))
        victim = weakest.leader if self.system.is_website else told["controller"]
        return Settings(
            [Topic(name, fewest[name].replicas, told["topics"][name]) for name in topics],
            self.entry.acks,
            told["broker"],
            {name: min(len(one["replicas"]) for one in found) for name, found in told["internal"].items()},
            told["hidden"],
            victim,
            told["voters"],
            alone=not self.entry.failover,
        )

    def _topic(self, ledger: str) -> str:
        return f"{self.entry.prefix}holdfast-{ledger}.replica"

    def _own_leadership(self) -> Leadership:
        return next(iter(self._brokers.look([self._own]).leaderships([self._own]).values()))

    def _is_gone(self) -> bool:
        """Whether every broker denies holdfast's topic. One that starts answers only once it has all metadata."""
        view = self._brokers.look([self._own])
        denials = [one["errors"].get(self._own) == _NO_TOPIC for one in view.told.values()]
        return len(denials) >= self.entry.least and all(denials) and not view.silent

    def _create(self, topic: str, settings: Settings, *, rehearse: bool) -> None:
        like = {"replicas": settings.own_replicas(), "configs": settings.own_configs()}
        self._brokers.ask(self.ready_pods()[:1], "create", topic=topic, rehearse=rehearse, **like)

    def _is_own(self, topic: str) -> bool:
        ledger = topic.removeprefix(f"{self.entry.prefix}holdfast-").removesuffix(".replica")
        first_value = self._brokers.ask(self.ready_pods(), "first_value", topic=topic)["value"]
        return owns_container(ledger, first_value, self.system.left_data.recorded_runs())

    def _remove_topic(self, topic: str) -> None:
        """Remove a topic of holdfast's, and the consumer groups that are named after it."""
        pods = self.ready_pods()
        self._brokers.ask_each(pods, "remove_groups", pattern=rf"{re.escape(topic)}\.\d+")
        self._brokers.ask(pods, "remove_topics", topics=[topic])
        self._own = ""

    def _probe(self, name: str, rate: float, ledger: str, **more: Any) -> StoreProbe:
        own = {"topic": self._own, "key": f"{self._own}-0"}
        settings = {**self._brokers.way, **self._brokers.addresses(), **own, **more}
        return StoreProbe(f"{__package__}.probe", name, self.system.capped(rate), ledger, settings)

    def _group(self) -> tuple[str, bool]:
        """A name, and whether the leader coordinates it. None where asking for it might create the offsets topic."""
        view, settings = self._brokers.look([self._own]), self._settings()
        listed = self._brokers.ask_each(view.pods, "has_groups").values()
        if OFFSETS not in settings.internal and not any(one.get("any") for one in listed):
            return "", False
        leader = view.partitions(self._own)[0].leader
        told = self._brokers.ask(self.ready_pods(), "group", topic=self._own, node=leader)
        return told["group"], told.get("coordinator") == leader

    def _rows(self, ledger: str) -> Iterator[StoredRow]:
        """From the start, at the leader. Raises Unknown while it has records that consumers cannot read yet."""
        if self._is_gone():
            return
        leader, offset, end = self.leading_pod(), 0, 1
        while offset < end:
            told = self._brokers.ask([leader], "read", topic=self._own, offset=offset)
            end, records = told["end"], told["records"]
            if offset < end and not records:
                raise Unknown(f"{leader.name} serves the topic up to offset {offset}, but its log ends at {end}")
            for at, text in records:
                note, offset = read_note(text), at + 1
                yield row_of_note(ledger, note.client if note else "unreadable", note.seq if note else at, text)


def _is_own(topic: str) -> bool:
    return bool(re.search(f"{_OWN}$", topic))


def _is_teams(topic: str) -> bool:
    """Whether it holds the team's data. Cruise Control's topics hold metrics, and Strimzi chooses their settings."""
    return not (topic.startswith(("__", "strimzi.cruisecontrol.")) or _is_own(topic))
