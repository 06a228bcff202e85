# Defaults of RabbitMQ and its clients. The unsafe queue always exists; each sabotage only uses a profile that selects
# it.
# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: QU-S-01
  suffix: rabbitmq
  kind: live
  change: "the team uses the classic queue mails, which is stored on only one node"
  must_fail: [QU-101, QU-102, QU-104, QU-106]
  named_cause: "the messages are not replicated"
  origin: default of RabbitMQ
  profile: support/holdfast_examples/setups/rabbitmq/profile-classic.yaml
- id: QU-S-02
  kind: live
  change: "the team sends transient messages to the durable classic queue mails"
  must_fail: [QU-101, QU-103]
  named_cause: "messages are not written to disk"
  origin: default of RabbitMQ's clients
  profile: support/holdfast_examples/setups/rabbitmq/profile-transient.yaml
