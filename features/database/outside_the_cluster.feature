@needs.database.external @needs.database.all_promises
Feature: Any database that a provider runs

  Many teams rent their database from a cloud provider, and know only its address.
  That address must lead to the primary, which is the server that accepts writes. When
  the provider replaces that server, work must soon continue, with all confirmed data.

  Rule: The address leads to the primary database, which keeps all confirmed data

    @DB-112 @smoke @critical @id.39
    Scenario: The address of the database leads to its primary
      Then the address of the database always leads to its primary

    @DB-112 @smoke @critical @id.40
    Scenario: No setting of the database puts confirmed data at risk
      holdfast can read the settings, but cannot see how the provider replicates the data.
      Only a failover tests that.

      Then the database is configured to keep all confirmed data when its primary fails

  Rule: After the provider's failover, data can be saved again in time, and no confirmed data is lost

    @failover @DB-113 @critical @disruptive @needs.database.fail_over @id.41
    Scenario: Writes resume and nothing is lost in a failover by the database provider
      The profile sets the time limit. The failover is real, and cannot be undone.

      Given data is being saved in the database all the time
      When the database is failed over by its provider
      Then the database accepts writes again within the time that the profile allows
      And the data that the database has confirmed is still there
