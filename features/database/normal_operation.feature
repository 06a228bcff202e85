@failover
Feature: Any database is ready for the loss of its primary

  One database server, the primary, accepts writes. The others are its replicas,
  and one of them takes over when the primary fails. Unless the replicas are
  ready for that, the first failure costs hours of work, or confirmed data.

  Rule: In normal operation the database has one primary, and a replica can take over at any time

    @DB-101 @smoke @critical @needs.database.failover @needs.database.leader @id.37
    Scenario: All database servers agree on the primary and follow it
      Then the database has exactly one primary
      And every replica of the database follows the primary

    @DB-104 @smoke @critical @needs.database.failover @needs.database.leader @id.38
    Scenario: No confirmed write would be lost in a failure of the primary database
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the database is configured to keep all confirmed data when its primary fails
