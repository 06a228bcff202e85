Feature: Every sentence about leaders can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The other leader
    Given a shop whose "other leader" is "<state>"
    Then a new primary database is elected

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The history of the database
    Given a shop whose "history of the database" is "<state>"
    Then a new primary database is elected

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The planned change
    Given a shop whose "planned change" is "<state>"
    Then a new primary database is elected

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number of planned changes
    Given a shop whose "number of planned changes" is "<state>"
    Then a new primary database is elected

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The remaining copy
    Given a shop whose "remaining copy" is "<state>"
    Then the remaining replica has every sale before it is confirmed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The leaders at the same time
    Given a shop whose "leaders at the same time" is "<state>"
    Then there was never more than one primary database

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The leaders one after the other
    Given a shop whose "leaders one after the other" is "<state>"
    Then there was never more than one primary database

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The second leader
    Given a shop whose "second leader" is "<state>"
    Then there was never more than one primary database

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The leaders of the cache
    Given a shop whose "leaders of the cache" is "<state>"
    Then there was never more than one primary cache server

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copies of the database
    Given a shop whose "copies of the database" is "<state>"
    Then the database is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The single leader of the database
    Given a shop whose "single leader of the database" is "<state>"
    Then the database is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of a former leader
    Given a shop whose "return of a former leader" is "<state>"
    Then the database is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The end of what it stored alone
    Given a shop whose "end of what it stored alone" is "<state>"
    Then the database is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The remains of a former leader
    Given a shop whose "remains of a former leader" is "<state>"
    Then the unconfirmed writes of the former primary are gone

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copies of the cache
    Given a shop whose "copies of the cache" is "<state>"
    Then the cache is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The former leader of the cache
    Given a shop whose "former leader of the cache" is "<state>"
    Then the cache is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The restarted cache server
    Given a shop whose "restarted cache server" is "<state>"
    Then the cache is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The link of a restarted server
    Given a shop whose "link of a restarted server" is "<state>"
    Then the cache is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The other leader of the cache
    Given a shop whose "other leader of the cache" is "<state>"
    Then a new primary cache server is elected within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |
