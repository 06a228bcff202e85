@failover @destructive @needs.nodes.3 @needs.destructive
Feature: Sales survive the loss of a node

  A shop runs on several computers, called nodes. Each node can lose its power or its network at
  any time. Customers can soon buy again without that node, and no confirmed sale is missing when
  it comes back. Every minute in which nobody can buy costs sales.

  Background:
    Given the primary database runs on a node that may be switched off
    And customers are buying

  Rule: Losing the node of the primary database stops sales for at most 45 seconds, and loses no confirmed sale

    @JS-511 @critical @needs.node_power @id.175
    Scenario: Customers can buy again soon after the node of the primary database loses its power
      When the node of the primary database loses its power
      Then customers can buy again within 45 seconds
      And a new primary database is elected
      When this node gets its power back
      Then the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once

    @JS-512 @critical @needs.node_network @id.176
    Scenario: A primary database that is cut off from the network is replaced, and no sale is lost
      Given a client on this node keeps writing to the primary database
      When the node of the primary database is cut off from the network for 50 seconds
      Then customers can buy again within 45 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once
      And there was never more than one primary database
