Feature: A website that loses a pod

  A website runs in several pods, which share the requests. Pods
  stop every day: they crash, their node needs maintenance, or they
  have to make room for others. A customer who sees an error at that
  moment may not come back. Where a website consists of several
  services, one pod of each service is shut down or killed in turn.

  Rule: A pod that is shut down finishes its open requests first

    Over a slow connection, a request takes half a second to arrive.

    @failover @WB-102 @critical @disruptive @id.81
    Scenario: No requests fail when a pod of the website is shut down
      Given customers are looking at pages over slow connections
      When a pod of the website is shut down
      Then no requests fail

  Rule: The other pods serve the customers when one fails

    Background:
      Given customers are looking at pages

    @failover @WB-103 @critical @disruptive @id.82
    Scenario: Almost no requests fail when a pod of the website is killed
      When a pod of the website is killed without warning
      Then at most 1 % of requests fail
      And the website is never down for longer than 1 second

    @failover @self-healing @WB-105 @disruptive @needs.kubernetes @needs.freezing @id.83
    Scenario: A pod of the website that hangs is taken out of service and comes back
      When a pod of the website hangs
      Then the hanging pod receives no more requests after 10 seconds
      And the website is healthy again within 60 seconds

    @WB-108 @disruptive @needs.evict @id.84
    Scenario: Maintenance may stop only one pod of the website at a time
      When maintenance tries to stop two pods of the same service at once
      Then the second pod keeps running until the first one is replaced
      And no requests fail
