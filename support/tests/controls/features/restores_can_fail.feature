Feature: Every sentence about a restored copy can fail

  Scenario Outline: The time of a restore
    Given a shop whose "time of a restore" is "<state>"
    Then the restored database accepts writes within 1 minute

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The agreed time of a restore
    Given a shop whose "agreed time of a restore" is "<state>"
    Then the restored database accepts writes within the time that the profile allows

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The loss of a restore
    Given a shop whose "loss of a restore" is "<state>"
    Then the restored database has lost at most the last 1 minute of data

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The agreed loss of a restore
    Given a shop whose "agreed loss of a restore" is "<state>"
    Then the restored database has lost no more data than the profile allows

    Examples:
      | state  |
      | well   |
      | broken |
