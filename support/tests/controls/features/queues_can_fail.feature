Feature: Every sentence about messages and about all servers can fail

  Scenario Outline: The presence of all servers
    Given a shop whose "presence of all servers" is "<state>"
    Then every server of the database is running and up to date

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The safety without one server
    Given a shop whose "safety without one server" is "<state>"
    Then the database is configured to keep all confirmed data when one server fails

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of the senders
    Given a shop whose "return of the senders" is "<state>"
    Then the database accepts messages again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of the readers
    Given a shop whose "return of the readers" is "<state>"
    Then consumers of the database get messages again within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The server that is cut off
    Given a shop whose "server that is cut off" is "<state>"
    Then the database that is cut off stops accepting messages within 45 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The delivery of every message
    Given a shop whose "delivery of every message" is "<state>"
    Then the database delivers every accepted message at least once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The order of the messages
    Given a shop whose "order of the messages" is "<state>"
    Then the database delivers the messages in the order in which it accepted them

    Examples:
      | state  |
      | well   |
      | broken |
