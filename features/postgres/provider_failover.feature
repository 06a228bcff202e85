@failover @needs.postgres.fail_over
Feature: Failover of a database by its provider

  A provider sometimes replaces the database server, for maintenance or
  after a defect. Applications keep the same address, and must soon be
  able to save data there again. All confirmed data must still be there.

  Rule: After the provider's failover, data can be saved again in time, and no confirmed data is lost

    @PG-115 @critical @disruptive @id.22
    Scenario: Writes resume and nothing is lost in a failover by the database provider
      The profile sets the time limit. The failover is real, and cannot be undone.

      Given data is being saved in the database all the time
      When the database is failed over by its provider
      Then the database accepts writes again within the time that the profile allows
      And the data that the database has confirmed is still there
