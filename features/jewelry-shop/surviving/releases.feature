Feature: Releases without interruption

  New versions are deployed on working days, while customers stand at the counter.
  Customers must not notice a release.
  A version that does not work must never replace one that does, because every
  minute of a broken shop costs sales.

  Rule: Customers notice neither a good release nor a bad one

    Background:
      Given customers are looking and buying

    @JS-1101 @critical @disruptive @needs.ingress @id.177
    Scenario: A new version is deployed while customers look and buy
      Given every pod of the application is busy with long requests
      When a new version is deployed
      Then the deployment is complete within 180 seconds
      And every pod uses the new version
      And every long request was finished
      And no requests fail

    @JS-1102 @disruptive @needs.ingress @id.178
    Scenario Outline: The old version keeps serving customers when the new one has <defect>
      When a version with <defect> is deployed
      Then the deployment is reported as stuck within 75 seconds
      When the release is withdrawn
      Then every pod uses the old version
      And no requests fail

      Examples: Versions that cannot work
        | defect                              |
        | a program that cannot be downloaded |
        | a wrong database address            |
