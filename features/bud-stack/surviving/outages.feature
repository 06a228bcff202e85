Feature: Outages of database and cache

  The platform has one database and one cache, and each of them fails some day. What was confirmed
  must still be there afterwards, and the customers' programs must get their answers meanwhile.

  Rule: Nothing that was confirmed is lost when the database crashes

    @self-healing @BS-405 @critical @destructive @id.435
    Scenario: Every confirmed project is there after a crash of the database
      The customers stay logged in with the sessions that they had before the crash.

      Given customers are creating projects
      When the database crashes
      Then customers are served again within 30 seconds
      And every customer who was not served was told within 5 seconds that the database is down
      And everything that was confirmed to customers is stored exactly once
      When every service is restarted
      Then everything that was confirmed to customers is stored exactly once

    @self-healing @BS-405 @destructive @id.436
    Scenario: A model is deployed although the database crashes meanwhile
      Given no service is starting or stopping
      When the operator deploys a model that starts slowly
      And the database crashes
      Then the workflow is completed within 90 seconds
      And the workflow was started exactly once
      And the model runs exactly once, with the settings that were entered

  Rule: Customers get their answers without the cache

    Background:
      Given the operator has deployed a model
      And customers are asking questions and logging in

    @BS-406 @disruptive @needs.destructive @id.437
    Scenario: No request fails while the cache is down
      When every pod of the cache is stopped for 20 seconds
      Then no requests fail
      But ended sessions, revoked keys and unknown keys were never accepted
      And the usage shows every question exactly once within 30 seconds

    @self-healing @BS-406 @disruptive @id.438
    Scenario: Keys and models work again by themselves when the cache is empty
      When the whole cache is emptied
      Then customers are served again within 15 seconds
      And application, database, gateway and cluster agree within 15 seconds which models run
      But ended sessions, revoked keys and unknown keys were never accepted
