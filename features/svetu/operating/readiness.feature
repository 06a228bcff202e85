Feature: Marketplace readiness

  The marketplace is moving its listings from one old program, the monolith, to the listings service.
  The monolith still receives every request, and passes on those of customers who have been switched over.
  Before a customer comes, the operator must know whether both work together.
  A direct caller is a program that calls the listings service without the monolith.
  "Everybody" means each caller or customer of a scenario, even if there is only one.

  Rule: The operator soon knows whether the marketplace is ready

    @SV-110 @smoke @critical @serial @id.260
    Scenario: Nine quick checks take at most ten seconds
      No single check may take more than 3 seconds.

      When the operator runs these readiness checks:
        | check                                                       |
        | every pod of the listings service reports that it is ready  |
        | the listings service can be reached at its internal address |
        | the listings service answers a first call                   |
        | the monolith database has all its tables                    |
        | the listings database has all its tables                    |
        | a search finds a listing                                    |
        | the monolith passes a request on to the listings service    |
        | the monolith uses the chosen roll-out settings              |
        | ten readers get a listing at the same moment                |
      Then the marketplace passes every check within 10 seconds

    @SV-109 @id.261
    Scenario: The marketplace runs with the roll-out that the operator chose
      In the example, the roll-out is switched on at 0 %, and three customers are invited.
      Then every pod of the monolith uses the roll-out settings that the operator chose

    @SV-103 @id.262
    Scenario: Both databases have every table that the marketplace needs
      The example profile lists 6 tables for the monolith, and 8 for the listings service.
      Then every database has the tables and foreign keys that the profile lists
      And every answer comes within 3 seconds

  Rule: The listings service can be reached, and really answers

    @SV-101 @critical @id.263
    Scenario: The listings service reports that it is ready, and answers a call
      When the operator runs these readiness checks:
        | check                                                      |
        | every pod of the listings service reports that it is ready |
        | the listings service answers a first call                  |
      Then the listings service passes every check within 3 seconds

    @SV-102 @needs.kubernetes @id.264
    Scenario: Each internal address of the marketplace leads to pods that are ready
      The programs call each other and their databases at these addresses.
      Then each internal address leads to all of its ready pods, and to no others
      And every answer comes within 3 seconds

    @SV-102 @id.265
    Scenario: The listings service answers a first request at its own address
      When a direct caller asks for the listings of a seller
      Then everybody gets the right listing
      And every answer comes within 3 seconds
      And every request is in the log of the listings service

    @SV-106 @serial @id.266
    Scenario: The monolith passes a customer's request on to the listings service
      When an invited customer opens a listing
      Then everybody is served by the listings service
      And every answer comes within 3 seconds

    @SV-105 @id.267
    Scenario: The search index finds a listing that is for sale
      When a direct caller searches for a listing
      Then the search index has answered
      And everybody gets the right listing
      And every answer comes within 3 seconds

    @SV-102 @id.482
    Scenario: The listings service can be called at its internal address
      When the operator runs these readiness checks:
        | check                                                       |
        | the listings service can be reached at its internal address |
        | the listings service answers a first call                   |
      Then the listings service passes every check within 3 seconds
