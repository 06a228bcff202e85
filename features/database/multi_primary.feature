@failover @needs.database.failover @needs.database.no_leader @needs.database.all_promises
Feature: A multi-primary database is ready for the loss of a server

  In a multi-primary database, every server accepts writes and passes them
  on to the others. That protects the data only while all servers are
  running, and while no server confirms a write before it is safely stored.

  Rule: In normal operation all servers are running, and any one of them may fail

    @DB-101 @smoke @critical @id.42
    Scenario: Every server of a multi-primary database is running and up to date
      Then every server of the database is running and up to date

    @DB-104 @smoke @critical @id.43
    Scenario: No confirmed write would be lost when one server of a multi-primary database fails
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the database is configured to keep all confirmed data when one server fails
