@self-healing @needs.postgres.no_failover
Feature: A database without failover

  Many databases have only one server, or replicas that cannot take over. After
  a crash, nobody can save data until the server has started again. The database
  must restart quickly without help, and must still have all confirmed data.

  Rule: After a crash the database soon comes back with all confirmed data

    @PG-111 @smoke @critical @id.23
    Scenario: No confirmed data would be lost in a crash of the database
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the database is configured to keep all confirmed data when its primary fails

    @PG-111 @critical @disruptive @id.24
    Scenario Outline: The database is back soon, with all its data, after it <loss>
      Given data is being saved in the database all the time
      When the primary database <loss>
      Then the database accepts writes again within 60 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there

      Examples: Ways to lose the server
        | loss                      |
        | crashes                   |
        | is killed without warning |
