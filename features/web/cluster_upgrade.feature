@failover @on-request
Feature: A website during a cluster upgrade

  Several times a year, every node of the cluster is upgraded. One node after another
  is drained: its pods move to other nodes. Customers may notice this only when the primary
  server of a database moves. A pod that cannot move blocks the upgrade, or takes the website down.

  Rule: Customers are served while all nodes are drained, one after another

    @WB-117 @critical @disruptive @needs.nodes.2 @needs.drain @id.74
    Scenario: Customers are served while each node is drained in turn
      Given customers are using the website
      When each worker node is drained in turn
      Then customers are served throughout, except for up to 30 seconds when a primary moves
