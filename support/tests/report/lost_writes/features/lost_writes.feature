Feature: Made-up requests under the real steps, checks and report

  Scenario: Kept
    Given customers come by two ways, and are turned away for 3 seconds
    When the database crashes
    Then they are served again within 30 seconds

  Scenario: Lost after a kept promise
    Given customers come by two ways, and are turned away for 3 seconds
    When the database crashes
    Then they are served again within 30 seconds
    And at most 10 % are turned away
    And the writes of the first 40 seconds are there

  Scenario: Lost after a broken promise
    Given customers come by two ways, and are turned away for 35 seconds
    When the database crashes
    Then they are served again within 30 seconds
    And the writes of the first 40 seconds are there

  Scenario: Never away
    Given customers come by two ways, and are turned away for 3 seconds
    When the database crashes
    Then the website was never away for longer than 2 seconds
