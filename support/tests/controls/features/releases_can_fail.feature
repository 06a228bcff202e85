Feature: Every sentence about releases can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The complete release
    Given a shop whose "complete release" is "<state>"
    Then the deployment is complete within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The released version
    Given a shop whose "released version" is "<state>"
    Then every pod uses the new version

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The long requests
    Given a shop whose "long requests" is "<state>"
    Then every long request was finished

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The report of a stuck release
    Given a shop whose "report of a stuck release" is "<state>"
    Then the deployment is reported as stuck within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The service during a stuck release
    Given a shop whose "service during a stuck release" is "<state>"
    Then the deployment is reported as stuck within 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The remains of a release
    Given a shop whose "remains of a release" is "<state>"
    Then every pod uses the old version

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The instances after a release
    Given a shop whose "instances after a release" is "<state>"
    Then every pod uses the old version

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The service of a hanging instance
    Given a shop whose "service of a hanging instance" is "<state>"
    Then the hanging pod receives no more requests after 8 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of a hanging instance
    Given a shop whose "return of a hanging instance" is "<state>"
    Then the application is healthy again within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The looks at the other instances
    Given a shop whose "looks at the other instances" is "<state>"
    Then no requests to the other pods fail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The maintenance of each part
    Given a shop whose "maintenance of each part" is "<state>"
    Then the second pod keeps running until the first one is replaced

    Examples:
      | state  |
      | well   |
      | broken |
