Feature: Monitoring and logs of the cloud

  The operator sees the platform through its metrics, and support through its logs.
  Wrong metrics hide an outage. Without logs, nobody can explain what happened to a
  request. And anybody who reads the logs can steal a key that appears there.

  Rule: The metrics show what has really happened

    @PC-801 @serial @id.296
    Scenario: Requests, workloads and repairs are counted exactly
      Given the metrics of all parts have been read
      And a web server is running
      When a customer sends a different order with the same id
      And the web server is killed on its server
      Then every workload runs exactly once within 13 seconds
      And the number of metrics does not grow with the number of workloads
      And the metrics show exactly these requests, workloads and repairs

  Rule: Support can follow every order through the logs

    @PC-802 @serial @id.297
    Scenario: Accepted, refused and repaired orders are found by their request IDs
      When a customer has one order accepted, one refused and one repaired
      Then every request can be followed through the logs
      And the logs show the repaired order step by step within 5 seconds, and no error
      And every log line says what happened, when and where

    @PC-802 @smoke @id.298
    Scenario: The gateway replaces an invalid request ID
      When a customer asks for the workloads with an invalid request ID
      Then every answer has a new request ID
      And no log contains the invalid request ID

  Rule: No secret is in a log or in an answer

    @PC-213 @critical @id.299
    Scenario: The keys of the platform and of its customers stay secret while they are used
      When a customer orders a workload with a secret and signs in, while strangers send forged requests
      Then no password and no other secret can be read in the logs
      And no answer contains a secret of the platform or of GitHub

  Rule: Orders leave a trace in metrics and logs

    @PC-801 @serial @id.520
    Scenario: Every part has metrics, and orders are counted
      Given the metrics of all parts have been read
      When customers order 3 web servers one after the other
      Then every part has metrics, and those of gateway and scheduler count these orders

    @PC-802 @serial @id.521
    Scenario: Every part logs an order that it handles
      When a customer orders a web server
      Then every workload runs exactly once within 10 seconds
      And gateway, scheduler and agent have logged the order within 5 seconds
