@needs.queue.all_promises
Feature: A queue survives the loss of its servers

  When the primary queue server fails, another server takes over, or the same one restarts. Messages soon flow again.
  A message may then arrive twice, but none may be lost: a lost message can be an order that is never shipped.

  Background:
    Given messages are being sent to the queue all the time

  @failover @disruptive @needs.queue.failover
  Rule: Another server takes over from a lost primary, and every message arrives in the right order

    @QU-102 @QU-103 @QU-104 @critical @id.64
    Scenario: Messages flow again soon after the primary queue server crashes
      Given a consumer reads the messages from the queue
      When the primary queue server crashes
      Then the queue accepts messages again within 30 seconds
      And consumers of the queue get messages again within 60 seconds
      And the queue is healthy again within 180 seconds
      And the queue delivers the messages in the order in which it accepted them
      And the queue delivers every accepted message at least once

    @QU-102 @QU-103 @QU-104 @critical @needs.freezing @id.65
    Scenario: Messages flow again soon after the primary queue server hangs
      Given a consumer reads the messages from the queue
      When the primary queue server hangs for up to 90 seconds
      Then the queue accepts messages again within 30 seconds
      And consumers of the queue get messages again within 60 seconds
      And the queue is healthy again within 180 seconds
      And the queue delivers the messages in the order in which it accepted them
      And the queue delivers every accepted message at least once

  Rule: Where no other server can take over, the queue comes back by itself with all its messages

    @self-healing @QU-103 @QU-104 @critical @disruptive @needs.queue.no_failover @id.66
    Scenario: Consumers soon get messages again after the only queue server crashes
      Given a consumer reads the messages from the queue
      When the primary queue server crashes
      Then consumers of the queue get messages again within 60 seconds
      And the queue is healthy again within 180 seconds
      And the queue delivers the messages in the order in which it accepted them
      And the queue delivers every accepted message at least once

    @self-healing @QU-103 @critical @destructive @needs.destructive @id.67
    Scenario: No waiting message is missing after every queue server was killed at the same moment
      No consumer is running, so the messages stay in the queue.

      When every queue server is killed without warning
      Then the queue accepts messages again within 180 seconds
      And the queue is healthy again within 180 seconds
      And the queue delivers every accepted message at least once
