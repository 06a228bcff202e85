Feature: Every sentence about health can fail

  Each of these sentences passes over a fake shop that keeps its promise,
  and fails over one that breaks exactly that promise.

  Scenario Outline: The status pages
    Given a shop whose "status pages" is "<state>"
    Then every status page says within 3 seconds that everything works

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The fields of the status pages
    Given a shop whose "fields of the status pages" is "<state>"
    Then every status page says within 3 seconds that everything works

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The missing database
    Given a shop whose "missing database" is "<state>"
    Then every status page says within 6 seconds that the database is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The missing cache
    Given a shop whose "missing cache" is "<state>"
    Then every status page says within 6 seconds that the cache is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The missing background worker
    Given a shop whose "missing background worker" is "<state>"
    Then every status page says within 6 seconds that the background worker is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The nothing else missing
    Given a shop whose "nothing else missing" is "<state>"
    Then every status page says within 6 seconds that the database is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The speed of the news
    Given a shop whose "speed of the news" is "<state>"
    Then every status page says within 6 seconds that the database is unavailable

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The status pages afterwards
    Given a shop whose "status pages afterwards" is "<state>"
    Then every status page says within 30 seconds that everything works again

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The counters of the traffic
    Given a shop whose "counters of the traffic" is "<state>"
    Then the metrics count every request exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The counters that only rise
    Given a shop whose "counters that only rise" is "<state>"
    Then no counter in the metrics ever goes down

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The known use
    Given a shop whose "known use" is "<state>"
    Then the CPU and memory metrics of every pod are at most 60 seconds old

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The age of the known use
    Given a shop whose "age of the known use" is "<state>"
    Then the CPU and memory metrics of every pod are at most 60 seconds old

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The requests in the logs
    Given a shop whose "requests in the logs" is "<state>"
    Then every request can be followed through the logs

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The lines in the logs
    Given a shop whose "lines in the logs" is "<state>"
    Then every log line says what happened, when and where

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The passwords in the logs
    Given a shop whose "passwords in the logs" is "<state>"
    Then no password and no other secret can be read in the logs

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The keys in the logs
    Given a shop whose "keys in the logs" is "<state>"
    Then no password and no other secret can be read in the logs

    Examples:
      | state  |
      | well   |
      | broken |
