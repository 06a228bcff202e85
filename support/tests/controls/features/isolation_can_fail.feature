Feature: Sentences about shops beside each other can fail

  A fake shop sees or receives what belongs to its neighbour, or its people
  cannot work.

  Scenario Outline: The sights of the shops
    Given a shop whose "sights of the shops" is "<state>"
    Then each shop sees only its own data

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The access rules of the database
    Given a shop whose "access rules of the database" is "<state>"
    Then the database protects the data of each shop from all other shops

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The people at work
    Given a shop whose "people at work" is "<state>"
    Then the staff of "Goldregen" can work as usual

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sales of the people at work
    Given a shop whose "sales of the people at work" is "<state>"
    Then the staff of "Goldregen" can work as usual

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusals of two shops
    Given a shop whose "refusals of two shops" is "<state>"
    Then each shop sees only its own data

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers of two shops
    Given a shop whose "answers of two shops" is "<state>"
    Then each shop sees only its own data

    Examples:
      | state  |
      | well   |
      | broken |
