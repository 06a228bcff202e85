@failover @needs.queue.failover @needs.queue.all_promises
Feature: A queue whose primary server is cut off or has to move

  A server that cannot reach the others may not know that one of them has taken over. Every
  message that it accepts after that is lost. Servers also have to move at every upgrade,
  because their nodes are drained. That must not stop the messages or block the upgrade.

  Background:
    Given messages are being sent to the queue all the time

  Rule: A server that is cut off from the others stops accepting messages, and none is lost

    @QU-105 @critical @disruptive @needs.node_agent @id.62
    Scenario: No accepted message is lost when the primary queue server is cut off from the others
      Given a client stays connected to the primary queue server
      When the primary queue server is cut off from the others for up to 90 seconds
      Then the queue server that is cut off stops accepting messages within 45 seconds
      And the queue is healthy again within 180 seconds
      And the queue delivers every accepted message at least once

  Rule: Maintenance of a node is not blocked, and interrupts sending only briefly

    @QU-106 @disruptive @needs.nodes.2 @needs.drain @id.63
    Scenario: Messages flow again when the node of the primary queue server is drained for maintenance
      When the node of the primary queue server is drained
      Then the node is empty within 5 minutes
      And the queue accepts messages again within 30 seconds
      And the queue is healthy again within 180 seconds
      And the queue delivers every accepted message at least once
