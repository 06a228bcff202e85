"""The settings of the team's topics and of their Kafka, and the topic that copies them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from importlib import import_module
from types import ModuleType

from holdfast.plugin.store import Finding

MIN_ISR, UNCLEAN = "min.insync.replicas", "unclean.leader.election.enable"
TOPIC_KEYS = (MIN_ISR, UNCLEAN, "flush.messages", "flush.ms")
OFFSETS, OFFSETS_FACTOR = "__consumer_offsets", "offsets.topic.replication.factor"
TAKEOVER_KEYS = ("broker.session.timeout.ms", "controller.quorum.fetch.timeout.ms")
DEFAULT_FACTOR = "default.replication.factor"
BROKER_KEYS = (
    "log.dirs",
    "log.dir",
    "metadata.log.dir",
    "process.roles",
    OFFSETS_FACTOR,
    *TAKEOVER_KEYS,
    DEFAULT_FACTOR,
    MIN_ISR,
    UNCLEAN,
)
# Whatever the brokers' defaults: nothing is compacted or expires during a run, and a killed run's records do expire.
_KEPT = {"cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": str(24 * 3600 * 1000)}
_KEPT |= {"compression.type": "producer"}  # the observer has no native codec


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

    # Released methods, which holdfast no longer calls.

    def risks(self) -> Iterator[Finding]:
        yield from _rules().detect_message_loss(self)

    def no_copy(self) -> Iterator[Finding]:
        yield from _rules().detect_single_replicas(self)

    def stops_writes(self) -> Iterator[Finding]:
        yield from _rules().detect_blocked_producers(self)

    def stops_readers(self) -> Iterator[Finding]:
        yield from _rules().detect_blocked_consumers(self)

    def unseen(self) -> Iterator[Finding]:
        yield from _rules().detect_hidden_settings(self)


def _rules() -> ModuleType:
    """Load rules.py for the released methods. It imports this module, so it cannot be imported at the top."""
    return import_module("holdfast.stores.kafka.rules")
