Feature: Attempts that must not succeed are seen when they do

  A fake shop lets somebody in, sells what it must not sell, or keeps a trace
  of what it has refused.

  Scenario Outline: The wrong password
    Given a shop whose "wrong password" is "<state>"
    Then the request is refused because the name or password is wrong

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The traces of a wrong password
    Given a shop whose "traces of a wrong password" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The ring of another shop
    Given a shop whose "ring of another shop" is "<state>"
    Then the request is refused because the shop has no such ring

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The traces at a ring of another shop
    Given a shop whose "traces at a ring of another shop" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The branch of another shop
    Given a shop whose "branch of another shop" is "<state>"
    Then the request is refused because it contains a mistake

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The traces in another shop
    Given a shop whose "traces in another shop" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sale with a mistake
    Given a shop whose "sale with a mistake" is "<state>"
    Then the request is refused because it contains a mistake

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The traces of a sale with a mistake
    Given a shop whose "traces of a sale with a mistake" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The late traces of a sale with a mistake
    Given a shop whose "late traces of a sale with a mistake" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sales of a suspended shop
    Given a shop whose "sales of a suspended shop" is "<state>"
    Then the request is refused because the shop is suspended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The looks of a suspended shop
    Given a shop whose "looks of a suspended shop" is "<state>"
    Then the request is refused because the shop is suspended

    Examples:
      | state  |
      | well   |
      | broken |
