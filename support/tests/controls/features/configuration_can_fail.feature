Feature: Every sentence about limits and settings can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The refused program
    Given a shop whose "refused program" is "<state>"
    Then the request is refused because it needs too much

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The limit named in a refusal
    Given a shop whose "limit named in a refusal" is "<state>"
    Then the request is refused because it needs too much

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The remains of a program
    Given a shop whose "remains of a program" is "<state>"
    Then the refused pod does not exist

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The share of a program that says nothing
    Given a shop whose "share of a program that says nothing" is "<state>"
    Then the pod gets the default CPU and memory that the profile lists

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The room for the busiest day
    Given a shop whose "room for the busiest day" is "<state>"
    Then at least 10 % of every resource quota is left at the system's maximum size

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The passwords among the settings
    Given a shop whose "passwords among the settings" is "<state>"
    Then no password and no other secret can be read in the settings

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The passwords in use
    Given a shop whose "passwords in use" is "<state>"
    Then every pod uses the current passwords

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The settings in use
    Given a shop whose "settings in use" is "<state>"
    Then every pod uses the current settings

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The version in use
    Given a shop whose "version in use" is "<state>"
    Then every pod uses the installed version

    Examples:
      | state  |
      | well   |
      | broken |
