Feature: Every sentence about any website can fail

  Each of these sentences passes over a fake website that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The page through every entrance
    Given a shop whose "page through every entrance" is "<state>"
    Then every answer comes within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of every entrance
    Given a shop whose "speed of every entrance" is "<state>"
    Then every answer comes within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The interruption of a website
    Given a shop whose "interruption of a website" is "<state>"
    Then customers are served again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The longest time without a page
    Given a shop whose "longest time without a page" is "<state>"
    Then the website is never down for longer than 1 second

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The confirmed things
    Given a shop whose "confirmed things" is "<state>"
    Then everything that was confirmed to customers is stored exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of an instance of a website
    Given a shop whose "return of an instance of a website" is "<state>"
    Then the website is healthy again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The trust in a website
    Given a shop whose "trust in a website" is "<state>"
    Then browsers trust the website for at least 14 days

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The end of a certificate
    Given a shop whose "end of a certificate" is "<state>"
    Then browsers trust the website for at least 14 days

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answer to an action
    Given a shop whose "answer to an action" is "<state>"
    Then the customer reads the small print

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answer to an action in time
    Given a shop whose "answer to an action in time" is "<state>"
    Then the customer reads the small print within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The restarts of a website
    Given a shop whose "restarts of a website" is "<state>"
    Then no pod of the website was restarted during the outage

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The result of a job
    Given a shop whose "result of a job" is "<state>"
    Then every job that was accepted is done within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The session of a customer
    Given a shop whose "session of a customer" is "<state>"
    Then no customer was signed out

    Examples:
      | state  |
      | well   |
      | broken |
