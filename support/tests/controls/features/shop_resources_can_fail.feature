Feature: The steps that show the shop's own limits can fail

  Each step passes on a fake shop that has the values which it shows,
  and fails on a shop that has another value.

  Scenario Outline: The quota of the shop
    Given a shop whose "quota of the shop" is "<state>"
    Then the system has this quota, unless the profile sets other values:
      | pods |
      | 30   |

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The autoscaler of the shop
    Given a shop whose "autoscaler of the shop" is "<state>"
    Then the autoscaler has these settings, unless the profile sets other values:
      | maximum pods |
      | 5            |

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The default limits of the shop
    Given a shop whose "default limits of the shop" is "<state>"
    Then the pod may use 20 % of a CPU core and 128 MiB of memory, unless the profile sets other values

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The signing key of the shop
    Given a shop whose "signing key of the shop" is "<state>"
    Then the key that protects sign-ins has at least 50 characters

    Examples:
      | state  |
      | well   |
      | broken |
