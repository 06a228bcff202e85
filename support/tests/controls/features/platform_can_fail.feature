Feature: Every sentence about the parts of a system can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The parts
    Given a shop whose "parts" is "<state>"
    Then every part was running within 180 seconds after the installation

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The crashes
    Given a shop whose "crashes" is "<state>"
    Then no part has crashed since the installation

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The restarts
    Given a shop whose "restarts" is "<state>"
    Then during the next 1 second no part restarts

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The addresses
    Given a shop whose "addresses" is "<state>"
    Then each internal address leads to all of its ready pods, and to no others

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The disks
    Given a shop whose "disks" is "<state>"
    Then every database and cache server keeps its data on a disk of its own

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The version of the answers
    Given a shop whose "version of the answers" is "<state>"
    Then the answers come from the installed version

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The log of the application
    Given a shop whose "log of the application" is "<state>"
    Then every request reaches the application

    Examples:
      | state  |
      | well   |
      | broken |
