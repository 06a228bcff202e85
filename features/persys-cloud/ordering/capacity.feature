Feature: Room on the servers

  A workload fails on a server that lacks the disk, the port or
  the memory that it needs. Other workloads on that server can
  fail with it. So the platform accepts only the orders that fit,
  says what is missing for the others, and uses all its servers.

  Rule: A workload runs only on a server that offers what it needs

    @PC-651 @id.327
    Scenario Outline: A workload that needs <a label or port> runs on the server that fits
      When a customer orders a workload that needs <a label or port>
      Then every answer comes within 2 seconds
      And the workload is placed on the only server that fits
      And every workload runs exactly once within 10 seconds

      Examples: Needs
        | a label or port                        |
        | a label that only one server has       |
        | a port that is free on only one server |

    @PC-651 @smoke @id.328
    Scenario: A workload that fits no server is refused, with a reason for each server
      When a customer orders a workload that needs a label that no server has
      Then the request is refused because no server has what the workload needs
      And the refusal says for each server what is missing
      And every answer comes within 2 seconds
      And nothing stored has changed

  Rule: No server takes more than it has room for

    @PC-652 @critical @serial @id.329
    Scenario: When many large orders arrive at once, only those that fit are accepted
      The large orders go straight to the schedulers, with an operator's certificate.
      Two schedulers must not both give away the last room on a server.

      When a customer sends 20 large orders at once to all schedulers, and each server has room for four
      Then no server was overbooked at any moment
      And each server has got exactly as many workloads as it has room for
      And each order that does not fit is refused because no server has what the workload needs
      And the refusal says for each server what is missing
      When a customer orders a web server
      Then every workload runs exactly once within 30 seconds

  Rule: Every server gets its share of the workloads

    @PC-654 @PC-702 @serial @id.330
    Scenario: Equal workloads are spread over all servers, and counted
      Given the metrics of all parts have been read
      When customers order 30 web servers one after the other
      Then every workload runs exactly once within 60 seconds
      And the fullest server has at most 4 workloads more than the emptiest
      And the metrics show exactly these requests, workloads and repairs

    @PC-654 @PC-105 @disruptive @id.331
    Scenario: A server that joins while customers order gets new workloads
      Given customers are ordering workloads
      When a new server joins
      Then the new server is registered with its size and labels within 10 seconds after its start
      And the new server runs a workload within 15 seconds after its start
      And no order is lost, duplicated, or carried out although it was refused

    @PC-654 @serial @id.526
    Scenario: Ten equal workloads are spread over all servers
      When customers order 10 web servers one after the other
      Then every workload runs exactly once within 60 seconds
      And the fullest server has at most 4 workloads more than the emptiest

  Rule: An order that fits no server changes nothing

    @PC-651 @id.527
    Scenario: An order for a label that no server has is refused
      When a customer orders a workload that needs a label that no server has
      Then the request is refused because no server has what the workload needs
      And nothing stored has changed

    @PC-652 @id.528
    Scenario: An order for more memory than any server has is refused
      When a customer orders a workload that needs more memory than any server has
      Then the request is refused because no server has what the workload needs
      And nothing stored has changed
