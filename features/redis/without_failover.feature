@self-healing @needs.redis.no_failover
Feature: A cache without failover

  Many caches have only one server, or replicas that cannot take over. After a crash,
  the server must restart quickly without help, and must still have the data on its disk.
  Unless it saves every write at once, it may lose the writes of the last 2 seconds.

  Rule: After a crash the cache soon comes back with the data on its disk

    @RD-108 @smoke @critical @id.60
    Scenario: The cache would not come back empty after a crash
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the cache is configured to keep its data on disk

    @RD-108 @critical @disruptive @id.61
    Scenario Outline: The cache is back soon, with the data on its disk, after it <loss>
      Given data is being saved in the cache all the time
      When the primary cache server <loss>
      Then the cache accepts writes again within 30 seconds
      And the cache is healthy again within 120 seconds
      And the data that the cache has saved to disk is still there

      Examples: Ways to lose the server
        | loss                      |
        | crashes                   |
        | is killed without warning |
