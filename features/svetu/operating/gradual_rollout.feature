Feature: Gradual roll-out

  Customers are moved from the monolith to the listings service step by step: first
  those who were invited, then a growing share of all. Whoever is moved by mistake, or
  goes back and forth, may miss a listing, and the seller misses a sale.

  Rule: Nobody is moved before the operator wants it

    Scenario Outline: At a roll-out of 0 %, <people> are served by the <side>
      When 3 <people> publish, open, search for, change and remove a listing one after the other
      Then everybody is served by the <side>

      @SV-302 @smoke @critical
      Examples: Who is moved first
        | people            | side             |
        | invited customers | listings service |
        | members of staff  | listings service |

      @SV-301 @critical
      Examples: Who is not moved
        | people                         | side     |
        | ordinary customers             | monolith |
        | customers with similar numbers | monolith |

    @SV-303 @SV-311 @critical @disruptive
    Scenario: Neither a roll-out that is switched off nor a mistyped share moves anybody
      Only the word "true" switches it on.

      When 100 ordinary customers come after each of these changes of the roll-out:
        | switch | share   |
        | false  | 100     |
        | TRUE   | 100     |
        | true   | invalid |
        | true   | -10     |
        | true   | 150     |
        | true   | 12.5    |
      Then the monolith serves everybody each time
      And its log names each mistyped share

  Rule: Each step moves the announced share of customers, and they stay where they are

    @SV-304 @SV-306 @disruptive
    Scenario: The share of moved customers grows from nobody to everybody
      When 1000 ordinary customers come after each of these changes of the roll-out:
        | switch | share |
        | true   | 0     |
        | true   | 10    |
        | true   | 25    |
        | true   | 50    |
        | true   | 75    |
        | true   | 100   |
      Then the announced share of them is moved each time
      And whoever was moved stays moved, although the monolith is restarted each time

  Rule: Counters and logs say who answered, and why

    @SV-309 @disruptive @needs.fault_proxy
    Scenario: People of every kind are counted and logged as they were served
      Given calls to the listings service can be disturbed
      When the next four calls to the listings service fail
      And people of every kind open listings
      Then every request and every sale is counted exactly once
      And the log tells who answered each request, and why
