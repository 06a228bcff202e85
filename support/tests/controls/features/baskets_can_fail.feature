Feature: Every sentence about the cache can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The lost cache servers
    Given a shop whose "lost cache servers" is "<state>"
    Then the cache is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of cache servers
    Given a shop whose "return of cache servers" is "<state>"
    Then the cache is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The basket in the shop
    Given a shop whose "basket in the shop" is "<state>"
    Then the parked basket is still there

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The lifetime of the basket
    Given a shop whose "lifetime of the basket" is "<state>"
    Then the parked basket is still there

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refused writes
    Given a shop whose "refused writes" is "<state>"
    Then the cache refuses writes within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The remains of refused writes
    Given a shop whose "remains of refused writes" is "<state>"
    Then the cache refuses writes within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The writes after the refusals
    Given a shop whose "writes after the refusals" is "<state>"
    Then the cache accepts writes again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copied writes
    Given a shop whose "copied writes" is "<state>"
    Then the data that the cache has confirmed is still there

    Examples:
      | state  |
      | well   |
      | broken |
