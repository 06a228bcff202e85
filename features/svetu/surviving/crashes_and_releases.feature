Feature: Crashes, lost databases and releases of the marketplace

  Programs crash, databases are lost, and new versions come every week. Nobody should have
  to get up at night for it, and no seller should have to publish a listing again.

  Rule: Monolith and listings service recover by themselves

    @SV-701 @critical @disruptive
    Scenario Outline: Sellers can go on soon after an instance of the <part> is killed
      Given customers are publishing listings
      When an instance of the <part> is killed without warning
      Then customers are served again within 30 seconds
      And the <part> is complete again within 60 seconds
      And everything that was confirmed to them is there exactly once

      Examples: Programs
        | part             |
        | monolith         |
        | listings service |

    @SV-701 @disruptive
    Scenario: Sellers can go on soon after the monolith has stopped answering
      Given customers are publishing listings
      When every instance of the monolith stops answering for 120 seconds
      Then customers are served again within 45 seconds
      And everything that was confirmed to them is there exactly once

  Rule: No confirmed listing is lost with a database

    @SV-703 @critical @disruptive
    Scenario Outline: The <part> recovers when the <database> is back
      Given customers are publishing listings
      When every instance of the <database> is stopped for 20 seconds
      Then the <part> is taken out of service within 15 seconds
      And customers are served again within 30 seconds after the failure has ended
      And everything that was confirmed to them is there exactly once
      And no instance of the <part> has restarted

      Examples: Databases
        | database          | part             |
        | monolith database | monolith         |
        | listings database | listings service |

  Rule: Customers do not notice a release

    @SV-702 @disruptive
    Scenario: New versions of both programs are released while customers use the marketplace
      Given customers are using the marketplace
      When a new version of the listings service is released
      Then the release is complete within 2 minutes
      When a new version of the monolith is released
      Then the release is complete within 2 minutes
      And no customer was turned away
