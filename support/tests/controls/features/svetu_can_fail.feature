Feature: Sentences about the marketplace can fail

  A fake marketplace serves customers on the wrong side, loses listings between its two
  stores, or moves people whom nobody wanted to move.

  Scenario Outline: The side that serves
    Given a shop whose "side that serves" is "<state>"
    Then everybody is served by the listings service

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The listing that was meant
    Given a shop whose "listing that was meant" is "<state>"
    Then everybody gets the right listing

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The log of each request
    Given a shop whose "log of each request" is "<state>"
    Then the log shows which program answered each request, and why

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sign-in on its way
    Given a shop whose "sign-in on its way" is "<state>"
    Then the listings service has received the customer's own sign-in

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The two stores
    Given a shop whose "two stores" is "<state>"
    Then monolith and listings service hold the same listings within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The two stores after a failure
    Given a shop whose "two stores after a failure" is "<state>"
    Then monolith and listings service hold the same listings within 30 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The roll-out that is off
    Given a shop whose "roll-out that is off" is "<state>"
    Then for 1 second no listing is copied to the listings service

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The changes that move nobody
    Given a shop whose "changes that move nobody" is "<state>"
    Then the monolith serves everybody each time

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The mistyped shares in the log
    Given a shop whose "mistyped shares in the log" is "<state>"
    Then the log of the monolith names each mistyped percentage

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The growing roll-out
    Given a shop whose "growing roll-out" is "<state>"
    Then the listings service serves the chosen percentage of customers each time

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers who were moved
    Given a shop whose "customers who were moved" is "<state>"
    Then no customer goes back and forth between monolith and listings service

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The searches on both sides
    Given a shop whose "searches on both sides" is "<state>"
    Then monolith and listings service find these listings by word, category and price within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The source of a search
    Given a shop whose "source of a search" is "<state>"
    Then the search index has answered

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The connections of the listings service
    Given a shop whose "connections of the listings service" is "<state>"
    Then the listings service has at most 10 connections to its database

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusals of the listings service
    Given a shop whose "refusals of the listings service" is "<state>"
    Then the listings service was asked once for each request, and the monolith passed on its answer

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The calls for a refusal
    Given a shop whose "calls for a refusal" is "<state>"
    Then the listings service was asked once for each request, and the monolith passed on its answer

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers during an outage
    Given a shop whose "answers during an outage" is "<state>"
    Then no customer was told that an existing listing does not exist

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The figures of the circuit breaker
    Given a shop whose "figures of the circuit breaker" is "<state>"
    Then the monolith reports that its circuit breaker is open

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The trials of the circuit breaker
    Given a shop whose "trials of the circuit breaker" is "<state>"
    Then the circuit breaker has closed after 2 successful trial calls

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The quick checks
    Given a shop whose "quick checks" is "<state>"
    Then the marketplace passes every check within 10 seconds
    And the listings service passes every check within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The roll-out settings in use
    Given a shop whose "roll-out settings in use" is "<state>"
    Then every pod of the monolith uses the roll-out settings that the operator chose

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The pictures without a listing
    Given a shop whose "pictures without a listing" is "<state>"
    Then every picture and attribute belongs to a listing, in the tables that the profile lists

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The content of the search index
    Given a shop whose "content of the search index" is "<state>"
    Then the search index holds exactly the listings that are for sale within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The calls to a failing service
    Given a shop whose "calls to a failing service" is "<state>"
    Then the monolith has stopped calling the listings service after 5 failed requests

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The pause of the circuit breaker
    Given a shop whose "pause of the circuit breaker" is "<state>"
    Then the monolith has left the listings service alone for 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |
