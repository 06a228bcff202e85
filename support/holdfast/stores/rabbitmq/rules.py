"""The kinds of finding of a RabbitMQ."""

from __future__ import annotations

from holdfast.plugin.store import Rule, Stops

_ANEW = "A queue's type and durability cannot be changed: declare a new one, move the senders, and empty the old one."

NO_COPY = Rule("rabbitmq-no-copy", f"Declare the queue with `x-queue-type: quorum`. {_ANEW}", Stops.PRIMARY)
_GROW = "Give it three members on three servers, with the command `add_member` of `rabbitmq-queues`."
ONE_MEMBER = Rule("rabbitmq-one-member", _GROW, Stops.PRIMARY)
TWO_MEMBERS = Rule("rabbitmq-two-members", _GROW)
TRANSIENT_QUEUE = Rule("rabbitmq-transient-queue", f"Declare the queue as durable. {_ANEW}", Stops.PRIMARY)
TRANSIENT_MESSAGES = Rule(
    "rabbitmq-transient-messages",
    "Publish with `delivery_mode` 2 and say `persistent: true` in the profile, or use a quorum queue.",
    Stops.PRIMARY,
)
DROPS_HEAD = Rule(
    "rabbitmq-drops-oldest",
    "Set `overflow: reject-publish` beside the length limit, so that senders learn of a full queue.",
    Stops.PRIMARY,
)
EXPIRES = Rule("rabbitmq-messages-expire", "If they must not vanish unread, set a `dead-letter-exchange` that exists.")
VANISHES = Rule(
    "rabbitmq-queue-expires", "Remove its `expires` or `auto_delete`, or leave it out of `queues`.", Stops.PRIMARY
)
UNSEEN = Rule(
    "rabbitmq-unseen-queues",
    "Let holdfast's user list them, without any right to them: give it permissions on that vhost that match no name.",
)
PARTITIONS = Rule(
    "rabbitmq-partition-handling",
    "Set `cluster_partition_handling = pause_minority` in rabbitmq.conf, or enable the feature flag `khepri_db`.",
    Stops.PARTITION,
)
NEAR_ALARM = Rule(
    "rabbitmq-near-alarm",
    "Empty its queues, or give it more memory or disk: during an alarm every sender is blocked.",
    Stops.WRITES,
)
