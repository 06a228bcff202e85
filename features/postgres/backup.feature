@needs.postgres.restore @needs.network_policies
Feature: Restoring a database from its backup

  Only a restore proves that a backup works. The backup is restored into a temporary database,
  as it would be after a total loss. The live database and the backup stay as they are. The
  profile sets how long the restore may take, and how much recent data may be missing.

  Rule: A restore stays within the profile's limits for time and data loss

    @PG-116 @critical @disruptive @id.1
    Scenario: The database can be restored from its backup
      Given data has been written to the database for one backup interval
      When the latest backup is restored next to the live database
      Then the restored database accepts writes within the time that the profile allows
      And the restored database has lost no more data than the profile allows
