# Kafka settings that lose events. The unsafe topics always exist; each sabotage only uses a profile that selects one.
# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: QU-S-01
  suffix: kafka
  kind: live
  change: "the team uses the topic clicks, which has one replica"
  must_fail: [QU-101, QU-102, QU-104, QU-106]
  named_cause: "the messages are not replicated"
  origin: default of Kafka
  profile: support/holdfast_examples/setups/kafka/profile-one-replica.yaml
- id: QU-S-03
  kind: live
  change: "the team sends with acks=1 to the topic prices, which allows unclean leader election"
  must_fail: [QU-103, QU-105]
  named_cause: "a replica that was behind has taken over"
  origin: Jepsen, Kafka
  profile: support/holdfast_examples/setups/kafka/profile-acks-1.yaml
