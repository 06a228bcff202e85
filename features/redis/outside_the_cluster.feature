@needs.redis.external
Feature: A cache that a provider runs

  Many teams rent their cache from a cloud provider, and know only its address.
  That address must lead to the primary, which is the server that accepts writes.
  When the data is only in that server's memory, a failure signs everybody out.

  Rule: The address leads to the primary cache server, and the data is stored in a second place

    @RD-113 @smoke @critical @id.57
    Scenario: The address of the cache leads to its primary
      Then the address of the cache always leads to its primary

    @RD-113 @smoke @critical @id.58
    Scenario: The data of the cache would survive a failure of its primary
      A replica is always slightly behind the primary.
      Only a failover shows how many writes are lost because of that.

      Then the data of the cache is also on a replica or on a disk
