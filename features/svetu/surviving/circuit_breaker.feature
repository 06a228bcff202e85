Feature: A failing listings service is left alone

  A service that fails does not recover while everybody calls it. After five failures in a
  row the monolith stops calling it for a while, and answers its customers at once.
  Engineers call this a circuit breaker.

  Background:
    Given calls to the listings service can be disturbed

  Rule: Only five failures in a row stop the calls

    @SV-604 @critical @disruptive @needs.fault_proxy
    Scenario: After five failures the listings service gets no more calls
      When the listings service fails for 20 seconds
      And 30 invited customers open a listing one after the other
      And 20 invited customers open a listing one after the other
      Then everybody gets the right listing
      And every answer comes within 200 milliseconds
      And the listings service was not called for any request

    @SV-604 @SV-607 @disruptive @needs.fault_proxy
    Scenario: Four failures, a success and four failures do not stop the calls, and neither do refusals
      When the next four calls to the listings service fail
      And 5 invited customers open a listing one after the other
      And the next four calls to the listings service fail
      And 5 invited customers open a listing one after the other
      Then the listings service was called once for each request
      When 10 invited customers open an unknown listing one after the other
      And an invited customer opens a listing
      Then everybody is served by the listings service

  Rule: When the listings service works again its customers are back without anybody's help

    @SV-605 @disruptive @needs.fault_proxy
    Scenario: A failing listings service is tried again every 30 seconds
      Given customers are using the marketplace
      When the listings service fails for 40 seconds
      Then the listings service is tried again every 30 seconds until it works
      And no instance of the monolith has restarted
