@needs.postgres.external
Feature: A database that a provider runs

  Many teams rent their database from a cloud provider, and know only its address.
  That address must lead to the primary, which is the server that accepts writes.
  A wrong setting can lose confirmed data, whatever the provider promises.

  Rule: The address leads to the primary database, which keeps all confirmed data

    @PG-117 @smoke @critical @id.20
    Scenario: The address of the database leads to its primary
      Then the address of the database always leads to its primary

    @PG-117 @smoke @critical @id.21
    Scenario: No setting of the database puts confirmed data at risk
      holdfast can read the settings, but cannot see how the provider replicates the data.
      Only a failover tests that.

      Then the database is configured to keep all confirmed data when its primary fails
