@failover @needs.postgres.failover
Feature: Automatic failover of a database

  When the primary database fails, a replica takes over
  automatically, and applications can soon save data again. No
  confirmed data is lost, and there are never two primaries at
  the same time. While the database is down, nobody can work.

  Background:
    Given data is being saved in the database all the time

  Rule: Data can be saved again soon after the loss of the primary, and no confirmed data is lost

    @PG-102 @PG-104 @critical @disruptive @id.4
    Scenario: Writes resume and nothing is lost when the primary database is killed without warning
      When the primary database is killed without warning
      Then the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

    @PG-102 @PG-104 @critical @disruptive @id.5
    Scenario: Writes resume and nothing is lost when the primary database crashes
      After a crash the pod stays, and the server starts again in it.

      When the primary database crashes
      Then the database accepts writes again within 30 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

  Rule: Even in a slow failover no confirmed data is lost, and there is only one primary

    @PG-103 @PG-104 @PG-105 @critical @disruptive @needs.freezing @id.6
    Scenario: A replica takes over when the primary database hangs, and there are never two primaries
      When the primary database hangs for up to 60 seconds
      Then the database accepts writes again within 30 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
      And there was never more than one primary database

    @PG-104 @PG-105 @disruptive @needs.freezing @needs.postgres.patroni @id.7
    Scenario: Only one database server confirms writes even when Patroni hangs on the primary
      Patroni is the program that monitors each database server and manages the failover.

      When Patroni on the primary database hangs for up to 60 seconds
      Then the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
      And there was never more than one primary database

  Rule: A planned change of primary or a lost replica interrupts writes for only a few seconds

    @PG-106 @disruptive @needs.database.switchover @id.8
    Scenario: Data can be saved again within five seconds after a planned change of primary
      When the primary database hands over to a replica
      Then the database accepts writes again within 5 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

    @PG-107 @disruptive @needs.freezing @id.9
    Scenario: Data can be saved again within ten seconds after a replica hangs
      When the first replica of the database hangs for up to 40 seconds
      Then the database accepts writes again within 10 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

  Rule: Confirmed data also survives a restart of all servers after a crash

    @PG-104 @critical @disruptive @needs.destructive @id.10
    Scenario: Nothing is lost when the primary database crashes and later all its servers restart
      When the primary database crashes
      Then the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
      When every database server is restarted
      Then the data that the database has confirmed is still there

  Rule: A replica takes over from a primary that stays down

    @PG-119 @on-request @disruptive @id.470
    Scenario: A replica takes over while the primary database is stopped
      After a crash, the primary may simply come back. This one stays down until a replica has taken over.

      When the primary database is stopped for up to 60 seconds
      Then the database accepts writes again within 30 seconds
      And a new primary database is elected
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
      And there was never more than one primary database
