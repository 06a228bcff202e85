Feature: Sentences about shops, their sales and their customers can fail

  A fake shop is not ready, mixes up people, goods or sums, or does not find
  its customers.

  Scenario Outline: The readiness of the shop
    Given a shop whose "readiness of the shop" is "<state>"
    Then the shop is ready to sell

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The layout of the database
    Given a shop whose "layout of the database" is "<state>"
    Then the shop is ready to sell

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The opening
    Given a shop whose "opening" is "<state>"
    Then the shop is open within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sight of the owner
    Given a shop whose "sight of the owner" is "<state>"
    Then the owner sees exactly one branch and one till

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The recognised person
    Given a shop whose "recognised person" is "<state>"
    Then the owner is recognised within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The search of a colleague
    Given a shop whose "search of a colleague" is "<state>"
    Then the salesperson finds the ring within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sums of a sale
    Given a shop whose "sums of a sale" is "<state>"
    Then the sale is completed within 2 seconds with these sums:
      | subtotal | tax   | total  |
      | 750.00   | 75.00 | 825.00 |

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number of a sale
    Given a shop whose "number of a sale" is "<state>"
    Then the sale gets a number that no other sale has

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The rings left
    Given a shop whose "rings left" is "<state>"
    Then 9 rings are left

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The rings that are back
    Given a shop whose "rings that are back" is "<state>"
    Then 9 rings are left again within 10 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The working day
    Given a shop whose "working day" is "<state>"
    Then the whole journey succeeds within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers to customers
    Given a shop whose "answers to customers" is "<state>"
    Then every answer comes within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The late answers to customers
    Given a shop whose "late answers to customers" is "<state>"
    Then every answer comes within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers who reach the shop
    Given a shop whose "customers who reach the shop" is "<state>"
    Then every request reaches the application

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The spread of customers
    Given a shop whose "spread of customers" is "<state>"
    Then every running pod has served at least one request

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The unknown name
    Given a shop whose "unknown name" is "<state>"
    Then the customers are told that there is no such shop

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers who are nowhere
    Given a shop whose "customers who are nowhere" is "<state>"
    Then no request reaches the shop

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The rush
    Given a shop whose "rush" is "<state>"
    Then exactly 2 sales are confirmed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusals of a rush
    Given a shop whose "refusals of a rush" is "<state>"
    Then the other sales are refused because too little is in stock

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sums in three places
    Given a shop whose "sums in three places" is "<state>"
    Then the sale costs 11.00

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The books
    Given a shop whose "books" is "<state>"
    Then stock and money of every shop match its sales

    Examples:
      | state  |
      | well   |
      | broken |
