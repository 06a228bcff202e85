Feature: Sentences about refusals and about what is stored can fail

  A fake shop does what it must refuse, refuses it for another reason, or
  stores something else than it has confirmed.

  Scenario Outline: The refusal because <reason>
    Given a shop whose "refusal because <reason>" is "<state>"
    Then the request is refused because <reason>

    Examples:
      | state  | reason                          |
      | well   | it contains a mistake           |
      | broken | it contains a mistake           |
      | well   | the short name is taken         |
      | broken | the short name is taken         |
      | well   | the shop has no such ring       |
      | broken | the shop has no such ring       |
      | well   | the name or password is wrong   |
      | broken | the name or password is wrong   |
      | well   | the name or password is missing |
      | broken | the name or password is missing |
      | well   | nobody is signed in             |
      | broken | nobody is signed in             |
      | well   | the shop is suspended           |
      | broken | the shop is suspended           |

  Scenario Outline: The traces of a refusal
    Given a shop whose "traces of a refusal" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The late traces of a refusal
    Given a shop whose "late traces of a refusal" is "<state>"
    Then nothing stored has changed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The stored <thing>
    Given a shop whose "stored <thing>" is "<state>"
    Then the database has the <thing> exactly as confirmed

    Examples:
      | state  | thing  |
      | well   | shop   |
      | broken | shop   |
      | well   | person |
      | broken | person |
      | well   | ring   |
      | broken | ring   |
      | well   | sale   |
      | broken | sale   |
