Feature: Our own promises

  Replace this example with your own. Its step is defined in steps/. `holdfast steps` lists all available steps.

  @smoke
  Scenario: Everything is running
    Then each of our workloads has a ready pod within 30 seconds
