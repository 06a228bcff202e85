Feature: Every sentence about drains, partitions and silence can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The emptied machine
    Given a shop whose "emptied machine" is "<state>"
    Then the node is empty within 5 minutes

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The leader that is cut off
    Given a shop whose "leader that is cut off" is "<state>"
    Then the database that is cut off stops confirming writes within 45 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The rest of the website
    Given a shop whose "rest of the website" is "<state>"
    Then pages that do not need the dependency keep working

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The wait for an answer
    Given a shop whose "wait for an answer" is "<state>"
    Then no customer waited longer than 10 seconds for an answer

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The cluster upgrade
    Given a shop whose "cluster upgrade" is "<state>"
    Then customers are served throughout, except for up to 30 seconds when a primary moves

    Examples:
      | state  |
      | well   |
      | broken |
