Feature: Every sentence can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The parked basket
    Given a shop whose "parked basket" is "<state>"
    Then the basket is stored on the primary cache server

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The copies of a sale
    Given a shop whose "copies of a sale" is "<state>"
    Then the sale is on both replicas within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The followers
    Given a shop whose "followers" is "<state>"
    Then the replicas refuse direct writes

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The instances that follow
    Given a shop whose "instances that follow" is "<state>"
    Then every part of the shop uses the new primary within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The service of the instances
    Given a shop whose "service of the instances" is "<state>"
    Then no pod of the application was taken out of service

    Examples:
      | state  |
      | well   |
      | broken |
