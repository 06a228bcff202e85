@needs.postgres.failover
Feature: A database survives the loss of a node, and a total outage

  Nodes lose their power or their network, and sometimes all servers stop at once. Applications can
  soon save data again without the lost node, and after a total outage the database comes back
  without help. No confirmed data may be missing, because nobody would enter it a second time.

  @failover @destructive @needs.nodes.3 @needs.node_loss
  Rule: After the loss of the primary's node, data can be saved again within 45 seconds

    Background:
      Given the primary database runs on a node that may be switched off
      And data is being saved in the database all the time

    @PG-108 @critical @needs.node_power @id.17
    Scenario: Data can be saved again soon after the node of the primary database loses its power
      When the node of the primary database loses its power
      Then the database accepts writes again within 45 seconds
      And a new primary database is elected
      When this node gets its power back
      Then the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

    @PG-108 @critical @needs.node_network @id.18
    Scenario: A primary database that is cut off stops confirming writes, and none is lost
      Given a client on this node keeps writing to the primary database
      When the node of the primary database is cut off from the network for up to 50 seconds
      Then the database accepts writes again within 45 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
      And there was never more than one primary database

  Rule: After a total outage the database comes back by itself with all its data

    @self-healing @PG-109 @critical @destructive @needs.destructive @id.19
    Scenario: Nothing is missing after every database server was killed at the same moment
      Given data is being saved in the database all the time
      When every database server is killed without warning
      Then the database accepts writes again within 180 seconds
      And the database is healthy again within 180 seconds
      And the data that the database has confirmed is still there
