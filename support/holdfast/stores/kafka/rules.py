"""The findings of a Kafka: each rule, the functions that detect it, and its fix.

discovery.py passes in the manifests, and store.py the `KafkaSettings` that it has read from a broker.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from holdfast.plugin.discovery import Change, Finding, PromisesAtRisk, Rule, Stops, as_guess
from holdfast.stores.kafka.settings import (
    DEFAULT_FACTOR,
    MIN_ISR,
    OFFSETS,
    OFFSETS_FACTOR,
    UNCLEAN,
    KafkaSettings,
    Topic,
)

AT_RISK = PromisesAtRisk(
    spare=("QU-102",), readiness=("QU-102",), budget=("QU-106",), machines=("QU-102",), volume=("QU-103",)
)
_SAFE_SIZE = 3  # brokers or controllers
_MAX_LISTED_TOPICS = 5
_REASSIGN = "Give each partition three replicas on three brokers, with kafka-reassign-partitions.sh"
_STRIMZI_HINT = "(with Strimzi: in `spec.config` of the KafkaTopic)"


def _report_topics(rule: Rule, text: str, topics: Sequence[Topic], fix_config: str = "") -> Iterator[Finding]:
    """Yield one finding for all these topics, if there are any. `fix_config` is the setting that fixes a topic."""
    if not topics:
        return
    names = [topic.name for topic in topics[:_MAX_LISTED_TOPICS]]
    text += f" {', '.join(names)}"
    if len(topics) > len(names):
        text += f" and {len(topics) - len(names)} more"
    finding = rule.found(text)
    if fix_config:
        alter = f"kafka-configs.sh --bootstrap-server <broker> --alter --add-config {fix_config} --topic"
        commands = "\n".join(f"{alter} {name}" for name in names)
        in_words = f"{rule.fix} Change that in the configuration of each topic, with kafka-configs.sh."
        change = Change(rule.fix, commands, recipe=rule.code, installation="kafka", in_words=in_words)
        finding = finding.changed_by([change])
    yield finding


# --- Confirmed messages that are lost with a broker ---

ONE_REPLICA = Rule(
    "kafka-one-replica",
    summary="among several brokers, a partition has one replica",
    fix=f"{_REASSIGN}, then set `{MIN_ISR}=2`. For new topics, set `default.replication.factor=3` on the brokers.",
    promises=("QU-101", "QU-102", "QU-103", "QU-104", "QU-106"),
    stops=Stops.PRIMARY,
)
UNFLUSHED = Rule(
    "kafka-unflushed",
    summary="a single broker without `flush.messages=1`",
    fix=f"Run three brokers, or set `flush.messages=1` {_STRIMZI_HINT}, which is slower.",
    promises=("QU-101", "QU-103"),
    stops=Stops.PRIMARY,
)
MIN_ISR_OF_ONE = Rule(
    "kafka-min-insync-replicas",
    summary="`min.insync.replicas=1`",
    fix=f"With three replicas, set `{MIN_ISR}=2` {_STRIMZI_HINT}.",
    promises=("QU-101", "QU-103"),
    stops=Stops.PRIMARY,
)
WEAK_ACKS = Rule(
    "kafka-acks",
    summary="`acks` is 0 or 1",
    fix="Set `acks=all` in the producers, and then `acks: all` in the profile.",
    promises=("QU-101", "QU-103", "QU-105"),
    stops=Stops.PRIMARY,
)
UNCLEAN_ELECTION = Rule(
    "kafka-unclean-election",
    summary="`unclean.leader.election.enable=true`",
    fix=f"Set `{UNCLEAN}=false` {_STRIMZI_HINT}.",
    promises=("QU-101", "QU-103", "QU-105"),
    stops=Stops.PRIMARY,
)


def detect_message_loss(settings: KafkaSettings) -> Iterator[Finding]:
    """Check whether confirmed messages survive the loss of a broker."""
    yield from detect_single_replicas(settings)

    if settings.is_single_broker:
        unflushed = [topic for topic in settings.topics if topic.configs["flush.messages"] != "1"]
        text = "the only broker confirms messages that a power cut would lose: flush.messages is not 1 for"
        yield from _report_topics(UNFLUSHED, text, unflushed, "flush.messages=1")

    leader_only = [topic for topic in settings.topics if topic.min_isr == 1 and topic.spare_replicas > 0]
    text = f"a leader may confirm messages that no other replica has: {MIN_ISR} is 1 for"
    yield from _report_topics(MIN_ISR_OF_ONE, text, leader_only, f"{MIN_ISR}=2")

    if settings.acks == "0":
        yield WEAK_ACKS.found("with acks=0 a producer does not wait for any confirmation")
    elif settings.acks == "1" and not settings.is_single_broker:
        yield WEAK_ACKS.found("with acks=1 a message is confirmed before any other replica has it")

    unclean = [topic for topic in settings.topics if topic.allows_unclean_election and len(topic.replicas) > 1]
    text = f"a replica that is behind may take over: {UNCLEAN} is true for"
    yield from _report_topics(UNCLEAN_ELECTION, text, unclean, f"{UNCLEAN}=false")


def detect_single_replicas(settings: KafkaSettings) -> Iterator[Finding]:
    """Report the topics with one replica, if there are several brokers."""
    if not settings.is_single_broker:
        topics = [topic for topic in settings.topics if len(topic.replicas) == 1]
        yield from _report_topics(ONE_REPLICA, "the messages are not replicated: there is only one replica of", topics)


# --- Producers that wait while one member is down ---

NO_SPARE_REPLICA = Rule(
    "kafka-no-spare-replica",
    summary="`min.insync.replicas` equals the replicas",
    fix=f"{_REASSIGN}, and set `{MIN_ISR}=2` {_STRIMZI_HINT}.",
    promises=("QU-102", "QU-106"),
)
SMALL_QUORUM = Rule(
    "kafka-controller-quorum",
    summary="fewer than three controllers",
    fix="Run three controllers, on three nodes.",
    promises=("QU-102", "QU-106"),
)


def detect_blocked_producers(settings: KafkaSettings) -> Iterator[Finding]:
    """Check whether messages are accepted while one broker or controller is down."""
    if settings.acks == "all":
        topics = [topic for topic in settings.topics if not topic.spare_replicas and topic.min_isr > 1]
        text = f"no message is accepted while one replica is down: {MIN_ISR} equals the number of replicas for"
        yield from _report_topics(NO_SPARE_REPLICA, text, topics)
    if not settings.is_single_broker:
        yield from detect_small_quorum(len(settings.voters))


def detect_small_quorum(controllers: int) -> Iterator[Finding]:
    """Report a quorum of fewer than three controllers. A count of 0 means unknown, and is not reported."""
    if 0 < controllers < _SAFE_SIZE:
        yield SMALL_QUORUM.found(
            f"no leader can be elected while one controller is down: the quorum has only {controllers}"
        )


# --- Consumers that wait while one broker is down ---

INTERNAL_REPLICA = Rule(
    "kafka-offsets-replicas",
    summary="the offsets or transaction topic has one replica",
    fix=f"{_REASSIGN}. `{OFFSETS_FACTOR}=3` and `transaction.state.log.replication.factor=3` apply only to a topic "
    "that does not exist yet.",
    promises=("QU-104",),
)


def detect_blocked_consumers(settings: KafkaSettings) -> Iterator[Finding]:
    """Report internal topics with a single replica, which stop consumers or transactions when their broker is down."""
    if settings.is_single_broker:
        return
    for topic, replicas in settings.internal_topic_replicas.items():
        if replicas == 1:
            affected = "consumer groups" if topic == OFFSETS else "transactions"
            yield INTERNAL_REPLICA.found(f"{affected} stop if one broker fails: there is only one replica of {topic}")
    offsets_may_exist = OFFSETS in settings.internal_topic_replicas or OFFSETS in settings.hidden_internal_topics
    if not offsets_may_exist and settings.broker.get(OFFSETS_FACTOR) == "1":
        yield INTERNAL_REPLICA.found(f"consumer groups will stop if one broker fails: {OFFSETS_FACTOR} is 1")


# --- The defaults for new topics ---

WEAK_DEFAULTS = Rule(
    "kafka-topic-defaults",
    summary="the brokers' defaults for new topics are unsafe, in their configuration file or as a dynamic setting",
    fix=f"Set `default.replication.factor=3`, `{MIN_ISR}=2` and `{UNCLEAN}=false` in the brokers' "
    "configuration. "
    f"From Kafka 4.1 on, a cluster-wide dynamic `{MIN_ISR}` overrides that file, so also change it with "
    "kafka-configs.sh, as the default of the entity type `brokers`. Existing topics inherit that value but keep their "
    "replicas, so give them three replicas first.",
    promises=("QU-101", "QU-103"),
    chart_values={
        "bitnami-kafka": {
            "overrideConfiguration": {"default.replication.factor": 3, "unclean.leader.election.enable": False}
        },
        "cloudpirates-kafka": {
            "kafkaConfig": {"defaultReplicationFactor": 3, "extraConfig": ["unclean.leader.election.enable=false"]}
        },
        "strimzi": {
            "spec": {
                "kafka": {
                    "config": {
                        "default.replication.factor": 3,
                        "min.insync.replicas": 2,
                        "unclean.leader.election.enable": False,
                    }
                }
            }
        },
    },
)
_UNSAFE_DEFAULTS = {DEFAULT_FACTOR: "1", MIN_ISR: "1", UNCLEAN: "true"}


def detect_weak_defaults(broker_config: Mapping[str, str], brokers: int) -> Iterator[Finding]:
    """Report unsafe defaults for new topics. `broker_config` has the effective values, including dynamic ones."""
    if brokers < _SAFE_SIZE:  # then no defaults are both safe and available
        return
    unsafe = [f"{key} is {value}" for key, value in _UNSAFE_DEFAULTS.items() if broker_config.get(key) == value]
    if unsafe:
        risk = "a topic with the default settings can lose accepted messages if one broker fails"
        yield WEAK_DEFAULTS.found(f"{risk}: {', '.join(unsafe)}")


def detect_weak_defaults_in_manifests(broker_config: Mapping[str, str], brokers: int) -> Iterator[Finding]:
    """Report unsafe defaults for new topics, if the manifests show the broker's configuration.

    For a setting that they omit, Kafka's built-in default is assumed, and the finding is marked as a guess.
    """
    if "listeners" not in broker_config:
        return
    was_read = DEFAULT_FACTOR in broker_config and MIN_ISR in broker_config
    for finding in detect_weak_defaults({DEFAULT_FACTOR: "1", MIN_ISR: "1", **broker_config}, brokers):
        yield as_guess(finding, unless=was_read)


# --- What holdfast's account may not read ---

SETTINGS_NOT_VISIBLE = Rule(
    "kafka-not-visible",
    summary="the account may not describe the offsets topic, the controllers or the brokers' settings",
    fix=f"Grant the account Describe and DescribeConfigs on the cluster, and Describe on {OFFSETS}.",
)


def detect_hidden_settings(settings: KafkaSettings) -> Iterator[Finding]:
    """Report the settings that could not be checked because holdfast's account may not read them."""
    hidden = []
    if OFFSETS in settings.hidden_internal_topics:
        hidden.append(f"the replicas of {OFFSETS}")
    if not settings.broker:
        hidden.append("the brokers' data directories")
    if not settings.voters:
        hidden.append("the number of controllers")
    if hidden:
        yield SETTINGS_NOT_VISIBLE.found(f"not checked, because the account may not read them: {'; '.join(hidden)}")


# --- Strimzi's fix for data-not-on-volume ---

_NEW_POOL = "Add a KafkaNodePool whose `storage` is a `persistent-claim`, move the partitions, and remove the old pool."


def move_to_new_node_pool(_finding: Finding) -> Sequence[Change]:
    """Describe how to move Strimzi's brokers onto persistent volumes."""
    return [Change(_NEW_POOL)]
