Feature: A database that is ready for the loss of its primary

  One database server, the primary, accepts writes. The others are its
  replicas, and one of them takes over when the primary fails. For that,
  all servers must agree on the primary, and the replicas must be up to
  date. Otherwise the first failure costs hours of work, or confirmed data.

  Rule: In normal operation the database has one primary, and a replica can take over at any time

    @failover @PG-101 @smoke @critical @needs.postgres.replication @id.11
    Scenario: All database servers agree on the primary and follow it
      Then the database has exactly one primary
      And every replica of the database follows the primary

    @failover @PG-104 @smoke @critical @needs.postgres.failover @id.12
    Scenario: No confirmed write would be lost in a failure of the primary database
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the database is configured to keep all confirmed data when its primary fails

    @failover @PG-110 @serial @needs.postgres.copies @id.13
    Scenario: Every replica has a new write within ten seconds
      Given data is being saved in the database all the time
      Then every replica has the new data within 10 seconds

  Rule: The data is safe on disks and in a backup

    @PG-109 @needs.postgres.pods @id.14
    Scenario: Every database server keeps its data on a persistent disk
      Then every database and cache server keeps its data on a disk of its own

    @PG-112 @id.15
    Scenario: A replica that stays down cannot fill the disk of the primary database
      The primary keeps every change until each replica has fetched it.
      A full disk stops the database.

      Then a replica that stays down cannot fill the disk of the primary

    @PG-110 @needs.postgres.backup @id.16
    Scenario: The latest backup is recent enough
      Then the latest backup is not older than the profile allows
