Feature: Readiness

  Before the first customer comes, every service must be running and report its true state.
  A service that only looks ready receives requests, but cannot answer them.

  Rule: Every service is ready within one minute

    @HD-101 @smoke @critical @id.197
    Scenario: Every service was ready within a minute after its start
      A service is running when all of its pods are ready.
      Then every part was running within 60 seconds after the installation

    @HD-101 @needs.kubernetes @id.198
    Scenario: Every internal address leads to pods that work
      The services call each other at these addresses.
      Then each internal address leads to all of its ready pods, and to no others

  Rule: One health check shows which services work, and only staff can simulate a failure

    @HD-301 @smoke @id.199
    Scenario: The health check of the store names every service
      When an operator opens the health check of the store
      Then the health check says that every service works
      And every answer comes within 2 seconds

    @HD-301 @disruptive @needs.destructive @id.200
    Scenario Outline: The health check names the <service> while it is stopped
      When every pod of the <service> is stopped for up to 20 seconds
      And an operator opens the health check of the store
      Then the health check says that only the <service> does not work

      Examples: Services
        | service       |
        | stock service |
        | price service |

    @HD-301 @id.201
    Scenario: Staff can simulate a failure, and nobody else can
      When a caller with the right token simulates a failure of the stock service
      Then the health check says that only the stock service does not work
      When a caller without the right token simulates a failure of the stock service
      Then the request is refused because only staff may do this
