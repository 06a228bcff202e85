@failover @needs.database.failover @needs.database.all_promises
Feature: Any database when one of its servers is cut off or has to move

  A database server that cannot reach the others may not know that they continue without
  it. Every write that it confirms after that is lost. Servers also have to move at every
  upgrade, when their nodes are drained. That must not stop the work or block the upgrade.

  Background:
    Given data is being saved in the database all the time

  Rule: A database server that is cut off from the others stops confirming writes, and nothing is lost

    @DB-108 @critical @disruptive @needs.database.leader @needs.node_agent @id.26
    Scenario: No confirmed data is lost when the primary database is cut off from the others
      Given a client stays connected to the primary database
      When the primary database is cut off from the others for up to 90 seconds
      Then the database server that is cut off stops confirming writes within 45 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

    @DB-108 @critical @disruptive @needs.database.no_leader @needs.node_agent @id.27
    Scenario: No confirmed data is lost when one server of a multi-primary database is cut off from the others
      Given a client stays connected to one database server
      When one database server is cut off from the others for up to 90 seconds
      Then the database server that is cut off stops confirming writes within 45 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

  Rule: Maintenance of a node is not blocked, and interrupts writes only briefly

    @DB-109 @disruptive @needs.database.leader @needs.nodes.2 @needs.drain @id.28
    Scenario: Writes resume when the node of the primary database is drained for maintenance
      When the node of the primary database is drained
      Then the node is empty within 5 minutes
      And the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

    @DB-109 @disruptive @needs.database.no_leader @needs.nodes.2 @needs.drain @id.29
    Scenario: Writes resume when the node of one server of a multi-primary database is drained for maintenance
      When the node of one database server is drained
      Then the node is empty within 5 minutes
      And the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
