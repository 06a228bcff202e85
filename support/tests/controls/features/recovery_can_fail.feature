Feature: Every sentence about recovery can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The full number of the application
    Given a shop whose "full number of the application" is "<state>"
    Then the application is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The full number of the front
    Given a shop whose "full number of the front" is "<state>"
    Then the front is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The full number of the background worker
    Given a shop whose "full number of the background worker" is "<state>"
    Then the background worker is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The full number of the scheduler
    Given a shop whose "full number of the scheduler" is "<state>"
    Then the scheduler is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The full number of the cache sentinel
    Given a shop whose "full number of the cache sentinel" is "<state>"
    Then the cache sentinel is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The new instance
    Given a shop whose "new instance" is "<state>"
    Then the scheduler is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The end of a lost instance
    Given a shop whose "end of a lost instance" is "<state>"
    Then the scheduler is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The parts of a lost machine
    Given a shop whose "parts of a lost machine" is "<state>"
    Then every part that stores no data runs on another node

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers of a lost machine
    Given a shop whose "customers of a lost machine" is "<state>"
    Then customers can buy again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The strength after a loss
    Given a shop whose "strength after a loss" is "<state>"
    Then the whole system is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The restarts after a loss
    Given a shop whose "restarts after a loss" is "<state>"
    Then the whole system is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The settings after a loss
    Given a shop whose "settings after a loss" is "<state>"
    Then the whole system is healthy again within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The settings alone
    Given a shop whose "settings alone" is "<state>"
    Then every setting is as it was before the first failure

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The recovery from two failures
    Given a shop whose "recovery from two failures" is "<state>"
    Then customers can buy again within 60 seconds after the second loss

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusals until then
    Given a shop whose "refusals until then" is "<state>"
    Then customers who cannot buy are told so within 12 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The health without a database
    Given a shop whose "health without a database" is "<state>"
    Then every pod reports within 12 seconds that the database is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The life without a database
    Given a shop whose "life without a database" is "<state>"
    Then every pod reports within 12 seconds that the database is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The resumption of sales
    Given a shop whose "resumption of sales" is "<state>"
    Then customers can buy again within 10 seconds after the database is back

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The resumption of sales after a cut
    Given a shop whose "resumption of sales after a cut" is "<state>"
    Then customers can buy again within 10 seconds after the connection is back

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The lives without a database
    Given a shop whose "lives without a database" is "<state>"
    Then no pod of the application has restarted

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The cold start
    Given a shop whose "cold start" is "<state>"
    Then the whole system is healthy again within 300 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sale after a cold start
    Given a shop whose "sale after a cold start" is "<state>"
    Then the whole system is healthy again within 300 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The restarts after a cold start
    Given a shop whose "restarts after a cold start" is "<state>"
    Then the whole system is healthy again within 300 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The kept basket
    Given a shop whose "kept basket" is "<state>"
    Then the parked basket is still there

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The kept sign-in
    Given a shop whose "kept sign-in" is "<state>"
    Then the sign-in is still there

    Examples:
      | state  |
      | well   |
      | broken |
