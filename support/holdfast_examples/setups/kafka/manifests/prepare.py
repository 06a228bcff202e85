"""Creates sample topics with events, and a consumer group that has read some. Fails until all brokers are up."""

import os
import sys

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.admin import NewTopic
from kafka.errors import KafkaError

MEMBERS, EVENTS = 3, 20
TOPICS = [
    NewTopic("orders", 3, MEMBERS),
    NewTopic("clicks", 1, 1, topic_configs={"min.insync.replicas": "1"}),
    NewTopic("prices", 1, MEMBERS, topic_configs={"unclean.leader.election.enable": "true"}),
]
LOGIN = {
    "bootstrap_servers": "127.0.0.1:9092",
    "security_protocol": "SASL_PLAINTEXT",
    "sasl_mechanism": "PLAIN",
    "sasl_plain_username": "app",
    "sasl_plain_password": os.environ["APP_PASSWORD"],
}


def prepare() -> None:
    """Create the topics, send events, and commit a consumer offset, which also creates __consumer_offsets."""
    admin = KafkaAdminClient(**LOGIN)
    if len(admin.describe_cluster()["brokers"]) < MEMBERS:
        sys.exit("prepare: waiting for the other members")
    present = admin.list_topics()
    if missing := [topic for topic in TOPICS if topic.name not in present]:
        admin.create_topics(missing)
    producer = KafkaProducer(acks="all", enable_idempotence=False, **LOGIN)
    for topic in TOPICS:
        futures = [producer.send(topic.name, b"event %d" % number, partition=0) for number in range(EVENTS)]
        for future in futures:
            future.get(timeout=30)
    consumer = KafkaConsumer(group_id="billing", enable_auto_commit=False, **LOGIN)
    partition = TopicPartition("orders", 0)
    consumer.assign([partition])
    consumer.commit({partition: OffsetAndMetadata(EVENTS // 2, "", -1)})


if __name__ == "__main__":
    try:
        prepare()
    except KafkaError as error:
        sys.exit(f"prepare: {error}")
