Feature: Every step about any traffic can fail

  Scenario Outline: The data of any traffic
    Given a shop whose "data of any traffic" is "<state>"
    Then no data is lost

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The existing data
    Given a shop whose "existing data" is "<state>"
    Then the existing data is unchanged

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The downtime of any traffic
    Given a shop whose "downtime of any traffic" is "<state>"
    Then the downtime is less than 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The longest allowed downtime
    Given a shop whose "longest allowed downtime" is "<state>"
    Then the downtime is at most 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The error rate of any traffic
    Given a shop whose "error rate of any traffic" is "<state>"
    Then the error rate stays below 1 %

    Examples:
      | state  |
      | well   |
      | broken |
