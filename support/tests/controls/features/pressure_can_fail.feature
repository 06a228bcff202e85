Feature: The sentence about a starved pod can fail

  It passes over a fake shop that keeps its promise, and fails over one that breaks it.

  Scenario Outline: The starved pod
    Given a shop whose "starved pod" is "<state>"
    Then the customers of the other pods are served at most 500 milliseconds later than usual

    Examples:
      | state  |
      | well   |
      | broken |
