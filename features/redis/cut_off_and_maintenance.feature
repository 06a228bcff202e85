@failover @needs.redis.failover
Feature: A cache whose primary is cut off or has to move

  A primary that cannot reach its replicas may not know that one of them has taken over.
  Every write that it confirms after that is lost. The primary also has to move at every
  upgrade, when its node is drained. That may interrupt people's work only briefly.

  Background:
    Given data is being saved in the cache all the time

  Rule: A primary that is cut off from the others soon stops confirming writes

    @RD-110 @disruptive @needs.node_agent @id.46
    Scenario: A primary cache server that is cut off from the others stops confirming writes
      Given a client stays connected to the primary cache server
      When the primary cache server is cut off from the others for up to 60 seconds
      Then the cache server that is cut off stops confirming writes within 15 seconds
      And the cache is healthy again within 120 seconds

  Rule: Maintenance of the primary's node interrupts writes only briefly

    @RD-111 @disruptive @needs.nodes.2 @needs.drain @id.47
    Scenario: Writes resume when the node of the primary cache server is drained for maintenance
      When the node of the primary cache server is drained
      Then the node is empty within 5 minutes
      And the cache accepts writes again within 30 seconds
      And the cache is healthy again within 120 seconds
      And the data that the cache has copied to a replica is still there
