@self-healing @needs.redis.no_failover
Feature: A cache without failover

  Many caches have only one server, or replicas that cannot take over. After
  a crash, nobody can save data until the server has started again. The cache
  must restart quickly without help, and must still have all confirmed data.

  Rule: After a crash the cache soon comes back with all confirmed data

    @RD-108 @smoke @critical
    Scenario: No confirmed data would be lost in a crash of the cache
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the cache is configured to keep all confirmed data when its primary fails

    @RD-108 @critical @disruptive
    Scenario Outline: The cache is back soon, with all its data, after it <loss>
      Given data is being saved in the cache all the time
      When the primary cache server <loss>
      Then the cache accepts writes again within 30 seconds
      And the cache is healthy again within 120 seconds
      And the data that the cache has confirmed is still there

      Examples: Ways to lose the server
        | loss                      |
        | crashes                   |
        | is killed without warning |
