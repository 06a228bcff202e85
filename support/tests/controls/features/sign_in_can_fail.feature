Feature: Sentences about sign-ins can fail

  A fake shop lets somebody in whom it must not, or forgets who is signed in.

  Scenario Outline: The sign-ins everywhere
    Given a shop whose "sign-ins everywhere" is "<state>"
    Then each of these sign-ins is valid at every pod

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The name of the visitor
    Given a shop whose "name of the visitor" is "<state>"
    Then the owner is recognised within 12 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The stored sign-in
    Given a shop whose "stored sign-in" is "<state>"
    Then the sign-in is still there

    Examples:
      | state  |
      | well   |
      | broken |
