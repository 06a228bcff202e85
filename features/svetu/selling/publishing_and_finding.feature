Feature: Publishing and finding listings

  A seller's journey begins with publishing a lamp. Buyers must find it at once,
  whichever program answers them. A listing that nobody finds is not sold, and one
  that was removed and is still found costs the seller a refund. A direct caller
  is a program that calls the listings service without the monolith.

  Rule: Everybody gets the listing that was asked for

    @SV-201 @critical @id.268
    Scenario: The listings service carries out every operation
      When a direct caller publishes, opens, searches for, changes and removes a listing
      Then everybody gets the right listing
      And every answer comes within 5 seconds
      When a direct caller asks for the listings of a seller
      Then everybody gets the right listing

    @SV-201 @id.269
    Scenario Outline: When <somebody> asks for an unknown listing, the answer is that it does not exist
      When <somebody> opens an unknown listing
      Then the request is refused because there is no such listing

      Examples: People
        | somebody             |
        | an ordinary customer |
        | an invited customer  |
        | a direct caller      |

    @SV-206 @critical @id.270
    Scenario: Fifty readers at the same moment each get their own listing
      When 50 direct callers open five listings at the same moment
      Then everybody gets the right listing
      And the listings service has at most 10 connections to its database

    @journey @SV-404 @id.271
    Scenario: Monolith and listings service find the same listings by word, category and price
      When a seller publishes listings in several categories and at several prices
      Then monolith and listings service find these listings by word, category and price within 5 seconds

    @journey @SV-404 @id.272
    Scenario: Search finds every listing that is for sale, and none that was removed
      When 3 invited customers each remove a listing
      And 20 direct callers each search for a listing
      Then everybody gets the right listing
      And monolith and listings service hold the same listings within 5 seconds

  Rule: A new, changed or removed listing looks the same everywhere within five seconds

    @SV-406 @critical @id.273
    Scenario Outline: A listing that <somebody> <publishes, changes or removes> is the same everywhere
      When <somebody> <publishes, changes or removes> a listing
      Then the database has the listing exactly as confirmed
      And monolith and listings service hold the same listings within 5 seconds

      @journey @smoke
      Examples: New listings
        | somebody            | publishes, changes or removes |
        | an invited customer | publishes                     |

      @journey
      Examples: Other changes
        | somebody             | publishes, changes or removes |
        | an ordinary customer | publishes                     |
        | an ordinary customer | changes                       |
        | an ordinary customer | removes                       |
        | an invited customer  | changes                       |
        | an invited customer  | removes                       |

      @SV-201
      Examples: Without the monolith
        | somebody        | publishes, changes or removes |
        | a direct caller | publishes                     |
        | a direct caller | changes                       |
        | a direct caller | removes                       |

    @SV-201 @SV-406 @id.274
    Scenario: A listing with a mistake is refused by both programs, and is not stored
      When a seller publishes one listing for each of these mistakes:
        | mistake               |
        | no title              |
        | a title of one letter |
        | a price of zero       |
        | a price below zero    |
        | an unknown category   |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed

  Rule: The search index follows the listings database

    @SV-404 @id.483
    Scenario: The search index gains new listings, and loses removed ones
      When 3 direct callers each publish a listing
      Then the search index holds exactly the listings that are for sale within 5 seconds
      When a direct caller removes a listing
      Then the search index holds exactly the listings that are for sale within 5 seconds

  Rule: Many readers do not disturb each other

    @SV-206 @id.487
    Scenario: Fifty simultaneous readers each get the listing that they asked for
      When 50 direct callers open five listings at the same moment
      Then everybody gets the right listing
