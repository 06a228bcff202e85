Feature: Every sentence about calls between services can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The number of calls
    Given a shop whose "number of calls" is "<state>"
    Then the application was called twice for each request

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The number of calls a little later
    Given a shop whose "number of calls a little later" is "<state>"
    Then the application was called once for each request

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The service that is left alone
    Given a shop whose "service that is left alone" is "<state>"
    Then the application was not called for any request

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The trace of a request
    Given a shop whose "trace of a request" is "<state>"
    Then the trace shows within 10 seconds how long each service took

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The tries of a failing service
    Given a shop whose "tries of a failing service" is "<state>"
    Then the listings service is tried again every 30 seconds until it works

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The calls for the first requests
    Given a shop whose "calls for the first requests" is "<state>"
    Then only the first 5 requests reach the listings service

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The time for a call
    Given a shop whose "time for a call" is "<state>"
    Then the listings service is given at most 500 milliseconds to answer

    Examples:
      | state  |
      | well   |
      | broken |
