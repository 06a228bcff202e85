@needs.database.failover
Feature: Automatic failover of any database

  When the primary database fails, a replica takes over automatically, and applications
  can soon save data again. No confirmed data is lost, and there are never two primaries
  at the same time. In a multi-primary database every server accepts writes, so the others
  simply continue. These promises are for products such as MySQL, MongoDB and etcd.

  Background:
    Given data is being saved in the database all the time

  Rule: Data can be saved again soon after the loss of the primary, and no confirmed data is lost

    @failover @DB-102 @DB-104 @critical @disruptive @needs.database.leader @id.30
    Scenario Outline: Data can be saved again soon after the primary database <loss>
      When the primary database <loss>
      Then the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

      Examples: Ways to lose the primary
        | loss                      |
        | crashes                   |
        | is killed without warning |

    @failover @DB-103 @DB-104 @DB-105 @critical @disruptive @needs.database.leader @needs.freezing @id.31
    Scenario: A replica takes over when the primary database hangs, and there are never two primaries
      When the primary database hangs for up to 60 seconds
      Then the database accepts writes again within 30 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
      And there was never more than one primary database

    @self-healing @DB-104 @critical @disruptive @needs.destructive @id.32
    Scenario: Nothing is missing after every database server was killed at the same moment
      When every database server is killed without warning
      Then the database accepts writes again within 180 seconds
      And the database is healthy again within 180 seconds
      And the data that the database has confirmed is still there

  Rule: A planned change of primary or a lost replica interrupts writes for only a few seconds

    @failover @DB-106 @disruptive @needs.database.leader @needs.database.switchover @id.33
    Scenario: Data can be saved again within five seconds after a planned change of primary
      When the primary database hands over to a replica
      Then the database accepts writes again within 5 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

    @failover @DB-107 @disruptive @needs.database.leader @needs.freezing @id.34
    Scenario: Data can be saved again within ten seconds after a replica hangs
      When the first replica of the database hangs for up to 40 seconds
      Then the database accepts writes again within 10 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

  Rule: In a multi-primary database the other servers continue when one fails, and no confirmed data is lost

    @failover @DB-111 @critical @disruptive @needs.database.no_leader @id.35
    Scenario Outline: Data can be saved again soon after one server of a multi-primary database <loss>
      When one database server <loss>
      Then the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

      Examples: Ways to lose the server
        | loss                      |
        | crashes                   |
        | is killed without warning |

    @failover @DB-111 @critical @disruptive @needs.database.no_leader @needs.freezing @id.36
    Scenario: Data can be saved again soon after one server of a multi-primary database hangs
      When one database server hangs for up to 60 seconds
      Then the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
