@needs.redis.failover
Feature: Automatic failover of a cache

  When the primary cache server fails, a replica takes over, and applications can
  soon save data again. Data that had reached a replica is still there afterwards.
  Otherwise people are signed out and lose their unfinished work. The cache confirms
  a write before it copies it, so the very last writes may be lost, and are counted.
  Where the data is split into shards, each with its own primary, one shard is tested.

  Rule: Data can be saved again soon after the loss of the primary, and no replicated data is lost

    Background:
      Given data is being saved in the cache all the time

    @failover @RD-102 @RD-104 @critical @disruptive @id.48
    Scenario: The cache accepts writes again and keeps its replicated data when its primary crashes
      When the primary cache server crashes
      Then the cache accepts writes again within 30 seconds
      And the cache is healthy again within 120 seconds
      And the data that the cache has copied to a replica is still there

    @failover @RD-102 @RD-104 @critical @disruptive @id.49
    Scenario: The cache accepts writes again and keeps its replicated data when its primary is killed without warning
      When the primary cache server is killed without warning
      Then the cache accepts writes again within 30 seconds
      And the cache is healthy again within 120 seconds
      And the data that the cache has copied to a replica is still there

    @failover @RD-103 @RD-104 @critical @disruptive @needs.redis.freezing @id.50
    Scenario: Another cache server takes over when the primary hangs, and keeps the replicated data
      When the primary cache server hangs for up to 60 seconds
      Then a new primary cache server is elected within 30 seconds
      And the cache accepts writes again within 30 seconds
      And the cache is healthy again within 60 seconds
      And the data that the cache has copied to a replica is still there

    @failover @RD-106 @disruptive @needs.redis.sentinel @needs.redis.watcher_apart @id.51
    Scenario: Another cache server takes over even when a Sentinel is down
      When a Sentinel is stopped for up to 120 seconds
      And the primary cache server hangs for up to 60 seconds
      Then a new primary cache server is elected within 30 seconds
      And the cache accepts writes again within 30 seconds

  Rule: A cache server comes back with all its data

    @self-healing @RD-105 @critical @disruptive @id.52
    Scenario: A value survives the loss of each cache server in turn
      The next server is lost as soon as the one before it is back.

      Given a value is kept on every cache server
      When every cache server is lost, one after the other
      Then the cache is healthy again within 60 seconds
      And the value is still there

  Rule: After a total outage the cache comes back by itself with its replicated data

    @self-healing @RD-109 @critical @destructive @needs.destructive @id.53
    Scenario: The cache is back with its replicated data after all its pods were killed at the same moment
      Given data is being saved in the cache all the time
      When every part of the cache is killed without warning
      Then the cache is healthy again within 120 seconds
      And the cache accepts writes again within 120 seconds
      And the data that the cache has copied to a replica is still there
