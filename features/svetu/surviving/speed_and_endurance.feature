Feature: Speed and endurance

  Nobody stays in a slow marketplace. Both programs must be fast for almost everybody, and stay
  so: a program that needs a little more memory with every request stops in the end. Half of
  the customers here are served by the listings service, and each half must meet the limits. A
  request for the listings service counts as failed when the monolith answers it instead.

  Rule: Monolith and listings service are fast and reliable, and stay so

    @SV-502 @SV-503 @SV-507 @critical @disruptive @id.295
    Scenario Outline: For <time> under load, almost every answer is quick and memory use does not keep growing
      When customers are using both the monolith and the listings service for <time>
      Then at most 0.1 % of requests fail
      And 95 % of the served customers waited at most 100 milliseconds
      And 99 % of the served customers waited at most 200 milliseconds
      And no part needs more and more memory or connections
      And monolith and listings service hold the same listings within 5 seconds

      Examples: By day
        | time       |
        | 90 seconds |

      @nightly
      Examples: By night
        | time       |
        | 10 minutes |
