Feature: Protected data

  The database holds sales and customer data. The cache holds sign-ins and parked
  baskets, which are sales that a salesperson has saved for later. The shop's own
  parts must reach this data, and an intruder must not. Stolen data costs the trust
  of every customer.

  Rule: Every part of the system reaches what it needs, and nothing more

    @JS-901 @smoke @id.105
    Scenario: Every part reaches what it needs to work
      When all parts try to reach what they need
      Then every answer comes within 3 seconds

    @JS-903 @needs.network_policies @id.106
    Scenario: No part reaches a database or cache that it does not need
      When all parts try to reach the databases and caches that they do not need
      Then every attempt is blocked

  Rule: Unknown programs reach neither the database nor the cache

    @JS-902 @critical @needs.network_policies @id.107
    Scenario: Unknown programs outside the system cannot get in, even with a false identity
      Some of them pretend to be parts of the system.

      When unknown programs outside the system try to reach the database, the cache and the application
      Then every attempt is blocked

    @JS-903 @needs.network_policies @id.108
    Scenario: Unknown programs inside the system cannot reach any data
      When unknown programs inside the system try to reach the database and the cache
      Then every attempt is blocked

  Rule: Every database and cache server has its own disk

    @JS-702 @smoke @needs.exec @id.109
    Scenario: Every database and cache server keeps its data on its own disk
      Then every database and cache server keeps its data on a disk of its own
