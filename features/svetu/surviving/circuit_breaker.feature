Feature: Circuit breaker for the listings service

  A service that fails does not recover while everybody calls it.
  After five failures in a row the monolith stops calling it for
  a while, and answers its customers at once. Engineers call this
  a circuit breaker: it is open while no call is let through.

  Rule: Only five failures in a row stop the calls

    @failover @self-healing @SV-604 @SV-605 @critical @disruptive @needs.fault_proxy @id.278
    Scenario: Five failures stop the calls, and two successful trial calls bring them back
      Given calls to the listings service can be disturbed
      When the next five calls to the listings service fail
      And 25 invited customers open a listing one after the other
      Then only the first 5 requests reach the listings service
      And everybody gets the right listing
      And every answer comes within 200 milliseconds
      And the monolith reports that its circuit breaker is open
      When an invited customer opens listings until the circuit breaker is closed
      Then the circuit breaker has closed after 2 successful trial calls

    @SV-604 @disruptive @needs.fault_proxy @id.279
    Scenario: Four failures, a success and four failures do not stop the calls
      Given calls to the listings service can be disturbed
      When the next four calls to the listings service fail
      And 5 invited customers open a listing one after the other
      And the next four calls to the listings service fail
      And 10 invited customers open a listing one after the other
      Then the listings service was called once for each request

    @SV-607 @SV-608 @disruptive @id.280
    Scenario Outline: The circuit breaker stays closed when customers <make a wrong request>
      When 20 invited customers <make a wrong request> one after the other
      Then the listings service was asked once for each request, and the monolith passed on its answer
      And each of these requests is refused because <reason>

      Examples: Requests that must be refused
        | make a wrong request              | reason                                 |
        | open an unknown listing           | there is no such listing               |
        | publish a listing without a price | it contains a mistake                  |
        | change a listing of somebody else | only the seller may change the listing |

  Rule: Customers return to the listings service automatically when it works again

    @self-healing @SV-605 @disruptive @needs.fault_proxy @id.281
    Scenario: A failing listings service is tried again every 30 seconds
      Given calls to the listings service can be disturbed
      And the circuit breaker of the monolith is set to stay open for 30 seconds
      And customers are using the marketplace
      When the listings service fails for 40 seconds
      Then the listings service is tried again every 30 seconds until it works
      And no requests fail
      And no pod of the monolith has restarted

    @failover @self-healing @SV-604 @SV-605 @disruptive @needs.destructive @id.484
    Scenario: Five failures stop the calls for 30 seconds, and two successes restore normal service
      The second outage shows that service is normal again: the monolith stops after five failures, and not after one.

      Given the circuit breaker of the monolith is set to stay open for 30 seconds
      When an invited customer publishes a listing
      And every pod of the listings database is stopped for up to 60 seconds
      And the same person opens the listing until the monolith stops calling the listings service
      Then the monolith has stopped calling the listings service after 5 failed requests
      When the failure ends, and an invited customer opens listings until the listings service has served 2
      And every pod of the listings database is stopped for up to 60 seconds
      And the same person opens the listing until the monolith stops calling the listings service
      Then the monolith has left the listings service alone for 30 seconds
      And the monolith has stopped calling the listings service after 5 failed requests
