@failover
Feature: Sales survive the loss of a database server

  The database runs on three servers. The primary accepts sales, and two replicas copy them.
  The first replica has each sale before it is confirmed. When the primary fails, a program
  called Patroni makes a replica the new primary. No confirmed sale may be lost, and the shop
  must soon sell again: customers who have to wait go to the shop next door.

  Rule: In normal operation there is exactly one primary

    @JS-501 @smoke @critical @id.158
    Scenario: All database servers agree on which one is the primary
      Two primaries could each sell the same ring.
      Then the database has exactly one primary
      And the database has 2 replicas that follow the primary

    @JS-501 @id.159
    Scenario: Every new sale is copied within seconds
      Given "Goldregen" has 10 rings at 750.00 in stock
      When the salesperson sells 1 ring at 10 % tax
      Then the sale is on both replicas within 2 seconds
      And the replicas refuse direct writes

  Rule: Customers can buy again soon after the loss of the primary, and no confirmed sale is lost

    Background:
      Given customers are buying

    @JS-502 @critical @disruptive @id.160
    Scenario Outline: Customers can buy again soon after the primary database <loss>
      When the primary database <loss>
      Then customers can buy again within 30 seconds
      And the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once
      And there was never more than one primary database

      Examples: Ways to lose the primary
        | loss                      |
        | crashes                   |
        | is killed without warning |

    @JS-503 @JS-505 @disruptive @id.161
    Scenario: A replica takes over when the primary does not answer
      Given every part of the shop is busy
      When the primary database hangs for 45 seconds
      Then customers can buy again within 30 seconds
      And a new primary database is elected
      And every part of the shop uses the new primary within 10 seconds
      And every confirmed sale is stored exactly once

    @JS-504 @critical @disruptive @needs.destructive @id.162
    Scenario: No confirmed sale is lost when the primary is killed and then every database server is restarted
      When the primary database is killed without warning
      Then the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once
      When every database server is restarted
      Then every confirmed sale is stored exactly once

    @self-healing @JS-504 @disruptive @needs.sized_volumes @id.163
    Scenario: No confirmed sale is lost when the disk of the primary is full
      When the disk of the primary database is full for 30 seconds
      Then the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once

    @JS-510 @disruptive @id.164
    Scenario: Customers can buy again even when the new primary is lost as well
      When the primary database hangs for 60 seconds
      And the new primary database crashes
      Then customers can buy again within 60 seconds after the second loss
      And customers who cannot buy are told so within 12 seconds
      And the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once

  Rule: Two database servers never accept sales at the same time

    Background:
      Given customers are buying

    @JS-508 @disruptive @id.165
    Scenario: There is only one primary even when Patroni on the primary hangs
      When Patroni on the primary database hangs for 60 seconds
      Then the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once
      And there was never more than one primary database
      And customers can buy again within 30 seconds

    @JS-506 @disruptive @id.166
    Scenario: A former primary discards what it stored after it was replaced
      When Patroni on the primary database hangs for 45 seconds
      And the former primary stores unconfirmed writes
      Then the database is healthy again within 120 seconds
      And the unconfirmed writes of the former primary are gone
      And there was never more than one primary database
      And every confirmed sale is stored exactly once

  Rule: A planned change or a lost replica interrupts sales for a few seconds only

    Background:
      Given customers are buying

    @JS-507 @disruptive @id.167
    Scenario: A planned change of primary interrupts sales for five seconds at most
      When the primary database hands over to a replica
      Then customers can buy again within 5 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once

    @JS-509 @disruptive @id.168
    Scenario Outline: Customers can buy again soon after the <first or second> replica of the database hangs
      When the <first or second> replica of the database hangs for 40 seconds
      Then customers can buy again within 10 seconds
      And the remaining replica has every sale before it is confirmed
      And the database is healthy again within 120 seconds
      And every confirmed sale is stored exactly once

      Examples: Replicas
        | first or second |
        | first           |
        | second          |
