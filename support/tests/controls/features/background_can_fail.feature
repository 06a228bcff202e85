Feature: Sentences about background work can fail

  A fake shop loses work, does it twice, or does not do it in time.

  Scenario Outline: The sum of a valuation
    Given a shop whose "sum of a valuation" is "<state>"
    Then the valuation is finished with the right sum within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The journal of a valuation
    Given a shop whose "journal of a valuation" is "<state>"
    Then the valuation is finished with the right sum within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The work that was taken up
    Given a shop whose "work that was taken up" is "<state>"
    Then the valuation is finished with the right sum within 50 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The worker that took it up
    Given a shop whose "worker that took it up" is "<state>"
    Then the valuation is finished with the right sum within 50 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The kinds of rings
    Given a shop whose "kinds of rings" is "<state>"
    Then every kind of ring was valued exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The receipts
    Given a shop whose "receipts" is "<state>"
    Then every sale has exactly one receipt within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The total of the day
    Given a shop whose "total of the day" is "<state>"
    Then the total of the day is right within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The receipts afterwards
    Given a shop whose "receipts afterwards" is "<state>"
    Then receipts and total stay the same afterwards

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The age of the gold price
    Given a shop whose "age of the gold price" is "<state>"
    Then the gold price never gets older than 20 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The periods of the gold price
    Given a shop whose "periods of the gold price" is "<state>"
    Then the gold price is updated exactly once every 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refreshed gold price
    Given a shop whose "refreshed gold price" is "<state>"
    Then the gold price is refreshed within 40 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The periods without a scheduler
    Given a shop whose "periods without a scheduler" is "<state>"
    Then at most 2 updates of the gold price were missed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The restart of a worker
    Given a shop whose "restart of a worker" is "<state>"
    Then the background worker is healthy again within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answer of a worker
    Given a shop whose "answer of a worker" is "<state>"
    Then the background worker is healthy again within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The work of the others
    Given a shop whose "work of the others" is "<state>"
    Then the other workers continued without losing a valuation

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The valuations meanwhile
    Given a shop whose "valuations meanwhile" is "<state>"
    Then the other workers continued without losing a valuation

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The accepted valuations
    Given a shop whose "accepted valuations" is "<state>"
    Then every accepted valuation is finished exactly once within 45 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The valuations that nobody asked for
    Given a shop whose "valuations that nobody asked for" is "<state>"
    Then every accepted valuation is finished exactly once within 45 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The connection of the workers
    Given a shop whose "connection of the workers" is "<state>"
    Then every background worker is connected to its queue in the cache

    Examples:
      | state  |
      | well   |
      | broken |
