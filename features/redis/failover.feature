@needs.redis.sentinel
Feature: Automatic failover of a cache

  When the leading cache server is lost, another one takes its place, and programs
  can soon save data again. What was confirmed is still there, also after the old
  leader has come back. Otherwise people lose their sign-ins and their unfinished
  work while they are at it.

  Rule: Data can be saved again soon after the loss of the leader

    Background:
      Given data is being saved in the cache all the time

    @RD-102 @critical @disruptive
    Scenario Outline: The cache accepts new data again soon after its leader <loss>
      When the leading cache server <loss>
      Then the cache accepts new data again within 30 seconds

      Examples: Ways to lose the leader
        | loss                      |
        | crashes                   |
        | is killed without warning |

    @RD-103 @critical @disruptive
    Scenario: Another cache server takes over when the leader hangs
      When the leading cache server stops answering for 60 seconds
      Then another cache server leads within 30 seconds
      And the cache accepts new data again within 30 seconds
      And the cache is complete again within 60 seconds

    @RD-106 @disruptive
    Scenario: Another cache server takes over even when a watcher is away
      When an instance of the cache watcher is stopped for 120 seconds
      And the leading cache server stops answering for 60 seconds
      Then another cache server leads within 30 seconds
      And the cache accepts new data again within 30 seconds

  Rule: Also after a slow takeover nothing confirmed is lost

    @RD-104 @critical @disruptive
    Scenario Outline: Nothing confirmed is lost when the leading cache server <loss>
      Given data is being saved in the cache all the time
      When the leading cache server <loss>
      Then the cache is complete again within 120 seconds
      And the data that the cache has confirmed is still there

      Examples: Ways to lose the leader
        | loss                           |
        | crashes                        |
        | is killed without warning      |
        | stops answering for 60 seconds |

  Rule: A cache server comes back with everything that it had

    @RD-105 @critical @disruptive
    Scenario: A value survives the loss of each cache server in turn
      The next server is lost as soon as the one before it is back.

      Given a value is kept on every cache server
      When every cache server is lost, one after the other
      Then the cache is complete again within 60 seconds
      And the value is still there
