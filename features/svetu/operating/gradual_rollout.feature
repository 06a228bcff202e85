Feature: Gradual roll-out

  Customers are moved from the monolith to the listings service
  step by step: first those who were invited, then a growing
  share of all. A customer who is moved by mistake, or goes back
  and forth, may miss a listing, and the seller misses a sale.

  Rule: Nobody is moved before the operator wants it
    A roll-out of 0 % moves only invited customers and staff. All other customers are called ordinary.
    @serial @id.254
    Scenario Outline: At a roll-out of 0 %, <people> are served by the <program>
      When <number> <people> each publish, open, search for, change and remove a listing
      Then everybody is served by the <program>

      @journey @SV-302 @smoke @critical
      Examples: Who is moved first
        | number | people            | program          |
        | 3      | invited customers | listings service |
        | 3      | members of staff  | listings service |

      @journey @SV-302
      Examples: Not invited, but with a similar customer number, such as 142 for the invited 42
        | number | people                         | program  |
        | 3      | customers with similar numbers | monolith |

      @journey @SV-301 @critical
      Examples: Everybody else
        | number | people             | program  |
        | 100    | ordinary customers | monolith |

    @journey @SV-301 @critical @serial @id.255
    Scenario: At a roll-out of 0 %, visitors who are not signed in are served by the monolith
      When 50 visitors each open and search for a listing
      Then everybody is served by the monolith

    @SV-303 @critical @disruptive @id.256
    Scenario: A roll-out that is switched off moves nobody, not even invited customers and staff
      A feature flag switches the roll-out on, with the exact value "true". A mistyped flag counts as off.

      When 60 customers and staff use the marketplace after each of these roll-out changes:
        | feature flag       | percentage |
        | off                | 100        |
        | mistyped as "1"    | 100        |
        | mistyped as "yes"  | 100        |
        | mistyped as "TRUE" | 100        |
      Then the monolith serves everybody each time

    @SV-311 @disruptive @id.257
    Scenario: A mistyped percentage moves nobody
      When 100 ordinary customers use the marketplace after each of these roll-out changes:
        | feature flag | percentage            |
        | on           | mistyped as "invalid" |
        | on           | mistyped as "-10"     |
        | on           | mistyped as "150"     |
        | on           | mistyped as "12.5"    |
        | on           | left empty            |
      Then the monolith serves everybody each time
      And the log of the monolith names each mistyped percentage

  Rule: Each step moves the chosen percentage of customers, and they stay where they are

    @SV-304 @SV-306 @disruptive @id.258
    Scenario: The share of moved customers grows from nobody to everybody
      The monolith is restarted at each change, even when the percentage stays the same.

      When 1000 ordinary customers use the marketplace after each of these roll-out changes:
        | feature flag | percentage |
        | on           | 0          |
        | on           | 10         |
        | on           | 25         |
        | on           | 50         |
        | on           | 50         |
        | on           | 75         |
        | on           | 100        |
      Then no customer goes back and forth between monolith and listings service
      And the listings service serves the chosen percentage of customers each time

  Rule: Metrics and logs show which program answered, and why

    @SV-309 @disruptive @needs.fault_proxy @id.259
    Scenario: Every request is counted and logged with the program that answered it
      Given calls to the listings service can be disturbed
      When the next four calls to the listings service fail
      And customers and staff open listings
      Then the log shows which program answered each request, and why
      And the metrics count every request exactly once

    @SV-309 @serial @id.480
    Scenario: The metrics count the requests of ordinary customers, invited customers and staff
      When customers and staff open listings
      Then the metrics count every request exactly once

  Rule: A mistake in the settings does not stop the marketplace

    @SV-311 @disruptive @id.481
    Scenario: With an impossible percentage the monolith starts, and serves everybody
      When 100 ordinary customers use the marketplace after each of these roll-out changes:
        | feature flag | percentage            |
        | on           | mistyped as "invalid" |
        | on           | mistyped as "150"     |
      Then the monolith serves everybody each time
