@failover @needs.redis.fail_over
Feature: Failover of a cache by its provider

  A provider sometimes replaces the cache server, for maintenance or after
  a defect. Applications keep the same address, and must soon be able to
  save data there again. The cache may lose its most recent writes, and
  the report counts them. But the cache must not come back empty.

  Rule: After the provider's failover, data can be saved again in time

    @RD-112 @critical @disruptive @id.59
    Scenario: Writes resume after a failover by the cache provider
      The profile sets the time limit. The failover is real, and cannot be undone.

      Given data is being saved in the cache all the time
      When the cache is failed over by its provider
      Then the cache accepts writes again within the time that the profile allows
      And the cache is not empty and has no wrong data
