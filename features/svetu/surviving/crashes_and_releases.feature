Feature: Crashes, lost databases and releases of the marketplace

  Programs crash, databases are lost, and new versions come every
  week. Nobody should have to get up at night for it, and no
  seller should have to publish a listing again. Customers who use
  the marketplace open, search for, change and publish listings.

  Background:
    Given customers are using the marketplace

  Rule: Monolith and listings service recover by themselves

    @self-healing @SV-701 @critical @disruptive @needs.destructive @id.282
    Scenario Outline: The marketplace is back soon after <the monolith fails>
      When <the monolith fails>
      Then customers are served again within <time>
      And everything that was confirmed to customers is stored exactly once

      Examples: The monolith crashes or hangs
        | the monolith fails                                    | time       |
        | a pod of the monolith is killed without warning       | 30 seconds |
        | every pod of the monolith hangs for up to 120 seconds | 45 seconds |

    @failover @self-healing @SV-701 @critical @disruptive @needs.destructive @id.283
    Scenario Outline: No reader notices that <the listings service fails>
      When <the listings service fails>
      Then customers are served by monolith and listings service again within <time>
      And no requests fail
      And everything that was confirmed to customers is stored exactly once

      Examples: The listings service crashes or hangs
        | the listings service fails                                    | time       |
        | a pod of the listings service is killed without warning       | 30 seconds |
        | every pod of the listings service hangs for up to 120 seconds | 45 seconds |

    @self-healing @SV-701 @disruptive @needs.destructive @id.284
    Scenario: A listings service that hangs only for a moment is not restarted
      When every pod of the listings service hangs for 5 seconds
      Then no requests fail
      And no pod of the listings service has restarted

  Rule: No confirmed listing is lost when a database stops

    @self-healing @SV-703 @critical @disruptive @needs.destructive @id.285
    Scenario Outline: The <part> recovers when the <database> is back
      When every pod of the <database> is stopped for 15 seconds
      Then the <part> is taken out of service within 15 seconds
      And customers are served by monolith and listings service again within 30 seconds after the failure has ended
      And no customer was told that an existing listing does not exist
      And everything that was confirmed to customers is stored exactly once
      And no pod of the <part> has restarted

      Examples: Databases
        | database          | part             |
        | monolith database | monolith         |
        | listings database | listings service |

  Rule: Customers do not notice a release

    @SV-702 @disruptive @needs.kubernetes @id.286
    Scenario: New versions of both programs are deployed while customers use the marketplace
      When a new version of the listings service is deployed
      Then the deployment is complete within 2 minutes
      When a new version of the monolith is deployed
      Then the deployment is complete within 2 minutes
      And no requests fail
