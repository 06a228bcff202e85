@self-healing
Feature: Automatic recovery from a total outage

  A power cut or one wrong command can stop everything at once. The shop then starts
  again without anybody's help, and still has every sale, sign-in and parked basket.
  A shop that stays closed loses the sales of a whole day.

  Rule: After a total outage the shop starts again by itself with all its data

    Background:
      Given customers are buying

    @JS-1151 @critical @destructive @needs.destructive @id.169
    Scenario: Nothing is missing after every part was killed at the same moment
      Given the salesperson has signed in on the website and parked a basket
      When every part of the system is killed without warning
      Then the whole system is healthy again within 180 seconds
      And every confirmed sale is stored exactly once
      And stock and money of every shop match its sales
      And the sign-in is still there
      And the parked basket is still there

    @JS-1151 @destructive @needs.node_power @needs.destructive @id.170
    Scenario: Nothing is missing after a power cut
      Given the salesperson has signed in on the website and parked a basket
      When every node is without power for 20 seconds
      Then the whole system is healthy again within 180 seconds
      And every confirmed sale is stored exactly once
      And stock and money of every shop match its sales
      And the sign-in is still there
      And the parked basket is still there

  Rule: After every failure the shop recovers by itself, with its settings unchanged

    All scenarios with a failure also check this when they end.

    @JS-1152 @disruptive @id.171
    Scenario: The shop recovers from a planned restart, and from a crash
      Given customers are buying
      When a pod of the cache is shut down
      Then the whole system is healthy again within 120 seconds
      When the primary database crashes
      Then the whole system is healthy again within 120 seconds
      And every setting is as it was before the first failure
      And every confirmed sale is stored exactly once
