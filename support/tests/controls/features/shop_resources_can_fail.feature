Feature: The steps that show the shop's own limits can fail

  Each step passes on a fake shop that has the values which it shows,
  and fails on a shop that has another value.

  Scenario Outline: The quota of the shop
    Given a shop whose "quota of the shop" is "<state>"
    Then the system has the quota that the profile lists, which in the example is:
      | pods |
      | 30   |

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The autoscaler of the shop
    Given a shop whose "autoscaler of the shop" is "<state>"
    Then the autoscaler has the settings that the profile lists, which in the example are:
      | maximum pods |
      | 5            |

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The default limits of the shop
    Given a shop whose "default limits of the shop" is "<state>"
    Then the pod gets the profile's limits, in the example 20 % of a CPU core and 128 MiB of memory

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
