Feature: A website whose pod runs short of CPU or memory

  One expensive request can use up a pod's CPU, and a leak can fill its memory. That pod's own
  customers may notice, but the trouble must not spread to everybody else. These scenarios use up
  only what one pod is allowed, so they are skipped if it has no CPU or memory limit.

  Rule: A slow pod slows down only its own customers

    @WB-119 @on-request @disruptive @needs.kubernetes @needs.node_agent @id.76
    Scenario: A pod of the website that is starved of CPU does not slow down all customers
      Given customers are looking at pages as usual
      When a pod of the website is starved of CPU for 30 seconds
      Then the customers of the other pods are served at most 500 milliseconds later than usual
      And the website is healthy again within 60 seconds

  Rule: The other pods serve the customers while one is restarted for lack of memory

    The program is replaced inside the same pod. Some requests fail until Kubernetes notices that it is down.

    @self-healing @WB-120 @on-request @disruptive @needs.kubernetes @needs.node_agent @id.77
    Scenario: A pod of the website that runs out of memory is replaced without an outage
      Given customers are looking at pages
      When a pod of the website runs out of memory
      Then the website is healthy again within 120 seconds
      And the website is never down for longer than 3 seconds
      And at most 5 % of requests fail
