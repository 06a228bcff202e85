Feature: Every sentence about a provider's failover can fail

  Scenario Outline: The interruption by a provider
    Given a shop whose "interruption by a provider" is "<state>"
    Then the cache accepts writes again within the time that the profile allows

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The data after a provider's failover
    Given a shop whose "data after a provider's failover" is "<state>"
    Then the cache is not empty and has no wrong data

    Examples:
      | state  |
      | well   |
      | broken |
