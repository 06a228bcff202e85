Feature: Our own promises

  An example to replace. `holdfast steps` lists the sentences that exist; this one is written in steps/.

  @smoke
  Scenario: Everything is running
    Then each of our workloads has a ready pod within 30 seconds
