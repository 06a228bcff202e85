Feature: Every sentence about any database or cache can fail

  Each of these sentences passes over a fake database or cache that keeps its
  promise, and fails over one that breaks exactly that promise.

  Scenario Outline: The other members of a database
    Given a shop whose "other members of a database" is "<state>"
    Then every replica of the database follows the primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The other servers of a cache
    Given a shop whose "other servers of a cache" is "<state>"
    Then every replica of the cache follows the primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The settings of a database that copies
    Given a shop whose "settings of a database that copies" is "<state>"
    Then the database is configured to keep all confirmed data when its primary fails

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The disks of a cache
    Given a shop whose "disks of a cache" is "<state>"
    Then the cache is configured to keep its data on disk

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copies of a new write
    Given a shop whose "copies of a new write" is "<state>"
    Then every replica has the new data within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The second place of a cache
    Given a shop whose "second place of a cache" is "<state>"
    Then the data of the cache is also on a replica or on a disk

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The address of a database
    Given a shop whose "address of a database" is "<state>"
    Then the address of the database always leads to its primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The memory of a cache
    Given a shop whose "memory of a cache" is "<state>"
    Then no cache server has dropped data because its memory was full

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The changes kept for a copy
    Given a shop whose "changes kept for a copy" is "<state>"
    Then a replica that stays down cannot fill the disk of the primary

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The latest backup
    Given a shop whose "latest backup" is "<state>"
    Then they are exactly as agreed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The interruption of the database
    Given a shop whose "interruption of the database" is "<state>"
    Then the database accepts writes again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The writes in every database
    Given a shop whose "writes in every database" is "<state>"
    Then the data that the database has confirmed is still there

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The value in a cache
    Given a shop whose "value in a cache" is "<state>"
    Then the value is still there

    Examples:
      | state  |
      | well   |
      | broken |
