Feature: Every sentence about growth can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The sight of the autoscaler
    Given a shop whose "sight of the autoscaler" is "<state>"
    Then the CPU and memory metrics of every pod are at most 60 seconds old

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The size set by hand
    Given a shop whose "size set by hand" is "<state>"
    Then the number of pods is back between its minimum and maximum within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The growth
    Given a shop whose "growth" is "<state>"
    Then enough pods serve the customers within 2 minutes

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of growth
    Given a shop whose "speed of growth" is "<state>"
    Then enough pods serve the customers within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The largest size
    Given a shop whose "largest size" is "<state>"
    Then enough pods serve the customers within 2 minutes

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The room for the largest size
    Given a shop whose "room for the largest size" is "<state>"
    Then enough pods serve the customers within 2 minutes

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The new instances
    Given a shop whose "new instances" is "<state>"
    Then enough pods serve the customers within 2 minutes

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The extra instances
    Given a shop whose "extra instances" is "<state>"
    Then the extra pods are stopped within 5 minutes after the rush

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The smallest size
    Given a shop whose "smallest size" is "<state>"
    Then the extra pods are stopped within 5 minutes after the rush

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The direction of the size
    Given a shop whose "direction of the size" is "<state>"
    Then the extra pods are stopped within 5 minutes after the rush

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The requests during growth
    Given a shop whose "requests during growth" is "<state>"
    Then at most 0.1 % of requests fail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers during growth
    Given a shop whose "answers during growth" is "<state>"
    Then 95 % of the served customers waited at most 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |
