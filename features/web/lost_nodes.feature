@failover
Feature: A website that loses a node

  A website runs on several nodes, which are the computers of the cluster. Any node can lose its power,
  and so can a whole zone, such as a data centre. The other nodes must then serve all customers, because a
  repair can take hours. At every upgrade, each node is also drained: its pods are moved to other nodes.

  Rule: When a node is lost, customers are soon served by the other nodes

    @WB-106 @destructive @needs.nodes.3 @needs.node_power @needs.node_loss @id.93
    Scenario: Customers are served again soon after a node has lost its power
      Given a pod of the website runs on a node that may be switched off
      And customers are looking at pages
      When this node loses its power
      Then customers are served again within 60 seconds

  Rule: Customers do not notice maintenance

    @WB-113 @critical @disruptive @needs.nodes.2 @needs.drain @id.94
    Scenario: No requests fail when a node is drained for maintenance
      Given customers are looking at pages
      When a node with a pod of the website is drained
      Then the node is empty within 5 minutes
      And no requests fail

  Rule: When a zone is lost, customers are soon served from the other zones

    @WB-114 @disruptive @needs.zones @needs.node_agent @needs.destructive @id.95
    Scenario: Customers are served again soon after a zone is cut off
      Given customers are looking at pages
      When a zone with a pod of the website is cut off from the network for up to 3 minutes
      Then customers are served again within 60 seconds
