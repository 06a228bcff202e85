Feature: Crashes and releases

  The gateway and the stock service each run in several pods. Pods can crash, and new
  versions are deployed every week. A crash must not lose an order, and customers
  must not notice a new version.

  Rule: A crashed pod interrupts sales for a few seconds at most, and no order is lost

    Background:
      Given customers are buying

    @failover @self-healing @HD-361 @critical @disruptive @id.234
    Scenario Outline: Customers can buy again soon after a pod of the <service> is killed
      When a pod of the <service> is killed without warning
      Then customers can buy again within 5 seconds
      And the <service> is healthy again within 60 seconds
      And every confirmed sale is stored exactly once

      Examples: Services
        | service       |
        | gateway       |
        | stock service |

  Rule: Customers do not notice a release, and a broken version never takes over

    Background:
      Given customers are looking at goods

    @HD-363 @disruptive @needs.kubernetes @id.235
    Scenario: A new version is deployed while customers look at goods
      When a new version is deployed
      Then the deployment is complete within 2 minutes
      And no requests fail

    @HD-363 @disruptive @needs.kubernetes @id.236
    Scenario: A version that cannot be downloaded never replaces one that works
      When a version with a program that cannot be downloaded is deployed
      Then the deployment is reported as stuck within 2 minutes
      When the release is withdrawn
      Then every pod uses the old version
      And no requests fail
