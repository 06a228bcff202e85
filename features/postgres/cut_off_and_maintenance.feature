@failover @needs.postgres.failover
Feature: A database whose primary is cut off or has to move

  A primary that cannot reach its replicas may not know that one of them has taken over.
  Every write that it confirms after that is lost. The primary also has to move at every
  upgrade, when its node is drained. That must not stop the work or block the upgrade.

  Background:
    Given data is being saved in the database all the time

  Rule: A primary that is cut off from the others stops confirming writes, and nothing is lost

    @PG-113 @critical @disruptive @needs.node_agent @id.2
    Scenario: No confirmed data is lost when the primary database is cut off from the others
      Given a client stays connected to the primary database
      When the primary database is cut off from the others for up to 90 seconds
      Then the database server that is cut off stops confirming writes within 45 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

  Rule: Maintenance of the primary's node is not blocked, and interrupts writes only briefly

    @PG-114 @critical @disruptive @needs.nodes.2 @needs.drain @id.3
    Scenario: Writes resume when the node of the primary database is drained for maintenance
      When the node of the primary database is drained
      Then the node is empty within 5 minutes
      And the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
