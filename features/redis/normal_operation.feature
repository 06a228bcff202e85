Feature: A cache that is ready for the loss of its primary

  A cache keeps data that is needed quickly, such as sign-ins. One cache
  server, the primary, accepts writes, and the others are its replicas.
  Sentinels are the programs that elect a new primary after a failure. When
  they disagree, no replica takes over, and everybody has to sign in again.
  Where the data is split into shards, each shard has its own primary.

  Rule: In normal operation the cache has one primary, and a replica can take over at any time

    @failover @RD-101 @smoke @critical @needs.redis.replication @id.54
    Scenario: All cache servers and Sentinels agree on the primary
      Then the cache has exactly one primary
      And every replica of the cache follows the primary

    @failover @RD-104 @RD-105 @smoke @critical @needs.redis.failover @id.55
    Scenario: The cache would not come back empty after a failure of its primary
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the cache is configured to keep its data on disk

    @RD-107 @id.56
    Scenario: The cache has enough memory for all its data
      Then no cache server has dropped data because its memory was full
