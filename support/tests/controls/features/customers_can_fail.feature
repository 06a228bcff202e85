Feature: Every sentence about customers can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The interruption
    Given a shop whose "interruption" is "<state>"
    Then customers can buy again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The interruption of the cache
    Given a shop whose "interruption of the cache" is "<state>"
    Then the cache accepts writes again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers turned away
    Given a shop whose "customers turned away" is "<state>"
    Then no requests fail
    And no question to the model fails

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The help of another instance
    Given a shop whose "help of another instance" is "<state>"
    Then no requests fail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers during a failure
    Given a shop whose "customers during a failure" is "<state>"
    Then no requests fail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers of a lost instance
    Given a shop whose "customers of a lost instance" is "<state>"
    Then no requests fail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The share of customers turned away
    Given a shop whose "share of customers turned away" is "<state>"
    Then at most 1 % of requests fail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of the answers
    Given a shop whose "speed of the answers" is "<state>"
    Then 95 % of the served customers waited at most 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The longest time without an answer
    Given a shop whose "longest time without an answer" is "<state>"
    Then the shop is never down for longer than 1 second

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sales in every database
    Given a shop whose "sales in every database" is "<state>"
    Then every confirmed sale is stored exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The shop's own list of sales
    Given a shop whose "shop's own list of sales" is "<state>"
    Then every confirmed sale is stored exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sales after the loss of power
    Given a shop whose "sales after the loss of power" is "<state>"
    Then every confirmed sale is stored exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The state of the stored data
    Given a shop whose "state of the stored data" is "<state>"
    Then every confirmed sale is stored exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The memory of each part
    Given a shop whose "memory of each part" is "<state>"
    Then no part needs more and more memory or connections

    Examples:
      | state  |
      | well   |
      | broken |
