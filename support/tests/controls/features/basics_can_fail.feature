Feature: Every step about a page, health or ready pods can fail

  Scenario Outline: The loading of a page
    Given a shop whose "loading of a page" is "<state>"
    Then the page loads

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The loading time of a page
    Given a shop whose "loading time of a page" is "<state>"
    Then the page loads within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The status of a page
    Given a shop whose "status of a page" is "<state>"
    Then the response status is 200

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The text of a page
    Given a shop whose "text of a page" is "<state>"
    Then the page contains "Welcome"

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The unwanted text of a page
    Given a shop whose "unwanted text of a page" is "<state>"
    Then the page does not contain "Sorry"

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The health of one part
    Given a shop whose "health of one part" is "<state>"
    Then the database is healthy

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number of ready pods
    Given a shop whose "number of ready pods" is "<state>"
    Then the website has 2 ready pods

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number of ready pods in time
    Given a shop whose "number of ready pods in time" is "<state>"
    Then the website has 2 ready pods within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The minimum of ready pods
    Given a shop whose "minimum of ready pods" is "<state>"
    Then the website has at least 2 ready pods

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The minimum of ready pods in time
    Given a shop whose "minimum of ready pods in time" is "<state>"
    Then the website has at least 2 ready pods within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |
