Feature: A backup that brings the shops back

  A fire or one wrong command can destroy all database servers at once. Then only the
  backup is left, with every shop's stock, customers and sales. Nobody knows whether a
  backup works until it has been restored. So this test restores it into a separate
  database, and removes that afterwards. The shops keep selling during the test.

  Rule: The backup is restored within 1 hour, and at most the last 15 minutes are lost

    @JS-703 @critical @disruptive @needs.postgres.restore @needs.network_policies @id.179
    Scenario: The backup is restored within 1 hour, with at most 15 minutes lost
      Given data has been written to the database for one backup interval
      When the latest backup is restored next to the live database
      Then the restored database accepts writes within 60 minutes
      And the restored database has lost at most the last 15 minutes of data
