Feature: Every sentence about what was looked up can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The leader of the database
    Given a shop whose "leader of the database" is "<state>"
    Then the database has exactly one primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The leader of the cache
    Given a shop whose "leader of the cache" is "<state>"
    Then the cache has exactly one primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copies that follow the database's leader
    Given a shop whose "copies that follow the database's leader" is "<state>"
    Then the database has 2 replicas that follow the primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copies that follow the cache's leader
    Given a shop whose "copies that follow the cache's leader" is "<state>"
    Then the cache has 2 replicas that follow the primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number of copies
    Given a shop whose "number of copies" is "<state>"
    Then the cache has 2 replicas that follow the primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The resource limits
    Given a shop whose "resource limits" is "<state>"
    Then the CPU, memory and storage limits are those that the profile lists

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The second rule of sizes
    Given a shop whose "second rule of sizes" is "<state>"
    Then they are exactly as agreed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The rules for growth
    Given a shop whose "rules for growth" is "<state>"
    Then the autoscaler has the minimum, maximum and target load that the profile lists

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The further rules for growth
    Given a shop whose "further rules for growth" is "<state>"
    Then they are exactly as agreed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The settings and passwords
    Given a shop whose "settings and passwords" is "<state>"
    Then no required setting or password is missing, too short or a placeholder

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The length of a key
    Given a shop whose "length of a key" is "<state>"
    Then they are exactly as agreed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers to the parts
    Given a shop whose "answers to the parts" is "<state>"
    Then every answer comes within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of the answers to the parts
    Given a shop whose "speed of the answers to the parts" is "<state>"
    Then every answer comes within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers behind addresses
    Given a shop whose "answers behind addresses" is "<state>"
    Then every answer comes within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers at the entrance
    Given a shop whose "answers at the entrance" is "<state>"
    Then every answer comes within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of the answers to customers
    Given a shop whose "speed of the answers to customers" is "<state>"
    Then every answer comes within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of the status pages
    Given a shop whose "speed of the status pages" is "<state>"
    Then every answer comes within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The age of the backup
    Given a shop whose "age of the backup" is "<state>"
    Then the latest backup is not older than the profile allows

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The required tables
    Given a shop whose "required tables" is "<state>"
    Then every database has the tables and foreign keys that the profile lists

    Examples:
      | state  |
      | well   |
      | broken |
