"""The settings of the team's topics and of their Kafka: what they risk, and the topic that copies them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.plugin.store import Change, Finding, Rule, Stops

MIN_ISR, UNCLEAN = "min.insync.replicas", "unclean.leader.election.enable"
TOPIC_KEYS = (MIN_ISR, UNCLEAN, "flush.messages", "flush.ms")
OFFSETS, OFFSETS_FACTOR = "__consumer_offsets", "offsets.topic.replication.factor"
TAKEOVER_KEYS = ("broker.session.timeout.ms", "controller.quorum.fetch.timeout.ms")
_UNSAFE_DEFAULTS = {"default.replication.factor": "1", MIN_ISR: "1", UNCLEAN: "true"}
BROKER_KEYS = (
    "log.dirs",
    "log.dir",
    "metadata.log.dir",
    "process.roles",
    OFFSETS_FACTOR,
    *TAKEOVER_KEYS,
    *_UNSAFE_DEFAULTS,
)
# Whatever the brokers' defaults: nothing is compacted or expires during a run, and a killed run's records do expire.
_KEPT = {"cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": str(24 * 3600 * 1000)}
_KEPT |= {"compression.type": "producer"}  # the observer has no native codec
_MOST_NAMED = 5  # topics in one finding
_REASSIGN = "Give each partition three replicas on three brokers, with kafka-reassign-partitions.sh"
_WHERE = "(with Strimzi: in `spec.config` of the KafkaTopic)"

ONE_REPLICA = Rule(
    "kafka-one-replica",
    f"{_REASSIGN}, then set `{MIN_ISR}=2`. For new topics, set `default.replication.factor=3` on the brokers.",
    Stops.PRIMARY,
)
LEADER_ALONE = Rule("kafka-min-insync-replicas", f"With three replicas, set `{MIN_ISR}=2` {_WHERE}.", Stops.PRIMARY)
WEAK_ACKS = Rule("kafka-acks", "Set `acks=all` in the producers, and then `acks: all` in the profile.", Stops.PRIMARY)
UNCLEAN_ELECTION = Rule("kafka-unclean-election", f"Set `{UNCLEAN}=false` {_WHERE}.", Stops.PRIMARY)
UNFLUSHED = Rule(
    "kafka-unflushed", f"Run three brokers, or set `flush.messages=1` {_WHERE}, which is slower.", Stops.PRIMARY
)
NO_SPARE = Rule("kafka-no-spare-replica", f"{_REASSIGN}, and set `{MIN_ISR}=2` {_WHERE}.")
INTERNAL_REPLICA = Rule(
    "kafka-offsets-replicas",
    f"{_REASSIGN}. `{OFFSETS_FACTOR}=3` and `transaction.state.log.replication.factor=3` count only for a topic that "
    "does not exist yet.",
)
WEAK_DEFAULTS = Rule(
    "kafka-topic-defaults",
    f"Set `default.replication.factor=3`, `{MIN_ISR}=2` and `{UNCLEAN}=false` in the brokers' configuration. "
    f"From Kafka 4.1 on, a cluster-wide dynamic `{MIN_ISR}` overrides that file, so also change it with "
    "kafka-configs.sh, as the default of the entity type `brokers`. Existing topics inherit that value but keep their "
    "replicas, so give them three replicas first.",
)
QUORUM = Rule("kafka-controller-quorum", "Run three controllers, on three nodes.")
UNSEEN = Rule(
    "kafka-not-visible", f"Allow the account Describe and DescribeConfigs on the cluster, and Describe on {OFFSETS}."
)


@dataclass(frozen=True, slots=True)
class Topic:
    """One of the team's."""

    name: str
    replicas: Sequence[int]  # of the partition that has the fewest
    configs: Mapping[str, str]

    @property
    def min_isr(self) -> int:
        return min(int(self.configs[MIN_ISR]), len(self.replicas))

    @property
    def spare(self) -> int:
        """The replicas that it can do without."""
        return len(self.replicas) - self.min_isr

    @property
    def unclean(self) -> bool:
        return self.configs[UNCLEAN] == "true"


@dataclass(frozen=True, slots=True)
class Settings:
    """What one broker tells. What the account may not see is empty."""

    topics: Sequence[Topic]
    acks: str
    broker: Mapping[str, str]
    internal: Mapping[str, int]  # Kafka's own topics -> the fewest replicas of a partition
    hidden: Sequence[str]  # those that the account may not see
    victim: int | None  # the broker that is to lead holdfast's topic, and so to be hit
    voters: Sequence[int]
    alone: bool = False  # whether the profile names one broker, so that no takeover is promised

    def own_replicas(self) -> list[int]:
        """Those of the weakest partition; the first is to lead."""
        weakest = min((topic.replicas for topic in self.topics), key=len)
        return sorted(weakest, key=lambda node: node != self.victim)

    def own_configs(self) -> dict[str, str]:
        """The weakest of each. `min.insync.replicas` is weak at 1, and otherwise where the fewest replicas may fail."""
        least = min(topic.min_isr for topic in self.topics)
        strictest = len(self.own_replicas()) - min(topic.spare for topic in self.topics)
        min_isr = least if least == 1 else strictest
        if min_isr == len(self.own_replicas()):  # before Kafka 3.7, more than there are replicas refuses every write
            min_isr += any(int(topic.configs[MIN_ISR]) > len(topic.replicas) for topic in self.topics)
        flushes = {key: max((topic.configs[key] for topic in self.topics), key=int) for key in TOPIC_KEYS[2:]}
        unclean = str(any(topic.unclean for topic in self.topics)).lower()
        return {MIN_ISR: str(min_isr), UNCLEAN: unclean, **flushes, **_KEPT}

    def risks(self) -> Iterator[Finding]:
        """What loses confirmed messages with a broker."""
        yield from self.no_copy()
        yield from self._of_topics(
            UNFLUSHED,
            lambda topic: self.alone and topic.configs["flush.messages"] != "1",
            "the only broker confirms messages that a power cut would lose: flush.messages is not 1 for",
            "QU-101, QU-103",
            "flush.messages=1",
        )
        yield from self._of_topics(
            LEADER_ALONE,
            lambda topic: topic.min_isr == 1 and topic.spare > 0,
            f"a leader may confirm messages that no other replica has: {MIN_ISR} is 1 for",
            "QU-101, QU-103",
            f"{MIN_ISR}=2",
        )
        if self.acks == "0" or (self.acks == "1" and not self.alone):
            how = "waits for no broker" if self.acks == "0" else "is answered before any other replica has the message"
            yield WEAK_ACKS.found(f"with acks={self.acks} a producer {how}", "QU-101, QU-103, QU-105")
        yield from self._of_topics(
            UNCLEAN_ELECTION,
            lambda topic: topic.unclean and len(topic.replicas) > 1,
            f"a replica that is behind may take over: {UNCLEAN} is true for",
            "QU-101, QU-103, QU-105",
            f"{UNCLEAN}=false",
        )

    def no_copy(self) -> Iterator[Finding]:
        told, promises = "the messages have no copy: there is one replica of", "QU-101, QU-102, QU-103, QU-104, QU-106"
        return self._of_topics(ONE_REPLICA, lambda topic: len(topic.replicas) == 1 and not self.alone, told, promises)

    def unsafe_defaults(self) -> Iterator[Finding]:
        """Check the defaults for new topics that are in effect, which may differ from the configuration file."""
        unsafe = [f"{key} is {value}" for key, value in _UNSAFE_DEFAULTS.items() if self.broker.get(key) == value]
        if unsafe:
            risk = "a topic without settings of its own can lose accepted messages with one broker"
            yield WEAK_DEFAULTS.found(f"{risk}: {', '.join(unsafe)}", "QU-101, QU-103")

    def stops_writes(self) -> Iterator[Finding]:
        """What keeps producers waiting for as long as one member is away."""
        yield from self._of_topics(
            NO_SPARE,
            lambda topic: self.acks == "all" and not topic.spare and topic.min_isr > 1,
            f"no message is accepted while one replica is away: {MIN_ISR} is the number of replicas for",
            "QU-102, QU-106",
        )
        if 0 < len(self.voters) < 3 and not self.alone:
            told = f"no leader is elected while one controller is away: the quorum has only {len(self.voters)}"
            yield QUORUM.found(told, "QU-102, QU-106")

    def stops_readers(self) -> Iterator[Finding]:
        """What keeps consumer groups waiting."""
        if self.alone:
            return
        for name in (name for name, replicas in self.internal.items() if replicas == 1):
            who = "consumer groups" if name == OFFSETS else "transactions"
            yield INTERNAL_REPLICA.found(f"{who} stop with one broker: there is one replica of {name}", "QU-104")
        if OFFSETS not in (*self.internal, *self.hidden) and self.broker.get(OFFSETS_FACTOR) == "1":
            yield INTERNAL_REPLICA.found(f"consumer groups will stop with one broker: {OFFSETS_FACTOR} is 1", "QU-104")

    def unseen(self) -> Iterator[Finding]:
        """What is not checked."""
        hidden = [f"the replicas of {OFFSETS}"] if OFFSETS in self.hidden else []
        hidden += [] if self.broker else ["the folders in which the brokers keep their data"]
        if hidden := [*hidden, *([] if self.voters else ["the number of controllers"])]:
            yield UNSEEN.found(f"not checked, since the account is not shown them: {'; '.join(hidden)}")

    def _of_topics(
        self, rule: Rule, applies: Callable[[Topic], bool], told: str, promises: str, config: str = ""
    ) -> Iterator[Finding]:
        if not (topics := list(filter(applies, self.topics))):
            return
        names, more = [topic.name for topic in topics[:_MOST_NAMED]], len(topics[_MOST_NAMED:])
        found = rule.found(f"{told} {', '.join(names)}{f' and {more} more' if more else ''}", promises)
        alter = f"kafka-configs.sh --bootstrap-server <broker> --alter --add-config {config} --topic"
        commands = "\n".join(f"{alter} {topic.name}" for topic in topics[:_MOST_NAMED])
        in_words = f"{rule.fix} Change that in the configuration of each topic, with kafka-configs.sh."
        change = Change(rule.fix, commands, recipe=rule.code, installation="kafka", in_words=in_words)
        yield found.changed_by([change]) if config else found
