Feature: Sentences about the online store can fail

  A fake store shows wrong pages, takes orders twice, makes empty reports,
  or loses the numbers of its requests.

  Scenario Outline: The page of a product
    Given a shop whose "page of a product" is "<state>"
    Then the right stock and price are shown

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The page without a price
    Given a shop whose "page without a price" is "<state>"
    Then the right stock is shown, and the other value is marked as missing

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The order that is sent twice
    Given a shop whose "order that is sent twice" is "<state>"
    Then the customer gets the same receipt twice

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The order for too much
    Given a shop whose "order for too much" is "<state>"
    Then the order is refused because only 10 pieces are left

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sentence in a refusal
    Given a shop whose "sentence in a refusal" is "<state>"
    Then the message is clear and has no technical details

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The finished report
    Given a shop whose "finished report" is "<state>"
    Then the report is finished with the right numbers within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The failed report
    Given a shop whose "failed report" is "<state>"
    Then the report is marked as failed within 60 seconds because of the stock service

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The health check
    Given a shop whose "health check" is "<state>"
    Then the health check says that every service works

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The health check without a service
    Given a shop whose "health check without a service" is "<state>"
    Then the health check says that only the price service does not work

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The numbers that come back
    Given a shop whose "numbers that come back" is "<state>"
    Then every answer has the ID of its request

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The numbers that are new
    Given a shop whose "numbers that are new" is "<state>"
    Then every answer has a new request ID

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The logs without the old number
    Given a shop whose "logs without the old number" is "<state>"
    Then no log contains the invalid request ID

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The request in a log
    Given a shop whose "request in a log" is "<state>"
    Then every request is in the log of the front

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The customers in the logs
    Given a shop whose "customers in the logs" is "<state>"
    Then no customer is named in the logs

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The service that cannot work
    Given a shop whose "service that cannot work" is "<state>"
    Then the stock service is taken out of service within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The longer waits
    Given a shop whose "longer waits" is "<state>"
    Then customers waited between 450 milliseconds and 750 milliseconds longer during the failure

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The order for more than the stock
    Given a shop whose "order for more than the stock" is "<state>"
    Then the order is refused, and the customer is told how many pieces are left

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The multiple of the price
    Given a shop whose "multiple of the price" is "<state>"
    Then the sale costs 2 times the price of the product

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The stock after a sale
    Given a shop whose "stock after a sale" is "<state>"
    Then the stock has gone down by 2 pieces

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The untouched stock
    Given a shop whose "untouched stock" is "<state>"
    Then the stock is as before

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The stock that comes back
    Given a shop whose "stock that comes back" is "<state>"
    Then the stock is as before within 10 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number in logs of any format
    Given a shop whose "number in logs of any format" is "<state>"
    Then the request ID is in the logs of the gateway and of both services

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The problem in a log of any format
    Given a shop whose "problem in a log of any format" is "<state>"
    Then the gateway has logged the request as a warning or an error

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The list of metrics
    Given a shop whose "list of metrics" is "<state>"
    Then the gateway and both services have metrics about their requests

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The report with any error
    Given a shop whose "report with any error" is "<state>"
    Then the report is marked as failed within 60 seconds, with an error

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The page without a stock
    Given a shop whose "page without a stock" is "<state>"
    Then the page was made without the stock service

    Examples:
      | state  |
      | well   |
      | broken |
