"""The settings of a Kafka cluster and its topics, and the settings that holdfast's test topic derives from them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

MIN_ISR = "min.insync.replicas"
UNCLEAN = "unclean.leader.election.enable"
TOPIC_KEYS = (MIN_ISR, UNCLEAN, "flush.messages", "flush.ms")
OFFSETS = "__consumer_offsets"
OFFSETS_FACTOR = "offsets.topic.replication.factor"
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
_FIXED_TEST_TOPIC_CONFIGS = {
    "cleanup.policy": "delete",
    "retention.bytes": "-1",
    "retention.ms": str(24 * 3600 * 1000),
    "compression.type": "producer",  # the observer has no native codec
}


@dataclass(frozen=True, slots=True)
class Topic:
    """The replicas and configuration of one application topic."""

    name: str
    replicas: Sequence[int]  # of the partition that has the fewest
    configs: Mapping[str, str]

    @property
    def min_isr(self) -> int:
        """The effective `min.insync.replicas`, which is at most the number of replicas."""
        return min(int(self.configs[MIN_ISR]), len(self.replicas))

    @property
    def spare_replicas(self) -> int:
        """The number of replicas that can be down while writes with acks=all still succeed."""
        return len(self.replicas) - self.min_isr

    @property
    def allows_unclean_election(self) -> bool:
        """Whether unclean leader election is enabled."""
        return self.configs[UNCLEAN] == "true"


@dataclass(frozen=True, slots=True)
class KafkaSettings:
    """The cluster's settings according to one broker. Those that the account may not read are empty."""

    topics: Sequence[Topic]
    acks: str
    broker: Mapping[str, str]
    internal_topic_replicas: Mapping[str, int]  # internal topic -> the fewest replicas of any of its partitions
    hidden_internal_topics: Sequence[str]  # the internal topics that the account may not describe
    target_broker_id: int | None  # the broker that should lead the test topic, and that faults will therefore hit
    voters: Sequence[int]
    is_single_broker: bool = False  # whether the profile names one broker, so that no takeover is promised

    def replicas_for_test_topic(self) -> list[int]:
        """Return the broker ids of the least replicated partition, with the test topic's leader first."""
        weakest = min((topic.replicas for topic in self.topics), key=len)
        return sorted(weakest, key=lambda node: node != self.target_broker_id)

    def configs_for_test_topic(self) -> dict[str, str]:
        """Return the test topic's configuration, which takes the weakest value of each setting among the topics.

        For `min.insync.replicas`, that is 1 if any topic has it, or else the value that tolerates the fewest failures.
        """
        lowest = min(topic.min_isr for topic in self.topics)
        strictest = len(self.replicas_for_test_topic()) - min(topic.spare_replicas for topic in self.topics)
        min_isr = lowest if lowest == 1 else strictest
        exceeds_replicas = any(int(topic.configs[MIN_ISR]) > len(topic.replicas) for topic in self.topics)
        if exceeds_replicas and min_isr == len(self.replicas_for_test_topic()):
            min_isr += 1  # reproduce the mistake: before Kafka 3.7, such a topic rejects every write
        flushes = {key: max((topic.configs[key] for topic in self.topics), key=int) for key in TOPIC_KEYS[2:]}
        unclean = str(any(topic.allows_unclean_election for topic in self.topics)).lower()
        return {MIN_ISR: str(min_isr), UNCLEAN: unclean, **flushes, **_FIXED_TEST_TOPIC_CONFIGS}
